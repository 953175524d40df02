/* SPDX-License-Identifier: MIT
 *
 * wait, assert: wait until a condition is true, or test that it is.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/duration.h"
#include "command/mistakes.h"
#include "command/test_log.h"
#include "command/test_warnings.h"
#include "data/ask.h"
#include "review/replicas.h"
#include "scripts/offending_rows.h"
#include "scripts/open_bound.h"
#include "view/condition_term.h"
#include "waiting/after_start.h"
#include "waiting/waiting.h"

static void check_condition(struct call *call);
static int run_wait(struct call *call);
static int run_assert(struct call *call);

#define AFTER_OPTION                                                                               \
    {.kind = OPTION_COUNT,                                                                         \
     .name = "after",                                                                              \
     .metavar = "SEQ",                                                                             \
     .help = "count events, substates, outages and failovers only after this seq"}

#define HOLD_OPTION                                                                                \
    {.kind = OPTION_TIME,                                                                          \
     .name = "hold",                                                                               \
     .metavar = "TIME",                                                                            \
     .help = "require the condition to stay true for this long, such as 5s"}

static const struct option_row wait_options[] = {
    TIMEOUT_OPTION("exit with 124 after this time (default: 30s)"),
    AFTER_OPTION,
    HOLD_OPTION,
    ONCE_OPTION(0, "or-fail", "COND", "conditions", "exit with 1 as soon as COND becomes true"),
    {.kind = OPTION_END},
};

const struct command command_wait = {
    .name = "wait",
    .group = GROUP_TOOLS,
    .summary = "wait for a condition",
    .usage = "COND...",
    .details = "Waits until all of the conditions are true. You can combine conditions with `&`,\n"
               "`|` and `not`. \"Conditions\" in `raftctl help raftctl` defines each of them,\n"
               "and `raftctl help conditions` prints only that section.\n"
               "  Elections  `leader`, `no-leader`, `leader=n3`, `leader!=n3`, `new-leader`,\n"
               "             `stable`, `term>=7`\n"
               "  Logs       `converged`, `commit>=N`, `commit+N`, `last NODE>=N`\n"
               "  Nodes      `up NODE`, `down NODE`, `paused NODE`, `frozen NODE`,\n"
               "             `state NODE=ROLE`, `substate NODE=NAME`\n"
               "  Cluster    `healthy`, `quorum`, `healed`, `frozen`, `break`, `break=b1`,\n"
               "             `version=3.5.30`\n"
               "  History    `outage<2s`, `failovers=0`, `overlap=0`, `event REGEX`\n"
               "\n"
               "`--hold` needs a unit, as in `--hold 5s` or `--hold 500ms`.\n"
               "\n"
               "Exit codes:\n"
               "  11   raftctl cannot tell whether the `--or-fail` condition became true.\n"
               "  20   A node died unexpectedly, and you were not waiting for a failure.\n"
               "  124  The timeout expired. `wait` prints the last value of each condition.\n"
               "\n"
               "Examples:\n"
               "  raftctl wait converged\n"
               "  raftctl wait 'leader & up n2' --timeout 1m",
    .options = wait_options,
    .completes = "conditions",
    .completes_rest = "conditions",
    .flags = COMMAND_JUDGES,
    .args_min = 1,
    .args_max = -1,
    .check = check_condition,
    .run = run_wait,
};

static const struct option_row assert_options[] = {
    AFTER_OPTION,
    HOLD_OPTION,
    {.kind = OPTION_END},
};

const struct command command_assert = {
    .name = "assert",
    .group = GROUP_TOOLS,
    .summary = "test a condition now",
    .usage = "COND...",
    .details = "Tests the conditions of `wait` once. The exit code is 0 if they are true, 1 if\n"
               "they are false, and 11 if the result is unknown. `event`, `substate`, `outage`\n"
               "and `failovers` cover the whole run unless you pass `--after`.\n"
               "\n"
               "With `--hold 5s`, `assert` watches for 5 s and exits with 1 as soon as the\n"
               "condition is false. However, `assert stable --hold 5s` does not wait: it checks\n"
               "that the leader was stable during the past 5 s.\n"
               "\n"
               "Examples:\n"
               "  raftctl assert quorum\n"
               "  raftctl assert 'outage<2s' failovers=0\n"
               "  raftctl assert up n1 --hold 500ms",
    .options = assert_options,
    .completes = "conditions",
    .completes_rest = "conditions",
    .flags = COMMAND_JUDGES,
    .args_min = 1,
    .args_max = -1,
    .check = check_condition,
    .run = run_assert,
};

enum { TIMEOUT_MS = 30000 };
enum { COMPARE_MS = 1000 }; /* between two comparisons of replicas that differ or do not respond */
enum { RECHECK_NS = 10000000 }; /* A commit does not ring the bell. */

