/* SPDX-License-Identifier: MIT
 *
 * The key-value app: put, get, del, cas and listings. Its state is a map.
 *
 * A snapshot (builtin.h) has the number of pairs, and the pairs in the order of
 * raft_kv_map_visit(), each after its lengths. Equal maps give equal bytes.
 */
#include <string.h>

#include "app/builtin.h"
#include "app/kv.h"
#include "app/kv_list.h"
#include "app/kv_map.h"
#include "base/bytes.h"
#include "base/hash.h"

enum { LENGTHS_BYTES = 2 + 4 }; /* of key and value, before each pair of a snapshot */

static_assert(1 + RAFT_KV_VALUE_BYTES_MAX <= RAFT_APP_RESULT_BYTES_MAX, "a result must fit");

/* -- commands -----------------------------------------------------------------------------------*/

static const struct raft_span nothing;

static size_t write_result(uint8_t *result, enum raft_kv_status status, struct raft_span value)
{
    result[0] = (uint8_t)status;
    return (size_t)(raft_bytes_put_span(result + 1, value) - result);
}

static size_t run_get(const struct raft_kv_map *map, struct raft_span key, uint8_t *result)
{
    struct raft_span value = {0};
    bool exists = raft_kv_map_get(map, key, &value);
    return write_result(result, exists ? RAFT_KV_OK : RAFT_KV_NOT_FOUND, value);
}

static size_t run_cas(struct raft_kv_map *map, const struct raft_kv_command *command,
                      uint8_t *result)
{
    struct raft_span value = {0};
    if (!raft_kv_map_get(map, command->key, &value)) {
        return write_result(result, RAFT_KV_NOT_FOUND, nothing);
    }

    if (value.bytes != command->expected.bytes ||
        (value.bytes > 0 && memcmp(value.data, command->expected.data, value.bytes) != 0)) {
        return write_result(result, RAFT_KV_MISMATCH, value);
    }

    raft_kv_map_put(map, command->key, command->value);
    return write_result(result, RAFT_KV_OK, nothing);
}

static size_t apply(void *map, struct raft_span command, uint8_t *result)
{
    struct raft_kv_command decoded;
    if (!raft_kv_decode(command, &decoded)) {
        return write_result(result, RAFT_KV_BAD, nothing);
    }

    switch (decoded.op) {
    case RAFT_KV_PUT:
        raft_kv_map_put(map, decoded.key, decoded.value);
        return write_result(result, RAFT_KV_OK, nothing);
    case RAFT_KV_GET:
        return run_get(map, decoded.key, result);
    case RAFT_KV_DEL:
        return write_result(
            result, raft_kv_map_remove(map, decoded.key) ? RAFT_KV_OK : RAFT_KV_NOT_FOUND, nothing);
    case RAFT_KV_CAS:
        return run_cas(map, &decoded, result);
    }
    return write_result(result, RAFT_KV_BAD, nothing);
}

static size_t query(const void *map, struct raft_span command, uint8_t *result)
{
    struct raft_kv_command decoded;
    if (raft_kv_decode(command, &decoded) && decoded.op == RAFT_KV_GET) {
        return run_get(map, decoded.key, result);
    }

    size_t page_bytes = raft_kv_list_run(map, command, result);
    return page_bytes > 0 ? page_bytes : write_result(result, RAFT_KV_BAD, nothing);
}

static uint64_t digest(const void *state)
{
    const struct raft_kv_map *map = state;
    return raft_hash_word(raft_hash_word(RAFT_HASH_SEED, map->sum), map->count);
}

/* -- snapshots ----------------------------------------------------------------------------------*/

static uint64_t measure(const void *state)
{
    const struct raft_kv_map *map = state;
    return map->bytes + map->count * LENGTHS_BYTES;
}

static bool removes_pair(const void *map, struct raft_span command)
{
    struct raft_kv_command decoded;
    struct raft_span value;
    return raft_kv_decode(command, &decoded) && decoded.op == RAFT_KV_DEL &&
           raft_kv_map_get(map, decoded.key, &value);
}

static uint64_t count_pairs(const void *state)
{
    return ((const struct raft_kv_map *)state)->count;
}

static uint64_t freeze(void *state)
{
    struct raft_kv_map *map = state;
    raft_kv_map_freeze(map);
    return map->count;
}

struct pair_writer {
    struct raft_kv_visitor visitor; /* first, for the cast in write_pair() */
    struct raft_app_sink *sink;
    size_t bytes;
};

static void write_pair(struct raft_kv_visitor *visitor, struct raft_span key,
                       struct raft_span value)
{
    struct pair_writer *writer = (struct pair_writer *)visitor;
    uint8_t lengths[LENGTHS_BYTES];
    (void)raft_bytes_put(raft_bytes_put(lengths, key.bytes, 2), value.bytes, 4);

    raft_app_put_span(writer->sink, (struct raft_span){lengths, sizeof lengths});
    raft_app_put_span(writer->sink, key);
    raft_app_put_span(writer->sink, value);
    writer->bytes += sizeof lengths + key.bytes + value.bytes;
}

/* Writes the next buckets of the frozen map. Returns true if more are left. */
static bool write_pairs(void *state, size_t bytes_max, struct raft_app_sink *sink)
{
    struct raft_kv_map *map = state;
    struct pair_writer writer = {.visitor = {write_pair}, .sink = sink};
    while (map->is_frozen && writer.bytes < bytes_max) {
        writer.bytes += LENGTHS_BYTES; /* Empty buckets cost time too. */
        (void)raft_kv_map_visit(map, map->visited, &writer.visitor); /* It moves `visited`. */
    }
    return map->is_frozen;
}

static void begin_restore(void *map, uint64_t pairs, size_t bytes)
{
    size_t pairs_max = bytes / (LENGTHS_BYTES + 1); /* `pairs` is untrusted; only so many fit. */
    raft_kv_map_init(map);
    raft_kv_map_reserve(map, pairs < pairs_max ? pairs : pairs_max);
}

static void read_pair(void *map, struct raft_reader *reader)
{
    uint64_t key_bytes = raft_reader_number(reader, 2);
    uint64_t value_bytes = raft_reader_number(reader, 4);
    raft_reader_require(reader, key_bytes >= 1 && key_bytes <= RAFT_KV_KEY_BYTES_MAX);
    raft_reader_require(reader, value_bytes <= RAFT_KV_VALUE_BYTES_MAX);

    struct raft_span key = raft_reader_span(reader, key_bytes);
    struct raft_span value = raft_reader_span(reader, value_bytes);
    if (!reader->bad) {
        raft_kv_map_put(map, key, value);
    }
}

/* False if the snapshot has repeated a key, because the map then has fewer pairs. */
static bool has_all_pairs(const void *map, uint64_t pairs)
{
    return ((const struct raft_kv_map *)map)->count == pairs;
}

static bool shrink(void *map, size_t bytes)
{
    return raft_kv_map_shrink(map, bytes);
}

struct raft_app *raft_app_kv_create(void)
{
    static const struct raft_builtin_kind kind = {.state_bytes = sizeof(struct raft_kv_map),
                                                  .begin = begin_restore,
                                                  .apply = apply,
                                                  .query = query,
                                                  .digest = digest,
                                                  .freeze = freeze,
                                                  .is_whole = has_all_pairs,
                                                  .measure = measure,
                                                  .removes = removes_pair,
                                                  .count = count_pairs,
                                                  .write = write_pairs,
                                                  .read = read_pair,
                                                  .shrink = shrink};
    return raft_builtin_create(&kind);
}
