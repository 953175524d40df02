/* SPDX-License-Identifier: MIT
 *
 * Encodes packets, log records and dictionaries in msgpack; raft_body_*() decode them.
 * Each is one array. The entries of a packet have no index: they are consecutive after prev_index.
 */
#include <string.h>

#include <msgpack.h>

#include "base/assert.h"
#include "serializer/body.h"
#include "serializer/serializer.h"

/* Bytes of an entry's array header, term, type and binary header. */
enum { ENTRY_OVERHEAD = 1 + 9 + 1 + 5 };
/* Most writes are tiny. Up to this size, a loop is used to save the call of memcpy(). */
enum { SMALL_BYTES = 16 };

struct sink {
    char *buffer;
    size_t room;
    size_t used;
    bool full;
};

static int write_sink(void *context, const char *data, size_t bytes)
{
    struct sink *sink = context;
    if (sink->full || bytes > sink->room - sink->used) {
        sink->full = true;
        return -1;
    }

    char *to = sink->buffer + sink->used;
    sink->used += bytes;
    *to = *data; /* Each write has at least one byte. */

    if (bytes > SMALL_BYTES) {
        memcpy(to, data, bytes);
        return 0;
    }

    for (size_t i = 1; i < bytes; i++) {
        to[i] = data[i];
    }
    return 0;
}

/* Results are ignored here and below: a full sink stays full. */
static void put_array(msgpack_packer *packer, size_t elements)
{
    (void)msgpack_pack_array(packer, elements);
}

static void put_uint(msgpack_packer *packer, uint64_t value)
{
    (void)msgpack_pack_uint64(packer, value);
}

static void put_bool(msgpack_packer *packer, bool value)
{
    (void)(value ? msgpack_pack_true(packer) : msgpack_pack_false(packer));
}

static void put_bytes(msgpack_packer *packer, const void *data, size_t bytes)
{
    (void)msgpack_pack_bin(packer, bytes);
    if (bytes > 0) {
        (void)msgpack_pack_bin_body(packer, data, bytes);
    }
}

static bool has_same_head(const struct raft_entry *a, const struct raft_entry *b)
{
    return a->term == b->term && a->type == b->type && a->bytes == b->bytes;
}

/* An entry's "head" is its bytes before the payload. If it equals the previous entry's head, it is
 * copied instead of encoded again. */
static void encode_entries(msgpack_packer *packer, const struct raft_append *append)
{
    struct sink *sink = packer->data;
    size_t head_offset = 0;
    size_t head_bytes = 0;
    ASSERT(append->count <= RAFT_PACKET_ENTRIES_MAX);

    put_array(packer, append->count);
    for (uint32_t i = 0; i < append->count; i++) {
        const struct raft_entry *entry = &append->entries[i];
        ASSERT(entry->index == append->prev_index + 1 + i);
        if (i > 0 && has_same_head(entry, entry - 1)) {
            (void)write_sink(sink, sink->buffer + head_offset, head_bytes);
        } else {
            head_offset = sink->used;
            put_array(packer, 3);
            put_uint(packer, entry->term);
            put_uint(packer, (uint64_t)entry->type);
            (void)msgpack_pack_bin(packer, entry->bytes);
            head_bytes = sink->used - head_offset;
        }

        if (entry->bytes > 0) {
            (void)write_sink(sink, entry->data, entry->bytes);
        }
    }
}

static void encode_field(msgpack_packer *packer, const struct raft_body_field *field,
                         const struct raft_packet *packet)
{
    const void *from = (const char *)packet + field->offset;
    const struct raft_span *span = from;
    switch (field->kind) {
    case RAFT_BODY_U64:
        put_uint(packer, *(const uint64_t *)from);
        break;
    case RAFT_BODY_U32:
        put_uint(packer, *(const uint32_t *)from);
        break;
    case RAFT_BODY_BOOLEAN:
        put_bool(packer, *(const bool *)from);
        break;
    case RAFT_BODY_CLIENT:
        put_bytes(packer, from, sizeof packet->request.client);
        break;
    case RAFT_BODY_SPAN:
        put_bytes(packer, span->data, span->bytes);
        break;
    case RAFT_BODY_ENTRIES:
        encode_entries(packer, &packet->message.append);
        break;
    }
}

static size_t encode_packet(const struct raft_serializer *, const struct raft_packet *packet,
                            void *buffer, size_t bytes)
{
    struct sink sink = {.buffer = buffer, .room = bytes};
    struct raft_body_schema schema = raft_body_schema(packet);
    msgpack_packer packer;
    msgpack_packer_init(&packer, &sink, write_sink);

    put_array(&packer, schema.count);
    for (uint32_t i = 0; i < schema.count; i++) {
        encode_field(&packer, &schema.fields[i], packet);
    }

    return sink.full ? 0 : sink.used;
}

static size_t encode_record(const struct raft_serializer *, const struct raft_entry *entry,
                            void *buffer, size_t bytes)
{
    struct sink sink = {.buffer = buffer, .room = bytes};
    msgpack_packer packer;
    msgpack_packer_init(&packer, &sink, write_sink);

    put_array(&packer, 4);
    put_uint(&packer, entry->index);
    put_uint(&packer, entry->term);
    put_uint(&packer, (uint64_t)entry->type);
    put_bytes(&packer, entry->data, entry->bytes);

    return sink.full ? 0 : sink.used;
}

/* A pair is [key, kind, value]. A negative integer v is written as -1 - v. */
static void encode_pair(msgpack_packer *packer, const struct raft_pair *pair)
{
    put_array(packer, 3);
    put_bytes(packer, pair->key.data, pair->key.bytes);
    switch (pair->kind) {
    case RAFT_PAIR_INTEGER:
        put_uint(packer, pair->integer < 0 ? RAFT_BODY_NEGATIVE : RAFT_BODY_POSITIVE);
        put_uint(packer, (uint64_t)(pair->integer < 0 ? -1 - pair->integer : pair->integer));
        break;
    case RAFT_PAIR_BOOL:
        put_uint(packer, RAFT_BODY_BOOL);
        put_bool(packer, pair->truth);
        break;
    case RAFT_PAIR_BYTES:
        put_uint(packer, RAFT_BODY_BYTES);
        put_bytes(packer, pair->bytes.data, pair->bytes.bytes);
        break;
    }
}

static size_t encode_dict(const struct raft_serializer *, const struct raft_dict *dict,
                          void *buffer, size_t bytes)
{
    struct sink sink = {.buffer = buffer, .room = bytes};
    msgpack_packer packer;
    msgpack_packer_init(&packer, &sink, write_sink);

    put_array(&packer, dict->count);
    for (uint32_t i = 0; i < dict->count; i++) {
        encode_pair(&packer, &dict->pairs[i]);
    }

    return sink.full ? 0 : sink.used;
}

static size_t entry_bytes_max(const struct raft_serializer *, uint32_t payload_bytes)
{
    return ENTRY_OVERHEAD + (size_t)payload_bytes;
}

static const struct raft_serializer_ops msgpack_ops = {
    .version = RAFT_SERIALIZER_VERSION,
    .name = "msgpack",
    .encode = encode_packet,
    .decode = raft_body_packet,
    .entry_bytes = entry_bytes_max,
    .encode_record = encode_record,
    .decode_record = raft_body_record,
    .encode_dict = encode_dict,
    .decode_dict = raft_body_dict,
};

const struct raft_serializer *raft_serializer_msgpack(void)
{
    static const struct raft_serializer serializer = {.ops = &msgpack_ops};
    return &serializer;
}
