/* SPDX-License-Identifier: MIT
 *
 * The JSON serializer. It encodes to msgpack and converts that to JSON, and decodes the other way
 * round. So both formats share one schema (body.c).
 *
 * It uses no JSON library: numbers reach 2^64 - 1, nothing may be allocated for received bytes, and
 * only four kinds of value occur: arrays, unsigned integers, booleans and bytes (as Base64
 * strings).
 *
 * Example: the record [7,2,2,"aGk="] is entry 7 of term 2, a command with the bytes "hi".
 */
#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "serializer/base64.h"
#include "serializer/body.h"
#include "serializer/cursor.h"

enum { DEPTH_MAX = 4 /* nested arrays */, SCRATCH_BYTES = 4 << 20, DIGITS_MAX = 20 };

struct json_serializer {
    struct raft_serializer base;
    uint8_t *scratch; /* msgpack of the present or last call */
};

/* Receives text or msgpack. It stays full once something did not fit. */
struct output {
    uint8_t *data;
    size_t room;
    size_t used;
    bool full;
};

static uint8_t *reserve(struct output *output, size_t bytes)
{
    if (output->full || bytes > output->room - output->used) {
        output->full = true;
        return nullptr;
    }

    uint8_t *at = output->data + output->used;
    output->used += bytes;
    return at;
}

static void put_text(struct output *output, const char *text)
{
    struct raft_span bytes = {.data = text, .bytes = strlen(text)};
    uint8_t *at = reserve(output, bytes.bytes);
    if (at != nullptr) {
        memcpy(at, bytes.data, bytes.bytes);
    }
}

/* Writes a "lead", the type byte of msgpack, then a big-endian number of `bytes` bytes. */
static void put_lead(struct output *output, enum lead lead, uint64_t number, unsigned bytes)
{
    uint8_t *at = reserve(output, 1 + (size_t)bytes);
    if (at != nullptr) {
        at[0] = (uint8_t)lead;
        (void)raft_bytes_put(at + 1, number, bytes);
    }
}

static uint8_t peek(const struct raft_reader *reader)
{
    return reader->bad || reader->left == 0 ? 0 : *reader->next;
}

/* -- msgpack to text ---------------------------------------------------------------------------*/

static void write_bytes(struct output *output, struct raft_span bytes)
{
    size_t characters = raft_base64_bytes(bytes.bytes);
    put_text(output, "\"");

    /* The extra byte first takes the NUL of the Base64 text, and then the closing quote. */
    uint8_t *at = reserve(output, characters + 1);
    if (at != nullptr) {
        raft_base64_put(bytes, (char *)at);
        at[characters] = '"';
    }
}

/* Writes the next value if it is a scalar. For an array, returns false and sets *count instead. */
static bool write_scalar(struct output *output, struct raft_reader *reader, uint64_t *count)
{
    uint8_t lead = peek(reader);
    char digits[DIGITS_MAX + 1];
    if ((lead >= LEAD_FIXARRAY && lead <= LEAD_FIXARRAY_LAST) || lead == LEAD_ARRAY16 ||
        lead == LEAD_ARRAY32) {
        *count = raft_cursor_array(reader, UINT32_MAX);
        return false;
    }

    if (lead == LEAD_FALSE || lead == LEAD_TRUE) {
        put_text(output, raft_cursor_bool(reader) ? "true" : "false");
    } else if (lead >= LEAD_BIN8 && lead <= LEAD_BIN32) {
        write_bytes(output, raft_cursor_bytes(reader, UINT32_MAX));
    } else {
        (void)snprintf(digits, sizeof digits, "%" PRIu64, raft_cursor_uint(reader, UINT64_MAX));
        put_text(output, digits);
    }
    return true;
}

/* Converts msgpack to text. Returns 0 if it does not fit. */
static size_t msgpack_to_json(struct raft_span body, void *buffer, size_t bytes)
{
    struct output output = {.data = buffer, .room = bytes};
    struct raft_reader reader;
    uint64_t left[DEPTH_MAX]; /* missing elements of each open array */
    uint64_t count = 0;
    int depth = 0;

    raft_reader_init(&reader, body);
    do {
        bool is_scalar = write_scalar(&output, &reader, &count);
        if (!is_scalar && depth < DEPTH_MAX) {
            put_text(&output, "[");
            left[depth++] = count + 1; /* The loop below subtracts 1 at once. */
        }

        bool needs_comma = is_scalar; /* None follows a "[". */
        while (depth > 0 && --left[depth - 1] == 0) {
            put_text(&output, "]");
            depth--;
            needs_comma = true;
        }
        put_text(&output, depth > 0 && needs_comma ? "," : "");
    } while (depth > 0 && !reader.bad);

    return output.full || !raft_reader_finish(&reader) ? 0 : output.used;
}

