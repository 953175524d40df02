/* SPDX-License-Identifier: MIT
 *
 * Keeps the newest entries of the log in memory, in a ring of blocks. A block has one entry and a
 * reference count, because an open write may still use an entry that was removed here.
 *
 * Blocks end in about the order in which they were made. So many small ones share one allocation,
 * a "chunk", which is freed with the last of them.
 */
#include "node/tail.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"

enum { CHUNK_BYTES = 32 * 1024, SHARED_BYTES_MAX = CHUNK_BYTES / 16 };

/* Its blocks follow it. */
struct raft_tail_chunk {
    uint32_t references; /* one for each block, and one while it is tail->chunk */
    uint32_t used;       /* bytes, including this struct */
};
static_assert(sizeof(struct raft_tail_chunk) % alignof(struct raft_tail_block) == 0, "alignment");

static struct raft_tail_block **find_slot(const struct raft_tail *tail, size_t offset);
static struct raft_tail_block *copy_entry(struct raft_tail *tail, const struct raft_entry *entry);
static void release_chunk(struct raft_tail_chunk *chunk);

void raft_tail_init(struct raft_tail *tail, raft_index next)
{
    *tail = (struct raft_tail){.first = next};
}

void raft_tail_finish(struct raft_tail *tail)
{
    raft_tail_truncate(tail, tail->first);
    ASSERT(tail->bytes == 0);
    release_chunk(tail->chunk);
    free(tail->ring);
    *tail = (struct raft_tail){0};
}

raft_index raft_tail_next(const struct raft_tail *tail)
{
    return tail->first + tail->count;
}

const struct raft_entry *raft_tail_at(const struct raft_tail *tail, raft_index index)
{
    if (index < tail->first || index >= raft_tail_next(tail)) {
        return nullptr;
    }
    return &(*find_slot(tail, (size_t)(index - tail->first)))->entry;
}

void raft_tail_append(struct raft_tail *tail, const struct raft_entry *entry)
{
    ASSERT(entry->index == raft_tail_next(tail));
    if (tail->count == tail->capacity) {
        tail->ring =
            raft_array_grow_ring(tail->ring, &tail->capacity, tail->head, sizeof *tail->ring);
    }

    struct raft_tail_block *block = copy_entry(tail, entry);
    tail->count++;
    *find_slot(tail, tail->count - 1) = block;
    tail->bytes += sizeof *block + entry->bytes;
}

void raft_tail_truncate(struct raft_tail *tail, raft_index first)
{
    while (tail->count > 0 && raft_tail_next(tail) > first) {
        struct raft_tail_block *block = *find_slot(tail, tail->count - 1);
        tail->count--;
        raft_tail_release(tail, block);
    }

    if (first < tail->first) {
        tail->first = first;
    }
}

void raft_tail_restart(struct raft_tail *tail, raft_index next)
{
    raft_tail_truncate(tail, tail->first);
    tail->first = next;
}

void raft_tail_trim(struct raft_tail *tail, raft_index applied, size_t bytes_max)
{
    while (tail->count > 0 && tail->first <= applied && tail->bytes > bytes_max) {
        struct raft_tail_block *block = *find_slot(tail, 0);
        if (block->references > 1) { /* An open write still uses it. */
            return;
        }

        tail->head = (tail->head + 1) & (tail->capacity - 1);
        tail->first++;
        tail->count--;
        raft_tail_release(tail, block);
    }
}

struct raft_tail_block *raft_tail_acquire(struct raft_tail *tail, raft_index index)
{
    ASSERT(index >= tail->first && index < raft_tail_next(tail));
    struct raft_tail_block *block = *find_slot(tail, (size_t)(index - tail->first));
    block->references++;
    return block;
}

void raft_tail_release(struct raft_tail *tail, struct raft_tail_block *block)
{
    ASSERT(block->references > 0);
    block->references--;
    if (block->references > 0) {
        return;
    }

    tail->bytes -= sizeof *block + block->entry.bytes;
    release_chunk((void *)((char *)block - block->offset));
}

/* offset counts from the oldest entry. The capacity is a power of 2, so the mask is a modulo. */
static struct raft_tail_block **find_slot(const struct raft_tail *tail, size_t offset)
{
    ASSERT(offset < tail->count);
    return &tail->ring[(tail->head + offset) & (tail->capacity - 1)];
}

static struct raft_tail_chunk *make_chunk(size_t bytes)
{
    struct raft_tail_chunk *chunk = raft_malloc(bytes);
    *chunk = (struct raft_tail_chunk){.used = sizeof *chunk};
    return chunk;
}

static void release_chunk(struct raft_tail_chunk *chunk)
{
    if (chunk != nullptr && --chunk->references == 0) {
        free(chunk);
    }
}

/* Returns a chunk with room for a block of this size. */
static struct raft_tail_chunk *find_room(struct raft_tail *tail, size_t bytes)
{
    if (bytes > SHARED_BYTES_MAX) {
        return make_chunk(sizeof(struct raft_tail_chunk) + bytes);
    }

    if (tail->chunk == nullptr || tail->chunk->used + bytes > CHUNK_BYTES) {
        release_chunk(tail->chunk);
        tail->chunk = make_chunk(CHUNK_BYTES);
        tail->chunk->references = 1;
    }
    return tail->chunk;
}

static struct raft_tail_block *copy_entry(struct raft_tail *tail, const struct raft_entry *entry)
{
    const size_t alignment = alignof(struct raft_tail_block);
    size_t bytes =
        (sizeof(struct raft_tail_block) + entry->bytes + alignment - 1) / alignment * alignment;

    struct raft_tail_chunk *chunk = find_room(tail, bytes);
    struct raft_tail_block *block = (void *)((char *)chunk + chunk->used);
    block->offset = chunk->used;
    chunk->used += (uint32_t)bytes;
    chunk->references++;

    block->references = 1;
    block->entry = *entry;
    block->entry.data = block + 1; /* The payload follows the block. */
    if (entry->bytes > 0) {
        memcpy(block + 1, entry->data, entry->bytes);
    }
    return block;
}
