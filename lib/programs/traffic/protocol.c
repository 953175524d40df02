/* SPDX-License-Identifier: MIT */
/* Tells the protocol of a connection by the reader that its first bytes have chosen. */
#include "traffic/protocol.h"

#include <string.h>

#include "base/text.h"
#include "traffic/readers.h"

static enum raft_traffic_transport find_transport(const struct raft_traffic_connection *connection,
                                                  const struct raft_traffic_value *value)
{
    const struct raft_traffic_flow *flow = &connection->flows[RAFT_TRAFFIC_OPENER];
    if (connection->is_etcd) {
        return RAFT_TRAFFIC_ETCD;
    }
    if (flow->grpc != nullptr) {
        return RAFT_TRAFFIC_GRPC;
    }
    if (value == nullptr) {
        return RAFT_TRAFFIC_UNSEEN;
    }

    if (flow->gob != nullptr && value->part == RAFT_TRAFFIC_CALL) {
        return RAFT_TRAFFIC_NETRPC;
    }
    return flow->read == raft_traffic_read_http1 ? RAFT_TRAFFIC_HTTP : RAFT_TRAFFIC_OWN_FORMAT;
}

void raft_traffic_note_protocol(struct raft_traffic_protocol *protocol,
                                const struct raft_traffic_connection *connection,
                                const struct raft_traffic_value *value, uint32_t port_kind)
{
    /* etcd also sends plain HTTP requests, which may come first. */
    if (protocol->transport != RAFT_TRAFFIC_UNSEEN && !connection->is_etcd) {
        return;
    }

    protocol->transport = find_transport(connection, value);
    protocol->port_kind = port_kind;
    if (protocol->transport != RAFT_TRAFFIC_NETRPC || value == nullptr) {
        return;
    }

    const char *dot = strrchr(value->path, '.');
    raft_text_format(protocol->service, sizeof protocol->service, "%.*s",
                     dot != nullptr ? (int)(dot - value->path) : 0, value->path);
    memcpy(protocol->tunnel, connection->tunnel, sizeof protocol->tunnel);
}
