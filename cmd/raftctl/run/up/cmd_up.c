/* SPDX-License-Identifier: MIT
 *
 * up: makes a cluster, resumes it, or starts its missing nodes. It ends when there is a leader.
 * This file reads the options and prints the result; up.h lists the other parts.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "app/apps.h"
#include "base/disk.h"
#include "base/quote.h"
#include "cluster/lock.h"
#include "cluster/remove.h"
#include "cluster/swap.h"
#include "command/test_warnings.h"
#include "explain/explain.h"
#include "project/cluster_file.h"
#include "project/clusters.h"
#include "project/lab.h"
#include "project/needs.h"
#include "project/project.h"
#include "project/subject.h"
#include "review/period.h"
#include "spec/running.h"
#include "state/node_warnings.h"
#include "state/status_json.h"
#include "state/status_table.h"
#include "up/up.h"
#include "up/up_links.h"
#include "up/up_tuning.h"
#include "waiting/read_request.h"

static void check_up(struct call *call);
static int run_up(struct call *call);

/* `help up` explains the first seven and those in its first paragraphs (help/cmd_help.c). */
static const struct option_row up_options[] = {
    {.kind = OPTION_FLAG, .letter = 'd', .name = "detach", .help = "do not open the dashboard"},
    FILE_OPTION("read this cluster file (default: ./raftctl.yaml)"),
    LIKE_OPTION,
    {.kind = OPTION_TEXT,
     .name = "timing",
     .metavar = "NAME",
     .help = "fast, lan (default), wan, or an election timeout, such as 1s, 300 (ms) or 150-155; "
             "150-155/75 also sets the heartbeat interval",
     .env = "RAFTCTL_TIMING",
     .completes = "fast|lan|wan"},
    FLAG_OPTION(0, "fresh", "delete the stored data and settings, and start a new cluster"),
    FLAG_OPTION(0, "disk-faults", "enable the disk command and kill --power; slows the nodes down"),
    {.kind = OPTION_FLAG, .name = "no-disk-faults", .help = "turn --disk-faults off again"},
    {.kind = OPTION_TEXT,
     .name = "app",
     .metavar = "NAME",
     .help = "state machine: kv (default), bank or queue",
     .env = "RAFTCTL_APP",
     .completes = "apps"},
    COUNT_OPTION('n', "nodes", "N", 1, RAFT_NODES_MAX, "the number of nodes, like the argument N"),
    {.kind = OPTION_FLAG,
     .name = "force",
     .help = "with --fresh: stop the cluster first if it is running"},
    YES_OPTION,
    {.kind = OPTION_TEXT,
     .name = "transport",
     .metavar = "NAME",
     .help = "transport between the nodes: udp (default) or tcp",
     .choices = "udp|tcp"},
    {.kind = OPTION_FLAG, .name = "embedded", .help = "PROGRAM embeds a node of raftctl's library"},
    {.kind = OPTION_TEXT,
     .name = "write",
     .metavar = "COMMAND",
     .help = "with --embedded: the state machine command that load, bench, chaos and top submit"},
    TEXT_OPTION(0, "folder", "DIR", "folders",
                "working directory for PROGRAM (default: a separate directory for each node)"),
    LINK_OPTION,
    {.kind = OPTION_TEXT,
     .name = "each",
     .metavar = "TEXT",
     .help = "format of each node in {all} and {peers} (default: {host}:{port})"},
    {.kind = OPTION_TEXT,
     .name = "join",
     .metavar = "TEXT",
     .help = "separator in {all} and {peers} (default: a comma); ' ' passes separate arguments"},
    {.kind = OPTION_TEXT,
     .name = "fields",
     .metavar = "NAMES",
     .help = "nonstandard field names in PROGRAM's messages, such as 'term=epoch'"},
    {.kind = OPTION_TEXT,
     .name = "proto",
     .metavar = "FILE",
     .help = ".proto file of a gRPC server (default: the only one next to the server)",
     .completes = "files"},
    TEXT_OPTION(0, "lab", "DIR", "folders", "build and run the solution to MIT's Raft lab in DIR"),
    {.kind = OPTION_COUNT,
     .name = "base-port",
     .metavar = "P",
     .help = "use port P for n1, P+1 for n2, and so on (default: free ports)",
     .env = "RAFTCTL_BASE_PORT",
     .min = 1,
     .max = 65535},
    {.kind = OPTION_COUNT,
     .name = "seed",
     .metavar = "S",
     .help =
         "seed for a new cluster (default: 0, which uses the cluster file's seed or a random one)",
     .env = "RAFTCTL_SEED"},
    {.kind = OPTION_TEXT,
     .name = "restart",
     .metavar = "WHEN",
     .help = "when to restart nodes automatically: crash or never",
     .env = "RAFTCTL_RESTART",
     .choices = "crash|never"},
    COUNT_OPTION(0, "snapshot-every", "N", 1, RAFT_SPEC_SNAPSHOT_MAX,
                 "take a snapshot every N log entries (default: 8192, or 10 with --lab)"),
    {.kind = OPTION_FLAG,
     .name = "lease-reads",
     .help = "serve reads from a leader lease, which is faster but relies on the clocks"},
    {.kind = OPTION_FLAG,
     .name = "fast-failover",
     .help = "replace a crashed leader without waiting for the election timeout"},
    FLAG_OPTION(0, "paper", "follow the Raft paper's Figure 2: no pre-vote and no check quorum"),
    {.kind = OPTION_FLAG,
     .name = "no-paper",
     .help = "enable both pre-vote and check quorum again (default for a new cluster)"},
    {.kind = OPTION_FLAG,
     .name = "http-open",
     .help = "open the HTTP API and servers' ports to every local user",
     .env = "RAFTCTL_HTTP_OPEN"},
    {.kind = OPTION_FLAG, .name = "no-http-open", .help = "turn --http-open off again"},
    FLAG_OPTION(0, "frozen", "start with the cluster frozen"),
    {.kind = OPTION_COUNT,
     .name = "owner",
     .metavar = "PID",
     .help = "stop the cluster when this process exits",
     .env = "RAFTCTL_OWNER",
     .min = 1,
     .max = INT32_MAX},
    TIMEOUT_OPTION("how long to wait for a leader (default: 30s; up to 2m for a slow server)"),
    {.kind = OPTION_END},
};

