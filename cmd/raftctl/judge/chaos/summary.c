/* SPDX-License-Identifier: MIT
 *
 * Explains the verdict of a run of `chaos`.
 *
 * The "checks" are those of Raft's safety rules (view/checks.h). A "row" is the result of a planned
 * situation. The "last tests" check the healed cluster after the random faults.
 */
#include "chaos/summary.h"

#include <inttypes.h>
#include <string.h>

#include "chaos/clients/lost_writes.h"
#include "chaos/judge.h"
#include "chaos/planned/rows.h"
#include "chaos/setup.h"
#include "project/lab.h"
#include "view/traffic.h"

/* A run with fewer faults or changes of the leader proves little. */
enum { FAULTS_ENOUGH = 10, CHANGES_ENOUGH = 3 };

bool chaos_has_found_nothing(const struct chaos *chaos)
{
    return chaos->verdict.code == EXIT_DONE || chaos->verdict.reason == CHAOS_CHECK_RESPONSES;
}

bool chaos_has_few_answers(const struct chaos *chaos)
{
    return chaos_has_found_nothing(chaos) && chaos->clients != nullptr &&
           chaos->verdict.checks[CHAOS_CHECK_RESPONSES] != RAFT_LEDGER_PASSED;
}

/* Names all that was not checked in one line. */
static void print_unchecked(const struct chaos *chaos, const struct raft_json *not_checked)
{
    char names[512] = "";
    for (size_t i = 0; raft_json_key(not_checked, i) != nullptr; i++) {
        append(names, sizeof names, ", %s", raft_json_key(not_checked, i));
    }

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (check != RAFT_LIVE_SELF && chaos_has_votes(chaos) &&
            check_result(&chaos->checks, check).state == RAFT_LIVE_UNCHECKED) {
            append(names, sizeof names, ", %s", raft_live_name(check));
        }
    }

    if (names[0] != 0) {
        printf("  not checked (-v says why):%s\n", names + 1);
    }
}

bool chaos_is_safety_unknown(const struct chaos *chaos)
{
    return chaos_runs_servers(chaos) && check_worst(&chaos->checks) == RAFT_LIVE_UNCHECKED &&
           (chaos->clients == nullptr || chaos->clients->answers.has_stale_reads) &&
           chaos->acked.kept == 0;
}

static void warn_of_short_run(const struct chaos *chaos)
{
    uint64_t all = chaos_count_faults(chaos);
    if (chaos_is_passive(chaos)) {
        if (all + chaos->stops == 0) {
            printf("  but no fault was tried: with --faults none, only your own faults count\n");
        }
        if (chaos->request == READ_REQUEST_DOWN && chaos_checks_user_faults(chaos)) {
            printf("  but the cluster is going down, and whether the writes survive that is not "
                   "checked\n");
        }
        return;
    }

    if (chaos->leader == 0) {
        printf("  the number of leader changes is unknown: no leader was seen during the faults\n");
    }

    if (chaos->planned + chaos->drawn < FAULTS_ENOUGH ||
        (chaos->leader != 0 && chaos->leader_changes < CHANGES_ENOUGH)) {
        printf("  but little was tried: %" PRIu64 " fault%s", all, raft_plural(all));

        uint64_t last = all - chaos->drawn - chaos->planned;
        if (chaos->planned > 0) {
            printf(" (%" PRIu64 " planned, %" PRIu64 " at random, %" PRIu64 " in the last tests)",
                   chaos->planned, chaos->drawn, last);
        } else if (last > 0) {
            printf(" (%" PRIu64 " at random, %" PRIu64 " in the last tests)", chaos->drawn, last);
        }

        if (chaos->leader != 0) {
            printf(", %u change%s of the leader%s before the last tests", chaos->leader_changes,
                   raft_plural(chaos->leader_changes),
                   chaos_has_votes(chaos) ? " or its term" : "");
        }
        printf(". Use a longer --for to inject more faults\n");
    }
}

bool chaos_shows_followers(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    if (!chaos_runs_servers(chaos)) {
        return true;
    }
    return raft_view_reads_traffic(view) || chaos->has_seen_followers;
}

