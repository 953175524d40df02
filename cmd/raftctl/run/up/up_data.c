/* SPDX-License-Identifier: MIT */
/* Makes the files of a new cluster for `up`, or compares and prepares those of an existing one.
 *
 * The "spec" is the content of cluster.json; spec->file is the digest of the cluster file that it
 * was made from. A "recipe" says how to run and probe a server such as etcd.
 */
#include "up/up.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/remove.h"
#include "inject/disk_faults.h"
#include "spec/data_copy.h"
#include "spec/program.h"
#include "spec/recipe_access.h"
#include "spec/stored.h"
#include "spec/timing.h"
#include "supervisor/ports.h"
#include "up/up_commands.h"
#include "up/up_links.h"
#include "up/up_tuning.h"

enum { NODES_DEFAULT = 3, ANSWER_MS = 10000, MESSAGE_BYTES = 2 * PATH_MAX };

void up_remove_empty(const struct call *call)
{
    /* rmdir() fails for a directory that is not empty, and such a directory must stay. */
    (void)rmdir(call->paths.data);
    (void)rmdir(call->paths.run);
    (void)rmdir(call->paths.runs);
}

/* Unlike call_spec(), this keeps the stored name, which may be that of a renamed folder. */
static void read_spec(const struct call *call, struct raft_spec *spec)
{
    char message[MESSAGE_BYTES] = "";
    must_succeed(call, raft_stored_load(&call->paths, spec, message, sizeof message), message);
}

/* Every command would refuse an invalid description, so it is not stored. */
static void write_spec(const struct call *call, const struct raft_spec *spec)
{
    char message[MESSAGE_BYTES] = "";
    must_succeed(call, raft_spec_check(spec, message, sizeof message), message);
    must_succeed(call, raft_stored_save(&call->paths, spec, message, sizeof message), message);
}

/* -- a new cluster ------------------------------------------------------------------------------*/

static bool wants_restarts(const struct up *up)
{
    const char *given = options_text(&up->call->options, "restart", nullptr);
    if (given != nullptr) {
        return strcmp(given, "crash") == 0;
    }

    return up->file != nullptr && up->file->spec.restart_crash;
}

static bool has_start_states(const struct up *up)
{
    return up->file != nullptr && up->file->has_starts;
}

static const char *keep_unless_empty(const char *text)
{
    return text[0] != 0 ? text : nullptr;
}

static struct raft_spec_options read_spec_options(struct up *up)
{
    const struct options *given = &up->call->options;

    /* With a cluster file, 0 leaves the number to the file. */
    uint32_t nodes = (uint32_t)up->nodes;
    if (nodes == 0 && up->file == nullptr) {
        nodes = NODES_DEFAULT;
    }

    return (struct raft_spec_options){
        .name = up->call->paths.name,
        .file = up->file,
        .nodes = nodes,
        .app = options_text(given, "app", nullptr),
        .timing = options_text(given, "timing", nullptr),
        .is_timing_inherited = !options_typed(given, "timing"),
        .transport = options_text(given, "transport", nullptr),
        .seed = options_number(given, "seed", 0),
        .restart_crash = wants_restarts(up),
        .base_port = (uint16_t)options_number(given, "base-port", 0),
        .lease_reads = options_given(given, "lease-reads"),
        .fast_failover = options_given(given, "fast-failover"),
        .paper = options_given(given, "paper"),
        .http_open = options_typed(given, "http-open"),
        .snapshot_every = (uint32_t)options_number(given, "snapshot-every", 0),
        .program = keep_unless_empty(up->program),
        .program_folder = keep_unless_empty(up->folder),
        .links = &up->links,
        .recipe = keep_unless_empty(up->recipe),
        .is_embedded = options_given(given, "embedded"),
        .write = options_text(given, "write", nullptr),
        .sockets = &up->sockets,
    };
}

bool up_fill_spec(struct up *up, struct raft_spec *spec)
{
    char message[MESSAGE_BYTES];
    const struct raft_spec_options options = read_spec_options(up);
    return raft_spec_fill(&options, spec, message, sizeof message) == RAFT_OK;
}

