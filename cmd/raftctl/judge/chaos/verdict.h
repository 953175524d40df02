/* SPDX-License-Identifier: MIT
 *
 * The checks of a run of `chaos`, and their results. judge.h finds them, and summary.h explains
 * them.
 */
#ifndef RAFTCTL_CHAOS_VERDICT_H
#define RAFTCTL_CHAOS_VERDICT_H

#include "ledger/ledger.h"

/* What a run checks. Of two checks with the same result, the earlier one decides. */
enum chaos_check {
    CHAOS_CHECK_SAFETY,     /* no rule of Raft is broken, no response is wrong, no write is lost */
    CHAOS_CHECK_PROCESSES,  /* no node dies unexpectedly */
    CHAOS_CHECK_COMMANDS,   /* the commands of the run succeed */
    CHAOS_CHECK_RECOVERY,   /* the healed cluster works, and its nodes catch up */
    CHAOS_CHECK_BALANCE,    /* a bank has only the credits of this run */
    CHAOS_CHECK_COMPLETION, /* no signal ends the run before its verdict */
    CHAOS_CHECK_READ_BACK,  /* the acknowledged writes can be read at the end */
    CHAOS_CHECK_VALUES,     /* reads return only text that a client wrote */
    CHAOS_CHECK_SITUATIONS, /* the planned ones */
    CHAOS_CHECK_FAULTS,     /* a run that ends early has made a fault, unless it is passive */
    CHAOS_CHECK_COVERAGE,   /* a passive run has written before the user's last fault */
    CHAOS_CHECK_RESPONSES,  /* enough requests are answered to check the responses */
    CHAOS_CHECKS
};

struct chaos_verdict {
    enum raft_ledger_mark checks[CHAOS_CHECKS]; /* NOTE = not tried, which fails nothing */
    int code;
    enum chaos_check reason; /* the check that decided; CHAOS_CHECKS for a pass */
};

#endif
