/* SPDX-License-Identifier: MIT
 *
 * Plays the seeds of a search on all cores.
 */
#ifndef RAFT_SEARCH_WORKERS_H
#define RAFT_SEARCH_WORKERS_H

#include <sched.h>

#include "search/play.h"
#include "search/tally.h"

struct raft_search_job {
    uint64_t first; /* seed */
    uint64_t count;
    /* If it is above 0, the search ends after this time, or at the first finding unless it keeps
     * going. */
    double seconds;
    double grace_seconds; /* how much longer the first seed may play; 0 = the default */
    cpu_set_t cores;
    struct raft_search_listener listener;
};

/* Pins this process and its later children to one core: switching between them is faster there. */
void raft_search_pin(size_t core);

/* Adds the runs to the tally. After SIGINT it returns with raft_guest_is_interrupted set. */
void raft_search_play_seeds(struct raft_search_subject *subject, const struct raft_hunt_plan *plan,
                            const struct raft_search_job *job, struct raft_search_tally *tally);

#endif
