/* SPDX-License-Identifier: MIT
 *
 * Reads bodies in msgpack by their schema: packets, records and dictionaries. Both serializers use
 * it.
 */
#ifndef RAFT_SERIALIZER_BODY_H
#define RAFT_SERIALIZER_BODY_H

#include "serializer/serializer.h"

/* The highest term and index, so that sums do not overflow. */
#define RAFT_BODY_NUMBER_MAX (1ULL << 62)

/* How the value of a dictionary's pair is written: [key, one of these, value]. */
enum raft_body_value {
    RAFT_BODY_POSITIVE, /* an integer from 0 */
    RAFT_BODY_NEGATIVE, /* a negative integer v, written as -1 - v */
    RAFT_BODY_BOOL,
    RAFT_BODY_BYTES
};

/* A field of a packet, and how it is written. */
enum raft_body_kind {
    RAFT_BODY_U64,
    RAFT_BODY_U32,
    RAFT_BODY_BOOLEAN,
    RAFT_BODY_CLIENT, /* 16 bytes */
    RAFT_BODY_SPAN,
    RAFT_BODY_ENTRIES /* of message.append: an array of [term, type, payload] */
};

struct raft_body_field {
    enum raft_body_kind kind;
    size_t offset; /* in struct raft_packet */
    uint64_t max;  /* of the number, or of the size */
};

struct raft_body_schema {
    const struct raft_body_field *fields;
    uint32_t count; /* 0 = unknown type */
};

/* Returns the fields of a packet of this kind and message type: one msgpack array. */
struct raft_body_schema raft_body_schema(const struct raft_packet *packet);

/* The decode functions of the port; self is not used. */
enum raft_error raft_body_packet(const struct raft_serializer *self, struct raft_span body,
                                 struct raft_packet *packet, struct raft_entry *entries,
                                 uint32_t entries_max);
enum raft_error raft_body_record(const struct raft_serializer *self, struct raft_span body,
                                 struct raft_entry *entry);
enum raft_error raft_body_dict(const struct raft_serializer *self, struct raft_span body,
                               struct raft_pair *pairs, uint32_t pairs_max, uint32_t *count);

#endif
