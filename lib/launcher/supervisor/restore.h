/* SPDX-License-Identifier: MIT
 *
 * The supervisor's part in a restore, which is an event within the run.
 *
 * The request `restore` stops all nodes. The command then replaces their data (spec/restoring.h),
 * and no node may start meanwhile. Before the next start, the supervisor clears what the nodes have
 * published about their former data, and reports the event RESTORED.
 */
#ifndef RAFT_SUPERVISOR_RESTORE_H
#define RAFT_SUPERVISOR_RESTORE_H

#include "supervisor/supervisor_state.h"

/* Call it before anything that may start a node or change the members. Takes over the data of a
 * finished restore, if there is one. Returns false, and the reason, if no node may start. */
[[nodiscard]] bool raft_supervisor_follow_restore(struct raft_supervisor *supervisor, char *why,
                                                  size_t why_bytes);

#endif
