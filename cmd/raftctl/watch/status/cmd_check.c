/* SPDX-License-Identifier: MIT
 *
 * check: judges the safety of a running cluster by what its nodes publish (view/checks.h).
 */
#include "base/clock.h"
#include "children/exit_watcher.h"
#include "command/arguments.h"
#include "data/history.h"
#include "output/output_file.h"
#include "project/needs.h"
#include "review/period.h"
#include "review/replicas.h"
#include "state/check_results.h"
#include "state/node_warnings.h"
#include "state/run.h"
#include "state/status_json.h"

/* POLL_MS is the pause between two reads of the cluster; so -f needs less than 1 % of a core. */
enum { POLL_MS = 50, FREEZE_TIMEOUT_MS = 10000 };

static void check_paths(struct call *call);
static int run_check(struct call *call);

static const struct option_row check_options[] = {
    TEXT_OPTION(0, "history", "FILE", "files",
                "check a recorded client history for linearizability"),
    FLAG_OPTION('f', "follow", "keep checking until a check fails or the cluster stops"),
    {.kind = OPTION_SECONDS, .name = "for", .metavar = "T", .help = "keep checking for this long"},
    FLAG_OPTION(0, "freeze", "freeze the cluster when a check fails"),
    TEXT_OPTION(0, "save", "FILE", "files", "save the evidence of a failed check as JSON"),
    {.kind = OPTION_END},
};

const struct command command_check = {
    .name = "check",
    .group = GROUP_WATCH,
    .summary = "check Raft's invariants",
    .usage = "",
    .details = "Checks Raft's invariants against the roles, votes, entries and states that the\n"
               "nodes publish, without slowing the nodes down. A single check can miss a double\n"
               "vote, so use `--follow` to check continuously. The invariants are:\n"
               "  election_safety       A term has at most one leader.\n"
               "  one_vote              A node votes for at most one candidate per term.\n"
               "  leader_append_only    A leader never removes entries from its log.\n"
               "  log_matching          Entries with the same index and term are equal.\n"
               "  leader_completeness   A leader's log contains all committed entries.\n"
               "  state_machine_safety  Nodes that have applied the same index have the same\n"
               "                        state. Servers such as etcd are asked for a hash.\n"
               "  monotone              A running node's term and commit index never decrease.\n"
               "  promises              A node never loses a vote or an acknowledged entry.\n"
               "  self_checks           No built-in node has failed an internal assertion.\n"
               "\n"
               "An invariant is reported as \"not checked\" if it depends on a field that the\n"
               "nodes do not expose. On a terminal, one line counts the invariants that can\n"
               "never be checked on this kind of node or with this recipe, and `-v` lists them\n"
               "with the reasons. Crashes, nodes that are down, and events that were lost\n"
               "before the check started are named, but do not affect the exit code.\n"
               "\n"
               "`--history` instead checks that the results of `put`, `get`, `del`, `cas`,\n"
               "`queue` and `bank` are linearizable. To record them, set `RAFTCTL_HISTORY=FILE`.\n"
               "See \"Histories\" in `raftctl help raftctl`.\n"
               "\n"
               "Exit codes:\n"
               "  10  An invariant was violated. The failure is reported until `down`.\n"
               "  11  Events were missed, an edit prevents a verdict, or nothing was checked.\n"
               "\n"
               "Examples:\n"
               "  raftctl check\n"
               "  RAFTCTL_HISTORY=history raftctl put colour blue\n"
               "  raftctl check --history history",
    .options = check_options,
    .flags = COMMAND_JUDGES,
    .ignores = {.name = "cluster", .with = "history"},
    .check = check_paths,
    .run = run_check,
};

/* Checks until a check fails, the time is over, the cluster stops or the output is closed. */
static void follow(struct call *call, struct raft_view_checks *checks)
{
    uint64_t for_ms = call_duration(call); /* --for; 0 = no limit */
    uint64_t end = raft_clock_ms() + for_ms;
    struct pollfd reader = output_reader();
    int ready = 0; /* not 0: the output is closed, or poll() failed */
    do {
        raft_view_checks_read(checks, call->shm);
        call_refresh(call);
        ready = poll(&reader, 1, POLL_MS);
    } while (ready == 0 && check_worst(checks) != RAFT_LIVE_BROKEN && view_runs(call->view) &&
             (for_ms == 0 || raft_clock_ms() < end));

    /* A hash reads all of a server's data, so it is requested only at the beginning and the end. */
    if (check_worst(checks) != RAFT_LIVE_BROKEN && view_runs(call->view)) {
        replicas_check(call, REPLICAS_PATIENTLY, checks);
    }
}

/* Names the nodes that are down: only their past was checked. list nullptr = print them instead. */
static void report_down_nodes(const struct call *call, struct raft_json *list)
{
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        const char *why = node->service.failure;
        if (!raft_view_is_down(node)) {
            continue;
        }
        if (list != nullptr) {
            raft_json_add_id(list, nullptr, 'n', node->id);
        } else {
            say(call, "n%u is down, so only its earlier state was checked%s%s", node->id,
                why[0] != 0 ? ": " : "", why);
        }
    }
}

