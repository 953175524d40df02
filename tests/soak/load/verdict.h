/* SPDX-License-Identifier: MIT
 *
 * Prints the verdict on a history and its conflict, a line each.
 */
#ifndef LOAD_VERDICT_H
#define LOAD_VERDICT_H

#include <inttypes.h>
#include <stdio.h>

#include "history/history.h"

static inline void print_verdict(FILE *out, struct raft_history *history,
                                 const struct raft_history_report *report)
{
    static const char *const words[] = {
        [RAFT_HISTORY_LINEARIZABLE] = "linearizable",
        [RAFT_HISTORY_ILLEGAL] = "not linearizable",
        [RAFT_HISTORY_UNDECIDED] = "undecided: the search met its bound",
    };
    fprintf(out,
            "%s: %" PRIu32 " operations, %" PRIu32 " objects, %" PRIu32
            " of them in the given order",
            words[report->verdict], raft_history_count(history), report->objects,
            report->in_given_order);
    if (report->verdict == RAFT_HISTORY_LINEARIZABLE) {
        fputc('\n', out);
        return;
    }
    fprintf(out, "; object %" PRIu64 "\n", report->object);
    for (uint32_t i = 0; i < report->conflict_count && i < RAFT_HISTORY_CONFLICT_MAX; i++) {
        char text[200];
        raft_history_text(raft_history_at(history, report->conflict[i]), text, sizeof text);
        fprintf(out, "  %s\n", text);
    }
    if (report->conflict_count > RAFT_HISTORY_CONFLICT_MAX) {
        fprintf(out, "  and %" PRIu32 " more\n",
                report->conflict_count - (uint32_t)RAFT_HISTORY_CONFLICT_MAX);
    }
}

#endif
