/* SPDX-License-Identifier: MIT */
/* Defines the fields of each packet type, and decodes and validates packets. A body is a msgpack
 * array with the fields in the order of its table. The encoder uses the same tables.
 * Also decodes the records of the log, and dictionaries. */
#include "serializer/body.h"

#include <string.h>

#include "serializer/cursor.h"

#define FIELD(kind, member, max) {RAFT_BODY_##kind, offsetof(struct raft_packet, member), max}
/* A NUMBER is a term, index or size, which has an upper limit. */
#define NUMBER(member)         FIELD(U64, member, RAFT_BODY_NUMBER_MAX)
#define ANY_U64(member)        FIELD(U64, member, UINT64_MAX)
#define U32_UP_TO(member, max) FIELD(U32, member, max)
#define BOOLEAN(member)        FIELD(BOOLEAN, member, 1)
#define CLIENT(member)         FIELD(CLIENT, member, 16)
#define BYTES(member, max)     FIELD(SPAN, member, max)
#define ENTRIES(member)        FIELD(ENTRIES, member, 0)

#define STAMP                                                                                      \
    ANY_U64(stamp.folder), ANY_U64(stamp.founding), BOOLEAN(stamp.is_settled),                     \
        ANY_U64(stamp.expects)
/* Without a stamp (serializer.h), the last fields are left out: of a message the stamp, and of a
 * STATE packet all from `extent` on. The two commit indexes are also left out if both are 0. */
enum {
    STAMP_FIELDS = 4,
    COMMIT_FIELDS = 2,
    WAIVER_FIELDS = 1, /* of a chunk; it is left out if it is false */
    STAMPED_STATE_FIELDS = 3 + STAMP_FIELDS + COMMIT_FIELDS /* 3: extent, asks, awaits */
};

static const struct raft_body_field vote[] = {
    NUMBER(message.term),           BOOLEAN(message.vote.pre),
    BOOLEAN(message.vote.transfer), NUMBER(message.vote.last_index),
    NUMBER(message.vote.last_term), STAMP};
static const struct raft_body_field vote_reply[] = {NUMBER(message.term),
                                                    BOOLEAN(message.vote_reply.pre),
                                                    BOOLEAN(message.vote_reply.granted), STAMP};
static const struct raft_body_field append[] = {NUMBER(message.term),
                                                NUMBER(message.append.prev_index),
                                                NUMBER(message.append.prev_term),
                                                NUMBER(message.append.commit),
                                                ENTRIES(message.append),
                                                STAMP};
static const struct raft_body_field append_reply[] = {NUMBER(message.term),
                                                      BOOLEAN(message.append_reply.ok),
                                                      NUMBER(message.append_reply.index),
                                                      NUMBER(message.append_reply.hint_index),
                                                      NUMBER(message.append_reply.hint_term),
                                                      NUMBER(message.append_reply.last),
                                                      BOOLEAN(message.append_reply.full),
                                                      STAMP};
static const struct raft_body_field term_only[] = {NUMBER(message.term), STAMP};
static const struct raft_body_field snapshot[] = {NUMBER(message.term),
                                                  NUMBER(message.snapshot.index),
                                                  NUMBER(message.snapshot.term),
                                                  NUMBER(message.snapshot.bytes),
                                                  ANY_U64(message.snapshot.checksum),
                                                  STAMP};
static const struct raft_body_field read_reply[] = {NUMBER(message.term),
                                                    BOOLEAN(message.read_reply.refused),
                                                    NUMBER(message.read_reply.index), STAMP};
static const struct raft_body_field request[] = {
    CLIENT(request.client), ANY_U64(request.seq), NUMBER(request.known),
    U32_UP_TO(request.read, RAFT_READ_LOCAL), BYTES(request.command, RAFT_PACKET_BYTES_MAX)};
