/* SPDX-License-Identifier: MIT
 *
 * Judges whether two servers have led one term. A "claim" describes the first append that a node
 * has sent in a term. It is JSON, so that the nodes can share it.
 *
 * Two claims of a term prove two leaders only if they are of the same Raft group. Anything may name
 * a group, so the port, the path and all keys that are not understood must agree.
 */
#ifndef RAFT_TRAFFIC_CLAIMS_H
#define RAFT_TRAFFIC_CLAIMS_H

#include "traffic/meaning.h"

struct raft_traffic_claim_options {
    const struct raft_traffic_message *append;
    bool has_campaigned; /* the node has asked for votes in this term */
    /* Which port of its receiver it went to, from 1; 0 = none that the cluster has assigned. */
    uint32_t port_kind;
    /* For that case: the ports that the node sends requests to, such as {"n2": 7002}; 0 = several.
     */
    const struct raft_json *ports;
    const struct raft_json *greeting; /* the unread keys that began its connection; may be NULL */
};

/* The result has the keys "term" and "line", which quotes the message. */
struct raft_json *raft_traffic_claim(const struct raft_traffic_reading *reading,
                                     const struct raft_traffic_claim_options *options);

/* Returns whether two claims of one term prove two leaders. If not, `doubt` says why. */
bool raft_traffic_prove(const struct raft_json *one, const struct raft_json *other, char *doubt,
                        size_t doubt_bytes);

#endif
