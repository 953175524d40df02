/* SPDX-License-Identifier: MIT
 *
 * A property test. Two of three founders of a grown cluster lose their disks and reach no other
 * node, so they found a second cluster. Then the network heals. The first cluster must keep its
 * writes and go on working, and neither cluster may take an entry from the other.
 *
 * The checkers of the simulator know only one cluster, so they are off. RAFT_SEED runs one seed,
 * RAFT_SEEDS that many.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "sim/internal.h"

enum { MS = 1000, SECOND = 1000 * MS, FOUNDERS = 3, WRITES_MAX = 64 };

struct cluster {
    const char *value; /* of all its writes */
    uint64_t nodes;    /* bit id - 1 */
    raft_index written[WRITES_MAX];
    uint32_t count;
};

static struct raft_sim *sim;
static struct raft_random generator;
static unsigned long long seed;

#define REQUIRE(condition)                                                                         \
    do {                                                                                           \
        if (!(condition)) {                                                                        \
            fail_msg("RAFT_SEED=%llu: %s", seed, #condition);                                      \
        }                                                                                          \
    } while (0)

static uint32_t draw(uint32_t bound)
{
    return (uint32_t)raft_random_below(&generator, bound);
}

static bool has(const struct cluster *cluster, raft_id id)
{
    return (cluster->nodes >> (id - 1) & 1) != 0;
}

static void run_for(raft_time time)
{
    raft_sim_run(sim, raft_sim_now(sim) + time);
    if (raft_sim_failure(sim) != nullptr) {
        fail_msg("RAFT_SEED=%llu: %s", seed, raft_sim_failure(sim));
    }
}

static struct raft_status status_of(raft_id id)
{
    struct raft_node_status status;
    raft_node_status(raft_sim_node(sim, id), &status);
    return status.core;
}

static raft_id await_leader(const struct cluster *cluster)
{
    for (int round = 0; round < 500; round++) {
        for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
            if (has(cluster, id) && status_of(id).role == RAFT_ROLE_LEADER) {
                return id;
            }
        }
        run_for(10 * MS);
    }
    fail_msg("RAFT_SEED=%llu: the %s cluster has no leader", seed, cluster->value);
    return 0;
}

static void write_some(struct cluster *cluster)
{
    for (uint32_t left = 1 + draw(4); left > 0; left--) {
        raft_id leader = await_leader(cluster);
        raft_sim_propose(sim, leader, cluster->value);
        run_for(60 * MS);
        REQUIRE(status_of(leader).commit == status_of(leader).last);
        cluster->written[cluster->count++] = status_of(leader).commit;
    }
}

static bool holds(const struct raft_entry *entry, const struct cluster *cluster)
{
    return entry != nullptr && entry->bytes > 0 &&
           memmem(entry->data, entry->bytes, cluster->value, strlen(cluster->value)) != nullptr;
}

static void check_logs(const struct cluster *own, const struct cluster *other)
{
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        for (uint32_t i = 0; has(own, id) && i < own->count; i++) {
            REQUIRE(holds(raft_sim_entry(sim, id, own->written[i]), own));
        }
        for (raft_index index = 1; has(own, id) && index <= status_of(id).last; index++) {
            REQUIRE(!holds(raft_sim_entry(sim, id, index), other));
        }
    }
}

static void found_and_grow(struct cluster *first)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, 5 + draw(3), seed);
    options.voters = FOUNDERS;
    options.founding = RAFT_SIM_FOUNDING_MAJORITY;
    options.delay_max = (1 + draw(5)) * (raft_time)MS;
    options.duplicate_permille = draw(100);
    raft_sim_destroy(&sim);
    sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= options.nodes; id++) {
        raft_sim_start(sim, id);
    }
    first->nodes = (UINT64_C(1) << options.nodes) - 1;
    write_some(first);
    for (raft_id id = FOUNDERS + 1; id <= options.nodes; id++) {
        raft_id leader = await_leader(first);
        struct raft_config target = status_of(leader).config;
        REQUIRE(raft_config_set(&target, id, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING));
        REQUIRE(raft_sim_change(sim, leader, &target) == RAFT_REFUSAL_NONE);
        run_for(SECOND / 2);
    }
    write_some(first);
}

static void empty_disks(const struct cluster *cluster)
{
    for (raft_id id = 1; id <= FOUNDERS; id++) {
        if (has(cluster, id)) {
            raft_sim_wipe(sim, id);
        }
    }
    run_for(20 * MS); /* The packets that were on their way are lost. */
    for (raft_id id = 1; id <= FOUNDERS; id++) {
        raft_sim_start(sim, id);
    }
}

static void run_seed(void)
{
    struct cluster first = {.value = "first"};
    struct cluster second = {.value = "second"};
    raft_random_seed(&generator, seed);
    found_and_grow(&first);
    second.nodes = 7 & ~(UINT64_C(1) << draw(FOUNDERS));
    first.nodes &= ~second.nodes;
    sim->audit->without = UINT32_MAX;
    raft_sim_partition(sim, second.nodes);
    empty_disks(&second);
    write_some(&second);
    for (uint32_t round = 1 + draw(6); round > 0; round--) {
        raft_id restarted = 1 + draw(raft_sim_nodes(sim));
        raft_sim_partition(sim, draw(3) == 0 ? second.nodes : 0);
        raft_sim_crash(sim, restarted, draw(2));
        run_for(draw(SECOND / 2));
        raft_sim_start(sim, restarted);
        run_for(SECOND);
        write_some(&first);
        write_some(&second);
        check_logs(&first, &second);
        check_logs(&second, &first);
    }
    raft_sim_partition(sim, 0);
    empty_disks(&second); /* The repair that the manual names. */
    run_for(3 * SECOND);
    first.nodes |= second.nodes;
    REQUIRE(raft_sim_is_settled(sim, first.nodes));
    check_logs(&first, &second);
}

static void a_second_cluster_does_not_harm_the_first(void **state)
{
    const char *one = getenv("RAFT_SEED");
    const char *many = getenv("RAFT_SEEDS");
    unsigned long long last = 20;
    if (one != nullptr) {
        last = strtoull(one, nullptr, 10);
    } else if (many != nullptr) {
        last = strtoull(many, nullptr, 10);
    }
    (void)state;
    for (seed = one != nullptr ? last : 1; seed <= last; seed++) {
        run_seed();
    }
    raft_sim_destroy(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_second_cluster_does_not_harm_the_first)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