static void parse_condition(const struct call *call, int argc, const char *const *argv,
                            uint64_t after, struct raft_condition **condition)
{
    waiting_parse(call, argc, argv, after, "", condition);
    raft_condition_set_hold(*condition, options_number(&call->options, "hold", 0) * 1000);

    /* Also for `wait`, a limit on the run applies to all of it by default. */
    (*condition)->figures_after = options_number(&call->options, "after", 0);
}

/* Checks the syntax of the condition. A real call checks its nodes once the cluster is open. */
static void check_condition(struct call *call)
{
    struct raft_condition *condition = nullptr;
    parse_condition(call, call->argc, call->argv, 0, &condition);
    raft_condition_free(&condition);

    const char *or_fail =
        call->command == &command_wait ? options_text(&call->options, "or-fail", nullptr) : nullptr;
    if (or_fail != nullptr) {
        parse_condition(call, 1, &or_fail, 0, &condition);
        raft_condition_free(&condition);
    }
}

static void open_cluster(struct call *call)
{
    must(call_open(call, true));
    if (call->view == nullptr) {
        end_program(call_stopped(call));
    }
}

/* Would this true condition be false if its terms of these kinds (a bit for each) were? */
static bool depends_on(const struct raft_condition *condition, uint32_t kinds)
{
    static struct raft_condition copy; /* static because it is large */
    copy = *condition;
    for (uint32_t i = 0; i < copy.terms_count; i++) {
        struct raft_condition_term *term = &copy.terms[i];
        if ((kinds >> term->kind & 1) != 0 && !term->negated) {
            term->holds = false;
        }
    }
    return !raft_condition_is_holding(&copy);
}

/* `leader` and `converged` stay true for an election timeout after the leader has lost its
 * majority, and `quorum` only counts processes. A test that checks one of them right after a fault
 * passes without testing. */
static void warn_of_lost_majority(const struct call *call, const struct raft_condition *condition)
{
    const uint32_t leader = 1U << RAFT_CONDITION_LEADER;
    const uint32_t new_leader = 1U << RAFT_CONDITION_NEW_LEADER;
    const uint32_t quorum = 1U << RAFT_CONDITION_QUORUM;
    const uint32_t converged = 1U << RAFT_CONDITION_CONVERGED;
    const struct raft_view *view = call->view;
    if (!raft_view_knows_voters(view)) {
        return;
    }

    struct raft_reach reach;
    raft_view_reach(view, &reach);
    if (view->leader != 0 && raft_reach_has_majority(&reach, view->leader)) {
        return;
    }

    bool can_elect = raft_reach_can_elect(&reach);
    if (can_elect && depends_on(condition, leader | converged)) {
        test_warn_on_terminal(call,
                              "\"%s\" is still true, but n%u is cut off from the majority%s; "
                              "use \"new-leader\" to wait for its successor",
                              depends_on(condition, leader) ? "leader" : "converged", view->leader,
                              raft_view_premise(view));
    } else if (!can_elect && depends_on(condition, leader | new_leader | quorum | converged)) {
        test_warn_on_terminal(
            call,
            "the condition is true, but no node can reach a running majority%s; use "
            "\"healthy\" to wait for recovery, or \"no-leader\" for the outage",
            raft_view_premise(view));
    }
}

