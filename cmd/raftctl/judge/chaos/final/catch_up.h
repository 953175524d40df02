/* SPDX-License-Identifier: MIT
 *
 * Checks that each node catches up with the leader: after the repair of a planned situation, and at
 * the end of a run. Clients need only a majority, so their answers do not show a node that stays
 * behind.
 *
 * The "position" of a node is the last entry that it has applied, if the leader shows that, else
 * its commit index. Each node must reach the position that the leader had when the check began. A
 * node is stuck if it is seen to be behind, and makes no progress for chaos_patience_ms().
 */
#ifndef RAFTCTL_CHAOS_FINAL_CATCH_UP_H
#define RAFTCTL_CHAOS_FINAL_CATCH_UP_H

#include "chaos/stopwatch.h"

enum chaos_measure { CHAOS_BY_REPORT, CHAOS_BY_APPLIED, CHAOS_BY_COMMIT, CHAOS_MEASURES };

struct chaos_progress {
    bool has_arrived;
    bool is_known; /* its position, at the last look */
    bool refuses;  /* the last append of its leader */
    raft_index position;
    raft_index next; /* the lowest that the present leader has tried; 0 = none is shown */
    /* When it last made progress or was not seen to be behind, by both times of the stopwatch. */
    uint64_t moved_real_ms;
    uint64_t moved_counted_ms;
};

struct chaos_catch_up {
    bool has_writes;     /* the caller sets it when the leader commits new entries */
    uint64_t unknown_ms; /* how long to wait for a position that is not known */
    raft_id stuck;       /* result; 0 = none */
    raft_id slow;        /* result: a node that was still catching up at the end; 0 = none */
    struct chaos_stopwatch watch;
    enum chaos_measure measure;
    raft_id leader; /* that had the goal; 0 = no goal is known yet */
    raft_index goal;
    raft_id repairer;                            /* the leader at the last look */
    struct chaos_progress nodes[RAFT_NODES_MAX]; /* by slot */
};

struct chaos_standstill {
    bool is_proof;    /* that the cluster is wrong */
    char seen[200];   /* "its commit index has stayed at 8 for 60 s, and .." */
    char advice[200]; /* where to look for the cause, or how to get a proof */
};

void chaos_catch_up_begin(const struct chaos *chaos, struct chaos_catch_up *check);
/* Call it after each look at the cluster. Returns true when the check has its results. */
bool chaos_catch_up_update(const struct chaos *chaos, struct chaos_catch_up *check);
/* For a check that has found a stuck node. */
struct chaos_standstill chaos_catch_up_judge(const struct chaos *chaos,
                                             const struct chaos_catch_up *check);

/* The whole check, at the end of a run with clients. Call it after chaos_demand_work(). Returns an
 * exit code, and sets chaos->behind and chaos->unproven. */
int chaos_await_progress(struct chaos *chaos);

#endif
