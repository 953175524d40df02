/* SPDX-License-Identifier: MIT
 *
 * The framing and the types of an untrusted stream of Go's encoding/gob. The caller reads the
 * values: gob.c summarizes them, and netrpc/decode.c converts them without loss.
 *
 * Each message has a length, the id of a type and a value. With a negative id, the value defines
 * that type, with the names of its fields. A type that is first used in an interface is defined in
 * the middle of the value. The message ends there, and the next one has the rest of the value.
 *
 * After an error, `reader` is bad. If `needed` is not 0, the only error is that bytes are missing.
 */
#ifndef RAFT_TRAFFIC_GOB_STREAM_H
#define RAFT_TRAFFIC_GOB_STREAM_H

#include "base/reader.h"

/* The ids of the predefined types. */
enum {
    RAFT_GOB_BOOL = 1,
    RAFT_GOB_INT,
    RAFT_GOB_UINT,
    RAFT_GOB_FLOAT,
    RAFT_GOB_BYTES,
    RAFT_GOB_STRING,
    RAFT_GOB_COMPLEX,
    RAFT_GOB_INTERFACE
};

/* The kinds of defined types. Those of the later kinds encode themselves, as bytes. */
enum { RAFT_GOB_ARRAY = 1, RAFT_GOB_SLICE, RAFT_GOB_STRUCT, RAFT_GOB_MAP };

enum { RAFT_GOB_TYPES_MAX = 128, RAFT_GOB_FIELDS_MAX = 64, RAFT_GOB_NAME_BYTES = 48 };

struct raft_gob_type {
    int64_t id;
    uint64_t kind;
    char name[RAFT_GOB_NAME_BYTES]; /* printable, like the names of the fields */
    int64_t key;                    /* of a map */
    int64_t element;                /* of a map, an array or a slice */
    uint64_t count;                 /* of fields */
    struct raft_gob_field {
        char name[RAFT_GOB_NAME_BYTES];
        int64_t type;
    } fields[RAFT_GOB_FIELDS_MAX];
};

/* Begins as zeros. */
struct raft_gob_stream {
    struct raft_gob_type *types[RAFT_GOB_TYPES_MAX];
    uint32_t count;
    size_t needed; /* bytes, before the next value is tried again; SIZE_MAX = it is too large */
    struct raft_reader reader; /* of the present message, beyond which it cannot read */
    struct raft_span rest;     /* the bytes after that message */
    size_t available;          /* the bytes with which the value began */
};

uint64_t raft_gob_read_uint(struct raft_reader *reader);
int64_t raft_gob_read_int(struct raft_reader *reader);

/* Returns nullptr for a type that is predefined or unknown. */
const struct raft_gob_type *raft_gob_find_type(const struct raft_gob_stream *gob, int64_t id);

/* Moves *field, which counts from 1, to the next field of a struct. Returns false at its end. */
bool raft_gob_next_field(struct raft_reader *reader, uint64_t *field, uint64_t count);

/* Begins the message at the start of these bytes, and returns its id. If that is negative, the
 * message has defined a type and is over. */
int64_t raft_gob_read_message(struct raft_gob_stream *gob, struct raft_span bytes);

/* Reads an interface up to its value, and sets the id of its type. False: it is nil. */
[[nodiscard]] bool raft_gob_read_interface(struct raft_gob_stream *gob, int64_t *id);

/* Call it before the value of a message or of an interface. */
void raft_gob_begin_value(struct raft_gob_stream *gob, int64_t id);

void raft_gob_finish(struct raft_gob_stream *gob);

#endif