/* A command that asks for `no-leader` expects the outage, so its bounds are about the past. */
static bool expects_outage(const struct raft_condition *condition)
{
    return depends_on(condition, 1U << RAFT_CONDITION_NO_LEADER);
}

/* A shell's arithmetic turns an unset variable into 0, as in "commit>=$((count))". */
static void note_empty_bounds(const struct call *call, const struct raft_condition *condition)
{
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        const struct raft_condition_term *term = &condition->terms[i];
        if (term->test == RAFT_BREAK_LEAST && term->number == 0 && !term->negated) {
            test_close(nullptr, RAFT_LEDGER_NOTE, "raftctl: %s: note: \"%s\" is always true",
                       call->command->name, term->text);
        }
    }
}

static bool changes_at(const struct raft_condition_term *term, const struct raft_run_figure *figure,
                       uint64_t value)
{
    return !term->is_unknown && value > figure->most &&
           raft_compare(value, term->test, term->number) !=
               raft_compare(figure->most, term->test, term->number);
}

/* Says what a bound does not cover, if something that leaves no event could have broken it. */
static void note_coverage(const struct call *call, const struct raft_condition *condition)
{
    for (uint32_t i = 0; condition != nullptr && i < condition->terms_count; i++) {
        const struct raft_condition_term *term = &condition->terms[i];
        const struct raft_run_figures *figures = &condition->figures;

        if (term->kind == RAFT_CONDITION_OVERLAP &&
            changes_at(term, &figures->overlap, UINT64_MAX)) {
            test_note(call,
                      "\"%s\" covers only what the probes saw; they can miss half a second of an "
                      "overlap, or more if they are slow",
                      term->text);
        } else if (term->kind == RAFT_CONDITION_OUTAGE &&
                   changes_at(term, &figures->outage, figures->outage.most + figures->idle_us)) {
            test_note(call,
                      "\"%s\" covers only the time in which load or chaos wrote; for %s neither "
                      "did, so an outage in that period is not ruled out",
                      term->text, raft_duration_show(figures->idle_us, RAFT_DURATION_OUTAGE).text);
        }
    }
}

/* No timeout expires in a frozen cluster, so it stays healthy although it serves no requests. */
static void warn_of_frozen_health(const struct call *call, const struct raft_condition *condition)
{
    if (!call->view->frozen || !depends_on(condition, 1U << RAFT_CONDITION_HEALTHY)) {
        return;
    }

    bool expects_freeze =
        depends_on(condition, 1U << RAFT_CONDITION_FROZEN | 1U << RAFT_CONDITION_BREAK);
    if (!expects_freeze) {
        test_warn_on_terminal(call, "\"healthy\" is true, but the cluster is frozen; run raftctl "
                                    "thaw first, or use \"healthy frozen\" if this is intended");
    }
}

/* `new-leader` stays true until a fault hits the successor. If the next fault of a test misses the
 * leader, the wait that follows it succeeds because of the earlier failover. */
static void warn_of_earlier_failover(const struct call *call,
                                     const struct raft_condition *condition)
{
    const struct raft_view *view = call->view;
    if (!depends_on(condition, 1U << RAFT_CONDITION_NEW_LEADER)) {
        return;
    }

    /* Without terms, two elections of the same node cannot be told apart. */
    if (view->term == 0) {
        return;
    }

    char step[128];
    raft_text_format(step, sizeof step, "elected-%" PRIu64 "-%" PRIu64 "-n%u-%" PRIu64,
                     view->cluster.created, condition->succession.group_seq, view->leader,
                     view->term);
    bool has_waited = test_repeats(step);

    /* Without a fault in between, the test expects no other failover. */
    append(step, sizeof step, "-%" PRIu64, condition->stability.fault_at);
    bool has_same_fault = test_repeats(step);
    if (has_waited && !has_same_fault) {
        test_warn_on_terminal(
            call,
            "this test has already waited for the election of n%u in term %" PRIu64
            "; use \"leader!=n%u\" to wait for another failover",
            view->leader, view->term, view->leader);
    }
}