static enum raft_error make_spec(struct up *up, struct raft_spec *spec, char *message,
                                 size_t message_bytes)
{
    const struct call *call = up->call;
    const struct raft_spec_options options = read_spec_options(up);
    if (options.program != nullptr && has_start_states(up)) {
        call_warn(call, RAFT_STARTS_IGNORED);
    }

    enum raft_error error = raft_spec_make(&options, spec, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    error = up_commands_find(up, spec, message, message_bytes);
    if (error == RAFT_OK) {
        error = raft_recipe_check_variables(spec, message, message_bytes);
    }
    if (error != RAFT_OK) {
        return error;
    }

    if (options_given(&call->options, "no-paper")) { /* It overrides the cluster file. */
        spec->pre_vote = spec->check_quorum = true;
    }

    bool is_range_checked = raft_recipe_takes_timing(spec) && raft_recipe_is_etcd(spec);
    if (raft_spec_is_foreign(spec) && spec->election_timeout_max != 0 && !is_range_checked) {
        call_warn(call, "stdio nodes and socket servers choose their own election timeouts, so the "
                        "upper end of the range has no effect");
    }

    if (raft_spec_kind(spec) == RAFT_KIND_STDIO) {
        call_warn_ignored(call, "stdio nodes, which run their own elections", "paper no-paper");
    }

    const char *refusal = up_refuse_names(up, spec);
    if (refusal != nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID, "%s", refusal);
    }
    (void)up_change_names(up, spec, false); /* It is written in any case. */

    spec->http_open &= !options_given(&call->options, "no-http-open");
    spec->disk_faults &= !options_given(&call->options, "no-disk-faults");
    spec->disk_faults |= options_given(&call->options, "disk-faults");
    return disk_faults_check(spec, message, message_bytes);
}

/* Writes cluster.json, and the start states of the cluster file if it has any. */
static enum raft_error make_files(struct up *up, char *message, size_t message_bytes)
{
    char start[PATH_MAX];
    raft_paths_start(&up->call->paths, start, sizeof start);
    (void)unlink(start); /* An `up` that was killed may have left this file. */

    struct raft_spec spec;
    enum raft_error error = make_spec(up, &spec, message, message_bytes);
    if (error == RAFT_OK) {
        error = up_mark_needed(up, &spec, message, message_bytes);
    }
    if (error == RAFT_OK) {
        error = up_name_needs(up, &spec, message, message_bytes);
    }
    if (error == RAFT_OK && has_start_states(up)) {
        error = raft_start_write(start, up->file->starts, spec.nodes_count, message, message_bytes);
    }

    /* cluster.json is written last, because the cluster exists as soon as that file does. */
    if (error == RAFT_OK) {
        error = raft_stored_save(&up->call->paths, &spec, message, message_bytes);
    }

    if (error != RAFT_OK) {
        (void)unlink(start); /* It may not be there. */
    }
    return error;
}

/* Makes the folders and cluster.json. */
static void make_cluster(struct up *up)
{
    const struct call *call = up->call;
    char message[MESSAGE_BYTES] = "";
    if (remove_has_leftovers(call)) {
        fatal(call, EXIT_REFUSED,
              "%s contains cluster data, but its cluster.json is missing; restore the file, or "
              "delete the data with: raftctl -c %s down --wipe",
              call->paths.data, call->paths.name);
    }

    enum raft_error error = raft_paths_make(&call->paths, message, sizeof message);
    if (error == RAFT_OK) {
        error = make_files(up, message, sizeof message);
    }

    if (error != RAFT_OK) {
        up_remove_empty(call);
        fatal(call, exit_of(error), "%s", message);
    }
}

/* -- a stored cluster ---------------------------------------------------------------------------*/

/* Returns --timing as raft_timing_text() writes it; nullptr if it is not typed. */
static const char *describe_wanted_timing(const struct options *options,
                                          char text[RAFT_TIMING_TEXT])
{
    static struct raft_spec wanted;
    if (!options_typed(options, "timing")) {
        return nullptr;
    }

    const char *timing = options_text(options, "timing", "");
    bool is_read = raft_timing_read(timing, &wanted, text, RAFT_TIMING_TEXT) == RAFT_OK;
    return is_read ? raft_timing_text(&wanted, text) : timing;
}

