/* SPDX-License-Identifier: MIT */
/* Opens the UDP or TCP transport and creates a server on it. */
#include "server/open.h"

#include <string.h>

#include "comms/endpoint.h"
#include "comms/key.h"
#include "node/founding/folders.h"
#include "server/errors.h"
#include "server/http/http.h"
#include "server/internal.h"
#include "server/mailbox.h"
#include "server/resolver.h"

/* Fills known->numeric: first this node's address to bind, then the peers whose host is no name. */
static void list_numeric_endpoints(struct raft_known_endpoints *known, raft_id self)
{
    union raft_socket_address address;
    known->numeric_count = 1;
    for (uint32_t i = 0; i < known->count; i++) {
        const struct raft_endpoint *endpoint = &known->list[i];
        if (endpoint->id == self) {
            known->numeric[0] = *endpoint;
            raft_resolver_prepare_bind(&known->numeric[0]);
        } else if (raft_endpoint_parse(endpoint, &address) == RAFT_OK) {
            known->numeric[known->numeric_count++] = *endpoint;
        }
    }
}

static enum raft_error open_comms(struct raft_server_parts *parts, char *message,
                                  size_t message_bytes)
{
    struct raft_keys keys;
    if (parts->key_file != nullptr) {
        enum raft_error error = raft_key_read(parts->key_file, &keys, message, message_bytes);
        if (error != RAFT_OK) {
            return error;
        }
    }

    /* Despite "udp" in their names, these options and options.udp serve TCP too. */
    const struct raft_comms_udp_options comms = {
        .cluster = parts->cluster,
        .self = parts->options.node.core.id,
        .incarnation = parts->options.node.incarnation,
        .endpoints = parts->nodes.numeric,
        .endpoints_count = parts->nodes.numeric_count,
        .serializer = parts->options.serializer,
        .socket = parts->socket,
        .gives_hints = parts->options.node.core.fast_failover,
        .key = parts->key,
        .keys = parts->key_file != nullptr ? &keys : nullptr};

    struct raft_comms **udp = &parts->options.udp;
    enum raft_error error = parts->transport == RAFT_TRANSPORT_TCP
                                ? raft_comms_tcp_open(&comms, udp, message, message_bytes)
                                : raft_comms_udp_open(&comms, udp, message, message_bytes);

    explicit_bzero(&keys, sizeof keys);
    return error;
}

static void warn_if_exposed(const struct raft_server *server, const struct raft_endpoint *bound)
{
    union raft_socket_address address;
    if (raft_endpoint_parse(bound, &address) == RAFT_OK && !raft_endpoint_is_loopback(&address)) {
        raft_errors_say(server->errors, RAFT_LINE_NOTICE,
                        "warning: this node listens on %s, port %u, without a key, so anyone who "
                        "can reach it can read and change the cluster's data; give all nodes the "
                        "same key (key_file, or --key for raftnode)",
                        bound->host, bound->port);
    }
}

enum raft_error raft_server_open_with(struct raft_server_parts *parts, struct raft_server **server,
                                      char *message, size_t message_bytes)
{
    list_numeric_endpoints(&parts->nodes, parts->options.node.core.id);

    if (parts->key_file != nullptr && strcmp(parts->key_file, RAFT_KEY_NONE) == 0) {
        parts->key_file = nullptr;
        parts->options.key_file = nullptr;
    }

    bool opens_comms = parts->options.udp == nullptr; /* else the caller supplies the transport */
    bool lacks_key = opens_comms && parts->key == nullptr && parts->key_file == nullptr;
    enum raft_error error = opens_comms ? open_comms(parts, message, message_bytes) : RAFT_OK;
    if (error != RAFT_OK) {
        return error;
    }

    if (parts->options.error_file != nullptr && raft_waits_take_trust(parts->options.error_file)) {
        parts->options.node.copies = RAFT_COPIES_TRUST;
    }

    *server = raft_server_make(&parts->options, &parts->maker);
    if (parts->awaits_recovery) {
        raft_node_await_recovery((*server)->node);
    }

    raft_waits_init(*server, parts);
    (*server)->lacks_key = lacks_key;
    (*server)->http->cluster = parts->cluster;
    if (lacks_key) {
        warn_if_exposed(*server, &parts->nodes.numeric[0]);
    }

    for (uint32_t i = 0; i < parts->nodes.count; i++) {
        raft_mailbox_introduce((*server)->mailbox, &parts->nodes.list[i]);
    }
    raft_discovery_begin(*server, &parts->nodes);
    return RAFT_OK;
}

void raft_server_excuse_founders(struct raft_server *server, const struct raft_config *removed)
{
    raft_node_excuse_founders(server->node, removed);
}

struct raft_server *raft_server_new(const struct raft_server_options *options)
{
    return raft_server_make(options, &(struct raft_node_maker){.kind = nullptr});
}