/* A term about an unknown node has tested nothing, whether it is true or false. */
static void note_unknown_nodes(const struct call *call, const struct raft_condition *condition)
{
    for (uint32_t i = 0; condition != nullptr && i < condition->terms_count; i++) {
        const struct raft_condition_term *term = &condition->terms[i];
        struct raft_target target;
        char why[160];
        char id[16];
        raft_text_format(id, sizeof id, "n%u", term->id);

        const char *text = term->id != 0 ? id : term->target;
        if (raft_target_parse(text, call->view, nullptr, &target, why, sizeof why) != RAFT_OK) {
            mistakes_note_name(call, target.unknown);
        }
    }
}

/* Prints the result with --json. Warns if a true condition names a node that does not exist: that
 * is no error, but it may be a typing mistake. */
static void print_result(struct call *call, const struct raft_condition *condition, int code)
{
    note_unknown_nodes(call, condition);

    char message[512];
    if (code == EXIT_DONE &&
        raft_condition_lacks_node(condition, call->view, message, sizeof message)) {
        test_note(call, "%s", message);
    }

    if (code == EXIT_DONE) {
        warn_of_lost_majority(call, condition);
        warn_of_frozen_health(call, condition);
        note_empty_bounds(call, condition);
        note_coverage(call, condition);
    }

    if (code != EXIT_DONE) {
        raft_condition_explain(condition, call->view, test_log_remarks());
    }

    if (!call->json) {
        return;
    }

    struct raft_json *json = new_object("raftctl.condition/1", nullptr);
    if (code == EXIT_INCONCLUSIVE) {
        raft_json_add_null(json, "holds");
    } else {
        raft_json_add_bool(json, "holds", code == EXIT_DONE);
    }
    raft_json_add_count(json, "seq", call->view->seq);
    print_object(json);
}

/* Says that time stands still, unless the condition holds already. It tests a copy, because a
 * condition must get each event once, and the old ones before its first test. */
static void warn_of_freeze(struct call *call, const struct raft_condition *condition)
{
    static struct raft_condition copy; /* static because it is large */
    copy = *condition;
    if (call->view->frozen && !waiting_test(call, &copy, &(struct raft_shm_cursor){.next = 1})) {
        say_frozen(call, "use raftctl thaw to resume time");
    }
}

/* The last comparison of the replicas, and when it ended. */
static struct replicas replicas;
static uint64_t compared_ms;

/* For a condition that holds: returns how the replicas differ, if that makes it false. */
static const char *find_difference(struct call *call, const struct raft_condition *condition)
{
    if (!depends_on(condition, 1U << RAFT_CONDITION_CONVERGED)) {
        return nullptr;
    }

    bool was_obstacle = replicas.result == REPLICAS_DIFFERENT || replicas.is_unanswered;
    if (!was_obstacle || raft_clock_ms() >= compared_ms + COMPARE_MS) {
        replicas = replicas_compare(call, REPLICAS_PATIENTLY);
        compared_ms = raft_clock_ms();
    }
    return replicas.result == REPLICAS_DIFFERENT ? replicas.text : nullptr;
}

/* `not converged` may be true only because of the data, so they are compared in advance. */
static void compare_for_negation(struct call *call, struct raft_condition *condition)
{
    for (uint32_t i = 0; condition != nullptr && i < condition->terms_count; i++) {
        if (condition->terms[i].kind == RAFT_CONDITION_CONVERGED && condition->terms[i].negated) {
            condition->has_different_data =
                replicas_compare(call, REPLICAS_PATIENTLY).result == REPLICAS_DIFFERENT;
            return;
        }
    }
}

static void note_uncompared(const struct call *call, int code)
{
    if (code == EXIT_DONE && replicas.gap[0] != 0) {
        test_note(call, "%s", replicas.gap);
    }
}

/* The bounds in the condition of `wait`, and those in --or-fail. */
static struct open_bound goal_bound;
static struct open_bound or_fail_bound;

