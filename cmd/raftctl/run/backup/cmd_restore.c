/* SPDX-License-Identifier: MIT
 *
 * restore: recovers a backup for one voter, and restarts the cluster with it. The other nodes start
 * empty, and receive the data from that voter. backup.h explains the order of the steps.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "backup/opened.h"
#include "backup/server.h"
#include "backup/staging.h"
#include "base/file.h"
#include "base/quote.h"
#include "cluster/lock.h"
#include "cluster/remove.h"
#include "command/arguments.h"
#include "data/history.h"
#include "project/cluster_file.h"
#include "project/project.h"
#include "review/review.h"
#include "run_commands.h"
#include "spec/data_copy.h"
#include "state/node_warnings.h"
#include "up/up.h"
#include "waiting/read_request.h"
#include "waiting/waiting.h"

static int run_restore(struct call *call);

static const struct option_row restore_options[] = {
    YES_OPTION,
    TIMEOUT_OPTION("how long to wait for all nodes to have the data (default: 30s)"),
    {.kind = OPTION_FLAG,
     .name = "other-cluster",
     .help = "accept the data of another cluster, such as a lost one"},
    {.kind = OPTION_END},
};

const struct command command_restore = {
    .name = "restore",
    .group = GROUP_CLUSTERS,
    .summary = "replace the cluster's data with a backup",
    .usage = "FILE|DIR",
    .details = "Restarts the cluster with the data in FILE (`-` for stdin), which `raftctl\n"
               "backup` has written. Writes that are not in the backup are lost. The cluster\n"
               "keeps its members, settings and faults, and the environment in which it runs.\n"
               "The run continues, and `timeline` shows the restore as an outage. In a script,\n"
               "confirm the restore with `--yes`.\n"
               "\n"
               "The previous data moves to a new directory, whose name is printed. To undo the\n"
               "restore, pass that directory as DIR. These directories stay until you delete\n"
               "them. If the command is interrupted, run `raftctl up`, which starts either the\n"
               "previous data or the restored data.\n"
               "\n"
               "For a socket server such as etcd, the recipe's `restore` step verifies and\n"
               "restores FILE, whichever cluster it is from. That step may take 5 minutes,\n"
               "unless you pass `--timeout`. If FILE.setup exists, the cluster gets the keys in\n"
               "it. The restore fails unless each server opens its restored files. For etcd, an\n"
               "undo needs the same members as the restore had. See `raftctl help operations`.\n"
               "\n"
               "For built-in and embedded nodes, `restore` verifies the data before it stops any\n"
               "node. It exits with 5 if the data is damaged, does not fit on the disk, or is\n"
               "from another app. It accepts the data of another cluster only with\n"
               "`--other-cluster`; that cluster may keep running. DIR can also be the data\n"
               "directory of a node. If it contains several such directories, `restore` uses the\n"
               "node with the most up-to-date log.\n"
               "\n"
               "Examples:\n"
               "  raftctl restore before-upgrade --yes",
    .options = restore_options,
    .completes = "files",
    .args_min = 1,
    .args_max = 1,
    .check = check_files,
    .run = run_restore,
};

enum { GRACE_MS = 10000, JOIN_MS = 30000 };

static raft_id find_voter(const struct call *call, const struct raft_spec *spec)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].member == RAFT_SPEC_VOTER) {
            return spec->nodes[i].id;
        }
    }
    fatal(call, EXIT_FALSE, "%s/cluster.json lists no voter", call->paths.data);
}

/* A copy shares the ports of its original until `up` has separated them. */
static void refuse_copy(const struct call *call)
{
    char original[PATH_MAX];
    must(remove_check(call));
    if (!view_runs(call->view) && raft_data_is_copy(&call->paths, original)) {
        fatal(call, EXIT_REFUSED,
              "cluster %s is a copy that has never run; start it first with: raftctl -c %s up",
              call->paths.name, call->paths.name);
    }
}

/* Recovers the source into the staging directory, which verifies every entry. */
static void stage(const struct call *call, const struct raft_spec *spec,
                  struct restore_source *source, struct swap *swap)
{
    source_check(call, source, spec);
    swap_prepare(call, find_voter(call, spec), swap);

