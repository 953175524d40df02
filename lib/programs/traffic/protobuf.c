/* SPDX-License-Identifier: MIT
 *
 * Decodes a protocol buffer into a JSON object. A field that the .proto file lacks is called
 * "field7".
 */
#include <string.h>

#include "base/text.h"
#include "traffic/readers.h"

enum { NESTING_MAX = 3 }; /* A deeper message stays a text. */

const struct raft_proto_field *raft_proto_find_number(const struct raft_proto_type *type,
                                                      uint64_t number)
{
    for (size_t i = 0; type != nullptr && i < type->count; i++) {
        if (type->fields[i].number == number) {
            return &type->fields[i];
        }
    }

    return nullptr;
}

static bool has_type(const struct raft_proto_field *field, const char *name)
{
    return strcmp(field->type_name, name) == 0;
}

static void add_number(struct raft_json *to, const char *key, const struct raft_proto_field *field,
                       uint64_t number)
{
    const struct raft_proto_field *constant = raft_proto_find_number(field->type, number);
    if (constant != nullptr) {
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
    for (size_t i = 0; type != nullptr && i < type->count; i++) {
        const struct raft_proto_field *field = &type->fields[i];
        bool is_integer =
            strstr(field->type_name, "32") != nullptr || strstr(field->type_name, "64") != nullptr;
        if (field->is_optional) {
            continue;
        }

        if (field->is_repeated) {
            (void)raft_json_add_array(to, field->name);
        } else if (has_type(field, "string") || has_type(field, "bytes")) {
            raft_json_add_string(to, field->name, "");
        } else if (field->type != nullptr ? field->type->is_enum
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
    struct raft_proto_field unnamed = {.type = nullptr};
    raft_reader_init(&reader, bytes);
    add_defaults(type, object);

    while (reader.left > 0 && !reader.bad) {
        const struct raft_proto_record record = raft_proto_read_record(&reader);
        raft_reader_require(&reader, record.wire != RAFT_PROTO_GROUP_START &&
                                         record.wire != RAFT_PROTO_GROUP_END);

        const struct raft_proto_field *field = raft_proto_find_number(type, record.field);
        if (field == nullptr) {
            raft_text_format(unnamed.name, sizeof unnamed.name, "field%u", (unsigned)record.field);
            field = &unnamed;
        }

        struct raft_json *to = object;
        const char *key = field->name;
        if (raft_json_kind(raft_json_get(object, key)) == RAFT_JSON_ARRAY) {
            to = raft_json_get(object, key);
            key = nullptr;
        }

        if (record.wire != RAFT_PROTO_LENGTH) {
            add_number(to, key, field, record.number);
            continue;
        }

        if (field->type == nullptr || field->type->is_enum || field->is_map ||
            depth == NESTING_MAX) {
            raft_traffic_add_text(to, key, record.content);
        } else if (key == nullptr) {
            raft_json_add_null(to, key);
        } else if (!add_fields(field->type, record.content, raft_json_add_object(to, key),
                               depth + 1)) {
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
