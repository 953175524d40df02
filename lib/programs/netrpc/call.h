/* SPDX-License-Identifier: MIT
 *
 * One call of Go's net/rpc on a connection of its own. It has no I/O and no clock: the host carries
 * the bytes in both directions, and gives up when its time limit has passed.
 *
 * A server that uses rpc.HandleHTTP expects a CONNECT request first. It discards what arrives
 * together with that request, so the call is sent only after the server has accepted it.
 */
#ifndef RAFT_NETRPC_CALL_H
#define RAFT_NETRPC_CALL_H

#include "base/span.h"

#define RAFT_NETRPC_HTTP_PATH "/_goRPC_" /* that of rpc.HandleHTTP */

struct raft_netrpc_call;

/* Its texts are copied. */
struct raft_netrpc_request {
    const char *path;           /* "/Store.Put", or "/_goRPC_/Store.Put" for a CONNECT first */
    struct raft_span authority; /* HOST:PORT */
    struct raft_span body;      /* JSON, as in gob.h */
};

enum raft_netrpc_outcome {
    RAFT_NETRPC_REPLIED,  /* the text is the method's reply, as JSON */
    RAFT_NETRPC_ERRED,    /* the text is the error that the method has returned */
    RAFT_NETRPC_REJECTED, /* the server has not called the method, and never would; see the text */
    RAFT_NETRPC_GARBLED,  /* the text says why the response is invalid */
    RAFT_NETRPC_TOO_LARGE /* the same, because of its size */
};

struct raft_netrpc_response {
    enum raft_netrpc_outcome outcome;
    struct raft_span text; /* a NUL follows it */
};

/* nullptr: the body cannot be encoded, and `why` has the reason. */
struct raft_netrpc_call *raft_netrpc_open(const struct raft_netrpc_request *request, char *why,
                                          size_t why_bytes);
void raft_netrpc_close(struct raft_netrpc_call **call); /* nullptr is allowed */

/* Returns bytes that wait to be sent. After sending some, report their number and ask again. */
struct raft_span raft_netrpc_output(const struct raft_netrpc_call *call);
void raft_netrpc_note_sent(struct raft_netrpc_call *call, size_t bytes);

/* Takes untrusted bytes. Returns nullptr until the call is over. The call owns the response. */
const struct raft_netrpc_response *raft_netrpc_receive(struct raft_netrpc_call *call,
                                                       struct raft_span bytes);

#endif
