/* SPDX-License-Identifier: MIT
 *
 * Reads the state of a simulated server from one of three sources: the recipe's probes, the traffic
 * of any server, or the messages of etcd.
 */
#include "guest/server/internal.h"
#include "raft/known.h"

enum raft_guest_source raft_guest_source_choose(const struct raft_guest *guest)
{
    enum raft_guest_source source = guest->server->abilities.source;

    /* A single etcd sends no messages. */
    if (source == RAFT_GUEST_ETCD && raft_sim_nodes(guest->sim) == 1) {
        return RAFT_GUEST_PROBES;
    }

    return source;
}

void raft_guest_source_judge(struct raft_guest *guest)
{
    if (guest->servers->source == RAFT_GUEST_ETCD) {
        raft_guest_judge(guest);
    }
}

/* No message shows that a single node leads, but only a leader can answer requests. */
static bool leads_unseen(const struct raft_guest_node *node)
{
    const struct raft_guest *guest = node->guest;
    return raft_sim_nodes(guest->sim) == 1 && guest->servers->source == RAFT_GUEST_TRAFFIC &&
           !guest->nodes.lacks_requests;
}

void raft_guest_source_start(struct raft_guest_node *node)
{
    struct raft_adapter *adapter = &node->adapter;
    enum raft_guest_source source = node->guest->servers->source;
    raft_guest_steps_start(node);

    if (source == RAFT_GUEST_TRAFFIC || raft_guest_recipe_of(node)->taps_traffic) {
        raft_guest_traffic_start(node);
    } else if (source == RAFT_GUEST_ETCD) {
        const struct raft_program_promise promised = adapter->promised;
        adapter->has_restarted = promised.term != 0;
        raft_facts_restart(adapter->facts, &promised, adapter->now);
    }

    for (struct raft_node_observer *o = adapter->base.observers; o != nullptr; o = o->next) {
        if (o->role != nullptr && leads_unseen(node)) {
            o->role(o->context, RAFT_ROLE_FOLLOWER, RAFT_ROLE_LEADER, 0);
        }
    }
}

void raft_guest_source_status(const struct raft_node *base, struct raft_node_status *status)
{
    const struct raft_guest_node *node = (const struct raft_guest_node *)base;
    const struct raft_guest_host *host = raft_guest_host_of(node);

    *status = (struct raft_node_status){
        .core = {.id = node->adapter.id, .config = node->adapter.options.config},
        .unknown = RAFT_KNOWN_ALL};

    if (node->guest->servers->source == RAFT_GUEST_PROBES) {
        raft_guest_probes_status(node, status);
    } else if (host->traffic.state != nullptr && !leads_unseen(node)) {
        raft_traffic_node_status(&host->traffic, node->adapter.now, status);
    } else {
        raft_adapter_status(base, status);
    }
}
