/* SPDX-License-Identifier: MIT
 *
 * Decodes an untrusted value of gob as JSON. Each value takes at least one byte of the input, but
 * may add many names and zeros to the output, so the output has its own limit.
 */
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "netrpc/gob.h"
#include "serializer/base64.h"

enum { DEPTH_MAX = 32 };

struct gob_decoder {
    struct raft_gob_stream *gob;
    struct raft_reader *reader; /* that of `gob` */
    struct raft_buffer *out;
};

static void add_value(const struct gob_decoder *decoder, int64_t id, int depth);

static void add_text(const struct gob_decoder *decoder, const char *text)
{
    if (decoder->reader->bad) {
        return;
    }

    raft_buffer_add(decoder->out, text, strlen(text));
    if (decoder->out->bytes > RAFT_NETRPC_BYTES_MAX) {
        decoder->gob->needed = SIZE_MAX;
        decoder->reader->bad = true;
    }
}

/* Adds a comma, unless the object or the list has just begun. */
static void add_comma(const struct gob_decoder *decoder)
{
    char last = decoder->out->data[decoder->out->bytes - 1];
    if (last != '{' && last != '[') {
        add_text(decoder, ",");
    }
}

static void add_string(const struct gob_decoder *decoder, struct raft_span text)
{
    char *quoted = raft_json_quote(text.bytes > 0 ? text.data : "", text.bytes);
    add_text(decoder, quoted);
    free(quoted);
}

static void add_key(const struct gob_decoder *decoder, const char *name)
{
    add_comma(decoder);
    add_string(decoder, (struct raft_span){name, strlen(name)});
    add_text(decoder, ":");
}

static struct raft_span read_bytes(struct raft_reader *reader)
{
    struct raft_span bytes = raft_reader_span(reader, raft_gob_read_uint(reader));
    return bytes.bytes > 0 ? bytes : (struct raft_span){"", 0};
}

static void add_base64(const struct gob_decoder *decoder)
{
    char *text = raft_base64_text(read_bytes(decoder->reader));
    add_string(decoder, (struct raft_span){text, strlen(text)});
    free(text);
}

static void add_integer(const struct gob_decoder *decoder, int64_t id, bool is_key)
{
    char digits[32];
    bool is_quoted = is_key;
    if (id == RAFT_GOB_INT) {
        raft_text_format(digits, sizeof digits, "%" PRId64, raft_gob_read_int(decoder->reader));
    } else {
        uint64_t number = raft_gob_read_uint(decoder->reader);
        raft_text_format(digits, sizeof digits, "%" PRIu64, number);
        is_quoted |= number > INT64_MAX;
    }

    if (is_quoted) {
        add_string(decoder, (struct raft_span){digits, strlen(digits)});
    } else {
        add_text(decoder, digits);
    }
}

static void add_float(const struct gob_decoder *decoder)
{
    uint64_t bits = __builtin_bswap64(raft_gob_read_uint(decoder->reader));
    double real;
    memcpy(&real, &bits, sizeof real);

    if (isnan(real)) {
        add_text(decoder, "\"NaN\"");
    } else if (isinf(real)) {
        add_text(decoder, real > 0 ? "\"Infinity\"" : "\"-Infinity\"");
    } else {
        char digits[32];
        raft_text_format(digits, sizeof digits, "%.17g", real);
        add_text(decoder, digits);
    }
}

static void add_scalar(const struct gob_decoder *decoder, int64_t id)
{
    if (id == RAFT_GOB_BOOL) {
        add_text(decoder, raft_gob_read_uint(decoder->reader) != 0 ? "true" : "false");
    } else if (id == RAFT_GOB_INT || id == RAFT_GOB_UINT) {
        add_integer(decoder, id, false);
    } else if (id == RAFT_GOB_FLOAT) {
        add_float(decoder);
    } else if (id == RAFT_GOB_BYTES) {
        add_base64(decoder);
    } else if (id == RAFT_GOB_STRING) {
        add_string(decoder, read_bytes(decoder->reader));
    } else {
        raft_reader_require(decoder->reader, id == RAFT_GOB_COMPLEX);
        add_text(decoder, "[");
        add_float(decoder);
        add_text(decoder, ",");
        add_float(decoder);
        add_text(decoder, "]");
    }
}

