/* SPDX-License-Identifier: MIT
 *
 * Reads the records of an untrusted protocol buffer. Each record begins with a tag: 8 times the
 * number of its field, plus its wire type. Malformed bytes make the reader bad (reader.h).
 */
#ifndef RAFT_BASE_PROTOBUF_H
#define RAFT_BASE_PROTOBUF_H

#include "base/reader.h"

/* The wire types: how the value of a field is delimited. */
enum raft_proto_wire {
    RAFT_PROTO_VARINT,
    RAFT_PROTO_FIXED64,
    RAFT_PROTO_LENGTH,
    RAFT_PROTO_GROUP_START,
    RAFT_PROTO_GROUP_END,
    RAFT_PROTO_FIXED32
};

struct raft_proto_record {
    uint64_t field;
    enum raft_proto_wire wire;
    uint64_t number;          /* the value, or the length of `content` */
    struct raft_span content; /* with RAFT_PROTO_LENGTH */
};

/* The start and the end of a group are records without a value. */
struct raft_proto_record raft_proto_read_record(struct raft_reader *reader);

/* Reads a value of this wire type, or the length of one. Groups make the reader bad. */
uint64_t raft_proto_read_number(struct raft_reader *reader, enum raft_proto_wire wire);

#endif
