/* SPDX-License-Identifier: MIT
 *
 * Keeps entries in memory while a write to the log (a "persist") still needs them. Each open write
 * holds a reference to its entries in the tail (tail.h).
 */
#include "node/persists.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/assert.h"

static void release_blocks(struct raft_node_persist *persist, struct raft_tail *tail);

void raft_node_persists_finish(struct raft_node_persists *persists, struct raft_tail *tail)
{
    raft_node_persists_complete(persists, tail, UINT64_MAX);
    free(persists->ring);
    *persists = (struct raft_node_persists){0};
}

void raft_node_persists_push(struct raft_node_persists *persists, struct raft_tail *tail,
                             uint64_t seq, raft_index first, raft_index last)
{
    struct raft_node_persist persist = {.seq = seq};

    if (persists->count == persists->capacity) {
        persists->ring = raft_array_grow_ring(persists->ring, &persists->capacity, persists->head,
                                              sizeof *persists->ring);
    }

    if (first > 0) {
        persist.count = (uint32_t)(last - first + 1);
    }
    if (persist.count == 1) {
        persist.one = raft_tail_acquire(tail, first);
    } else if (persist.count > 1) {
        persist.blocks = raft_calloc(persist.count, sizeof(struct raft_tail_block *));
        for (uint32_t i = 0; i < persist.count; i++) {
            persist.blocks[i] = raft_tail_acquire(tail, first + i);
        }
    }

    persists->ring[(persists->head + persists->count) & (persists->capacity - 1)] = persist;
    persists->count++;
}

void raft_node_persists_complete(struct raft_node_persists *persists, struct raft_tail *tail,
                                 uint64_t seq)
{
    while (persists->count > 0 && persists->ring[persists->head].seq <= seq) {
        release_blocks(&persists->ring[persists->head], tail);
        persists->head = (persists->head + 1) & (persists->capacity - 1);
        persists->count--;
    }
}

static void release_blocks(struct raft_node_persist *persist, struct raft_tail *tail)
{
    if (persist->count == 1) {
        raft_tail_release(tail, persist->one);
    }
    for (uint32_t i = 0; persist->count > 1 && i < persist->count; i++) {
        raft_tail_release(tail, persist->blocks[i]);
    }

    free(persist->blocks);
    persist->blocks = nullptr;
}
