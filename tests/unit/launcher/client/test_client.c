/* SPDX-License-Identifier: MIT
 *
 * The client: which nodes it asks, what it accepts as an answer, and what it reports.
 */
#include "unit/launcher/client/client_fixture.h"

static void test_the_hinted_leader_answers(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_OK, .leader = 2});
    call_once(fixture, 2, 0, 10000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_int_equal(fixture->answer.node, 2);
    assert_int_equal(fixture->answer.index, 41);
    assert_int_equal(fixture->answer.term, 7);
    assert_int_equal(fixture->answer.result.bytes, 7);
    assert_memory_equal(fixture->answer.result.data, "put a b", 7);
    assert_int_equal(fixture->nodes[1].seen.seq, 100);
    assert_int_equal(fixture->nodes[1].seen.client[2], 3);
    assert_int_equal(count_asked(fixture), 1);
}

static void test_not_leader_redirects(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 3});
    set_script(fixture, 3, (struct step){.status = RAFT_REPLY_OK, .leader = 3});
    call_once(fixture, 0, 0, 10000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_int_equal(fixture->answer.node, 3);
    assert_int_equal(fixture->nodes[0].asked, 1);
    assert_int_equal(fixture->nodes[1].asked, 0);
    assert_int_equal(fixture->nodes[2].asked, 1);
}

static void test_a_timeout_of_49_days_is_not_over_at_once(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_OK, .leader = 1});
    call_once(fixture, 0, 0, UINT32_MAX);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
}

static void test_no_answer_means_unknown(void **state)
{
    struct fixture *fixture = *state;
    for (raft_id id = 1; id <= NODES; id++) {
        set_script(fixture, id, (struct step){.status = SILENT});
    }
    call_once(fixture, 0, 0, 200);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_UNKNOWN);
    assert_int_equal(fixture->nodes[0].asked, 1);
    assert_true(strlen(fixture->answer.why) > 0);
}

static void test_after_a_timeout_another_node_gets_the_same_command(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = SILENT});
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 3});
    set_script(fixture, 3, (struct step){.status = RAFT_REPLY_OK, .leader = 3});
    call_once(fixture, 0, 0, 60000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_int_equal(fixture->answer.node, 3);
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(fixture->nodes[i].asked, 1);
        assert_int_equal(fixture->nodes[i].seen.seq, 100);
        assert_int_equal(fixture->nodes[i].seen.known, 30);
    }
}

/* The outcome of a read is never unknown. */
static void test_a_read_is_never_unknown(void **state)
{
    struct fixture *fixture = *state;
    struct raft_client_target target = {.only = 1, .timeout_ms = 200};
    set_script(fixture, 1, (struct step){.status = SILENT});
    start(fixture);
    raft_client_read(fixture->client, (struct raft_span){"get", 3}, RAFT_READ_INDEX, &target,
                     &fixture->answer);
    stop_client(fixture);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_NO_LEADER);
    assert_int_equal(fixture->nodes[0].seen.read, RAFT_READ_INDEX);
}

static void test_a_timeout_then_refusals_means_unknown(void **state)
{
    struct fixture *fixture = *state;
    struct node *node = &fixture->nodes[0];
    node->script[0] = (struct step){.status = SILENT};
    node->script[1] = (struct step){.status = RAFT_REPLY_NO_LEADER};
    node->steps = 2;
    call_once(fixture, 0, 0, 2000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_UNKNOWN);
    assert_true(fixture->nodes[1].asked > 0);
}

static void test_after_unknown_another_node_is_tried(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_UNKNOWN});
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_OK, .leader = 2});
    call_once(fixture, 0, 0, 60000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_int_equal(fixture->answer.node, 2);
    assert_int_equal(fixture->nodes[1].seen.seq, fixture->nodes[0].seen.seq);
}

