/* SPDX-License-Identifier: MIT */
/* A hash table (linear hashing). For a snapshot it is "frozen": a visit then reads the pairs as
 * they were at that moment, bucket by bucket, while the map goes on changing. A "slot" is a
 * position of the visit: the lowest SLOT_BITS of a hash, reversed. The buckets are in several
 * arrays ("parts"), so that growing never copies them. */
#include "app/kv_map.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hash.h"

enum { BUCKETS_AT_FIRST = 64, SLOT_BITS = 32 };

struct raft_kv_pair {
    struct raft_kv_pair *next; /* in the same bucket */
    uint64_t hash;             /* of the key */
    uint64_t pair_hash;        /* of key and value; a part of the map's sum */
    uint32_t value_bytes;
    uint16_t key_bytes;
    bool is_new;    /* added since the map was frozen, so the visit skips it */
    bool is_gone;   /* removed since then, but kept for the visit */
    uint8_t data[]; /* key, then value */
};

static uint64_t hash_key(struct raft_span key);
static uint64_t hash_pair(const struct raft_kv_pair *pair);
static struct raft_kv_pair **find_bucket(const struct raft_kv_map *map, size_t number);
static size_t find_bucket_number(const struct raft_kv_map *map, uint64_t hash);
static unsigned count_bits(const struct raft_kv_map *map, size_t number);
static struct raft_kv_pair **find_link(const struct raft_kv_map *map, uint64_t hash,
                                       struct raft_span key);
static bool is_unvisited(const struct raft_kv_map *map, uint64_t hash);
static bool remove_pair(struct raft_kv_map *map, struct raft_kv_pair **link);
static struct raft_kv_pair *make_pair(uint64_t hash, struct raft_span key, struct raft_span value);
static void add_part(struct raft_kv_map *map, size_t number);
static void add_bucket(struct raft_kv_map *map);
static struct raft_kv_pair *find_next_in_order(struct raft_kv_pair *pair,
                                               const struct raft_kv_pair *former);
static void end_visit(struct raft_kv_pair **link);
static uint64_t reverse_bits(uint64_t word);
static int compare_pairs(const struct raft_kv_pair *one, const struct raft_kv_pair *other);

void raft_kv_map_init(struct raft_kv_map *map)
{
    *map = (struct raft_kv_map){.buckets_count = BUCKETS_AT_FIRST};
    map->parts[0] = raft_calloc(BUCKETS_AT_FIRST, sizeof *map->parts[0]);
}

void raft_kv_map_reserve(struct raft_kv_map *map, size_t pairs)
{
    ASSERT(map->count == 0 && map->buckets_count == BUCKETS_AT_FIRST);
    for (size_t number = BUCKETS_AT_FIRST; number < pairs; number *= 2) {
        add_part(map, number);
    }
    map->buckets_count = pairs > BUCKETS_AT_FIRST ? pairs : BUCKETS_AT_FIRST;
}

bool raft_kv_map_shrink(struct raft_kv_map *map, size_t bytes)
{
    for (size_t freed = 0; map->buckets_count > 0 && freed < bytes;) {
        struct raft_kv_pair **bucket = find_bucket(map, map->buckets_count - 1);
        struct raft_kv_pair *pair = *bucket;
        freed += sizeof *bucket; /* An empty bucket counts as work too. */
        if (pair == nullptr) {
            map->buckets_count--;
        } else {
            freed += pair->key_bytes + pair->value_bytes;
            *bucket = pair->next;
            free(pair);
        }
    }

    for (int i = 0; i < RAFT_KV_PARTS && map->buckets_count == 0; i++) {
        free(map->parts[i]);
        map->parts[i] = nullptr;
    }
    return map->buckets_count > 0;
}

bool raft_kv_map_get(const struct raft_kv_map *map, struct raft_span key, struct raft_span *value)
{
    const struct raft_kv_pair *pair = *find_link(map, hash_key(key), key);
    if (pair == nullptr) {
        return false;
    }
    *value = (struct raft_span){pair->data + pair->key_bytes, pair->value_bytes};
    return true;
}

