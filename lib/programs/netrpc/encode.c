/* SPDX-License-Identifier: MIT
 *
 * Encodes JSON as gob. Each put_*() function writes a value and returns the id of its type, or 0
 * after an error. A new type is defined directly in the stream, while its value is still collected
 * elsewhere, so each definition precedes its first use.
 *
 * Zero values are written too. Go's encoder omits them, but its decoder accepts both.
 */
#include <ctype.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/text.h"
#include "netrpc/gob.h"
#include "serializer/base64.h"
#include "json/scalar.h"

enum { FIRST_ID = 65 }; /* as in Go's own streams */

/* The kinds of the types that implement gob.GobEncoder and encoding.BinaryMarshaler. */
enum { OWN_GOB = RAFT_GOB_MAP + 1, OWN_BINARY };

struct gob_encoder {
    struct raft_buffer *stream;
    struct gob_definition {
        uint64_t kind;
        struct raft_buffer parts; /* the encoding of its fields, or of its element and key */
    } types[RAFT_GOB_TYPES_MAX];  /* by id - FIRST_ID */
    uint32_t count;
    const char *field; /* the innermost one, for messages; nullptr = none */
    char *why;
    size_t why_bytes;
};

static int64_t put_value(struct gob_encoder *encoder, struct raft_buffer *out,
                         const struct raft_json *value);

/* The value is not quoted, because it may be a secret that `setup` has kept. Returns 0. */
static int64_t refuse(const struct gob_encoder *encoder, const char *reason)
{
    if (encoder->field == nullptr) {
        raft_text_format(encoder->why, encoder->why_bytes, "invalid body: %s", reason);
    } else {
        raft_text_format(encoder->why, encoder->why_bytes, "invalid field \"%s\" in the body: %s",
                         encoder->field, reason);
    }
    return 0;
}

/* -- numbers and bytes ------------------------------------------------------------------------- */

/* A number of 128 or more is big-endian, after the negative count of its bytes. */
static void add_uint(struct raft_buffer *out, uint64_t number)
{
    uint8_t bytes[1 + sizeof number] = {(uint8_t)number};
    unsigned count = 0;
    if (number >= 0x80) {
        count = (unsigned)(sizeof number) - (unsigned)__builtin_clzll(number) / 8;
        bytes[0] = (uint8_t)(0x100 - count);
        (void)raft_bytes_put(bytes + 1, number, count);
    }
    raft_buffer_add(out, bytes, 1 + count);
}

static void add_int(struct raft_buffer *out, int64_t number)
{
    uint64_t bits = (uint64_t)number << 1;
    add_uint(out, number < 0 ? ~bits : bits);
}

static void add_bytes(struct raft_buffer *out, const void *data, size_t bytes)
{
    add_uint(out, bytes);
    raft_buffer_add(out, data, bytes);
}

static void add_string(struct raft_buffer *out, const char *text)
{
    add_bytes(out, text, strlen(text));
}

/* Moves a part to the end of `out`. */
static void add_part(struct raft_buffer *out, struct raft_buffer *part)
{
    if (part->bytes > 0) {
        raft_buffer_add(out, part->data, part->bytes);
    }
    free(part->data);
    *part = (struct raft_buffer){0};
}

/* -- types ------------------------------------------------------------------------------------- */

/* Writes a struct of a name and a type's id. Each 1 advances to the next field, and 0 ends it. */
static void add_named(struct raft_buffer *out, const char *name, int64_t id)
{
    add_uint(out, 1);
    add_string(out, name);
    add_uint(out, 1);
    add_int(out, id);
    add_uint(out, 0);
}

