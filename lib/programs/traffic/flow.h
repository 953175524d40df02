/* SPDX-License-Identifier: MIT
 *
 * Turns a copy of the bytes between two servers into JSON objects, without I/O. A "flow" is one
 * direction of a TCP connection, or one datagram. Its first bytes choose its reader:
 *
 *     http1.c   HTTP/1, with JSON or msgpack in the bodies
 *     grpc.c    gRPC; protobuf.c decodes its messages with the names of proto.h
 *     gob.c     Go's encoding/gob, which net/rpc uses
 *     values.c  JSON objects or msgpack maps, with any short framing between them
 *
 * gob and HTTP/2 have state, so a flow is read from its first byte, and never again after an error.
 * Log entries are only counted: in a binary format, an object in a list becomes null.
 */
#ifndef RAFT_TRAFFIC_FLOW_H
#define RAFT_TRAFFIC_FLOW_H

#include "traffic/proto.h"
#include "json/json.h"

enum {
    RAFT_TRAFFIC_BYTES_MAX = 2 << 20, /* of one message */
    RAFT_TRAFFIC_NAME_BYTES = 128,
    RAFT_TRAFFIC_TEXT_BYTES = 320
};

enum raft_traffic_side { RAFT_TRAFFIC_OPENER, RAFT_TRAFFIC_ACCEPTOR };

/* What the format says about a message. */
enum raft_traffic_part { RAFT_TRAFFIC_SINGLE, RAFT_TRAFFIC_CALL, RAFT_TRAFFIC_RETURN };

struct raft_traffic_value {
    enum raft_traffic_side side; /* of its sender */
    enum raft_traffic_part part;
    uint64_t number;        /* in its flow; a return has that of its call */
    const char *format;     /* "gRPC" */
    const char *path;       /* its method, its URL's path, or the bytes before it; printable */
    struct raft_json *body; /* an object, borrowed; it also has the query and unusual headers */
    bool omits_zeros;       /* its format does not send 0 and false: the reader has added them */
};

struct raft_traffic_sink {
    void (*take)(void *context, const struct raft_traffic_value *value);
    /* Gets why something is not read. is_final: nor is the rest of the connection. */
    void (*skip)(void *context, const char *why, bool is_final);
    void *context;
    const struct raft_proto *proto; /* borrowed; nullptr = none */
    /* Gets each error response as printable text, with the side that has sent it. May be nullptr.
     */
    void (*take_error)(void *context, enum raft_traffic_side side, const char *text);
};

struct raft_traffic_connection;

struct raft_traffic_connection *raft_traffic_open(const struct raft_traffic_sink *sink);
void raft_traffic_feed(struct raft_traffic_connection *connection, enum raft_traffic_side side,
                       struct raft_span bytes);
/* Whether a gRPC call was skipped because no .proto file describes it. */
bool raft_traffic_lacks_proto(const struct raft_traffic_connection *connection);
void raft_traffic_close(struct raft_traffic_connection **connection);

#endif
