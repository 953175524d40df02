/* SPDX-License-Identifier: MIT
 *
 * The tail: the newest entries of the log, with their bytes, in memory.
 *
 * It holds consecutive entries, each in a block with a reference count. The tail has one reference,
 * each open persist another one, so a removed entry lives until its write is complete. The oldest
 * entries are dropped when they are applied, no persist refers to them and the tail is too large.
 * Older entries are read from the log.
 */
#ifndef RAFT_NODE_TAIL_H
#define RAFT_NODE_TAIL_H

#include "raft/types.h"

struct raft_tail_chunk;

struct raft_tail_block {
    struct raft_entry entry; /* data points behind this struct */
    uint32_t references;
    uint32_t offset; /* of this block in its chunk */
};

struct raft_tail {
    struct raft_tail_block **ring;
    size_t capacity; /* a power of two, or 0 */
    size_t head;     /* place of the first entry */
    size_t count;
    raft_index first; /* index of the first entry, or of the next one if there is none */
    size_t bytes;     /* of all blocks, also those that only a persist refers to */
    struct raft_tail_chunk *chunk; /* for the next small blocks; nullptr = none */
};

/* Makes an empty tail whose first entry will have index next. */
void raft_tail_init(struct raft_tail *tail, raft_index next);
void raft_tail_finish(struct raft_tail *tail);

/* Returns the index of the next entry. */
raft_index raft_tail_next(const struct raft_tail *tail);

/* Returns the entry at index, valid until the next change, or nullptr. */
const struct raft_entry *raft_tail_at(const struct raft_tail *tail, raft_index index);

/* Copies an entry with its payload. Its index must be the next one. */
void raft_tail_append(struct raft_tail *tail, const struct raft_entry *entry);

/* Removes the entries from first on. */
void raft_tail_truncate(struct raft_tail *tail, raft_index first);

/* Removes all entries; the next one will have index next. */
void raft_tail_restart(struct raft_tail *tail, raft_index next);

/* Drops the oldest applied entries while the tail is larger than bytes_max. */
void raft_tail_trim(struct raft_tail *tail, raft_index applied, size_t bytes_max);

/* Adds a reference to an entry of the tail. */
struct raft_tail_block *raft_tail_acquire(struct raft_tail *tail, raft_index index);
void raft_tail_release(struct raft_tail *tail, struct raft_tail_block *block);

#endif