const struct command command_up = {
    .name = "up",
    .group = GROUP_CLUSTERS,
    .summary = "start or resume a cluster",
    .usage = "[N] [-- PROGRAM [ARG]...]",
    .details = "Examples:\n"
               "  raftctl up 5                       # start five nodes and the dashboard\n"
               "  raftctl up -c etcd --like etcd -d  # start a second cluster that runs etcd\n"
               "  raftctl up 3 -d -- ./my_raft {host}:{port} {peers}  # a socket server\n"
               "  raftctl up 3 -d --embedded -- ./count               # an embedded node\n"
               "  raftctl up 3 -d -- python3 my_raft.py               # a stdio node\n"
               "  raftctl chaos --for 60             # test your node under random faults\n"
               "  raftctl events                     # show what led to a violation\n"
               "\n"
               "Creates a cluster of N nodes (1 to 63, default: 3) and waits for a leader, and\n"
               "then up to 5 s for the first commit of built-in or embedded nodes. If the\n"
               "cluster already exists, `up` starts the nodes that are down. On a terminal it\n"
               "then opens the dashboard; press `q` to leave it, and the cluster keeps running.\n"
               "\n"
               "PROGRAM is your own node. It can exchange JSON lines on stdin and stdout (see\n"
               "`raftctl help own-nodes`), open its own sockets (see `raftctl help own-server`),\n"
               "or embed raftctl's library (see `raftctl help embed`).\n"
               "\n"
               "To change the timing of built-in nodes without losing their data, run `down`,\n"
               "and then `up` with another `--timing`. The same works for `--paper` and\n"
               "`--no-paper`, and for these settings in a cluster file. The variable\n"
               "RAFTCTL_TIMING affects only new clusters.\n"
               "\n"
               "A built-in node uses the same port number for UDP and HTTP. With\n"
               "`--transport tcp`, HTTP uses the first N ports from `--base-port`, and Raft uses\n"
               "the next N. For the other settings, see `raftctl help cluster`.\n"
               "\n"
               "Exit codes:\n"
               "  1    A node failed to start.\n"
               "  2    The settings differ from those of the existing cluster.\n"
               "  124  No leader appeared in time. A socket server without a recipe is exempt;\n"
               "       see \"If no leader appears\" in `raftctl help own-server`.\n"
               "\n"
               "If no node of a cluster has ever started, you can correct its settings by\n"
               "running `up` with new ones. A plain `up` tries the same settings again.",
    .options = up_options,
    .completes = "program",
    .completes_rest = "program",
    .flags = COMMAND_READS_NAME,
    .args_max = -1,
    .check = check_up,
    .run = run_up,
};

