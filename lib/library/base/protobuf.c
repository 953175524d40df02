/* SPDX-License-Identifier: MIT */
/* Reads the wire format of protocol buffers. */
#include "base/protobuf.h"

/* Reads 7 bits from each byte, the lowest first. A byte below 128 is the last one. */
static uint64_t read_varint(struct raft_reader *reader)
{
    uint64_t value = 0;
    for (unsigned shift = 0; !reader->bad; shift += 7) {
        uint64_t byte = raft_reader_number(reader, 1);
        raft_reader_require(reader, shift < 63 || byte <= 1); /* The tenth byte has one bit. */

        value |= (byte & 127) << shift;
        if (byte < 128) {
            break;
        }
    }

    return value;
}

struct raft_proto_record raft_proto_read_record(struct raft_reader *reader)
{
    uint64_t tag = read_varint(reader);
    struct raft_proto_record record = {.field = tag / 8, .wire = (enum raft_proto_wire)(tag % 8)};

    if (record.wire != RAFT_PROTO_GROUP_START && record.wire != RAFT_PROTO_GROUP_END) {
        record.number = raft_proto_read_number(reader, record.wire);
    }
    if (record.wire == RAFT_PROTO_LENGTH) {
        record.content = raft_reader_span(reader, record.number);
    }
    return record;
}

uint64_t raft_proto_read_number(struct raft_reader *reader, enum raft_proto_wire wire)
{
    /* Fixed numbers have their lowest byte first, but the reader takes the highest one first. */
    if (wire == RAFT_PROTO_FIXED64) {
        return __builtin_bswap64(raft_reader_number(reader, 8));
    }

    if (wire == RAFT_PROTO_FIXED32) {
        return (uint64_t)(int32_t)__builtin_bswap32((uint32_t)raft_reader_number(reader, 4));
    }

    raft_reader_require(reader, wire == RAFT_PROTO_VARINT || wire == RAFT_PROTO_LENGTH);
    return read_varint(reader);
}