/* Compares the cluster file with the stored cluster, except for the fields that can change:
 * update_names() stores program_fields and proto, update_fast_failover() its field, and
 * up_tuning_apply() the tuning. */
static bool file_differs(const struct up *up, const struct raft_spec *spec, char *text,
                         size_t bytes)
{
    struct raft_spec named = *spec;
    memcpy(named.program_fields, up->file->spec.program_fields, sizeof named.program_fields);
    memcpy(named.proto, up->file->spec.proto, sizeof named.proto);
    named.fast_failover = up->file->spec.fast_failover;
    if (up_tuning_is_open(up, spec)) {
        up_tuning_copy(&named, &up->file->spec);
    }

    /* A node count replaces `nodes: N`, and find_difference() has compared it. */
    static struct raft_spec_file wanted; /* too large for a stack */
    wanted = *up->file;
    if (up->nodes != 0 && (wanted.given & RAFT_SPEC_GIVEN_NODES) == 0) {
        wanted.spec.nodes_count = 0;
    }
    return raft_spec_file_differs(&wanted, &named, text, bytes);
}

/* Compares the options whose value is a word. */
static bool has_other_word(const struct options *options, const struct raft_spec *spec, char *text,
                           size_t bytes)
{
    char wanted_timing[RAFT_TIMING_TEXT];
    char stored_timing[RAFT_TIMING_TEXT];
    const struct {
        const char *name;
        const char *wanted; /* nullptr = any */
        const char *stored;
    } words[] = {
        {"app", options_text(options, "app", nullptr), spec->app},
        {"timing", describe_wanted_timing(options, wanted_timing),
         raft_timing_text(spec, stored_timing)},
        {"transport", options_text(options, "transport", nullptr),
         raft_transport_name(spec->transport)},
        {"--restart", options_text(options, "restart", nullptr),
         spec->restart_crash ? "crash" : "never"},
    };

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (words[i].wanted != nullptr && strcmp(words[i].wanted, words[i].stored) != 0) {
            snprintf(text, bytes, "%s %s, not %s", words[i].name, words[i].stored, words[i].wanted);
            return true;
        }
    }
    return false;
}

/* Describes a flag that is given, and that the stored cluster lacks; nullptr = none. */
static const char *find_missing_flag(const struct up *up, const struct raft_spec *spec)
{
    const struct options *options = &up->call->options;
    if (options_given(options, "lease-reads") && !spec->lease_reads) {
        return "--lease-reads disabled";
    }

    if (options_given(options, "embedded") && !spec->is_embedded) {
        return "no embedded nodes";
    }

    bool is_paper = !spec->pre_vote && !spec->check_quorum;
    if (options_given(options, "paper") && !is_paper) {
        return "--paper disabled";
    }
    if (options_given(options, "no-paper") && !(spec->pre_vote && spec->check_quorum)) {
        return "pre-vote or check quorum disabled";
    }

    return nullptr;
}

/* Describes the first difference between the stored and the wanted cluster; false = none. */
static bool find_difference(const struct up *up, const struct raft_spec *spec, char *text,
                            size_t bytes)
{
    const struct options *options = &up->call->options;
    if (up->nodes != 0 && up->nodes != spec->nodes_count) {
        snprintf(text, bytes, "%u node%s, not %llu", spec->nodes_count,
                 raft_plural(spec->nodes_count), (unsigned long long)up->nodes);
        return true;
    }

    if (has_other_word(options, spec, text, bytes)) {
        return true;
    }

    uint64_t every = options_number(options, "snapshot-every", 0);
    if (every != 0 && every != raft_spec_snapshot_every(spec)) {
        snprintf(text, bytes, "--snapshot-every %u, not %llu", raft_spec_snapshot_every(spec),
                 (unsigned long long)every);
        return true;
    }

    const char *missing = find_missing_flag(up, spec);
    if (missing != nullptr) {
        snprintf(text, bytes, "%s", missing);
        return true;
    }

    if (up_program_differs(up, spec, text, bytes) || up_recipe_differs(up, spec, text, bytes)) {
        return true;
    }

    if (up->file != nullptr && file_differs(up, spec, text, bytes)) {
        append(text, bytes, ", so it does not match %s", up->path);
        return true;
    }

    return false;
}

