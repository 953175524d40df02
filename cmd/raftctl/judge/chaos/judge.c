/* SPDX-License-Identifier: MIT
 *
 * Each check is judged independently of the others, so that no finding can hide another.
 */
#include "chaos/judge.h"

#include "chaos/clients/lost_writes.h"
#include "chaos/planned/rows.h"
#include "command/judging.h"
#include "verdict/verdict.h"

static enum raft_ledger_mark doubt_if(bool is_in_doubt)
{
    return is_in_doubt ? RAFT_LEDGER_UNKNOWN : RAFT_LEDGER_PASSED;
}

static enum raft_ledger_mark judge_safety(const struct chaos *chaos, int code)
{
    if (code == EXIT_VIOLATED) {
        return RAFT_LEDGER_VIOLATION;
    }
    if (check_worst(&chaos->checks) == RAFT_LIVE_UNKNOWN || check_has_doubt(&chaos->checks)) {
        return RAFT_LEDGER_UNKNOWN;
    }
    return check_worst(&chaos->checks) == RAFT_LIVE_UNCHECKED ? RAFT_LEDGER_NOTE
                                                              : RAFT_LEDGER_PASSED;
}

static enum raft_ledger_mark judge_processes(const struct chaos *chaos, int code)
{
    if (code == EXIT_NODE_DIED) {
        return RAFT_LEDGER_CRASH;
    }
    return doubt_if(chaos->period.ledger.is_incomplete);
}

static enum raft_ledger_mark judge_commands(int code)
{
    bool is_finding = code == EXIT_VIOLATED || code == EXIT_NODE_DIED || code == EXIT_NOT_LIVE ||
                      code == EXIT_INCONCLUSIVE;
    return code == EXIT_DONE || is_finding ? RAFT_LEDGER_PASSED : RAFT_LEDGER_FAILED;
}

static enum raft_ledger_mark judge_recovery(const struct chaos *chaos, int code)
{
    if (code == EXIT_NOT_LIVE) {
        return RAFT_LEDGER_FAILED;
    }
    if (code == EXIT_INCONCLUSIVE) {
        return RAFT_LEDGER_UNKNOWN;
    }

    if (chaos->ends_early && !chaos->has_recovered) {
        return RAFT_LEDGER_NOTE;
    }

    bool is_skipped = chaos->plays_only_situations || chaos_rows_count(chaos, CHAOS_FAILED) > 0;
    return code != EXIT_DONE || is_skipped ? RAFT_LEDGER_NOTE : RAFT_LEDGER_PASSED;
}

static enum raft_ledger_mark judge_read_back(const struct chaos *chaos)
{
    struct chaos_doubt doubt;
    if (chaos_writes_find_doubt(chaos, &chaos->acked, &doubt)) {
        return RAFT_LEDGER_UNKNOWN;
    }
    return chaos->acked.kept > 0 ? RAFT_LEDGER_PASSED : RAFT_LEDGER_NOTE;
}

/* A situation that finds a broken rule or a dead node also fails an earlier check. */
static enum raft_ledger_mark judge_situations(const struct chaos *chaos)
{
    if (chaos_rows_count(chaos, CHAOS_FAILED) > 0) {
        return RAFT_LEDGER_FAILED;
    }
    if (chaos_rows_count(chaos, CHAOS_INCONCLUSIVE) > 0) {
        return RAFT_LEDGER_UNKNOWN;
    }
    if (chaos_rows_count(chaos, CHAOS_OK) > 0) {
        return RAFT_LEDGER_PASSED;
    }
    return chaos->plays_only_situations ? RAFT_LEDGER_UNKNOWN : RAFT_LEDGER_NOTE;
}

static enum raft_ledger_mark judge_faults(const struct chaos *chaos)
{
    if (chaos_count_faults(chaos) > 0 || chaos->had_faults) {
        return RAFT_LEDGER_PASSED;
    }

    /* A correct node may be idle during each fault of a short run. */
    if (chaos->idle > 0) {
        return RAFT_LEDGER_NOTE;
    }

    bool is_due = chaos->ends_early && !chaos_is_passive(chaos) && !chaos_awaits_restore(chaos);
    return is_due ? RAFT_LEDGER_UNKNOWN : RAFT_LEDGER_NOTE;
}

static enum raft_ledger_mark judge_responses(const struct chaos *chaos)
{
    const uint64_t *answered = chaos->answered;
    uint64_t count =
        answered[RAFT_HISTORY_GET] + answered[RAFT_HISTORY_PUT] + answered[RAFT_HISTORY_CAS];
    if (count >= CHAOS_ANSWERS_ENOUGH || chaos->had_responses) {
        return RAFT_LEDGER_PASSED;
    }
    if (chaos->plays_only_situations) {
        return RAFT_LEDGER_NOTE;
    }

    /* If no rule of Raft can be checked on a server, its responses are the only evidence. An
     * application that takes no requests is judged by its roles. */
    bool is_only_evidence = chaos_runs_servers(chaos) &&
                            check_worst(&chaos->checks) == RAFT_LIVE_UNCHECKED &&
                            (chaos_has_votes(chaos) || chaos->clients != nullptr);
    return is_only_evidence ? RAFT_LEDGER_UNKNOWN : RAFT_LEDGER_NOTE;
}