/* Writes the message that defines a type: a wireType of the gob package, with one field set. */
static void add_definition(struct raft_buffer *stream, int64_t id,
                           const struct gob_definition *type)
{
    static const char *const names[] = {[RAFT_GOB_SLICE] = "list",
                                        [RAFT_GOB_STRUCT] = "object",
                                        [RAFT_GOB_MAP] = "map",
                                        [OWN_GOB] = "gob",
                                        [OWN_BINARY] = "binary"};
    struct raft_buffer message = {0};

    add_int(&message, -id);
    add_uint(&message, type->kind);
    add_uint(&message, 1);
    add_named(&message, names[type->kind], id); /* Go shows the name in its errors. */
    if (type->parts.bytes > 0) {
        raft_buffer_add(&message, type->parts.data, type->parts.bytes);
    }
    add_uint(&message, 0);
    add_uint(&message, 0);

    add_uint(stream, message.bytes);
    add_part(stream, &message);
}

/* Returns the id of a type, which is defined if it is new. Takes over its parts. */
static int64_t find_type(struct gob_encoder *encoder, uint64_t kind, struct raft_buffer parts)
{
    for (uint32_t i = 0; i < encoder->count; i++) {
        const struct gob_definition *type = &encoder->types[i];
        if (type->kind == kind && type->parts.bytes == parts.bytes &&
            (parts.bytes == 0 || memcmp(type->parts.data, parts.data, parts.bytes) == 0)) {
            free(parts.data);
            return FIRST_ID + i;
        }
    }

    if (encoder->count == RAFT_GOB_TYPES_MAX) {
        free(parts.data);
        return refuse(encoder, "it has too many different types");
    }

    int64_t id = FIRST_ID + encoder->count;
    struct gob_definition *type = &encoder->types[encoder->count++];
    *type = (struct gob_definition){kind, parts};
    add_definition(encoder->stream, id, type);
    return id;
}

static bool is_struct(const struct gob_encoder *encoder, int64_t id)
{
    return id >= FIRST_ID && encoder->types[id - FIRST_ID].kind == RAFT_GOB_STRUCT;
}

/* -- scalars ----------------------------------------------------------------------------------- */

static int64_t put_float(struct gob_encoder *encoder, struct raft_buffer *out,
                         const struct raft_json *value)
{
    enum raft_json_kind kind = raft_json_kind(value);
    if (kind != RAFT_JSON_INTEGER && kind != RAFT_JSON_NUMBER) {
        return refuse(encoder, "float requires a number");
    }

    double real = raft_json_as_number(value);
    uint64_t bits;
    memcpy(&bits, &real, sizeof bits);
    add_uint(out, __builtin_bswap64(bits));
    return RAFT_GOB_FLOAT;
}

/* A string can hold the numbers above INT64_MAX, which the JSON parser refuses. */
static bool read_uint(const struct raft_json *value, uint64_t *number)
{
    const char *string = raft_json_as_string(value);
    char *digits = string != nullptr ? raft_strdup(string) : raft_json_text(value);
    bool is_valid = raft_text_number(digits, number);
    free(digits);
    return is_valid;
}

static int64_t put_uint(struct gob_encoder *encoder, struct raft_buffer *out,
                        const struct raft_json *value)
{
    uint64_t number = 0;
    if (!read_uint(value, &number)) {
        return refuse(encoder, "uint requires an integer from 0 to 2^64 - 1");
    }

    add_uint(out, number);
    return RAFT_GOB_UINT;
}

static int64_t put_bytes(struct gob_encoder *encoder, struct raft_buffer *out,
                         const struct raft_json *value)
{
    const char *text = raft_json_as_string(value);
    if (text == nullptr) {
        return refuse(encoder, "bytes requires a string in double quotes");
    }

    add_string(out, text);
    return RAFT_GOB_BYTES;
}

static int64_t put_base64(struct gob_encoder *encoder, struct raft_buffer *out,
                          const struct raft_json *value)
{
    const char *text = raft_json_as_string(value);
    size_t bytes = text != nullptr ? strlen(text) : 0;
    char *data = raft_malloc(bytes + 1);
    bool is_valid =
        text != nullptr && raft_base64_get((struct raft_span){text, bytes}, data, &bytes);
    if (is_valid) {
        add_bytes(out, data, bytes);
    }

    free(data);
    return is_valid ? RAFT_GOB_BYTES
                    : refuse(encoder, "base64 requires a string such as {key64} or {value64}");
}

