/* SPDX-License-Identifier: MIT
 *
 * The process of one node: serves until it is stopped, or does one job with the node's data.
 */
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/process.h"
#include "base/stderr.h"
#include "base/text.h"
#include "copy.h"
#include "log/table.h"
#include "options.h"
#include "parts.h"
#include "server/differences.h"
#include "spec/paths.h"
#include "supervisor/owner.h"
#include "supervisor/process_log.h"
#include "supervisor/spawn.h"
#include "traced.h"

/* All that the node has opened, and the error message. Static: end_by_assert() needs it. */
static struct parts parts;
static bool is_open; /* parts has a table and a server */

/* Handles a failed assertion: writes the reason to stderr and to the status table, and exits. A
 * lack of memory or descriptors is a temporary error; anything else is a bug. */
[[noreturn]] static void end_by_assert(const char *file, int line, const char *text)
{
    struct raft_shm_node record;
    char report[256];
    const char *shortage = raft_assert_lack(text);
    enum raft_shm_exit code =
        shortage != nullptr ? RAFT_SHM_EXIT_TEMPORARY : RAFT_SHM_EXIT_INVARIANT;

    if (shortage != nullptr) {
        (void)snprintf(report, sizeof report, "%s", shortage);
    } else {
        (void)snprintf(report, sizeof report, "%s:%d: assertion failed: %s", file, line, text);
    }
    raft_stderr_print("raftnode: %s\n", report);

    (void)raft_assert_set_hook(nullptr); /* A second failure aborts. */
    if (is_open && shortage == nullptr) {
        raft_server_note_invariant(parts.server, report);
    }

    if (is_open && raft_shm_node_read(parts.shm, parts.self->slot, &record)) {
        record.exit_reason = code;
        raft_text_format(record.exit_text, sizeof record.exit_text, "%s", report);
        raft_shm_node_write(parts.shm, parts.self->slot, &record);
    }

    raft_stderr_flush();
    _exit((int)code);
}

int fail_job(const char *job, enum raft_error error, const char *message)
{
    raft_stderr_print("raftnode: %s: %s\n", job, message);
    return (int)raft_server_exit_code(error);
}

int finish_output(const char *job)
{
    bool is_written = fflush(stdout) == 0 && ferror(stdout) == 0;
    return is_written ? 0 : fail_job(job, RAFT_IO, "cannot write to the output");
}

/* Closes descriptors that the parent left open: they would keep its locks and pipes alive. */
static void close_inherited(const struct node_options *options)
{
    int low = options->ready_fd < options->udp_fd ? options->ready_fd : options->udp_fd;
    int high = options->ready_fd < options->udp_fd ? options->udp_fd : options->ready_fd;
    low = MAX(low, STDERR_FILENO);
    high = MAX(high, STDERR_FILENO);

    raft_process_close(STDERR_FILENO + 1, low - 1); /* The two descriptors of options stay. */
    raft_process_close(low + 1, high - 1);
    raft_process_close(high + 1, INT_MAX);
}

/* Writes "ok" or "error MESSAGE". The reader may be gone. */
static void print_result(int fd, enum raft_error error)
{
    (void)dprintf(fd, error == RAFT_OK ? "ok\n" : "error %s\n", parts.message);
}

static void report_ready(struct node_options *options, enum raft_error error)
{
    if (options->ready_fd >= 0) {
        print_result(options->ready_fd, error);
    }

    if (options->ready_fd > STDERR_FILENO) {
        (void)close(options->ready_fd);
    }
    options->ready_fd = -1;
}

static void report_start(struct node_options *options)
{
    if (options->table != nullptr) {
        raft_owner_watch_as_node(parts.shm);
    }
    report_ready(options, RAFT_OK);
}

/* Asks cluster.json, because the members in the refused data may be out of date. */
static bool has_other_voter(raft_id id)
{
    for (uint32_t i = 0; i < parts.spec.nodes_count; i++) {
        if (parts.spec.nodes[i].id != id && parts.spec.nodes[i].member == RAFT_SPEC_VOTER) {
            return true;
        }
    }

    return false;
}

/* Has an earlier process left the file that says that committed entries were lost? */
static bool has_lost_commit(const struct node_options *options)
{
    char path[PATH_MAX];
    return options->data != nullptr &&
           snprintf(path, sizeof path, "%s/" RAFT_SERVER_COMMIT_LOST_FILE, options->data) > 0 &&
           access(path, F_OK) == 0;
}

