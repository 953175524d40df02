/* SPDX-License-Identifier: MIT
 *
 * Makes the recording of a real run: from its record, and from the messages in its status table.
 */
#ifndef RAFT_RECORDING_TABLE_H
#define RAFT_RECORDING_TABLE_H

#include "archive/archive.h"
#include "recording/recording.h"
#include "timeline/flows.h"
#include "view/checks.h"

struct raft_recording_table {
    struct raft_recording *recording; /* owned */
    const struct raft_shm *shm;       /* nullptr = the run has ended */
    struct raft_archive *archive;     /* owned */
    bool is_in_gap;                   /* events are left out until the next state */
    raft_time resumed;                /* cluster time of the state after the last gap; 0 = none */
    size_t events_count;
    size_t events_room;
    struct raft_shm_event *events; /* not yet in the recording */
    struct raft_flows_reader messages;
    const struct raft_view_checks *checks; /* whose failures become steps; nullptr = none */
    struct raft_moments *moments;          /* that are collected on the way; nullptr = none */
    bool has_step[RAFT_LIVE_COUNT];        /* the failure of this check is recorded */
};

/* Begins with the oldest events and messages. */
void raft_recording_table_begin(struct raft_recording_table *table,
                                const struct raft_archive_source *source,
                                const struct raft_view *view);

/* Records the new events and messages. `view` is the newest state of the run. With is_last, also
 * records the newest ones, whose order is not yet certain, and ends the recording. */
void raft_recording_table_read(struct raft_recording_table *table, const struct raft_view *view,
                               bool is_last);

void raft_recording_table_free(struct raft_recording_table *table);

/* The rest is for table.c. */

/* beginning.c */
/* Is there a change of the members that is not in the recording yet? */
bool raft_recording_has_pending_config(const struct raft_recording_table *table);
/* Do our own nodes still load their members? Until then the view assumes that all nodes vote. */
bool raft_recording_awaits_members(const struct raft_view *view);
/* Sets the members before the pending events. `view` is the state after them. */
void raft_recording_first_members(struct raft_recording_table *table, const struct raft_view *view);

/* masks.c */
void raft_recording_update_masks(struct raft_recording_table *table, const struct raft_view *view);

/* failures.c: records the failures that are due at this moment. */
struct raft_recording_moment {
    raft_time time;                     /* of the cluster */
    uint64_t real;                      /* by raft_shm_wall() */
    const struct raft_shm_event *event; /* that is recorded next; or nullptr */
};
void raft_recording_failures(struct raft_recording_table *table, struct raft_recording_moment at);

#endif
