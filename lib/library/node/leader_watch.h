/* SPDX-License-Identifier: MIT
 *
 * With fast_failover, a follower finds out whether the process of its leader has ended.
 *
 * Only a packet to the leader can show that: its host refuses it, and comms reports this as a hint
 * for the core (raft/hint.c). So the follower sends a "probe" when it has a reason for doubt:
 *
 *     - the leader's heartbeat is late by a quarter of its interval
 *     - a connection to the leader has ended
 *     - a candidate or a client turns to this node
 *
 * A probe is a state packet. It passes the faults of its link like any packet. A cut link, a paused
 * process and a host that is off refuse nothing.
 * Over UDP the server also finds a closed port by itself (server/leader_link.h).
 */
#ifndef RAFT_NODE_LEADER_WATCH_H
#define RAFT_NODE_LEADER_WATCH_H

#include "serializer/serializer.h"

struct raft_native;

/* Probes with pauses that double. */
struct raft_probe_series {
    raft_time at;    /* of the next probe */
    raft_time pause; /* after it; 0 = the series has ended */
};

struct raft_leader_watch {
    raft_id leader; /* 0 = none is watched */
    struct raft_probe_series late;
    struct raft_probe_series disconnected; /* goes on when the leader's last messages arrive */
    raft_time quiet_until;                 /* a doubt causes no probe before */
};

/* The core has another leader; 0 = none. */
void raft_node_watch_leader(struct raft_native *node, raft_id leader);
/* Notes a message that the core has got. */
void raft_node_watch_message(struct raft_native *node, const struct raft_message *message);
/* Takes a packet of the kind RAFT_PACKET_HINT. */
void raft_node_watch_hint(struct raft_native *node, const struct raft_packet *packet);
/* Another node or a client may have failed to reach the leader. */
void raft_node_watch_doubt(struct raft_native *node);

/* Returns when the next probe is due; UINT64_MAX = never. */
raft_time raft_node_watch_due(const struct raft_native *node);
void raft_node_watch_run(struct raft_native *node);

#endif
