/* SPDX-License-Identifier: MIT
 *
 * Splits one packet into fragments, and reassembles it. The receiver acknowledges with a "report":
 * a bitmap of the parts that it has. The report has a new "generation" number whenever the receiver
 * has begun the packet again.
 */
#include "comms/fragment.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/reader.h"

static uint32_t count_parts(uint32_t whole_bytes, uint32_t part_bytes)
{
    return whole_bytes / part_bytes + (whole_bytes % part_bytes != 0);
}

static uint32_t measure_part(uint32_t whole_bytes, uint32_t part_bytes, uint32_t index)
{
    uint32_t rest = whole_bytes - index * part_bytes;
    return rest < part_bytes ? rest : part_bytes;
}

static bool has_bit(const uint8_t *bits, uint32_t index)
{
    return (bits[index / 8] >> index % 8 & 1) != 0;
}

bool raft_fragment_read(uint32_t index, uint32_t count, struct raft_span body, uint32_t bytes_max,
                        struct raft_fragment *fragment)
{
    struct raft_reader reader;
    raft_reader_init(&reader, body);
    *fragment = (struct raft_fragment){.index = index, .count = count};
    fragment->transfer = (uint32_t)raft_reader_number(&reader, 4);
    fragment->whole_bytes = (uint32_t)raft_reader_number(&reader, 4);
    fragment->part_bytes = (uint32_t)raft_reader_number(&reader, 2);
    fragment->part = raft_reader_span(&reader, reader.left);

    /* The sizes must agree with each other: raft_fragment_in_take() copies the part without a
     * further check of its size. */
    return !reader.bad && count >= 2 && count <= RAFT_FRAGMENTS_MAX && index < count &&
           fragment->whole_bytes <= bytes_max && fragment->part_bytes > 0 &&
           count == count_parts(fragment->whole_bytes, fragment->part_bytes) &&
           fragment->part.bytes == measure_part(fragment->whole_bytes, fragment->part_bytes, index);
}

/* -- sending ------------------------------------------------------------------------------------*/

bool raft_fragment_out_init(struct raft_fragment_out *out, uint32_t transfer, uint8_t *body,
                            uint32_t bytes, uint32_t part_bytes)
{
    uint32_t count = count_parts(bytes, part_bytes);
    ASSERT(count <= RAFT_FRAGMENTS_MAX && part_bytes <= UINT16_MAX);
    *out = (struct raft_fragment_out){
        .transfer = transfer,
        .body = body,
        .bytes = bytes,
        .part_bytes = part_bytes,
        .count = count,
        .missing = count,
        .parts = calloc(count, sizeof *out->parts),
    };

    if (out->parts == nullptr) {
        raft_fragment_out_finish(out);
        return false;
    }

    return true;
}

void raft_fragment_out_finish(struct raft_fragment_out *out)
{
    free(out->body);
    free(out->parts);
    out->body = nullptr;
    out->parts = nullptr;
}

uint32_t raft_fragment_out_next(struct raft_fragment_out *out, uint32_t window, raft_time now)
{
    while (out->first < out->count &&
           (out->parts[out->first].sent != 0 || out->parts[out->first].is_received)) {
        out->first++;
    }

    if (out->first == out->count || out->in_flight >= window) {
        return out->count; /* No part may be sent. */
    }

    out->parts[out->first].sent = now;
    out->parts[out->first].flight = (uint16_t)++out->in_flight;
    return out->first;
}

struct raft_span raft_fragment_out_part(const struct raft_fragment_out *out, uint32_t index,
                                        uint8_t head[RAFT_FRAGMENT_HEAD_BYTES])
{
    uint8_t *at = raft_bytes_put(head, out->transfer, 4);
    at = raft_bytes_put(at, out->bytes, 4);
    (void)raft_bytes_put(at, out->part_bytes, 2);
    return (struct raft_span){out->body + (size_t)index * out->part_bytes,
                              measure_part(out->bytes, out->part_bytes, index)};
}

/* Marks a part to be sent again. */
static void reset_part(struct raft_fragment_out *out, uint32_t index)
{
    struct raft_fragment_part *part = &out->parts[index];
    if (part->is_received) {
        part->is_received = false;
        out->missing++;
    } else {
        out->in_flight--;
    }

    part->sent = 0;
    part->is_again = true;
    out->first = MIN(out->first, index);
}

