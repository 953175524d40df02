/* SPDX-License-Identifier: MIT
 *
 * A simulated cluster that is stopped, looked at, changed and resumed by a test.
 */
#include <string.h>

#include "app/kv.h"
#include "unit/simulator/sim/pause_fixture.h"

/* Starts three servers, waits for an election, pauses all, examines and changes the state, and
 * resumes. */
static void the_state_is_changed_while_all_are_frozen(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_sim_freeze(sim, RAFT_SIM_ALL);
    struct raft_node_status before = status_of(sim, leader);
    assert_int_equal(before.core.role, RAFT_ROLE_LEADER);
    assert_null(
        raft_sim_edit(sim, follower_of(leader), &(struct raft_edit){.term = before.core.term + 7}));
    assert_true(status_of(sim, follower_of(leader)).core.term == before.core.term + 7);
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    /* Raft paper 5.1: a leader that sees a higher term steps down. */
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_true(status_of(sim, leader).core.term > before.core.term + 7);
    assert_int_not_equal(raft_sim_elect(sim), 0);
    finish(&sim);
}

static void no_election_follows_a_freeze_of_any_length(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(5);
    raft_id leader = raft_sim_elect(sim);
    raft_term term = status_of(sim, leader).core.term;
    for (raft_time length = 1; length < UINT64_C(1000000) * SECOND; length *= 10) {
        raft_sim_freeze(sim, RAFT_SIM_ALL);
        uint64_t events = status_of(sim, leader).events;
        raft_sim_run(sim, raft_sim_now(sim) + length);
        assert_true(status_of(sim, leader).events == events);
        raft_sim_thaw(sim, RAFT_SIM_ALL);
        raft_sim_run(sim, raft_sim_now(sim) + SECOND / 20);
    }
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    for (raft_id id = 1; id <= 5; id++) {
        assert_true(status_of(sim, id).core.term == term);
        assert_int_equal(status_of(sim, id).core.leader, leader);
    }
    finish(&sim);
}

/* The followers of a frozen leader elect another one. It learns that as soon as it goes on. */
static void a_leader_that_is_frozen_alone_loses_its_office(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_sim_freeze(sim, leader);
    assert_true(raft_sim_is_frozen(sim, leader));
    assert_false(raft_sim_is_frozen(sim, RAFT_SIM_ALL));
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_int_equal(status_of(sim, leader).core.role, RAFT_ROLE_LEADER);
    assert_int_not_equal(raft_sim_leader(sim), leader);
    raft_sim_thaw(sim, leader);
    assert_int_equal(status_of(sim, leader).core.role, RAFT_ROLE_FOLLOWER);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND / 10);
    assert_true(raft_sim_is_converged(sim));
    finish(&sim);
}

/* The heartbeats that waited are processed before its election timer. */
static void a_follower_that_is_frozen_alone_starts_no_election(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_id follower = follower_of(leader);
    raft_term term = status_of(sim, leader).core.term;
    raft_sim_freeze(sim, follower);
    raft_sim_propose(sim, leader, "while it is frozen");
    raft_sim_run(sim, raft_sim_now(sim) + 2 * SECOND);
    raft_index last = status_of(sim, leader).core.last;
    assert_true(status_of(sim, follower).core.last < last);
    raft_sim_thaw(sim, follower);
    assert_true(status_of(sim, follower).core.last == last);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_true(status_of(sim, leader).core.term == term);
    assert_true(raft_sim_is_converged(sim));
    finish(&sim);
}

static void freezing_and_thawing_twice_is_like_once(void **state)
{
    (void)state;
    struct raft_sim *once = raft_sim_begin(3);
    struct raft_sim *twice = raft_sim_begin(3);
    (void)raft_sim_elect(once);
    (void)raft_sim_elect(twice);
    raft_sim_thaw(twice, RAFT_SIM_ALL); /* It runs already. */
    for (int round = 0; round < 3; round++) {
        raft_sim_freeze(once, RAFT_SIM_ALL);
        raft_sim_freeze(twice, RAFT_SIM_ALL);
        raft_sim_freeze(twice, RAFT_SIM_ALL);
        raft_sim_run(once, raft_sim_now(once) + SECOND);
        raft_sim_run(twice, raft_sim_now(twice) + SECOND);
        raft_sim_thaw(once, RAFT_SIM_ALL);
        raft_sim_thaw(twice, RAFT_SIM_ALL);
        raft_sim_thaw(twice, 2);
        raft_sim_run(once, raft_sim_now(once) + SECOND);
        raft_sim_run(twice, raft_sim_now(twice) + SECOND);
    }
    assert_true(raft_sim_hash(once) == raft_sim_hash(twice));
    finish(&once);
    finish(&twice);
}

