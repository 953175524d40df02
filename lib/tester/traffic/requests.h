/* SPDX-License-Identifier: MIT
 *
 * Pairs the replies in the traffic of a server with their requests. A "call" and its "return" are a
 * request and a reply that the format itself pairs, as HTTP does. For any other reply the request
 * is a guess, and message.is_paired says whether it is certain.
 */
#ifndef RAFT_TRAFFIC_REQUESTS_H
#define RAFT_TRAFFIC_REQUESTS_H

#include "traffic/state.h"

enum { RAFT_TRAFFIC_REQUESTS_MAX = 1024 };

struct raft_traffic_request {
    struct raft_traffic_message message;
    uint64_t connection;
    uint64_t number;       /* of its call */
    int64_t serial;        /* its id for the facts, which prefer rising ones */
    raft_term term_before; /* of the facts, when it came */
    bool is_answered;
    bool may_be_pre; /* a request for votes with an unknown key */
    bool is_unsure;  /* a reply to it may have been taken for that to another one */
};

/* The newest requests of both directions. All zeros is an empty one. */
struct raft_traffic_requests {
    struct raft_traffic_request ring[RAFT_TRAFFIC_REQUESTS_MAX];
    uint64_t count; /* of all that were added */
};

/* Gives the message its id, and keeps a copy. The caller sets term_before. */
struct raft_traffic_request *raft_traffic_add_request(struct raft_traffic_requests *requests,
                                                      const struct raft_traffic_reading *reading,
                                                      struct raft_traffic_route route,
                                                      struct raft_traffic_message *message);

/* Returns the call of a return. Any other reply gets the newest open request that fits, if possible
 * one of its own connection. NULL: none fits. */
struct raft_traffic_request *raft_traffic_find_request(struct raft_traffic_requests *requests,
                                                       const struct raft_traffic_reading *reading,
                                                       struct raft_traffic_route route);

/* Returns the type that a reply to this request has. */
enum raft_program_field raft_traffic_reply_type(const struct raft_traffic_request *request);

/* Completes a reply, and closes its request. */
void raft_traffic_pair_reply(struct raft_traffic_requests *requests,
                             const struct raft_traffic_reading *reading,
                             struct raft_traffic_route route, struct raft_traffic_message *reply,
                             struct raft_traffic_request *request);

#endif
