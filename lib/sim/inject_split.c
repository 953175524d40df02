/* SPDX-License-Identifier: MIT
 *
 * The fault "split": a leader, usually a new one, reaches only some nodes and is asked to add or
 * remove one voter. The others elect their own leader, which may get the same fault. So several
 * leaders each change the same configuration by one step. One such change is safe; two together are
 * not.
 */

#include "sim/inject.h"

enum { ASKS_MAX = 3, DENSITIES = 4, VOTERS_MIN = 2 };

static raft_id draw_change(struct raft_sim *sim, struct raft_config *target);
static raft_id draw_of(struct raft_sim *sim, const struct raft_config *config, bool voters);

static uint32_t split_stream(void)
{
    return raft_sim_inject_stream(RAFT_SIM_FAULT_SPLIT);
}

static void divide(struct raft_sim *sim, raft_id leader)
{
    raft_time timeout = sim->options.election_timeout;
    uint64_t density = raft_sim_below(sim, split_stream(), DENSITIES);
    uint64_t asks = 1 + raft_sim_below(sim, split_stream(), ASKS_MAX);
    raft_time within = sim->options.delay_max << raft_sim_below(sim, split_stream(), 4);
    uint64_t set = UINT64_C(1) << (leader - 1);
    for (uint32_t i = 0; i < sim->started_max; i++) {
        set |= (uint64_t)(raft_sim_below(sim, split_stream(), DENSITIES) < density) << i;
    }
    raft_sim_inject_divide(sim, set, raft_sim_draw(sim, split_stream(), timeout, 8 * timeout));
    while (asks-- > 0) {
        raft_sim_schedule(sim, sim->now + raft_sim_draw(sim, split_stream(), 0, within),
                          RAFT_SIM_EVENT_FAULT, RAFT_SIM_FAULT_SPLIT, 1 + (uint64_t)leader);
    }
}

void raft_sim_inject_split(struct raft_sim *sim)
{
    raft_id leader = raft_sim_leader(sim);
    if (leader != 0) {
        divide(sim, leader);
    }
}

void raft_sim_inject_split_elected(struct raft_sim *sim, raft_id id)
{
    if (raft_sim_chance(sim, split_stream(), sim->workload.splits_permille)) {
        divide(sim, id);
    }
}

/* The node is asked even if it no longer leads. */
void raft_sim_inject_split_step(struct raft_sim *sim, uint64_t epoch)
{
    struct raft_node_status status;
    raft_id leader = (raft_id)(epoch - 1);
    if (raft_sim_awake(sim, leader) == NULL) {
        return;
    }
    raft_node_status(raft_sim_node(sim, leader), &status);
    struct raft_config target = status.core.config;
    if (draw_change(sim, &target) != 0) {
        raft_sim_inject_change(sim, leader, &target);
    }
}

/* Adds a voter, or makes one a learner, so that it can become a voter again. */
static raft_id draw_change(struct raft_sim *sim, struct raft_config *target)
{
    bool more = raft_sim_below(sim, split_stream(), 2) == 1 ||
                raft_config_count(target, RAFT_MEMBER_VOTER) <= VOTERS_MIN;
    raft_id id = draw_of(sim, target, !more);
    if (id != 0) {
        (void)raft_config_set(target, id, more ? RAFT_MEMBER_VOTER : RAFT_MEMBER_LEARNER);
    }
    return id;
}

/* Draws a running node that is a voter, or one that is not; 0 = there is none. */
static raft_id draw_of(struct raft_sim *sim, const struct raft_config *config, bool voters)
{
    raft_id ids[RAFT_NODES_MAX];
    uint32_t count = 0;
    for (raft_id id = 1; id <= sim->started_max; id++) {
        bool votes = (raft_config_flags(config, id) & RAFT_MEMBER_VOTER) != 0;
        if (votes == voters && raft_sim_node(sim, id) != NULL) {
            ids[count++] = id;
        }
    }
    return count == 0 ? 0 : ids[raft_sim_below(sim, split_stream(), count)];
}
