/* SPDX-License-Identifier: MIT
 *
 * What the readers of flow.h share. A reader gets the bytes of a flow that are not used yet, and
 * returns how many it has used; 0 = it needs more, or has stopped the connection.
 */
#ifndef RAFT_TRAFFIC_READERS_H
#define RAFT_TRAFFIC_READERS_H

#include "base/reader.h"
#include "http/http_reader.h"
#include "traffic/flow.h"

/* The decoders of nested values are recursive, down to this depth. */
enum { RAFT_TRAFFIC_DEPTH_MAX = 32 };

#define RAFT_TRAFFIC_TOO_LARGE "a message has more than 2 MiB"

/* The search for the end of a JSON or msgpack value. It goes on when more bytes come. */
struct raft_traffic_scan {
    uint64_t offset;
    uint64_t open; /* JSON: braces; msgpack: values that must follow */
    bool is_in_string;
};

struct raft_traffic_flow {
    struct raft_traffic_connection *connection;
    enum raft_traffic_side side;
    size_t (*read)(struct raft_traffic_flow *flow,
                   struct raft_span bytes); /* nullptr = not chosen */
    struct raft_buffer input;               /* not used yet */
    char first[24];                         /* for reports */
    size_t first_bytes;
    uint64_t count;           /* of its messages */
    struct raft_json *header; /* of net/rpc, until its body comes */
    struct raft_traffic_scan scan;
    char greeting[RAFT_TRAFFIC_NAME_BYTES]; /* the bytes before its first value */
    bool has_told_lines; /* values.c has reported that it has text without objects */
    struct raft_http_reader http;
    struct raft_gob_stream *gob;
    struct raft_traffic_grpc *grpc;
};

struct raft_traffic_connection {
    struct raft_traffic_sink sink;
    struct raft_traffic_flow flows[2]; /* by side */
    bool is_stopped;
    char tunnel[RAFT_TRAFFIC_NAME_BYTES]; /* the path of its CONNECT request; "" = none */
    bool is_etcd;
    bool lacks_proto; /* it has carried a gRPC call that no .proto file describes */
};

/* flow.c. Gives a message to the sink, and frees its body. */
void raft_traffic_emit(struct raft_traffic_flow *flow, struct raft_traffic_value value);
/* Reports an error response. `title` is printable, and `detail` may be any bytes. */
void raft_traffic_emit_error(const struct raft_traffic_flow *flow, const char *title,
                             struct raft_span detail);
/* Reports a message that is not read, with its first bytes. */
void raft_traffic_skip(struct raft_traffic_flow *flow, const char *why, struct raft_span bytes);
/* Ends the reading of the connection. Returns 0. */
size_t raft_traffic_stop(struct raft_traffic_flow *flow, const char *why);
/* Adds the beginning of any bytes as a printable string. */
void raft_traffic_add_text(struct raft_json *to, const char *key, struct raft_span bytes);
/* Adds a header of HTTP as a key, unless it is a standard one: it may name a Raft group. */
void raft_traffic_add_header(struct raft_json *to, struct raft_span name, struct raft_span value);

size_t raft_traffic_read_http1(struct raft_traffic_flow *flow, struct raft_span bytes);

size_t raft_traffic_read_grpc(struct raft_traffic_flow *flow, struct raft_span bytes);
void raft_traffic_free_grpc(struct raft_traffic_grpc *grpc); /* nullptr is fine */

bool raft_traffic_is_gob(struct raft_span first);
size_t raft_traffic_read_gob(struct raft_traffic_flow *flow, struct raft_span bytes);
void raft_traffic_free_gob(struct raft_gob_stream *gob); /* nullptr is fine */

size_t raft_traffic_read_values(struct raft_traffic_flow *flow, struct raft_span bytes);

bool raft_traffic_is_json(struct raft_span first);
/* Returns whether the bytes have the whole object. It then ends at scan->offset. */
bool raft_traffic_scan_json(struct raft_traffic_scan *scan, struct raft_span bytes);
/* Returns nullptr unless the bytes are one JSON object, or one string that contains it. */
struct raft_json *raft_traffic_decode_json(struct raft_span bytes);

bool raft_traffic_is_msgpack(struct raft_span first);
/* Returns whether the bytes have the whole value. It then ends at scan->offset. */
bool raft_traffic_scan_msgpack(struct raft_traffic_scan *scan, struct raft_span bytes);
/* Returns nullptr unless the bytes are one map. */
struct raft_json *raft_traffic_decode_msgpack(struct raft_span bytes);

#endif
