/* SPDX-License-Identifier: MIT
 *
 * Injects two faults that change the members:
 *
 *     member  asks the leader for a random change; added nodes get ids that were never used
 *     schism  makes several leaders change the members at once; "split" in identifiers
 *
 * A `target` is the configuration that is asked for. In a set of nodes, bit id - 1 stands for a
 * node. A node is "gone" if its disk is lost.
 */
#include "sim/inject.h"

enum { ANY_VOTER_ODDS = 4 }; /* 1 in 4 removals takes any voter, the others prefer a lost disk */

enum act { ADD_JOINING, ADD_LEARNER, PROMOTE, DEMOTE, REMOVE, REPLACE, SHUFFLE, ACTS };

static void edit_config(struct raft_sim *sim, enum act act, struct raft_config *target);
static void set_flags(struct raft_config *target, raft_id id, uint32_t flags);
static raft_id draw_voter(struct raft_sim *sim, enum act act, const struct raft_config *config);
static raft_id draw_member(struct raft_sim *sim, const struct raft_config *config, uint32_t flags);
static raft_id start_spare_node(struct raft_sim *sim);
static void shuffle_roles(struct raft_sim *sim, struct raft_config *target);

static uint32_t member_stream(void)
{
    return raft_sim_inject_stream(RAFT_SIM_FAULT_MEMBER);
}

static void request_change(struct raft_sim *sim, enum act act)
{
    struct raft_node_status status;
    raft_id leader = raft_sim_leader(sim);
    if (leader == 0 || raft_sim_awake(sim, leader) == nullptr) {
        return;
    }

    raft_node_status(raft_sim_node(sim, leader), &status);
    struct raft_config target = status.core.config;
    for (uint32_t i = 0; i < status.core.config.count; i++) { /* A target has no old voters. */
        const struct raft_member *member = &status.core.config.members[i];
        set_flags(&target, member->id, member->flags & ~(uint32_t)RAFT_MEMBER_OLD_VOTER);
    }

    edit_config(sim, act, &target);
    if (!raft_config_equals(&target, &status.core.config)) {
        raft_sim_inject_change(sim, leader, &target);
    }
}

void raft_sim_inject_member(struct raft_sim *sim)
{
    request_change(sim, (enum act)raft_sim_below(sim, member_stream(), ACTS));
}

void raft_sim_inject_add_member(struct raft_sim *sim)
{
    request_change(sim, ADD_JOINING);
}

/* Asks the leader for the change, unless the cluster could not go on after it. The change is
 * forced, so the leader does not check that. The nodes that can vote must be a quorum of the
 * target. But a new voter that the leader has not heard from is a learner at first
 * (node/founding/folders.h). So if some voter cannot vote, the target without such new voters needs
 * a quorum too. */
void raft_sim_inject_change(struct raft_sim *sim, raft_id leader, const struct raft_config *target)
{
    struct raft_check_config config = {0};
    struct raft_node_status status;
    struct raft_node *node = raft_sim_node(sim, leader);
    uint64_t unheard = 0;

    if (!raft_config_is_valid(target)) {
        return;
    }

    raft_node_status(node, &status);
    for (uint32_t i = 0; i < target->count; i++) {
        raft_id id = target->members[i].id;
        uint64_t bit = UINT64_C(1) << ((id - 1) % RAFT_AUDIT_NODES_MAX);
        bool is_new = (raft_config_flags(&status.core.config, id) & RAFT_MEMBER_VOTER) == 0;
        if ((target->members[i].flags & RAFT_MEMBER_VOTER) != 0) {
            config.voters |= bit;
        }
        if ((target->members[i].flags & RAFT_MEMBER_JOINING) != 0) {
            config.joining |= bit;
        }

        /* The leader knows the features of a node only if it has heard from it. */
        bool is_unheard = is_new && raft_node_features(node, id) == 0;
        if (is_unheard) {
            unheard |= bit;
        }
    }

    uint64_t unable_to_vote =
        raft_sim_gone(sim) | raft_sim_repairing(sim) | raft_sim_unregistered(sim);
    struct raft_check_config without_unheard = config;
    if ((config.voters & unable_to_vote) != 0) {
        without_unheard.voters &= ~unheard;
    }

    if (raft_check_config_can_go_on(&config, ~unable_to_vote) &&
        raft_check_config_can_go_on(&without_unheard, ~unable_to_vote)) {
        raft_sim_change(sim, leader, target);
    }
}

