/* SPDX-License-Identifier: MIT
 *
 * Enters a run in the ledger of the test that owns its home (ledger/ledger.h). Outside a test,
 * these functions do nothing.
 *
 * The run's checks and each process of a node have an entry. The supervisor judges each event as it
 * happens, so a verdict depends neither on the events that the archive keeps nor on the cluster's
 * files, which a test may delete.
 */
#ifndef RAFT_SUPERVISOR_AUDIT_H
#define RAFT_SUPERVISOR_AUDIT_H

#include "supervisor/supervisor_state.h"

/* The key of a line that keeps the cluster with this name out of the ledger, because the command
 * that creates it judges it. */
#define RAFT_AUDIT_EXEMPT_KEY "exempt:%s"

/* Opens the entry of the checks. Call it before any node is adopted or started. */
void raft_audit_begin(struct raft_supervisor *supervisor);

/* Opens the entry of a process that is about to start. */
void raft_audit_start(struct raft_supervisor *supervisor, const struct raft_child *child);

/* Closes it with the event of its end, and the text of that. */
void raft_audit_exit(struct raft_supervisor *supervisor, const struct raft_child *child,
                     const struct raft_shm_event *event, const char *text);

/* Judges the new events. */
void raft_audit_follow(struct raft_supervisor *supervisor);

/* Also compares the present states of the nodes. Returns whether the ledger is up to date, which is
 * false if this run should be in it but is not. */
bool raft_audit_inspect(struct raft_supervisor *supervisor);

/* Does that for the last time, and closes the entry of the checks. */
void raft_audit_end(struct raft_supervisor *supervisor);

#endif
