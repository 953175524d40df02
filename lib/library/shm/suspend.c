/* SPDX-License-Identifier: MIT */
/* Measures how long the machine has slept. event.c writes the report. */
#include "shm/suspend.h"

#include "base/clock.h"
#include "base/duration.h"
#include "base/text.h"
#include "base/units.h"
#include "shm/gate.h"
#include "shm/layout.h"

enum { TRIES = 5, SHORTEST_NS = 10 * NS_PER_MS };

/* The process may be preempted between the two reads, so each order gives one bound. The numbers
 * wrap in a time namespace whose monotonic clock is ahead. */
static uint64_t measure_least(void)
{
    uint64_t boot = raft_shm_boottime();
    return boot - raft_clock_ns();
}

/* The result is never 0. */
static uint64_t measure_most(void)
{
    uint64_t best = 0;
    for (int i = 0; i < TRIES; i++) {
        uint64_t monotonic = raft_clock_ns();
        uint64_t most = raft_shm_boottime() - monotonic;
        if (i == 0 || (int64_t)(most - best) < 0) {
            best = most;
        }
    }
    return best | 1;
}

void raft_shm_watch_suspends(struct raft_shm *shm)
{
    atomic_store(&shm->table->header.asleep, measure_most());
}

bool raft_shm_find_suspend(const struct raft_shm *shm, struct raft_shm_event *event,
                           uint64_t *asleep)
{
    uint64_t reported = atomic_load(&shm->table->header.asleep);
    if (reported == 0 || (int64_t)(measure_least() - reported) < SHORTEST_NS) {
        return false;
    }

    *asleep = measure_most();
    uint64_t ns = *asleep - reported;
    *event = (struct raft_shm_event){.type = RAFT_SHM_EVENT_CLUSTER,
                                     .suspend = {.id = reported, .real_us = ns / NS_PER_US},
                                     .data.change = RAFT_SHM_CHANGE_SUSPENDED};
    raft_text_format(event->text, sizeof event->text, "the machine was suspended for %s",
                     raft_duration_show(ns / NS_PER_US, RAFT_DURATION_ROUNDED).text);

    if (!raft_shm_is_frozen(shm)) {
        struct raft_shm_clock clock;
        raft_shm_clock_read(shm, &clock);
        event->suspend.cluster_us =
            raft_shm_clock_at(&clock, clock.base_real + ns) - clock.base_virtual;
    }
    return true;
}
