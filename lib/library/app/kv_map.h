/* SPDX-License-Identifier: MIT
 *
 * The map of the key-value app: a chained hash table that grows by one bucket at a time (linear
 * hashing), so that no change takes long.
 *
 * A frozen map can be read as it was at that moment while it changes. Pairs that were replaced or
 * removed since then stay in their bucket until they are visited.
 *
 * The map also keeps a digest of its content: the sum of one hash for each pair. So the digest does
 * not depend on the order of insertion, and an update costs one pair. The map owns copies of keys
 * and values.
 */
#ifndef RAFT_APP_KV_MAP_H
#define RAFT_APP_KV_MAP_H

#include <stdint.h>

#include "base/span.h"

/* The slot of a key is the lowest 32 bits of its hash, in reverse order. Each bucket covers a range
 * of slots. Visits go from slot 0 to RAFT_KV_SLOTS. */
#define RAFT_KV_SLOTS (UINT64_C(1) << 32)

enum { RAFT_KV_PARTS = 48 };

struct raft_kv_pair;

struct raft_kv_map {
    struct raft_kv_pair **parts[RAFT_KV_PARTS]; /* buckets; each part doubles their number */
    size_t buckets_count;
    size_t count;     /* pairs */
    uint64_t bytes;   /* of their keys and values */
    uint64_t sum;     /* of the pairs' hashes */
    bool is_frozen;   /* until the last slot was visited */
    uint64_t visited; /* frozen: the next slot to visit */
};

struct raft_kv_visitor {
    void (*visit)(struct raft_kv_visitor *visitor, struct raft_span key, struct raft_span value);
};

/* A position in the order of the pairs. It is valid in any map, even if the key does not exist. */
struct raft_kv_position {
    uint64_t slot;        /* RAFT_KV_SLOTS = the end */
    struct raft_span key; /* just before this key of the slot; empty = before all its keys */
};

struct raft_kv_scanner {
    /* Returns false to end the scan before this pair. */
    bool (*take)(struct raft_kv_scanner *scanner, struct raft_span key, struct raft_span value);
};

void raft_kv_map_init(struct raft_kv_map *map);

/* Gives a new map at once the buckets that so many pairs need, so that it need not grow. */
void raft_kv_map_reserve(struct raft_kv_map *map, size_t pairs);

/* Destroys the map in steps: frees about so many bytes. False: all is freed. */
bool raft_kv_map_shrink(struct raft_kv_map *map, size_t bytes);

/* Finds the value of a key, valid until the next change. False: no such key. */
bool raft_kv_map_get(const struct raft_kv_map *map, struct raft_span key, struct raft_span *value);

void raft_kv_map_put(struct raft_kv_map *map, struct raft_span key, struct raft_span value);

/* False: no such key. */
bool raft_kv_map_remove(struct raft_kv_map *map, struct raft_span key);

void raft_kv_map_freeze(struct raft_kv_map *map);

/* Visits the pairs of one bucket, which begins at `slot`, and returns the first slot of the next
 * bucket. The order of all pairs depends on the keys alone. Unless the map is frozen, it must not
 * change between the visits. */
uint64_t raft_kv_map_visit(struct raft_kv_map *map, uint64_t slot, struct raft_kv_visitor *visitor);

uint64_t raft_kv_map_slot(struct raft_span key);

/* Passes the current pairs to the scanner in order, without disturbing the visit of a frozen map.
 * Stops after about steps_max looks at a bucket or pair. Returns the position at which to continue;
 * its key is valid until the next change. */
struct raft_kv_position raft_kv_map_scan(const struct raft_kv_map *map,
                                         struct raft_kv_position from, size_t steps_max,
                                         struct raft_kv_scanner *scanner);

#endif