bool up_differs(const struct up *up, const struct raft_spec *stored)
{
    char difference[MESSAGE_BYTES] = "";
    struct raft_spec tuned = *stored;
    return up_tuning_apply(up, &tuned) || up_links_apply(up, &tuned) ||
           up_commands_apply(up, &tuned) ||
           find_difference(up, stored, difference, sizeof difference);
}

/* Stores an edited recipe, if it fits and nothing else differs. A token, for example, exists only
 * after the servers have stored a user. */
static bool update_recipe(const struct up *up, struct raft_spec *spec)
{
    const struct call *call = up->call;
    char message[MESSAGE_BYTES] = "";
    if (up->file == nullptr || !up_recipe_fits(&up->file->spec, spec)) {
        return false;
    }

    struct raft_spec edited = *spec;
    memcpy(edited.recipe, up->file->spec.recipe, sizeof edited.recipe);
    if (find_difference(up, &edited, message, sizeof message)) {
        return false;
    }

    if (up->runs) {
        fatal(call, EXIT_USAGE,
              "cluster %s is running with a different recipe than %s; stop it with raftctl -c %s "
              "down, which keeps the data, and try again",
              call->paths.name, up->path, call->paths.name);
    }

    const char *refusal = up_refuse_names(up, &edited);
    if (refusal != nullptr) {
        fatal(call, EXIT_USAGE, "%s", refusal);
    }

    *spec = edited;
    spec->file = up->file->digest;
    (void)up_commands_drop_once(call, spec); /* It is written in any case. */
    write_spec(call, spec);
    say(call, "cluster %s now uses the updated recipe from %s", call->paths.name, up->path);
    return true;
}

/* Stores changed names of fields. Running nodes would not use them. */
static void update_names(const struct up *up, struct raft_spec *spec, bool is_file_new)
{
    const struct call *call = up->call;
    if (up_refuse_names(up, spec) != nullptr) {
        fatal(call, EXIT_USAGE, "%s", up_refuse_names(up, spec));
    }

    if (!up_change_names(up, spec, is_file_new)) {
        return;
    }

    if (up->runs) {
        fatal(call, EXIT_USAGE,
              "cluster %s is running with a different program_fields or proto setting; stop it "
              "with raftctl -c %s down, which keeps the data, and try again",
              call->paths.name, call->paths.name);
    }

    if (is_file_new) {
        spec->file = up->file->digest;
    }
    write_spec(call, spec);
}

/* Returns whether the running cluster was started with the variable that opens its ports. */
static bool runs_with_open_variable(struct call *call)
{
    if (try_supervisor(call, request_new(call, "environment"), ANSWER_MS) != RAFT_OK) {
        return false;
    }

    const struct raft_json *variables = raft_json_get(call->answer, "variables");
    for (size_t i = 0; i < raft_json_count(variables); i++) {
        const char *variable = raft_json_string_at(variables, i);
        if (variable != nullptr && strcmp(variable, RAFT_OPEN_VARIABLE "=1") == 0) {
            return true;
        }
    }
    return false;
}