static void test_unknown_then_refusals_means_unknown(void **state)
{
    struct fixture *fixture = *state;
    struct node *node = &fixture->nodes[0];
    node->script[0] = (struct step){.status = RAFT_REPLY_UNKNOWN};
    node->script[1] = (struct step){.status = RAFT_REPLY_NO_LEADER};
    node->steps = 2;
    call_once(fixture, 0, 0, 400);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_UNKNOWN);
}

static void test_an_expired_session_is_unknown_at_once(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_EXPIRED});
    call_once(fixture, 0, 0, 60000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_UNKNOWN);
    assert_int_equal(fixture->answer.status, RAFT_REPLY_EXPIRED);
    assert_int_equal(count_asked(fixture), 1);
}

static void test_a_client_without_an_index_sends_a_hello_first(void **state)
{
    struct fixture *fixture = *state;
    fixture->known = 0;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_OK, .leader = 1});
    start(fixture);
    for (int i = 0; i < 2; i++) {
        raft_client_call(fixture->client, (struct raft_span){"c", 1}, 0, 0, 60000,
                         &fixture->answer);
        assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
        assert_int_equal(fixture->nodes[0].seen.known, i == 0 ? 1001 : 41);
    }
    stop_client(fixture);
    assert_true(fixture->nodes[0].greeted >= 1);
    assert_int_equal(fixture->nodes[0].asked, 2);
    assert_int_equal(fixture->nodes[0].seen.seq, 101);
}

static void test_a_late_result_of_another_node_is_accepted(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = LATE, .leader = 1});
    set_script(fixture, 2, (struct step){.status = SILENT});
    call_once(fixture, 0, 0, 60000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_int_equal(fixture->answer.node, 1);
    assert_memory_equal(fixture->answer.result.data, "late", 4);
    assert_int_equal(count_asked(fixture), 2);
}

static void test_wrong_answers_are_ignored(void **state)
{
    struct fixture *fixture = *state;
    for (raft_id id = 1; id <= NODES; id++) {
        set_script(fixture, id, (struct step){.status = GARBAGE});
    }
    call_once(fixture, 0, 0, 200);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_UNKNOWN);
    assert_int_equal(count_asked(fixture), 1);
}

static void test_closed_ports_are_skipped(void **state)
{
    struct fixture *fixture = *state;
    close_node(fixture, 1);
    close_node(fixture, 2);
    set_script(fixture, 3, (struct step){.status = RAFT_REPLY_OK, .leader = 3});
    call_once(fixture, 0, 0, 10000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_int_equal(fixture->answer.node, 3);
    assert_int_equal(fixture->nodes[2].asked, 1);
}

static void test_without_nodes_there_is_no_leader(void **state)
{
    struct fixture *fixture = *state;
    close_node(fixture, 1);
    close_node(fixture, 2);
    close_node(fixture, 3);
    call_once(fixture, 0, 0, 500);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_NO_LEADER);
    assert_int_equal(fixture->answer.node, 0);
    assert_true(strlen(fixture->answer.why) > 0);
}

static void test_the_client_retries_until_there_is_a_leader(void **state)
{
    struct fixture *fixture = *state;
    struct node *node = &fixture->nodes[1];
    node->script[0] = (struct step){.status = RAFT_REPLY_NO_LEADER};
    node->script[1] = (struct step){.status = RAFT_REPLY_TRANSFERRING};
    node->script[2] = (struct step){.status = RAFT_REPLY_BUSY};
    node->script[3] = (struct step){.status = RAFT_REPLY_OK, .leader = 2};
    node->steps = 4;
    call_once(fixture, 0, 0, 10000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_int_equal(fixture->answer.node, 2);
    assert_int_equal(node->asked, 4);
}

/* Until the others elect a new leader, they name the dead one. Each wait for an answer of it is
 * longer than the one before, and would make the election seem longer than it is. */
static void test_a_dead_leader_is_waited_for_once(void **state)
{
    struct fixture *fixture = *state;
    struct node *node = &fixture->nodes[0];
    for (node->steps = 0; node->steps < STEPS - 1; node->steps++) {
        node->script[node->steps] = (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 3};
    }
    node->script[node->steps++] = (struct step){.status = RAFT_REPLY_OK, .leader = 1};
    set_script(fixture, 3, (struct step){.status = SILENT});
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 3});
    call_once(fixture, 0, 0, 1500);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_int_equal(fixture->answer.node, 1);
    assert_int_equal(node->asked, STEPS);
}

