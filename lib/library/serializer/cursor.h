/* SPDX-License-Identifier: MIT
 *
 * Reads msgpack values of expected types. After an unexpected value the reader stays bad
 * (base/reader.h). Negative numbers, floats, strings, maps and extensions are never expected.
 */
#ifndef RAFT_SERIALIZER_CURSOR_H
#define RAFT_SERIALIZER_CURSOR_H

#include <stdint.h>

#include "base/reader.h"

/* First bytes of the msgpack types that are used here. */
enum lead {
    LEAD_FIXINT_LAST = 0x7f,
    LEAD_FIXARRAY = 0x90,
    LEAD_FIXARRAY_LAST = 0x9f,
    LEAD_FALSE = 0xc2,
    LEAD_TRUE = 0xc3,
    LEAD_BIN8 = 0xc4,
    LEAD_BIN32 = 0xc6,
    LEAD_UINT8 = 0xcc,
    LEAD_UINT64 = 0xcf,
    LEAD_INT8 = 0xd0,
    LEAD_INT64 = 0xd3,
    LEAD_ARRAY16 = 0xdc,
    LEAD_ARRAY32 = 0xdd
};

/* Reads an integer in [0, max]. */
uint64_t raft_cursor_uint(struct raft_reader *reader, uint64_t max);

bool raft_cursor_bool(struct raft_reader *reader);

/* Reads the header of an array of at most max elements. */
uint32_t raft_cursor_array(struct raft_reader *reader, uint32_t max);

/* Reads the header of an array of exactly this many elements. */
void raft_cursor_tuple(struct raft_reader *reader, uint32_t elements);

/* Reads at most max bytes, borrowed; data is nullptr if there are none. */
struct raft_span raft_cursor_bytes(struct raft_reader *reader, uint32_t max);

/* Skips this number of values of any of these types, including the elements of arrays. */
void raft_cursor_skip(struct raft_reader *reader, uint32_t values);

#endif
