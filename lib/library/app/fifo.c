/* SPDX-License-Identifier: MIT
 *
 * A queue of messages, stored in a list of blocks.
 *
 * A "freeze" lets a snapshot read the messages of one moment while the queue goes on changing; it
 * has nothing to do with frozen time. Its "reader", fifo->frozen, walks the same blocks. If the
 * queue empties a block that the reader still needs, it does not free it. The block is "kept": it
 * stays linked to the next one, and the reader frees it when it moves on.
 */
#include "app/fifo.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/bytes.h"

enum { LENGTH_BYTES = 4, ROOM_MIN = 128, ROOM_MAX = 4096 };

struct raft_fifo_block {
    struct raft_fifo_block *next;
    uint32_t room;   /* size of `bytes` */
    uint32_t begin;  /* offset of the oldest message */
    uint32_t end;    /* offset after the newest message */
    uint32_t count;  /* messages between them */
    uint64_t number; /* of the first message that was put here; the queue counts from 1 */
    uint8_t bytes[]; /* each message after its length */
};

static void add_block(struct raft_fifo *fifo, uint32_t bytes);
static void index_block(struct raft_fifo_index *index, struct raft_fifo_block *block);
static const struct raft_fifo_block *find_block(const struct raft_fifo_index *index,
                                                uint64_t number);
static size_t free_reader_block(struct raft_fifo_frozen *frozen);
static struct raft_span read_message(const struct raft_fifo_block *block, uint32_t at);

size_t raft_fifo_shrink(struct raft_fifo *fifo)
{
    /* The kept blocks go first, because only the reader still points to them. */
    if (fifo->frozen != nullptr && fifo->frozen->kept > 0) {
        return free_reader_block(fifo->frozen);
    }

    struct raft_fifo_block *block = fifo->first;
    if (block == nullptr) {
        free(fifo->frozen);
        free(fifo->index.all);
        *fifo = (struct raft_fifo){.taken = fifo->taken};
        return 0;
    }

    size_t bytes = sizeof *block + block->room;
    fifo->first = block->next;
    free(block);
    return bytes;
}

void raft_fifo_put(struct raft_fifo *fifo, struct raft_span message)
{
    ASSERT(message.bytes <= UINT32_MAX / 2);
    uint32_t bytes = LENGTH_BYTES + (uint32_t)message.bytes;
    if (fifo->last == nullptr || fifo->last->room - fifo->last->end < bytes) {
        add_block(fifo, bytes);
    }

    struct raft_fifo_block *block = fifo->last;
    uint8_t *at = raft_bytes_put(block->bytes + block->end, message.bytes, LENGTH_BYTES);
    (void)raft_bytes_put_span(at, message);
    block->end += bytes;
    block->count++;
    fifo->count++;
}

bool raft_fifo_peek(const struct raft_fifo *fifo, struct raft_span *message)
{
    if (fifo->first == nullptr) {
        return false;
    }
    *message = read_message(fifo->first, fifo->first->begin);
    return true;
}

void raft_fifo_drop(struct raft_fifo *fifo)
{
    struct raft_fifo_block *block = fifo->first;
    ASSERT(block != nullptr && block->count > 0);
    block->begin += LENGTH_BYTES + (uint32_t)read_message(block, block->begin).bytes;
    block->count--;
    fifo->count--;
    fifo->taken++;

    if (block->count > 0) {
        return;
    }

    fifo->first = block->next;
    fifo->index.begin++;
    if (fifo->first == nullptr) {
        fifo->last = nullptr;
        free(fifo->index.all);
        fifo->index = (struct raft_fifo_index){.all = nullptr};
    }

    struct raft_fifo_frozen *frozen = fifo->frozen;
    /* The reader needs the blocks from its present one to that of its last message. */
    bool is_needed_by_reader = frozen != nullptr && frozen->left > 0 &&
                               block->number >= frozen->block->number &&
                               block->number <= frozen->taken + frozen->count;
    if (is_needed_by_reader) {
        frozen->kept++;
    } else {
        free(block);
    }
}

void raft_fifo_freeze(struct raft_fifo *fifo)
{
    struct raft_fifo_frozen *frozen = raft_malloc(sizeof *frozen);
    ASSERT(fifo->frozen == nullptr);
    *frozen = (struct raft_fifo_frozen){
        .taken = fifo->taken,
        .count = fifo->count,
        .left = fifo->count,
        .block = fifo->first,
        .at = fifo->first != nullptr ? fifo->first->begin : 0,
    };
    fifo->frozen = frozen;
}