/* A refusal takes 1 ms, and most pauses take 25 ms. */
static void test_a_node_that_was_silent_once_is_not_asked_without_pauses(void **state)
{
    struct fixture *fixture = *state;
    struct node *node = &fixture->nodes[0];
    node->script[node->steps++] = (struct step){.status = RAFT_REPLY_NO_LEADER};
    set_script(fixture, 1, (struct step){.status = SILENT});
    call_once(fixture, 0, 0, 1250);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_UNKNOWN);
    assert_in_range(node->asked, 10, 1000 / 25 + 4);
}

static void test_the_last_refusal_is_reported(void **state)
{
    struct fixture *fixture = *state;
    call_once(fixture, 0, 0, 500);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_NO_LEADER);
    assert_int_equal(fixture->answer.status, RAFT_REPLY_NO_LEADER);
    assert_true(count_asked(fixture) >= NODES);
    raft_client_read(fixture->client, (struct raft_span){"get", 3}, RAFT_READ_INDEX,
                     &(struct raft_client_target){.timeout_ms = 500}, &fixture->answer);
    assert_null(strstr(fixture->answer.why, "accepted")); /* A leader may still have the read. */
}

static void test_a_leader_with_a_full_disk_refuses(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_DISK_FULL, .leader = 1});
    call_once(fixture, 0, 0, 500);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_REFUSED);
    assert_int_equal(fixture->answer.status, RAFT_REPLY_DISK_FULL);
    assert_true(fixture->nodes[0].asked >= 2);
    assert_int_equal(fixture->nodes[1].asked + fixture->nodes[2].asked, 0);
}

static void test_two_nodes_that_name_each_other_as_leader_end_in_a_timeout(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 2});
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 1});
    call_once(fixture, 0, 0, 500);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_NO_LEADER);
    assert_true(count_asked(fixture) < 100);
}

static void test_with_only_one_node_there_is_one_attempt(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 1});
    call_once(fixture, 1, 2, 10000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_REFUSED);
    assert_int_equal(fixture->answer.status, RAFT_REPLY_NOT_LEADER);
    assert_int_equal(fixture->answer.node, 2);
    assert_int_equal(fixture->nodes[1].asked, 1);
    assert_int_equal(count_asked(fixture), 1);
}

static void test_with_only_an_unknown_node_nothing_is_sent(void **state)
{
    struct fixture *fixture = *state;
    call_once(fixture, 0, 9, 10000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_NO_LEADER);
    assert_int_equal(count_asked(fixture), 0);
}

static void test_a_large_command_is_not_sent(void **state)
{
    struct fixture *fixture = *state;
    static const char large[RAFT_COMMAND_BYTES_MAX + 1];
    start(fixture);
    raft_client_call(fixture->client, (struct raft_span){large, sizeof large}, 0, 0, 10000,
                     &fixture->answer);
    stop_client(fixture);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_REFUSED);
    assert_int_equal(fixture->answer.status, RAFT_REPLY_TOO_LARGE);
    assert_int_equal(count_asked(fixture), 0);
}

