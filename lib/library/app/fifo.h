/* SPDX-License-Identifier: MIT
 *
 * A queue of messages in memory. All zeros is an empty queue.
 *
 * Messages are stored one after the other in blocks. A new block is larger than the one before,
 * from 128 bytes to 4 KiB; a longer message has its own block. A block is freed when its last
 * message is taken.
 *
 * The messages of one moment can be read while the queue changes: a frozen queue keeps their
 * blocks until they are read.
 */
#ifndef RAFT_APP_FIFO_H
#define RAFT_APP_FIFO_H

#include <stdint.h>

#include "base/span.h"

struct raft_fifo_block;

/* Reads the messages that a queue had when it was frozen. */
struct raft_fifo_frozen {
    uint64_t taken;                /* of the queue at that time */
    uint64_t count;                /* likewise */
    uint64_t left;                 /* messages to read */
    struct raft_fifo_block *block; /* of the next message */
    uint32_t at;                   /* its offset in the block */
    size_t kept; /* blocks, from `block` on, that the queue has dropped and this reader must free */
};

/* The blocks of a queue in their order, for a binary search: all[begin] to all[end - 1]. */
struct raft_fifo_index {
    struct raft_fifo_block **all; /* nullptr while the queue is empty */
    size_t begin;
    size_t end;
    size_t room;
};

struct raft_fifo {
    struct raft_fifo_block *first; /* oldest; nullptr when empty */
    struct raft_fifo_block *last;
    struct raft_fifo_index index;
    uint64_t count;
    uint64_t taken;                  /* messages removed so far; the oldest has number taken + 1 */
    struct raft_fifo_frozen *frozen; /* nullptr = not frozen */
};

/* Reads the messages in order. It is valid until the next change. */
struct raft_fifo_walk {
    const struct raft_fifo_block *block;
    uint32_t at;
};

/* Destroys a queue in steps: frees one block and returns its bytes; 0 = done. `taken` stays. */
size_t raft_fifo_shrink(struct raft_fifo *fifo);

/* Adds a copy of a message. */
void raft_fifo_put(struct raft_fifo *fifo, struct raft_span message);

/* Returns the oldest message, valid until the next change. False: there is none. */
bool raft_fifo_peek(const struct raft_fifo *fifo, struct raft_span *message);

/* Removes the oldest message, which must exist. */
void raft_fifo_drop(struct raft_fifo *fifo);

/* Starts at the message with this number, or at the oldest one if it was taken. */
void raft_fifo_seek(const struct raft_fifo *fifo, uint64_t number, struct raft_fifo_walk *walk);

/* Returns the next message; false after the last one. */
bool raft_fifo_next(struct raft_fifo_walk *walk, struct raft_span *message);

/* Keeps the present messages for raft_fifo_read(). A queue can be frozen once at a time. */
void raft_fifo_freeze(struct raft_fifo *fifo);

/* Returns the next message of a frozen queue, valid until the next call; false at the end. */
[[nodiscard]] bool raft_fifo_read(struct raft_fifo_frozen *frozen, struct raft_span *message);

/* Ends the freeze, if there is one. */
void raft_fifo_thaw(struct raft_fifo *fifo);

#endif