/* An election by hand: the frozen node processes it, and the others get its messages later. */
static void a_frozen_node_gets_one_request(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_id follower = follower_of(leader);
    raft_sim_freeze(sim, RAFT_SIM_ALL);
    uint64_t events = status_of(sim, leader).events;
    raft_sim_campaign(sim, follower);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_int_equal(status_of(sim, follower).core.role, RAFT_ROLE_CANDIDATE);
    assert_true(status_of(sim, leader).events == events);
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_true(raft_sim_is_converged(sim));
    finish(&sim);
}

/* The state of the app, the newest entry and the answer to a command. */
static void a_test_reads_what_a_frozen_node_has(void **state)
{
    uint8_t bytes[100];
    uint8_t result[RAFT_APP_RESULT_BYTES_MAX];
    (void)state;
    struct raft_kv_command put = {.op = RAFT_KV_PUT, .key = {"x", 1}, .value = {"green", 5}};
    struct raft_kv_command get = {.op = RAFT_KV_GET, .key = {"x", 1}};
    struct raft_sim *sim = raft_sim_begin(3);
    struct raft_span command = {bytes, raft_kv_encode(&put, bytes, sizeof bytes)};
    struct raft_sim_answer answer = raft_sim_call(sim, 0, command);
    assert_int_equal(answer.status, RAFT_REPLY_OK);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    raft_sim_freeze(sim, RAFT_SIM_ALL);
    for (raft_id id = 1; id <= 3; id++) {
        const struct raft_entry *entry = raft_sim_entry(sim, id, answer.index);
        assert_non_null(entry);
        assert_int_equal(entry->type, RAFT_ENTRY_COMMAND);
        assert_null(raft_sim_entry(sim, id, answer.index + 1));
    }
    command.bytes = raft_kv_encode(&get, bytes, sizeof bytes);
    const struct raft_app *app = raft_sim_app(sim, 2);
    assert_int_equal(app->ops->query(app, command, result), 6);
    assert_memory_equal(result + 1, "green", 5);
    assert_int_equal(raft_sim_call(sim, 0, command).status, RAFT_REPLY_UNKNOWN);
    raft_sim_crash(sim, 2, 0);
    assert_null(raft_sim_app(sim, 2));
    assert_int_equal(raft_sim_call(sim, 2, command).status, RAFT_REPLY_NO_LEADER);
    finish(&sim);
}

/* A node that starts while the cluster is frozen waits for the thaw. One that crashes then can
 * start again. */
static void nodes_start_and_crash_while_all_are_frozen(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_term term = status_of(sim, leader).core.term;
    raft_sim_freeze(sim, RAFT_SIM_ALL);
    raft_sim_crash(sim, leader, UINT32_MAX);
    raft_sim_crash(sim, follower_of(leader), UINT32_MAX);
    raft_sim_start(sim, follower_of(leader));
    raft_sim_run(sim, raft_sim_now(sim) + 10 * SECOND);
    assert_int_equal(raft_sim_leader(sim), 0);
    assert_int_equal(status_of(sim, follower_of(leader)).core.role, RAFT_ROLE_FOLLOWER);
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    assert_int_not_equal(raft_sim_elect(sim), leader);
    assert_true(status_of(sim, raft_sim_leader(sim)).core.term > term);
    raft_sim_start(sim, leader);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_true(raft_sim_is_converged(sim));
    finish(&sim);
}

