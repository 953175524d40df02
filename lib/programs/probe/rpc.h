/* SPDX-License-Identifier: MIT
 *
 * The call of a grpc or a netrpc step, as a host sees it: bytes to send, and bytes that it receives
 * until they make an answer. There may be more to send after each input.
 *
 * An answer of net/rpc gets the status of gRPC that means the same, so that later code needs to
 * know only one kind of remote call.
 */
#ifndef RAFT_PROBE_RPC_H
#define RAFT_PROBE_RPC_H

#include "grpc/call.h"
#include "netrpc/call.h"

struct raft_probe_answer;

/* At most one member is set. */
struct raft_probe_rpc {
    struct raft_grpc_call *grpc;
    struct raft_netrpc_call *netrpc;
};

static inline bool raft_probe_rpc_is_open(const struct raft_probe_rpc *rpc)
{
    return rpc->grpc != nullptr || rpc->netrpc != nullptr;
}

/* Returns bytes that wait to be sent. After sending some, report their number and ask again. */
struct raft_span raft_probe_rpc_output(const struct raft_probe_rpc *rpc);
void raft_probe_rpc_note_sent(struct raft_probe_rpc *rpc, size_t bytes);

/* Returns true when the call is over, and then sets the answer. It borrows the call's texts. */
bool raft_probe_rpc_receive(struct raft_probe_rpc *rpc, struct raft_span bytes,
                            struct raft_probe_answer *answer);

void raft_probe_rpc_close(struct raft_probe_rpc *rpc); /* It need not be open. */

#endif