/* Can --accept-loss help? Only if the log can be read, at least up to its lost entries. */
static bool is_log_readable(const struct node_options *options)
{
    const struct raft_log_lmdb_options store = {
        .directory = options->data, .read_only = true, .repairable = true};
    struct raft_log *log = nullptr;
    bool is_readable =
        parts.open.options.log != nullptr ||
        (options->data != nullptr && raft_log_lmdb_open(&store, &log, nullptr, 0) == RAFT_OK);
    raft_log_close(&log);
    return is_readable;
}

static bool has_other_lmdb(const struct node_options *options)
{
    const struct raft_table_options table = {.directory = options->data};
    return options->data != nullptr && raft_table_is_of_other_lmdb(&table, nullptr, 0);
}

/* Adds to the message what the user can do when the node's data was refused. `member replace` needs
 * a supervisor and other voters that have the data, and replaces only a voter. */
static void add_advice(const struct node_options *options, enum raft_error error)
{
    size_t used = strlen(parts.message);
    char *end = parts.message + used;
    size_t room = sizeof parts.message - used;
    bool is_alone = parts.spec.nodes_count <= 1;
    const char *copy = is_alone ? ": no other node has a copy"
                                : ", or see --recover in raftctl-troubleshooting(7)";

    if (error == RAFT_VERSION) {
        (void)snprintf(end, room, "; start it with the version of raftctl that wrote its data");
    } else if (raft_server_exit_code(error) != RAFT_SHM_EXIT_CORRUPT || has_lost_commit(options) ||
               (options->table == nullptr && error == RAFT_FOREIGN)) {
        return;
    } else if (options->table == nullptr) {
        const char *empty = "if a majority of the nodes is intact, move the directory away and "
                            "start the node empty; otherwise ";
        const char *accept =
            ", or run this command once with --accept-loss to abandon the lost entries";
        (void)snprintf(end, room, "; %srestore the cluster with raftnode --recover%s",
                       is_alone ? "" : empty, is_log_readable(options) ? accept : "");
    } else if (parts.self != nullptr && parts.self->member != RAFT_SPEC_VOTER) {
        (void)snprintf(end, room, "; restore its latest data, or move it away and start n%u empty",
                       options->id);
    } else if (has_other_voter(options->id)) {
        (void)snprintf(end, room,
                       "; restore its latest data, or run raftctl member replace n%u (without a "
                       "majority, see --recover in raftctl-troubleshooting(7))",
                       options->id);
    } else if (error == RAFT_FOREIGN || parts.spec.is_embedded || !is_log_readable(options)) {
        (void)snprintf(end, room, "; restore its latest data%s", copy);
        if (is_alone) {
            raft_text_append(end, room, " (or delete all data: raftctl -c %s up --fresh --force)",
                             parts.spec.name);
        }
    } else {
        (void)snprintf(
            end, room, "; restore its latest data%s (or run raftctl start n%u --accept-loss)%s",
            copy, options->id, is_alone ? ". An older copy starts after down and up" : "");
    }
}

/* Each HTTP client needs a descriptor. */
static void raise_descriptor_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* After an error the old limit counts. */
    }
}

static void prepare_process(const struct node_options *options)
{
    close_inherited(options);
    if (options->table != nullptr) { /* The supervisor made its stderr a log file. */
        raft_process_log_start();
    }

    (void)signal(SIGPIPE, SIG_IGN); /* The supervisor may end first. */
    (void)signal(SIGXFSZ, SIG_IGN); /* Its stderr may be a file that has the maximum size. */
    (void)raft_assert_set_hook(end_by_assert);
}

/* Tells the user and the supervisor why the node has not started. Returns the exit code. */
static int report_failure(struct node_options *options, enum raft_error error)
{
    /* The message about another LMDB has the way out already. */
    if (error != RAFT_VERSION || !has_other_lmdb(options)) {
        add_advice(options, error);
    }

    raft_stderr_print("raftnode: %s\n", parts.message);
    report_ready(options, error);
    return (int)raft_server_exit_code(error);
}

static int serve(struct node_options *options, prepare_node prepare)
{
    prepare_process(options);
    raise_descriptor_limit();

    enum raft_error error = open_parts(options, prepare, &parts);
    if (error == RAFT_OK) {
        is_open = true;
        error = raft_server_start(parts.server, parts.message, sizeof parts.message);
    }

    if (error == RAFT_OK) {
        report_start(options);
    }
    int code = error == RAFT_OK ? raft_server_run(parts.server) : report_failure(options, error);

    is_open = false;
    close_parts(&parts);
    return code;
}

