/* SPDX-License-Identifier: MIT
 *
 * Encodes JSON as a protocol buffer. Every field that is given is written, even if it has its
 * default value, and lists are not packed. All parsers must accept both.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "grpc/message.h"
#include "serializer/base64.h"
#include "json/scalar.h"

struct grpc_encoder {
    struct raft_buffer *out;
    char *why;
    size_t why_bytes;
};

static bool put_fields(const struct grpc_encoder *encoder, const struct raft_proto_type *type,
                       const struct raft_json *object);

const struct raft_proto_field *raft_grpc_find_field(const struct raft_proto_type *type,
                                                    const char *name, char *why, size_t why_bytes)
{
    for (size_t i = 0; i < type->count; i++) {
        if (strcmp(type->fields[i].name, name) == 0) {
            return &type->fields[i];
        }
    }

    const char *noun = type->is_enum ? "value" : "field";
    raft_text_format(why, why_bytes, "%s has no %s \"%s\"; it has %s", type->name, noun, name,
                     type->count > 0 ? type->fields[0].name : "none");
    for (size_t i = 1; i < type->count; i++) {
        raft_text_append(why, why_bytes, ", %s", type->fields[i].name);
    }

    return nullptr;
}

/* The value is not quoted, because it may be a secret that `setup` has kept. Returns false. */
static bool refuse_value(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                         const char *expected)
{
    raft_text_format(encoder->why, encoder->why_bytes,
                     "invalid value for the %s field \"%s\": expected %s",
                     field->is_map ? "map" : field->type_name, field->name, expected);
    return false;
}

static void put_varint(struct raft_buffer *out, uint64_t number)
{
    for (; number >= 0x80; number >>= 7) {
        raft_buffer_add(out, &(uint8_t){(uint8_t)(number | 0x80)}, 1);
    }
    raft_buffer_add(out, &(uint8_t){(uint8_t)number}, 1);
}

/* Writes the tag of a field, and then its value or its length. */
static void put_number(struct raft_buffer *out, const struct raft_proto_field *field,
                       uint64_t number)
{
    put_varint(out, field->number << 3 | field->wire);
    if (field->wire == RAFT_PROTO_VARINT || field->wire == RAFT_PROTO_LENGTH) {
        put_varint(out, number);
        return;
    }

    for (unsigned shift = 0; shift < field->bits; shift += 8) {
        raft_buffer_add(out, &(uint8_t){(uint8_t)(number >> shift)}, 1);
    }
}

static void put_bytes(struct raft_buffer *out, const struct raft_proto_field *field,
                      const void *data, size_t bytes)
{
    put_number(out, field, bytes);
    raft_buffer_add(out, data, bytes);
}

static bool put_integer(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                        const char *text)
{
    bool is_negative = text[0] == '-';
    uint64_t limit = UINT64_MAX >> (64 - field->bits);
    if (field->kind != RAFT_PROTO_UNSIGNED) {
        limit = is_negative ? limit / 2 + 1 : limit / 2;
    } else if (is_negative) {
        limit = 0;
    }

    uint64_t magnitude = 0;
    if (!raft_text_number(is_negative ? text + 1 : text, &magnitude) || magnitude > limit) {
        return refuse_value(encoder, field, "an integer in the range of that type");
    }

    uint64_t number = is_negative ? 0 - magnitude : magnitude;
    if (field->kind == RAFT_PROTO_ZIGZAG) {
        number = number > INT64_MAX ? ~(number << 1) : number << 1;
    }

    put_number(encoder->out, field, number);
    return true;
}

static bool put_enum(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                     const char *text)
{
    if (strspn(text, "-0123456789") > 0) {
        return put_integer(encoder, field, text);
    }

    const struct raft_proto_field *constant =
        raft_grpc_find_field(field->type, text, encoder->why, encoder->why_bytes);
    if (constant == nullptr) {
        return false;
    }

    put_number(encoder->out, field, constant->number);
    return true;
}

static bool put_bool(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                     const char *text)
{
    bool is_true = strcmp(text, "true") == 0;
    if (!is_true && strcmp(text, "false") != 0) {
        return refuse_value(encoder, field, "true or false");
    }

    put_number(encoder->out, field, is_true ? 1 : 0);
    return true;
}

static bool put_real(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                     const char *text)
{
    char *end = nullptr;
    double real = strtod(text, &end);
    float narrow = (float)real;
    bool overflows = field->bits == 32 && isfinite(real) && !isfinite(narrow);
    if (end == text || *end != 0 || overflows) {
        return refuse_value(encoder, field, "a number in the range of that type");
    }

    uint64_t bits64;
    uint32_t bits32;
    memcpy(&bits64, &real, sizeof bits64);
    memcpy(&bits32, &narrow, sizeof bits32);
    put_number(encoder->out, field, field->bits == 32 ? bits32 : bits64);
    return true;
}

static bool put_base64(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                       const char *text)
{
    size_t bytes = strlen(text);
    char *data = raft_malloc(bytes + 1);
    bool is_valid = raft_base64_get((struct raft_span){text, bytes}, data, &bytes);
    if (is_valid) {
        put_bytes(encoder->out, field, data, bytes);
    }

    free(data);
    return is_valid || refuse_value(encoder, field, "base64, as from {key64} or {value64}");
}

static bool put_scalar(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                       const char *text)
{
    switch (field->kind) {
    case RAFT_PROTO_ENUM:
        return put_enum(encoder, field, text);
    case RAFT_PROTO_BOOL:
        return put_bool(encoder, field, text);
    case RAFT_PROTO_SIGNED:
    case RAFT_PROTO_ZIGZAG:
    case RAFT_PROTO_UNSIGNED:
        return put_integer(encoder, field, text);
    case RAFT_PROTO_REAL:
        return put_real(encoder, field, text);
    case RAFT_PROTO_BYTES:
        return put_base64(encoder, field, text);
    case RAFT_PROTO_STRING:
        put_bytes(encoder->out, field, text, strlen(text));
        return true;
    case RAFT_PROTO_MESSAGE:
    case RAFT_PROTO_IMPORTED:
        break;
    }

    return refuse_value(encoder, field, "an object");
}