/* -- text to msgpack ---------------------------------------------------------------------------*/

static bool skip_if_next(struct raft_reader *reader, char character)
{
    bool is_there = peek(reader) == (uint8_t)character;
    if (is_there) {
        (void)raft_reader_take(reader, 1);
    }
    return is_there;
}

static void read_number(struct raft_reader *reader, struct output *output)
{
    uint64_t number = 0;
    int digits = 0;
    bool begins_with_zero = peek(reader) == '0';

    while (peek(reader) >= '0' && peek(reader) <= '9' && !reader->bad) {
        uint64_t digit = raft_reader_number(reader, 1) - '0';
        bool overflows = ckd_mul(&number, number, 10) || ckd_add(&number, number, digit);
        raft_reader_require(reader, !overflows);
        digits++;
    }

    /* JSON allows no 0 in front of a number. */
    raft_reader_require(reader, digits > 0 && (!begins_with_zero || digits == 1));
    put_lead(output, LEAD_UINT64, number, 8);
}

/* Converts a Base64 string after its opening quote. The length in the header is filled in last. */
static void read_bytes(struct raft_reader *reader, struct output *output)
{
    const uint8_t *end = memchr(reader->next, '"', reader->left);
    size_t characters = end == nullptr ? 0 : (size_t)(end - reader->next);
    struct raft_span text = raft_reader_span(reader, characters);
    size_t bytes = 0;
    raft_reader_require(reader, skip_if_next(reader, '"'));

    size_t header = output->used;
    put_lead(output, LEAD_BIN32, 0, 4);
    uint8_t *to = reserve(output, characters / 4 * 3);
    if (to == nullptr || reader->bad || !raft_base64_get(text, to, &bytes)) {
        raft_reader_require(reader, false);
        return;
    }

    /* With padding there are fewer bytes than were reserved. */
    output->used = header + 1 + 4 + bytes; /* type byte, length, data */
    (void)raft_bytes_put(output->data + header + 1, bytes, 4);
}

static void read_bool(struct raft_reader *reader, struct output *output, const char *word)
{
    const uint8_t *bytes = raft_reader_take(reader, strlen(word));
    raft_reader_require(reader, bytes != nullptr && memcmp(bytes, word, strlen(word)) == 0);
    put_lead(output, word[0] == 't' ? LEAD_TRUE : LEAD_FALSE, 0, 0);
}

static void read_scalar(struct raft_reader *reader, struct output *output)
{
    if (skip_if_next(reader, '"')) {
        read_bytes(reader, output);
    } else if (peek(reader) == 't') {
        read_bool(reader, output, "true");
    } else if (peek(reader) == 'f') {
        read_bool(reader, output, "false");
    } else {
        read_number(reader, output);
    }
}

/* Open arrays: where each one's size will be written, and the size so far. */
struct open_arrays {
    size_t at[DEPTH_MAX];
    uint32_t count[DEPTH_MAX];
    int depth;
};

static void open_array(struct raft_reader *reader, struct output *output,
                       struct open_arrays *open_arrays)
{
    raft_reader_require(reader, open_arrays->depth < DEPTH_MAX);
    if (!reader->bad) {
        open_arrays->at[open_arrays->depth] = output->used + 1;
        open_arrays->count[open_arrays->depth++] = 0;
        put_lead(output, LEAD_ARRAY32, 0, 4);
    }
}

static void close_arrays(struct raft_reader *reader, struct output *output,
                         struct open_arrays *open_arrays)
{
    while (open_arrays->depth > 0 && !output->full && skip_if_next(reader, ']')) {
        open_arrays->depth--;
        (void)raft_bytes_put(output->data + open_arrays->at[open_arrays->depth],
                             open_arrays->count[open_arrays->depth], 4);
    }
}

/* Converts text to msgpack in scratch. Returns false if it is malformed. */
static bool json_to_msgpack(struct raft_span text, uint8_t *scratch, struct raft_span *body)
{
    struct output output = {.data = scratch, .room = SCRATCH_BYTES};
    struct raft_reader reader;
    struct open_arrays open_arrays = {.depth = 0};

    raft_reader_init(&reader, text);
    do {
        if (open_arrays.depth > 0) {
            open_arrays.count[open_arrays.depth - 1]++;
        }

        if (skip_if_next(&reader, '[')) {
            open_array(&reader, &output, &open_arrays);
            if (peek(&reader) != ']') {
                continue; /* The first element follows without a comma. */
            }
        } else {
            read_scalar(&reader, &output);
        }

        close_arrays(&reader, &output, &open_arrays);
        raft_reader_require(&reader, open_arrays.depth == 0 || skip_if_next(&reader, ','));
    } while (open_arrays.depth > 0 && !reader.bad && !output.full);

    *body = (struct raft_span){scratch, output.used};
    return !output.full && raft_reader_finish(&reader);
}

