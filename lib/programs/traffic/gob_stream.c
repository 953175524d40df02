/* SPDX-License-Identifier: MIT */
/* Reads the messages and the type definitions of a stream of gob. */
#include "traffic/gob_stream.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/text.h"
#include "traffic/flow.h"

uint64_t raft_gob_read_uint(struct raft_reader *reader)
{
    uint64_t first = raft_reader_number(reader, 1);
    if (first < 0x80) {
        return first;
    }

    raft_reader_require(reader, first >= 0xf8); /* It is the negative count of bytes. */
    return raft_reader_number(reader, (unsigned)(0x100 - first));
}

int64_t raft_gob_read_int(struct raft_reader *reader)
{
    uint64_t bits = raft_gob_read_uint(reader);

    /* The lowest bit is the sign: 0, 1, 2, 3 stand for 0, -1, 1, -2. */
    return (int64_t)(bits % 2 == 1 ? ~(bits >> 1) : bits >> 1);
}

const struct raft_gob_type *raft_gob_find_type(const struct raft_gob_stream *gob, int64_t id)
{
    for (uint32_t i = 0; i < gob->count; i++) {
        if (gob->types[i]->id == id) {
            return gob->types[i];
        }
    }

    return nullptr;
}

bool raft_gob_next_field(struct raft_reader *reader, uint64_t *field, uint64_t count)
{
    uint64_t step = raft_gob_read_uint(reader);
    raft_reader_require(reader, step <= count - *field);
    *field += step;
    return step != 0 && !reader->bad;
}

/* Reads a struct of a name and an id, and returns the id. */
static int64_t read_named(struct raft_reader *reader, char name[RAFT_GOB_NAME_BYTES])
{
    int64_t id = 0;
    for (uint64_t field = 0; raft_gob_next_field(reader, &field, 2);) {
        if (field == 1) {
            raft_text_escape(raft_reader_span(reader, raft_gob_read_uint(reader)), name,
                             RAFT_GOB_NAME_BYTES);
        } else {
            id = raft_gob_read_int(reader);
        }
    }

    return id;
}

static void define_type(struct raft_gob_stream *gob, int64_t negative_id)
{
    struct raft_reader *reader = &gob->reader;
    struct raft_gob_type type = {.id = (int64_t)(0 - (uint64_t)negative_id),
                                 .kind = raft_gob_read_uint(reader)};
    for (uint64_t field = 0; raft_gob_next_field(reader, &field, 3);) {
        if (field == 1) {
            (void)read_named(reader, type.name);
        } else if (type.kind == RAFT_GOB_STRUCT) {
            type.count = raft_gob_read_uint(reader);
            raft_reader_require(reader, type.count <= RAFT_GOB_FIELDS_MAX);
            for (uint64_t i = 0; i < type.count && !reader->bad; i++) {
                type.fields[i].type = read_named(reader, type.fields[i].name);
            }
        } else if (type.kind == RAFT_GOB_MAP && field == 2) {
            type.key = raft_gob_read_int(reader);
        } else if (type.kind == RAFT_GOB_MAP || field == 2) {
            type.element = raft_gob_read_int(reader);
        } else {
            (void)raft_gob_read_int(reader); /* Each value of an array repeats its length. */
        }
    }

    raft_reader_require(reader, raft_gob_read_uint(reader) == 0 && gob->count < RAFT_GOB_TYPES_MAX);
    if (!reader->bad && raft_gob_find_type(gob, type.id) == nullptr) {
        gob->types[gob->count] = raft_malloc(sizeof type);
        *gob->types[gob->count++] = type;
    }
}

/* Reads the length of a message. If the message is not all there, sets gob->needed. */
static void begin_message(struct raft_gob_stream *gob)
{
    struct raft_reader *reader = &gob->reader;
    if (reader->bad) {
        return;
    }

    /* The parts of an interface within an interface lie inside one message. */
    if (reader->left > 0) {
        (void)raft_gob_read_uint(reader);
        return;
    }

    raft_reader_init(reader, gob->rest);
    bool may_be_cut = reader->left <= sizeof(uint64_t);
    uint64_t length = raft_gob_read_uint(reader);
    if (reader->bad && may_be_cut) {
        gob->needed = gob->available + 1;
    } else if (length > RAFT_TRAFFIC_BYTES_MAX) {
        gob->needed = SIZE_MAX;
    } else if (length > reader->left) {
        gob->needed = gob->available - reader->left + (size_t)length;
    }

    raft_reader_require(reader, gob->needed == 0);
    if (!reader->bad) {
        gob->rest = (struct raft_span){reader->next + length, reader->left - (size_t)length};
        reader->left = (size_t)length;
    }
}

int64_t raft_gob_read_message(struct raft_gob_stream *gob, struct raft_span bytes)
{
    gob->needed = 0;
    gob->available = bytes.bytes;
    gob->rest = bytes;
    gob->reader = (struct raft_reader){.left = 0};
    begin_message(gob);

    int64_t id = raft_gob_read_int(&gob->reader);
    if (id < 0) {
        define_type(gob, id);
    }
    return id;
}

bool raft_gob_read_interface(struct raft_gob_stream *gob, int64_t *id)
{
    struct raft_reader *reader = &gob->reader;
    if (raft_reader_span(reader, raft_gob_read_uint(reader)).bytes == 0) { /* the type's name */
        return false;
    }

    for (*id = raft_gob_read_int(reader); *id < 0; *id = raft_gob_read_int(reader)) {
        define_type(gob, *id);
        begin_message(gob);
    }

    (void)raft_gob_read_uint(reader); /* the length of the value, or of its first part */
    return true;
}

void raft_gob_begin_value(struct raft_gob_stream *gob, int64_t id)
{
    const struct raft_gob_type *type = raft_gob_find_type(gob, id);

    /* gob writes a 0 before a value that is no struct. */
    if (type == nullptr || type->kind != RAFT_GOB_STRUCT) {
        raft_reader_require(&gob->reader, raft_gob_read_uint(&gob->reader) == 0);
    }
}

void raft_gob_finish(struct raft_gob_stream *gob)
{
    for (uint32_t i = 0; i < gob->count; i++) {
        free(gob->types[i]);
    }
}
