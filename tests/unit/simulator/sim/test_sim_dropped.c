/* SPDX-License-Identifier: MIT
 *
 * Copies of data folders in a simulated cluster whose newest entry removes or demotes a voter.
 */
#include "unit/simulator/sim/founding_fixture.h"

static raft_id leader;
static raft_id follower;
static raft_id dropped;

static void take_copy(raft_id id)
{
    raft_sim_copy_take(raft_sim_process(sim, id), &raft_sim_process(sim, id)->copy);
}

static void restart(raft_id id)
{
    raft_sim_start(sim, id);
    /* raftnode lists no founder there. */
    raft_native_of(raft_sim_node(sim, id))->options.others.count = 0;
}

static void restart_on_copy(raft_id id)
{
    raft_sim_crash(sim, id, 0);
    raft_sim_copy_put_back(raft_sim_process(sim, id), &raft_sim_process(sim, id)->copy);
    restart(id);
}

static int begin(void **state)
{
    (void)state;
    create(RAFT_SIM_FOUNDING_GIVEN, 3);
    start(1, 3);
    run_for(SECOND);
    (void)write_one();
    leader = raft_sim_leader(sim);
    follower = leader % 3 + 1;
    dropped = follower % 3 + 1;
    return 0;
}

static void an_open_removal_and_an_old_copy_lose_no_write(void **state)
{
    (void)state;
    take_copy(follower);
    raft_sim_partition(sim, 1U << (leader - 1));
    change(dropped, 0);
    raft_index written = write_one();
    raft_sim_crash(sim, dropped, 0);
    restart_on_copy(follower);
    raft_sim_partition(sim, 0);
    run_for(3 * SECOND);
    assert_int_equal(raft_sim_leader(sim), 0);
    assert_int_equal(wait_of(leader), RAFT_WAIT_ABSENT);
    assert_int_equal(raft_node_wait(raft_sim_node(sim, leader)).peer, dropped);
    raft_sim_start(sim, dropped);
    run_for(3 * SECOND);
    assert_all_vote(3);
    assert_true(status_of(leader).commit > written);
}

static void copies_finish_an_open_removal_if_the_voter_has_nothing_newer(void **state)
{
    (void)state;
    take_copy(follower);
    take_copy(dropped);
    raft_sim_crash(sim, follower, 0);
    raft_sim_crash(sim, dropped, 0);
    change(dropped, 0);
    restart_on_copy(follower);
    restart_on_copy(dropped);
    run_for(3 * SECOND);
    (void)write_one();
    assert_int_equal(status_of(follower).config.count, 2);
}

static void moved_folders_with_an_open_removal_do_not_wait_for_the_voter(void **state)
{
    for (int pre_vote = 0; pre_vote < 2; pre_vote++) {
        (void)begin(state);
        struct raft_config target = status_of(leader).config;
        assert_true(raft_config_set(&target, dropped, 0));
        raft_sim_crash(sim, dropped, 0);
        assert_int_equal(raft_sim_change(sim, leader, &target), RAFT_REFUSAL_NONE);
        while (!status_of(leader).config_committed) {
            assert_true(raft_sim_step(sim, 3 * (raft_time)SECOND));
        }
        take_copy(leader);
        take_copy(follower);
        sim->options.pre_vote = pre_vote;
        restart_on_copy(leader);
        restart_on_copy(follower);
        assert_false(status_of(leader).config_committed || status_of(follower).config_committed);
        run_for(3 * SECOND);
        (void)write_one();
    }
}

static void after_a_removal_two_voters_survive_an_old_copy_or_a_lost_disk(void **state)
{
    for (int is_lost = 0; is_lost < 2; is_lost++) {
        (void)begin(state);
        take_copy(follower);
        raft_sim_crash(sim, dropped, 0);
        change(dropped, 0);
        raft_sim_crash(sim, leader, 0);
        if (is_lost) {
            raft_sim_wipe(sim, follower);
            restart(follower);
        } else {
            restart_on_copy(follower);
        }
        restart(leader);
        run_for(3 * SECOND);
        (void)write_one();
    }
}

/* Each of the two is the survivor once. The leader may be the demoted node too. */
static void after_a_demotion_two_voters_survive_a_lost_disk(void **state)
{
    for (raft_id demoted = 1; demoted <= 3; demoted++) {
        for (raft_id step = 0; step < 2; step++) {
            raft_id lost = (demoted + step) % 3 + 1;
            raft_id kept = 1 + 2 + 3 - demoted - lost;
            (void)begin(state);
            raft_index written = write_one();
            change(demoted, RAFT_MEMBER_LEARNER);
            raft_sim_crash(sim, kept, 0);
            raft_sim_wipe(sim, lost);
            restart(kept);
            restart(lost);
            run_for(3 * SECOND);
            assert_true(write_one() > written);
        }
    }
}

/* The demoted voter goes on with the follower, and is then the only node with their write. */
static void an_open_demotion_and_a_lost_disk_lose_no_write(void **state)
{
    (void)state;
    raft_sim_partition(sim, 1U << (leader - 1));
    change(dropped, RAFT_MEMBER_LEARNER);
    raft_index written = write_one();
    raft_sim_crash(sim, dropped, 0);
    raft_sim_crash(sim, leader, 0);
    raft_sim_wipe(sim, follower);
    raft_sim_partition(sim, 0);
    restart(leader);
    restart(follower);
    run_for(3 * SECOND);
    assert_int_equal(raft_sim_leader(sim), 0);
    restart(dropped);
    run_for(3 * SECOND);
    assert_true(write_one() > written);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(an_open_removal_and_an_old_copy_lose_no_write, begin),
        cmocka_unit_test_setup(copies_finish_an_open_removal_if_the_voter_has_nothing_newer, begin),
        cmocka_unit_test(moved_folders_with_an_open_removal_do_not_wait_for_the_voter),
        cmocka_unit_test(after_a_removal_two_voters_survive_an_old_copy_or_a_lost_disk),
        cmocka_unit_test(after_a_demotion_two_voters_survive_a_lost_disk),
        cmocka_unit_test_setup(an_open_demotion_and_a_lost_disk_lose_no_write, begin),
    };
    return cmocka_run_group_tests(tests, nullptr, destroy);
}
