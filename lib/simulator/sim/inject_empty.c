/* SPDX-License-Identifier: MIT
 *
 * The fault "wipe": nodes lose their disks and restart empty.
 *
 * The "founders", nodes 1 to options.voters, create the cluster once; that is its founding
 * (node/founding/folders.h). A node is "empty" while its disk has no founding. Empty founders
 * create a cluster when enough of them meet: all with FOUNDING_ALL, a majority with
 * FOUNDING_MAJORITY. They must not do so again while they can hear of a node with data.
 *
 * To test that, this fault prefers founders, wipes several at once, and separates the empty nodes
 * from the others. It uses a partition, or a "clog": a link holds back its packets until a given
 * time. It must avoid the cases in which even correct nodes would create a second cluster, or could
 * never elect a leader again.
 */
#include "sim/inject.h"

enum { EXTRA_WIPES_MAX = 3, PARTITION_PERMILLE = 700 /* wipes that come with a partition */ };

static uint32_t wipe_stream(void)
{
    return raft_sim_inject_stream(RAFT_SIM_FAULT_WIPE);
}

/* Decides at random whether a wipe comes with a partition. A period of 0 turns a fault off. */
static bool draw_partition(struct raft_sim *sim)
{
    return sim->workload.periods[RAFT_SIM_FAULT_WIPE] > 0 &&
           sim->workload.periods[RAFT_SIM_FAULT_PARTITION] > 0 &&
           raft_sim_chance(sim, wipe_stream(), PARTITION_PERMILLE);
}

static bool has_clogged_link(const struct raft_sim *sim)
{
    size_t ends = (size_t)sim->options.nodes + 1; /* the nodes and the clients */
    for (size_t i = 0; i < ends * ends; i++) {
        if (sim->links[i].clog >= sim->now) {
            return true;
        }
    }
    return false;
}

/* Whether correct nodes can survive a wipe of this node. First, a quorum must remain without it and
 * without the nodes that are "gone" (the disk is lost for good or damaged), "repairing" (waiting
 * for lost data) or "unregistered" (the disk has no vote yet). Second, if enough founders would be
 * empty to create a second cluster, the leader must be sure to reach this node: the network works,
 * and the node is a member, so the leader sends to it. */
static bool may_wipe(struct raft_sim *sim, raft_id id)
{
    uint64_t bit = UINT64_C(1) << (id - 1);
    uint64_t lost = raft_sim_gone(sim) | raft_sim_repairing(sim) | raft_sim_unregistered(sim);
    bool is_reachable =
        sim->workload.is_connected && !has_clogged_link(sim) && (raft_sim_members(sim) & bit) != 0;
    return (raft_sim_gone(sim) & bit) == 0 && raft_audit_can_go_on(sim->audit, ~(lost | bit)) &&
           (is_reachable || !raft_sim_could_found_again(sim, id));
}

/* An empty founder that runs may have heard the other empty ones already. If a clog then hid the
 * nodes with data, it could start a second cluster. */
static bool has_running_empty_founder(struct raft_sim *sim)
{
    uint64_t empty = raft_sim_without_founding(sim);
    for (raft_id id = 1; id <= sim->options.voters; id++) {
        if ((empty >> (id - 1) & 1) != 0 && raft_sim_node(sim, id) != nullptr) {
            return true;
        }
    }
    return false;
}

/* Clogs all links of the empty nodes. Those between two empty nodes open first, so they hear each
 * other before any node with data. Does nothing if all founders are empty: they wait only for
 * founders, because their cluster files do not list the members that joined later. */
static void clog_empty_nodes(struct raft_sim *sim)
{
    uint64_t empty = raft_sim_without_founding(sim);
    uint64_t founders = (UINT64_C(1) << sim->options.voters) - 1;
    if ((founders & ~empty) == 0) {
        return;
    }

    raft_time timeout = sim->options.election_timeout;
    raft_time early = sim->now + raft_sim_draw(sim, wipe_stream(), 0, 6 * timeout);
    raft_time late = early + raft_sim_draw(sim, wipe_stream(), 0, timeout);

    raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "the links of the empty nodes are clogged");
    for (raft_id from = 1; from <= sim->options.nodes; from++) {
        for (raft_id to = 1; to <= sim->options.nodes; to++) {
            uint64_t empty_ends = (empty >> (from - 1) & 1) + (empty >> (to - 1) & 1);
            if (empty_ends > 0 && from != to) {
                raft_sim_link_clog(sim, from, to, empty_ends == 2 ? early : late);
            }
        }
    }
}

/* Wipes node `first`, and then a few of the lowest ids, because the founders have those. If a wipe
 * is skipped and members may change, adds a member: a larger cluster may survive a later wipe. */
void raft_sim_inject_empty(struct raft_sim *sim, raft_id first)
{
    bool has_partition = draw_partition(sim);
    bool has_skipped = false;
    bool risks_second_cluster = false;

    /* A clog tests that a majority of empty founders still waits for a founder with data. That
     * is done only with FOUNDING_MAJORITY; with FOUNDING_ALL a majority creates no cluster. */
    bool may_clog =
        sim->options.founding == RAFT_SIM_FOUNDING_MAJORITY && !has_running_empty_founder(sim);

    uint32_t extra_count = (uint32_t)raft_sim_below(sim, wipe_stream(), EXTRA_WIPES_MAX + 1);
    for (uint32_t i = 0; i <= extra_count; i++) {
        raft_id id = i == 0 ? first : extra_count + 1 - i; /* The extra ids count down to 1. */
        if (id > sim->started_max || !may_wipe(sim, id)) {
            has_skipped = true;
            continue;
        }

        raft_sim_wipe(sim, id);
        risks_second_cluster |= raft_sim_could_found_again(sim, id);
        if (has_partition || risks_second_cluster) {
            raft_sim_start(sim, id); /* at once, to be cut off, or to hear a node with data */
        } else {
            raft_sim_inject_crash(sim, id); /* It is down already; this schedules its restart. */
        }
    }

    if (has_partition) {
        raft_sim_partition(sim, raft_sim_without_founding(sim));
    } else if (risks_second_cluster && may_clog) {
        clog_empty_nodes(sim);
    }

    if (has_skipped && sim->workload.periods[RAFT_SIM_FAULT_MEMBER] > 0) {
        raft_sim_inject_add_member(sim);
    }
}

/* Called when a leader is elected. If it is the first, cuts a minority off from it, which so misses
 * the founding and stays empty. Then schedules a wipe. This is only for FOUNDING_ALL: with
 * FOUNDING_MAJORITY, may_wipe() counts that minority as lost too, and would refuse. */
void raft_sim_inject_empty_elected(struct raft_sim *sim, raft_id leader)
{
    uint64_t side = 0;
    if (sim->options.founding != RAFT_SIM_FOUNDING_ALL || raft_sim_is_founded(sim) ||
        !draw_partition(sim)) {
        return;
    }

    for (uint32_t i = 0; i < (sim->started_max - 1) / 2; i++) {
        side |= UINT64_C(1) << ((leader + i) % sim->started_max); /* the ids after the leader */
    }
    raft_sim_partition(sim, side);

    raft_sim_schedule(sim, sim->now + sim->options.election_timeout, RAFT_SIM_EVENT_FAULT,
                      RAFT_SIM_FAULT_WIPE, RAFT_SIM_SINGLE_FAULT);
}