/* Stores a changed setting http_open. That is refused while the cluster runs. */
static void update_http_open(const struct up *up, struct raft_spec *spec)
{
    struct call *call = up->call;
    bool is_in_file = up->file != nullptr && (up->file->given & RAFT_SPEC_GIVEN_HTTP_OPEN) != 0;
    bool must_close = options_given(&call->options, "no-http-open");
    bool is_open = options_typed(&call->options, "http-open") ||
                   (is_in_file ? up->file->spec.http_open : spec->http_open);
    is_open &= !must_close;
    if (is_open == spec->http_open && !(up->runs && must_close)) {
        return;
    }

    if (!up->runs) {
        spec->http_open = is_open;
        write_spec(call, spec);
        return;
    }

    bool runs_open = spec->http_open || runs_with_open_variable(call);
    if (runs_open && raft_spec_has_servers(spec)) {
        fatal(call, EXIT_REFUSED,
              "cluster %s is running, and the ports of its servers and of raftctl's adapters are "
              "open to every user; stop it with raftctl -c %s down, and try again",
              call->paths.name, call->paths.name);
    }

    if (runs_open || is_open) {
        fatal(call, EXIT_REFUSED,
              "cluster %s is running and %sserves HTTP to %s; stop it with raftctl -c %s down, and "
              "try again",
              call->paths.name,
              raft_spec_has_servers(spec) ? "raftctl's adapter for each server " : "",
              runs_open ? "every user" : "you and root only", call->paths.name);
    }
}

/* The supervisor inherits the variable, unless the option overrides it. */
static void pass_open_variable(const struct up *up, const struct raft_spec *spec)
{
    const struct call *call = up->call;
    if (options_given(&call->options, "no-http-open")) {
        (void)unsetenv(RAFT_OPEN_VARIABLE); /* The name is valid. */
    }

    if (!up->runs && !spec->http_open && raft_recipe_has_open_variable()) {
        say(call,
            RAFT_OPEN_VARIABLE " opens the ports of cluster %s to every local user until it stops",
            call->paths.name);
    }
}

/* Stores a changed setting disk_faults, which is refused while the cluster runs. Also drops the
 * undo records: the machine may have restarted. */
static void update_disk_faults(const struct up *up, struct raft_spec *spec)
{
    const struct call *call = up->call;
    char message[MESSAGE_BYTES] = "";
    bool is_in_file = up->file != nullptr && (up->file->given & RAFT_SPEC_GIVEN_DISK_FAULTS) != 0;
    bool is_on = options_given(&call->options, "disk-faults") ||
                 (is_in_file ? up->file->spec.disk_faults : spec->disk_faults);
    is_on &= !options_given(&call->options, "no-disk-faults");

    if (is_on != spec->disk_faults) {
        if (up->runs) {
            fatal(call, EXIT_REFUSED,
                  "cluster %s is running %s --disk-faults; stop it with raftctl -c %s down, and "
                  "try again",
                  call->paths.name, is_on ? "without" : "with", call->paths.name);
        }

        spec->disk_faults = is_on;
        must_succeed(call, disk_faults_check(spec, message, sizeof message), message);
        write_spec(call, spec);
    }

    disk_faults_drop_records(call, spec);
}

/* Stores a changed setting fast_failover. That is refused while the cluster runs. */
static void update_fast_failover(const struct up *up, struct raft_spec *spec)
{
    const struct call *call = up->call;

    /* An unchanged file must not undo the --fast-failover of an earlier `up`. */
    bool is_in_new_file = up->file != nullptr && up->file->digest != spec->file &&
                          (up->file->given & RAFT_SPEC_GIVEN_FAST_FAILOVER) != 0;
    bool is_on = options_given(&call->options, "fast-failover") ||
                 (is_in_new_file ? up->file->spec.fast_failover : spec->fast_failover);
    if (is_on == spec->fast_failover) {
        return;
    }

    if (up->runs) {
        fatal(call, EXIT_USAGE,
              "cluster %s is running %s --fast-failover; stop it with raftctl -c %s down, which "
              "keeps the data, and try again",
              call->paths.name, is_on ? "without" : "with", call->paths.name);
    }

    spec->fast_failover = is_on;
    if (is_in_new_file) {
        spec->file = up->file->digest;
    }

    write_spec(call, spec);
}

static void store_tuning(const struct up *up, struct raft_spec *spec)
{
    if (up->file != nullptr) {
        spec->file = up->file->digest;
    }
    write_spec(up->call, spec);
}