static void decide(struct chaos *chaos, int code, int signal, struct chaos_verdict *verdict)
{
    struct period *period = &chaos->period;
    size_t first = period->ledger.count;
    for (enum chaos_check i = 0; i < CHAOS_CHECKS; i++) {
        uint32_t failure_code = i == CHAOS_CHECK_COMMANDS ? (uint32_t)code : EXIT_NOT_LIVE;
        raft_ledger_add(&period->ledger,
                        &(struct raft_ledger_line){verdict->checks[i], .number = failure_code});
    }

    const struct raft_ledger_verdict *judged = period_judge(period, RAFT_LEDGER_AT_END);
    verdict->code = judging_exit_code(judged);
    verdict->reason = CHAOS_CHECKS;
    for (enum chaos_check i = 0; i < CHAOS_CHECKS && judged->cause != nullptr; i++) {
        if (judged->cause->line == &period->ledger.lines[first + i]) {
            verdict->reason = i;
        }
    }

    if (verdict->reason == CHAOS_CHECK_COMPLETION) {
        verdict->code = EXIT_SIGNAL + signal;
    }

    /* A node may have crashed since the last look. */
    if (verdict->code == EXIT_NODE_DIED) {
        period_print(period, chaos->call);
    }
}

struct chaos_verdict chaos_judge_run(struct chaos *chaos, int code, int signal)
{
    struct chaos_verdict verdict = {
        .checks = {[CHAOS_CHECK_SAFETY] = judge_safety(chaos, code),
                   [CHAOS_CHECK_PROCESSES] = judge_processes(chaos, code),
                   [CHAOS_CHECK_COMMANDS] = judge_commands(code),
                   [CHAOS_CHECK_RECOVERY] = judge_recovery(chaos, code),
                   [CHAOS_CHECK_BALANCE] = doubt_if(chaos->has_surplus),
                   [CHAOS_CHECK_COMPLETION] = doubt_if(signal != 0),
                   [CHAOS_CHECK_READ_BACK] = judge_read_back(chaos),
                   [CHAOS_CHECK_VALUES] = doubt_if(chaos->doubted.node != 0),
                   [CHAOS_CHECK_SITUATIONS] = judge_situations(chaos),
                   [CHAOS_CHECK_FAULTS] = judge_faults(chaos),
                   [CHAOS_CHECK_COVERAGE] = doubt_if(chaos->has_missed_fault),
                   [CHAOS_CHECK_RESPONSES] = judge_responses(chaos)}};
    decide(chaos, code, signal, &verdict);
    return verdict;
}

bool chaos_has_violation_after_edit(const struct chaos *chaos)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (chaos->checks.verdicts[check].is_after_file_edit) {
            return true;
        }
    }
    return false;
}

/* The review of the test reports such a violation, so that `allow violation` excuses it. */
static bool lacks_only_safety(const struct chaos *chaos)
{
    for (enum chaos_check i = CHAOS_CHECK_SAFETY + 1; i < CHAOS_CHECKS; i++) {
        if (raft_ledger_is_problem(chaos->verdict.checks[i])) {
            return false;
        }
    }
    return chaos_has_violation_after_edit(chaos);
}

/* Returns whether the test will fail if it ignores the exit code. */
static bool is_exit_code_watched(const struct chaos *chaos)
{
    /* Nobody collects the exit code of a run that has outlasted its test. */
    if (read_request_find(&chaos->listener) == READ_REQUEST_TEST_END) {
        return false;
    }

    /* The libraries for bats and pytest, which set a scope, report the jobs that a test has not
     * collected. `raftctl test` cannot know them. */
    return verdict_has_scope();
}

void chaos_judge_tell_test(const struct chaos *chaos)
{
    int code = chaos->verdict.code;
    if (code > EXIT_SIGNAL) {
        judging_close(RAFT_LEDGER_UNKNOWN, "it was stopped before its verdict");
        return;
    }

    /* Test runners hide the output of a test that passes. */
    if (code == EXIT_DONE && chaos->has_early_fault) {
        judging_close(RAFT_LEDGER_NOTE, "note: " CHAOS_EARLY_FAULT "; " CHAOS_LATE_ADVICE);
    }

    if (code == EXIT_DONE || is_exit_code_watched(chaos)) {
        return;
    }

    if (code == EXIT_VIOLATED) {
        judging_close(RAFT_LEDGER_VIOLATION, "a check has failed");
    } else if (lacks_only_safety(chaos)) {
        judging_close(RAFT_LEDGER_NOTE, "a rule was broken after an edit");
    } else if (chaos->verdict.reason == CHAOS_CHECK_FAULTS) {
        judging_close(RAFT_LEDGER_UNKNOWN, "the test ended before its first fault");
    } else if (chaos->verdict.reason == CHAOS_CHECK_COVERAGE) {
        judging_close(RAFT_LEDGER_UNKNOWN, CHAOS_LATE_WRITES "; " CHAOS_LATE_ADVICE);
    } else if (chaos->acked.unread > 0) {
        judging_close(RAFT_LEDGER_UNKNOWN, "its acknowledged writes could not be read back");
    } else {
        char reason[64];
        raft_text_format(reason, sizeof reason, "it has not passed (exit code %d)", code);
        judging_close(RAFT_LEDGER_UNKNOWN, reason);
    }
}
