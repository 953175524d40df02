/* SPDX-License-Identifier: MIT */
/* The code that the UDP and TCP adapters share to open, start and stop. */
#include "comms/network.h"

#include <stdio.h>
#include <stdlib.h>

static struct raft_network *cast_comms(struct raft_comms *comms)
{
    return (struct raft_network *)comms;
}

enum raft_error raft_network_open(const struct raft_network_adapter *adapter,
                                  const struct raft_comms_udp_options *options,
                                  struct raft_comms **comms, char *message, size_t message_bytes)
{
    struct raft_network *network = calloc(1, adapter->bytes);
    *comms = nullptr;
    if (network == nullptr) {
        snprintf(message, message_bytes, "comms: cannot allocate the buffers");
        return RAFT_MEMORY;
    }

    network->base.ops = adapter->ops;
    network->gives_hints = options->gives_hints;
    enum raft_error error = raft_peers_init(&network->peers, options, message, message_bytes);
    if (error != RAFT_OK) {
        free(network);
        return error;
    }

    error = adapter->open(network, options, message, message_bytes);
    if (error != RAFT_OK) {
        adapter->ops->destroy(&network->base);
        return error;
    }

    *comms = &network->base;
    return RAFT_OK;
}

void raft_network_finish(struct raft_network *network)
{
    raft_seal_destroy(&network->peers.seal);
    free(network);
}

enum raft_error raft_network_start(struct raft_comms *comms, raft_comms_receiver receiver,
                                   void *context)
{
    struct raft_network *network = cast_comms(comms);
    if (network->receiver != nullptr) {
        return RAFT_EXISTS;
    }

    network->receiver = receiver;
    network->receiver_context = context;
    return RAFT_OK;
}

void raft_network_stop(struct raft_comms *comms)
{
    cast_comms(comms)->receiver = nullptr;
}

enum raft_error raft_network_introduce(struct raft_comms *comms,
                                       const struct raft_endpoint *endpoint)
{
    return raft_peers_introduce(&cast_comms(comms)->peers, endpoint);
}

void raft_network_hint(struct raft_network *network, raft_id node, enum raft_hint hint)
{
    const struct raft_packet packet = {
        .kind = RAFT_PACKET_HINT, .from = node, .to = network->peers.self, .hint = hint};
    const struct raft_address no_address = {.bytes = 0};
    if (network->gives_hints && network->receiver != nullptr) {
        network->receiver(network->receiver_context, &packet, &no_address);
    }
}

struct raft_peers *raft_network_peers(struct raft_comms *comms)
{
    bool is_udp_or_tcp = comms->ops->introduce == raft_network_introduce;
    return is_udp_or_tcp ? &cast_comms(comms)->peers : nullptr;
}