/* A pass needs only a majority, so it names the nodes that do not keep up. */
static void warn_of_nodes(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (chaos_is_halted_member(node)) {
            printf("  but n%u is %s\n", node->id, raft_shm_process_name(node->process));
        } else if (raft_view_is_up(node) && raft_view_knows(node, RAFT_KNOWN_SUBSTATE) &&
                   node->node.substate == RAFT_SUBSTATE_OUT_OF_SYNC) {
            printf("  but n%u is out_of_sync at the end: it rejected an append from the leader. "
                   "Run raftctl status to see whether it catches up\n",
                   node->id);
        } else if (node->cause.kind == RAFT_SHM_CAUSE_APART && chaos_shows_followers(chaos)) {
            printf("  but n%u was not seen to follow the leader at the end. Run raftctl status to "
                   "see whether it catches up\n",
                   node->id);
        }
    }
}

/* A check is "not checked" if one node lacks a field at the end. Says what it has compared.
 * Leaves out the two checks that need the inner state of a program. */
static void print_partly_checked(const struct chaos *chaos)
{
    char list[512] = "";
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const struct raft_live_result result = check_result(&chaos->checks, check);
        if (result.state == RAFT_LIVE_UNCHECKED && result.judged > 0 &&
            check != RAFT_LIVE_STATE_MACHINE && check != RAFT_LIVE_SELF) {
            append(list, sizeof list, "%s %s (%" PRIu64 ")", list[0] != 0 ? "," : "",
                   raft_live_name(check), result.judged);
        }
    }

    if (list[0] != 0 && !chaos_runs_servers(chaos)) {
        printf("  checked in part; none of these comparisons has failed:%s\n", list);
    }
}

/* The check RAFT_LIVE_SELF is left out, because it is no rule of Raft. */
static uint32_t count_unchecked_rules(const struct chaos *chaos)
{
    uint32_t count = 0;
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const struct raft_live_result result = check_result(&chaos->checks, check);
        if (result.state == RAFT_LIVE_UNCHECKED && check != RAFT_LIVE_SELF) {
            count++;
        }
    }
    return count;
}

static bool judges_reads(const struct chaos *chaos)
{
    return chaos->clients != nullptr && !chaos->clients->answers.has_stale_reads;
}

static const char *name_verdict(const struct chaos *chaos)
{
    if (chaos->verdict.reason == CHAOS_CHECK_RESPONSES) {
        return "INCONCLUSIVE: safety was not judged. No node died by itself";
    }
    if (chaos_is_safety_unknown(chaos)) {
        return "PASSED: only availability was checked. No node died by itself";
    }

    /* If rules are unchecked, the answers are the stronger evidence. */
    if (judges_reads(chaos) && !chaos_has_few_answers(chaos) && count_unchecked_rules(chaos) > 0) {
        return "PASSED: no wrong answer was found";
    }
    return "PASSED: no check failed";
}

/* Returns what the last tests have shown of the cluster. */
static const char *name_proof(const struct chaos *chaos)
{
    bool has_listed_writes = chaos->writers.is_listed && chaos->acked.kept > 0;
    if (chaos->clients == nullptr && !has_listed_writes) {
        return "has a leader";
    }

    /* Only a restart shows that the data is stored. */
    bool may_kill = !chaos->lacks_files && (chaos->faults & RAFT_FAULT_BIT(CRASH)) != 0;
    if (chaos->ends_early || (!may_kill && !chaos_has_cut_power(chaos))) {
        return "accepts writes";
    }

    /* A bank has no keys to read back: its balance shows each lost credit. */
    if (chaos->app == APP_BANK || (chaos->acked.kept > 0 && chaos->acked.unread == 0)) {
        return "accepts writes and still has its data";
    }
    return "accepts writes";
}

static bool lacks_requests(const struct chaos *chaos)
{
    return chaos_runs_servers(chaos) && !chaos_has_data(chaos->recipe) && chaos->acked.kept == 0;
}

