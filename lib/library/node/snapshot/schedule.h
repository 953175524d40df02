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

/* A snapshot is due if the stored one is damaged, on a full disk, after enough entries or bytes, or
 * if the state has shrunk. */
bool raft_node_snapshot_is_due(const struct raft_native *node);

/* A peer whose disk is full gets no entries, so it learns only from a snapshot that the state has
 * shrunk. The leader takes one for it, and keeps no entries. */
bool raft_node_snapshot_is_due_for_peer(const struct raft_native *node);

/* Returns how many entries stay in the log before a snapshot: more if it replaces many, because a
 * peer takes longer to fetch it. Their bytes are limited too, estimated by the average entry. */
uint64_t raft_node_snapshot_trailing(const struct raft_native *node);

/* Schedules the retry of a snapshot that found no room. The pause doubles with each failure. */
void raft_node_snapshot_back_off(struct raft_native *node);

#endif
