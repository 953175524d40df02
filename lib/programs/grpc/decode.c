/* SPDX-License-Identifier: MIT
 *
 * Decodes a protocol buffer as JSON text. A message is a sequence of records in any order, and a
 * field may have several of them, so the message is scanned once for each field of its type.
 *
 * protoc ignores a record whose wire type differs from that of its field. Here that is an error,
 * because the default value would then pass for the server's answer.
 */
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "grpc/message.h"
#include "serializer/base64.h"
#include "json/bytes.h"

enum { DEPTH_MAX = 30 }; /* With a list at each level, the JSON parser still accepts this. */

struct grpc_decoder {
    struct raft_buffer *out;
    unsigned depth;
    const char *failure;                    /* the first one; nullptr = none */
    const struct raft_proto_field *culprit; /* the subject of the failure; nullptr = the message */
};

static const char wrong_type[] = "does not have the type that the .proto file declares";

static void write_message(struct grpc_decoder *decoder, const struct raft_proto_type *type,
                          struct raft_span bytes);

static void fail(struct grpc_decoder *decoder, const struct raft_proto_field *culprit,
                 const char *failure)
{
    if (decoder->failure == nullptr) {
        decoder->failure = failure;
        decoder->culprit = culprit;
    }
}

/* -- records ----------------------------------------------------------------------------------- */

/* Skips the groups of proto2. Returns false at the end of the message, and after any failure. */
static bool next_record(struct grpc_decoder *decoder, struct raft_reader *reader,
                        struct raft_proto_record *record)
{
    int64_t groups = 0;
    while (decoder->failure == nullptr && (reader->left > 0 || groups != 0)) {
        *record = raft_proto_read_record(reader);
        if (reader->bad || record->field == 0 || groups < 0) {
            fail(decoder, nullptr, "the response is not a valid protocol buffer");
        } else if (record->wire == RAFT_PROTO_GROUP_START) {
            groups++;
        } else if (record->wire == RAFT_PROTO_GROUP_END) {
            groups--;
        } else if (groups == 0) {
            return true;
        }
    }
    return false;
}

/* Finds the value of a field that is not repeated, or else its default value. The last record
 * counts, except that the records of a message are concatenated in `merged`. */
static bool find_value(struct grpc_decoder *decoder, const struct raft_proto_type *type,
                       const struct raft_proto_field *field, struct raft_span bytes,
                       struct raft_proto_record *value, struct raft_buffer *merged)
{
    bool is_present = false;
    struct raft_reader reader;
    raft_reader_init(&reader, bytes);
    *value = (struct raft_proto_record){.wire = field->wire};

    for (struct raft_proto_record record; next_record(decoder, &reader, &record);) {
        if (record.field == field->number) {
            is_present = true;
            *value = record;
            if (field->kind == RAFT_PROTO_MESSAGE) {
                raft_buffer_add(merged, record.content.data, record.content.bytes);
                value->content = (struct raft_span){merged->data, merged->bytes};
            }
            continue;
        }

        /* Another field of the same oneof clears this one. */
        const struct raft_proto_field *other =
            field->oneof != 0 ? raft_proto_find_number(type, record.field) : nullptr;
        if (other != nullptr && other->oneof == field->oneof) {
            is_present = false;
            merged->bytes = 0;
        }
    }
    return is_present;
}

/* -- scalars ----------------------------------------------------------------------------------- */

static void write_text(struct grpc_decoder *decoder, const char *text)
{
    raft_buffer_add(decoder->out, text, strlen(text));
    if (decoder->out->bytes > RAFT_GRPC_BYTES_MAX) {
        fail(decoder, nullptr, RAFT_GRPC_TOO_LARGE);
    }
}

static void write_quoted(struct grpc_decoder *decoder, const char *plain)
{
    write_text(decoder, "\"");
    write_text(decoder, plain);
    write_text(decoder, "\"");
}

/* Writes a comma, unless the list or object has just begun. */
static void begin_item(struct grpc_decoder *decoder)
{
    char last = decoder->out->data[decoder->out->bytes - 1];
    if (last != '[' && last != '{') {
        write_text(decoder, ",");
    }
}

static void write_integer(struct grpc_decoder *decoder, const struct raft_proto_field *field,
                          uint64_t number)
{
    if (field->bits == 32) {
        bool has_sign = field->kind == RAFT_PROTO_SIGNED || field->kind == RAFT_PROTO_ENUM;
        number = has_sign ? (uint64_t)(int32_t)number : (uint32_t)number;
    }
    if (field->kind == RAFT_PROTO_ZIGZAG) {
        number = number % 2 == 1 ? ~(number >> 1) : number >> 1;
    }

    char digits[24];
    const struct raft_proto_field *constant = raft_proto_find_number(field->type, number);
    if (constant != nullptr) {
        write_quoted(decoder, constant->name);
    } else if (field->kind == RAFT_PROTO_UNSIGNED && number > INT64_MAX) {
        raft_text_format(digits, sizeof digits, "%" PRIu64, number);
        write_quoted(decoder, digits);
    } else {
        raft_text_format(digits, sizeof digits, "%" PRId64, (int64_t)number);
        write_text(decoder, digits);
    }
}

