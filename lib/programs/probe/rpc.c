/* SPDX-License-Identifier: MIT */
/* Passes bytes to a call of gRPC or net/rpc, and turns its response into an answer. */
#include "probe/rpc.h"

#include "probe/ask.h"

struct raft_span raft_probe_rpc_output(const struct raft_probe_rpc *rpc)
{
    return rpc->grpc != nullptr ? raft_grpc_output(rpc->grpc) : raft_netrpc_output(rpc->netrpc);
}

void raft_probe_rpc_note_sent(struct raft_probe_rpc *rpc, size_t bytes)
{
    if (rpc->grpc != nullptr) {
        raft_grpc_note_sent(rpc->grpc, bytes);
    } else {
        raft_netrpc_note_sent(rpc->netrpc, bytes);
    }
}

static struct raft_probe_answer make_answer(const struct raft_grpc_response *response)
{
    return (struct raft_probe_answer){
        .failure = response->failure,
        .is_sent = true,
        .is_too_large = response->is_too_large,
        .is_success = response->status != nullptr && response->status->is_ok,
        .text = {.bytes = response->text, .grpc_status = response->status}};
}

static struct raft_grpc_response convert(const struct raft_netrpc_response *response)
{
    const char *status = nullptr;
    switch (response->outcome) {
    case RAFT_NETRPC_REPLIED:
        status = "OK";
        break;
    case RAFT_NETRPC_ERRED:
        status = "UNKNOWN";
        break;
    case RAFT_NETRPC_REJECTED:
        status = "UNIMPLEMENTED";
        break;
    case RAFT_NETRPC_GARBLED:
    case RAFT_NETRPC_TOO_LARGE:
        return (struct raft_grpc_response){.failure = response->text.data,
                                           .is_too_large =
                                               response->outcome == RAFT_NETRPC_TOO_LARGE,
                                           .text = {"", 0}};
    }

    return (struct raft_grpc_response){.status = raft_grpc_status_named(status),
                                       .text = response->text};
}

bool raft_probe_rpc_receive(struct raft_probe_rpc *rpc, struct raft_span bytes,
                            struct raft_probe_answer *answer)
{
    if (rpc->grpc != nullptr) {
        const struct raft_grpc_response *response = raft_grpc_receive(rpc->grpc, bytes);
        if (response != nullptr) {
            *answer = make_answer(response);
        }
        return response != nullptr;
    }

    const struct raft_netrpc_response *response = raft_netrpc_receive(rpc->netrpc, bytes);
    if (response != nullptr) {
        const struct raft_grpc_response converted = convert(response);
        *answer = make_answer(&converted);
    }
    return response != nullptr;
}

void raft_probe_rpc_close(struct raft_probe_rpc *rpc)
{
    raft_grpc_close(&rpc->grpc);
    raft_netrpc_close(&rpc->netrpc);
}
