/* SPDX-License-Identifier: MIT */
/* Decides when a follower probes its leader, and passes a refusal to the core.
 *
 * A "probe" is a state packet to the leader. If the leader's process has ended, its host refuses
 * the packet, which comms reports as a "hint". A "series" repeats probes with pauses that double.
 * A "doubt" is a sign that another node or a client has not reached the leader. */
#include "node/leader_watch.h"

#include <sys/param.h>

#include "node/internal.h"

/* These times are fractions of the heartbeat interval. */
enum {
    LATE_PARTS = 4,  /* by which a heartbeat is late */
    PAUSE_PARTS = 16 /* the shortest pause between two probes */
};

static raft_time shortest_pause(const struct raft_native *node)
{
    return 1 + node->options.core.heartbeat_interval / PAUSE_PARTS;
}

static void await_heartbeat(struct raft_native *node)
{
    raft_time heartbeat = node->options.core.heartbeat_interval;
    node->watch.late = (struct raft_probe_series){
        .at = node->now + heartbeat + heartbeat / LATE_PARTS, .pause = heartbeat};
}

static void send_probe(struct raft_native *node)
{
    node->watch.quiet_until = node->now + shortest_pause(node);
    raft_node_state_send(node, node->watch.leader);
}

void raft_node_watch_leader(struct raft_native *node, raft_id leader)
{
    if (node->options.core.fast_failover) {
        node->watch.leader = leader != node->options.core.id ? leader : 0;
        await_heartbeat(node);
    }
}

void raft_node_watch_message(struct raft_native *node, const struct raft_message *message)
{
    if (message->from == node->watch.leader) {
        await_heartbeat(node);
    } else if (message->type == RAFT_MESSAGE_VOTE) {
        raft_node_watch_doubt(node);
    }
}

void raft_node_watch_hint(struct raft_native *node, const struct raft_packet *packet)
{
    if (node->watch.leader == 0 || packet->from != node->watch.leader) {
        return;
    }

    switch (packet->hint) {
    case RAFT_HINT_REFUSED:
        raft_node_step(node, &(struct raft_event){.type = RAFT_EVENT_UNREACHABLE,
                                                  .unreachable.peer = packet->from});
        break;
    case RAFT_HINT_DISCONNECTED: /* One probe is too few: the listener may be closed last. */
        node->watch.disconnected =
            (struct raft_probe_series){.at = node->now, .pause = shortest_pause(node)};
        break;
    }
}

void raft_node_watch_doubt(struct raft_native *node)
{
    if (node->watch.leader != 0 && node->now >= node->watch.quiet_until) {
        send_probe(node);
    }
}

static raft_time find_due(const struct raft_probe_series *series)
{
    return series->pause != 0 ? series->at : UINT64_MAX;
}

raft_time raft_node_watch_due(const struct raft_native *node)
{
    if (node->watch.leader == 0) {
        return UINT64_MAX;
    }

    return MIN(find_due(&node->watch.late), find_due(&node->watch.disconnected));
}

static void run_series(struct raft_native *node, struct raft_probe_series *series,
                       raft_time pause_max)
{
    if (node->now >= find_due(series)) {
        series->at = node->now + series->pause;
        series->pause = series->pause < pause_max ? 2 * series->pause : 0;
        send_probe(node);
    }
}

void raft_node_watch_run(struct raft_native *node)
{
    if (node->watch.leader != 0) {
        run_series(node, &node->watch.late, node->options.core.election_timeout);
        run_series(node, &node->watch.disconnected, node->options.core.heartbeat_interval);
    }
}