static void edit_config(struct raft_sim *sim, enum act act, struct raft_config *target)
{
    /* Both are drawn for every act, although some acts use neither. */
    raft_id voter = draw_voter(sim, act, target);
    raft_id learner = draw_member(sim, target, RAFT_MEMBER_LEARNER);
    bool adds_node = act == ADD_JOINING || act == ADD_LEARNER || act == REPLACE;
    raft_id added = adds_node ? start_spare_node(sim) : 0;

    if (raft_config_count(target, RAFT_MEMBER_VOTER) <= 1 || (act == REPLACE && added == 0)) {
        voter = 0; /* The last voter stays, and so does one without a replacement. */
    }

    switch (act) {
    case ADD_JOINING:
        set_flags(target, added, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING);
        break;
    case ADD_LEARNER:
        set_flags(target, added, RAFT_MEMBER_LEARNER);
        break;
    case PROMOTE:
        set_flags(target, learner, RAFT_MEMBER_VOTER);
        break;
    case DEMOTE:
        set_flags(target, voter, RAFT_MEMBER_LEARNER);
        break;
    case REMOVE:
        set_flags(target, voter, 0);
        break;
    case REPLACE:
        set_flags(target, added, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING);
        set_flags(target, voter, 0);
        break;
    case SHUFFLE:
    case ACTS:
        shuffle_roles(sim, target);
        break;
    }
}

/* Flags 0 remove the member. With id 0 nothing changes. */
static void set_flags(struct raft_config *target, raft_id id, uint32_t flags)
{
    if (id != 0) {
        (void)raft_config_set(target, id, flags); /* The leader refuses a wrong configuration. */
    }
}

/* Draws the voter that a change removes or demotes: mostly one whose disk is lost. */
static raft_id draw_voter(struct raft_sim *sim, enum act act, const struct raft_config *config)
{
    uint64_t gone = raft_sim_gone(sim);
    raft_id any = draw_member(sim, config, RAFT_MEMBER_VOTER);

    /* A voter whose disk is lost never returns, so it is the one that an operator would remove. */
    if (gone == 0 || act == DEMOTE || raft_sim_below(sim, member_stream(), ANY_VOTER_ODDS) == 0) {
        return any;
    }

    for (uint32_t i = 0; i < config->count; i++) {
        raft_id id = config->members[i].id;
        if ((config->members[i].flags & RAFT_MEMBER_VOTER) != 0 && (gone >> (id - 1) & 1) != 0) {
            return id;
        }
    }
    return any;
}

/* Draws a member with one of these flags; 0 = there is none. */
static raft_id draw_member(struct raft_sim *sim, const struct raft_config *config, uint32_t flags)
{
    uint32_t count = raft_config_count(config, flags);
    uint64_t nth = raft_sim_below(sim, member_stream(), count);
    for (uint32_t i = 0; i < config->count; i++) {
        if ((config->members[i].flags & flags) != 0 && nth-- == 0) {
            return config->members[i].id;
        }
    }
    return 0;
}

/* Starts a process under the next unused id; 0 = there is none left. */
static raft_id start_spare_node(struct raft_sim *sim)
{
    if (sim->started_max >= sim->options.nodes) {
        return 0;
    }

    raft_sim_start(sim, sim->started_max + 1);
    return sim->started_max;
}

/* Gives every member a random role, so that many voters change at once. */
static void shuffle_roles(struct raft_sim *sim, struct raft_config *target)
{
    struct raft_config former = *target;
    for (uint32_t i = 0; i < former.count; i++) {
        static const uint32_t flags[] = {RAFT_MEMBER_VOTER, RAFT_MEMBER_VOTER, RAFT_MEMBER_LEARNER,
                                         RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING};
        uint64_t kind = raft_sim_below(sim, member_stream(), sizeof flags / sizeof flags[0]);
        (void)raft_config_set(target, former.members[i].id, flags[kind]);
    }
}

/* Returns the set of members in the leader's configuration; empty without a leader. */
uint64_t raft_sim_members(struct raft_sim *sim)
{
    struct raft_node_status status;
    uint64_t members = 0;
    raft_id leader = raft_sim_leader(sim);
    if (leader == 0) {
        return 0;
    }

    raft_node_status(raft_sim_node(sim, leader), &status);
    for (uint32_t i = 0; i < status.core.config.count; i++) {
        members |= UINT64_C(1) << (status.core.config.members[i].id - 1);
    }
    return members;
}

