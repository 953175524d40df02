/* SPDX-License-Identifier: MIT */
/* status: shows the nodes as a table (status_table.h), as JSON (status_json.h) or as single fields;
 * with -w again after each change. */
#include <string.h>

#include "children/exit_watcher.h"
#include "command/arguments.h"
#include "command/command.h"
#include "explain/explain.h"
#include "project/needs.h"
#include "state/node_warnings.h"
#include "state/status_json.h"
#include "state/status_table.h"
#include "view/clients.h"

static void check_status(struct call *call);
static int run_status(struct call *call);

static const struct option_row status_options[] = {
    FLAG_OPTION('a', "all", "show every node (default)"),
    FLAG_OPTION('w', "watch", "print the status again whenever it changes"),
    LIST_OPTION('o', "output", "FORMAT", "fields",
                "wide, json, or a list of fields such as id,state,term"),
    {.kind = OPTION_END},
};

const struct command command_status = {
    .name = "status",
    .alias = "ps",
    .group = GROUP_WATCH,
    .summary = "show one line per node",
    .usage = "[TARGET...]",
    .details = "Prints the cluster's health, followed by one line per node. If there is no\n"
               "leader, the exit code is 1, or 6 if TARGET is `leader`.\n"
               "\n"
               "The health is `healthy`, `degraded`, `diverged`, `split`, `no leader`,\n"
               "`no quorum`, `unknown` or `down`. `degraded` means that there is a leader, but a\n"
               "fault is active or a node is down, frozen or not responding. `diverged` means\n"
               "that nodes hold different data after applying the same entries, and `split` that\n"
               "they belong to different clusters. `UNSAFE` replaces the health if a stdio node\n"
               "or socket server has failed a check.\n"
               "\n"
               "On a terminal, the table omits the columns that this kind of node or its recipe\n"
               "can never fill, and a line below it names them. `-v` keeps them.\n"
               "\n"
               "An unknown value is shown as `-`. The less obvious columns are:\n"
               "  SUBSTATE   What the node did last. See \"Substates\" in `raftctl help raftctl`.\n"
               "  LAG        How far the node's commit index is behind the cluster's.\n"
               "  LOG        The first and last index in the node's log.\n"
               "  HEARTBEAT  The time since the node last heard from the leader, or acted as\n"
               "             leader. `!` marks a heartbeat that is overdue. If your own node\n"
               "             usually answers heartbeats, only the answered ones count.\n"
               "\n"
               "`-o` prints the fields that you select, separated by tabs: id, name, process,\n"
               "state, substate, term, vote, commit, applied, lag, log, heartbeat, pid, udp,\n"
               "tcp, http, restarts (after crashes), digest, member, faults, held and cause.\n"
               "A socket server has no udp, tcp or http; `raftctl port` prints its addresses.\n"
               "Its `version` becomes a column while the nodes run different ones.\n"
               "\n"
               "The fields `uptime`, `cpu` (total CPU time) and `memory` (resident size) show\n"
               "what a node uses. raftctl runs a stdio node, socket server or embedded node\n"
               "under a wrapper process. `pid` is then the wrapper's process id, and\n"
               "`program_pid` is your program's. The usage fields cover only your program and\n"
               "its children.\n"
               "\n"
               "Examples:\n"
               "  raftctl status\n"
               "  raftctl status leader -o id,term",
    .options = status_options,
    .completes = "targets",
    .completes_rest = "targets",
    .flags = COMMAND_ANY_VERSION | COMMAND_TARGETS | COMMAND_PRINTS_VALUE,
    .args_max = -1,
    .check = check_status,
    .run = run_status,
};

enum format { FORMAT_TABLE, FORMAT_WIDE, FORMAT_JSON, FORMAT_FIELDS };

/* What to show. */
struct status_request {
    enum format format;
    const char *fields;             /* "id,state" */
    struct raft_view_checks checks; /* of a running cluster */
};

