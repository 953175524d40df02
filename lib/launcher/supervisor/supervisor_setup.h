/* SPDX-License-Identifier: MIT
 *
 * The start and the end of a supervisor: its lock, the run directory, the status table, the
 * control socket, and the nodes of a former supervisor that was killed.
 */
#ifndef RAFT_SUPERVISOR_SETUP_H
#define RAFT_SUPERVISOR_SETUP_H

#include "supervisor/supervisor_state.h"

/* Takes the lock, then everything that it protects. RAFT_BUSY: another supervisor has it. */
enum raft_error raft_supervisor_set_up(struct raft_supervisor *supervisor, char *message,
                                       size_t bytes);

/* adopt.c: makes the children from cluster.json and takes over the processes that the table has.
 * Kills nodes of this cluster that are not in the table, because their table was lost. */
void raft_supervisor_adopt(struct raft_supervisor *supervisor);

/* Makes the adopted nodes "up" that have finished their start. Returns whether any was starting. */
bool raft_supervisor_poll_adopted(struct raft_supervisor *supervisor);

/* Finds the data and run directories again if a folder above them was renamed. */
void raft_supervisor_follow_rename(struct raft_supervisor *supervisor);

/* Removes the run directory and releases the lock. */
void raft_supervisor_clean_up(struct raft_supervisor *supervisor);

#endif