static void write_real(struct grpc_decoder *decoder, const struct raft_proto_field *field,
                       uint64_t bits)
{
    bool is_float = field->bits == 32;
    double wide;
    float narrow;
    memcpy(&wide, &bits, sizeof wide);
    memcpy(&narrow, &(uint32_t){(uint32_t)bits}, sizeof narrow);

    double real = is_float ? (double)narrow : wide;
    if (isnan(real)) {
        write_quoted(decoder, "NaN");
        return;
    }
    if (isinf(real)) {
        write_quoted(decoder, real < 0 ? "-Infinity" : "Infinity");
        return;
    }

    /* The shorter form prints 0.1 as it was written. The longer form is always exact. */
    char digits[32];
    raft_text_format(digits, sizeof digits, "%.*g", is_float ? 6 : 15, real);
    bool is_exact = is_float ? strtof(digits, nullptr) == narrow : strtod(digits, nullptr) == wide;
    if (!is_exact) {
        raft_text_format(digits, sizeof digits, "%.*g", is_float ? 9 : 17, real);
    }
    write_text(decoder, digits);
}

static void write_string(struct grpc_decoder *decoder, const struct raft_proto_field *field,
                         struct raft_span content)
{
    if (!raft_json_is_text(content)) {
        fail(decoder, field, "is not UTF-8; declare it as bytes");
        return;
    }

    char *quoted = raft_json_quote(content.data, content.bytes);
    write_text(decoder, quoted);
    free(quoted);
}

static void write_base64(struct grpc_decoder *decoder, struct raft_span content)
{
    char *text = raft_base64_text(content.bytes > 0 ? content : (struct raft_span){"", 0});
    write_quoted(decoder, text);
    free(text);
}

/* -- messages ---------------------------------------------------------------------------------- */

/* NOLINTBEGIN(misc-no-recursion): write_message() limits the depth. */

static void write_value(struct grpc_decoder *decoder, const struct raft_proto_field *field,
                        const struct raft_proto_record *record)
{
    if (record->wire != field->wire) {
        fail(decoder, field, wrong_type);
        return;
    }

    switch (field->kind) {
    case RAFT_PROTO_MESSAGE:
        write_message(decoder, field->type, record->content);
        break;
    case RAFT_PROTO_BOOL:
        write_text(decoder, record->number != 0 ? "true" : "false");
        break;
    case RAFT_PROTO_ENUM:
    case RAFT_PROTO_SIGNED:
    case RAFT_PROTO_ZIGZAG:
    case RAFT_PROTO_UNSIGNED:
        write_integer(decoder, field, record->number);
        break;
    case RAFT_PROTO_REAL:
        write_real(decoder, field, record->number);
        break;
    case RAFT_PROTO_STRING:
        write_string(decoder, field, record->content);
        break;
    case RAFT_PROTO_BYTES:
        write_base64(decoder, record->content);
        break;
    case RAFT_PROTO_IMPORTED:
        fail(decoder, field, "has an imported type");
        break;
    }
}

static void write_packed(struct grpc_decoder *decoder, const struct raft_proto_field *field,
                         struct raft_span content)
{
    struct raft_reader reader;
    raft_reader_init(&reader, content);

    while (reader.left > 0 && decoder->failure == nullptr) {
        uint64_t number = raft_proto_read_number(&reader, field->wire);
        if (reader.bad) {
            fail(decoder, field, wrong_type);
            return;
        }

        begin_item(decoder);
        write_value(decoder, field,
                    &(struct raft_proto_record){.wire = field->wire, .number = number});
    }
}

/* Writes the key (0) or the value (1) of a map's entry. */
static void write_entry_part(struct grpc_decoder *decoder, const struct raft_proto_type *entry,
                             size_t part, struct raft_span bytes)
{
    struct raft_proto_record value;
    struct raft_buffer merged = {0};
    const struct raft_proto_field *field = &entry->fields[part];

    (void)find_value(decoder, entry, field, bytes, &value, &merged); /* The default will do. */
    write_value(decoder, field, &value);
    free(merged.data);
}

