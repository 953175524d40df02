/* SPDX-License-Identifier: MIT */
/* Keeps the pending commands in `slots`. A ring (`queue`) orders them by log index, and a hash
 * table finds them by client and seq. A command with seq 0 has no session and is not in that table.
 * A slot's `chain` is the next slot in its bucket, or in the list of free slots. */
#include "node/clients.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"

static const uint32_t no_slot = UINT32_MAX;

static uint32_t *find_bucket(const struct raft_clients *clients, const uint8_t client[16],
                             uint64_t seq);
static void add_to_bucket(struct raft_clients *clients, uint32_t slot);
static void remove_from_bucket(struct raft_clients *clients, uint32_t slot);

void raft_clients_init(struct raft_clients *clients, uint32_t pending_max)
{
    *clients = (struct raft_clients){.pending_max = pending_max};
    clients->slots = raft_malloc(pending_max * sizeof *clients->slots);
    clients->buckets_count = 2 * pending_max;
    clients->buckets = raft_malloc(clients->buckets_count * sizeof *clients->buckets);
    clients->queue = raft_malloc(pending_max * sizeof *clients->queue);

    memset(clients->buckets, 0xff, clients->buckets_count * sizeof *clients->buckets); /* no_slot */
    for (uint32_t i = 0; i < pending_max; i++) {
        clients->slots[i].chain = i + 1 < pending_max ? i + 1 : no_slot;
    }
}

void raft_clients_finish(struct raft_clients *clients)
{
    free(clients->slots);
    free(clients->buckets);
    free(clients->queue);
    *clients = (struct raft_clients){0};
}

struct raft_pending *raft_clients_find(struct raft_clients *clients, const uint8_t client[16],
                                       uint64_t seq)
{
    uint32_t slot = *find_bucket(clients, client, seq);
    while (slot != no_slot) {
        struct raft_pending *pending = &clients->slots[slot];
        if (pending->caller.name.seq == seq &&
            memcmp(pending->caller.name.client, client, 16) == 0) {
            return pending;
        }
        slot = pending->chain;
    }
    return nullptr;
}

bool raft_clients_is_full(const struct raft_clients *clients)
{
    return clients->pending_count == clients->pending_max;
}

void raft_clients_add(struct raft_clients *clients, const struct raft_pending *command)
{
    ASSERT(!raft_clients_is_full(clients) && clients->free != no_slot);

    uint32_t slot = clients->free;
    clients->free = clients->slots[slot].chain;
    clients->slots[slot] = *command;

    if (command->caller.name.seq != 0) {
        add_to_bucket(clients, slot);
    }

    uint32_t position = (clients->pending_head + clients->pending_count) % clients->pending_max;
    clients->queue[position] = slot;
    clients->pending_count++;
}

const struct raft_pending *raft_clients_first(const struct raft_clients *clients)
{
    if (clients->pending_count == 0) {
        return nullptr;
    }
    return &clients->slots[clients->queue[clients->pending_head]];
}

struct raft_pending raft_clients_take(struct raft_clients *clients)
{
    ASSERT(clients->pending_count > 0);
    uint32_t slot = clients->queue[clients->pending_head];
    struct raft_pending taken = clients->slots[slot];
    clients->pending_head = (clients->pending_head + 1) % clients->pending_max;
    clients->pending_count--;

    if (taken.caller.name.seq != 0) {
        remove_from_bucket(clients, slot);
    }

    clients->slots[slot] = (struct raft_pending){.chain = clients->free};
    clients->free = slot;
    return taken;
}

static uint32_t *find_bucket(const struct raft_clients *clients, const uint8_t client[16],
                             uint64_t seq)
{
    uint64_t hash = raft_hash_word(raft_hash_words(RAFT_HASH_SEED, client, 16), seq);
    /* Scales 32 bits of the hash to [0, buckets_count), which is faster than a division. */
    return &clients->buckets[(hash >> 32) * clients->buckets_count >> 32];
}

static void add_to_bucket(struct raft_clients *clients, uint32_t slot)
{
    struct raft_pending *pending = &clients->slots[slot];
    uint32_t *bucket = find_bucket(clients, pending->caller.name.client, pending->caller.name.seq);
    pending->chain = *bucket;
    *bucket = slot;
}

static void remove_from_bucket(struct raft_clients *clients, uint32_t slot)
{
    const struct raft_pending *pending = &clients->slots[slot];
    uint32_t *link = find_bucket(clients, pending->caller.name.client, pending->caller.name.seq);
    while (*link != slot) {
        ASSERT(*link != no_slot);
        link = &clients->slots[*link].chain;
    }

    *link = pending->chain;
}
