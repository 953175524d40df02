/* SPDX-License-Identifier: MIT
 *
 * Reads a stream of Go's encoding/gob. Each of its messages has a length, the id of a type and a
 * value. With a negative id, the value defines that type, with the names of its fields.
 *
 * A type that is first used in an interface is defined in the middle of the value. The message ends
 * there, and the next one has the rest of the value.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "traffic/readers.h"

enum { BOOL = 1, INT, UINT, FLOAT, BYTES, STRING, COMPLEX, INTERFACE }; /* predefined types */
enum { ARRAY = 1, SLICE, STRUCT, MAP }; /* the rest encode themselves */
enum { TYPES_MAX = 128, FIELDS_MAX = 64, NAME_BYTES = 48 };

struct gob_type {
    int64_t id;
    uint64_t kind;
    char name[NAME_BYTES];
    int64_t key;     /* of a map */
    int64_t element; /* of a map, an array or a slice */
    uint64_t count;  /* of fields */
    struct gob_field {
        char name[NAME_BYTES];
        int64_t type;
    } fields[FIELDS_MAX];
};

struct raft_traffic_gob {
    struct gob_type *types[TYPES_MAX];
    uint32_t count;
    size_t needed;             /* bytes, before the next value is tried again */
    struct raft_reader reader; /* of the present value */
    size_t available;          /* the bytes with which the reader began */
};

static void add_value(struct raft_traffic_gob *gob, int64_t id, struct raft_json *to,
                      const char *key, int depth);

static uint64_t read_uint(struct raft_reader *reader)
{
    uint64_t first = raft_reader_number(reader, 1);
    if (first < 0x80) {
        return first;
    }

    raft_reader_require(reader, first >= 0xf8); /* It is the negative count of bytes. */
    return raft_reader_number(reader, (unsigned)(0x100 - first));
}

static int64_t read_int(struct raft_reader *reader)
{
    uint64_t bits = read_uint(reader);

    /* The lowest bit is the sign: 0, 1, 2, 3 stand for 0, -1, 1, -2. */
    return (int64_t)(bits % 2 == 1 ? ~(bits >> 1) : bits >> 1);
}

bool raft_traffic_is_gob(struct raft_span first)
{
    enum { FIRST_ID = 64 };
    struct raft_reader reader;
    raft_reader_init(&reader, first);

    /* The stream must begin with the definition of a struct: a length, the negative id of a new
     * type, the kind STRUCT, and its first field. */
    return read_uint(&reader) > 0 && read_int(&reader) <= -FIRST_ID &&
           read_uint(&reader) == STRUCT && read_uint(&reader) == 1;
}

static const struct gob_type *find_type(const struct raft_traffic_gob *gob, int64_t id)
{
    for (uint32_t i = 0; i < gob->count; i++) {
        if (gob->types[i]->id == id) {
            return gob->types[i];
        }
    }

    return NULL;
}

/* Moves *field, which counts from 1, to the next field of a struct. Returns false at its end. */
static bool next_field(struct raft_reader *reader, uint64_t *field, uint64_t count)
{
    uint64_t step = read_uint(reader);
    raft_reader_require(reader, step <= count - *field);
    *field += step;
    return step != 0 && !reader->bad;
}

/* Reads a struct of a name and an id, and returns the id. */
static int64_t read_named(struct raft_reader *reader, char name[NAME_BYTES])
{
    int64_t id = 0;
    for (uint64_t field = 0; next_field(reader, &field, 2);) {
        if (field == 1) {
            raft_text_escape(raft_reader_span(reader, read_uint(reader)), name, NAME_BYTES);
        } else {
            id = read_int(reader);
        }
    }

    return id;
}