static const char *name_data(const struct chaos *chaos)
{
    return chaos_has_votes(chaos) ? "log" : "data";
}

static void print_how_to_test_log(const struct chaos *chaos, const char *indent)
{
    const struct raft_recipe *recipe = chaos->recipe;
    if (recipe->list.source != RAFT_RECIPE_NONE) {
        printf("%sto test the %s, run chaos without --situations, and long enough for a put to "
               "succeed\n",
               indent, name_data(chaos));
        return;
    }

    printf("%sto test the %s, add put and get steps like these to the recipe (raftctl help "
           "recipes):\n",
           indent, name_data(chaos));
    if (recipe->put.source == RAFT_RECIPE_NONE) {
        printf("%s  put: {http: 'PUT {port}/kv/{key}', body: '{value}', ok: '200'}\n", indent);
    }
    if (recipe->get.source == RAFT_RECIPE_NONE) {
        printf("%s  get: {http: 'GET {port}/kv/{key}', value: '(?s)(.*)', missing: '404'}\n",
               indent);
    }
}

/* Continues the line of the verdict. */
static void print_limits(const struct chaos *chaos)
{
    if (chaos->clients != nullptr && !judges_reads(chaos)) {
        uint64_t others = chaos->answered[RAFT_HISTORY_PUT] + chaos->answered[RAFT_HISTORY_CAS];
        printf("; reads were not judged; %" PRIu64 " write%s to reused keys could not be checked",
               others, raft_plural(others));
    }
    if (chaos->acked.unread > 0) {
        printf("; %" PRIu64 " of the acknowledged writes could not be read", chaos->acked.unread);
    }
    if (chaos_has_few_answers(chaos)) {
        printf("; too few requests were answered");
    }

    if (chaos->lacks_files) {
        printf("; no node was killed");
    }
    if (chaos->user_fault[0] != 0) {
        printf("; it had a fault that this run has not made");
    }
    if (chaos->has_early_fault) {
        printf("; " CHAOS_EARLY_FAULT);
    }
    if (chaos->lacks_links) {
        printf("; no link was cut");
    }

    if (lacks_requests(chaos)) {
        printf("; the %s was not tested", name_data(chaos));
    }
    if (chaos->overlap.least > 0) {
        printf("; two nodes led at once");
    }

    uint32_t left = chaos_rows_count(chaos, CHAOS_NOT_TRIED);
    if (left > 0) {
        printf("; not tried: %u of %u situations", left, chaos_count_situations(chaos));
    } else if (chaos->has_rows) {
        printf("; all %u situations are ok", chaos_count_situations(chaos));
    }

    /* No server shows its log, so this count would be nearly the same for all of them. A later line
     * names the rules. */
    uint32_t unchecked = count_unchecked_rules(chaos);
    if (unchecked > 0 && !chaos_runs_servers(chaos)) {
        printf("; not checked: %u of %d rules of Raft", unchecked, RAFT_LIVE_COUNT - 1);
    }
}

static void print_how_to_judge_safety(const struct raft_view *view)
{
    if (raft_view_reads_traffic(view) && raft_view_can(view, RAFT_CAN_SHOW_ROLE)) {
        printf("  election safety could not be checked from the traffic; run raftctl check to see "
               "why\n");
        return;
    }
    printf("  to check safety, the recipe needs a probe that reads each node's role and term from "
           "one response or line, or put and get steps with reads: linearizable\n");
}

/* The random faults have moved their rows off the screen. One row stands for all if none was tried.
 */
static void name_untried_situations(const struct chaos *chaos)
{
    char titles[CHAOS_SITUATIONS * 50] = "";
    if (!chaos->has_rows || chaos_rows_count(chaos, CHAOS_NOT_TRIED) == CHAOS_SITUATIONS) {
        return;
    }

    for (uint32_t i = 0; i < CHAOS_SITUATIONS; i++) {
        if (chaos->rows[i].result == CHAOS_NOT_TRIED) {
            raft_text_join(titles, sizeof titles, "; ", "%s", chaos->rows[i].title);
        }
    }
    if (titles[0] != 0) {
        printf("  situations not tried: %s\n", titles);
    }
}