/* -- the port ----------------------------------------------------------------------------------*/

static uint8_t *find_scratch(const struct raft_serializer *self)
{
    return ((const struct json_serializer *)self)->scratch;
}

static size_t encode_packet(const struct raft_serializer *self, const struct raft_packet *packet,
                            void *buffer, size_t bytes)
{
    uint8_t *scratch = find_scratch(self);
    const struct raft_serializer *msgpack = raft_serializer_msgpack();
    size_t used = msgpack->ops->encode(msgpack, packet, scratch, SCRATCH_BYTES);
    return used == 0 ? 0 : msgpack_to_json((struct raft_span){scratch, used}, buffer, bytes);
}

static enum raft_error decode_packet(const struct raft_serializer *self, struct raft_span body,
                                     struct raft_packet *packet, struct raft_entry *entries,
                                     uint32_t entries_max)
{
    struct raft_span msgpack;
    return json_to_msgpack(body, find_scratch(self), &msgpack)
               ? raft_body_packet(self, msgpack, packet, entries, entries_max)
               : RAFT_MALFORMED;
}

/* [term,type,"..."] and a comma: the type has up to 3 digits, and there are 7 punctuation marks. */
static size_t entry_bytes_max(const struct raft_serializer *, uint32_t payload_bytes)
{
    return DIGITS_MAX + 3 + 7 + raft_base64_bytes(payload_bytes);
}

static size_t encode_record(const struct raft_serializer *self, const struct raft_entry *entry,
                            void *buffer, size_t bytes)
{
    uint8_t *scratch = find_scratch(self);
    const struct raft_serializer *msgpack = raft_serializer_msgpack();
    size_t used = msgpack->ops->encode_record(msgpack, entry, scratch, SCRATCH_BYTES);
    return used == 0 ? 0 : msgpack_to_json((struct raft_span){scratch, used}, buffer, bytes);
}

static enum raft_error decode_record(const struct raft_serializer *self, struct raft_span body,
                                     struct raft_entry *entry)
{
    struct raft_span msgpack;
    return json_to_msgpack(body, find_scratch(self), &msgpack)
               ? raft_body_record(self, msgpack, entry)
               : RAFT_MALFORMED;
}

static size_t encode_dict(const struct raft_serializer *self, const struct raft_dict *dict,
                          void *buffer, size_t bytes)
{
    uint8_t *scratch = find_scratch(self);
    const struct raft_serializer *msgpack = raft_serializer_msgpack();
    size_t used = msgpack->ops->encode_dict(msgpack, dict, scratch, SCRATCH_BYTES);
    return used == 0 ? 0 : msgpack_to_json((struct raft_span){scratch, used}, buffer, bytes);
}

static enum raft_error decode_dict(const struct raft_serializer *self, struct raft_span body,
                                   struct raft_pair *pairs, uint32_t pairs_max, uint32_t *count)
{
    struct raft_span msgpack;
    return json_to_msgpack(body, find_scratch(self), &msgpack)
               ? raft_body_dict(self, msgpack, pairs, pairs_max, count)
               : RAFT_MALFORMED;
}

static const struct raft_serializer_ops json_ops = {
    .version = RAFT_SERIALIZER_VERSION,
    .name = "json",
    .encode = encode_packet,
    .decode = decode_packet,
    .entry_bytes = entry_bytes_max,
    .encode_record = encode_record,
    .decode_record = decode_record,
    .encode_dict = encode_dict,
    .decode_dict = decode_dict,
};

struct raft_serializer *raft_serializer_json_create(void)
{
    struct json_serializer *self = calloc(1, sizeof *self);
    uint8_t *scratch = malloc(SCRATCH_BYTES);
    if (self == nullptr || scratch == nullptr) {
        free(self);
        free(scratch);
        return nullptr;
    }

    self->base.ops = &json_ops;
    self->scratch = scratch;
    return &self->base;
}

void raft_serializer_json_destroy(struct raft_serializer **serializer)
{
    struct json_serializer *self = (struct json_serializer *)*serializer;
    *serializer = nullptr;
    if (self != nullptr) {
        free(self->scratch);
        free(self);
    }
}