static void choose_format(const struct call *call, struct status_request *request)
{
    const char *output = options_text(&call->options, "output", nullptr);
    request->format = call->json ? FORMAT_JSON : FORMAT_TABLE;
    if (output == nullptr) {
        return;
    }

    if (strcmp(output, "wide") == 0 || strcmp(output, "json") == 0) {
        request->format = strcmp(output, "wide") == 0 && !call->json ? FORMAT_WIDE : FORMAT_JSON;
        return;
    }

    if (call->json) {
        fatal(call, EXIT_USAGE, "--json prints all fields and cannot be combined with -o %s",
              output);
    }

    request->format = FORMAT_FIELDS;
    request->fields = output;
    for (const char *at = output;; at++) {
        size_t bytes = strcspn(at, ",");
        if (raft_field_find(at, bytes) == nullptr) {
            fatal(call, EXIT_USAGE,
                  "unknown field \"%.*s\" (use wide, json, or fields such as "
                  "id,process,state,term,commit,pid)",
                  (int)bytes, at);
        }

        at += bytes;
        if (*at == 0) {
            return;
        }
    }
}

/* Prints only the values of these fields, one line for each node, for scripts. */
static void print_fields(const struct call *call, const char *fields,
                         const struct raft_target *only)
{
    const struct raft_view *view = call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (!status_is_wanted(only, view->nodes[i].id)) {
            continue;
        }

        const char *at = fields;
        for (bool more = true; more; at++) {
            size_t bytes = strcspn(at, ",");
            char text[RAFT_FIELD_TEXT_BYTES];
            raft_field_print(raft_field_find(at, bytes), view, &view->nodes[i], text, sizeof text);
            at += bytes;
            more = *at != 0;
            printf("%s%c", text, more ? '\t' : '\n');
        }
    }
}

/* Returns false if the table is that of another version. */
static bool read_checks(const struct call *call, struct status_request *request)
{
    if (call->shm == nullptr) {
        return false;
    }

    if (request->checks.live == nullptr) {
        raft_view_checks_init(&request->checks);
    }
    raft_view_checks_read(&request->checks, call->shm);
    return true;
}

/* Prints the table. For a user's program it adds a line for each check that has failed. */
static void print_status(const struct call *call, struct status_request *request,
                         const struct raft_target *only)
{
    struct raft_live_result results[RAFT_LIVE_COUNT];
    bool is_raftnode = raft_view_can(call->view, RAFT_CAN_REPORT);
    bool has_checks = !is_raftnode && read_checks(call, request);
    uint32_t failed = 0; /* The first so many results are the failed ones. */

    for (enum raft_live_check check = 0; has_checks && check < RAFT_LIVE_COUNT; check++) {
        raft_live_result(request->checks.live, check, &results[failed]);
        if (results[failed].state == RAFT_LIVE_BROKEN) {
            failed++;
        }
    }

    status_print(call, only, request->format == FORMAT_WIDE, failed > 0);
    if (call->view->clients.slots != 0 && call->argc == 0) {
        char clients[1024];
        (void)raft_view_clients_text(call->view, clients, sizeof clients);
        printf("clients: %s\n", clients);
        raft_view_connections_text(call->shm, call->view, clients, sizeof clients);
        printf("connections so far: %s\n", clients);
    }

    explain_status(call, only);
    node_warnings_print(call, only);
    for (uint32_t i = 0; i < failed; i++) {
        say(call, "UNSAFE: %.*s (details: raftctl check)", (int)strcspn(results[i].text, "\n"),
            results[i].text);
    }

    if (only == nullptr) {
        needs_print_status(call, request->format == FORMAT_WIDE);
    }
}

/* Adds the dashboard's explanation as "why". Unlike the JSON field "cause", it also covers
 * temporary states. */
static void add_why(const struct call *call, struct raft_json *json)
{
    struct raft_reason reason;
    bool is_known = explain_find(call, &reason);
    raft_json_add_string(json, "why", is_known ? reason.text : nullptr);
    raft_json_add_string(json, "why_more", is_known && reason.more[0] != 0 ? reason.more : nullptr);
}

/* Adds the status of each cluster that an application needs, by its name. */
static void add_needs(const struct call *call, struct raft_json *json)
{
    if (raft_view_has_votes(call->view)) {
        return;
    }

    const struct needed_clusters needs = needs_list(call);
    struct raft_json *map = raft_json_add_object(json, "needs");
    for (uint32_t i = 0; i < needs.count; i++) {
        struct call *needed = needs_call(call, &needs.list[i]);
        if (call_open(needed, true) == EXIT_DONE && needed->view != nullptr) {
            raft_json_add(map, needs.list[i].name, status_json(needed->view, nullptr));
        } else {
            raft_json_add_null(map, needs.list[i].name);
        }
        needs_close(&needed);
    }
}

