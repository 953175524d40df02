/* SPDX-License-Identifier: MIT
 *
 * The supervisor of an application follows the clusters that it needs (spec/needs.h). It
 * - gives their nodes slots, and publishes how these stand (view/needs.h),
 * - writes an event when one of them starts, ends or becomes a leader, and when a node of the
 *   application begins or ceases to lack a cluster,
 * - sends each needed supervisor the faults that lie within its cluster, with their ids.
 *
 * The last step compares the two tables, and is repeated until they agree. So no part of a fault is
 * lost or left behind if either supervisor is killed. A needed supervisor never calls back.
 *
 * In any other cluster, these functions do nothing.
 */
#ifndef RAFT_SUPERVISOR_NEEDS_H
#define RAFT_SUPERVISOR_NEEDS_H

#include "supervisor/supervisor_state.h"

/* Call it before the first node starts. */
enum raft_error raft_needs_begin(struct raft_supervisor *supervisor, char *message, size_t bytes);

/* Reads the needed clusters if that is due. raft_needs_next() returns when; 0 = never. */
void raft_needs_poll(struct raft_supervisor *supervisor);
uint64_t raft_needs_next(const struct raft_supervisor *supervisor);

/* Does that now, as after a change of the faults. With `resets`, the links that are healed lose
 * their connections. */
void raft_needs_follow(struct raft_supervisor *supervisor, bool resets);

/* Returns whether the fault affects a needed node. */
bool raft_needs_has_fault(const struct raft_supervisor *supervisor, const struct raft_fault *fault);

/* With `stops`, tells the needed supervisors to stop their clusters. */
void raft_needs_end(struct raft_supervisor *supervisor, bool stops);

#endif
