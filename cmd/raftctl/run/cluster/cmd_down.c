/* SPDX-License-Identifier: MIT
 *
 * down: stops the nodes, then the supervisor; --wipe deletes the data.
 */
#include <stdlib.h>
#include <string.h>

#include "cluster/lock.h"
#include "cluster/remove.h"
#include "project/cluster_file.h"
#include "project/clusters.h"
#include "project/needs.h"
#include "project/project.h"
#include "review/review.h"
#include "spec/processes.h"
#include "spec/running.h"
#include "supervisor/supervisor.h"
#include "waiting/read_request.h"

static void check_down(struct call *call);
static int run_down(struct call *call);

static const struct option_row down_options[] = {
    FLAG_OPTION(0, "wipe", "delete the data too"),
    FLAG_OPTION(0, "all", "stop every cluster"),
    GRACE_OPTION,
    YES_OPTION,
    {.kind = OPTION_END},
};

const struct command command_down = {
    .name = "down",
    .group = GROUP_CLUSTERS,
    .summary = "stop a cluster",
    .usage = "",
    .details = "Stops the nodes and then the supervisor. The data is kept, so `up` resumes the\n"
               "cluster. While a network fault is active, `down` waits only 2 s for the nodes to\n"
               "exit. A running `chaos` first reads its writes back. If another command is\n"
               "rewriting the cluster, `down` waits up to 10 s for it, and then kills it.\n"
               "\n"
               "`--wipe` also deletes the data. In a script, confirm this with `--yes`.\n"
               "\n"
               "Two projects may use the same cluster name in their `raftctl.yaml`. If the\n"
               "cluster was created from another directory, `--wipe` and `up --fresh` therefore\n"
               "delete it only if you name it with `-c`. You may also need `-c` in a\n"
               "subdirectory of a project; see \"Projects\" in `raftctl help cluster`.\n"
               "\n"
               "Examples:\n"
               "  raftctl down               # stop the cluster and keep its data\n"
               "  raftctl down --wipe --yes  # delete the cluster",
    .options = down_options,
    .flags = COMMAND_ANY_VERSION | COMMAND_STOPS_CLUSTER,
    .args_max = -1, /* for a better error */
    .check = check_down,
    .run = run_down,
};

enum { GRACE_MS = 10000, ANSWER_MS = 30000 };

static struct raft_json *make_request(const struct call *call, uint32_t grace)
{
    struct raft_json *request = request_new(call, "down");
    raft_json_add_integer(request, "timeout_ms", grace);
    return request;
}

/* Asks the supervisor to end the cluster. Returns true if all processes have ended. */
static bool try_down(struct call *call, uint32_t grace)
{
    return try_supervisor(call, make_request(call, grace), grace + ANSWER_MS) == RAFT_OK &&
           raft_json_bool(call->answer, "ok", false);
}

/* Removes the run files of a dead supervisor, by starting and ending a new one. */
static void clear_run_files(struct call *call)
{
    char message[256];
    const struct raft_supervisor_start none = {.start_all = false};

    if (raft_supervisor_spawn(&call->paths, nullptr, &none, message, sizeof message) != RAFT_OK ||
        !try_down(call, GRACE_MS)) {
        say(call, "runtime files remain in %s; the next up will replace them", call->paths.run);
    }
}

/* The control protocol is the same in all versions; if it fails, signals end the processes. */
int down_end_processes(struct call *call, uint32_t grace)
{
    review_before_down(call);

    if (try_down(call, grace)) {
        await_supervisor_end(call);
    } else {
        say(call, "the supervisor of cluster %s is not responding; stopping its processes directly",
            call->paths.name);
        uint32_t left = raft_processes_end(&call->paths, grace);
        if (left > 0) {
            return complain(call, EXIT_FALSE, "%u processes of cluster %s did not exit", left,
                            call->paths.name);
        }
        clear_run_files(call);
    }
    return EXIT_DONE;
}

/* A server that is cut off may wait for its peers. That is of no use if its data is deleted. */
static uint32_t choose_grace(const struct call *call)
{
    bool has_fault = false;
    for (uint32_t i = 0; call->view != nullptr && i < RAFT_FAULTS_MAX; i++) {
        has_fault |= call->view->faults.list[i].id != 0;
    }

    return request_timeout(call, has_fault && options_given(&call->options, "wipe") ? WIPE_GRACE_MS
                                                                                    : GRACE_MS);
}

/* An `up` that was killed may have left a supervisor that has not published its table yet. */
static int open_after_start(struct call *call)
{
    int code = call_open(call, true);
    if (code != EXIT_DONE || view_runs(call->view)) {
        return code;
    }

    if (!raft_running_await_supervisor(&call->paths)) {
        return EXIT_DONE;
    }

    call_close(call);
    return call_open(call, true);
}

/* Stops the nodes and the supervisor, if any of them runs. */
static int stop_cluster(struct call *call)
{
    int code = open_after_start(call);
    if (code != EXIT_DONE) {
        return code;
    }

    /* Without a readable table or the supervisor's socket, signals may have to do the work. */
    uint32_t grace = choose_grace(call);
    if (call->view != nullptr && (call->view->is_probed || supervisor_lacks_socket(call))) {
        code = down_end_processes(call, grace);
        if (code == EXIT_DONE) {
            print_change(call, call->answer, nullptr, "%s is down", call->paths.name);
        }
        return code;
    }

    if (!view_runs(call->view)) {
        say(call, "cluster %s is not running", call->paths.name);
        if (call->shm != nullptr) { /* All its processes were killed. */
            clear_run_files(call);
        }

        if (call->json) {
            print_change(call, nullptr, nullptr, "nothing to do");
        }
        return EXIT_DONE;
    }

    review_before_down(call);

    code = send_to_supervisor(call, make_request(call, grace), grace + ANSWER_MS, &call->answer);
    if (code == EXIT_DONE) {
        bool is_here = !raft_view_is_connected(call->view);
        await_supervisor_end(call);
        print_change(call, call->answer, nullptr,
                     is_here ? "%s is down" : "%s is not watched any more", call->paths.name);
    }

    /* The supervisor may have completed an earlier `down` since the view was read. */
    return code == EXIT_NOT_RUNNING ? EXIT_DONE : code;
}