static void cover_run(struct period *period, const struct call *call)
{
    if (call->shm != nullptr) {
        const struct raft_archive_source source = run_present(call);
        period_cover_run(period, call, &source);
    }
}

/* A crash breaks no invariant, so it only gets a remark. */
static void report_crashes(const struct call *call)
{
    /* The check of an application runs on its needed clusters, but covers its own nodes too. */
    static struct call whole; /* static because it is large */
    const char *application = needs_find_application(call);
    struct period period = {};
    if (application == nullptr) {
        cover_run(&period, call);
    } else if (clusters_call(call, application, &whole) == EXIT_DONE &&
               call_open(&whole, true) == EXIT_DONE) {
        cover_run(&period, &whole);
        call_close(&whole);
    }

    const struct raft_ledger_verdict *verdict = period_judge(&period, RAFT_LEDGER_SO_FAR);
    const struct raft_ledger_line *last = nullptr;
    size_t count = 0;
    for (size_t i = 0; i < verdict->count; i++) {
        if (verdict->findings[i].result == RAFT_LEDGER_CRASH) {
            last = verdict->findings[i].line;
            count++;
        }
    }

    if (count == 1) {
        call_warn(call, "a crash is not judged here: %s", last->text);
    } else if (count > 1) {
        call_warn(call, "%zu crashes are not judged here; the last: %s", count, last->text);
    }
    period_finish(&period);
}

/* A pass needs at least one check that was made. */
static int choose_exit_code(const struct raft_view_checks *checks)
{
    if (check_worst(checks) == RAFT_LIVE_BROKEN) {
        return EXIT_VIOLATED;
    }
    return check_worst(checks) == RAFT_LIVE_OK ? EXIT_DONE : EXIT_INCONCLUSIVE;
}

/* Prints the result and returns the exit code. After a failed check it does --freeze and --save. */
static int conclude(struct call *call, const struct raft_view_checks *checks)
{
    int code = choose_exit_code(checks);
    const char *path = options_text(&call->options, "save", nullptr);

    if (call->json) {
        struct raft_json *json = new_object("raftctl.check/1", call->view->name);
        raft_json_add_bool(json, "ok", code == EXIT_DONE);
        raft_json_add(json, "checks", status_json_checks(checks));
        report_down_nodes(call, raft_json_add_array(json, "down"));
        node_warnings_add(call, nullptr, json);
        print_object(json);
    } else {
        check_print_briefly(call, checks);
        check_print_doubts(checks);
        if (code == EXIT_VIOLATED) {
            printf("UNSAFE: ");
            check_print_broken(checks);
        }
        (void)fflush(stdout); /* The table comes first. The end of the program reports an error. */
        report_down_nodes(call, nullptr);
        node_warnings_print(call, nullptr);
    }
    report_crashes(call);

    unsigned long long lost = checks->cursor.lost;
    if (code == EXIT_DONE && lost > 0) {
        say(call,
            "%llu earlier %s overwritten, so this check did not read %s (check -f reads "
            "events as they happen)",
            lost, lost == 1 ? "event was" : "events were", lost == 1 ? "it" : "them");
    }

    if (code != EXIT_VIOLATED) {
        return code;
    }

    /* The freeze comes before the evidence is saved, so that the state does not change
     * meanwhile. */
    if (options_given(&call->options, "freeze") &&
        send_to_supervisor(call, request_new(call, "freeze"), FREEZE_TIMEOUT_MS, &call->answer) ==
            EXIT_DONE) {
        say(call, "the cluster is frozen (continue with: raftctl thaw)");
    }

    if (path != nullptr) {
        (void)check_save(call, checks, nullptr, path); /* It prints its error. */
    }
    return EXIT_VIOLATED;
}

static void check_paths(struct call *call)
{
    check_file(call, options_text(&call->options, "history", nullptr));
    output_check_option(call, "save", OUTPUT_EVIDENCE);
}

static int run_check(struct call *call)
{
    struct raft_view_checks checks;
    const char *history = options_text(&call->options, "history", nullptr);
    if (history != nullptr) {
        call_warn_ignored(call, "--history", "follow for freeze save");
        return history_judge(call, history);
    }

    must(call_open(call, false));
    const struct raft_archive_source source = run_present(call);
    raft_view_checks_init(&checks);
    run_check_past(&source, call->view, &checks);
    raft_view_checks_read(&checks, call->shm);
    replicas_check(call, REPLICAS_PATIENTLY, &checks);

    if (options_given(&call->options, "follow") || options_given(&call->options, "for")) {
        follow(call, &checks);
    }

    int code = conclude(call, &checks);
    raft_view_checks_finish(&checks);
    return code;
}