static void define_type(struct raft_traffic_gob *gob, int64_t negative_id)
{
    struct raft_reader *reader = &gob->reader;
    struct gob_type type = {.id = (int64_t)(0 - (uint64_t)negative_id), .kind = read_uint(reader)};
    for (uint64_t field = 0; next_field(reader, &field, 3);) {
        if (field == 1) {
            (void)read_named(reader, type.name);
        } else if (type.kind == STRUCT) {
            type.count = read_uint(reader);
            raft_reader_require(reader, type.count <= FIELDS_MAX);
            for (uint64_t i = 0; i < type.count && !reader->bad; i++) {
                type.fields[i].type = read_named(reader, type.fields[i].name);
            }
        } else if (type.kind == MAP && field == 2) {
            type.key = read_int(reader);
        } else if (type.kind == MAP || field == 2) {
            type.element = read_int(reader);
        } else {
            (void)read_int(reader); /* Each value of an array repeats its length. */
        }
    }

    raft_reader_require(reader, read_uint(reader) == 0 && gob->count < TYPES_MAX);
    if (!reader->bad && find_type(gob, type.id) == NULL) {
        gob->types[gob->count] = raft_malloc(sizeof type);
        *gob->types[gob->count++] = type;
    }
}

/* Reads the length of a message. If the message is not all there, sets gob->needed. */
static void begin_message(struct raft_traffic_gob *gob)
{
    struct raft_reader *reader = &gob->reader;
    if (reader->bad) {
        return;
    }

    bool may_be_cut = reader->left <= sizeof(uint64_t);
    uint64_t length = read_uint(reader);
    if (reader->bad && may_be_cut) {
        gob->needed = gob->available + 1;
    } else if (length > RAFT_TRAFFIC_BYTES_MAX) {
        gob->needed = SIZE_MAX;
    } else if (length > reader->left) {
        gob->needed = gob->available - reader->left + (size_t)length;
    }

    raft_reader_require(reader, gob->needed == 0);
}

/* gob leaves out a field with its zero value. */
static void add_zeros(const struct raft_traffic_gob *gob, const struct gob_type *type,
                      struct raft_json *to)
{
    for (const struct gob_field *field = type->fields; field < type->fields + type->count;
         field++) {
        const struct gob_type *inner = find_type(gob, field->type);
        if (field->type == BOOL) {
            raft_json_add_bool(to, field->name, false);
        } else if (field->type == INT || field->type == UINT) {
            raft_json_add_integer(to, field->name, 0);
        } else if (field->type == STRING || field->type == BYTES) {
            raft_json_add_string(to, field->name, "");
        } else if (inner != NULL && inner->kind == SLICE) {
            (void)raft_json_add_array(to, field->name);
        }
    }
}

/* NOLINTBEGIN(misc-no-recursion): add_value() limits the depth. */

/* Reads a value at the top or in an interface. In this and the next functions, `to` is NULL for a
 * value that is only skipped. */
static void add_outer_value(struct raft_traffic_gob *gob, int64_t id, struct raft_json *to,
                            const char *key, int depth)
{
    const struct gob_type *type = find_type(gob, id);

    /* gob writes a 0 before a value that is no struct. */
    if (type == NULL || type->kind != STRUCT) {
        raft_reader_require(&gob->reader, read_uint(&gob->reader) == 0);
    }

    add_value(gob, id, to, key, depth + 1);
}

static void add_interface(struct raft_traffic_gob *gob, struct raft_json *to, const char *key,
                          int depth)
{
    struct raft_reader *reader = &gob->reader;
    if (raft_reader_span(reader, read_uint(reader)).bytes == 0) { /* Without a name it is nil. */
        return;
    }

    int64_t id = read_int(reader);
    for (; id < 0; id = read_int(reader)) {
        define_type(gob, id);
        begin_message(gob);
    }

    (void)read_uint(reader); /* the length of the value, or of its first part */
    add_outer_value(gob, id, to, key, depth);
}

static void add_container(struct raft_traffic_gob *gob, const struct gob_type *type,
                          struct raft_json *to, const char *key, int depth)
{
    struct raft_reader *reader = &gob->reader;
    struct raft_json *inner = NULL;

    /* An element of a list has no key. It is only counted (flow.h), so it becomes null. */
    if (to != NULL && key == NULL) {
        raft_json_add_null(to, key);
    } else if (to != NULL && type->kind == STRUCT) {
        inner = raft_json_add_object(to, key);
        if (depth <= 3) { /* Deeper keys are not read, and their zeros could fill the memory. */
            add_zeros(gob, type, inner);
        }
    } else if (to != NULL) {
        inner = raft_json_add_array(to, key);
    }

