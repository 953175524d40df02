/* SPDX-License-Identifier: MIT
 *
 * Enters a run in its ledger, and also in that of the test that owns its home (ledger/ledger.h).
 *
 * The run's checks and each process of a node have an entry. The supervisor judges each event as it
 * happens, so a verdict depends neither on the events that the archive keeps nor on the cluster's
 * files, which a test may delete.
 */
#ifndef RAFT_SUPERVISOR_AUDIT_H
#define RAFT_SUPERVISOR_AUDIT_H

#include "supervisor/supervisor_state.h"

/* The keys of two entries, for a cluster's name and raft_shm_run(). A command closes the second one
 * with its last comparison of the servers' data, or else the end of the run notes that none came.
 */
#define RAFT_AUDIT_CHECKS_KEY "run:%s:%" PRIu64 ":checks"
#define RAFT_AUDIT_DATA_KEY   "run:%s:%" PRIu64 ":data"

/* Opens the entry of the checks. Call it before any node is adopted or started. */
void raft_audit_begin(struct raft_supervisor *supervisor);

/* Opens the entry of a process that is about to start, and passes the past on to it (past.h). */
void raft_audit_start(struct raft_supervisor *supervisor, const struct raft_child *child);

/* Closes it with the event of its end, and the text of that. */
void raft_audit_exit(struct raft_supervisor *supervisor, const struct raft_child *child,
                     const struct raft_shm_event *event, const char *text);

/* Enters a crash that has not ended a node: that of one of its other processes, or of a client. */
void raft_audit_crash(struct raft_supervisor *supervisor, const char *who, const char *text);

/* Opens an entry for a warning that waits for a command (missed_clients.h). The second function
 * closes all of them, because a command has taken the warnings. */
void raft_audit_hold_warning(struct raft_supervisor *supervisor, const char *text);
void raft_audit_release_warnings(struct raft_supervisor *supervisor);

/* Judges the new events. */
void raft_audit_follow(struct raft_supervisor *supervisor);

/* Also compares the present states of the nodes. */
void raft_audit_inspect(struct raft_supervisor *supervisor);

/* Does that for the last time, and closes the entry of the checks. */
void raft_audit_end(struct raft_supervisor *supervisor);

#endif