static void test_the_largest_command_and_the_next_seq(void **state)
{
    struct fixture *fixture = *state;
    static const char large[16 * 1024]; /* in one datagram */
    set_script(fixture, 3, (struct step){.status = RAFT_REPLY_OK, .leader = 3});
    start(fixture);
    for (int i = 0; i < 2; i++) {
        raft_client_call(fixture->client, (struct raft_span){large, sizeof large}, 3, 0, 10000,
                         &fixture->answer);
        assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
        assert_int_equal(fixture->answer.result.bytes, sizeof large);
    }
    stop_client(fixture);
    assert_int_equal(fixture->nodes[2].seen.seq, 101);
    assert_int_equal(count_asked(fixture), 2);
}

static void test_bad_endpoints_are_refused(void **state)
{
    struct fixture *fixture = *state;
    char message[128] = "";
    struct raft_client_options options = {
        .endpoints = fixture->endpoints,
        .endpoints_count = 1,
        .serializer = raft_serializer_msgpack(),
    };
    struct raft_client *client = nullptr;
    snprintf(fixture->endpoints[0].host, sizeof fixture->endpoints[0].host, "localhost");
    assert_int_equal(raft_client_open(&options, &client, message, sizeof message), RAFT_INVALID);
    assert_null(client);
    assert_non_null(strstr(message, "n1"));
    options.endpoints_count = 0;
    assert_int_equal(raft_client_open(&options, &client, message, sizeof message), RAFT_INVALID);
    raft_client_close(&client);
}

static void test_a_cut_off_leader_and_its_follower_cost_about_a_heartbeat(void **state)
{
    struct fixture *fixture = *state;
    fixture->heartbeat_ms = 15;
    set_script(fixture, 1, (struct step){.status = SILENT});
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 1});
    set_script(fixture, 3, (struct step){.status = RAFT_REPLY_OK, .leader = 3});
    call_once(fixture, 1, 0, 45);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
}

static void test_a_late_refusal_shows_that_the_command_has_not_run(void **state)
{
    struct fixture *fixture = *state;
    fixture->heartbeat_ms = 15;
    set_script(fixture, 1, (struct step){.status = LATE});
    fixture->nodes[0].late_status = RAFT_REPLY_NO_LEADER;
    fixture->nodes[0].script[fixture->nodes[0].steps++].status = RAFT_REPLY_NO_LEADER;
    call_once(fixture, 1, 0, 500);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_NO_LEADER);
}

static void test_a_dead_leader_and_its_follower_have_not_run_the_command(void **state)
{
    struct fixture *fixture = *state;
    close_node(fixture, 1);
    close_node(fixture, 3);
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 1});
    call_once(fixture, 1, 0, 500);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_NO_LEADER);
}

static void test_a_closed_port_is_noticed_without_time_left(void **state)
{
    struct fixture *fixture = *state;
    close_node(fixture, 1);
    call_once(fixture, 1, 0, 0);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_NO_LEADER);
}

enum { ELECTED_MS = 510 };

/* Node 3 replaces node 1 at ELECTED_MS. */
static struct raft_client_leader elect_node_3(const void *context)
{
    (void)context;
    if (standing_ms < ELECTED_MS) {
        return (struct raft_client_leader){.id = 1, .term = 1};
    }
    set_script(playing, 3, (struct step){.status = RAFT_REPLY_OK, .leader = 3});
    return (struct raft_client_leader){.id = 3, .term = 2};
}

static void expect_quick_answer_of_node_3(struct fixture *fixture)
{
    fixture->find_leader = elect_node_3;
    call_once(fixture, 1, 0, 900);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_in_range(standing_ms, ELECTED_MS, ELECTED_MS + 5);
    assert_in_range(count_asked(fixture), 2, ELECTED_MS / 10);
}

static void test_a_new_leader_ends_a_pause(void **state)
{
    close_node(*state, 1);
    expect_quick_answer_of_node_3(*state);
}

static void test_a_new_leader_ends_the_wait_for_a_silent_node(void **state)
{
    set_script(*state, 1, (struct step){.status = SILENT});
    set_script(*state, 2, (struct step){.status = SILENT});
    expect_quick_answer_of_node_3(*state);
}

