/* SPDX-License-Identifier: MIT
 *
 * The helper of a recipe: a process that all nodes need and none owns, such as Erlang's epmd. It
 * runs below the supervisor, so no fault of a node reaches it.
 *
 * It starts before the first node, and ends with the supervisor, also after kill -9. A supervisor
 * that adopts nodes starts a new one. If it ends by itself, an event says so, and the next
 * start of a node brings it back.
 */
#ifndef RAFT_SUPERVISOR_HELPER_H
#define RAFT_SUPERVISOR_HELPER_H

#include "supervisor/supervisor_state.h"

/* Starts the helper unless it runs or the recipe has none, and waits a few seconds at most until it
 * is ready. False: supervisor->helper.failure says why it did not start. */
bool raft_helper_ensure(struct raft_supervisor *supervisor);

/* The same for nodes that run already. A failure becomes an event. */
void raft_helper_resume(struct raft_supervisor *supervisor);

/* Returns a descriptor that is readable when the helper has ended; -1 = none runs. */
int raft_helper_fd(const struct raft_supervisor *supervisor);

/* Reports the end of the helper. */
void raft_helper_poll(struct raft_supervisor *supervisor);

/* Kills the helper with its descendants. None need be running. */
void raft_helper_end(struct raft_supervisor *supervisor);

#endif
