/* SPDX-License-Identifier: MIT
 *
 * Derives the figures of a run (view/run_figures.h) from its timeline, and bounds what the timeline
 * may have missed. Only the time after a given event counts, also of an outage that began earlier.
 */
#ifndef RAFT_TIMELINE_RUN_METER_H
#define RAFT_TIMELINE_RUN_METER_H

#include "timeline/timeline.h"
#include "view/run_figures.h"

/* Before the first item it is all 0, except for `after` and raft_reading_begin(). */
struct raft_run_meter {
    struct raft_timeline timeline; /* the owner frees it */
    uint64_t after;                /* the seq from which on the figures count */
    struct raft_instant from;      /* the time of that event */
    size_t first_failover;         /* the first one in the timeline's list that ended after it */
    raft_time first_elected;       /* when the run got its first leader; 0 = it has had none */
    raft_time first_served;        /* when a leader first accepted writes; 0 = none has */
};

void raft_run_meter_item(struct raft_run_meter *meter, const struct raft_archive_item *item);

/* Returns the figures up to the time of the view. */
struct raft_run_figures raft_run_meter_read(const struct raft_run_meter *meter,
                                            const struct raft_view *view);

/* Returns how much of an outage of the timeline counts. */
uint64_t raft_run_meter_outage_us(const struct raft_run_meter *meter,
                                  const struct raft_outage *outage);

/* Returns whether a failover of the timeline counts. A planned handover does not. */
bool raft_run_meter_counts(const struct raft_run_meter *meter,
                           const struct raft_failover *failover);

#endif
