/* SPDX-License-Identifier: MIT
 *
 * The limits that end a world without progress: the number of steps at one time, and the number of
 * packets within a heartbeat interval. At the limit the world continues; one step more is an error.
 * The counters are reset when time advances. A node that cannot start ends the world too.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "sim/internal.h"
#include "sim/start_state.h"

enum { STEPS = 200000, PACKETS_OF_EACH = 5000, NODES = 3, NOBODY = 9, LATER = 1000 };

/* No node runs in it, so that only the test causes events. */
static struct raft_sim *make_empty_world(void)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, NODES, 1);
    return raft_sim_create(&options);
}

/* Schedules events of a client that does not exist: each is one step without an effect. */
static void take_steps(struct raft_sim *sim, raft_time at, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        raft_sim_schedule(sim, at, RAFT_SIM_EVENT_CLIENT, NOBODY, 0);
        assert_true(raft_sim_step(sim, at));
    }
}

/* Sends packets to a node that is down. */
static void send_packets(struct raft_sim *sim, uint32_t count)
{
    static const struct raft_session_name name = {.seq = 1};
    for (uint32_t i = 0; i < count; i++) {
        raft_sim_request(sim, 1, NOBODY, &name, "x");
    }
}

static void expect_no_failure(struct raft_sim *sim)
{
    assert_null(raft_sim_failure(sim));
}

static void expect_failure(struct raft_sim *sim, const char *part)
{
    assert_non_null(raft_sim_failure(sim));
    assert_non_null(strstr(raft_sim_failure(sim), part));
    assert_string_equal(raft_sim_failure_check(sim), "liveness");
}

static void the_maximum_number_of_steps_at_one_time_is_allowed(void **state)
{
    (void)state;
    struct raft_sim *sim = make_empty_world();
    struct raft_sim_counts counts;
    take_steps(sim, LATER, STEPS);
    expect_no_failure(sim);
    raft_sim_counts(sim, &counts);
    assert_int_equal(counts.steps, STEPS);
    raft_sim_destroy(&sim);
}

static void one_step_more_is_a_livelock(void **state)
{
    (void)state;
    struct raft_sim *sim = make_empty_world();
    take_steps(sim, LATER, STEPS);
    raft_sim_schedule(sim, LATER, RAFT_SIM_EVENT_CLIENT, NOBODY, 0);
    assert_false(raft_sim_step(sim, 2 * LATER));
    expect_failure(sim, "200000 steps without time advancing");
    assert_int_equal(raft_sim_now(sim), LATER);
    raft_sim_destroy(&sim);
}

static void steps_are_counted_again_when_time_advances(void **state)
{
    (void)state;
    struct raft_sim *sim = make_empty_world();
    take_steps(sim, LATER, STEPS);
    take_steps(sim, LATER + 1, STEPS);
    expect_no_failure(sim);
    raft_sim_destroy(&sim);
}

static void the_maximum_number_of_packets_is_allowed(void **state)
{
    (void)state;
    struct raft_sim *sim = make_empty_world();
    send_packets(sim, NODES * PACKETS_OF_EACH);
    raft_sim_run(sim, sim->options.heartbeat_interval - 1);
    expect_no_failure(sim);
    raft_sim_destroy(&sim);
}

static void one_packet_more_is_a_storm(void **state)
{
    (void)state;
    struct raft_sim *sim = make_empty_world();
    send_packets(sim, NODES * PACKETS_OF_EACH + 1);
    raft_sim_run(sim, sim->options.heartbeat_interval - 1);
    expect_failure(sim,
                   "message storm: more than 5000 packets per node within a heartbeat interval");
    raft_sim_destroy(&sim);
}

/* Sends one half in each of two intervals. */
static void packets_are_counted_again_in_each_interval(void **state)
{
    (void)state;
    struct raft_sim *sim = make_empty_world();
    send_packets(sim, NODES * PACKETS_OF_EACH);
    raft_sim_run(sim, sim->options.heartbeat_interval - 1);
    take_steps(sim, sim->options.heartbeat_interval, 1);
    send_packets(sim, NODES * PACKETS_OF_EACH);
    raft_sim_run(sim, 2 * sim->options.heartbeat_interval - 1);
    expect_no_failure(sim);
    raft_sim_destroy(&sim);
}

/* A leader cannot know more entries of a peer than its own log has. */
static void a_node_that_cannot_start_is_named(void **state)
{
    struct raft_sim_options options;
    const struct raft_log_state disk = {.term = 1, .vote = 1};
    const struct raft_known_peer peer = {.id = 2, .match = 5, .next = 6};
    (void)state;
    raft_sim_options_init(&options, 3, 1);
    struct raft_sim *sim = raft_sim_create(&options);
    raft_sim_past(sim, 1, &disk, nullptr, 0);
    raft_sim_force(sim, 1, RAFT_ROLE_LEADER, &peer, 1);
    raft_sim_start(sim, 1);
    raft_sim_start(sim, 2);
    assert_string_equal(raft_sim_failure_check(sim), "start");
    assert_non_null(strstr(raft_sim_failure(sim), "n1 cannot start"));
    raft_sim_campaign(sim, 1);
    raft_sim_heal(sim, 7);
    raft_sim_run(sim, raft_sim_now(sim) + options.election_timeout);
    assert_string_equal(raft_sim_failure_check(sim), "start");
    raft_sim_destroy(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_cannot_start_is_named),
        cmocka_unit_test(the_maximum_number_of_steps_at_one_time_is_allowed),
        cmocka_unit_test(one_step_more_is_a_livelock),
        cmocka_unit_test(steps_are_counted_again_when_time_advances),
        cmocka_unit_test(the_maximum_number_of_packets_is_allowed),
        cmocka_unit_test(one_packet_more_is_a_storm),
        cmocka_unit_test(packets_are_counted_again_in_each_interval),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
