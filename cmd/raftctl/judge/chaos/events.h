/* SPDX-License-Identifier: MIT
 *
 * Reads what has happened during a run of `chaos`. The rings of the status table keep only the
 * newest events, so it reads the record of the cluster.
 */
#ifndef RAFTCTL_CHAOS_EVENTS_H
#define RAFTCTL_CHAOS_EVENTS_H

#include "archive/archive.h"
#include "chaos/run.h"

/* Opens the events after this one. The caller closes the result with raft_archive_close(). */
struct raft_archive *chaos_record_open(const struct chaos *chaos, uint64_t seq);
/* Returns false after the last event. Skips gaps: chaos_record_coverage() warns of them. */
bool chaos_record_next(struct raft_archive *record, struct raft_shm_event *event);

/* Counts the faults of the user in chaos->made and chaos->stops, if the run makes none itself. One
 * before the first acknowledged write only sets chaos->has_early_fault. */
void chaos_record_user_faults(struct chaos *chaos);

/* Notes the counts that the nodes have before the run. */
void chaos_record_begin(struct chaos *chaos);
struct coverage chaos_record_coverage(const struct chaos *chaos);

/* Sets chaos->overlap, if the cluster is an application. */
void chaos_record_overlap(struct chaos *chaos);

/* Takes the faults that met no traffic or disk call out of the counts. Call it once, at the end. */
void chaos_record_omit_idle_faults(struct chaos *chaos);

/* Returns whether this is a passive run with clients, whose first write was acknowledged only after
 * the user's last fault or restart had begun. */
bool chaos_record_has_missed_fault(const struct chaos *chaos);

/* Returns the raft_clock_ms() of the first acknowledged write; 0 = there was none. */
uint64_t chaos_first_acked_ms(const struct chaos *chaos);

#endif
