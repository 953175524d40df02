/* SPDX-License-Identifier: MIT
 *
 * Foundings of a simulated cluster, and members that come later.
 */
#include "unit/simulator/sim/founding_fixture.h"

static void empty_founders_begin_no_second_cluster(void **state)
{
    static const struct {
        enum raft_sim_founding founding;
        uint32_t founders;
        raft_id emptied; /* n1 to this one */
        uint64_t cut;
    } rows[] = {{RAFT_SIM_FOUNDING_MAJORITY, 3, 2, 0}, {RAFT_SIM_FOUNDING_MAJORITY, 2, 2, 0},
                {RAFT_SIM_FOUNDING_MAJORITY, 1, 1, 0}, {RAFT_SIM_FOUNDING_ALL, 1, 1, 0},
                {RAFT_SIM_FOUNDING_ALL, 3, 2, 3},      {RAFT_SIM_FOUNDING_GIVEN, 2, 2, 3}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        create(rows[i].founding, rows[i].founders);
        start(1, rows[i].founders);
        run_for(SECOND);
        grow(rows[i].founders + 1, 5);
        assert_true(raft_sim_leader(sim) <= rows[i].founders);
        raft_sim_partition(sim, rows[i].cut);
        for (raft_id id = 1; id <= rows[i].emptied; id++) {
            raft_sim_wipe(sim, id);
        }
        start(1, rows[i].emptied);
        run_for(3 * SECOND);
        assert_true(rows[i].cut == 0 || status_of(1).term == 0);
        raft_sim_partition(sim, 0);
        run_for(2 * SECOND);
        assert_all_vote(5);
    }
}

static void the_strict_founding_waits_for_the_last_founder(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_ALL, 3);
    start(1, 2);
    assert_int_equal(wait_of(1), RAFT_WAIT_LISTENS);
    run_for(3 * SECOND);
    assert_int_equal(raft_sim_leader(sim), 0);
    assert_int_equal(wait_of(1), RAFT_WAIT_ALL);
    assert_int_equal(raft_node_wait(raft_sim_node(sim, 1)).peer, 3);
    start(3, 3);
    run_for(SECOND);
    assert_all_vote(3);
    assert_int_equal(status_of(3).config_index, 1);
}

static void a_late_founder_joins(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_MAJORITY, 3);
    start(1, 1);
    run_for(SECOND);
    assert_int_equal(wait_of(1), RAFT_WAIT_MAJORITY);
    start(2, 2);
    run_for(SECOND);
    (void)write_one();
    start(3, 3);
    run_for(SECOND);
    assert_all_vote(3);
}

/* Two of three disks are lost, and the third one is cut off: beyond the promise. */
static void two_foundings_take_nothing_from_each_other(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_MAJORITY, 3);
    start(1, 3);
    run_for(SECOND);
    raft_index written = write_one();
    sim->audit->without = UINT32_MAX;
    raft_sim_partition(sim, 4);
    raft_sim_wipe(sim, 1);
    raft_sim_wipe(sim, 2);
    start(1, 2);
    run_for(SECOND);
    assert_int_equal(write_one(), written);
    assert_int_equal(status_of(1).last_term, status_of(3).last_term); /* The logs look equal. */
    raft_sim_partition(sim, 0);
    (void)write_one();
    run_for(2 * SECOND);
    assert_int_equal(status_of(3).last, written);
    assert_int_equal(status_of(3).leader, 0);
    assert_int_equal(wait_of(3), RAFT_WAIT_FOREIGN);
    raft_sim_wipe(sim, 3);
    start(3, 3);
    run_for(SECOND);
    assert_all_vote(3);
}

static void a_removed_id_does_not_come_back(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_ALL, 3);
    start(1, 3);
    run_for(SECOND);
    change(3, 0);
    raft_sim_wipe(sim, 3);
    start(3, 3);
    run_for(3 * SECOND);
    assert_int_equal(raft_sim_members(sim), 3);
    assert_int_equal(status_of(3).last, 0);
    assert_true(raft_node_is_removed(raft_sim_node(sim, 3)));
}

static void a_voter_that_was_never_heard_joins_first(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_ALL, 1);
    start(1, 1);
    run_for(SECOND);
    change(2, RAFT_MEMBER_VOTER);
    (void)write_one();
    start(2, 2);
    run_for(SECOND);
    assert_all_vote(2);
}

static void an_older_cluster_is_founded_after_its_last_upgrade(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_UPGRADE, 3);
    start(1, 3);
    run_for(SECOND);
    for (raft_id id = 1; id <= 3; id++) {
        assert_false(raft_sim_is_founded(sim));
        (void)write_one();
        raft_sim_crash(sim, id, 0);
        raft_sim_start(sim, id);
        run_for(SECOND);
    }
    assert_true(raft_sim_is_founded(sim));
    assert_all_vote(3);
    lose_follower_and_restart_leader();
}