    if (type->kind == STRUCT) {
        for (uint64_t i = 0; next_field(reader, &i, type->count);) {
            add_value(gob, type->fields[i - 1].type, inner, type->fields[i - 1].name, depth + 1);
        }
        return;
    }

    for (uint64_t left = read_uint(reader); left > 0 && !reader->bad; left--) {
        if (type->kind == MAP) {
            add_value(gob, type->key, NULL, NULL, depth + 1);
        }
        add_value(gob, type->element, inner, NULL, depth + 1);
    }
}

static void add_value(struct raft_traffic_gob *gob, int64_t id, struct raft_json *to,
                      const char *key, int depth)
{
    struct raft_reader *reader = &gob->reader;
    const struct gob_type *type = find_type(gob, id);
    raft_reader_require(reader, depth < RAFT_TRAFFIC_DEPTH_MAX);
    raft_reader_require(reader, type != NULL || (id >= BOOL && id <= INTERFACE));
    if (reader->bad) {
        return;
    }

    if (type != NULL && type->kind <= MAP) {
        add_container(gob, type, to, key, depth);
    } else if (id == INTERFACE) {
        add_interface(gob, to, key, depth);
    } else if (type != NULL || id == BYTES || id == STRING) {
        struct raft_span text = raft_reader_span(reader, read_uint(reader));
        if (to != NULL) {
            raft_traffic_add_text(to, key, text);
        }
    } else {
        int64_t number = id == INT ? read_int(reader) : (int64_t)read_uint(reader);
        if (id == COMPLEX) {
            (void)read_uint(reader);
        } else if (to != NULL && id == BOOL) {
            raft_json_add_bool(to, key, number != 0);
        } else if (to != NULL) {
            raft_json_add_integer(to, key, number); /* of a float: its bits */
        }
    }
}

/* NOLINTEND(misc-no-recursion) */

static void read_message(struct raft_traffic_flow *flow, int64_t id)
{
    struct raft_json *body = raft_json_object();
    add_outer_value(flow->gob, id, body, "result", 0);
    if (flow->gob->reader.bad) {
        raft_json_free(&body);
        return;
    }

    if (raft_json_kind(raft_json_get(body, "result")) == RAFT_JSON_OBJECT) {
        struct raft_json *fields = raft_json_take(body, "result");
        raft_json_free(&body);
        body = fields;
    }

    const struct gob_type *type = find_type(flow->gob, id);
    raft_traffic_emit(flow, (struct raft_traffic_value){.number = flow->count,
                                                        .format = "gob",
                                                        .path = type != NULL ? type->name : "",
                                                        .body = body});
}

size_t raft_traffic_read_gob(struct raft_traffic_flow *flow, struct raft_span bytes)
{
    if (flow->gob == NULL) {
        flow->gob = raft_calloc(1, sizeof *flow->gob);
    }

    struct raft_traffic_gob *gob = flow->gob;
    if (bytes.bytes < gob->needed) {
        return 0;
    }

    gob->needed = 0;
    gob->available = bytes.bytes;
    raft_reader_init(&gob->reader, bytes);
    begin_message(gob);

    int64_t id = read_int(&gob->reader);
    if (id < 0) {
        define_type(gob, id);
    } else {
        read_message(flow, id);
    }

    if (gob->needed == SIZE_MAX) {
        return raft_traffic_stop(flow, RAFT_TRAFFIC_TOO_LARGE);
    }
    if (gob->reader.bad) {
        return gob->needed != 0 ? 0 : raft_traffic_stop(flow, "it has damaged gob");
    }

    return bytes.bytes - gob->reader.left;
}

void raft_traffic_free_gob(struct raft_traffic_gob *gob)
{
    for (uint32_t i = 0; gob != NULL && i < gob->count; i++) {
        free(gob->types[i]);
    }
    free(gob);
}
