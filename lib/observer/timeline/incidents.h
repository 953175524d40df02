/* SPDX-License-Identifier: MIT
 *
 * Merges the failovers and the outages of a run into one list, for `timeline` and the report.
 *
 * An incident is a failover, an outage, or both. An outage that spans several failovers is listed
 * with the first of them. Nothing is measured here: view/succession.h and view/outages.h do that.
 */
#ifndef RAFT_TIMELINE_INCIDENTS_H
#define RAFT_TIMELINE_INCIDENTS_H

#include "timeline/timeline.h"

struct raft_incident {
    const struct raft_failover *failover; /* nullptr = no leader was elected */
    const struct raft_outage *outage;     /* nullptr = there was none */
    bool is_continuation;                 /* the previous incident has the same outage */
};

/* How much is known about the outages of a timeline. */
enum raft_incidents_coverage {
    RAFT_INCIDENTS_COMPLETE,
    RAFT_INCIDENTS_CONNECTED,    /* nothing is measured in a connected cluster */
    RAFT_INCIDENTS_NEVER_READY,  /* no leader was seen to accept writes */
    RAFT_INCIDENTS_EARLY_LOSS,   /* the first leader was lost before it accepted writes */
    RAFT_INCIDENTS_UNSEEN_WAITS, /* a leader did not report whether writes wait */
    RAFT_INCIDENTS_UNWATCHED,    /* the same, and clients have seen only a part of the run */
    RAFT_INCIDENTS_MISSING_EVENTS
};

/* It borrows from the timeline, and must not be copied, because `list` points into `outages`. */
struct raft_incidents {
    size_t count;
    struct raft_incident *list; /* the oldest first; owned */
    struct raft_outage_list outages;
    struct raft_outage_summary outage_summary;
    struct raft_failover_summary failover_summary;
    enum raft_incidents_coverage coverage;
};

/* Lists the incidents from timeline->begin on, and those of the omitted time before it. `view` is
 * as for raft_timeline_outages(). */
void raft_incidents_init(struct raft_incidents *incidents, const struct raft_timeline *timeline,
                         const struct raft_view *view);
void raft_incidents_finish(struct raft_incidents *incidents);

/* Returns the longest outage; nullptr = there is none. */
const struct raft_outage *raft_incidents_longest(const struct raft_incidents *incidents);

/* Returns the outage that begins with this incident; nullptr = none does. */
const struct raft_outage *raft_incident_own_outage(const struct raft_incident *incident);

/* These are times of the timeline. The beginning is 0 if its events are missing. */
uint64_t raft_incident_begin(const struct raft_incident *incident);
uint64_t raft_incident_end(const struct raft_incident *incident);

/* Writes the cause, and the ending of an outage that no leader has ended. */
void raft_incident_describe(const struct raft_incident *incident, char text[RAFT_OUTAGE_TEXT]);

#endif
