/* SPDX-License-Identifier: MIT */
/* Reads msgpack values from untrusted bytes. The first byte (lead) gives the type. Consecutive
 * leads of one type stand for 1, 2, 4 and 8 bytes of number or length: 1 << (lead - first lead).
 * A failed raft_reader_require() sets reader->bad, which the caller checks at the end. */
#include "serializer/cursor.h"

static uint8_t read_lead(struct raft_reader *reader)
{
    const uint8_t *lead = raft_reader_take(reader, 1);
    return lead == nullptr ? 0 : *lead;
}

/* Other encoders may write a non-negative number in a signed format. */
static uint64_t read_non_negative(struct raft_reader *reader, unsigned bytes)
{
    uint64_t value = raft_reader_number(reader, bytes);
    raft_reader_require(reader, value >> (bytes * 8 - 1) == 0); /* the sign bit */
    return value;
}

uint64_t raft_cursor_uint(struct raft_reader *reader, uint64_t max)
{
    uint8_t lead = read_lead(reader);
    uint64_t value = lead; /* A small number (fixint) is its own lead. */

    if (lead >= LEAD_UINT8 && lead <= LEAD_UINT64) {
        value = raft_reader_number(reader, 1U << (lead - LEAD_UINT8));
    } else if (lead >= LEAD_INT8 && lead <= LEAD_INT64) {
        value = read_non_negative(reader, 1U << (lead - LEAD_INT8));
    } else {
        raft_reader_require(reader, lead <= LEAD_FIXINT_LAST);
    }

    raft_reader_require(reader, value <= max);
    return reader->bad ? 0 : value;
}

bool raft_cursor_bool(struct raft_reader *reader)
{
    uint8_t lead = read_lead(reader);
    raft_reader_require(reader, lead == LEAD_FALSE || lead == LEAD_TRUE);
    return !reader->bad && lead == LEAD_TRUE;
}

uint32_t raft_cursor_array(struct raft_reader *reader, uint32_t max)
{
    uint8_t lead = read_lead(reader);
    uint64_t count = lead & 0x0fU; /* A short array (fixarray) has its length in the lead. */

    if (lead == LEAD_ARRAY16 || lead == LEAD_ARRAY32) {
        count = raft_reader_number(reader, lead == LEAD_ARRAY16 ? 2 : 4);
    } else {
        raft_reader_require(reader, lead >= LEAD_FIXARRAY && lead <= LEAD_FIXARRAY_LAST);
    }

    raft_reader_require(reader, count <= max && count <= reader->left); /* 1 byte or more each */
    return reader->bad ? 0 : (uint32_t)count;
}

void raft_cursor_tuple(struct raft_reader *reader, uint32_t elements)
{
    uint32_t count = raft_cursor_array(reader, elements);
    raft_reader_require(reader, count == elements);
}

struct raft_span raft_cursor_bytes(struct raft_reader *reader, uint32_t max)
{
    uint8_t lead = read_lead(reader);
    uint64_t bytes = 0;

    if (lead >= LEAD_BIN8 && lead <= LEAD_BIN32) {
        bytes = raft_reader_number(reader, 1U << (lead - LEAD_BIN8));
    } else {
        raft_reader_require(reader, false);
    }

    raft_reader_require(reader, bytes <= max);
    return raft_reader_span(reader, bytes);
}

/* Skips a scalar and returns 0, or skips the header of an array and returns its length. */
static uint32_t skip_value(struct raft_reader *reader)
{
    uint8_t lead = reader->left > 0 ? *reader->next : 0;
    if ((lead >= LEAD_FIXARRAY && lead <= LEAD_FIXARRAY_LAST) || lead == LEAD_ARRAY16 ||
        lead == LEAD_ARRAY32) {
        return raft_cursor_array(reader, UINT32_MAX);
    }

    if (lead == LEAD_FALSE || lead == LEAD_TRUE) {
        (void)raft_cursor_bool(reader);
    } else if (lead >= LEAD_BIN8 && lead <= LEAD_BIN32) {
        (void)raft_cursor_bytes(reader, UINT32_MAX);
    } else {
        (void)raft_cursor_uint(reader, UINT64_MAX);
    }

    return 0;
}

/* Each value has at least one byte, so the size of the input limits the loop. */
void raft_cursor_skip(struct raft_reader *reader, uint32_t values)
{
    for (uint64_t left = values; left > 0 && !reader->bad; left--) {
        left += skip_value(reader);
    }
}