/* Writes a value that is not a string, such as 7 or true. */
static bool put_literal(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                        const struct raft_json *value)
{
    if (field->kind == RAFT_PROTO_STRING || field->kind == RAFT_PROTO_BYTES) {
        return refuse_value(encoder, field, "a string in double quotes");
    }

    /* raft_json_text() would round a fraction. */
    if (raft_json_kind(value) == RAFT_JSON_NUMBER) {
        char digits[32];
        raft_text_format(digits, sizeof digits, "%.17g", raft_json_as_number(value));
        return put_scalar(encoder, field, digits);
    }

    char *text = raft_json_text(value);
    bool is_valid = put_scalar(encoder, field, text);
    free(text);
    return is_valid;
}

/* NOLINTBEGIN(misc-no-recursion): the JSON parser limits the depth. */

static bool put_value(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                      const struct raft_json *value)
{
    if (raft_json_kind(value) == RAFT_JSON_STRING) {
        return put_scalar(encoder, field, raft_json_as_string(value));
    }
    if (raft_json_kind(value) != RAFT_JSON_OBJECT || field->kind != RAFT_PROTO_MESSAGE) {
        return put_literal(encoder, field, value);
    }

    struct raft_buffer message = {0};
    const struct grpc_encoder inner = {&message, encoder->why, encoder->why_bytes};
    bool is_valid = put_fields(&inner, field->type, value);

    put_bytes(encoder->out, field, message.data, message.bytes);
    free(message.data);
    return is_valid;
}

static bool put_map(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                    const struct raft_json *map)
{
    if (raft_json_kind(map) != RAFT_JSON_OBJECT || field->kind != RAFT_PROTO_MESSAGE) {
        return refuse_value(encoder, field, "an object");
    }

    bool is_valid = true;
    const char *key = nullptr;
    for (size_t i = 0; is_valid && (key = raft_json_key(map, i)) != nullptr; i++) {
        struct raft_buffer entry = {0};
        const struct grpc_encoder inner = {&entry, encoder->why, encoder->why_bytes};
        is_valid = put_scalar(&inner, &field->type->fields[0], key) &&
                   put_value(&inner, &field->type->fields[1], raft_json_get(map, key));

        put_bytes(encoder->out, field, entry.data, entry.bytes);
        free(entry.data);
    }

    return is_valid;
}

static bool put_field(const struct grpc_encoder *encoder, const struct raft_proto_field *field,
                      const struct raft_json *value)
{
    if (field->is_map) {
        return put_map(encoder, field, value);
    }
    if (!field->is_repeated) {
        return put_value(encoder, field, value);
    }
    if (raft_json_kind(value) != RAFT_JSON_ARRAY) {
        return refuse_value(encoder, field, "a list");
    }

    for (size_t i = 0; i < raft_json_count(value); i++) {
        if (!put_value(encoder, field, raft_json_at(value, i))) {
            return false;
        }
    }
    return true;
}

static bool is_given(const struct raft_json *object, const struct raft_proto_field *field)
{
    enum raft_json_kind kind = raft_json_kind(raft_json_get(object, field->name));
    return kind != RAFT_JSON_NONE && kind != RAFT_JSON_NULL;
}

/* A server would silently drop all but the last field of a oneof. */
static bool check_oneof(const struct grpc_encoder *encoder, const struct raft_proto_type *type,
                        const struct raft_proto_field *field, const struct raft_json *object)
{
    for (const struct raft_proto_field *other = type->fields; other < field; other++) {
        if (field->oneof != 0 && other->oneof == field->oneof && is_given(object, other)) {
            raft_text_format(encoder->why, encoder->why_bytes,
                             "\"%s\" and \"%s\" belong to the same oneof; set only one of them",
                             other->name, field->name);
            return false;
        }
    }
    return true;
}

static bool put_fields(const struct grpc_encoder *encoder, const struct raft_proto_type *type,
                       const struct raft_json *object)
{
    const char *key = nullptr;
    for (size_t i = 0; (key = raft_json_key(object, i)) != nullptr; i++) {
        const struct raft_proto_field *field =
            raft_grpc_find_field(type, key, encoder->why, encoder->why_bytes);
        if (field == nullptr) {
            return false;
        }
        if (!is_given(object, field)) {
            continue;
        }

        if (!check_oneof(encoder, type, field, object) ||
            !put_field(encoder, field, raft_json_get(object, key))) {
            return false;
        }
    }
    return true;
}

/* NOLINTEND(misc-no-recursion) */

bool raft_grpc_encode(const struct raft_proto_type *type, struct raft_span json,
                      struct raft_buffer *out, char *why, size_t why_bytes)
{
    struct raft_json *object = nullptr;
    struct raft_json_mistake mistake;
    if (raft_json_read(json, true, &object, &mistake) != RAFT_OK) {
        raft_text_format(why, why_bytes, "cannot read the body as JSON: %s", mistake.text);
        return false;
    }

    bool is_valid = false;
    if (raft_json_kind(object) == RAFT_JSON_OBJECT) {
        is_valid = put_fields(&(struct grpc_encoder){out, why, why_bytes}, type, object);
    } else {
        raft_text_format(why, why_bytes, "the body must be a JSON object with the fields of %s",
                         type->name);
    }

    raft_json_free(&object);
    return is_valid;
}