static const struct raft_body_field reply[] = {CLIENT(reply.client),
                                               ANY_U64(reply.seq),
                                               U32_UP_TO(reply.status, RAFT_REPLY_CUT),
                                               U32_UP_TO(reply.leader, UINT32_MAX),
                                               NUMBER(reply.index),
                                               NUMBER(reply.term),
                                               BYTES(reply.result, RAFT_PACKET_BYTES_MAX)};
static const struct raft_body_field fetch[] = {NUMBER(fetch.index), ANY_U64(fetch.checksum),
                                               NUMBER(fetch.offset),
                                               U32_UP_TO(fetch.bytes, RAFT_CHUNK_BYTES_MAX)};
static const struct raft_body_field chunk[] = {NUMBER(chunk.index),
                                               ANY_U64(chunk.checksum),
                                               NUMBER(chunk.offset),
                                               ANY_U64(chunk.data_checksum),
                                               BYTES(chunk.data, RAFT_CHUNK_BYTES_MAX),
                                               BOOLEAN(chunk.is_waived)};

static const struct raft_body_field line[] = {BYTES(line.text, RAFT_PACKET_BYTES_MAX)};

#define DIGEST(i) NUMBER(state.digests[i].index), ANY_U64(state.digests[i].digest)
static const struct raft_body_field state[] = {ANY_U64(state.features),
                                               ANY_U64(state.known),
                                               NUMBER(state.differs),
                                               NUMBER(state.equal),
                                               DIGEST(0),
                                               DIGEST(1),
                                               DIGEST(2),
                                               DIGEST(3),
                                               NUMBER(state.former),
                                               NUMBER(state.lost),
                                               NUMBER(state.removed),
                                               U32_UP_TO(state.extent, RAFT_EXTENT_COMMITTED),
                                               BOOLEAN(state.asks),
                                               U32_UP_TO(state.awaits, UINT32_MAX),
                                               STAMP,
                                               NUMBER(state.commit),
                                               NUMBER(state.commit_of_others)};
static_assert(RAFT_STATE_DIGESTS == 4, "each digest has its fields");

#define SCHEMA(fields) fields, sizeof fields / sizeof fields[0]

/* The index is the type in a datagram's header: the message type, or else the packet kind. */
static const struct raft_body_schema schemas[] = {
    [RAFT_MESSAGE_VOTE] = {SCHEMA(vote)},
    [RAFT_MESSAGE_VOTE_REPLY] = {SCHEMA(vote_reply)},
    [RAFT_MESSAGE_APPEND] = {SCHEMA(append)},
    [RAFT_MESSAGE_APPEND_REPLY] = {SCHEMA(append_reply)},
    [RAFT_MESSAGE_TIMEOUT_NOW] = {SCHEMA(term_only)},
    [RAFT_MESSAGE_SNAPSHOT] = {SCHEMA(snapshot)},
    [RAFT_MESSAGE_READ] = {SCHEMA(term_only)},
    [RAFT_MESSAGE_READ_REPLY] = {SCHEMA(read_reply)},
    [RAFT_PACKET_REQUEST] = {SCHEMA(request)},
    [RAFT_PACKET_REPLY] = {SCHEMA(reply)},
    [RAFT_PACKET_FETCH] = {SCHEMA(fetch)},
    [RAFT_PACKET_CHUNK] = {SCHEMA(chunk)},
    [RAFT_PACKET_LINE] = {SCHEMA(line)},
    [RAFT_PACKET_STATE] = {SCHEMA(state)},
};

static struct raft_body_schema find_full_schema(const struct raft_packet *packet)
{
    bool is_message = packet->kind == RAFT_PACKET_MESSAGE;
    size_t type = is_message ? (size_t)packet->message.type : (size_t)packet->kind;
    bool is_message_type = type < RAFT_PACKET_REQUEST; /* The other kinds follow these types. */
    bool is_known = type < sizeof schemas / sizeof schemas[0] && is_message == is_message_type;
    return is_known ? schemas[type] : (struct raft_body_schema){nullptr, 0};
}