/* Prints the verdict of a run in which nothing failed, and its limits. */
static void print_passed(const struct chaos *chaos)
{
    printf("%s", name_verdict(chaos));
    if (chaos->verdict.checks[CHAOS_CHECK_RECOVERY] == RAFT_LEDGER_PASSED) {
        printf(", and the %s %s", chaos_name_cluster(chaos), name_proof(chaos));
    } else {
        printf("; recovery was not tested");
    }
    print_limits(chaos);
    printf("\n");
    name_untried_situations(chaos);

    if (chaos_is_safety_unknown(chaos) && chaos_has_votes(chaos)) {
        print_how_to_judge_safety(chaos->call->view);
    }
    if (lacks_requests(chaos)) {
        print_how_to_test_log(chaos, "  ");
    }
}

/* Says what a run without a failure may have missed, and how to try more. */
static void print_advice(const struct chaos *chaos, const char *again)
{
    char folder[PATH_MAX];
    struct raft_spec spec;
    bool is_lab = call_spec(chaos->call, &spec) == EXIT_DONE && lab_folder(spec.program, folder);
    if (chaos->lacks_files) {
        printf("  but the nodes stored nothing in their data directories: a restart would lose all "
               "data%s\n"
               "  to test restarts: %s --faults all\n",
               is_lab ? "" : ", unless it is stored elsewhere", again);
    }

    warn_of_short_run(chaos);
    if (!chaos->call->verbose) {
        return;
    }

    print_partly_checked(chaos);
    if (chaos->clients != nullptr && chaos->kind == RAFT_KIND_STDIO) {
        printf("  a passing run can miss rare bugs, such as a vote that is lost in a restart. To "
               "search for them, run raftctl sim %s (see raftctl help own-nodes)\n",
               is_lab ? "--lab DIR" : "-- PROGRAM");
    }
}

/* Prints "WORD: 2 of 11 situations; 4 were not tried", with the count of this result. */
static void print_count_of_rows(const struct chaos *chaos, const char *word,
                                enum chaos_result result)
{
    printf("%s: %u of %d situations", word, chaos_rows_count(chaos, result), CHAOS_SITUATIONS);
    check_name_doubts(&chaos->checks);

    uint32_t left = chaos_rows_count(chaos, CHAOS_NOT_TRIED);
    if (left > 0) {
        printf("; %u %s not tried", left, left == 1 ? "was" : "were");
    }
    if (chaos->lacks_files) {
        printf("; restarts were not tried");
    }
    if (result == CHAOS_OK && lacks_requests(chaos)) {
        printf("; the %s was not tested", name_data(chaos));
    }
    printf("\n");
}

/* The random faults have moved these rows off the screen. */
static void repeat_inconclusive_rows(const struct chaos *chaos)
{
    for (uint32_t i = 0; i < CHAOS_SITUATIONS; i++) {
        if (chaos->rows[i].result == CHAOS_INCONCLUSIVE) {
            chaos_rows_print(chaos, &chaos->rows[i]);
        }
    }
}

static bool is_inconclusive(const struct chaos *chaos, enum chaos_check check)
{
    return chaos->verdict.checks[check] == RAFT_LEDGER_UNKNOWN;
}

static void print_unknown_safety(const struct chaos *chaos)
{
    if (chaos_has_violation_after_edit(chaos)) {
        printf("INCONCLUSIVE: a rule of Raft was broken, but the edit of a node may be the cause; "
               "see the table above\n");
    } else if (chaos->call->view->edited && chaos_is_native(chaos)) {
        printf("INCONCLUSIVE: a node was edited by hand, so safety was not checked (to start over, "
               "delete the data with raftctl -c %s down --wipe)\n",
               chaos->call->paths.name);
    } else if (check_has_doubt(&chaos->checks)) {
        printf("INCONCLUSIVE: a violation is in doubt; settle it as the line DOUBT says\n");
    } else {
        printf("INCONCLUSIVE: the result of a check is unknown; see the table above\n");
    }
}

