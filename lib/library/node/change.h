/* SPDX-License-Identifier: MIT
 *
 * A request to change the members, with all of its options.
 *
 * A forced change does not check that a majority of the new voters answers, so the caller may add a
 * voter first and start it later. raft_node_change() of node.h is forced. Requests of users come
 * through the function below.
 */
#ifndef RAFT_NODE_CHANGE_H
#define RAFT_NODE_CHANGE_H

#include "node/node.h"

/* For heard_within_ms: only the election timeout limits the age of a reply. */
#define RAFT_HEARD_RECENTLY UINT32_MAX

struct raft_change_request {
    const struct raft_config *target;
    const struct raft_member_places *places; /* endpoints to write to the log; nullptr = none */
    raft_index base;          /* the configuration that target was made from; 0 = any */
    uint32_t heard_within_ms; /* a voter counts only if it has replied within this time; 0 = forced.
                                 A caller that repeats its request passes the age of the request */
};

/* With places, target may be the present configuration. *index, if not nullptr, gets the index of
 * the new entry. */
enum raft_refusal raft_node_request_change(struct raft_node *node,
                                           const struct raft_change_request *request,
                                           raft_index *index);

#endif