struct raft_body_schema raft_body_schema(const struct raft_packet *packet)
{
    struct raft_body_schema schema = find_full_schema(packet);
    bool lacks_stamp = packet->stamp.folder == 0;

    if (packet->kind == RAFT_PACKET_MESSAGE && schema.count > 0 && lacks_stamp) {
        schema.count -= STAMP_FIELDS;
    } else if (packet->kind == RAFT_PACKET_STATE && lacks_stamp) {
        schema.count -= STAMPED_STATE_FIELDS;
    } else if (packet->kind == RAFT_PACKET_STATE &&
               (packet->state.commit | packet->state.commit_of_others) == 0) {
        schema.count -= COMMIT_FIELDS;
    } else if (packet->kind == RAFT_PACKET_CHUNK && !packet->chunk.is_waived) {
        schema.count -= WAIVER_FIELDS;
    }

    return schema;
}

static uint64_t read_number(struct raft_reader *reader)
{
    return raft_cursor_uint(reader, RAFT_BODY_NUMBER_MAX);
}

static enum raft_entry_type read_entry_type(struct raft_reader *reader)
{
    uint64_t value = raft_cursor_uint(reader, UINT8_MAX);
    switch (value) {
#define X(name, value, text) case RAFT_ENTRY_##name:
        RAFT_ENTRY_TYPES(X)
#undef X
        return (enum raft_entry_type)value;
    default: /* received, so it may be anything */
        raft_reader_require(reader, false);
        return RAFT_ENTRY_NOOP;
    }
}

static void decode_entry(struct raft_reader *reader, struct raft_entry *entry)
{
    raft_cursor_tuple(reader, 3);
    entry->term = read_number(reader);
    entry->type = read_entry_type(reader);
    struct raft_span payload = raft_cursor_bytes(reader, RAFT_PACKET_BYTES_MAX);
    entry->data = payload.data;
    entry->bytes = (uint32_t)payload.bytes;
}

/* Most entries have the term and size of the one before, and so the same bytes before the payload.
 * These need no second check. Returns false, and reads nothing, if the next entry differs. */
static bool decode_similar(struct raft_reader *reader, struct raft_span head,
                           const struct raft_entry *former, struct raft_entry *entry)
{
    if (former->bytes == 0 || reader->left < head.bytes + former->bytes ||
        memcmp(reader->next, head.data, head.bytes) != 0) {
        return false;
    }

    *entry = *former;
    entry->data = raft_reader_take(reader, head.bytes + former->bytes) + head.bytes;
    return true;
}

/* The terms of entries never decrease and never exceed the message's. */
static void decode_entries(struct raft_reader *reader, struct raft_message *message,
                           struct raft_entry *entries, uint32_t entries_max)
{
    struct raft_append *target = &message->append;
    target->count = raft_cursor_array(reader, entries_max);
    target->entries = entries;
    struct raft_span head = {.data = nullptr}; /* the bytes of the last entry before its payload */

    /* Terms begin at 1. */
    raft_term term_min = target->prev_term == 0 ? 1 : target->prev_term;

    for (uint32_t i = 0; i < target->count && !reader->bad; i++) {
        if (i == 0 || !decode_similar(reader, head, &entries[i - 1], &entries[i])) {
            head = (struct raft_span){reader->next, reader->left};
            decode_entry(reader, &entries[i]);

            /* What was read, less the payload, is the head that the next entry is compared with. */
            head.bytes -= reader->left + entries[i].bytes;
        }

        entries[i].index = target->prev_index + 1 + i;
        raft_reader_require(reader,
                            entries[i].term >= term_min && entries[i].term <= message->term);
        term_min = entries[i].term;
    }
}