static int show(struct call *call, struct status_request *request)
{
    struct raft_target target;
    const struct raft_target *only = call->argc > 0 ? &target : nullptr;
    int code = only != nullptr ? call_target(call, call->argv[0], &target) : EXIT_DONE;
    if (code != EXIT_DONE) {
        return code;
    }

    struct raft_json *json = nullptr;
    switch (request->format) {
    case FORMAT_TABLE:
    case FORMAT_WIDE:
        print_status(call, request, only);
        break;
    case FORMAT_JSON:
        json = status_json(call->view, only);
        raft_view_add_connections(call->shm, call->view, raft_json_get(json, "clients"));
        add_why(call, json);
        add_needs(call, json);
        node_warnings_add(call, only, json);
        if (read_checks(call, request)) {
            raft_json_add(json, "checks", status_json_checks(&request->checks));
        } else {
            raft_json_add_null(json, "checks");
        }
        print_object(json);
        break;
    case FORMAT_FIELDS:
        print_fields(call, request->fields, only);
        break;
    }

    return status_exit(call->view);
}

/* What -w compares. All but seq can change without an event. */
struct status_summary {
    uint64_t seq, supervised, health, leader;
    uint64_t processes[RAFT_NODES_MAX];
};

static struct status_summary summarize(const struct raft_view *view)
{
    struct status_summary summary = {.seq = view->seq,
                                     .supervised = view->supervised,
                                     .health = view->health,
                                     .leader = view->leader};
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        summary.processes[i] = view->nodes[i].process;
    }
    return summary;
}

/* Returns how long to sleep at most. Without a supervisor nothing reports a SIGSTOP. */
static uint64_t find_sleep_ns(const struct call *call)
{
    enum { SLEEP_NS_MIN = 50000000, UNSUPERVISED_NS = 500000000 };
    uint64_t ns = raft_shm_real_until(call->shm, call->view->changes_at);
    if (!call->view->supervised && ns > UNSUPERVISED_NS) {
        ns = UNSUPERVISED_NS;
    }
    return ns > SLEEP_NS_MIN ? ns : SLEEP_NS_MIN;
}

/* Prints again after each change, until the cluster stops or standard output is closed. */
static int watch(struct call *call, struct status_request *request)
{
    int code = EXIT_DONE;
    struct status_summary shown = {.seq = UINT64_MAX}; /* differs from any real one */
    bool more = true;
    struct exit_watcher *exit_watcher = exit_watcher_start(&call->paths);

    while (more) {
        uint32_t bell = raft_shm_bell(call->shm);
        call_refresh(call);
        exit_watcher_update(exit_watcher, call->view);

        struct status_summary summary = summarize(call->view);
        if (memcmp(&summary, &shown, sizeof shown) != 0 || !view_runs(call->view)) {
            shown = summary;
            code = show(call, request);
        }

        more = fflush(stdout) == 0 && view_runs(call->view) && code != EXIT_USAGE &&
               code != EXIT_NO_SUCH &&
               exit_watcher_wait(exit_watcher, call->shm, bell, find_sleep_ns(call));
    }

    exit_watcher_stop(&exit_watcher);
    return code;
}

/* Explains what cannot be shown of a cluster that another version started, and what to do. */
static void explain_unreadable_table(const struct call *call)
{
    const char *name = call->paths.name;
    if (options_given(&call->options, "watch")) {
        fatal(call, EXIT_FALSE,
              "this version cannot read the status table of cluster %s; run status without -w",
              name);
    }
    say(call,
        "this version cannot read the status table of cluster %s, so faults, heartbeats and past "
        "exits are unknown (to switch to this version and keep the data, run raftctl -c %s down, "
        "then up)",
        name, name);
}

static void check_status(struct call *call)
{
    choose_format(call, &(struct status_request){.fields = nullptr});
    check_targets(call);
}

static int run_status(struct call *call)
{
    struct status_request request = {.fields = nullptr};
    choose_format(call, &request);

    must(call_open(call, true));
    if (call->view == nullptr) {
        return call_stopped(call);
    }

    if (call->view->is_probed) { /* The view was made without the status table. */
        explain_unreadable_table(call);
    }

    int code =
        options_given(&call->options, "watch") ? watch(call, &request) : show(call, &request);
    raft_view_checks_finish(&request.checks);
    return code;
}
