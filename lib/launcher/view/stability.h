/* SPDX-License-Identifier: MIT
 *
 * Since when the leader has been stable, for the condition `stable`.
 *
 * A leader is stable while it runs and is not cut off from a majority. Events tell when that began,
 * also before the first view. Without such an event the time counts from the first view that shows
 * this leader.
 */
#ifndef RAFT_VIEW_STABILITY_H
#define RAFT_VIEW_STABILITY_H

#include "view/reading.h"

/* A time in which one node has led without a break. */
struct raft_tenure {
    raft_id id; /* 0 = none */
    raft_term term;
    raft_time since;   /* cluster time */
    bool may_be_older; /* its beginning was not seen, so it may have led before `since` */
};

/* It is all 0 before the first event. */
struct raft_stability {
    struct raft_tenure reported; /* the last one that events have shown */
    bool is_reported_cut_off;    /* after the last event */
    struct raft_tenure present;  /* at the last view */
    bool has_view;
    raft_time fault_at; /* cluster time of the latest fault; 0 = none was seen */
};

/* Call it after the reading has got the event. */
void raft_stability_event(struct raft_stability *stability, const struct raft_reading *reading,
                          const struct raft_shm_event *event);

/* Updates `present`. */
void raft_stability_view(struct raft_stability *stability, const struct raft_view *view);

#endif
