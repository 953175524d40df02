/* SPDX-License-Identifier: MIT
 *
 * Turns a ledger (ledger.h) into its verdict. It passes only if the ledger is complete, every entry
 * is closed, and an allowance excuses every problem.
 *
 * A "scope" is the part of the ledger between a BEGIN and an END with the same key, such as one of
 * the tests that share a cluster. ALLOW excuses all problems of its kind in its scope. If that has
 * no BEGIN, or the line has no key, it excuses them in the whole ledger.
 *
 * ALLOW_ONCE excuses the next problem of its kind that nothing else excuses. One incident may fail
 * several checks, so it excuses one violation of each check, from the first one to the next CHANGE.
 */
#ifndef RAFT_LEDGER_JUDGE_H
#define RAFT_LEDGER_JUDGE_H

#include "ledger/ledger.h"

/* An entry with its result. Those that have passed are left out. */
struct raft_ledger_finding {
    const struct raft_ledger_line *line; /* which has closed it, or else opened it */
    enum raft_ledger_mark result;        /* UNKNOWN if it is still open */
    bool is_allowed;
};

struct raft_ledger_verdict {
    /* The gravest result that is not allowed; PASSED if none fails. An incomplete ledger is at
     * least UNKNOWN. */
    enum raft_ledger_mark result;
    const struct raft_ledger_finding
        *cause; /* the first with that result; nullptr = there is none */
    size_t count;
    size_t room;
    struct raft_ledger_finding *findings; /* in their order; they point into the ledger */
};

enum raft_ledger_moment {
    RAFT_LEDGER_SO_FAR, /* The work goes on, so open entries are left out. */
    RAFT_LEDGER_AT_END
};

/* The caller frees the findings. */
struct raft_ledger_verdict raft_ledger_judge(const struct raft_ledger *ledger,
                                             enum raft_ledger_moment moment);

/* Returns the line at which the scope of an END or an ALLOW has begun, or else the first one. */
const struct raft_ledger_line *raft_ledger_find_begin(const struct raft_ledger *ledger,
                                                      const struct raft_ledger_line *line);

/* Returns whether a result fails a test unless it is allowed. */
static inline bool raft_ledger_is_problem(enum raft_ledger_mark result)
{
    return result >= RAFT_LEDGER_UNUSED && result <= RAFT_LEDGER_VIOLATION;
}

#endif
