/* SPDX-License-Identifier: MIT
 *
 * Each check is an entry of a ledger, whose verdict (ledger/judge.h) says whether the run passes.
 * If it does not, the worst check chooses the exit code.
 */
#include "chaos/verdict.h"

#include <stdlib.h>

#include "command/command.h"
#include "ledger/judge.h"

enum check_severity { HARMLESS, LACKS_EVIDENCE, IN_DOUBT, PROVEN };

static enum check_severity rank(const struct chaos_check_result *check)
{
    if (check->result == CHAOS_FAILED) {
        return PROVEN;
    }
    return check->result == CHAOS_INCONCLUSIVE ? IN_DOUBT : LACKS_EVIDENCE;
}

static enum raft_ledger_mark choose_mark(const struct chaos_check_result *check)
{
    switch (check->result) {
    case CHAOS_OK:
        return RAFT_LEDGER_PASSED;
    case CHAOS_NOT_TRIED:
        return check->is_required ? RAFT_LEDGER_UNKNOWN : RAFT_LEDGER_NOTE;
    case CHAOS_FAILED:
        return check->code == EXIT_NODE_DIED ? RAFT_LEDGER_CRASH : RAFT_LEDGER_VIOLATION;
    case CHAOS_OPEN:
    case CHAOS_INCONCLUSIVE:
        break;
    }
    return RAFT_LEDGER_UNKNOWN;
}

struct chaos_verdict chaos_verdict_decide(const struct chaos_check_result checks[CHAOS_CHECKS])
{
    struct chaos_verdict verdict = {.code = EXIT_DONE, .reason = CHAOS_CHECKS};
    struct raft_ledger ledger = {.count = 0};
    for (enum chaos_check i = 0; i < CHAOS_CHECKS; i++) {
        verdict.checks[i] = checks[i];
        raft_ledger_add(&ledger,
                        &(struct raft_ledger_line){.mark = choose_mark(&checks[i]), .number = i});
    }

    struct raft_ledger_verdict judged = raft_ledger_judge(&ledger, RAFT_LEDGER_AT_END);
    enum check_severity worst = HARMLESS;
    for (size_t i = 0; i < judged.count; i++) {
        enum chaos_check check = judged.findings[i].line->number;
        if (raft_ledger_is_problem(judged.findings[i].result) && rank(&checks[check]) > worst) {
            worst = rank(&checks[check]);
            verdict.reason = check;
            verdict.code = worst == LACKS_EVIDENCE ? EXIT_INCONCLUSIVE : checks[check].code;
        }
    }

    free(judged.findings);
    raft_ledger_finish(&ledger);
    return verdict;
}
