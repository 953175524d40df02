/* SPDX-License-Identifier: MIT
 *
 * Derives the figures of a run (view/run_figures.h) from its timeline, and bounds what the timeline
 * may have missed. Only the time after a given event counts, also of an outage that began earlier.
 */
#ifndef RAFT_TIMELINE_RUN_METER_H
#define RAFT_TIMELINE_RUN_METER_H

#include "timeline/timeline.h"
#include "view/run_figures.h"

/* A "lapse" is a time in which a server's clients did not report, between two acknowledgements. */
struct raft_run_lapses {
    raft_time begin;     /* of the last lapse, or of the wait that it has interrupted */
    uint64_t longest_us; /* of those that hide a disturbance (view/writers.h) */
    uint64_t idle_us;    /* the longest of all, or the time before the first acknowledgement */
    raft_time bounded;   /* the last disturbance that such a lapse hides; 0 = none */
    raft_time unbounded; /* the last one that was missed outside a lapse; 0 = none */
};

/* The periods in which a server has refused a single write (shm/writes.h). */
struct raft_run_refusals {
    bool is_open;        /* no write was acknowledged since the last refusal */
    raft_time begin;     /* the acknowledgement before it */
    uint64_t longest_us; /* of those that have ended */
};

/* Before the first item it is all 0, except for `after` and raft_reading_begin(). */
struct raft_run_meter {
    struct raft_timeline timeline; /* the owner frees it */
    uint64_t after;                /* the seq from which on the figures count */
    struct raft_instant from;      /* the time of that event */
    size_t first_failover;         /* the first one in the timeline's list that ended after it */
    raft_time first_elected;       /* when the run got its first leader; 0 = it has had none */
    raft_time first_served;        /* when a leader first accepted writes; 0 = none has */
    struct raft_run_lapses lapses;
    struct raft_run_refusals refusals;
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