static int serve_as_wrapper(struct node_options *options, const struct node_wrapper *wrapper)
{
    prepare_process(options);
    options->start = nullptr; /* A start state has commands of our apps. */

    enum raft_error error = open_table(options, &parts);
    if (error == RAFT_OK) {
        error = wrapper->start(options, &parts);
    }

    if (error == RAFT_OK) {
        report_start(options);
    }
    int code = error == RAFT_OK ? wrapper->run() : report_failure(options, error);

    close_parts(&parts);
    return code;
}

/* If the description cannot be read, serve() reports that. */
static bool is_embedded(const struct node_options *options)
{
    return options->table != nullptr && options->config == nullptr &&
           read_spec(options, &parts) == RAFT_OK &&
           raft_spec_kind(&parts.spec) == RAFT_KIND_EMBEDDED;
}

/* --check: reports whether the cluster's file and the status table can be used. */
static int run_check(struct node_options *options)
{
    enum raft_error error = open_table(options, &parts);
    print_result(options->ready_fd >= 0 ? options->ready_fd : STDOUT_FILENO, error);
    close_parts(&parts);
    return (int)raft_server_exit_code(error);
}

/* --accept-loss: lets the node go on without the entries that its disk has lost. Then clears the
 * vote and the acknowledgement that the status table remembers: a node whose log lacks them cannot
 * start. */
static int accept_loss(struct node_options *options)
{
    struct raft_shm_node record = {.id = 0};
    enum raft_error error = open_table(options, &parts);
    bool lacks_log = !raft_paths_has_log(options->data);

    if (error == RAFT_OK && options->table == nullptr) { /* With --table, raftctl has warned. */
        copy_warn_of_loss(options->data, "accept-loss");
    }

    if (error == RAFT_OK) {
        const struct raft_log_lmdb_options store = {
            .directory = options->data,
            .identity = {.cluster = raft_spec_stores(&parts.spec), .node = options->id}};
        error = raft_log_accept_loss(&store, parts.message, sizeof parts.message);
    }

    if (error == RAFT_OK) {
        (void)raft_shm_node_read(parts.shm, parts.self->slot, &record); /* none after `down` */
        record.id = options->id;
        record.promised_term = 0;
        record.promised_vote = 0;
        record.promised_index = 0;
        record.edited = 1; /* Raft's guarantees may not hold any more. */
        raft_shm_node_write(parts.shm, parts.self->slot, &record);
    }

    if (error != RAFT_OK) {
        raft_stderr_print("raftnode: %s\n", parts.message);
    } else if (lacks_log) {
        raft_stderr_print(
            "raftnode: warning: %s had no log, so an empty log was created: check that "
            "it is the data directory of n%u\n",
            options->data, options->id);
    }

    close_parts(&parts);
    return (int)raft_server_exit_code(error);
}

int run_process(int argc, char **argv, prepare_node prepare)
{
    return run_process_or_wrapper(argc, argv, prepare, nullptr);
}

int run_process_or_wrapper(int argc, char **argv, prepare_node prepare,
                           const struct node_wrapper *wrapper)
{
    static struct node_options options; /* catch_crashes() keeps it */
    char message[256];
    raft_spawn_below_init();

    if (!read_options(argc, argv, &options, message, sizeof message)) {
        raft_stderr_print("raftnode: %s\n", message);
        return RAFT_SHM_EXIT_CONFIG;
    }

    if (options.help) {
        print_help();
        return 0;
    }
    if (options.version) {
        (void)printf("raftnode %s\n", RAFTCTL_VERSION);
        return 0;
    }

    catch_crashes(&options);
    if (options.check) {
        return run_check(&options);
    }

    if (options.status) {
        return print_status(&options);
    }

    if (options.backup != nullptr || options.recover != nullptr) {
        return copy_data(&options);
    }

    if (options.accept_loss) {
        return accept_loss(&options);
    }

    if (options.dump != nullptr) {
        return dump_log(&options);
    }

    if (wrapper != nullptr && is_embedded(&options)) {
        return serve_as_wrapper(&options, wrapper);
    }
    return serve_traceably(serve, &options, prepare, &parts);
}