void raft_kv_map_put(struct raft_kv_map *map, struct raft_span key, struct raft_span value)
{
    uint64_t hash = hash_key(key);
    /* Copies first: the value may point into the old pair. */
    struct raft_kv_pair *pair = make_pair(hash, key, value);

    (void)remove_pair(map, find_link(map, hash, key)); /* There may be none. */

    /* The table grows by one bucket at a time, so no put moves all pairs. */
    if (map->count >= map->buckets_count) {
        add_bucket(map);
    }

    struct raft_kv_pair **bucket = find_bucket(map, find_bucket_number(map, hash));

    /* The snapshot must skip this pair if it has still to visit its bucket. */
    pair->is_new = is_unvisited(map, hash);
    pair->next = *bucket;
    *bucket = pair;

    map->count++;
    map->bytes += key.bytes + value.bytes;
    map->sum += pair->pair_hash;
}

bool raft_kv_map_remove(struct raft_kv_map *map, struct raft_span key)
{
    return remove_pair(map, find_link(map, hash_key(key), key));
}

void raft_kv_map_freeze(struct raft_kv_map *map)
{
    struct raft_kv_visitor unused = {.visit = nullptr};
    while (map->is_frozen) { /* ends an unfinished snapshot */
        (void)raft_kv_map_visit(map, map->visited, &unused);
    }

    map->is_frozen = true;
    map->visited = 0;
}

/* The lowest bits of a hash select its bucket. So with reversed bits the order stays the same when
 * the table grows: a bucket is split into two neighbours. */
uint64_t raft_kv_map_visit(struct raft_kv_map *map, uint64_t slot, struct raft_kv_visitor *visitor)
{
    uint64_t hash = reverse_bits(slot << SLOT_BITS);
    size_t number = find_bucket_number(map, hash);
    struct raft_kv_pair **bucket = find_bucket(map, number);

    struct raft_kv_pair *pair = find_next_in_order(*bucket, nullptr);
    for (; pair != nullptr && visitor->visit != nullptr; pair = find_next_in_order(*bucket, pair)) {
        visitor->visit(visitor, (struct raft_span){pair->data, pair->key_bytes},
                       (struct raft_span){pair->data + pair->key_bytes, pair->value_bytes});
    }

    slot += RAFT_KV_SLOTS >> count_bits(map, number);
    if (map->is_frozen) {
        end_visit(bucket);
        map->visited = slot;
        map->is_frozen = slot < RAFT_KV_SLOTS;
    }
    return slot;
}

uint64_t raft_kv_map_slot(struct raft_span key)
{
    return reverse_bits(hash_key(key)) >> SLOT_BITS;
}

static struct raft_kv_position position_of(const struct raft_kv_pair *pair)
{
    return (struct raft_kv_position){.slot = reverse_bits(pair->hash) >> SLOT_BITS,
                                     .key = {pair->data, pair->key_bytes}};
}

static bool precedes(struct raft_kv_position one, struct raft_kv_position other)
{
    if (one.slot != other.slot) {
        return one.slot < other.slot;
    }

    size_t bytes = one.key.bytes < other.key.bytes ? one.key.bytes : other.key.bytes;
    int order = bytes > 0 ? memcmp(one.key.data, other.key.data, bytes) : 0;
    return order != 0 ? order < 0 : one.key.bytes < other.key.bytes;
}

/* Returns the first current pair of a bucket at or after `from`, other than `taken`, or nullptr. */
static const struct raft_kv_pair *find_next_current(const struct raft_kv_pair *pair,
                                                    struct raft_kv_position from,
                                                    const struct raft_kv_pair *taken, size_t *steps)
{
    const struct raft_kv_pair *least = nullptr;
    for (; pair != nullptr; pair = pair->next) {
        ++*steps;
        if (pair->is_gone || pair == taken || precedes(position_of(pair), from)) {
            continue;
        }

        if (least == nullptr || precedes(position_of(pair), position_of(least))) {
            least = pair;
        }
    }
    return least;
}