    char spec_file[PATH_MAX];
    char id[16];
    raft_paths_spec(&call->paths, spec_file, sizeof spec_file);
    snprintf(id, sizeof id, "%u", swap->node);

    char *other = options_given(&call->options, "other-cluster") ? "--other-cluster" : nullptr;
    char *argv[] = {"raftnode", "--spec",    spec_file,    "--id", id,     "--data",
                    swap->log,  "--recover", source->path, other,  nullptr};
    int code = backup_run_raftnode(call, argv, -1);
    if (code != EXIT_DONE) {
        swap_abandon(call);
        fatal(call, code, "cannot restore %s; cluster %s is unchanged", source->name,
              call->paths.name);
    }

    swap_check_space(call, swap, spec);
}

/* Returns "saved.db (the cluster, the app and the time)". Of a server's backup, these are unknown.
 */
static const char *describe(const struct restore_source *source)
{
    static char text[PATH_MAX + 512];
    raft_text_format(text, sizeof text, "%s", raft_quote_word(source->name).text);
    if (source->path[0] != 0) {
        append(text, sizeof text, " (%s)", source_describe(source).text);
    }
    return text;
}

static void confirm(const struct call *call, const struct restore_source *source)
{
    if (strcmp(source->name, "-") == 0 && source->path[0] == 0) {
        fatal(call, EXIT_REFUSED, "a restore from stdin cannot ask; pass --yes to confirm it");
    }

    if (strcmp(source->name, "-") == 0) {
        fatal(call, EXIT_REFUSED, "a restore from stdin (%s) cannot ask; pass --yes to confirm it",
              source_describe(source).text);
    }

    call_confirm(call, "Replace the data of cluster %s with %s? Later writes will be lost.",
                 call->paths.name, describe(source));
}

/* The supervisor stays, so the run continues, and the nodes will get the same environment again.
 * Returns false if the cluster is not running. */
static bool stop_nodes(struct call *call)
{
    call_close(call);
    must(call_open(call, true));
    if (!view_runs(call->view)) {
        return false;
    }

    struct raft_target all = {.count = call->view->nodes_count};
    for (uint32_t i = 0; i < all.count; i++) {
        all.ids[i] = call->view->nodes[i].id;
    }

    struct raft_json *request = request_new(call, "restore");
    struct raft_json *answer = nullptr;
    request_add_nodes(request, &all);
    raft_json_add_count(request, "timeout_ms", GRACE_MS);
    int code = send_to_supervisor(call, request, 2 * GRACE_MS, &answer);
    raft_json_free(&answer);
    if (code != EXIT_DONE) {
        swap_abandon(call);
        fatal(call, code,
              "cannot stop the nodes for the restore; run raftctl -c %s down, start the cluster, "
              "and try again",
              call->paths.name);
    }

    call_refresh(call);
    return true;
}

/* Starts the cluster as a plain `up` does, but without the defaults of the environment, which may
 * describe another cluster. Returns an exit code. */
static int start_cluster(struct up *up)
{
    static struct call start; /* large */
    const struct call *call = up->call;
    start = (struct call){.command = call->command, .quiet = call->quiet, .json = call->json};
    start.paths = call->paths;
    memcpy(start.typed, call->typed, sizeof start.typed);
    options_add(&start.options, global_options);
    options_add(&start.options, command_up.options);

    uint64_t seq = 0;
    up->call = &start;
    if (up->runs) {
        must(call_open(&start, false));
    } else {
        up_prepare_data(up);
    }

    lock_announce(true); /* The other voters have yet to join. */
    int code = up_start(up, &seq);
    if (code == EXIT_DONE) {
        code = up_explain_nodes(&start);
    }

    call_close(&start);
    return code;
}