/* An application may still talk to the clusters that it needs while it ends, so it goes first. */
static int stop_with_needs(struct call *call)
{
    const struct needed_clusters needs = needs_list(call);
    int code = stop_cluster(call);

    for (uint32_t i = 0; i < needs.count; i++) {
        struct call *needed = needs_call(call, &needs.list[i]);
        needed->quiet = true;
        needed->is_part = true;
        int needed_code = stop_cluster(needed);
        needs_close(&needed);

        if (code == EXIT_DONE) {
            code = needed_code;
        }
    }

    return code;
}

/* Returns an exit code. */
static int await_turn(struct call *call)
{
    read_request_await(call, READ_REQUEST_DOWN);

    /* A change of the members need not finish if the data is deleted. */
    struct lock_request request = {.ends_holder = true};
    if (!options_given(&call->options, "wipe")) {
        request.yields = lock_yields_to_change;
    }

    return lock_take(call, request);
}

/* Stops one cluster, and with --wipe deletes its data. No error is fatal, so --all can go on. */
static int stop_and_wipe(struct call *call)
{
    bool wipes = options_given(&call->options, "wipe");
    int code = wipes ? remove_check(call) : EXIT_DONE;

    /* Remains are files without a cluster.json. There is no cluster to stop then. */
    if (code == EXIT_DONE && !(wipes && remove_has_remains(call))) {
        code = stop_with_needs(call);
    }

    raft_shm_close(&call->shm);
    if (code == EXIT_DONE && call->verbose && !wipes) {
        say(call, "the data is kept in %s; use down --wipe to delete it", call->paths.data);
    }

    if (code != EXIT_DONE || !wipes) {
        return code;
    }

    /* Check this first: the removal deletes the file that says so. */
    bool is_connected = raft_running_is_connected(&call->paths);
    code = remove_cluster(call);

    if (code == EXIT_DONE) {
        clusters_forget(call);
        say(call,
            is_connected ? "removed raftctl's recordings of %s; the servers keep their data"
                         : "removed the data of cluster %s",
            call->paths.name);
    }
    return code;
}

/* An application takes its needed clusters with it. Returns an exit code. */
static int down_listed(struct call *call)
{
    if (!call_exists(call) || needs_find_application(call) != nullptr) {
        return EXIT_DONE;
    }

    int code = await_turn(call);
    if (code == EXIT_DONE) {
        code = stop_and_wipe(call);
    }

    lock_release(call);
    return code;
}

static int down_all(struct call *call)
{
    struct clusters clusters;
    int code = clusters_list(call, &clusters);

    /* A cluster that cannot be stopped must not keep the others running. */
    for (uint32_t i = 0; i < clusters.count; i++) {
        struct call one;
        int one_code = clusters_call(call, clusters.names[i], &one);
        if (one_code == EXIT_DONE) {
            one_code = down_listed(&one);
        }

        if (code == EXIT_DONE) {
            code = one_code;
        }
        call_close(&one);
    }

    if (code == EXIT_DONE && clusters.count == 0) {
        say(call, "no clusters");
    }

    clusters_free(&clusters);
    return code;
}

/* Returns the name that the user has typed after -c, or nullptr. The option also gets the value of
 * RAFTCTL_CLUSTER. */
static const char *find_typed_name(const struct call *call)
{
    const char *name = options_text(&call->options, "cluster", nullptr);
    const char *from_environment = getenv("RAFTCTL_CLUSTER");
    if (name != nullptr && from_environment != nullptr && strcmp(name, from_environment) == 0) {
        return nullptr;
    }
    return name;
}

static void check_down(struct call *call)
{
    if (call->argc > 0) {
        fatal(call, EXIT_USAGE,
              "unexpected argument \"%s\"; to stop a node, use raftctl stop NODE, and to choose a "
              "cluster, use raftctl down -c NAME",
              call->argv[0]);
    }

    const char *name = find_typed_name(call);
    if (name != nullptr && options_given(&call->options, "all")) {
        fatal(call, EXIT_USAGE,
              "-c %s and --all cannot be used together, because --all stops every cluster", name);
    }
}

static void check_wipe(struct call *call)
{
    if (!call_exists(call) && !remove_has_remains(call)) {
        must(call_open(call, true)); /* complains that there is no such cluster */
    }

    cluster_file_protect(call, "delete");
    project_protect(call, "delete");
    must(remove_check(call));
}

static int run_down(struct call *call)
{
    bool wipes = options_given(&call->options, "wipe");

    if (options_given(&call->options, "all")) {
        if (wipes) {
            call_confirm(call, "Remove all data of all clusters?");
        }
        return down_all(call);
    }

    needs_refuse_needed(call);
    if (wipes) {
        check_wipe(call);
        lock_note(call);
        call_confirm(call, "Remove all data of cluster %s?", call->paths.name);
    }

    must(await_turn(call));

    /* Another command may have replaced the cluster since the confirmation. */
    if (wipes && !options_given(&call->options, "yes")) {
        must(lock_check(call, SAME_CLUSTER));
    }
    if (wipes) {
        check_wipe(call);
    }
    return stop_and_wipe(call);
}
