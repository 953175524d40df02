/* SPDX-License-Identifier: MIT
 *
 * Decodes a protocol buffer into a JSON object. Each field begins with 8 times its number plus its
 * encoding. A field that the .proto file lacks is called "field7".
 */
#include <string.h>

#include "base/text.h"
#include "traffic/readers.h"

enum { NESTING_MAX = 3 }; /* A deeper message stays a text. */

static uint64_t read_varint(struct raft_reader *reader)
{
    uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
        uint64_t byte = raft_reader_number(reader, 1);
        value |= (byte & 0x7f) << shift;
        if (byte < 0x80) {
            return value;
        }
    }

    raft_reader_require(reader, false);
    return 0;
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

const struct raft_proto_field *raft_proto_find_number(const struct raft_proto_type *type,
                                                      uint64_t number)
{
    for (size_t i = 0; type != NULL && i < type->count; i++) {
        if (type->fields[i].number == number) {
            return &type->fields[i];
        }
    }

    return NULL;
}

static bool has_type(const struct raft_proto_field *field, const char *name)
{
    return strcmp(field->type_name, name) == 0;
}

static void add_number(struct raft_json *to, const char *key, const struct raft_proto_field *field,
                       uint64_t number)
{
    const struct raft_proto_field *constant = raft_proto_find_number(field->type, number);
    if (constant != NULL) {
        raft_json_add_string(to, key, constant->name);
    } else if (has_type(field, "bool")) {
        raft_json_add_bool(to, key, number != 0);
    } else if (has_type(field, "sint32") || has_type(field, "sint64")) {
        raft_json_add_integer(to, key, (int64_t)(number % 2 == 1 ? ~(number >> 1) : number >> 1));
    } else if (has_type(field, "float") || has_type(field, "double")) {
        raft_traffic_add_text(to, key, (struct raft_span){&number, sizeof number});
    } else {
        raft_json_add_integer(to, key, (int64_t)number);
    }
}

/* A sender leaves out a field with its default value. */
static void add_defaults(const struct raft_proto_type *type, struct raft_json *to)
{
    for (size_t i = 0; type != NULL && i < type->count; i++) {
        const struct raft_proto_field *field = &type->fields[i];
        bool is_integer =
            strstr(field->type_name, "32") != NULL || strstr(field->type_name, "64") != NULL;
        if (field->is_optional) {
            continue;
        }

        if (field->is_repeated) {
            (void)raft_json_add_array(to, field->name);
        } else if (has_type(field, "string") || has_type(field, "bytes")) {
            raft_json_add_string(to, field->name, "");
        } else if (field->type != NULL ? field->type->is_enum
                                       : is_integer || has_type(field, "bool")) {
            add_number(to, field->name, field, 0);
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the depth is limited. */
static bool add_fields(const struct raft_proto_type *type, struct raft_span bytes,
                       struct raft_json *object, int depth)
{
    struct raft_reader reader;
    struct raft_proto_field unnamed = {.type = NULL};
    raft_reader_init(&reader, bytes);
    add_defaults(type, object);

    while (reader.left > 0 && !reader.bad) {
        uint64_t tag = read_varint(&reader);
        uint64_t number = raft_proto_read_number(&reader, (enum raft_proto_wire)(tag % 8));
        const struct raft_proto_field *field = raft_proto_find_number(type, tag / 8);
        if (field == NULL) {
            raft_text_format(unnamed.name, sizeof unnamed.name, "field%u", (unsigned)(tag / 8));
            field = &unnamed;
        }

        struct raft_json *to = object;
        const char *key = field->name;
        if (raft_json_kind(raft_json_get(object, key)) == RAFT_JSON_ARRAY) {
            to = raft_json_get(object, key);
            key = NULL;
        }

        if (tag % 8 != RAFT_PROTO_LENGTH) {
            add_number(to, key, field, number);
            continue;
        }

        struct raft_span content = raft_reader_span(&reader, number);
        if (field->type == NULL || field->type->is_enum || field->is_map || depth == NESTING_MAX) {
            raft_traffic_add_text(to, key, content);
        } else if (key == NULL) {
            raft_json_add_null(to, key);
        } else if (!add_fields(field->type, content, raft_json_add_object(to, key), depth + 1)) {
            return false;
        }
    }

    return !reader.bad;
}

bool raft_proto_decode(const struct raft_proto_type *type, struct raft_span bytes,
                       struct raft_json *to)
{
    return add_fields(type, bytes, to, 0);
}