static void decode_field(struct raft_reader *reader, const struct raft_body_field *field,
                         struct raft_packet *packet, struct raft_entry *entries,
                         uint32_t entries_max)
{
    void *target = (char *)packet + field->offset;
    struct raft_span bytes;
    switch (field->kind) {
    case RAFT_BODY_U64:
        *(uint64_t *)target = raft_cursor_uint(reader, field->max);
        break;
    case RAFT_BODY_U32:
        *(uint32_t *)target = (uint32_t)raft_cursor_uint(reader, field->max);
        break;
    case RAFT_BODY_BOOLEAN:
        *(bool *)target = raft_cursor_bool(reader);
        break;
    case RAFT_BODY_CLIENT:
        bytes = raft_cursor_bytes(reader, 16);
        raft_reader_require(reader, bytes.bytes == 16);
        if (!reader->bad) {
            memcpy(target, bytes.data, 16);
        }
        break;
    case RAFT_BODY_SPAN:
        *(struct raft_span *)target = raft_cursor_bytes(reader, (uint32_t)field->max);
        break;
    case RAFT_BODY_ENTRIES:
        decode_entries(reader, &packet->message, entries, entries_max);
        break;
    }
}

/* Is it a possible log position? The term is 0 exactly at index 0, and at most term_max. */
static bool is_position(raft_index index, raft_term term, raft_term term_max)
{
    return (index == 0) == (term == 0) && term <= term_max;
}

static bool is_possible_message(const struct raft_message *message)
{
    switch (message->type) {
    case RAFT_MESSAGE_VOTE:
        return message->term > 0 &&
               is_position(message->vote.last_index, message->vote.last_term, message->term);
    case RAFT_MESSAGE_APPEND:
        return message->term > 0 &&
               is_position(message->append.prev_index, message->append.prev_term, message->term);
    case RAFT_MESSAGE_SNAPSHOT:
        return message->term > 0 && message->snapshot.index > 0 && message->snapshot.bytes > 0 &&
               is_position(message->snapshot.index, message->snapshot.term, message->term);
    case RAFT_MESSAGE_TIMEOUT_NOW:
    case RAFT_MESSAGE_READ:
        return message->term > 0;
    case RAFT_MESSAGE_VOTE_REPLY:
    case RAFT_MESSAGE_APPEND_REPLY:
    case RAFT_MESSAGE_READ_REPLY:
        return true;
    }
    return false;
}

static bool is_possible(const struct raft_packet *packet)
{
    switch (packet->kind) {
    case RAFT_PACKET_MESSAGE:
        return is_possible_message(&packet->message);
    case RAFT_PACKET_FETCH:
        return packet->fetch.index > 0 && packet->fetch.bytes > 0;
    case RAFT_PACKET_CHUNK:
        return packet->chunk.index > 0;
    case RAFT_PACKET_REQUEST:
    case RAFT_PACKET_REPLY:
    case RAFT_PACKET_LINE:
    case RAFT_PACKET_STATE:
    case RAFT_PACKET_HINT:
        return true;
    }
    return false;
}

/* Reads the number of fields. Only a STATE packet may have more or fewer than this version knows. A
 * message may lack its stamp, and a chunk its waiver. */
static uint32_t read_field_count(struct raft_reader *reader, enum raft_packet_kind kind,
                                 uint32_t fields)
{
    if (kind == RAFT_PACKET_STATE) {
        return raft_cursor_array(reader, UINT32_MAX);
    }
    uint32_t count = raft_cursor_array(reader, fields);
    bool lacks_stamp = kind == RAFT_PACKET_MESSAGE && count + STAMP_FIELDS == fields;
    bool lacks_waiver = kind == RAFT_PACKET_CHUNK && count + WAIVER_FIELDS == fields;
    raft_reader_require(reader, count == fields || lacks_stamp || lacks_waiver);
    return count;
}

