/* SPDX-License-Identifier: MIT
 *
 * Chooses the format of the sessions in a snapshot (sessions_image.h) during a rolling upgrade.
 *
 * A node writes the detailed format, unless a member has announced that it reads only the short
 * one. A silent member does not count, or one node that is down would cost all others their
 * details. If such a member returns and reads only the short format, each node replaces its
 * detailed snapshot (schedule.c). That also lets the node return to the version of that member.
 */
#ifndef RAFT_NODE_FORMAT_H
#define RAFT_NODE_FORMAT_H

#include "node/sessions_image.h"

struct raft_native;

/* Returns the format for a snapshot that begins now. */
enum raft_sessions_format raft_node_format_choose(struct raft_native *node);

/* Call it while the node follows a leader. It keeps asking the members that were never heard for
 * their features, because a follower announces itself to the other followers only once. */
void raft_node_format_query_silent(struct raft_native *node);

/* Returns whether a member cannot read the stored snapshot. */
bool raft_node_format_is_too_new(const struct raft_native *node);

/* Call it when a peer requests the stored snapshot. Returns false if the peer cannot read it. */
bool raft_node_format_may_serve(struct raft_native *node, raft_id peer);

#endif