struct raft_kv_position raft_kv_map_scan(const struct raft_kv_map *map,
                                         struct raft_kv_position from, size_t steps_max,
                                         struct raft_kv_scanner *scanner)
{
    const struct raft_kv_pair *taken = nullptr;
    for (size_t steps = 0; from.slot < RAFT_KV_SLOTS; steps++) {
        bool is_last_step = steps >= steps_max;
        size_t number = find_bucket_number(map, reverse_bits(from.slot << SLOT_BITS));
        taken = find_next_current(*find_bucket(map, number), from, taken, &steps);

        if (taken != nullptr) {
            from = position_of(taken);
        } else {
            /* The position may lie anywhere in the bucket's range of slots. */
            uint64_t width = RAFT_KV_SLOTS >> count_bits(map, number);
            from = (struct raft_kv_position){.slot = (from.slot | (width - 1)) + 1};
        }

        if (is_last_step) {
            break;
        }

        if (taken != nullptr) {
            const struct raft_span value = {taken->data + taken->key_bytes, taken->value_bytes};
            if (!scanner->take(scanner, from.key, value)) {
                break;
            }
        }
    }

    return from;
}

/* number must not be 0. */
static unsigned floor_log2(size_t number)
{
    return 63 - (unsigned)__builtin_clzll(number);
}

/* Part 0 has the first buckets, part n as many as all parts before it. */
static struct raft_kv_pair **find_bucket(const struct raft_kv_map *map, size_t number)
{
    if (number < BUCKETS_AT_FIRST) {
        return &map->parts[0][number];
    }

    unsigned log = floor_log2(number);
    return &map->parts[log - floor_log2(BUCKETS_AT_FIRST) + 1][number - ((size_t)1 << log)];
}

/* Returns the number of a hash's bucket. The hash is cut to the bits that the next power of two
 * needs. If that bucket does not exist yet, the highest of these bits is dropped. */
static size_t find_bucket_number(const struct raft_kv_map *map, uint64_t hash)
{
    size_t high = (size_t)1 << floor_log2(map->buckets_count);
    size_t number = hash & (2 * high - 1);
    return number < map->buckets_count ? number : number - high;
}

/* Returns how many of the lowest bits of a hash select this bucket. */
static unsigned count_bits(const struct raft_kv_map *map, size_t number)
{
    unsigned log = floor_log2(map->buckets_count);
    size_t high = (size_t)1 << log;
    bool is_split = (number & (high - 1)) + high < map->buckets_count;
    return is_split ? log + 1 : log;
}

/* Adds the part that begins with this bucket. */
static void add_part(struct raft_kv_map *map, size_t number)
{
    unsigned part = floor_log2(number) - floor_log2(BUCKETS_AT_FIRST) + 1;
    map->parts[part] = raft_calloc(number, sizeof *map->parts[part]);
}

/* Adds a bucket, and moves to it the pairs of the bucket that it splits. */
static void add_bucket(struct raft_kv_map *map)
{
    size_t number = map->buckets_count;
    unsigned log = floor_log2(number);
    if (number == (size_t)1 << log) {
        add_part(map, number);
    }

    struct raft_kv_pair **from = find_bucket(map, number - ((size_t)1 << log));
    struct raft_kv_pair **to = find_bucket(map, number);
    map->buckets_count++;
    while (*from != nullptr) {
        struct raft_kv_pair *pair = *from;
        if (find_bucket_number(map, pair->hash) == number) {
            *from = pair->next;
            pair->next = *to;
            *to = pair;
        } else {
            from = &pair->next;
        }
    }
}

/* Returns the link that points to the pair, or the nullptr at the end of its bucket. */
static struct raft_kv_pair **find_link(const struct raft_kv_map *map, uint64_t hash,
                                       struct raft_span key)
{
    struct raft_kv_pair **link = find_bucket(map, find_bucket_number(map, hash));

    /* A removed pair that only the snapshot still needs does not match. */
    while (*link != nullptr &&
           ((*link)->hash != hash || (*link)->is_gone || (*link)->key_bytes != key.bytes ||
            memcmp((*link)->data, key.data, key.bytes) != 0)) {
        link = &(*link)->next;
    }
    return link;
}