/* Stores a changed command for the load. A running supervisor would write the former one back. */
static void update_write(const struct up *up, struct raft_spec *spec)
{
    const struct call *call = up->call;
    char message[MESSAGE_BYTES] = "";
    bool is_in_file = up->file != nullptr && (up->file->given & RAFT_SPEC_GIVEN_WRITE) != 0;
    const char *command =
        options_text(&call->options, "write", is_in_file ? up->file->spec.write : spec->write);
    if (strcmp(command, spec->write) == 0) {
        return;
    }

    snprintf(spec->write, sizeof spec->write, "%s", command);
    must_succeed(call, raft_spec_check(spec, message, sizeof message), message);
    if (up->runs) {
        fatal(call, EXIT_USAGE,
              "cluster %s is running with a different --write; stop it with raftctl -c %s down, "
              "which keeps the data, and try again",
              call->paths.name, call->paths.name);
    }
    write_spec(call, spec);
}

/* For a cluster with a recipe. The ports of its servers cannot change, so must_move is refused. The
 * ports of the raftserver processes beside them, and the helper's, are replaced if one is taken. */
static void prepare_server_ports(struct up *up, struct raft_spec *spec, bool must_move)
{
    char message[MESSAGE_BYTES] = "";
    if (must_move) {
        fatal(up->call, EXIT_REFUSED,
              "servers store the addresses of their peers, so the base port must remain %u, even "
              "for a copy; to delete the data and start over, repeat this command with --fresh",
              raft_spec_base_port(spec));
    }

    uint16_t helper_port = spec->helper_port;
    if (raft_spec_complete(spec, &(struct raft_spec_ports){0}, message, sizeof message) !=
        RAFT_OK) {
        must_succeed(up->call, raft_ports_move(spec, 0, &up->sockets, message, sizeof message),
                     message);
        write_spec(up->call, spec);
    } else if (spec->helper_port != helper_port) {
        write_spec(up->call, spec);
    }
}

/* Updates the ports and the name of a stopped cluster. If its folder is a copy of another
 * cluster's, it also gets an identity of its own. port: --base-port, or 0. */
static void prepare_stopped(struct up *up, uint16_t port)
{
    const struct call *call = up->call;
    const char *name = call->paths.name;
    char original[PATH_MAX];
    char message[MESSAGE_BYTES] = "";
    struct raft_spec spec;

    must_succeed(call, raft_paths_make(&call->paths, message, sizeof message), message);
    read_spec(call, &spec);
    uint16_t former_port = raft_spec_base_port(&spec);
    bool is_copy = raft_data_is_copy(&call->paths, original);
    bool needs_new_ports = is_copy || (port != 0 && port != former_port);

    if (raft_spec_has_recipe(&spec)) {
        prepare_server_ports(up, &spec, needs_new_ports);
    }

    /* Scripts rely on ports that the user chose, so a copy gets new ones only on request. */
    if (is_copy && spec.has_own_ports && port == 0) {
        fatal(call, EXIT_REFUSED,
              "%s is a copy of cluster %s (%s), which keeps base port %u; start the copy as a "
              "separate cluster with: raftctl -c %s up --base-port %u",
              name, basename(original), original, former_port, name, raft_ports_find_base(&spec));
    }

    must_succeed(call, raft_data_copy_hard_links(&call->paths, message, sizeof message), message);
    if (needs_new_ports) {
        must_succeed(call, raft_ports_move(&spec, port, &up->sockets, message, sizeof message),
                     message);
    }
    if (is_copy) {
        must_succeed(call, raft_data_detach_copy(&call->paths, &spec, message, sizeof message),
                     message);
    }

    uint16_t base = raft_spec_base_port(&spec);
    if (is_copy || base != former_port || strcmp(spec.name, name) != 0) {
        snprintf(spec.name, sizeof spec.name, "%s", name);
        write_spec(call, &spec);
    }

    if (is_copy) {
        say(call, "%s is a copy of cluster %s (%s); it is now a separate cluster with base port %u",
            name, basename(original), original, base);
    } else if (base != former_port) {
        say(call, "cluster %s now uses base port %u", name, base);
    }
}

