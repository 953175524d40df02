/* SPDX-License-Identifier: MIT
 *
 * Lets a node catch up while a write of its log waits for space. Operations normally run in order,
 * so that write would block the snapshot that makes it unnecessary. Three things overtake it:
 * 1. A new term, because the node may not answer a new leader before that term is on disk.
 * 2. The image of the leader's snapshot.
 * 3. The write that installs this snapshot. It replaces all earlier writes.
 *
 * Each function takes the queue of the writer, which begins with the waiting write.
 */
#ifndef RAFT_GATE_WAITING_H
#define RAFT_GATE_WAITING_H

#include "gate/operation.h"

/* Returns an operation whose write has only the newest term and vote, or nullptr if these are on
 * disk. If the write succeeds, the caller calls raft_waiting_note_term() and delivers the
 * operation. */
struct raft_operation *raft_waiting_make_term(const struct raft_operations *queue);
void raft_waiting_note_term(struct raft_operations *queue, const struct raft_operation *term);

/* Removes the first snapshot from the queue and returns it, or nullptr. The node's own snapshot is
 * marked as failed with RAFT_FULL, because it may include entries that are not on disk yet. */
struct raft_operation *raft_waiting_take_store(struct raft_operations *queue);

/* If a write replaces the whole log with a snapshot, moves it to the front and frees the writes
 * before it. Returns their number. */
uint32_t raft_waiting_drop_replaced(struct raft_operations *queue);

#endif