/* Whether the map is frozen and this hash will still be visited. */
static bool is_unvisited(const struct raft_kv_map *map, uint64_t hash)
{
    return map->is_frozen && reverse_bits(hash) >> SLOT_BITS >= map->visited;
}

/* Removes the pair that the link points to. Returns false if the link is empty. */
static bool remove_pair(struct raft_kv_map *map, struct raft_kv_pair **link)
{
    struct raft_kv_pair *pair = *link;
    if (pair == nullptr) {
        return false;
    }

    map->count--;
    map->bytes -= pair->key_bytes + pair->value_bytes;
    map->sum -= pair->pair_hash;

    /* A snapshot that has not reached this pair yet still needs it. */
    if (!pair->is_new && is_unvisited(map, pair->hash)) {
        pair->is_gone = true;
        return true;
    }

    *link = pair->next;
    free(pair);
    return true;
}

static struct raft_kv_pair *make_pair(uint64_t hash, struct raft_span key, struct raft_span value)
{
    struct raft_kv_pair *pair = raft_malloc(sizeof *pair + key.bytes + value.bytes);
    ASSERT(key.bytes <= UINT16_MAX && value.bytes <= UINT32_MAX);
    *pair = (struct raft_kv_pair){
        .hash = hash, .key_bytes = (uint16_t)key.bytes, .value_bytes = (uint32_t)value.bytes};
    (void)raft_bytes_put_span(raft_bytes_put_span(pair->data, key), value);
    pair->pair_hash = hash_pair(pair);
    return pair;
}

/* Returns the pair of a bucket that follows `former` (nullptr = the start) in the order of
 * compare_pairs(); nullptr after the last one. Skips pairs that were added since the freeze. */
static struct raft_kv_pair *find_next_in_order(struct raft_kv_pair *pair,
                                               const struct raft_kv_pair *former)
{
    struct raft_kv_pair *least = nullptr;
    for (; pair != nullptr; pair = pair->next) {
        bool follows = !pair->is_new && (former == nullptr || compare_pairs(former, pair) < 0);
        if (follows && (least == nullptr || compare_pairs(pair, least) < 0)) {
            least = pair;
        }
    }
    return least;
}

/* After the visit of a frozen bucket: frees its removed pairs, and clears is_new. */
static void end_visit(struct raft_kv_pair **link)
{
    while (*link != nullptr) {
        struct raft_kv_pair *pair = *link;
        pair->is_new = false;
        if (pair->is_gone) {
            *link = pair->next;
            free(pair);
        } else {
            link = &pair->next;
        }
    }
}

static uint64_t hash_key(struct raft_span key)
{
    return raft_hash_words(RAFT_HASH_SEED, key.data, key.bytes);
}

/* Contains the key's length, so that "a" -> "bc" and "ab" -> "c" differ. */
static uint64_t hash_pair(const struct raft_kv_pair *pair)
{
    uint64_t hash = raft_hash_word(RAFT_HASH_SEED, pair->key_bytes);
    return raft_hash_words(hash, pair->data, pair->key_bytes + pair->value_bytes);
}

/* Reverses the bits of each byte, then the bytes. */
static uint64_t reverse_bits(uint64_t word)
{
    word = (word >> 1 & 0x5555555555555555U) | (word & 0x5555555555555555U) << 1;
    word = (word >> 2 & 0x3333333333333333U) | (word & 0x3333333333333333U) << 2;
    word = (word >> 4 & 0x0f0f0f0f0f0f0f0fU) | (word & 0x0f0f0f0f0f0f0f0fU) << 4;
    return __builtin_bswap64(word);
}

static int compare_pairs(const struct raft_kv_pair *one, const struct raft_kv_pair *other)
{
    uint64_t a = reverse_bits(one->hash);
    uint64_t b = reverse_bits(other->hash);
    if (a != b) {
        return a < b ? -1 : 1;
    }

    size_t bytes = one->key_bytes < other->key_bytes ? one->key_bytes : other->key_bytes;
    int order = memcmp(one->data, other->data, bytes);
    return order != 0 ? order : one->key_bytes - other->key_bytes;
}
