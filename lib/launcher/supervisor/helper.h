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

/* Returns whether a node may start, because the helper is ready or the recipe has none. Otherwise
 * begins a start unless one is under way. It never waits. */
bool raft_helper_ensure(struct raft_supervisor *supervisor);

/* A start ends in raft_helper_poll(). If it has failed, supervisor->helper.failure says why. */
bool raft_helper_is_starting(const struct raft_supervisor *supervisor);

/* Returns when raft_helper_poll() is due; 0 = only when a descriptor is readable. */
uint64_t raft_helper_next(const struct raft_supervisor *supervisor, uint64_t now);

/* Returns a descriptor that is readable when the helper has ended; -1 = none runs. */
int raft_helper_fd(const struct raft_supervisor *supervisor);

/* Returns a descriptor that is readable when the helper's door has news; -1 = it has no door. */
int raft_helper_door_fd(const struct raft_supervisor *supervisor);

/* Advances a start, and reports the end of the helper and the connections that were refused. */
void raft_helper_poll(struct raft_supervisor *supervisor, uint64_t now);

/* Kills the helper with its descendants. None need be running. */
void raft_helper_end(struct raft_supervisor *supervisor);

#endif
