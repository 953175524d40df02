/* SPDX-License-Identifier: MIT
 *
 * The chain of hashes and the map that the checkers use (chain.h).
 *
 * A key of the map is a pair (a, b), where a is not 0. The first pair with a small a is stored
 * directly in map->places[a]. All others are in the hash table map->table.
 */
#include "check/chain.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/hash.h"

enum { SLOTS_AT_FIRST = 128, DIRECT_SLOTS_MAX = 1 << 14 };

struct raft_check_slot {
    uint64_t a; /* 0 = free */
    uint64_t b;
    uint64_t value;
};

static struct raft_check_slot *find_or_add(struct raft_check_map *map, uint64_t a, uint64_t b,
                                           bool *is_new);
static struct raft_check_slot *find_direct_slot(struct raft_check_map *map, uint64_t a, uint64_t b);
static struct raft_check_slot *find_hashed_slot(const struct raft_check_map *map, uint64_t a,
                                                uint64_t b);
static void grow(struct raft_check_map *map);

void raft_chain_finish(struct raft_chain *chain)
{
    free(chain->entries);
    *chain = (struct raft_chain){0};
}

void raft_chain_push(struct raft_chain *chain, struct raft_chain_entry entry)
{
    chain->entries = raft_array_reserve(chain->entries, &chain->capacity, chain->count + 1,
                                        sizeof *chain->entries);
    chain->entries[chain->count++] = entry;
}

void raft_chain_truncate(struct raft_chain *chain, raft_index first)
{
    if (first >= 1 && chain->count >= first) {
        chain->count = (size_t)(first - 1);
    }
}

void raft_chain_copy(struct raft_chain *to, const struct raft_chain *from, size_t count)
{
    ASSERT(count <= from->count);
    to->count = 0;
    for (size_t i = 0; i < count; i++) {
        raft_chain_push(to, from->entries[i]);
    }
}

uint64_t raft_chain_hash(const struct raft_chain *chain, size_t before,
                         const struct raft_entry *entry)
{
    uint64_t hash = before == 0 ? RAFT_HASH_SEED : chain->entries[before - 1].hash;
    ASSERT(before <= chain->count);
    hash = raft_hash_word(hash, entry->term);
    hash = raft_hash_word(hash, (uint64_t)entry->type << 32 | entry->bytes);
    return entry->bytes == 0 ? hash : raft_hash_words(hash, entry->data, entry->bytes);
}

struct raft_last raft_chain_last(const struct raft_chain *chain)
{
    return (struct raft_last){chain->count,
                              chain->count == 0 ? 0 : chain->entries[chain->count - 1].term};
}

bool raft_chain_agree(const struct raft_chain *a, const struct raft_chain *b, raft_index index)
{
    if (index == 0) {
        return true;
    }

    if (a->count < index || b->count < index) {
        return false;
    }

    return a->entries[index - 1].hash == b->entries[index - 1].hash;
}

void raft_check_map_finish(struct raft_check_map *map)
{
    free(map->places);
    free(map->table);
    *map = (struct raft_check_map){0};
}

bool raft_check_map_note(struct raft_check_map *map, uint64_t a, uint64_t b, uint64_t value)
{
    bool is_new;
    struct raft_check_slot *slot = find_or_add(map, a, b, &is_new);
    if (is_new) {
        slot->value = value;
    }
    return slot->value == value;
}

uint64_t *raft_check_map_at(struct raft_check_map *map, uint64_t a, uint64_t b)
{
    bool is_new;
    return &find_or_add(map, a, b, &is_new)->value;
}

bool raft_check_map_find(const struct raft_check_map *map, uint64_t a, uint64_t b, uint64_t *value)
{
    const struct raft_check_slot *slot = nullptr;
    if (a < map->places_count && map->places[a].a != 0 && map->places[a].b == b) {
        slot = &map->places[a];
    } else if (map->capacity > 0) {
        slot = find_hashed_slot(map, a, b);
    }

    if (slot == nullptr || slot->a == 0) {
        return false;
    }

    *value = slot->value;
    return true;
}

/* Returns the slot of a pair; a new one has the value 0. */
static struct raft_check_slot *find_or_add(struct raft_check_map *map, uint64_t a, uint64_t b,
                                           bool *is_new)
{
    ASSERT(a != 0);
    struct raft_check_slot *slot = find_direct_slot(map, a, b);
    if (slot == nullptr) {
        /* The table stays at most half full, so a search always finds a free slot. */
        if (2 * (map->count + 1) > map->capacity) {
            grow(map);
        }
        slot = find_hashed_slot(map, a, b);
        if (slot->a == 0) {
            map->count++;
        }
    }

    *is_new = slot->a == 0;
    if (*is_new) {
        *slot = (struct raft_check_slot){.a = a, .b = b};
    }
    return slot;
}

/* Returns nullptr if the pair belongs in the hash table: a is large, or its slot has another b. */
static struct raft_check_slot *find_direct_slot(struct raft_check_map *map, uint64_t a, uint64_t b)
{
    if (a >= DIRECT_SLOTS_MAX) {
        return nullptr;
    }

    map->places =
        raft_array_reserve(map->places, &map->places_count, (size_t)a + 1, sizeof *map->places);
    struct raft_check_slot *place = &map->places[a];
    return place->a == 0 || place->b == b ? place : nullptr;
}

/* Returns the slot of the pair in the hash table, or the free slot where it belongs. */
static struct raft_check_slot *find_hashed_slot(const struct raft_check_map *map, uint64_t a,
                                                uint64_t b)
{
    uint64_t hash = raft_hash_word(raft_hash_word(RAFT_HASH_SEED, a), b);
    size_t place = (size_t)hash & (map->capacity - 1);
    while (map->table[place].a != 0 && (map->table[place].a != a || map->table[place].b != b)) {
        place = (place + 1) & (map->capacity - 1);
    }
    return &map->table[place];
}

static void grow(struct raft_check_map *map)
{
    struct raft_check_map old = *map;
    map->capacity = old.capacity == 0 ? SLOTS_AT_FIRST : 2 * old.capacity;
    map->table = raft_calloc(map->capacity, sizeof *map->table);

    for (size_t i = 0; i < old.capacity; i++) {
        if (old.table[i].a != 0) {
            *find_hashed_slot(map, old.table[i].a, old.table[i].b) = old.table[i];
        }
    }
    free(old.table);
}
