/* SPDX-License-Identifier: MIT
 *
 * What commands share (command.h): messages, exit codes, opening a cluster, and resolving targets.
 * A call is one run of a command. The table is the cluster's status table in shared memory, and a
 * view is a copy of it. A target is a text that names nodes, such as "n1,n3" or "leader".
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "command/command.h"
#include "command/mistakes.h"
#include "command/remark.h"
#include "command/test_warnings.h"
#include "notes/program.h"
#include "process/process.h"
#include "spec/recipe.h"
#include "spec/running.h"
#include "spec/stored.h"
#include "supervisor/owner.h"
#include "supervisor/spawn.h"
#include "view/checks.h"

enum { MESSAGE_BYTES = 8192 }; /* a longer message is cut */

int complain(const struct call *call, int code, const char *format, ...)
{
    if (call->is_rehearsal) {
        _exit(EXIT_USAGE);
    }

    char text[MESSAGE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    /* Earlier output comes first, also if both streams go to one file. */
    fflush(stdout);
    fprintf(stderr, "raftctl: ");
    if (call->command != nullptr) {
        fprintf(stderr, "%s: ", call->starts_test ? "test" : call->command->name);
    }
    raft_text_print(stderr, text); /* arguments and file names may hold any bytes */
    fputc('\n', stderr);

    /* A parent such as the dashboard or `raftctl run` gets the reason apart from the output. */
    if (code != EXIT_DONE) {
        raft_spawn_result_fail(call->command != nullptr ? call->command->name : nullptr, text);
        ending_note_complaint(code, text);
    }
    return code;
}

void say(const struct call *call, const char *format, ...)
{
    if (call->quiet || call->json) {
        return;
    }

    char text[MESSAGE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    raft_text_print(stderr, text);
    fputc('\n', stderr);
}

void call_warn(const struct call *call, const char *format, ...)
{
    char text[MESSAGE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    remark_print(call, "warning", text);
}

void say_frozen(const struct call *call, const char *advice)
{
    if (getenv("RAFTCTL_IN_TOP") == nullptr) {
        say(call, "cluster %s is FROZEN: %s", call->paths.name, advice);
    }
}

struct raft_json *new_object(const char *schema, const char *cluster)
{
    struct raft_json *json = raft_json_object();
    raft_json_add_string(json, "schema", schema);
    if (cluster != nullptr) {
        raft_json_add_string(json, "cluster", cluster);
    }
    return json;
}

void print_object(struct raft_json *json)
{
    raft_json_print(json, stdout, false);
    raft_json_free(&json);
}

int exit_of(enum raft_error error)
{
    if (error == RAFT_OK) {
        return EXIT_DONE;
    }
    if (error == RAFT_INVALID || error == RAFT_TOO_LARGE) {
        return EXIT_USAGE;
    }
    if (error == RAFT_NOT_FOUND) {
        return EXIT_NO_SUCH;
    }
    if (error == RAFT_PERMISSION) {
        return EXIT_NOT_PERMITTED;
    }
    if (error == RAFT_TIMEOUT) {
        return EXIT_TIMEOUT;
    }
    return EXIT_FALSE;
}

void end_without_memory(const char *text)
{
    bool is_memory = errno == ENOMEM;
    const char *lack = raft_assert_lack(text);
    if (lack != nullptr) {
        char line[128];
        size_t bytes = (size_t)snprintf(line, sizeof line, "raftctl: %s\n", lack);
        /* Uses write(), because stdio may allocate. If it fails, the exit code remains. */
        ssize_t written = write(STDERR_FILENO, line, bytes);
        (void)written;
        _exit(is_memory ? EXIT_NO_MEMORY : EXIT_FALSE);
    }
}

int exit_of_errno(int number)
{
    return raft_error_of_errno(number) == RAFT_PERMISSION ? EXIT_NOT_PERMITTED : EXIT_FALSE;
}

int call_spec(const struct call *call, struct raft_spec *spec)
{
    char message[PATH_MAX + 64] = "";

    enum raft_error error = raft_stored_load(&call->paths, spec, message, sizeof message);
    snprintf(spec->name, sizeof spec->name, "%s", call->paths.name); /* the folder may be renamed */
    return error == RAFT_OK ? EXIT_DONE : complain(call, exit_of(error), "%s", message);
}

int call_choose(struct call *call, const char *name)
{
    char message[256] = "";
    enum raft_error error = raft_paths_for(name, &call->paths, message, sizeof message);
    return error == RAFT_OK ? EXIT_DONE : complain(call, exit_of(error), "%s", message);
}

bool call_exists(const struct call *call)
{
    char path[PATH_MAX];
    raft_paths_spec(&call->paths, path, sizeof path);
    return access(path, F_OK) == 0;
}

/* Writes the names of all clusters into `text`. If there is none, says so and returns false. */
static bool list_clusters(const struct call *call, char *text, size_t bytes)
{
    DIR *dir = opendir(call->paths.datas);
    text[0] = 0;

    for (const char *name; (name = raft_file_next(&dir)) != nullptr;) {
        char spec[NAME_MAX + sizeof "/cluster.json"];
        snprintf(spec, sizeof spec, "%s/cluster.json", name);
        if (raft_paths_is_name(name) && faccessat(dirfd(dir), spec, F_OK, 0) == 0) {
            raft_text_join(text, bytes, ", ", "%s", name);
        }
    }

    if (text[0] != 0) {
        return true;
    }

    /* Another shell may have another HOME or XDG_STATE_HOME. */
    append(text, bytes, "there are no clusters in %s", call->paths.datas);
    return false;
}

/* Complains that there is no such cluster, or that its folder cannot be read. */
static int explain_no_cluster(const struct call *call, int cause)
{
    char names[PATH_MAX + 32];
    if (exit_of_errno(cause) == EXIT_NOT_PERMITTED) {
        return complain(call, EXIT_NOT_PERMITTED, "cannot access %s: %s", call->paths.data,
                        strerror(cause));
    }

    bool has_others = list_clusters(call, names, sizeof names);
    if (command_has(call->command, COMMAND_STOPS_CLUSTER)) {
        return complain(call, EXIT_NO_SUCH,
                        has_others
                            ? "cluster %s does not exist. Clusters: %s. Select one with -c NAME"
                            : "cluster %s does not exist (%s), so there is nothing to stop",
                        call->paths.name, names);
    }

    if (!has_others) {
        return complain(call, EXIT_NO_SUCH,
                        "cluster %s does not exist (%s); create it with: raftctl -c %s up",
                        call->paths.name, names, call->paths.name);
    }

    return complain(call, EXIT_NO_SUCH,
                    "cluster %s does not exist. Clusters: %s. Select one with -c NAME or raftctl "
                    "use NAME, or create it with: raftctl -c %s up",
                    call->paths.name, names, call->paths.name);
}

int call_stopped(const struct call *call)
{
    if (raft_running_is_connected(&call->paths)) {
        return complain(call, EXIT_NOT_RUNNING,
                        "cluster %s is not connected; reconnect with: raftctl -c %s connect FILE",
                        call->paths.name, call->paths.name);
    }

    const char *why = "";
    if (raft_owner_has_exited(&call->paths)) {
        why = " because its owner (--owner or RAFTCTL_OWNER) has exited";
    }
    return complain(call, EXIT_NOT_RUNNING,
                    "cluster %s is not running%s; start it with: raftctl -c %s up",
                    call->paths.name, why, call->paths.name);
}

static int refuse_kind(const struct call *call, int code, enum raft_kind kind)
{
    return complain(
        call, code,
        "cluster %s runs %s, but this command requires built-in nodes (see raftctl help features)",
        call->paths.name, raft_kinds[kind].plural);
}

/* Returns the step of the recipe that would carry out this command for a server that runs here, or
 * nullptr. It is valid until the next call. */
static const struct raft_recipe_step *find_step(const struct call *call)
{
    static struct raft_recipe recipe;
    static struct raft_spec spec;
    char why[256];

    if (!raft_stored_peek(&call->paths, &spec) || !raft_spec_runs_servers(&spec) ||
        raft_recipe_read(&spec, "recipe", &recipe, why, sizeof why) != RAFT_OK) {
        return nullptr;
    }
    return raft_recipe_find_action(&recipe, call->command->name);
}

static int check_step(const struct call *call, const struct raft_recipe_step *step)
{
    if (step->source != RAFT_RECIPE_NONE) {
        return EXIT_DONE;
    }
    return complain(call, EXIT_USAGE,
                    "the recipe of cluster %s has no %s step (see raftctl help recipes)",
                    call->paths.name, call->command->name);
}

/* A cluster without visible processes is stopped, or it runs where this command cannot see it. */
static int check_stopped(const struct call *call, bool stopped_is_fine)
{
    if (raft_running_is_hidden(&call->paths)) {
        return complain(call, EXIT_FALSE,
                        "cluster %s is running, but its processes are not visible from here; use "
                        "the container or machine that started it with %s (or mount /proc)",
                        call->paths.name, call->paths.data);
    }

    bool needs_own = command_has(call->command, COMMAND_OWN_NODES);
    const struct raft_recipe_step *step = needs_own ? find_step(call) : nullptr;
    if (step != nullptr) {
        int code = check_step(call, step);
        return code == EXIT_DONE ? call_stopped(call) : code;
    }

    struct raft_spec spec;
    if (needs_own && raft_stored_peek(&call->paths, &spec)) {
        bool is_server = (raft_recipe_lacks(&spec) & RAFT_CAN_ASK_LEADER) != 0;

        /* Neither a server nor a user's program supports this command, so the advice to start the
         * cluster would mislead. */
        if (is_server || (raft_spec_is_foreign(&spec) && !stopped_is_fine)) {
            return refuse_kind(call, is_server ? EXIT_USAGE : EXIT_NOT_RUNNING,
                               raft_spec_kind(&spec));
        }
    }

    return stopped_is_fine ? EXIT_DONE : call_stopped(call);
}

/* Finds the processes of a cluster whose table has another version, or is damaged; why has the
 * details. The table of a cluster that does not run is ignored: a power cut may have damaged it. */
static int open_by_processes(struct call *call, bool stopped_is_fine, enum raft_error error,
                             const char *why)
{
    const char *name = call->paths.name;
    struct raft_view *view = raft_calloc(1, sizeof *view);
    raft_view_probe(&call->paths, view);
    if (!view_runs(view)) {
        free(view);
        return check_stopped(call, stopped_is_fine);
    }

    call->view = view;
    if (command_has(call->command, COMMAND_ANY_VERSION)) {
        return EXIT_DONE;
    }

    if (error != RAFT_VERSION) {
        return complain(
            call, EXIT_FALSE,
            "cannot read the status table of cluster %s: %s (status, ls and down still work; to "
            "rebuild the table and keep the data, run raftctl -c %s down, then up)",
            name, why, name);
    }

    return complain(
        call, EXIT_FALSE,
        "a different version of raftctl started cluster %s: %s (status, ls and down still work; to "
        "switch to this version and keep the data, run raftctl -c %s down, then up)",
        name, why, name);
}

static int open_table(struct call *call, bool stopped_is_fine)
{
    char path[PATH_MAX];
    char message[256] = "";
    raft_paths_table(&call->paths, path, sizeof path);
    enum raft_error error = raft_shm_open(path, false, &call->shm, message, sizeof message);

    /* Without a usable table the cluster counts as stopped. A table of another version, or a
     * damaged one, may still belong to running processes. */
    if (error == RAFT_NOT_FOUND || error == RAFT_FOREIGN) {
        return check_stopped(call, stopped_is_fine);
    }
    if (error == RAFT_VERSION || error == RAFT_CORRUPT) {
        return open_by_processes(call, stopped_is_fine, error, message);
    }
    if (error != RAFT_OK) {
        return complain(call, exit_of(error), "cannot read the status table of cluster %s: %s",
                        call->paths.name, message);
    }

    call_refresh(call);
    return view_runs(call->view) ? EXIT_DONE : check_stopped(call, stopped_is_fine);
}

int call_own_nodes(const struct call *call)
{
    if (call->view == nullptr) {
        return EXIT_DONE;
    }

    if (raft_view_is_connected(call->view)) {
        return complain(
            call, EXIT_USAGE,
            "cluster %s is remote and does not support this command (see raftctl help connect)",
            call->paths.name);
    }

    if (raft_view_can(call->view, RAFT_CAN_MANAGE)) {
        return EXIT_DONE;
    }

    const struct raft_recipe_step *step = find_step(call);
    if (step != nullptr) {
        return check_step(call, step);
    }
    return refuse_kind(call, EXIT_USAGE, raft_view_kind(call->view));
}

void call_refuse_embedded(const struct call *call)
{
    static struct raft_spec spec;

    /* The command itself reports a cluster that is missing or damaged. */
    if (raft_stored_peek(&call->paths, &spec) && raft_spec_kind(&spec) == RAFT_KIND_EMBEDDED) {
        must(refuse_kind(call, EXIT_USAGE, RAFT_KIND_EMBEDDED));
    }
}

/* Can the clocks of all programs be stopped? A node may have had other permissions at its start
 * than this command has. */
static bool have_clocks(const struct call *call, char *why, size_t why_bytes)
{
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        if (raft_note_clock_read(call->shm, node->slot).is_off) {
            snprintf(why, why_bytes,
                     "Time control is unavailable: tracing was forbidden when n%u started; to try "
                     "again, run "
                     "raftctl down, then up.",
                     node->id);
            return false;
        }
    }

    return true;
}

bool call_controls_clocks(const struct call *call, char *why, size_t why_bytes)
{
    struct raft_spec spec;
    if (raft_view_can(call->view, RAFT_CAN_FREEZE)) {
        return true;
    }

    must(call_spec(call, &spec));
    if (spec.program_real_time) {
        snprintf(why, why_bytes,
                 "Time control is unavailable: the cluster file sets program_real_time.");
        return false;
    }
    return raft_program_test(why, why_bytes) && have_clocks(call, why, why_bytes);
}

void call_stoppable(const struct call *call)
{
    char why[256];
    if (!call_controls_clocks(call, why, sizeof why)) {
        fatal(call, EXIT_REFUSED,
              "%s \"raftctl pause\" works, but the timers of your program keep running during the "
              "pause.",
              why);
    }
}

/* Under `exec`, refuses load and bench, and any other request while the client has a fault.
 * raftctl's own requests do not pass the relay of `exec`, so they would ignore the fault. */
static int check_client(const struct call *call)
{
    const struct raft_view *view = call->view;
    const char *name = getenv(CLIENT_VARIABLE);
    uint64_t client = name != nullptr ? raft_fault_clients_find(&view->clients, name) : 0;
    if (client == 0) {
        return EXIT_DONE;
    }

    bool is_refused = command_has(call->command, COMMAND_LOADS);
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        is_refused |= (raft_fault_slots(&view->faults.list[i]) & client) != 0;
    }

    if (!is_refused) {
        return EXIT_DONE;
    }
    return complain(
        call, EXIT_REFUSED,
        "the faults of client %s do not apply to raftctl's own requests: run this outside of exec, "
        "or use a different client (raftctl port prints the addresses)",
        name);
}

/* Does the command change nodes, faults or time in a way that a connected cluster forbids? */
static bool lacks_control(const struct call *call)
{
    if (!raft_view_is_connected(call->view)) {
        return false;
    }

    enum command_group group = call->command->group;
    return group == GROUP_NODES || group == GROUP_FAULTS || group == GROUP_TIME;
}

/* Complains if the command does not work on this running cluster. Returns the exit code. */
static int check_command(const struct call *call)
{
    const struct command *command = call->command;
    if (lacks_control(call)) {
        /* Some changes are only requests to the leader, which may run elsewhere. */
        if (command_has(command, COMMAND_ASKS_LEADER) &&
            raft_view_can(call->view, RAFT_CAN_ASK_LEADER)) {
            return EXIT_DONE;
        }
        return complain(
            call, EXIT_REFUSED,
            "cluster %s is remote, so raftctl can only watch it (see raftctl help connect)",
            call->paths.name);
    }

    int code = command->group == GROUP_DATA ? check_client(call) : EXIT_DONE;
    if (code != EXIT_DONE) {
        return code;
    }

    return command_has(command, COMMAND_OWN_NODES) ? call_own_nodes(call) : EXIT_DONE;
}

int call_open(struct call *call, bool stopped_is_fine)
{
    if (call->shm != nullptr) {
        call_refresh(call);
        return EXIT_DONE;
    }

    if (!call_exists(call)) {
        return explain_no_cluster(call, errno);
    }

    int code = open_table(call, stopped_is_fine);
    if (code != EXIT_DONE || call->view == nullptr) {
        return code;
    }

    return check_command(call);
}

void call_refresh(struct call *call)
{
    if (call->view == nullptr) {
        call->view = raft_calloc(1, sizeof *call->view);
    }
    raft_view_read(call->shm, call->view);
}

bool view_runs(const struct raft_view *view)
{
    return view != nullptr && (view->supervised || view->health != RAFT_HEALTH_DOWN);
}

/* Seeds the random choice of targets. The same seed chooses the same nodes of the same cluster. */
static int seed_target_choice(const struct call *call, struct raft_random *random)
{
    const char *text = getenv("RAFTCTL_SEED");

    /* The number of the newest event is mixed in, so that the next command can choose other
     * nodes. */
    uint64_t seed = call->view->cluster.seed ^ call->view->seq;
    if (text != nullptr && text[0] != 0 && !raft_text_number(text, &seed)) {
        return complain(call, EXIT_USAGE, "RAFTCTL_SEED in the environment: \"%s\" is not a number",
                        text);
    }

    raft_random_seed(random, seed);
    return EXIT_DONE;
}

int call_target(const struct call *call, const char *text, struct raft_target *target)
{
    char message[256] = "";
    struct raft_random random;
    int code = seed_target_choice(call, &random);
    if (code != EXIT_DONE) {
        return code;
    }

    enum raft_error error =
        command_has(call->command, COMMAND_CLIENTS)
            ? raft_target_parse_end(text, call->view, &random, target, message, sizeof message)
            : raft_target_parse(text, call->view, &random, target, message, sizeof message);
    if (error != RAFT_OK) {
        mistakes_note_name(call, target->unknown);
        return complain(call, target->lacks_leader ? EXIT_NO_LEADER : exit_of(error), "%s",
                        message);
    }

    /* Scripts use the output of these commands as a value, and bats adds stderr to it. */
    bool prints_value =
        command_has(call->command, COMMAND_PRINTS_VALUE) || call->command->app != nullptr;
    if (target->picked && (!prints_value || isatty(STDERR_FILENO))) {
        say(call, "picked %s", names_of(target).text);
    }

    return EXIT_DONE;
}

int call_node(const struct call *call, const char *text, raft_id *id)
{
    struct raft_target target;
    int code = call_target(call, text, &target);
    if (code != EXIT_DONE) {
        return code;
    }

    if (target.count != 1) {
        return complain(call, EXIT_USAGE, "\"%s\" selects %u nodes, but exactly one is required",
                        text, target.count);
    }

    *id = target.ids[0];
    return EXIT_DONE;
}

int call_open_node(struct call *call, raft_id *id)
{
    int code = call_open(call, false);
    return code == EXIT_DONE ? call_node(call, call->argv[0], id) : code;
}

int call_stored_node(const struct call *call, const struct raft_spec *spec, const char *text,
                     raft_id *id)
{
    uint64_t number = 0;
    if (!raft_text_number(text + (text[0] == 'n' ? 1 : 0), &number)) {
        return complain(
            call, EXIT_NOT_RUNNING,
            "cluster %s is not running, so \"%s\" cannot be resolved; use a node name such as n1",
            call->paths.name, text);
    }

    *id = number <= UINT32_MAX ? (raft_id)number : 0;
    if (raft_spec_find(spec, *id) == nullptr) {
        char name[32];
        raft_text_format(name, sizeof name, "n%" PRIu64, number);
        mistakes_note_name(call, name);
        return complain(call, EXIT_NO_SUCH, "no node %s in cluster %s", name, call->paths.name);
    }

    return EXIT_DONE;
}

void call_confirm(const struct call *call, const char *format, ...)
{
    char question[MESSAGE_BYTES];
    char line[16] = "";
    if (options_given(&call->options, "yes")) {
        return;
    }

    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(question, sizeof question, format, arguments);
    va_end(arguments);

    /* Without a terminal, the user cannot be asked. */
    if (isatty(STDIN_FILENO) != 1 || isatty(STDERR_FILENO) != 1) {
        fatal(call, EXIT_REFUSED, "%s Pass --yes to confirm.", question);
    }

    fprintf(stderr, "%s [y/N] ", question);
    if (fgets(line, sizeof line, stdin) == nullptr || (line[0] != 'y' && line[0] != 'Y')) {
        fatal(call, EXIT_REFUSED, "cancelled; nothing was changed");
    }
}

uint32_t call_timeout(const struct call *call, uint32_t fallback_ms)
{
    uint64_t ms = options_number(&call->options, "timeout", fallback_ms);
    return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

uint64_t call_duration(const struct call *call)
{
    if (options_number(&call->options, "for", 1) == 0) { /* only if 0 is given */
        call_warn(call, "--for 0 sets no time limit; press Ctrl-C to stop");
    }
    return options_number(&call->options, "for", 0);
}

void call_warn_ignored(const struct call *call, const char *mode, const char *names)
{
    char name[16];
    for (int bytes = 0; sscanf(names, "%15s%n", name, &bytes) == 1; names += bytes) {
        if (options_typed(&call->options, name)) {
            test_note(call, "--%s has no effect with %s", name, mode);
        }
    }
}

void call_close(struct call *call)
{
    raft_shm_close(&call->shm);
    raft_json_free(&call->answer);
    free(call->view);
    call->view = nullptr;
}

struct raft_nodes_text names_of(const struct raft_target *target)
{
    return raft_text_nodes(target->ids, target->count, UINT64_MAX, RAFT_NODES_LIST);
}
