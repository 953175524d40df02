/* SPDX-License-Identifier: MIT
 *
 * Protocol buffers carry only the numbers of their fields. proto.c reads the names from a .proto
 * file, and protobuf.c summarizes the messages between nodes with them. Imports are not followed: a
 * field of an unknown type is a number or a text. Several files may be concatenated, each with its
 * own package.
 */
#ifndef RAFT_TRAFFIC_PROTO_H
#define RAFT_TRAFFIC_PROTO_H

#include "base/protobuf.h"
#include "json/json.h"

enum { RAFT_PROTO_NAME_BYTES = 96 };

enum raft_proto_kind {
    RAFT_PROTO_IMPORTED, /* the file does not define the type */
    RAFT_PROTO_MESSAGE,
    RAFT_PROTO_ENUM,
    RAFT_PROTO_BOOL,
    RAFT_PROTO_SIGNED,
    RAFT_PROTO_ZIGZAG,
    RAFT_PROTO_UNSIGNED,
    RAFT_PROTO_REAL,
    RAFT_PROTO_STRING,
    RAFT_PROTO_BYTES
};

/* A field of a message, or a value of an enum. */
struct raft_proto_field {
    char name[RAFT_PROTO_NAME_BYTES];
    char type_name[RAFT_PROTO_NAME_BYTES];
    const struct raft_proto_type *type; /* nullptr = a scalar, or not known */
    enum raft_proto_kind kind;
    enum raft_proto_wire wire;
    unsigned bits;   /* of a number: 32 or 64 */
    uint64_t number; /* a negative value of an enum is extended to 64 bits */
    size_t oneof;    /* the same for the fields of one oneof; 0 = none */
    bool is_map;     /* a repeated message whose two fields are a key and a value */
    bool is_repeated;
    bool is_optional; /* if it is left out, it has no value */
};

struct raft_proto_type {
    char name[RAFT_PROTO_NAME_BYTES]; /* "Outer.Inner" */
    char package[RAFT_PROTO_NAME_BYTES];
    bool is_enum;
    struct raft_proto_field *fields;
    size_t count, room;
};

struct raft_proto_method {
    char package[RAFT_PROTO_NAME_BYTES];
    char full_name[3 * RAFT_PROTO_NAME_BYTES]; /* "package.Service/Method" */
    char path[2 * RAFT_PROTO_NAME_BYTES];      /* "Service/Method" */
    struct raft_proto_field messages[2];       /* request and reply; is_repeated: it is a stream */
};

struct raft_proto;

/* Returns nullptr if the file cannot be read or has no rpc; `why` then names the file. */
struct raft_proto *raft_proto_load(const char *path, char *why, size_t why_bytes);
/* Skips what it does not understand. Returns nullptr if the text has no rpc. */
struct raft_proto *raft_proto_parse(const char *text);
void raft_proto_free(struct raft_proto **proto); /* nullptr is fine */

/* path: "/package.Service/Method". The package is ignored. nullptr: there is no such rpc. */
const struct raft_proto_method *raft_proto_find(const struct raft_proto *proto, const char *path);

/* Returns the methods in the order of the file; nullptr after the last one. */
const struct raft_proto_method *raft_proto_method_at(const struct raft_proto *proto, size_t i);

/* Returns the field or enum value with this number, or nullptr. type may be nullptr. */
const struct raft_proto_field *raft_proto_find_number(const struct raft_proto_type *type,
                                                      uint64_t number);

/* Adds a summary of a message to an object: texts are cut, and the messages in a list are only
 * counted. type may be nullptr. False: the bytes are malformed. */
[[nodiscard]] bool raft_proto_decode(const struct raft_proto_type *type, struct raft_span bytes,
                                     struct raft_json *to);

#endif