static uint64_t read_node_count(const struct call *call, int count);
static void read_file(struct up *up);
static bool is_named_by_file(const struct up *up);
static void refuse_connected(const struct call *call);
static void make_current(const struct up *up);
static void warn_of_data_folder(const struct call *call);
static int print_result(struct call *call, uint64_t seq, bool was_running);

/* Finds out whether the cluster runs. Returns whether it has anything that --fresh would delete. */
static bool open_stored(struct up *up)
{
    struct call *call = up->call;
    bool exists = call_exists(call);
    if (exists) {
        must(call_open(call, true));
    }

    up->runs = view_runs(call->view);
    return exists || remove_has_leftovers(call);
}

static void check_deletion(const struct up *up)
{
    const struct call *call = up->call;
    if (up->runs && !options_given(&call->options, "force")) {
        fatal(call, EXIT_REFUSED,
              "cluster %s is running, and --fresh would delete its data; add --force to stop and "
              "recreate it",
              call->paths.name);
    }

    cluster_file_protect(call, "delete");
    if (!is_named_by_file(up)) {
        project_protect(call, "delete");
    }
    must(remove_check(call));
}

/* Does the part of --fresh that waits for the user and for chaos. */
static void confirm_deletion(struct up *up)
{
    struct call *call = up->call;
    bool has_data = open_stored(up);
    lock_note(call);
    if (!has_data) {
        return;
    }

    check_deletion(up);
    up_warn_of_dropped_settings(up);
    call_confirm(call, "Delete all data of cluster %s?", call->paths.name);
    read_request_await(call, READ_REQUEST_DOWN);
}

static void delete_cluster(struct up *up)
{
    struct call *call = up->call;
    if (!options_given(&call->options, "yes")) {
        must(lock_check(call, SAME_CLUSTER));
    }

    /* Another command may have started or replaced the cluster since the confirmation. */
    check_deletion(up);
    if (up->runs) {
        must(down_end_processes(call, WIPE_GRACE_MS));
        up->runs = false;
    }

    raft_shm_close(&call->shm);
    must(remove_contents(call));
}

static void check_up(struct call *call)
{
    up_tuning_check(call);

    const char *app = options_text(&call->options, "app", nullptr);
    if (app != nullptr && !raft_app_exists(app)) {
        fatal(call, EXIT_USAGE, "unknown app \"%s\": expected one of " RAFT_APP_NAMES, app);
    }

    const char *command = options_text(&call->options, "write", nullptr);
    if (command != nullptr && (command[0] == 0 || strlen(command) >= RAFT_SPEC_WRITE_BYTES)) {
        fatal(call, EXIT_USAGE, "--write requires a command of 1 to %d bytes",
              RAFT_SPEC_WRITE_BYTES - 1);
    }

    if (options_given(&call->options, "force") && !options_given(&call->options, "fresh")) {
        fatal(call, EXIT_USAGE, "--force needs --fresh");
    }

    /* These steps of read_wanted() look only at the line, and at the files that it names. */
    if (call->is_rehearsal) {
        struct up up = {.call = call};
        (void)read_node_count(call, call->argc - up_read_program(&up));
        up.path = cluster_file_like(call);
        if (options_given(&call->options, "file")) {
            up.file = cluster_file_read_like(call, up.path, false);
        }
        up_read_recipe(&up);
    }
}