/* Until the other voters have joined, one disk has the only copy of new writes. */
static int await_members(struct call *call, const struct raft_spec *spec)
{
    struct waiting waiting = {.timeout_ms = call_timeout(call, JOIN_MS),
                              .late = "the data is restored, but not all nodes have received it "
                                      "yet; follow their progress with raftctl status"};
    for (uint32_t i = 0; !raft_spec_has_servers(spec) && i < spec->nodes_count; i++) {
        enum raft_spec_member member = spec->nodes[i].member;
        if (member != RAFT_SPEC_LEARNER && member != RAFT_SPEC_GONE) {
            waiting.voters++;
        }
    }

    int code = call_open(call, false);
    if (code != EXIT_DONE) {
        return code;
    }

    if (raft_spec_has_servers(spec)) {
        code = server_restore_learners(call, spec);
    }
    if (code != EXIT_DONE) {
        return code;
    }

    bool shows_roles = raft_view_can(call->view, RAFT_CAN_SHOW_ROLE);
    return waiting_for(call, &waiting, shows_roles ? "converged" : "up all");
}

/* After a loss, there may be nothing to go back to. */
static bool has_previous_data(const struct swap *swap)
{
    if (swap->node == 0) {
        return true;
    }

    bool has_log = false;
    DIR *directory = opendir(swap->kept);
    for (const char *name; (name = raft_file_next(&directory)) != nullptr;) {
        char path[PATH_MAX];
        raft_text_format(path, sizeof path, "%s/%s", swap->kept, name);
        has_log |= backup_parse_node_name(name) != 0 && raft_paths_has_log(path);
    }
    return has_log;
}

static void add_fact(struct raft_json *json, const char *key, const char *text)
{
    raft_json_add_string(json, key, text[0] != 0 ? text : nullptr);
}

static void print_restore(const struct call *call, const struct restore_source *source,
                          const struct swap *swap)
{
    const struct kept_copies kept = swap_measure_kept(call);
    if (call->json) {
        struct raft_json *json = new_object("raftctl.restore/1", call->paths.name);
        raft_json_add_string(json, "source", source->name);
        add_fact(json, "source_cluster", source->about.name);
        add_fact(json, "source_app", source->about.app);
        add_fact(json, "source_made", source->about.made);
        raft_json_add_string(json, "previous", swap->kept);
        raft_json_add_count(json, "kept_copies", kept.count);
        raft_json_add_count(json, "kept_bytes", kept.bytes);
        print_object(json);
        return;
    }

    if (call->quiet) {
        printf("%s\n", swap->kept);
        return;
    }

    printf("restored cluster %s from %s\n", call->paths.name, describe(source));
    if (has_previous_data(swap)) {
        printf("to undo this, run: raftctl -c %s restore %s\n", call->paths.name,
               raft_quote_word(swap->kept).text);
    }

    printf("the previous data of %u restore%s takes %.1f MB; to delete it, run: rm -r %s*\n",
           kept.count, raft_plural(kept.count), (double)kept.bytes / 1e6,
           raft_quote_word(backup_join(call->paths.data, RESTORE_KEPT).text).text);
}

static void offer_undo(const struct call *call, const struct swap *swap, int code)
{
    if (has_previous_data(swap)) {
        (void)complain(call, code, "to go back to the previous data, run: raftctl -c %s restore %s",
                       call->paths.name, raft_quote_word(swap->kept).text);
    }
}

static void explain_failed_start(const struct call *call, const struct swap *swap, int code)
{
    char holder[32] = "the servers have";
    if (swap->node != 0) {
        snprintf(holder, sizeof holder, "n%u has", swap->node);
    }

    (void)complain(call, code,
                   "%s the restored data, but the cluster has not started. Fix the cause, and "
                   "run: raftctl -c %s up",
                   holder, call->paths.name);
    offer_undo(call, swap, code);
}

/* Takes the lock, and reads the description as it is then. */
static void await_turn(struct call *call, struct raft_spec *spec)
{
    do {
        must(lock_check(call, SAME_CLUSTER));
        must(lock_take(call, (struct lock_request){.yields = lock_yields_to_change}));
        must(lock_check(call, SAME_CLUSTER));

        swap_resume(call);
        must(call_spec(call, spec));
    } while (server_restore_is_online(call, spec) && server_restore_await_leader(call));

    must(call_open(call, true));
}