/* Writes an integer or a boolean. */
static int64_t put_literal(struct raft_buffer *out, const struct raft_json *value)
{
    bool is_bool = raft_json_kind(value) == RAFT_JSON_BOOL;
    char *text = raft_json_text(value);
    if (is_bool) {
        add_uint(out, strcmp(text, "true") == 0 ? 1 : 0);
    } else {
        add_int(out, strtoll(text, nullptr, 10));
    }

    free(text);
    return is_bool ? RAFT_GOB_BOOL : RAFT_GOB_INT;
}

/* -- types that encode themselves -------------------------------------------------------------- */

static int64_t put_own(struct gob_encoder *encoder, struct raft_buffer *out,
                       const struct raft_json *value, uint64_t kind)
{
    const struct raft_json *base64 = raft_json_get(value, "base64");
    if (raft_json_as_string(value) != nullptr) {
        add_string(out, raft_json_as_string(value));
    } else if (base64 == nullptr || raft_json_key(value, 1) != nullptr) {
        return refuse(encoder, "binary and gob require a string, or {\"base64\": \"...\"}");
    } else if (put_base64(encoder, out, base64) == 0) {
        return 0;
    }

    return find_type(encoder, kind, (struct raft_buffer){0});
}

static int64_t put_binary(struct gob_encoder *encoder, struct raft_buffer *out,
                          const struct raft_json *value)
{
    return put_own(encoder, out, value, OWN_BINARY);
}

static int64_t put_gob(struct gob_encoder *encoder, struct raft_buffer *out,
                       const struct raft_json *value)
{
    return put_own(encoder, out, value, OWN_GOB);
}

/* Writes 00000000-0000-4000-8000-000000000000 plus a number: a valid UUID of version 4. */
static int64_t put_uuid(struct gob_encoder *encoder, struct raft_buffer *out,
                        const struct raft_json *value)
{
    uint64_t number = 0;
    if (!read_uint(value, &number) || number >> 62 != 0) {
        return refuse(encoder, "uuid requires an integer from 0 to 2^62 - 1, such as "
                               "{request_number}");
    }

    uint8_t bytes[16] = {[6] = 0x40};
    (void)raft_bytes_put(bytes + 8, number | UINT64_C(1) << 63, 8);
    add_bytes(out, bytes, sizeof bytes);
    return find_type(encoder, OWN_BINARY, (struct raft_buffer){0});
}

/* time.Time encodes the version 1, the seconds since the year 1, the nanoseconds, and the offset of
 * its zone in minutes, or -1 for UTC. */
static int64_t put_time(struct gob_encoder *encoder, struct raft_buffer *out,
                        const struct raft_json *value)
{
    const uint64_t seconds_before_1970 = UINT64_C(62135596800);
    uint64_t seconds = 0;
    int64_t since_year_1 = 0;
    if (!read_uint(value, &seconds) || ckd_add(&since_year_1, seconds, seconds_before_1970)) {
        return refuse(encoder, "time requires the seconds since 1970, as an integer");
    }

    uint8_t bytes[15] = {1, [13] = 0xff, 0xff};
    (void)raft_bytes_put(bytes + 1, (uint64_t)since_year_1, 8);
    add_bytes(out, bytes, sizeof bytes);
    return find_type(encoder, OWN_GOB, (struct raft_buffer){0});
}

/* -- containers -------------------------------------------------------------------------------- */

/* NOLINTBEGIN(misc-no-recursion): the JSON parser limits the depth. */