/* Its folder would get a vote without the entries that the node may have acknowledged. */
static void an_older_cluster_is_not_founded_while_a_member_is_behind(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_UPGRADE, 3);
    start(1, 3);
    run_for(SECOND);
    for (raft_id id = 1; id <= 2; id++) {
        raft_sim_crash(sim, id, UINT32_MAX);
        raft_sim_start(sim, id);
        run_for(SECOND);
    }
    if (raft_sim_leader(sim) == 3) {
        assert_int_equal(raft_sim_transfer(sim, 3, 1), RAFT_REFUSAL_NONE);
        run_for(SECOND);
    }
    raft_sim_crash(sim, 3, UINT32_MAX);
    raft_index written = write_one();
    raft_sim_start(sim, 3);
    raft_sim_disk_hold(sim, 3, true);
    run_for(SECOND);
    assert_int_equal(status_of(3).leader, raft_sim_leader(sim));
    assert_int_equal(status_of(raft_sim_leader(sim)).last, written);
    raft_sim_disk_hold(sim, 3, false);
    run_for(SECOND);
    assert_true(raft_sim_is_founded(sim));
    assert_all_vote(3);
}

static void an_upgrade_reports_a_silent_voter_and_does_not_wait_for_a_silent_learner(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_UPGRADE, 3);
    start(1, 3);
    run_for(SECOND);
    struct raft_config config = status_of(1).config;
    assert_true(raft_config_set(&config, 5, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING));
    assert_int_equal(raft_sim_change(sim, raft_sim_leader(sim), &config), RAFT_REFUSAL_NONE);
    run_for(SECOND);
    for (raft_id id = 1; id <= 3; id++) {
        raft_sim_crash(sim, id, UINT32_MAX);
    }
    start(1, 2);
    run_for(SECOND);
    assert_int_equal(wait_of(raft_sim_leader(sim)), RAFT_WAIT_NOTHING);
    run_for(10 * SECOND);
    assert_int_equal(wait_of(raft_sim_leader(sim)), RAFT_WAIT_UPGRADE);
    assert_int_equal(raft_node_wait(raft_sim_node(sim, raft_sim_leader(sim))).peer, 3);
    assert_false(raft_sim_is_founded(sim));
    start(3, 3);
    run_for(SECOND);
    assert_true(raft_sim_is_founded(sim));
    assert_int_equal(wait_of(raft_sim_leader(sim)), RAFT_WAIT_NOTHING);
}

static void a_learner_notices_that_its_leader_is_silent(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_ALL, 1);
    start(1, 2);
    run_for(SECOND);
    change(2, RAFT_MEMBER_LEARNER);
    assert_int_equal(wait_of(2), RAFT_WAIT_NOTHING);
    raft_sim_partition(sim, 2);
    run_for(SECOND);
    assert_int_equal(status_of(2).leader, 0);
}

static void the_strict_founding_waits_for_later_nodes_too(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_ALL, 1);
    start(1, 1);
    run_for(SECOND);
    grow(2, 3);
    raft_index written = write_one();
    raft_sim_partition(sim, 1);
    raft_sim_wipe(sim, 1);
    start(1, 1);
    assert_true(raft_config_set(&raft_native_of(raft_sim_node(sim, 1))->options.others, 2,
                                RAFT_MEMBER_LEARNER));
    run_for(3 * SECOND);
    assert_int_equal(status_of(1).term, 0);
    assert_int_equal(wait_of(1), RAFT_WAIT_ALL);
    raft_sim_partition(sim, 0);
    run_for(3 * SECOND);
    assert_all_vote(3);
    assert_true(status_of(1).commit > written);
}

/* No voter is left that could call it, or it calls late. */
static void a_follower_calls_its_silent_leader(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_ALL, 1);
    start(1, 2);
    run_for(SECOND);
    change(2, RAFT_MEMBER_LEARNER);
    raft_sim_wipe(sim, 1);
    start(1, 1);
    run_for(3 * SECOND);
    assert_int_equal(raft_sim_leader(sim), 0);
    assert_int_equal(wait_of(1), RAFT_WAIT_LEADER);
}

static void a_removed_founder_asks_the_other_nodes_of_its_file(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_ALL, 1);
    start(1, 1);
    run_for(SECOND);
    grow(2, 2);
    change(1, 0);
    raft_sim_wipe(sim, 1);
    start(1, 1);
    assert_true(raft_config_set(&raft_native_of(raft_sim_node(sim, 1))->options.others, 2,
                                RAFT_MEMBER_LEARNER));
    assert_true(
        raft_sim_addresses_hear(raft_sim_process(sim, 1), 2)); /* The file has the address. */
    run_for(3 * SECOND);
    assert_int_equal(status_of(1).term, 0);
    assert_true(raft_node_is_removed(raft_sim_node(sim, 1)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(empty_founders_begin_no_second_cluster),
        cmocka_unit_test(the_strict_founding_waits_for_the_last_founder),
        cmocka_unit_test(a_late_founder_joins),
        cmocka_unit_test(two_foundings_take_nothing_from_each_other),
        cmocka_unit_test(a_removed_id_does_not_come_back),
        cmocka_unit_test(a_voter_that_was_never_heard_joins_first),
        cmocka_unit_test(an_older_cluster_is_founded_after_its_last_upgrade),
        cmocka_unit_test(an_upgrade_reports_a_silent_voter_and_does_not_wait_for_a_silent_learner),
        cmocka_unit_test(the_strict_founding_waits_for_later_nodes_too),
        cmocka_unit_test(a_follower_calls_its_silent_leader),
        cmocka_unit_test(a_removed_founder_asks_the_other_nodes_of_its_file),
        cmocka_unit_test(an_older_cluster_is_not_founded_while_a_member_is_behind),
        cmocka_unit_test(a_learner_notices_that_its_leader_is_silent),
    };
    return cmocka_run_group_tests(tests, nullptr, destroy);
}
