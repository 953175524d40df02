/* SPDX-License-Identifier: MIT
 *
 * What the supervisor checks about the store of a node before it starts the node. Each function
 * writes the reason to child->failure if it returns true.
 */
#ifndef RAFT_SUPERVISOR_STORE_H
#define RAFT_SUPERVISOR_STORE_H

#include "supervisor/supervisor_state.h"

/* Did the node run before, and is its store gone? */
bool raft_store_is_lost(struct raft_supervisor *supervisor, struct raft_child *child);

/* Is there a store that this user cannot use? */
bool raft_store_is_closed(const struct raft_supervisor *supervisor, struct raft_child *child);

#endif