/* Ends the command if the stored cluster differs from the wanted one in more than its recipe. */
static void refuse_difference(const struct up *up, struct raft_spec *spec)
{
    char difference[MESSAGE_BYTES] = "";
    if (!find_difference(up, spec, difference, sizeof difference) || update_recipe(up, spec)) {
        return;
    }

    const char *name = up->call->paths.name;
    bool wants_more = raft_spec_kind(spec) == RAFT_KIND_BUILT_IN && up->nodes > spec->nodes_count;
    fatal(up->call, EXIT_USAGE,
          "cluster %s has %s (raftctl -c %s up %s it as it is; %s-c OTHER creates a separate "
          "cluster; adding --fresh%s deletes its data and starts over)",
          name, difference, name, up->runs ? "uses" : "resumes",
          wants_more ? "member add adds a node; " : "", up->runs ? " --force" : "");
}

/* Warns of the settings that only a new cluster takes. */
static void warn_of_ignored(const struct up *up, const struct raft_spec *spec)
{
    const struct call *call = up->call;
    uint64_t seed = options_number(&call->options, "seed", 0);
    if (seed != 0 && seed != spec->seed) {
        call_warn(call,
                  "cluster %s keeps its seed %llu, and %llu is ignored; to delete the data and "
                  "start over, repeat this command with --fresh%s",
                  call->paths.name, (unsigned long long)spec->seed, (unsigned long long)seed,
                  up->runs ? " --force" : "");
    }

    up_like_report(up);
}

void up_prepare_data(struct up *up)
{
    struct call *call = up->call;
    if (!call_exists(call)) {
        make_cluster(up);
    }

    struct raft_spec spec;
    read_spec(call, &spec);
    if (!up->runs && up_commands_drop_once(call, &spec)) {
        write_spec(call, &spec);
    }

    up_like_adopt(up, &spec);

    /* This is decided first, because a changed recipe updates spec.file. */
    bool is_file_new = up->file != nullptr && up->file->digest != spec.file &&
                       (up->file->given & RAFT_SPEC_GIVEN_PROGRAM) != 0;

    const struct raft_spec former = spec;
    bool is_retuned = up_tuning_apply(up, &spec);
    bool has_new_links = up_links_apply(up, &spec);
    if (has_new_links && !up->runs) { /* The next step may store them with an edited recipe. */
        up_links_require(up, &spec);
    }

    bool has_new_commands = up_commands_apply(up, &spec);
    if (has_new_commands && !up->runs) { /* likewise */
        up_commands_require(up, &former, &spec);
    }

    refuse_difference(up, &spec);
    if (has_new_commands && up->runs) {
        up_commands_require(up, &former, &spec);
    }
    if (is_retuned) {
        up_tuning_require(up, &former, &spec);
    }
    if (has_new_links) {
        up_links_require(up, &spec);
    }

    /* The servers of a stopped cluster will get the environment of this command. */
    if (!up->runs) {
        char message[512];
        must_succeed(call, raft_recipe_check_variables(&spec, message, sizeof message), message);
        up_like_require_confined(up, &former, &spec);
    }

    update_names(up, &spec, is_file_new);
    warn_of_ignored(up, &spec);

    update_http_open(up, &spec);
    pass_open_variable(up, &spec);
    update_fast_failover(up, &spec);
    update_disk_faults(up, &spec);
    update_write(up, &spec);

    /* This is stored last, because the updates above compare the digest of the former file. */
    if (is_retuned || has_new_links || has_new_commands) {
        store_tuning(up, &spec);
    }
    if (has_new_links) {
        say(call, "cluster %s keeps its data, and now has the network and the faults of %s",
            call->paths.name, up->path);
    }
    up_tuning_report(up, &spec, is_retuned);
    up_commands_report(up, &former, &spec);

    uint16_t port = (uint16_t)options_number(&call->options, "base-port", 0);
    if (!up->runs) { /* A running cluster may use another run directory: none is made for it. */
        prepare_stopped(up, port);
        return;
    }

    if (port != 0 && port != raft_spec_base_port(&spec)) {
        const char *name = call->paths.name;
        fatal(call, EXIT_USAGE,
              "cluster %s is running with base port %u; to change it, run raftctl -c %s down, and "
              "try again",
              name, raft_spec_base_port(&spec), name);
    }
}