static void test_a_new_leader_gets_no_second_copy_if_nodes_cannot_detect_it(void **state)
{
    struct fixture *fixture = *state;
    fixture->is_once = true;
    fixture->find_leader = elect_node_3;
    set_script(fixture, 1, (struct step){.status = SILENT});
    call_once(fixture, 1, 0, 900);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_UNKNOWN);
    assert_int_equal(count_asked(fixture), 1);
}

static struct raft_client_time stand_still(const void *context)
{
    (void)context;
    return (struct raft_client_time){.now_ms = 7000, .is_frozen = true};
}

/* A step moves the frozen clock by a second. */
static struct raft_client_time step_once(const void *context)
{
    (void)context;
    return (struct raft_client_time){.now_ms = standing_ms < 500 ? 7000 : 8000, .is_frozen = true};
}

static void call_silent_nodes(struct fixture *fixture)
{
    for (raft_id id = 1; id <= 3; id++) {
        set_script(fixture, id, (struct step){.status = SILENT});
    }
    call_once(fixture, 1, 0, 900);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_UNKNOWN);
}

static void test_a_command_is_not_repeated_while_time_stands_still(void **state)
{
    struct fixture *fixture = *state;
    fixture->read_time = stand_still;
    call_silent_nodes(fixture);
    assert_int_equal(count_asked(fixture), 1);
}

static void test_a_command_is_repeated_when_steps_have_moved_the_clock(void **state)
{
    struct fixture *fixture = *state;
    fixture->read_time = step_once;
    call_silent_nodes(fixture);
    assert_int_equal(count_asked(fixture), 2);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_the_hinted_leader_answers),
        CASE(test_not_leader_redirects),
        CASE(test_a_command_is_not_repeated_while_time_stands_still),
        CASE(test_a_command_is_repeated_when_steps_have_moved_the_clock),
        CASE(test_a_timeout_of_49_days_is_not_over_at_once),
        CASE(test_no_answer_means_unknown),
        CASE(test_after_a_timeout_another_node_gets_the_same_command),
        CASE(test_a_read_is_never_unknown),
        CASE(test_a_timeout_then_refusals_means_unknown),
        CASE(test_after_unknown_another_node_is_tried),
        CASE(test_unknown_then_refusals_means_unknown),
        CASE(test_an_expired_session_is_unknown_at_once),
        CASE(test_a_client_without_an_index_sends_a_hello_first),
        CASE(test_a_late_result_of_another_node_is_accepted),
        CASE(test_wrong_answers_are_ignored),
        CASE(test_closed_ports_are_skipped),
        CASE(test_without_nodes_there_is_no_leader),
        CASE(test_the_client_retries_until_there_is_a_leader),
        CASE(test_a_dead_leader_is_waited_for_once),
        CASE(test_a_node_that_was_silent_once_is_not_asked_without_pauses),
        CASE(test_the_last_refusal_is_reported),
        CASE(test_a_leader_with_a_full_disk_refuses),
        CASE(test_two_nodes_that_name_each_other_as_leader_end_in_a_timeout),
        CASE(test_with_only_one_node_there_is_one_attempt),
        CASE(test_with_only_an_unknown_node_nothing_is_sent),
        CASE(test_a_large_command_is_not_sent),
        CASE(test_the_largest_command_and_the_next_seq),
        CASE(test_a_cut_off_leader_and_its_follower_cost_about_a_heartbeat),
        CASE(test_a_late_refusal_shows_that_the_command_has_not_run),
        CASE(test_a_dead_leader_and_its_follower_have_not_run_the_command),
        CASE(test_a_closed_port_is_noticed_without_time_left),
        CASE(test_a_new_leader_ends_a_pause),
        CASE(test_a_new_leader_ends_the_wait_for_a_silent_node),
        CASE(test_a_new_leader_gets_no_second_copy_if_nodes_cannot_detect_it),
        CASE(test_bad_endpoints_are_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
