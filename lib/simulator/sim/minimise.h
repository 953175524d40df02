/* SPDX-License-Identifier: MIT
 *
 * The minimiser: makes the recording of a failing trial smaller while the same checker still fails.
 *
 * It edits choices, not the world. A track is the recorded choices of one stream (choices.h). First
 * it sets whole tracks to 0, the simplest choice, then shorter and shorter spans of them. Then it
 * cuts out spans of the tracks of faults and clients, and at last lowers single choices. After each
 * success the recording holds what the run really used.
 *
 * Smaller means: fewer choices that are not 0, fewer lines of trace, and fewer steps. Fewer choices
 * alone may give a longer run.
 */
#ifndef RAFT_SIM_MINIMISE_H
#define RAFT_SIM_MINIMISE_H

#include "sim/trial.h"

/* The topics in the trace of a minimised run. */
enum { RAFT_SIM_MINIMISE_TOPICS = 0xff & ~RAFT_SIM_SUBSTATES };

struct raft_sim_minimise {
    struct raft_sim_trial trial; /* what failed; replay and record are ignored */
    char checker[40];            /* that must still fail */
    uint64_t runs_max;           /* limit on the number of trials */
    /* Returns true if a candidate still fails. nullptr: the minimiser runs the trial. */
    bool (*fails)(void *context, const struct raft_sim_recording *recording);
    void *context;
    /* Results. */
    uint64_t runs;
    uint64_t answers_before; /* choices that are not 0, before and after */
    uint64_t answers_after;
};

/* Makes recording smaller in place. */
void raft_sim_minimise_run(struct raft_sim_minimise *minimise,
                           struct raft_sim_recording *recording);

#endif