static const char *find_obstacle(struct call *call, const struct waiting *waiting, bool is_new)
{
    if (is_new) {
        open_bound_begin(&goal_bound);
        open_bound_begin(&or_fail_bound);
    }

    const char *obstacle = nullptr;
    if (depends_on(waiting->condition, 1U << RAFT_CONDITION_HEALTHY)) {
        obstacle = after_start_find_unfinished(call);
    }
    if (obstacle == nullptr && !expects_outage(waiting->condition)) {
        obstacle = open_bound_find(&goal_bound);
        obstacle = obstacle != nullptr ? obstacle : open_bound_find(&or_fail_bound);
    }
    if (obstacle == nullptr) {
        obstacle = find_difference(call, waiting->condition);
    }

    /* A node that has not responded may be the one that differs. */
    if (obstacle == nullptr && replicas.is_unanswered &&
        depends_on(waiting->condition, 1U << RAFT_CONDITION_CONVERGED)) {
        obstacle = replicas.gap;
    }
    return obstacle;
}

/* An application has no commit index, so without a step `put` nothing would end this wait. */
static void require_writes(struct call *call, const struct raft_condition *condition)
{
    for (uint32_t i = 0; i < condition->terms_count && !raft_view_has_votes(call->view); i++) {
        if (condition->terms[i].is_relative) {
            ask_check_recipe(call, "put");
        }
    }
}

static int run_wait(struct call *call)
{
    struct waiting waiting = {.timeout_ms = options_number(&call->options, "timeout", TIMEOUT_MS),
                              .find_obstacle = find_obstacle,
                              .hold_ms = options_number(&call->options, "hold", 0)};
    const char *or_fail = options_text(&call->options, "or-fail", nullptr);

    open_cluster(call);

    /* Without --after, only events from now on count. */
    waiting.after = options_number(&call->options, "after", call->view->seq);
    parse_condition(call, call->argc, call->argv, waiting.after, &waiting.condition);
    require_writes(call, waiting.condition);
    if (waiting.hold_ms > 0) {
        raft_condition_count_from_fault(waiting.condition);
    }
    if (or_fail != nullptr) {
        parse_condition(call, 1, &or_fail, waiting.after, &waiting.or_fail);
    }

    compare_for_negation(call, waiting.condition);
    compare_for_negation(call, waiting.or_fail);
    warn_of_freeze(call, waiting.condition);

    /* A death ends the wait with an error, unless the condition waits for one. */
    waiting.deaths_matter = !raft_condition_expects_death(waiting.condition);
    goal_bound = (struct open_bound){.call = call, .condition = waiting.condition, .is_kept = true};
    or_fail_bound = (struct open_bound){.call = call, .condition = waiting.or_fail};
    int code = waiting_run(call, &waiting);

    if (code == EXIT_DONE) {
        warn_of_earlier_failover(call, waiting.condition);
        open_bound_warn_of_idle_disk(&goal_bound);
        note_coverage(call, waiting.or_fail);
    } else if (code == EXIT_FALSE && waiting.or_fail != nullptr) {
        offending_rows_print(call, waiting.or_fail, true);
    } else if (code == EXIT_TIMEOUT) {
        offending_rows_print(call, waiting.condition, false);
    }

    if (code == EXIT_DONE && call->verbose && !call->json) {
        raft_condition_explain(waiting.condition, call->view, stdout);
    }
    note_uncompared(call, code);
    print_result(call, waiting.condition, code);
    note_unknown_nodes(call, waiting.or_fail);

    open_bound_finish(&goal_bound);
    open_bound_finish(&or_fail_bound);
    raft_condition_free(&waiting.condition);
    raft_condition_free(&waiting.or_fail);
    return code;
}

/* Warns if the result would be another one without the substates that nodes have left. */
static void warn_of_past(const struct call *call, const struct raft_condition *condition,
                         bool holds)
{
    static struct raft_condition present; /* static because it is large */
    present = *condition;
    for (uint32_t i = 0; i < present.terms_count; i++) {
        present.terms[i].seen_count = 0;
    }

    if (raft_condition_holds(&present, call->view) != holds) {
        test_note(call,
                  "the result depends on an earlier substate; use --after %" PRIu64
                  " to test only the current one",
                  call->view->seq);
    }
}