bool raft_fifo_read(struct raft_fifo_frozen *frozen, struct raft_span *message)
{
    if (frozen->left == 0) {
        return false;
    }

    if (frozen->at == frozen->block->end) {
        if (frozen->kept > 0) {
            (void)free_reader_block(frozen);
        } else {
            frozen->block = frozen->block->next;
        }
        frozen->at = 0; /* Not `begin`: the queue may have dropped messages since the freeze. */
    }

    *message = read_message(frozen->block, frozen->at);
    frozen->at += LENGTH_BYTES + (uint32_t)message->bytes;
    frozen->left--;
    return true;
}

void raft_fifo_thaw(struct raft_fifo *fifo)
{
    while (fifo->frozen != nullptr && fifo->frozen->kept > 0) {
        (void)free_reader_block(fifo->frozen);
    }

    free(fifo->frozen);
    fifo->frozen = nullptr;
}

void raft_fifo_seek(const struct raft_fifo *fifo, uint64_t number, struct raft_fifo_walk *walk)
{
    const uint64_t oldest = fifo->taken + 1;
    number = MAX(number, oldest);
    if (number - oldest >= fifo->count) {
        *walk = (struct raft_fifo_walk){.block = nullptr};
        return;
    }

    const struct raft_fifo_block *block = find_block(&fifo->index, number);
    *walk = (struct raft_fifo_walk){.block = block, .at = block->begin};
    for (uint64_t at = MAX(block->number, oldest); at < number; at++) {
        struct raft_span skipped;
        (void)raft_fifo_next(walk, &skipped); /* The block has enough messages. */
    }
}

bool raft_fifo_next(struct raft_fifo_walk *walk, struct raft_span *message)
{
    if (walk->block == nullptr) {
        return false;
    }

    *message = read_message(walk->block, walk->at);
    walk->at += LENGTH_BYTES + (uint32_t)message->bytes;

    if (walk->at == walk->block->end) {
        walk->block = walk->block->next;
        walk->at = walk->block != nullptr ? walk->block->begin : 0;
    }
    return true;
}

/* Each block is twice as large as the last one, so that short queues need little memory. */
static void add_block(struct raft_fifo *fifo, uint32_t bytes)
{
    uint32_t room = fifo->last != nullptr ? fifo->last->room * 2 : ROOM_MIN;
    room = MAX(MIN(room, ROOM_MAX), bytes);

    struct raft_fifo_block *block = raft_malloc(sizeof *block + room);
    *block = (struct raft_fifo_block){.room = room, .number = fifo->taken + fifo->count + 1};

    if (fifo->last != nullptr) {
        fifo->last->next = block;
    } else {
        fifo->first = block;
    }
    fifo->last = block;
    index_block(&fifo->index, block);
}

static void index_block(struct raft_fifo_index *index, struct raft_fifo_block *block)
{
    /* The rest moves only when half has been dropped, so the work for a block stays constant. */
    size_t count = index->end - index->begin;
    if (index->begin > count) {
        memmove(index->all, index->all + index->begin, count * sizeof(struct raft_fifo_block *));
        index->begin = 0;
        index->end = count;
    }

    index->all = raft_array_reserve(index->all, &index->room, index->end + 1,
                                    sizeof(struct raft_fifo_block *));
    index->all[index->end++] = block;
}

/* Returns the block of a message that the queue has. */
static const struct raft_fifo_block *find_block(const struct raft_fifo_index *index,
                                                uint64_t number)
{
    size_t low = index->begin;
    size_t high = index->end;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if (index->all[middle]->number <= number) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return index->all[low];
}

/* Frees the reader's block, which the queue does not have any more, and goes to the next one.
 * Returns its bytes. */
static size_t free_reader_block(struct raft_fifo_frozen *frozen)
{
    struct raft_fifo_block *block = frozen->block;
    size_t bytes = sizeof *block + block->room;
    frozen->block = block->next;
    frozen->kept--;
    free(block);
    return bytes;
}

static struct raft_span read_message(const struct raft_fifo_block *block, uint32_t at)
{
    size_t bytes = (size_t)raft_bytes_get(block->bytes + at, LENGTH_BYTES);
    return (struct raft_span){block->bytes + at + LENGTH_BYTES, bytes};
}