/* Writes a list as a slice, or an object as a map. */
static int64_t put_items(struct gob_encoder *encoder, struct raft_buffer *out,
                         const struct raft_json *items)
{
    bool is_map = raft_json_kind(items) == RAFT_JSON_OBJECT;
    size_t count = is_map ? 0 : raft_json_count(items);
    while (is_map && raft_json_key(items, count) != nullptr) {
        count++;
    }
    if (count == 0) {
        return refuse(encoder, "the type of an empty list or map is not known");
    }

    int64_t element = 0;
    add_uint(out, count);
    for (size_t i = 0; i < count; i++) {
        const char *key = is_map ? raft_json_key(items, i) : nullptr;
        if (is_map) {
            add_string(out, key);
        }

        int64_t id =
            put_value(encoder, out, is_map ? raft_json_get(items, key) : raft_json_at(items, i));
        if (id == 0) {
            return 0;
        }
        if (i > 0 && id != element) {
            return refuse(encoder, "all items must have the same type, and the same fields");
        }
        element = id;
    }

    struct raft_buffer parts = {0};
    if (is_map) {
        add_uint(&parts, 1);
        add_int(&parts, RAFT_GOB_STRING);
    }
    add_uint(&parts, 1);
    add_int(&parts, element);
    return find_type(encoder, is_map ? RAFT_GOB_MAP : RAFT_GOB_SLICE, parts);
}

static int64_t put_map(struct gob_encoder *encoder, struct raft_buffer *out,
                       const struct raft_json *value)
{
    if (raft_json_kind(value) != RAFT_JSON_OBJECT) {
        return refuse(encoder, "map requires an object");
    }
    return put_items(encoder, out, value);
}

/* Writes the value of a message or of an interface, after a 0 unless it is a struct. */
static int64_t put_outer_value(struct gob_encoder *encoder, struct raft_buffer *out,
                               const struct raft_json *value)
{
    struct raft_buffer inner = {0};
    int64_t id = put_value(encoder, &inner, value);
    if (!is_struct(encoder, id)) {
        add_uint(out, 0);
    }

    add_part(out, &inner);
    return id;
}

/* Go finds the type in an interface by the name under which the program has registered it. */
static int64_t put_interface(struct gob_encoder *encoder, struct raft_buffer *out,
                             const struct raft_json *object)
{
    static const char *const names[FIRST_ID] = {
        [RAFT_GOB_BOOL] = "bool",     [RAFT_GOB_INT] = "int",       [RAFT_GOB_UINT] = "uint",
        [RAFT_GOB_FLOAT] = "float64", [RAFT_GOB_BYTES] = "[]uint8", [RAFT_GOB_STRING] = "string"};

    struct raft_buffer inner = {0};
    int64_t id = put_outer_value(encoder, &inner, raft_json_get(object, "interface"));
    const char *name = raft_json_string(object, "type", id < FIRST_ID ? names[id] : nullptr);
    if (id != 0 && (name == nullptr || name[0] == 0)) {
        id = refuse(encoder, "add the name that gob.Register gives its type, as in "
                             "{\"interface\": {...}, \"type\": \"main.Op\"}");
    }
    if (id == 0) {
        free(inner.data);
        return 0;
    }

    add_string(out, name);
    add_int(out, id);
    add_uint(out, inner.bytes);
    add_part(out, &inner);
    return RAFT_GOB_INTERFACE;
}

/* A field that is left out keeps its zero value, whatever its type is. */
static bool is_left_out(const struct raft_json *value)
{
    enum raft_json_kind kind = raft_json_kind(value);
    return kind == RAFT_JSON_NULL || (kind == RAFT_JSON_ARRAY && raft_json_count(value) == 0);
}

/* Writes a field of a struct, and adds it to the list of the type's fields. */
static bool put_field(struct gob_encoder *encoder, struct raft_buffer *out,
                      struct raft_buffer *fields, const char *name, const struct raft_json *value)
{
    const char *outer = encoder->field;
    encoder->field = name;

    /* Go would silently ignore such a field. A letter outside ASCII may be a capital. */
    if (!isupper((unsigned char)name[0]) && (unsigned char)name[0] < 0x80) {
        return refuse(encoder, "expected the capitalized name of a Go field, or one of the type "
                               "marks uint, float, bytes, base64, map, interface, uuid, time, "
                               "binary and gob") != 0;
    }

