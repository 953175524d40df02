/* SPDX-License-Identifier: MIT
 *
 * Random worlds with continuous membership changes: voters are added, removed and demoted, and
 * learners join, and members move to other places, while nodes crash, messages are lost and leaders
 * are isolated. All checkers run. At the end all nodes are healed and become voters again, and must
 * have equal logs and know the same places, also after a restart.
 *
 * SEEDS=n and FIRST=n run other seeds; SEED=n prints the trace of one.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "raft/config.h"
#include "unit/simulator/seeds_fixture.h"

enum { SEEDS_DEFAULT = 8, MS = 1000, SECOND = 1000 * MS, TROUBLE_S = 15, CALM_S = 30 };

struct totals {
    uint64_t changes;
    uint64_t places; /* that were compared */
};

static void choose_options(struct raft_random *random, struct raft_sim_options *options,
                           struct raft_sim_workload *workload, struct raft_limits *limits)
{
    options->pre_vote = raft_random_below(random, 4) != 0;
    options->check_quorum = raft_random_below(random, 4) != 0;
    options->delay_min = 100;
    options->delay_max = 200 + raft_random_below(random, 10 * MS);
    options->loss_permille = (uint32_t)raft_random_below(random, 150);
    options->duplicate_permille = (uint32_t)raft_random_below(random, 150);
    options->far_permille = (uint32_t)raft_random_below(random, 50);
    options->disk_max = 100 + raft_random_below(random, 10 * MS);
    *limits = raft_limits_default();
    if (raft_random_below(random, 3) == 0) {
        limits->configs_max = 3;
        limits->batch_max = 1 + (uint32_t)raft_random_below(random, 4);
    }
    options->limits = limits;
    if (raft_random_below(random, 2) != 0) {
        options->snapshot_every = 20;
        options->snapshot_trailing = 1 + (uint32_t)raft_random_below(random, 10);
    }
    raft_time period = 300 * MS + raft_random_below(random, 2 * SECOND);
    *workload = (struct raft_sim_workload){.clients = 2, .client_timeout = 700 * MS};
    for (unsigned fault = RAFT_SIM_FAULT_CRASH; fault <= RAFT_SIM_FAULT_CAMPAIGN; fault++) {
        bool lasting = fault == RAFT_SIM_FAULT_ROT || fault == RAFT_SIM_FAULT_WIPE;

        if (!lasting && raft_random_below(random, 2) != 0) {
            workload->periods[fault] = period;
        }
    }
}

/* Draws any configuration, even useless ones. */
static struct raft_config draw_target(struct raft_random *random, uint32_t nodes)
{
    static const uint32_t flags[] = {RAFT_MEMBER_VOTER,   RAFT_MEMBER_VOTER,
                                     RAFT_MEMBER_VOTER,   RAFT_MEMBER_VOTER,
                                     RAFT_MEMBER_LEARNER, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING,
                                     RAFT_MEMBER_LEARNER, 0};
    struct raft_config target = {.count = 0};

    for (raft_id id = 1; id <= nodes; id++) {
        (void)raft_config_set(&target, id, flags[raft_random_below(random, 8)]);
    }
    return target;
}

/* Draws a new place for a node that may be a member. */
static struct raft_member_place draw_place(struct raft_random *random, uint32_t nodes)
{
    struct raft_member_place place = {.id = (raft_id)(1 + raft_random_below(random, nodes))};
    struct raft_endpoint endpoint = {.id = place.id,
                                     .port = (uint16_t)(1 + raft_random_below(random, 9))};

    (void)snprintf(endpoint.host, sizeof endpoint.host, "db%u.example.org", place.id);
    if (raft_random_below(random, 3) != 0) {
        place.endpoint = endpoint;
    } else {
        place.http = endpoint;
    }
    return place;
}

static bool is_same_place(const struct raft_member_place *one,
                          const struct raft_member_place *other)
{
    return one->id == other->id && one->endpoint.port == other->endpoint.port &&
           one->http.port == other->http.port &&
           strcmp(one->endpoint.host, other->endpoint.host) == 0 &&
           strcmp(one->http.host, other->http.host) == 0;
}

/* Asks the leader to change one member or all of them, to move one, or both. */
static bool ask_for_change(struct raft_sim *sim, struct raft_random *random)
{
    raft_id leader = raft_sim_leader(sim);
    uint32_t nodes = raft_sim_nodes(sim);
    struct raft_config target = draw_target(random, nodes);
    struct raft_node_status status;

    if (leader == 0) {
        return false;
    }
    raft_node_status(raft_sim_node(sim, leader), &status);
    if (raft_random_below(random, 2) != 0) {
        raft_id id = (raft_id)(1 + raft_random_below(random, nodes));
        uint32_t flags = raft_config_flags(&target, id);

        target = status.core.config;
        (void)raft_config_set(&target, id, flags);
    }
    if (raft_random_below(random, 2) != 0) {
        return raft_sim_change(sim, leader, &target) == RAFT_REFUSAL_NONE;
    }
    struct raft_member_place place = draw_place(random, nodes);
    const struct raft_member_places places = {&place, 1};

    return raft_sim_change_places(sim, leader,
                                  raft_random_below(random, 2) != 0 ? &target : &status.core.config,
                                  &places) == RAFT_REFUSAL_NONE;
}

