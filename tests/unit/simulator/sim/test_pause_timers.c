/* SPDX-License-Identifier: MIT
 *
 * The timers of simulated nodes, listed and paused by name.
 */
#include <string.h>

#include "unit/simulator/sim/pause_fixture.h"

/* Returns a running timer; its name is nullptr if it does not run. */
static struct raft_sim_timer find(struct raft_sim *sim, raft_id id, const char *name)
{
    struct raft_sim_timer list[RAFT_TIMER_COUNT];
    uint32_t count = raft_sim_timers(sim, id, list);
    for (uint32_t i = 0; i < count; i++) {
        if (strcmp(list[i].name, name) == 0) {
            return list[i];
        }
    }
    return (struct raft_sim_timer){.name = nullptr};
}

static bool refuse(void *context, const struct raft_hit *hit, struct raft_message *message)
{
    unsigned *calls = context;
    (void)hit;
    assert_null(message);
    (*calls)++;
    return false;
}

static void each_role_has_its_timers(void **state)
{
    struct raft_sim_timer list[RAFT_TIMER_COUNT];
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    assert_int_equal(raft_sim_timers(sim, 1, list), 1);
    assert_string_equal(list[0].name, "election");
    assert_false(list[0].is_paused);
    struct raft_sim_break one = {.at = "substate=voting"};
    assert_int_not_equal(raft_sim_break(sim, &one, nullptr, 0), 0);
    assert_int_equal(raft_sim_elect(sim), 0);
    raft_id candidate = raft_sim_hit(sim)->moment.node;
    assert_int_equal(raft_sim_timers(sim, candidate, list), 2);
    assert_non_null(find(sim, candidate, "election").name);
    assert_non_null(find(sim, candidate, "vote").name);
    assert_int_equal(raft_sim_unbreak(sim, 0), 1);
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    raft_id leader = raft_sim_elect(sim); /* Its election timer has ended. */
    assert_int_equal(raft_sim_timers(sim, leader, list), 1);
    assert_string_equal(list[0].name, "heartbeat");
    assert_in_range(list[0].fires_in, 0, 10 * 1000);
    raft_sim_crash(sim, leader, 0);
    assert_int_equal(raft_sim_timers(sim, leader, list), 0);
    finish(&sim);
}

/* Raft paper 5.2: a heartbeat restarts the election timeout of a follower. */
static void a_heartbeat_restarts_the_election_timer(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id follower = follower_of(raft_sim_elect(sim));
    for (int i = 0; i < 100; i++) {
        raft_sim_run(sim, raft_sim_now(sim) + 10 * 1000);
        assert_in_range(find(sim, follower, "election").fires_in, 100 * 1000 - 12 * 1000,
                        200 * 1000);
    }
    finish(&sim);
}

/* Its followers elect another leader, because no heartbeat comes. */
static void a_leader_without_heartbeats_is_replaced(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_true(raft_sim_timer_pause(sim, leader, "heartbeat"));
    assert_true(find(sim, leader, "heartbeat").is_paused);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_int_equal(status_of(sim, leader).core.role, RAFT_ROLE_FOLLOWER);
    assert_int_not_equal(raft_sim_leader(sim), leader);
    assert_int_not_equal(raft_sim_leader(sim), 0);
    assert_null(find(sim, leader, "heartbeat").name); /* It has ended. */
    finish(&sim);
}

/* No timer of a candidate begins an election while `election` is paused, and its resume causes
 * none. */
