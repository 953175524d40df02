/* SPDX-License-Identifier: MIT
 *
 * Measures the time in which the nodes could run. A verdict about a time limit uses it, so that a
 * busy or suspended machine is not taken for a cluster that stands still.
 */
#ifndef RAFTCTL_CHAOS_STOPWATCH_H
#define RAFTCTL_CHAOS_STOPWATCH_H

#include "base/process.h"
#include "chaos/run.h"

enum { CHAOS_SAMPLE_MS_MAX = 1000 }; /* After a longer gap, the machine has stood still. */

/* Its arguments are counted_ms and real_ms, in seconds. */
#define CHAOS_TOO_BUSY                                                                             \
    "the machine was too busy: the nodes could run for %.1f of %.0f s (try again with less load)"

struct chaos_stopwatch {
    uint64_t real_ms;    /* since the start, at the last reading */
    uint64_t counted_ms; /* the part of it in which the nodes could run */
    uint64_t begin_ms;
    uint64_t sampled_ms;                             /* real_ms at the last sample */
    uint64_t blocked_ms;                             /* chaos->blocked_ms at that time */
    struct raft_process_times times[RAFT_NODES_MAX]; /* at that time, by slot */
};

void chaos_stopwatch_start(const struct chaos *chaos, struct chaos_stopwatch *watch);
/* Updates real_ms and counted_ms. Call it after each look at the cluster. */
void chaos_stopwatch_read(const struct chaos *chaos, struct chaos_stopwatch *watch);
/* Whether a wait for `ms` of counted time has taken so much real time that it should give up. */
bool chaos_stopwatch_is_starved(const struct chaos_stopwatch *watch, uint64_t ms);

#endif
