/* SPDX-License-Identifier: MIT
 *
 * A bound on `outage` or `failovers` is open while it holds, but what is happening now may still
 * break it: a failover is counted only at its election, and an outage grows until it ends. `wait`
 * and `assert` do not accept an open bound.
 */
#ifndef RAFTCTL_OPEN_BOUND_H
#define RAFTCTL_OPEN_BOUND_H

#include "state/metering.h"
#include "view/idle_faults.h"

struct open_bound {
    struct call *call;
    struct raft_condition *condition; /* borrowed; open_bound_find() updates its figures */
    bool is_kept; /* the condition's value while the bound holds: false for that of --or-fail */
    struct metering metering;
    struct raft_idle_faults idle;
    raft_index first_last; /* the end of the leader's log at the first look */
    uint64_t settle_end_ms;
    bool is_settling; /* the last look's doubt may end by itself in a moment */
};

/* Takes the first look. Call it again whenever the bound has begun to hold anew. */
void open_bound_begin(struct open_bound *bound);

/* Returns why the bound is open in the call's present view, or nullptr. */
const char *open_bound_find(struct open_bound *bound);

/* Warns if a closed bound on `outage` proves nothing, because no write has met a disk fault. */
void open_bound_warn_of_idle_disk(const struct open_bound *bound);

void open_bound_finish(struct open_bound *bound);

#endif
