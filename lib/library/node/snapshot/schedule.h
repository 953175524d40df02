/* SPDX-License-Identifier: MIT
 *
 * Decides when a node takes a snapshot, and how many entries it keeps. snapshot.c takes it.
 */
#ifndef RAFT_NODE_SNAPSHOT_SCHEDULE_H
#define RAFT_NODE_SNAPSHOT_SCHEDULE_H

#include "node/native.h"

/* Returns the index of the newest snapshot, stored or being installed. */
raft_index raft_node_snapshot_newest(const struct raft_native *node);

/* Returns about the size of an image of the present state, or RAFT_APP_BYTES_UNKNOWN. */
uint64_t raft_node_measure_state(const struct raft_native *node);

/* A snapshot is due if the stored one is damaged, on a full disk, after enough entries or bytes, if
 * the state has shrunk, or for a peer whose disk is full. */
bool raft_node_snapshot_is_due(const struct raft_native *node);

/* Notes in node->full_peer whether such a peer waits. Call it regularly. */
void raft_node_snapshot_watch_peers(struct raft_native *node);

/* Returns how many entries stay in the log before a snapshot: more if it replaces many, because a
 * peer takes longer to fetch it. Their bytes are limited too, estimated by the average entry. */
uint64_t raft_node_snapshot_trailing(const struct raft_native *node);

#endif