/* Adds the fields [first, end) of a struct, which gob has omitted. */
static void add_zeros(const struct gob_decoder *decoder, const struct raft_gob_type *type,
                      uint64_t first, uint64_t end)
{
    static const char *const zeros[] = {[RAFT_GOB_BOOL] = "false", [RAFT_GOB_INT] = "0",
                                        [RAFT_GOB_UINT] = "0",     [RAFT_GOB_FLOAT] = "0",
                                        [RAFT_GOB_BYTES] = "\"\"", [RAFT_GOB_STRING] = "\"\""};

    for (uint64_t i = first; i < end && !decoder->reader->bad; i++) {
        const struct raft_gob_field *field = &type->fields[i];
        const struct raft_gob_type *inner = raft_gob_find_type(decoder->gob, field->type);
        if (field->type >= RAFT_GOB_BOOL && field->type <= RAFT_GOB_STRING) {
            add_key(decoder, field->name);
            add_text(decoder, zeros[field->type]);
        } else if (inner != nullptr && inner->kind == RAFT_GOB_SLICE) {
            add_key(decoder, field->name);
            add_text(decoder, "[]");
        }
    }
}

/* NOLINTBEGIN(misc-no-recursion): add_value() limits the depth. */

static void add_struct(const struct gob_decoder *decoder, const struct raft_gob_type *type,
                       int depth)
{
    uint64_t done = 0;
    add_text(decoder, "{");
    for (uint64_t i = 0; raft_gob_next_field(decoder->reader, &i, type->count); done = i) {
        add_zeros(decoder, type, done, i - 1);
        add_key(decoder, type->fields[i - 1].name);
        add_value(decoder, type->fields[i - 1].type, depth);
    }

    add_zeros(decoder, type, done, type->count);
    add_text(decoder, "}");
}

static void add_object(const struct gob_decoder *decoder, const struct raft_gob_type *type,
                       int depth)
{
    struct raft_reader *reader = decoder->reader;
    add_text(decoder, "{");
    for (uint64_t left = raft_gob_read_uint(reader); left > 0 && !reader->bad; left--) {
        add_comma(decoder);
        if (type->key == RAFT_GOB_STRING) {
            add_string(decoder, read_bytes(reader));
        } else {
            add_integer(decoder, type->key, true);
        }

        add_text(decoder, ":");
        add_value(decoder, type->element, depth);
    }
    add_text(decoder, "}");
}

static void add_list(const struct gob_decoder *decoder, const struct raft_gob_type *type, int depth)
{
    struct raft_reader *reader = decoder->reader;
    add_text(decoder, "[");
    for (uint64_t left = raft_gob_read_uint(reader); left > 0 && !reader->bad; left--) {
        add_comma(decoder);
        if (type->kind != RAFT_GOB_MAP) {
            add_value(decoder, type->element, depth);
            continue;
        }

        add_text(decoder, "[");
        add_value(decoder, type->key, depth);
        add_text(decoder, ",");
        add_value(decoder, type->element, depth);
        add_text(decoder, "]");
    }
    add_text(decoder, "]");
}

static void add_interface(const struct gob_decoder *decoder, int depth)
{
    int64_t id = 0;
    if (!raft_gob_read_interface(decoder->gob, &id)) {
        add_text(decoder, "null");
        return;
    }

    raft_gob_begin_value(decoder->gob, id);
    add_value(decoder, id, depth);
}

static bool has_plain_keys(const struct raft_gob_type *map)
{
    return map->key == RAFT_GOB_STRING || map->key == RAFT_GOB_INT || map->key == RAFT_GOB_UINT;
}

static void add_value(const struct gob_decoder *decoder, int64_t id, int depth)
{
    const struct raft_gob_type *type = raft_gob_find_type(decoder->gob, id);
    raft_reader_require(decoder->reader, depth < DEPTH_MAX);
    if (decoder->reader->bad) {
        return;
    }

    if (id == RAFT_GOB_INTERFACE) {
        add_interface(decoder, depth + 1);
    } else if (type == nullptr) {
        add_scalar(decoder, id);
    } else if (type->kind == RAFT_GOB_STRUCT) {
        add_struct(decoder, type, depth + 1);
    } else if (type->kind == RAFT_GOB_MAP && has_plain_keys(type)) {
        add_object(decoder, type, depth + 1);
    } else if (type->kind <= RAFT_GOB_MAP) {
        add_list(decoder, type, depth + 1);
    } else {
        add_base64(decoder);
    }
}

/* NOLINTEND(misc-no-recursion) */

void raft_netrpc_decode(struct raft_gob_stream *gob, int64_t id, struct raft_buffer *out)
{
    const struct gob_decoder decoder = {gob, &gob->reader, out};
    const struct raft_gob_type *type = raft_gob_find_type(gob, id);
    bool is_struct = type != nullptr && type->kind == RAFT_GOB_STRUCT;

    raft_gob_begin_value(gob, id);
    add_text(&decoder, is_struct ? "" : "{\"result\":");
    add_value(&decoder, id, 0);
    add_text(&decoder, is_struct ? "" : "}");
}