    add_uint(out, 1);
    int64_t id = put_value(encoder, out, value);
    add_named(fields, name, id);

    encoder->field = outer;
    return id != 0;
}

static int64_t put_struct(struct gob_encoder *encoder, struct raft_buffer *out,
                          const struct raft_json *object)
{
    struct raft_buffer fields = {0};
    size_t count = 0;
    const char *name = nullptr;
    for (size_t i = 0; (name = raft_json_key(object, i)) != nullptr; i++) {
        const struct raft_json *value = raft_json_get(object, name);
        if (is_left_out(value)) {
            continue;
        }

        if (!put_field(encoder, out, &fields, name, value)) {
            free(fields.data);
            return 0;
        }
        count++;
    }
    add_uint(out, 0);

    struct raft_buffer parts = {0};
    add_uint(&parts, 1);
    add_uint(&parts, count);
    add_part(&parts, &fields);
    return find_type(encoder, RAFT_GOB_STRUCT, parts);
}

/* Writes an object that marks a type, or else a struct. */
static int64_t put_object(struct gob_encoder *encoder, struct raft_buffer *out,
                          const struct raft_json *object)
{
    static const struct {
        const char *name;
        int64_t (*put)(struct gob_encoder *, struct raft_buffer *, const struct raft_json *);
    } marks[] = {{"uint", put_uint},     {"float", put_float},   {"bytes", put_bytes},
                 {"base64", put_base64}, {"map", put_map},       {"uuid", put_uuid},
                 {"time", put_time},     {"binary", put_binary}, {"gob", put_gob}};

    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        const struct raft_json *value = raft_json_get(object, marks[i].name);
        if (value != nullptr && raft_json_key(object, 1) == nullptr) {
            return marks[i].put(encoder, out, value);
        }
    }

    size_t keys = raft_json_get(object, "type") != nullptr ? 2 : 1;
    if (raft_json_get(object, "interface") != nullptr && raft_json_key(object, keys) == nullptr) {
        return put_interface(encoder, out, object);
    }
    return put_struct(encoder, out, object);
}

static int64_t put_value(struct gob_encoder *encoder, struct raft_buffer *out,
                         const struct raft_json *value)
{
    switch (raft_json_kind(value)) {
    case RAFT_JSON_OBJECT:
        return put_object(encoder, out, value);
    case RAFT_JSON_ARRAY:
        return put_items(encoder, out, value);
    case RAFT_JSON_STRING:
        add_string(out, raft_json_as_string(value));
        return RAFT_GOB_STRING;
    case RAFT_JSON_NUMBER:
        return put_float(encoder, out, value);
    case RAFT_JSON_INTEGER:
    case RAFT_JSON_BOOL:
        return put_literal(out, value);
    case RAFT_JSON_NONE:
    case RAFT_JSON_NULL:
        break;
    }

    return refuse(encoder, "only a field can be null");
}

/* NOLINTEND(misc-no-recursion) */

static bool put_message(struct gob_encoder *encoder, const struct raft_json *value)
{
    struct raft_buffer body = {0};
    int64_t id = put_outer_value(encoder, &body, value);

    struct raft_buffer message = {0};
    add_int(&message, id);
    add_part(&message, &body);

    add_uint(encoder->stream, message.bytes);
    add_part(encoder->stream, &message);
    return id != 0;
}

bool raft_netrpc_encode(const struct raft_json *values, struct raft_buffer *out, char *why,
                        size_t why_bytes)
{
    struct gob_encoder encoder = {.stream = out, .why_bytes = why_bytes};
    encoder.why = why;

    bool is_valid = true;
    for (size_t i = 0; is_valid && i < raft_json_count(values); i++) {
        is_valid = put_message(&encoder, raft_json_at(values, i));
    }

    for (uint32_t i = 0; i < encoder.count; i++) {
        free(encoder.types[i].parts.data);
    }
    return is_valid;
}