/* -- several leaders ----------------------------------------------------------------------------*/

/* The fault "schism": a leader, usually a new one, reaches only some nodes and is asked to
 * add or demote one voter. The others elect their own leader, which may get the same fault. So
 * several leaders each change the same configuration by one step. One such change is safe; two
 * together are not. */

enum { REQUESTS_MAX = 3, DENSITIES = 4, VOTERS_MIN = 2 };

static raft_id draw_running(struct raft_sim *sim, const struct raft_config *config, bool of_voters);

static uint32_t split_stream(void)
{
    return raft_sim_inject_stream(RAFT_SIM_FAULT_SPLIT);
}

/* Cuts off the leader with some other nodes, and schedules requests to it. Each node is on its side
 * with a chance of density / DENSITIES. raft_sim_inject_split_step() makes each request. It gets
 * the leader's id in the event's `epoch`, added to RAFT_SIM_SINGLE_FAULT: only higher values mean
 * a later step of a fault (inject.c). */
static void cut_off_leader(struct raft_sim *sim, raft_id leader)
{
    raft_time timeout = sim->options.election_timeout;
    uint64_t density = raft_sim_below(sim, split_stream(), DENSITIES);
    uint64_t requests = 1 + raft_sim_below(sim, split_stream(), REQUESTS_MAX);
    raft_time within = sim->options.delay_max << raft_sim_below(sim, split_stream(), 4);

    uint64_t side = UINT64_C(1) << (leader - 1);
    for (uint32_t i = 0; i < sim->started_max; i++) {
        side |= (uint64_t)(raft_sim_below(sim, split_stream(), DENSITIES) < density) << i;
    }

    raft_sim_inject_divide(sim, side, raft_sim_draw(sim, split_stream(), timeout, 8 * timeout));
    while (requests-- > 0) {
        raft_sim_schedule(sim, sim->now + raft_sim_draw(sim, split_stream(), 0, within),
                          RAFT_SIM_EVENT_FAULT, RAFT_SIM_FAULT_SPLIT,
                          RAFT_SIM_SINGLE_FAULT + (uint64_t)leader);
    }
}

void raft_sim_inject_split(struct raft_sim *sim)
{
    raft_id leader = raft_sim_leader(sim);
    if (leader != 0) {
        cut_off_leader(sim, leader);
    }
}

void raft_sim_inject_split_elected(struct raft_sim *sim, raft_id id)
{
    if (raft_sim_chance(sim, split_stream(), sim->workload.splits_permille)) {
        cut_off_leader(sim, id);
    }
}

/* Asks the node that was cut off to add or demote one voter, even if it has stopped leading. */
void raft_sim_inject_split_step(struct raft_sim *sim, uint64_t epoch)
{
    struct raft_node_status status;
    raft_id leader = (raft_id)(epoch - RAFT_SIM_SINGLE_FAULT);
    if (raft_sim_awake(sim, leader) == nullptr) {
        return;
    }

    raft_node_status(raft_sim_node(sim, leader), &status);
    struct raft_config target = status.core.config;

    /* A voter is demoted and not removed, so that a later request can make it a voter again. */
    bool adds_voter = raft_sim_below(sim, split_stream(), 2) == 1 ||
                      raft_config_count(&target, RAFT_MEMBER_VOTER) <= VOTERS_MIN;

    raft_id id = draw_running(sim, &target, !adds_voter);
    if (id != 0) {
        set_flags(&target, id, adds_voter ? RAFT_MEMBER_VOTER : RAFT_MEMBER_LEARNER);
        raft_sim_inject_change(sim, leader, &target);
    }
}

/* Draws a running node that is a voter, or one that is not; 0 = there is none. */
static raft_id draw_running(struct raft_sim *sim, const struct raft_config *config, bool of_voters)
{
    raft_id ids[RAFT_NODES_MAX];
    uint32_t count = 0;
    for (raft_id id = 1; id <= sim->started_max; id++) {
        bool votes = (raft_config_flags(config, id) & RAFT_MEMBER_VOTER) != 0;
        if (votes == of_voters && raft_sim_node(sim, id) != nullptr) {
            ids[count++] = id;
        }
    }

    return count == 0 ? 0 : ids[raft_sim_below(sim, split_stream(), count)];
}