enum raft_error raft_body_packet(const struct raft_serializer *, struct raft_span body,
                                 struct raft_packet *packet, struct raft_entry *entries,
                                 uint32_t entries_max)
{
    struct raft_reader reader;
    struct raft_body_schema schema = find_full_schema(packet);

    raft_reader_init(&reader, body);
    packet->stamp = (struct raft_stamp){.folder = 0};

    /* The header has these fields, so the body does not repeat them. */
    if (packet->kind == RAFT_PACKET_MESSAGE) {
        packet->message.from = packet->from;
        packet->message.to = packet->to;
        packet->message.id = packet->id;
    }

    uint32_t count = read_field_count(&reader, packet->kind, schema.count);
    for (uint32_t i = 0; i < count && i < schema.count && !reader.bad; i++) {
        decode_field(&reader, &schema.fields[i], packet, entries, entries_max);
    }

    /* A later version may add fields to a STATE packet. */
    if (count > schema.count) {
        raft_cursor_skip(&reader, count - schema.count);
    }

    if (packet->kind == RAFT_PACKET_MESSAGE && count == schema.count) {
        raft_reader_require(&reader, packet->stamp.folder != 0); /* 0 would mean "no stamp" */
    }

    if (packet->kind == RAFT_PACKET_CHUNK) {
        packet->chunk.is_waived = count == schema.count && packet->chunk.is_waived;
    }

    return raft_reader_finish(&reader) && is_possible(packet) ? RAFT_OK : RAFT_MALFORMED;
}

enum raft_error raft_body_record(const struct raft_serializer *, struct raft_span body,
                                 struct raft_entry *entry)
{
    struct raft_reader reader;
    raft_reader_init(&reader, body);
    *entry = (struct raft_entry){0};

    raft_cursor_tuple(&reader, 4);
    entry->index = read_number(&reader);
    entry->term = read_number(&reader);
    entry->type = read_entry_type(&reader);
    struct raft_span payload = raft_cursor_bytes(&reader, RAFT_RECORD_BYTES_MAX);
    entry->data = payload.data;
    entry->bytes = (uint32_t)payload.bytes;

    raft_reader_require(&reader, entry->index > 0 && entry->term > 0);
    return raft_reader_finish(&reader) ? RAFT_OK : RAFT_MALFORMED;
}

static void decode_pair(struct raft_reader *reader, struct raft_pair *pair)
{
    *pair = (struct raft_pair){.kind = RAFT_PAIR_INTEGER};

    raft_cursor_tuple(reader, 3);
    pair->key = raft_cursor_bytes(reader, RAFT_RECORD_BYTES_MAX);
    enum raft_body_value value =
        (enum raft_body_value)raft_cursor_uint(reader, (uint64_t)RAFT_BODY_BYTES);

    switch (value) {
    case RAFT_BODY_POSITIVE:
        pair->integer = (int64_t)raft_cursor_uint(reader, INT64_MAX);
        break;
    case RAFT_BODY_NEGATIVE:
        pair->integer = -1 - (int64_t)raft_cursor_uint(reader, INT64_MAX);
        break;
    case RAFT_BODY_BOOL:
        pair->kind = RAFT_PAIR_BOOL;
        pair->truth = raft_cursor_bool(reader);
        break;
    case RAFT_BODY_BYTES:
        pair->kind = RAFT_PAIR_BYTES;
        pair->bytes = raft_cursor_bytes(reader, RAFT_RECORD_BYTES_MAX);
        break;
    }
}

enum raft_error raft_body_dict(const struct raft_serializer *, struct raft_span body,
                               struct raft_pair *pairs, uint32_t pairs_max, uint32_t *count)
{
    struct raft_reader reader;
    raft_reader_init(&reader, body);

    *count = raft_cursor_array(&reader, pairs_max);
    for (uint32_t i = 0; i < *count && !reader.bad; i++) {
        decode_pair(&reader, &pairs[i]);
    }
    return raft_reader_finish(&reader) ? RAFT_OK : RAFT_MALFORMED;
}