/* Reads which cluster is wanted: from the arguments, the options and the cluster file. */
static void read_wanted(struct up *up)
{
    struct call *call = up->call;
    up->nodes = read_node_count(call, call->argc - up_read_program(up));
    up->path = cluster_file_like(call);

    /* If the current cluster is an exercise of `raftctl lab`, a plain `up` resumes it. An `up` that
     * describes a cluster switches to the cluster "default". */
    bool is_described = call->argc > 0 || up->nodes != 0 || up->path != nullptr ||
                        options_text(&call->options, "lab", nullptr) != nullptr;
    if (is_described && clusters_leave_exercise(call, "default")) {
        (void)unlink(call->paths.current);
    }

    read_file(up);
    if (!is_named_by_file(up)) {
        project_warn(call);
    }

    up_read_recipe(up);
    up_read_names(up);
}

/* Another `up` of an application may be waiting for the clusters that it needs. */
static bool yields_to_start(const struct raft_view *view, uint64_t waited_ms)
{
    return !view_runs(view) && waited_ms < LOCK_PATIENCE_MS;
}

static void await_turn(const struct up *up)
{
    struct call *call = up->call;
    struct lock_request request = {.timeout_ms = call_timeout(call, 0)};
    if (up->needed_by[0] != '\0') {
        request.application = up->needed_by;
    } else {
        request.creates = true;
        request.yields = options_given(&call->options, "fresh") ? nullptr : yields_to_start;
    }

    period_report_cluster(call); /* A file may have named it. */
    must(lock_take(call, request));
}

static void warn_of_other_file(const struct up *up)
{
    char origin[PATH_MAX];
    if (cluster_file_is_foreign(up->call, origin) && up->file != nullptr) {
        call_warn(up->call,
                  "cluster %s was created from %s; for a separate cluster, set name: in %s",
                  up->call->paths.name, origin, up->path);
    }
}

/* Says that an existing cluster ignores the start states of the file. A user's program never takes
 * them, so it gets no message. */
static void say_logs_are_kept(const struct up *up)
{
    if (up->file != nullptr && up->file->has_starts && up->program[0] == 0) {
        say(up->call,
            "cluster %s keeps its logs, because the logs in the file apply only to a new cluster; "
            "to use them, first delete the cluster with: raftctl -c %s down --wipe",
            up->call->paths.name, up->call->paths.name);
    }
}

static int run_up(struct call *call)
{
    struct up up = {.call = call};
    up_read_needed_by(&up);
    up_read_owner(&up);
    read_wanted(&up);
    up_refuse_recipe(&up);

    bool is_fresh = options_given(&call->options, "fresh");
    if (is_fresh) {
        confirm_deletion(&up);
    }

    await_turn(&up);
    if (!is_fresh) {
        refuse_connected(call);
        swap_resume(call);
        up_check_unstarted(&up);
    }

    const char *lab = options_text(&call->options, "lab", nullptr);
    if (lab != nullptr) {
        lab_plan(call, lab, is_fresh || !call_exists(call), up.program);
    }

    if (open_stored(&up) && is_fresh) {
        delete_cluster(&up);
    }

    bool is_new = !call_exists(call);
    up.is_unstarted |= is_new;
    up_refuse_other_owner(&up);
    warn_of_other_file(&up);
    up_prepare_data(&up);
    if (is_new && up.file != nullptr) {
        cluster_file_remember(call, up.path);
    }
    if (is_new) {
        project_record_creation(call, up.file != nullptr ? up.path : nullptr);
    }

    lab_build(call);
    uint64_t seq = 0;
    int code = up_start_needs(&up);
    if (code == EXIT_DONE) {
        code = up_start(&up, &seq);
    }

    /* The marker of a failed start must not appear in a directory that is being deleted. */
    if (code != EXIT_DONE && up.is_unstarted) {
        must(lock_resume(call, SAME_CLUSTER));
    }
    up_mark_unstarted(&up, code);

    /* The cluster exists even if its start has failed, so it becomes the current one in both
     * cases. */
    make_current(&up);
    must(code);

    if (!is_new) {
        say_logs_are_kept(&up);
    }
    warn_of_data_folder(call);
    return print_result(call, seq, up.runs);
}

