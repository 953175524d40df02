/* SPDX-License-Identifier: MIT
 *
 * Ends faults: all of them, or those of some nodes while the others keep theirs. Then
 * raft_sim_demand() checks that the healed nodes have recovered. A set of nodes has bit id - 1.
 */
#include <string.h>

#include "base/assert.h"
#include "check/check.h"
#include "node/wait.h"
#include "sim/inject.h"

/* The nodes outside a healed set cannot send to it (mute), receive from it (deaf), or both. */
enum { CUT_BOTH, CUT_MUTE, CUT_DEAF }; /* DEAF is last, so that a draw can leave it out */

/* So many election timeouts after the healing, an upgraded cluster must have folder ids. */
enum { UPGRADE_TIMEOUTS = 16 };

static void end_network_faults(struct raft_sim *sim);
static void heal_node(struct raft_sim *sim, raft_id id);
static void cut_off_others(struct raft_sim *sim, uint64_t set);

/* Returns the set of the ids up to started_max. Higher ids belong to no node yet. */
static uint64_t find_started(const struct raft_sim *sim)
{
    return (UINT64_C(1) << sim->started_max) - 1;
}

void raft_sim_heal(struct raft_sim *sim, uint64_t set)
{
    raft_sim_remove_dead(sim);

    sim->healed = true;
    sim->healed_at = sim->now;
    memset(sim->workload.periods, 0, sizeof sim->workload.periods);
    sim->workload.short_leaders_permille = 0;
    sim->workload.splits_permille = 0;

    end_network_faults(sim);
    cut_off_others(sim, set);

    set &= find_started(sim);
    raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "healed: %s", raft_check_names(set).text);
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        if ((set >> (id - 1) & 1) != 0) {
            heal_node(sim, id);
        }
    }

    raft_audit_feed(sim->audit, &(struct raft_check_event){.kind = RAFT_ON_HEALED, .set = set});
}

/* Heals all links, and lets the disks of the nodes in `set` hang. */
void raft_sim_hang(struct raft_sim *sim, uint64_t set)
{
    (void)raft_faults_heal(&sim->faults, 0, 0); /* removes all faults of links */

    set &= find_started(sim);
    raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "disks that hang from now on: %s",
                   raft_check_names(set).text);
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        if ((set >> (id - 1) & 1) != 0) {
            raft_sim_disk_hold(sim, id, true);
        }
    }
}

void raft_sim_demand(struct raft_sim *sim, uint64_t set)
{
    struct raft_check_event due = {.kind = RAFT_ON_DUE, .index = sim->audit->committed.count};
    due.set = set & find_started(sim);
    sim->has_demanded = true;
    raft_audit_feed(sim->audit, &due);

    if (!raft_sim_is_settled(sim, due.set)) {
        raft_sim_fail(sim, &raft_check_liveness,
                      "the data of these nodes still differs after they were healed: %s",
                      raft_check_names(due.set).text);
    }

    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        struct raft_node *node = (due.set >> (id - 1) & 1) != 0 ? raft_sim_node(sim, id) : nullptr;
        if (node != nullptr && raft_node_wait(node).kind == RAFT_WAIT_VOTE) {
            raft_sim_fail(sim, &raft_check_liveness, "n%u still cannot vote after it was healed",
                          id);
        }
    }

    /* An upgrade needs time, so it is demanded only some election timeouts after the healing. */
    if (sim->now - sim->healed_at >= UPGRADE_TIMEOUTS * sim->options.election_timeout &&
        raft_sim_can_end_upgrade(sim, due.set)) {
        raft_sim_fail(sim, &raft_check_liveness,
                      "the disks still have no IDs after all nodes were upgraded and healed");
    }
}

void raft_sim_calm(struct raft_sim *sim)
{
    raft_sim_clients_rest(sim, true);
    raft_sim_heal(sim, (UINT64_C(1) << sim->options.nodes) - 1);
}

static void end_network_faults(struct raft_sim *sim)
{
    sim->quality = (struct raft_link){.quality = {0}};
    sim->options.stale_permille = 0;
    sim->options.mtu_permille = 0;
    sim->options.false_hint_permille = 0;

    for (raft_id from = 0; from <= sim->options.nodes; from++) {
        for (raft_id to = 0; to <= sim->options.nodes; to++) {
            raft_sim_link_clog(sim, from, to, 0); /* ends a clog; id 0 stands for the clients */
        }
    }
}

static void heal_node(struct raft_sim *sim, raft_id id)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    process->crash_in = 0; /* Cancels a planned crash, which resuming could trigger. */

    raft_sim_inject_repair_disk(sim, id);
    raft_sim_resume(sim, id);
    if (process->clock.rate_permille != 1000) { /* 1000 is the normal speed */
        raft_sim_clock(sim, id, 1000, 0);
    }

    raft_sim_stop_old_version(sim, id);
    raft_sim_start(sim, id);
}

/* Heals the links inside set and cuts off all other nodes, in one direction or both. Without
 * pre-vote and check-quorum (thesis 6.2, 9.6) a node that can send but not receive deposes leaders
 * without end, so that case is left out then. */
static void cut_off_others(struct raft_sim *sim, uint64_t set)
{
    bool may_be_deaf = sim->options.pre_vote && sim->options.check_quorum;
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_PARTITION);
    uint64_t kind = raft_sim_below(sim, stream, may_be_deaf ? 3 : 2);

    struct raft_fault fault = {.kind = "rest", .target = "the others"};
    uint64_t id;
    uint64_t all = (UINT64_C(1) << sim->options.nodes) - 1;

    bool has_cut_links = kind != CUT_MUTE && raft_fault_add_links(&fault, all & set, all & ~set);
    has_cut_links |= kind != CUT_DEAF && raft_fault_add_links(&fault, all & ~set, all & set);

    (void)raft_faults_heal(&sim->faults, 0, 0); /* removes all faults of links */
    enum raft_error error =
        has_cut_links ? raft_faults_add(&sim->faults, &fault, true, &id) : RAFT_OK;
    ASSERT(error == RAFT_OK);
}
