/* SPDX-License-Identifier: MIT
 *
 * Ranks the results of the checks, and lets the worst one decide.
 */
#include "chaos/verdict.h"

#include "command/command.h"

enum check_severity { HARMLESS, LACKS_EVIDENCE, IN_DOUBT, PROVEN };

static enum check_severity rank(const struct chaos_check_result *check)
{
    switch (check->result) {
    case CHAOS_FAILED:
        return PROVEN;
    case CHAOS_INCONCLUSIVE:
        return IN_DOUBT;
    case CHAOS_OPEN:
    case CHAOS_NOT_TRIED:
        return check->is_required ? LACKS_EVIDENCE : HARMLESS;
    case CHAOS_OK:
        break;
    }
    return HARMLESS;
}

struct chaos_verdict chaos_verdict_decide(const struct chaos_check_result checks[CHAOS_CHECKS])
{
    struct chaos_verdict verdict = {.code = EXIT_DONE, .reason = CHAOS_CHECKS};
    enum check_severity worst = HARMLESS;

    for (enum chaos_check i = 0; i < CHAOS_CHECKS; i++) {
        verdict.checks[i] = checks[i];
        if (rank(&checks[i]) > worst) {
            worst = rank(&checks[i]);
            verdict.reason = i;
            verdict.code = worst == LACKS_EVIDENCE ? EXIT_INCONCLUSIVE : checks[i].code;
        }
    }
    return verdict;
}
