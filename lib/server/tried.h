/* SPDX-License-Identifier: MIT
 *
 * The addresses at which a node was asked and stayed silent. They are kept by value, because a name
 * server may give them in another order each time.
 */
#ifndef RAFT_SERVER_TRIED_H
#define RAFT_SERVER_TRIED_H

#include "server/resolver.h"

struct raft_tried {
    union raft_socket_address addresses[RAFT_RESOLVED_MAX];
    uint32_t count;
};

/* Ignores an endpoint that is not numeric. */
void raft_tried_add(struct raft_tried *tried, const struct raft_endpoint *endpoint);

/* *attempt modulo answer->count is the index of an address. Increases *attempt until this address
 * is an untried one. Returns false if all were tried, or if the list is full. */
bool raft_tried_skip(const struct raft_tried *tried, const struct raft_resolved *answer,
                     uint32_t *attempt);

#endif
