/* SPDX-License-Identifier: MIT
 *
 * The check for lost writes. A key that is overwritten hides the loss of its former value, so
 * clients also write keys only once. Those that were acknowledged are read at the end.
 *
 * Add each acknowledged write. When the cluster is healed, begin a round, read the keys that
 * raft_acked_next() returns, and note each answer. A key without an answer stays unread: it is
 * neither kept nor lost.
 *
 * One linearizable read decides. If reads may be stale, a key is kept if any node has it, and lost
 * if it is missing on every node. Note a stale miss only after the nodes had time to catch up.
 *
 * Values are numbers, 0 = none. No clock and no I/O. One thread.
 */
#ifndef RAFT_HISTORY_ACKED_H
#define RAFT_HISTORY_ACKED_H

#include <stddef.h>
#include <stdint.h>

enum raft_acked_state { RAFT_ACKED_UNREAD, RAFT_ACKED_KEPT, RAFT_ACKED_LOST };

/* The caller sets the first four fields. */
struct raft_acked_write {
    uint64_t key;
    uint64_t value;
    uint64_t ms;   /* when it was acknowledged */
    uint32_t node; /* the id of the node that acknowledged it */
    enum raft_acked_state state;
    uint64_t missing; /* the nodes that lacked it in this round, one bit each */
    uint64_t found;   /* lost: the value that was read instead */
};

/* Begins as zeros. */
struct raft_acked {
    struct raft_acked_write *writes; /* in the order of their acknowledgement */
    size_t count;
    size_t capacity;
    size_t next;          /* where raft_acked_next() goes on */
    uint64_t stale_nodes; /* of this round */
};

void raft_acked_add(struct raft_acked *acked, const struct raft_acked_write *write);

/* Begins a round of reads: kept keys become unread again. stale_nodes has one bit for each node of
 * the cluster if reads may be stale, and is 0 if they are linearizable. */
void raft_acked_begin(struct raft_acked *acked, uint64_t stale_nodes);

/* Returns the unread keys in turn, again and again; nullptr if there is none. The result is
 * borrowed until the next add. */
struct raft_acked_write *raft_acked_next(struct raft_acked *acked);

/* Notes the answer to a read: a value, or 0 for "no such key". node_bit is that of the node which
 * answered; linearizable reads need none. */
void raft_acked_note(const struct raft_acked *acked, struct raft_acked_write *write,
                     uint64_t node_bit, uint64_t value);

size_t raft_acked_count(const struct raft_acked *acked, enum raft_acked_state state);

/* Writes how many writes are lost, and a line for each of the first three. */
void raft_acked_describe(const struct raft_acked *acked, char *text, size_t bytes);

void raft_acked_finish(struct raft_acked *acked);

#endif
