/* SPDX-License-Identifier: MIT */
#include "server/open.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "comms/endpoint.h"
#include "comms/key.h"
#include "server/finder.h"
#include "server/internal.h"
#include "server/mailbox.h"

static void add_endpoint(const struct raft_server_place *place, struct raft_known_endpoints *known)
{
    struct raft_endpoint *endpoint = &known->list[known->count++];
    endpoint->id = place->id;
    enum raft_error error = raft_endpoint_read_name(place->endpoint, endpoint);
    ASSERT(error == RAFT_OK); /* It was checked. */
}

static enum raft_error open_comms(const struct raft_server_config *config,
                                  const struct raft_known_endpoints *known,
                                  struct raft_server_parts *parts, char *message,
                                  size_t message_bytes)
{
    struct raft_keys keys;
    if (config->key_file != NULL) {
        enum raft_error error = raft_key_read(config->key_file, &keys, message, message_bytes);
        if (error != RAFT_OK) {
            return error;
        }
    }
    const struct raft_comms_udp_options comms = {.cluster = parts->cluster,
                                                 .self = config->self.id,
                                                 .incarnation = parts->options.node.incarnation,
                                                 .endpoints = known->numeric,
                                                 .endpoints_count = known->numeric_count,
                                                 .serializer = parts->options.serializer,
                                                 .socket = parts->socket,
                                                 .key = config->key,
                                                 .keys = config->key_file != NULL ? &keys : NULL};
    struct raft_comms **udp = &parts->options.udp;
    enum raft_error error = config->transport == RAFT_TRANSPORT_TCP
                                ? raft_comms_tcp_open(&comms, udp, message, message_bytes)
                                : raft_comms_udp_open(&comms, udp, message, message_bytes);
    explicit_bzero(&keys, sizeof keys);
    if (error == RAFT_OK && parts->wrap_comms != NULL) {
        *udp = parts->wrap_comms(*udp);
    }
    return error;
}

static struct raft_server *make_server(const struct raft_server_config *config,
                                       const struct raft_known_endpoints *known,
                                       const struct raft_server_parts *parts)
{
    struct raft_server_options options = parts->options;
    options.node.core.id = config->self.id;
    options.node.core.election_timeout = config->election_timeout;
    options.node.core.heartbeat_interval = config->heartbeat_interval;
    options.http.endpoint = config->http.endpoint;
    options.http.token = config->http.token;
    struct raft_server *server = raft_server_new(&options);
    for (uint32_t i = 0; i < known->count; i++) {
        raft_mailbox_introduce(server->mailbox, &known->list[i]);
    }
    raft_finder_begin(server, known);
    return server;
}

enum raft_error raft_server_open_with(const struct raft_server_config *config,
                                      struct raft_server_parts *parts, struct raft_server **server,
                                      char *message, size_t message_bytes)
{
    struct raft_known_endpoints *known = calloc(1, sizeof *known);
    enum raft_error error = RAFT_OK;
    ASSERT(known != NULL);
    add_endpoint(&config->self, known);
    for (uint32_t i = 0; i < config->others_count; i++) {
        add_endpoint(&config->others[i], known);
    }
    raft_finder_prepare(known, config->self.id);
    if (parts->options.udp == NULL) {
        error = open_comms(config, known, parts, message, message_bytes);
    }
    *server = error == RAFT_OK ? make_server(config, known, parts) : NULL;
    free(known);
    return error;
}