/* Returns whether all nodes know the same places of members. */
static bool have_equal_places(struct raft_sim *sim, uint64_t *known)
{
    static struct raft_member_place first[RAFT_NODES_MAX];
    static struct raft_member_place other[RAFT_NODES_MAX];
    uint32_t count = raft_node_places(raft_sim_node(sim, 1), first);
    bool are_equal = true;

    for (raft_id id = 2; id <= raft_sim_nodes(sim); id++) {
        are_equal = are_equal && raft_node_places(raft_sim_node(sim, id), other) == count;
        for (uint32_t i = 0; are_equal && i < count; i++) {
            are_equal = is_same_place(&first[i], &other[i]);
        }
    }
    *known += count;
    return are_equal;
}

/* Makes all nodes voters; returns true when they have equal logs. */
static bool is_whole(struct raft_sim *sim)
{
    struct raft_node_status status;
    raft_id leader = raft_sim_leader(sim);
    struct raft_config all;

    raft_config_voters(&all, raft_sim_nodes(sim));
    if (leader == 0) {
        return false;
    }
    raft_node_status(raft_sim_node(sim, leader), &status);
    if (raft_config_equals(&status.core.config, &all)) {
        return raft_sim_is_converged(sim);
    }
    for (uint32_t i = 0; i < all.count; i++) {
        if ((raft_config_flags(&status.core.config, all.members[i].id) & RAFT_MEMBER_VOTER) == 0) {
            all.members[i].flags = RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING;
        }
    }
    (void)raft_sim_change(sim, leader, &all); /* Repeated if refused. */
    return false;
}

static const char *calm_down(struct raft_sim *sim)
{
    raft_time end = raft_sim_now(sim) + (raft_time)CALM_S * SECOND;
    bool whole = false;

    raft_sim_calm(sim);
    while (raft_sim_failure(sim) == nullptr && !whole && raft_sim_now(sim) < end) {
        raft_sim_run(sim, raft_sim_now(sim) + SECOND / 10);
        whole = is_whole(sim);
    }
    if (raft_sim_failure(sim) == nullptr && !whole) {
        return "liveness: after all faults ended, not all nodes are voters with equal logs";
    }
    return raft_sim_failure(sim);
}

/* Compares the places, and does it again when all nodes have read them from their disks. */
static const char *compare_places(struct raft_sim *sim, uint64_t *known)
{
    bool are_equal = have_equal_places(sim, known);

    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        raft_sim_crash(sim, id, UINT32_MAX);
        raft_sim_start(sim, id);
    }
    return are_equal && have_equal_places(sim, known) ? nullptr : "the nodes know different places";
}

static bool run_world(uint64_t seed, bool tell, struct totals *totals)
{
    struct raft_random random;
    struct raft_sim_options options;
    struct raft_sim_workload workload;
    struct raft_limits limits;
    struct raft_sim *sim;
    const char *wrong;

    raft_random_seed(&random, seed ^ 0x3e3bULL);
    raft_sim_options_init(&options, 3 + (uint32_t)raft_random_below(&random, 5), seed);
    choose_options(&random, &options, &workload, &limits);
    begin_seed(seed, tell, &options);
    sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= options.nodes; id++) {
        raft_sim_start(sim, id);
    }
    raft_sim_start_workload(sim, &workload);
    while (raft_sim_failure(sim) == nullptr && raft_sim_now(sim) < (raft_time)TROUBLE_S * SECOND) {
        totals->changes += ask_for_change(sim, &random);
        raft_sim_run(sim, raft_sim_now(sim) + raft_random_below(&random, 300 * MS));
    }
    wrong = raft_sim_failure(sim) == nullptr ? calm_down(sim) : raft_sim_failure(sim);
    if (wrong == nullptr) {
        wrong = compare_places(sim, &totals->places);
    }
    bool good = judge_seed(wrong);
    raft_sim_destroy(&sim);
    return good;
}

static void members_may_change_during_faults(void **state)
{
    struct seeds seeds = choose_seeds(SEEDS_DEFAULT);
    struct totals totals = {0};
    uint64_t failed = 0;
    (void)state;

    for (uint64_t seed = seeds.first; seed < seeds.first + seeds.count; seed++) {
        failed += !run_world(seed, seeds.one, &totals);
    }
    printf("%llu worlds: %llu changes of members, %llu places\n", (unsigned long long)seeds.count,
           (unsigned long long)totals.changes, (unsigned long long)totals.places);
    assert_int_equal(failed, 0);
    assert_true(seeds.one || (totals.changes > 5 * seeds.count && totals.places > seeds.count));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_may_change_during_faults),
    };

    (void)raft_assert_set_hook(fail_assert);
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
