/* SPDX-License-Identifier: MIT
 *
 * Nodes of a simulated cluster that have lost their disks.
 */
#include "unit/simulator/sim/founding_fixture.h"

static void an_emptied_node_elects_no_leader_and_heals(void **state)
{
    (void)state;
    for (unsigned founding = RAFT_SIM_FOUNDING_GIVEN; founding <= RAFT_SIM_FOUNDING_ALL;
         founding++) {
        create((enum raft_sim_founding)founding, 3);
        start(1, 3);
        run_for(SECOND);
        assert_int_equal(write_one(), 2); /* The founding takes no index. */
        for (int round = 0; round < 4; round++) {
            lose_follower_and_restart_leader();
        }
        assert_true(status_of(1).snapshot.index > 0);
    }
}

static void the_replies_of_an_emptied_node_commit_nothing(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_GIVEN, 3);
    start(1, 3);
    run_for(SECOND);
    raft_id leader = raft_sim_leader(sim);
    raft_index commit = write_one();
    raft_sim_crash(sim, (leader + 1) % 3 + 1, 0);
    raft_sim_wipe(sim, leader % 3 + 1);
    raft_sim_start(sim, leader % 3 + 1);
    raft_sim_propose(sim, leader, "value");
    run_for(SECOND);
    assert_int_equal(status_of(leader).commit, commit);
}

/* The voters know a candidate by its id, and could vote for both of its folders. */
static void an_emptied_node_does_not_campaign_while_its_removal_is_open(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_GIVEN, 3);
    start(1, 3);
    run_for(SECOND);
    raft_id leader = raft_sim_leader(sim);
    raft_id emptied = leader % 3 + 1;
    raft_index commit = write_one();
    raft_sim_disk_hold(sim, emptied % 3 + 1, true);
    raft_sim_wipe(sim, emptied);
    raft_sim_start(sim, emptied);
    for (int ms = 0; ms < 1000 && status_of(emptied).config_index <= commit; ms++) {
        run_for(1000);
    }
    raft_sim_partition(sim, 1U << (emptied - 1));
    for (int life = 0; life < 2; life++) {
        run_for(SECOND);
        const struct raft_status status = status_of(emptied);
        assert_true(status.config_index > status.commit);
        assert_int_equal(raft_config_flags(&status.config, emptied) & RAFT_MEMBER_VOTER, 0);
        assert_int_equal(status.role, RAFT_ROLE_FOLLOWER);
        raft_sim_crash(sim, emptied, UINT32_MAX);
        raft_sim_start(sim, emptied);
    }
}

/* n3 has not seen the founding, and takes any folder for n4. */
static void an_emptied_node_elects_no_node_from_before_the_founding(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_UPGRADE, 2);
    start(1, 2);
    run_for(SECOND);
    grow(3, 4);
    change(2, 0);
    raft_sim_crash(sim, 3, UINT32_MAX);
    change(3, 0);
    for (raft_id id = 1; id <= 4; id += 3) {
        raft_sim_crash(sim, id, UINT32_MAX);
        raft_sim_start(sim, id);
        run_for(SECOND);
    }
    assert_true(raft_sim_is_founded(sim));
    raft_sim_crash(sim, 1, 0);
    raft_sim_wipe(sim, 4);
    start(3, 4);
    run_for(3 * SECOND);
    assert_int_equal(status_of(3).role, RAFT_ROLE_CANDIDATE);
    assert_int_equal(status_of(4).term, 0);
}

static void a_node_that_is_removed_while_it_heals_is_no_loss(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_ALL, 3);
    start(1, 3);
    run_for(SECOND);
    raft_sim_wipe(sim, 3);
    start(3, 3);
    while (count_losses(1) == 0) {
        run_for(1000);
    }
    raft_sim_disk_hold(sim, 3, true);
    run_for(SECOND);
    assert_int_equal(wait_of(3), RAFT_WAIT_VOTE);
    change(3, 0);
    assert_int_equal(count_losses(1), 0);
}

static void an_emptied_later_node_forgets_a_silent_leader(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_ALL, 1);
    start(1, 1);
    run_for(SECOND);
    grow(2, 2);
    raft_sim_wipe(sim, 2);
    start_awaiting(2, 1);
    for (int i = 0; i < 1000 && status_of(2).leader == 0; i++) {
        run_for(100);
    }
    assert_int_equal(status_of(2).leader, 1);
    raft_sim_crash(sim, 1, UINT32_MAX);
    run_for(SECOND);
    assert_int_equal(status_of(2).last, 0);
    assert_int_equal(status_of(2).leader, 0);
}

/* n1 has missed that n3 votes again, so n2 is the only other voter that it knows. */
static void a_founder_that_is_behind_restores_nothing(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_MAJORITY, 1);
    start(1, 1);
    run_for(SECOND);
    grow(2, 3);
    assert_int_equal(raft_sim_transfer(sim, 1, 2), RAFT_REFUSAL_NONE);
    run_for(SECOND);
    raft_sim_wipe(sim, 3);
    start_awaiting(3, 1);
    while (raft_native_of(raft_sim_node(sim, 1))->folders.voter_folders.count != 2 ||
           status_of(2).commit != status_of(1).last) {
        run_for(50);
    }
    raft_sim_crash(sim, 1, UINT32_MAX);
    run_for(SECOND);
    raft_index written = write_one();
    raft_sim_wipe(sim, 2);
    raft_sim_crash(sim, 3, UINT32_MAX);
    start_awaiting(2, 1);
    start(1, 1);
    run_for(3 * SECOND);
    assert_int_equal(raft_node_founding_awaits(raft_native_of(raft_sim_node(sim, 2))), 1);
    assert_int_equal(raft_sim_leader(sim), 0);
    start_awaiting(3, 1);
    run_for(3 * SECOND);
    assert_all_vote(3);
    assert_true(status_of(1).commit > written);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_emptied_node_elects_no_leader_and_heals),
        cmocka_unit_test(the_replies_of_an_emptied_node_commit_nothing),
        cmocka_unit_test(an_emptied_node_does_not_campaign_while_its_removal_is_open),
        cmocka_unit_test(an_emptied_later_node_forgets_a_silent_leader),
        cmocka_unit_test(a_founder_that_is_behind_restores_nothing),
        cmocka_unit_test(an_emptied_node_elects_no_node_from_before_the_founding),
        cmocka_unit_test(a_node_that_is_removed_while_it_heals_is_no_loss),
    };
    return cmocka_run_group_tests(tests, nullptr, destroy);
}
