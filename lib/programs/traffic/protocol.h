/* SPDX-License-Identifier: MIT
 *
 * Notes how the nodes of a server talk to each other. Its clients often use the same protocol, so a
 * draft of its recipe begins with that one.
 */
#ifndef RAFT_TRAFFIC_PROTOCOL_H
#define RAFT_TRAFFIC_PROTOCOL_H

#include "traffic/flow.h"

enum raft_traffic_transport {
    RAFT_TRAFFIC_UNSEEN,
    RAFT_TRAFFIC_OWN_FORMAT, /* directly over TCP or UDP */
    RAFT_TRAFFIC_HTTP,
    RAFT_TRAFFIC_GRPC,
    RAFT_TRAFFIC_NETRPC,
    RAFT_TRAFFIC_ETCD
};

/* Begins as zeros. Its texts are printable. */
struct raft_traffic_protocol {
    enum raft_traffic_transport transport;
    uint32_t port_kind;                    /* 1 for {port}, 2 for {port2}; 0 = none of them */
    char tunnel[RAFT_TRAFFIC_NAME_BYTES];  /* net/rpc: the path of its CONNECT; "" = none */
    char service[RAFT_TRAFFIC_NAME_BYTES]; /* net/rpc: the name before the method's */
};

/* Takes a value that the opener of a connection has sent, or nullptr for bytes that are not read.
 * The first one that shows a transport counts. */
void raft_traffic_note_protocol(struct raft_traffic_protocol *protocol,
                                const struct raft_traffic_connection *connection,
                                const struct raft_traffic_value *value, uint32_t port_kind);

#endif