/* The majority elects another leader, and the former one follows it when the network is whole. */
static void a_leader_is_cut_off_and_comes_back(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_sim_partition(sim, UINT64_C(1) << (leader - 1));
    raft_sim_propose(sim, leader, "lost");
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_int_not_equal(raft_sim_leader(sim), leader);
    assert_int_not_equal(raft_sim_leader(sim), 0);
    assert_true(status_of(sim, leader).core.term < status_of(sim, raft_sim_leader(sim)).core.term);
    assert_false(raft_sim_is_converged(sim));
    raft_sim_partition(sim, 0);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_true(raft_sim_is_converged(sim));
    finish(&sim);
}

/* Messages to a node that has not started yet are lost, and later it catches up. */
static void a_node_starts_late(void **state)
{
    (void)state;
    struct raft_sim_options options;
    raft_sim_options_init(&options, 3, 1);
    struct raft_sim *sim = raft_sim_create(&options);
    raft_sim_start(sim, 1);
    raft_sim_start(sim, 2);
    raft_id leader = raft_sim_elect(sim);
    raft_sim_propose(sim, leader, "before it starts");
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    struct raft_node_status status;
    assert_false(raft_sim_status(sim, 3, &status));
    raft_sim_start(sim, 3);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_true(raft_sim_is_converged(sim));
    assert_int_equal(raft_sim_leader(sim), leader);
    finish(&sim);
}

/* A new server under the old address, with its store or with an empty one. */
static void a_server_is_made_anew_with_or_without_its_store(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_id follower = follower_of(leader);
    raft_sim_propose(sim, leader, "kept");
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    raft_index last = status_of(sim, leader).core.last;
    raft_sim_crash(sim, follower, UINT32_MAX);
    raft_sim_start(sim, follower);
    assert_int_equal(status_of(sim, follower).core.last, last);
    assert_true(status_of(sim, follower).core.term == status_of(sim, leader).core.term);
    raft_sim_wipe(sim, follower);
    raft_sim_start(sim, follower);
    assert_true(status_of(sim, follower).core.last == 0);
    assert_true(status_of(sim, follower).core.term == 0);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_true(status_of(sim, follower).core.last == last);
    assert_true(raft_sim_is_converged(sim));
    finish(&sim);
}

static void one_input_at_a_time_until_a_command_is_committed(void **state)
{
    (void)state;
    char text[200];
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_int_equal(raft_sim_input(sim, RAFT_SIM_ALL, text, sizeof text), 0); /* It runs. */
    raft_sim_freeze(sim, RAFT_SIM_ALL);
    raft_index commit = status_of(sim, leader).core.commit;
    raft_term term = status_of(sim, leader).core.term;
    raft_sim_propose(sim, leader, "step by step");
    unsigned steps = 0;
    while (status_of(sim, leader).core.commit == commit) {
        uint64_t events[3];
        for (raft_id id = 1; id <= 3; id++) {
            events[id - 1] = status_of(sim, id).events;
        }
        raft_id id = raft_sim_input(sim, RAFT_SIM_ALL, text, sizeof text);
        assert_in_range(id, 1, 3);
        assert_non_null(strstr(text, "n"));
        for (raft_id other = 1; other <= 3; other++) {
            assert_true(other == id || status_of(sim, other).events == events[other - 1]);
        }
        assert_true(++steps < 200);
    }
    assert_true(status_of(sim, leader).core.term == term);
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_true(raft_sim_is_converged(sim));
    finish(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_state_is_changed_while_all_are_frozen),
        cmocka_unit_test(no_election_follows_a_freeze_of_any_length),
        cmocka_unit_test(a_leader_that_is_frozen_alone_loses_its_office),
        cmocka_unit_test(a_follower_that_is_frozen_alone_starts_no_election),
        cmocka_unit_test(freezing_and_thawing_twice_is_like_once),
        cmocka_unit_test(a_frozen_node_gets_one_request),
        cmocka_unit_test(a_test_reads_what_a_frozen_node_has),
        cmocka_unit_test(nodes_start_and_crash_while_all_are_frozen),
        cmocka_unit_test(a_leader_is_cut_off_and_comes_back),
        cmocka_unit_test(a_node_starts_late),
        cmocka_unit_test(a_server_is_made_anew_with_or_without_its_store),
        cmocka_unit_test(one_input_at_a_time_until_a_command_is_committed),
    };
    return cmocka_run_group_tests_name("sim: freeze and thaw", tests, nullptr, nullptr);
}