/* Says why `assert` has failed, and prints the last value of each term. */
static void explain_failure(const struct call *call, const struct raft_condition *condition,
                            const struct raft_shm_cursor *cursor, int code, const char *open_bound)
{
    if (code == EXIT_FALSE) {
        (void)complain(call, code, "the condition is not true");
    } else if (code == EXIT_NOT_RUNNING) {
        (void)complain(call, code, "the cluster went down");
    } else if (open_bound != nullptr) {
        (void)complain(call, code, "not known: %s", open_bound);
        if (condition->figures_after <= call->view->seq) {
            fputs("wait for \"new-leader\" or \"healthy\" first, or add \"no-leader\" if you "
                  "expect none\n",
                  stderr);
        }
    } else if (raft_condition_is_holding(condition) && !raft_condition_may_hold(condition)) {
        (void)complain(call, code, "not known during part of the --hold period");
    } else {
        (void)complain(call, code, "not known");
    }

    if (code == EXIT_INCONCLUSIVE && cursor->lost > 0) {
        fprintf(stderr, "old events have been overwritten; use --after SEQ to ignore them\n");
    }
    raft_condition_explain(condition, call->view, stderr);
    offending_rows_print(call, condition, false);
}

/* Returns why a bound in a true condition is open, or nullptr. A correct test may assert its bound
 * a moment before a new leader commits, so this may wait for a few seconds, and refresh the view.
 */
static const char *find_open_bound(struct call *call, struct raft_condition *condition)
{
    struct open_bound bound = {.call = call, .condition = condition, .is_kept = true};
    open_bound_begin(&bound);

    const char *why = open_bound_find(&bound);
    while (bound.is_settling) {
        (void)raft_shm_bell_wait(call->shm, raft_shm_bell(call->shm), RECHECK_NS);
        call_refresh(call);
        why = open_bound_find(&bound);
    }

    if (why == nullptr) {
        open_bound_warn_of_idle_disk(&bound);
    }
    open_bound_finish(&bound);
    return why;
}

static int run_assert(struct call *call)
{
    struct raft_condition *condition = nullptr;
    open_cluster(call);

    /* Unlike `wait`, `assert` counts all earlier events unless --after is given. */
    parse_condition(call, call->argc, call->argv, options_number(&call->options, "after", 0),
                    &condition);

    uint64_t watch_ms = options_number(&call->options, "hold", 0);

    /* For `stable`, --hold is the time before now, so there is nothing to watch. */
    if (raft_condition_only_looks_back(condition)) {
        watch_ms = 0;
    }

    compare_for_negation(call, condition);
    struct raft_shm_cursor cursor = {.next = 1};
    int code = waiting_watch(call, condition, &cursor, watch_ms);

    const char *difference = code == EXIT_DONE ? find_difference(call, condition) : nullptr;
    if (difference != nullptr) {
        print_result(call, condition, EXIT_FALSE);
        raft_condition_free(&condition);
        return complain(call, EXIT_FALSE, "the condition is not true, because %s", difference);
    }

    const char *open_bound = nullptr;
    if (code == EXIT_DONE && !expects_outage(condition)) {
        open_bound = find_open_bound(call, condition);
    }

    /* The bound may have been broken meanwhile. */
    if (open_bound != nullptr) {
        bool may_hold =
            raft_condition_holds(condition, call->view) || raft_condition_may_hold(condition);
        code = may_hold ? EXIT_INCONCLUSIVE : EXIT_FALSE;
    }

    bool is_decided = code == EXIT_DONE || code == EXIT_FALSE;
    if (is_decided && !options_given(&call->options, "after")) {
        warn_of_past(call, condition, code == EXIT_DONE);
    }
    note_uncompared(call, code);
    print_result(call, condition, code);
    if (code != EXIT_DONE) {
        explain_failure(call, condition, &cursor, code, open_bound);
    }

    raft_condition_free(&condition);
    return code;
}