static void a_paused_election_timer_fires_only_after_its_resume(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_term term = status_of(sim, leader).core.term;
    raft_sim_crash(sim, leader, 0);
    for (raft_id id = 1; id <= 3; id++) {
        assert_int_equal(raft_sim_timer_pause(sim, id, "election"), id != leader);
    }
    raft_sim_run(sim, raft_sim_now(sim) + 10 * SECOND);
    assert_int_equal(raft_sim_leader(sim), 0);
    for (raft_id id = 1; id <= 3; id++) {
        if (id != leader) {
            assert_true(status_of(sim, id).core.term == term);
            assert_int_equal(find(sim, id, "election").fires_in, 0);
            assert_true(raft_sim_timer_resume(sim, id, "election"));
            assert_in_range(find(sim, id, "election").fires_in, 100 * 1000, 200 * 1000);
        }
    }
    assert_int_not_equal(raft_sim_elect(sim), 0);
    assert_true(status_of(sim, raft_sim_leader(sim)).core.term > term);
    finish(&sim);
}

static void no_node_does_anything_while_all_timers_are_paused(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    for (raft_id id = 1; id <= 3; id++) {
        assert_true(raft_sim_timer_pause(sim, id, nullptr));
    }
    raft_sim_run(sim, 10 * SECOND);
    for (raft_id id = 1; id <= 3; id++) {
        assert_true(status_of(sim, id).core.term == 0);
        assert_true(raft_sim_timer_resume(sim, id, nullptr));
    }
    assert_int_not_equal(raft_sim_elect(sim), 0);
    finish(&sim);
}

/* A new leader sends its first entry, and no heartbeat afterwards. */
static void a_timer_that_begins_while_it_is_paused_does_not_fire(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    for (raft_id id = 1; id <= 3; id++) {
        assert_true(raft_sim_timer_pause(sim, id, "heartbeat"));
    }
    raft_id leader = raft_sim_elect(sim);
    assert_true(find(sim, leader, "heartbeat").is_paused);
    raft_sim_run(sim, raft_sim_now(sim) + 50 * 1000);
    assert_int_equal(find(sim, leader, "heartbeat").fires_in, 0);
    raft_term term = status_of(sim, leader).core.term;
    for (raft_id id = 1; id <= 3; id++) {
        assert_true(raft_sim_timer_resume(sim, id, "heartbeat"));
    }
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_true(status_of(sim, leader).core.term == term);
    assert_true(raft_sim_is_converged(sim));
    finish(&sim);
}

/* The function of a test cannot stop a timer, and neither can a second pause or resume. */
static void a_timer_goes_on_whatever_a_function_returns(void **state)
{
    unsigned calls = 0;
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_term term = status_of(sim, leader).core.term;
    struct raft_sim_break one = {.at = "timer", .then = "mark", .look = refuse, .context = &calls};
    assert_int_not_equal(raft_sim_break(sim, &one, nullptr, 0), 0);
    assert_true(raft_sim_timer_pause(sim, leader, "heartbeat"));
    assert_true(raft_sim_timer_pause(sim, leader, "heartbeat"));
    assert_true(raft_sim_timer_resume(sim, leader, "heartbeat"));
    assert_true(raft_sim_timer_resume(sim, leader, "heartbeat"));
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_in_range(calls, 90, 110); /* A heartbeat each 10 ms. */
    assert_true(status_of(sim, leader).core.term == term);
    finish(&sim);
}

static void an_unknown_timer_is_refused(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(1);
    assert_false(raft_sim_timer_pause(sim, 1, "tea"));
    assert_false(raft_sim_timer_resume(sim, 1, ""));
    assert_false(find(sim, 1, "election").is_paused);
    finish(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_role_has_its_timers),
        cmocka_unit_test(a_heartbeat_restarts_the_election_timer),
        cmocka_unit_test(a_leader_without_heartbeats_is_replaced),
        cmocka_unit_test(a_paused_election_timer_fires_only_after_its_resume),
        cmocka_unit_test(no_node_does_anything_while_all_timers_are_paused),
        cmocka_unit_test(a_timer_that_begins_while_it_is_paused_does_not_fire),
        cmocka_unit_test(a_timer_goes_on_whatever_a_function_returns),
        cmocka_unit_test(an_unknown_timer_is_refused),
    };
    return cmocka_run_group_tests_name("sim: timers", tests, nullptr, nullptr);
}