/* Returns the JSON of an entry's key, which the caller frees. */
static char *read_key(struct grpc_decoder *decoder, const struct raft_proto_field *map,
                      const struct raft_proto_record *entry)
{
    struct raft_buffer *out = decoder->out;
    struct raft_buffer key = {0};
    raft_buffer_add(&key, "", 0);

    if (map->kind != RAFT_PROTO_MESSAGE || entry->wire != RAFT_PROTO_LENGTH ||
        map->type->fields[0].kind == RAFT_PROTO_MESSAGE) {
        fail(decoder, map, wrong_type);
        return key.data;
    }

    decoder->out = &key;
    write_entry_part(decoder, map->type, 0, entry->content);
    decoder->out = out;
    return key.data;
}

static void write_map(struct grpc_decoder *decoder, const struct raft_proto_field *field,
                      struct raft_span bytes)
{
    struct raft_reader reader;
    struct raft_proto_record record;

    /* If a key is repeated, only its last entry counts. */
    struct raft_json *last_places = raft_json_object();
    for (raft_reader_init(&reader, bytes); next_record(decoder, &reader, &record);) {
        if (record.field == field->number) {
            char *key = read_key(decoder, field, &record);
            raft_json_add_count(last_places, key, reader.left);
            free(key);
        }
    }

    write_text(decoder, "{");
    for (raft_reader_init(&reader, bytes); next_record(decoder, &reader, &record);) {
        char *key = record.field == field->number ? read_key(decoder, field, &record) : nullptr;
        if (key != nullptr && raft_json_integer(last_places, key, -1) == (int64_t)reader.left) {
            begin_item(decoder);
            (key[0] == '"' ? write_text : write_quoted)(decoder, key);
            write_text(decoder, ":");
            write_entry_part(decoder, field->type, 1, record.content);
        }
        free(key);
    }
    write_text(decoder, "}");

    raft_json_free(&last_places);
}

static void write_list(struct grpc_decoder *decoder, const struct raft_proto_field *field,
                       struct raft_span bytes)
{
    struct raft_reader reader;
    raft_reader_init(&reader, bytes);

    write_text(decoder, "[");
    for (struct raft_proto_record record; next_record(decoder, &reader, &record);) {
        if (record.field != field->number) {
            continue;
        }

        if (record.wire == RAFT_PROTO_LENGTH && field->wire != RAFT_PROTO_LENGTH) {
            write_packed(decoder, field, record.content);
        } else {
            begin_item(decoder);
            write_value(decoder, field, &record);
        }
    }
    write_text(decoder, "]");
}

static void write_name(struct grpc_decoder *decoder, const struct raft_proto_field *field)
{
    begin_item(decoder);
    write_quoted(decoder, field->name);
    write_text(decoder, ":");
}

static void write_field(struct grpc_decoder *decoder, const struct raft_proto_type *type,
                        const struct raft_proto_field *field, struct raft_span bytes)
{
    if (field->is_repeated) {
        write_name(decoder, field);
        (field->is_map ? write_map : write_list)(decoder, field, bytes);
        return;
    }

    struct raft_proto_record value;
    struct raft_buffer merged = {0};
    bool has_default = !field->is_optional && field->kind != RAFT_PROTO_MESSAGE;
    if (find_value(decoder, type, field, bytes, &value, &merged) || has_default) {
        write_name(decoder, field);
        write_value(decoder, field, &value);
    }
    free(merged.data);
}

static void write_message(struct grpc_decoder *decoder, const struct raft_proto_type *type,
                          struct raft_span bytes)
{
    if (decoder->depth == DEPTH_MAX) {
        fail(decoder, nullptr, "the response is nested more than 30 levels deep");
        return;
    }

    /* The records must be valid even if the type has no field that would scan them. */
    struct raft_reader reader;
    raft_reader_init(&reader, bytes);
    for (struct raft_proto_record record;
         type->count == 0 && next_record(decoder, &reader, &record);) {
    }

    decoder->depth++;
    write_text(decoder, "{");
    for (size_t i = 0; i < type->count && decoder->failure == nullptr; i++) {
        write_field(decoder, type, &type->fields[i], bytes);
    }
    write_text(decoder, "}");
    decoder->depth--;
}

/* NOLINTEND(misc-no-recursion) */

bool raft_grpc_decode(const struct raft_proto_type *type, struct raft_span bytes,
                      struct raft_buffer *out, char *why, size_t why_bytes)
{
    struct grpc_decoder decoder = {.out = out};
    write_message(&decoder, type, bytes);

    if (decoder.culprit != nullptr) {
        raft_text_format(why, why_bytes, "the field \"%s\" of the response %s",
                         decoder.culprit->name, decoder.failure);
    } else if (decoder.failure != nullptr) {
        raft_text_format(why, why_bytes, "%s", decoder.failure);
    }
    return decoder.failure == nullptr;
}