/* Returns the number of nodes; 0 = not given. count: the arguments before the program. */
static uint64_t read_node_count(const struct call *call, int count)
{
    uint64_t nodes = 0;
    if (count > 1) {
        fatal(call, EXIT_USAGE, "unexpected argument \"%s\"; usage: raftctl up %s", call->argv[1],
              command_up.usage);
    }

    if (count == 0) {
        return options_number(&call->options, "nodes", 0);
    }

    if (options_given(&call->options, "nodes")) {
        fatal(call, EXIT_USAGE, "the number of nodes is given twice: %s and --nodes %s",
              call->argv[0], options_text(&call->options, "nodes", ""));
    }

    if (raft_text_number(call->argv[0], &nodes) && nodes > 0 && nodes <= RAFT_NODES_MAX) {
        return nodes;
    }

    if (access(call->argv[0], F_OK) == 0) {
        fatal(call, EXIT_USAGE, "use -f to pass a cluster file: raftctl up -f %s",
              raft_quote_word(call->argv[0]).text);
    }
    fatal(call, EXIT_USAGE, "invalid node count \"%s\": expected a number from 1 to %d",
          call->argv[0], RAFT_NODES_MAX);
}

/* Does the file choose the cluster? -c overrides it. */
static bool is_named_by_file(const struct up *up)
{
    return up->file != nullptr && (up->file->given & RAFT_SPEC_GIVEN_NAME) != 0 &&
           !options_given(&up->call->options, "cluster");
}

/* Has the user named the cluster with -c or RAFTCTL_CLUSTER? `raftctl test` also sets the latter.
 */
static bool is_named_by_user(const struct call *call)
{
    const char *name = options_text(&call->options, "cluster", nullptr);
    const char *of_test = getenv(TEST_CLUSTER_VARIABLE);
    return name != nullptr && (of_test == nullptr || strcmp(name, of_test) != 0);
}

/* Has the user asked for a cluster that has nothing to do with the project? */
static bool is_separate(const struct up *up)
{
    return is_named_by_user(up->call) || up->program[0] != 0 ||
           options_given(&up->call->options, "lab");
}

static bool is_file_given(const struct call *call)
{
    return options_given(&call->options, "file") || options_given(&call->options, "like");
}

/* A test must run its project's program, from whichever directory its runner was started. */
static void take_file_of_test(struct up *up)
{
    static struct subject subject; /* the option keeps a pointer to its path */
    struct call *call = up->call;
    const struct subject_query query = {.directory = getenv(PROJECT_TESTS_VARIABLE),
                                        .creates_cluster = true};
    bool is_kept = call_exists(call) && !options_given(&call->options, "fresh");
    if (query.directory == nullptr || is_kept) {
        return;
    }

    subject_find(call, &query, &subject);
    if (subject.origin != SUBJECT_PROJECT) {
        return;
    }

    /* A cluster with another name ignores the project's settings, but never its program. */
    bool is_needed = is_named_by_user(call) ? subject_has_program(&subject) : up->path == nullptr;
    if (is_needed) {
        say(call, "using %s", subject.path);
        options_set(&call->options, "file", subject.path);
        up->path = subject.path;
    }
}

/* Decides whether ./raftctl.yaml describes the wanted cluster. */
static bool uses_default_file(const struct up *up)
{
    const struct call *call = up->call;
    bool is_kept = call_exists(call) && !options_given(&call->options, "fresh");
    if (is_kept && options_given(&call->options, "cluster")) {
        return false;
    }

    if (up->nodes == 0) {
        return true;
    }

    /* Together with a name or a program, a node count describes a cluster of its own. */
    if (is_separate(up)) {
        return false;
    }

    /* The command that has created a cluster must also start it again. */
    if (is_kept && !project_was_created_from(&call->paths, up->path)) {
        cluster_file_warn_unused(call);
        return false;
    }
    return true;
}