/* Does all that may wait for the user or for a pipe. */
static void read_source(struct call *call, struct raft_spec *spec, struct restore_source *source)
{
    bool must_ask = !options_given(&call->options, "yes");
    if (raft_spec_has_servers(spec)) {
        *source = (struct restore_source){.fd = -1};
        raft_text_format(source->name, sizeof source->name, "%s", call->argv[0]);
        server_restore_check(call, spec);
        if (must_ask) {
            confirm(call, source);
        }

        staging_read_input(call, spec);
        return;
    }

    source_open(call, source);

    /* The data is verified before the question. Nothing stays staged, because a refusal ends the
     * program. */
    if (must_ask) {
        await_turn(call, spec);
        stage(call, spec, source, &(struct swap){});
        swap_abandon(call);
        lock_release(call);
        confirm(call, source);
    }
}

static bool has_members_of(const struct raft_spec *spec, const struct raft_spec *other)
{
    for (uint32_t i = 0; i < other->nodes_count; i++) {
        const struct raft_spec_node *node = raft_spec_find(spec, other->nodes[i].id);
        if (other->nodes[i].member != (node != nullptr ? node->member : RAFT_SPEC_GONE)) {
            return false;
        }
    }
    return true;
}

/* Stages the data and stops the nodes. Returns false if the cluster is not running.
 *
 * No command can begin a change of the members meanwhile, but the leader may commit an earlier one.
 * The data is then staged again, for the members that the stopped nodes have left. */
static bool stage_and_stop(struct call *call, struct raft_spec *spec, struct restore_source *source,
                           struct swap *swap)
{
    static struct raft_spec present; /* large */
    for (;;) {
        if (raft_spec_has_servers(spec)) {
            server_restore_begin(call, spec, swap);
        } else {
            stage(call, spec, source, swap);
            say(call, "the previous data will be kept in %s", swap->kept);
        }
        say(call, "if this command is interrupted, run: raftctl -c %s up", call->paths.name);

        swap_hold(call, swap);
        bool runs = stop_nodes(call);
        must(call_spec(call, &present));
        if (server_restore_is_online(call, spec) || has_members_of(&present, spec)) {
            return runs;
        }

        call_warn(call,
                  "the members have changed, so the data is prepared again; if that fails, start "
                  "the nodes with: raftctl -c %s up",
                  call->paths.name);
        raft_file_close(&swap->lock);
        *spec = present;
    }
}

static int run_restore(struct call *call)
{
    static struct raft_spec spec; /* large */
    struct up up = {.call = call};
    struct swap swap;
    struct restore_source source;

    if (!call_exists(call) && errno == ENOENT) {
        source_explain_missing_cluster(call);
    }

    lock_note(call);
    backup_open_cluster(call, &spec);
    cluster_file_protect(call, "replace");
    project_protect(call, "replace");
    refuse_copy(call);
    read_source(call, &spec, &source);

    read_request_await(call, READ_REQUEST_RESTORE);
    if (raft_spec_has_servers(&spec)) {
        review_before_restore(call);
    }

    await_turn(call, &spec);
    up.runs = up.is_restore = stage_and_stop(call, &spec, &source, &swap);
    raft_file_close(&source.fd);
    if (raft_spec_has_servers(&spec)) {
        server_restore_commit(call, &spec, &swap);
    } else {
        swap_commit(call, &swap);
    }
    call_close(call);

    int code = start_cluster(&up);
    if (code != EXIT_DONE) {
        explain_failed_start(call, &swap, code);
        return code;
    }

    code = await_members(call, &spec);
    must(call->shm != nullptr ? lock_check(call, SAME_DATA) : code);
    history_note_restore(call);

    int opened_code = opened_check(call);
    if (opened_code != EXIT_DONE) {
        offer_undo(call, &swap, opened_code);
        return opened_code;
    }

    print_restore(call, &source, &swap);
    node_warnings_print(call, nullptr);
    return code;
}