/* Explains every inconclusive check. A doubt about the recovery was printed when it arose. */
static void print_doubts(const struct chaos *chaos)
{
    if (is_inconclusive(chaos, CHAOS_CHECK_SAFETY)) {
        print_unknown_safety(chaos);
    }
    if (is_inconclusive(chaos, CHAOS_CHECK_PROCESSES)) {
        printf("INCONCLUSIVE: " PERIOD_INCOMPLETE "\n");
    }
    if (is_inconclusive(chaos, CHAOS_CHECK_BALANCE)) {
        printf("INCONCLUSIVE: another client has written to the bank, or a credit was applied "
               "twice\n");
    }

    struct chaos_doubt doubt;
    if (chaos_writes_find_doubt(chaos, &chaos->acked, &doubt)) {
        printf("INCONCLUSIVE: %s\n  %s\n", doubt.seen, doubt.advice);
    }

    if (is_inconclusive(chaos, CHAOS_CHECK_VALUES)) {
        printf("INCONCLUSIVE: '%s' is either an error message or a corrupted value\n  if it is an "
               "error, add a \"refused\" rule that matches it to the recipe's get step\n",
               chaos->doubted.result);
    }
    if (chaos_rows_count(chaos, CHAOS_INCONCLUSIVE) > 0) {
        print_count_of_rows(chaos, "INCONCLUSIVE", CHAOS_INCONCLUSIVE);
    }
    if (is_inconclusive(chaos, CHAOS_CHECK_COVERAGE)) {
        printf("INCONCLUSIVE: " CHAOS_LATE_WRITES "\n  " CHAOS_LATE_ADVICE "\n");
    }
    if (chaos->verdict.reason == CHAOS_CHECK_FAULTS) {
        printf("INCONCLUSIVE: the run was stopped before its first fault\n");
    }
}

void chaos_print_verdict(const struct chaos *chaos, const struct raft_json *report)
{
    const struct call *call = chaos->call;
    if (call->verbose && chaos_has_votes(chaos)) {
        check_print_unchecked(&chaos->checks);
    }
    check_print_doubts(&chaos->checks);

    if (chaos_has_found_nothing(chaos)) {
        print_passed(chaos);
        warn_of_nodes(chaos);
        print_advice(chaos, raft_json_string(report, "again", ""));
        if (!call->verbose) {
            print_unchecked(chaos, raft_json_get(report, "not_checked"));
        }
        return;
    }

    if (chaos_rows_count(chaos, CHAOS_FAILED) > 0) {
        print_count_of_rows(chaos, "FAILED", CHAOS_FAILED);
    } else if (chaos->verdict.code == EXIT_INCONCLUSIVE) {
        repeat_inconclusive_rows(chaos);
        print_doubts(chaos);
    }
}

static void print_inconclusive_situations(const struct chaos *chaos)
{
    if (chaos_rows_count(chaos, CHAOS_INCONCLUSIVE) + chaos_rows_count(chaos, CHAOS_OK) == 0) {
        printf("INCONCLUSIVE: no situation was tried\n");
    } else {
        print_doubts(chaos);
    }
}

void chaos_print_verdict_of_situations(const struct chaos *chaos)
{
    int code = chaos->verdict.code;
    check_print_doubts(&chaos->checks);

    if (chaos_rows_count(chaos, CHAOS_FAILED) > 0) {
        print_count_of_rows(chaos, "FAILED", CHAOS_FAILED);
    } else if (code == EXIT_NODE_DIED) {
        printf("FAILED: a node died by itself\n");
    } else if (code == EXIT_VIOLATED) {
        printf("FAILED: a check has failed\n");
    } else if (code == EXIT_INCONCLUSIVE) {
        print_inconclusive_situations(chaos);
    } else if (code == EXIT_DONE) {
        /* The verdict is the last line. */
        if (lacks_requests(chaos)) {
            print_how_to_test_log(chaos, "");
        }
        print_count_of_rows(chaos, "PASSED", CHAOS_OK);
    }
}
