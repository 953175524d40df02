/* SPDX-License-Identifier: MIT
 *
 * A simulated cluster for tests of foundings and lost disks. All checkers run meanwhile, and the
 * world fails if a node reports a loss that it has not had.
 */
#ifndef RAFT_TESTS_UNIT_FOUNDING_FIXTURE_H
#define RAFT_TESTS_UNIT_FOUNDING_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/internal.h"
#include "node/wait.h"
#include "sim/internal.h"

enum { SECOND = 1000 * 1000 };

static struct raft_sim *sim;

static inline void create(enum raft_sim_founding founding, uint32_t founders)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, 5, 1);
    options.voters = founders;
    options.founding = founding;
    options.snapshot_every = 8;
    options.snapshot_trailing = 2;
    raft_sim_destroy(&sim);
    sim = raft_sim_create(&options);
}

static inline int destroy(void **state)
{
    (void)state;
    raft_sim_destroy(&sim);
    return 0;
}

static inline void run_for(raft_time time)
{
    raft_sim_run(sim, raft_sim_now(sim) + time);
    if (raft_sim_failure(sim) != nullptr) {
        fail_msg("%s", raft_sim_failure(sim));
    }
}

static inline void start(raft_id first, raft_id last)
{
    for (raft_id id = first; id <= last; id++) {
        raft_sim_start(sim, id);
    }
}

static inline struct raft_status status_of(raft_id id)
{
    struct raft_node_status status;
    raft_node_status(raft_sim_node(sim, id), &status);
    return status.core;
}

static inline enum raft_wait_kind wait_of(raft_id id)
{
    return raft_node_wait(raft_sim_node(sim, id)).kind;
}

static inline uint32_t count_losses(raft_id id)
{
    struct raft_node_difference list[RAFT_NODES_MAX];
    return raft_node_differences(raft_sim_node(sim, id), list);
}

/* Returns the index of a committed command. */
static inline raft_index write_one(void)
{
    raft_id leader = raft_sim_leader(sim);
    assert_int_not_equal(leader, 0);
    raft_sim_propose(sim, leader, "value");
    run_for(SECOND / 20);
    assert_int_equal(status_of(leader).commit, status_of(leader).last);
    return status_of(leader).commit;
}

static inline void change(raft_id id, uint32_t flags)
{
    struct raft_config target = status_of(raft_sim_leader(sim)).config;
    assert_true(raft_config_set(&target, id, flags));
    assert_int_equal(raft_sim_change(sim, raft_sim_leader(sim), &target), RAFT_REFUSAL_NONE);
    run_for(SECOND);
}

static inline void grow(raft_id first, raft_id last)
{
    start(first, last);
    for (raft_id id = first; id <= last; id++) {
        change(id, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING);
    }
}

static inline void assert_all_vote(raft_id last)
{
    assert_true(raft_sim_is_settled(sim, (1U << last) - 1));
    for (raft_id id = 1; id <= last; id++) {
        assert_false(raft_node_is_unregistered(raft_sim_node(sim, id)));
        assert_int_equal(wait_of(id), RAFT_WAIT_NOTHING);
        assert_int_equal(count_losses(id), 0);
    }
}

static inline void lose_follower_and_restart_leader(void)
{
    raft_id leader = raft_sim_leader(sim);
    raft_id emptied = leader % 3 + 1;
    raft_id behind = emptied % 3 + 1;
    raft_sim_partition(sim, 1U << (behind - 1));
    raft_index written = write_one();
    raft_sim_crash(sim, leader, 0);
    raft_sim_wipe(sim, emptied);
    raft_sim_partition(sim, 0);
    raft_sim_start(sim, emptied);
    run_for(3 * SECOND);
    assert_true(status_of(behind).last < written);
    assert_int_equal(raft_sim_leader(sim), 0);
    assert_int_equal(status_of(emptied).vote, 0);
    assert_int_equal(wait_of(emptied), RAFT_WAIT_LEADER);
    assert_int_equal(status_of(emptied).leader, 0);
    assert_int_equal(wait_of(behind), RAFT_WAIT_VOTERS);
    raft_sim_crash(sim, emptied, 0); /* A restart gives it no vote. */
    raft_sim_start(sim, emptied);
    run_for(SECOND);
    assert_int_equal(raft_sim_leader(sim), 0);
    assert_int_equal(count_losses(emptied), 1);
    raft_sim_start(sim, leader);
    run_for(2 * SECOND);
    assert_all_vote(3);
}

/* As raftnode starts a node whose description has this only founder. */
static inline void start_awaiting(raft_id id, raft_id founder)
{
    raft_sim_start(sim, id);
    raft_native_of(raft_sim_node(sim, id))->options.founder = founder;
}

#endif
