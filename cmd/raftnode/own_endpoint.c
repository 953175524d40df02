/* SPDX-License-Identifier: MIT */
#include "own_endpoint.h"

#include <stdio.h>
#include <string.h>

#include "comms/endpoint.h"

/* Returns the node, which is added if it is missing; NULL: there is no room. */
static struct raft_spec_node *take_node(struct raft_spec *spec, raft_id id)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].id == id) {
            return &spec->nodes[i];
        }
    }
    if (spec->nodes_count == RAFT_NODES_MAX) {
        return NULL;
    }
    uint32_t slot = raft_spec_free_slot(spec);
    struct raft_spec_node *node = &spec->nodes[spec->nodes_count++];
    raft_spec_node_init(node, id, slot);
    node->http.port = spec->nodes[0].http.port;
    return node;
}

enum raft_error set_own_endpoint(struct raft_spec *spec, raft_id id, const char *text,
                                 char *message, size_t message_bytes)
{
    struct raft_endpoint endpoint = {.id = id};
    if (raft_endpoint_read_name(text, &endpoint) != RAFT_OK) {
        (void)snprintf(message, message_bytes,
                       "--endpoint: expected an address or a host name of at most 63 bytes, and a "
                       "port, like db4.example.org:9100, got \"%s\"",
                       text);
        return RAFT_INVALID;
    }
    struct raft_spec_node *node = take_node(spec, id);
    if (node == NULL) {
        (void)snprintf(message, message_bytes, "cluster %s has no room for one more node",
                       spec->name);
        return RAFT_LIMIT;
    }
    node->endpoint = endpoint;
    memcpy(node->http.host, endpoint.host, sizeof node->http.host);
    return RAFT_OK;
}
