/* SPDX-License-Identifier: MIT */
/* Remembers which addresses of a host name were tried. */
#include "server/tried.h"

static bool contains(const struct raft_tried *tried, const union raft_socket_address *address)
{
    for (uint32_t i = 0; i < tried->count; i++) {
        if (raft_endpoint_has_host(&tried->addresses[i], address)) {
            return true;
        }
    }
    return false;
}

void raft_tried_add(struct raft_tried *tried, const struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    if (tried->count < RAFT_RESOLVED_MAX && raft_endpoint_parse(endpoint, &address) == RAFT_OK &&
        !contains(tried, &address)) {
        tried->addresses[tried->count++] = address;
    }
}

bool raft_tried_skip(const struct raft_tried *tried, const struct raft_resolved *answer,
                     uint32_t *attempt)
{
    for (uint32_t i = 0; tried->count < RAFT_RESOLVED_MAX && i < answer->count; i++) {
        if (!contains(tried, &answer->addresses[(*attempt + i) % answer->count])) {
            *attempt += i;
            return true;
        }
    }
    return false;
}