static void read_file(struct up *up)
{
    struct call *call = up->call;
    take_file_of_test(up);

    if (up->path != nullptr && (is_file_given(call) || uses_default_file(up))) {
        up->file = cluster_file_read_like(call, up->path, false);
    }

    if (up->file != nullptr && raft_spec_is_connected(&up->file->spec) && up->program[0] == 0) {
        fatal(call, EXIT_USAGE,
              "%s: run is missing: expected the command line of the server (for remote servers, "
              "use raftctl connect)",
              up->path);
    }

    if (is_named_by_file(up)) {
        must(call_choose(call, up->file->spec.name));
    }
}

/* Refuses a cluster of `connect`: the user would think that its servers run on this machine. */
static void refuse_connected(const struct call *call)
{
    if (raft_running_is_connected(&call->paths)) {
        fatal(call, EXIT_REFUSED,
              "cluster %s is remote; watch it with raftctl connect FILE, or create a local cluster "
              "with raftctl -c NAME up",
              call->paths.name);
    }
}

/* If -f FILE has named the cluster, makes it the current one. */
static void make_current(const struct up *up)
{
    const struct call *call = up->call;
    char message[256] = "";
    char name[RAFT_CLUSTER_NAME_MAX + 1];
    if (is_named_by_file(up) && options_given(&call->options, "file") &&
        (raft_paths_choose(nullptr, name, sizeof name, message, sizeof message) != RAFT_OK ||
         strcmp(name, call->paths.name) != 0)) {
        clusters_use(call);
        say(call, "%s is now the current cluster instead of %s; switch back with: raftctl use %s",
            call->paths.name, name, name);
    }
}

/* Warns if the data is temporary, on a remote disk, or owned by root in the home of another user
 * (sudo can keep HOME). */
static void warn_of_data_folder(const struct call *call)
{
    const char *home = getenv("HOME");
    struct stat about;
    if (geteuid() == 0 && home != nullptr && home[0] == '/' && home[1] != 0 &&
        strncmp(call->paths.data, home, strlen(home)) == 0 && stat(home, &about) == 0 &&
        about.st_uid != 0) {
        say(call,
            "the cluster belongs to root, although it is stored in %s; user %u, who owns that "
            "directory, needs sudo to use it",
            home, about.st_uid);
    }

    if (call->paths.is_temporary) {
        say(call,
            "the data is in %s, which is emptied at each boot, because there is no home directory; "
            "set HOME or RAFTCTL_HOME to keep it",
            call->paths.data);
    }

    char warning[PATH_MAX + 256];
    if (raft_disk_is_remote(call->paths.data, warning, sizeof warning)) {
        say(call, "%s (set RAFTCTL_HOME)", warning);
    }
}

static int open_dashboard(const struct call *call)
{
    const struct command *top = command_find("top");
    struct call dashboard = {.command = top, .colour = call->colour, .paths = call->paths};
    options_add(&dashboard.options, top->options);
    options_add(&dashboard.options, global_options);

    return top->run(&dashboard);
}

/* Prints the result, and opens the dashboard on a terminal. */
static int print_result(struct call *call, uint64_t seq, bool was_running)
{
    seq = MAX(seq, call->view->seq);

    if (call->json) {
        print_object(status_json(call->view, nullptr));
    }

    if (call->json || call->quiet) {
        print_seq(call, "", seq);
        return up_explain_nodes(call);
    }

    /* Closing the dashboard would uncover a table that is outdated by then. */
    bool is_foreground = isatty(STDOUT_FILENO) == 1 && tcgetpgrp(STDIN_FILENO) == getpgrp();
    bool opens_dashboard = is_foreground && !options_given(&call->options, "detach");
    if (!opens_dashboard) {
        status_print(call, nullptr, false, false);
        needs_print_status(call, false);
    }

    if (!was_running) {
        up_tuning_print(call);
    }
    print_seq(call, was_running ? "runs" : "up", seq);
    node_warnings_print(call, nullptr);
    (void)explain_additions(call, "");
    int code = up_explain_nodes(call);

    if (!opens_dashboard) {
        return code;
    }

    fflush(stdout);
    int top_code = open_dashboard(call);
    return code != EXIT_DONE ? code : top_code;
}
