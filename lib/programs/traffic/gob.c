/* SPDX-License-Identifier: MIT
 *
 * Summarizes the values in a stream of Go's encoding/gob (gob_stream.h) as JSON.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "traffic/gob_stream.h"
#include "traffic/readers.h"

static void add_value(struct raft_gob_stream *gob, int64_t id, struct raft_json *to,
                      const char *key, int depth);

bool raft_traffic_is_gob(struct raft_span first)
{
    enum { FIRST_ID = 64 };
    struct raft_reader reader;
    raft_reader_init(&reader, first);

    /* The stream must begin with the definition of a struct: a length, the negative id of a new
     * type, the kind RAFT_GOB_STRUCT, and its first field. */
    return raft_gob_read_uint(&reader) > 0 && raft_gob_read_int(&reader) <= -FIRST_ID &&
           raft_gob_read_uint(&reader) == RAFT_GOB_STRUCT && raft_gob_read_uint(&reader) == 1;
}

/* gob leaves out a field with its zero value. */
static void add_zeros(const struct raft_gob_stream *gob, const struct raft_gob_type *type,
                      struct raft_json *to)
{
    for (const struct raft_gob_field *field = type->fields; field < type->fields + type->count;
         field++) {
        const struct raft_gob_type *inner = raft_gob_find_type(gob, field->type);
        if (field->type == RAFT_GOB_BOOL) {
            raft_json_add_bool(to, field->name, false);
        } else if (field->type == RAFT_GOB_INT || field->type == RAFT_GOB_UINT) {
            raft_json_add_integer(to, field->name, 0);
        } else if (field->type == RAFT_GOB_STRING || field->type == RAFT_GOB_BYTES) {
            raft_json_add_string(to, field->name, "");
        } else if (inner != nullptr && inner->kind == RAFT_GOB_SLICE) {
            (void)raft_json_add_array(to, field->name);
        }
    }
}

/* NOLINTBEGIN(misc-no-recursion): add_value() limits the depth. */

/* Reads a value at the top or in an interface. In this and the next functions, `to` is nullptr for
 * a value that is only skipped. */
static void add_outer_value(struct raft_gob_stream *gob, int64_t id, struct raft_json *to,
                            const char *key, int depth)
{
    raft_gob_begin_value(gob, id);
    add_value(gob, id, to, key, depth + 1);
}

static void add_interface(struct raft_gob_stream *gob, struct raft_json *to, const char *key,
                          int depth)
{
    int64_t id = 0;
    if (raft_gob_read_interface(gob, &id)) {
        add_outer_value(gob, id, to, key, depth);
    }
}

static void add_container(struct raft_gob_stream *gob, const struct raft_gob_type *type,
                          struct raft_json *to, const char *key, int depth)
{
    struct raft_reader *reader = &gob->reader;
    struct raft_json *inner = nullptr;

    /* An element of a list has no key. It is only counted (flow.h), so it becomes null. */
    if (to != nullptr && key == nullptr) {
        raft_json_add_null(to, key);
    } else if (to != nullptr && type->kind == RAFT_GOB_STRUCT) {
        inner = raft_json_add_object(to, key);
        if (depth <= 3) { /* Deeper keys are not read, and their zeros could fill the memory. */
            add_zeros(gob, type, inner);
        }
    } else if (to != nullptr) {
        inner = raft_json_add_array(to, key);
    }

    if (type->kind == RAFT_GOB_STRUCT) {
        for (uint64_t i = 0; raft_gob_next_field(reader, &i, type->count);) {
            add_value(gob, type->fields[i - 1].type, inner, type->fields[i - 1].name, depth + 1);
        }
        return;
    }

    for (uint64_t left = raft_gob_read_uint(reader); left > 0 && !reader->bad; left--) {
        if (type->kind == RAFT_GOB_MAP) {
            add_value(gob, type->key, nullptr, nullptr, depth + 1);
        }
        add_value(gob, type->element, inner, nullptr, depth + 1);
    }
}

static void add_value(struct raft_gob_stream *gob, int64_t id, struct raft_json *to,
                      const char *key, int depth)
{
    struct raft_reader *reader = &gob->reader;
    const struct raft_gob_type *type = raft_gob_find_type(gob, id);
    raft_reader_require(reader, depth < RAFT_TRAFFIC_DEPTH_MAX);
    raft_reader_require(reader,
                        type != nullptr || (id >= RAFT_GOB_BOOL && id <= RAFT_GOB_INTERFACE));
    if (reader->bad) {
        return;
    }

    if (type != nullptr && type->kind <= RAFT_GOB_MAP) {
        add_container(gob, type, to, key, depth);
    } else if (id == RAFT_GOB_INTERFACE) {
        add_interface(gob, to, key, depth);
    } else if (type != nullptr || id == RAFT_GOB_BYTES || id == RAFT_GOB_STRING) {
        struct raft_span text = raft_reader_span(reader, raft_gob_read_uint(reader));
        if (to != nullptr) {
            raft_traffic_add_text(to, key, text);
        }
    } else {
        int64_t number =
            id == RAFT_GOB_INT ? raft_gob_read_int(reader) : (int64_t)raft_gob_read_uint(reader);
        if (id == RAFT_GOB_COMPLEX) {
            (void)raft_gob_read_uint(reader);
        } else if (to != nullptr && id == RAFT_GOB_BOOL) {
            raft_json_add_bool(to, key, number != 0);
        } else if (to != nullptr) {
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

    const struct raft_gob_type *type = raft_gob_find_type(flow->gob, id);
    raft_traffic_emit(flow, (struct raft_traffic_value){.number = flow->count,
                                                        .format = "gob",
                                                        .path = type != nullptr ? type->name : "",
                                                        .body = body});
}

size_t raft_traffic_read_gob(struct raft_traffic_flow *flow, struct raft_span bytes)
{
    if (flow->gob == nullptr) {
        flow->gob = raft_calloc(1, sizeof *flow->gob);
    }

    struct raft_gob_stream *gob = flow->gob;
    if (bytes.bytes < gob->needed) {
        return 0;
    }

    int64_t id = raft_gob_read_message(gob, bytes);
    if (id >= 0) {
        read_message(flow, id);
    }

    if (gob->needed == SIZE_MAX) {
        return raft_traffic_stop(flow, RAFT_TRAFFIC_TOO_LARGE);
    }
    if (gob->reader.bad) {
        return gob->needed != 0 ? 0 : raft_traffic_stop(flow, "it has damaged gob");
    }

    return bytes.bytes - gob->rest.bytes;
}

void raft_traffic_free_gob(struct raft_gob_stream *gob)
{
    if (gob != nullptr) {
        raft_gob_finish(gob);
    }
    free(gob);
}