/* The receiver has started again, so its earlier reports are void. */
static void start_generation(struct raft_fragment_out *out, uint32_t generation)
{
    out->generation = generation;
    for (uint32_t i = 0; i < out->count; i++) {
        if (out->parts[i].is_received) {
            reset_part(out, i);
        }
    }
}

/* Raises *sent to the time when this part was sent, for measuring the round trip. */
static void mark_received(struct raft_fragment_out *out, struct raft_fragment_part *part,
                          raft_time *sent)
{
    if (!part->is_again && part->sent >= *sent) { /* A repeated part gives no round-trip time. */
        *sent = part->sent;
        out->timed_flight = part->flight;
    }

    /* A part that was marked as lost is no longer counted as in flight. */
    if (part->sent != 0) {
        out->in_flight--;
    }

    out->missing--;
    part->is_received = true;
}

bool raft_fragment_out_report(struct raft_fragment_out *out, struct raft_span report,
                              raft_time *sent)
{
    struct raft_reader reader;
    raft_reader_init(&reader, report);
    uint64_t transfer = raft_reader_number(&reader, 4);
    uint32_t generation = (uint32_t)raft_reader_number(&reader, 4);
    uint64_t count = raft_reader_number(&reader, 2);
    const uint8_t *bits = raft_reader_take(&reader, (out->count + 7) / 8);
    *sent = 0;

    if (!raft_reader_finish(&reader) || transfer != out->transfer || count != out->count) {
        return false;
    }

    if (generation != out->generation) {
        start_generation(out, generation);
    }

    uint32_t before = out->missing;
    for (uint32_t i = 0; i < out->count; i++) {
        if (!out->parts[i].is_received && has_bit(bits, i)) {
            mark_received(out, &out->parts[i], sent);
        }
    }

    return out->missing < before;
}

void raft_fragment_out_expire(struct raft_fragment_out *out, raft_time sent)
{
    for (uint32_t i = 0; i < out->count && out->in_flight > 0; i++) {
        const struct raft_fragment_part *part = &out->parts[i];
        if (!part->is_received && part->sent != 0 && part->sent <= sent) {
            reset_part(out, i);
        }
    }
}

/* -- receiving ----------------------------------------------------------------------------------*/

bool raft_fragment_in_begin(struct raft_fragment_in *in, const struct raft_fragment *fragment,
                            uint32_t generation)
{
    raft_fragment_in_finish(in);
    *in = (struct raft_fragment_in){
        .transfer = fragment->transfer,
        .generation = generation,
        .whole_bytes = fragment->whole_bytes,
        .part_bytes = fragment->part_bytes,
        .count = fragment->count,
        .missing = fragment->count,
        .body = malloc(fragment->whole_bytes),
    };

    if (in->body == nullptr) {
        in->count = 0;
    }
    return in->body != nullptr;
}

bool raft_fragment_in_take(struct raft_fragment_in *in, const struct raft_fragment *fragment)
{
    uint32_t index = fragment->index;

    /* Ignores a fragment of a packet that was delivered, and a repeated one. Other sizes than those
     * of the first fragment could write beyond the body. */
    if (in->missing == 0 || fragment->whole_bytes != in->whole_bytes ||
        fragment->part_bytes != in->part_bytes || has_bit(in->bits, index)) {
        return false;
    }

    in->bits[index / 8] |= (uint8_t)(1U << index % 8);
    in->missing--;
    memcpy(in->body + (size_t)index * in->part_bytes, fragment->part.data, fragment->part.bytes);
    return in->missing == 0;
}

void raft_fragment_in_finish(struct raft_fragment_in *in)
{
    free(in->body);
    in->body = nullptr;
}

size_t raft_fragment_in_report(const struct raft_fragment_in *in,
                               uint8_t report[RAFT_REPORT_BYTES_MAX])
{
    uint8_t *at = raft_bytes_put(report, in->transfer, 4);
    at = raft_bytes_put(at, in->generation, 4);
    at = raft_bytes_put(at, in->count, 2);
    at = raft_bytes_put_span(at, (struct raft_span){in->bits, (in->count + 7) / 8});
    return (size_t)(at - report);
}
