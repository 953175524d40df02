/* SPDX-License-Identifier: MIT
 *
 * One unary gRPC call on a connection of its own, without TLS. It has no I/O and no clock: the host
 * carries the bytes in both directions, and gives up when its time limit has passed.
 *
 * HTTP/2 has flow control and acknowledgements, so there may be more to send after each input. The
 * request is never repeated.
 */
#ifndef RAFT_GRPC_CALL_H
#define RAFT_GRPC_CALL_H

#include "grpc/status.h"
#include "traffic/proto.h"

struct raft_grpc_call;

struct raft_grpc_request {
    const struct raft_proto_method *method; /* must outlive the call; the rest is copied */
    struct raft_span authority;             /* HOST:PORT */
    const char *const *headers;             /* NAME: VALUE, or nullptr; they become metadata */
    size_t headers_count;
    struct raft_span message; /* from raft_grpc_encode() */
};

struct raft_grpc_response {
    const char *failure; /* why the call has no valid response; nullptr = it has one */
    bool is_too_large;
    const struct raft_grpc_status *status; /* nullptr after a failure */
    struct raft_span text; /* with the status OK, the message as JSON; otherwise "STATUS: error" */
};

struct raft_grpc_call *raft_grpc_open(const struct raft_grpc_request *request);
void raft_grpc_close(struct raft_grpc_call **call); /* nullptr is allowed */

/* Returns bytes that wait to be sent. After sending some, report their number and ask again. */
struct raft_span raft_grpc_output(const struct raft_grpc_call *call);
void raft_grpc_note_sent(struct raft_grpc_call *call, size_t bytes);

/* Takes untrusted bytes. Returns nullptr until the call is over. The call owns the response. */
const struct raft_grpc_response *raft_grpc_receive(struct raft_grpc_call *call,
                                                   struct raft_span bytes);

#endif
