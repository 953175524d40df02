/* SPDX-License-Identifier: MIT
 *
 * Protocol buffers carry only the numbers of their fields. proto.c reads the names from a .proto
 * file, and protobuf.c decodes messages with them. Imports are not followed: a field of an unknown
 * type is a number or a text.
 */
#ifndef RAFT_TRAFFIC_PROTO_H
#define RAFT_TRAFFIC_PROTO_H

#include "json/json.h"

enum { RAFT_PROTO_NAME_BYTES = 96 };

/* A field of a message, or a value of an enum. */
struct raft_proto_field {
    char name[RAFT_PROTO_NAME_BYTES];
    char type_name[RAFT_PROTO_NAME_BYTES];
    const struct raft_proto_type *type; /* NULL = a scalar, or not known */
    uint64_t number;
    bool is_repeated;
    bool is_optional; /* if it is left out, it has no value */
};

struct raft_proto_type {
    char name[RAFT_PROTO_NAME_BYTES]; /* "Outer.Inner" */
    bool is_enum;
    struct raft_proto_field *fields;
    size_t count, room;
};

struct raft_proto_method {
    char path[2 * RAFT_PROTO_NAME_BYTES]; /* "Service/Method" */
    struct raft_proto_field messages[2];  /* request and reply; is_repeated: it is a stream */
};

struct raft_proto;

/* Returns NULL if the file cannot be read or has no rpc; `why` then names the file. */
struct raft_proto *raft_proto_load(const char *path, char *why, size_t why_bytes);
/* Skips what it does not understand. Returns NULL if the text has no rpc. */
struct raft_proto *raft_proto_parse(const char *text);
void raft_proto_free(struct raft_proto **proto); /* NULL is fine */

/* path: "/package.Service/Method". Returns NULL if there is no such rpc. */
const struct raft_proto_method *raft_proto_find(const struct raft_proto *proto, const char *path);

/* Adds the fields of a message to an object. type may be NULL. False: the bytes are malformed. */
bool raft_proto_decode(const struct raft_proto_type *type, struct raft_span bytes,
                       struct raft_json *to);

#endif
