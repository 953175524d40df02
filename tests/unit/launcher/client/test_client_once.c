/* SPDX-License-Identifier: MIT
 *
 * How often the client sends a command, and to which node.
 */
#include "unit/launcher/client/client_fixture.h"

static void an_unknown_write_is_not_repeated_without_sessions(void **state)
{
    struct fixture *fixture = *state;
    fixture->is_once = true;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_UNKNOWN});
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_OK, .leader = 2});
    call_once(fixture, 0, 0, 60000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_UNKNOWN);
    assert_string_equal(fixture->answer.said, "put a b"); /* The node repeats the command. */
    assert_int_equal(count_asked(fixture), 1);
}

static void an_unanswered_write_is_not_repeated_without_sessions(void **state)
{
    struct fixture *fixture = *state;
    fixture->is_once = true;
    set_script(fixture, 1, (struct step){.status = SILENT});
    call_once(fixture, 0, 0, 400);
    assert_int_equal(count_asked(fixture), 1);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_UNKNOWN);
}

static void a_refused_write_and_any_read_are_repeated_without_sessions(void **state)
{
    struct fixture *fixture = *state;
    const struct raft_client_target second = {.hint = 2, .timeout_ms = 60000};
    fixture->is_once = true;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 3});
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_UNKNOWN});
    set_script(fixture, 3, (struct step){.status = RAFT_REPLY_OK, .leader = 3});
    start(fixture);
    raft_client_call(fixture->client, (struct raft_span){"c", 1}, 0, 0, 60000, &fixture->answer);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    raft_client_read(fixture->client, (struct raft_span){"g", 1}, RAFT_READ_INDEX, &second,
                     &fixture->answer);
    stop_client(fixture);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_int_equal(fixture->nodes[2].asked, 2);
    assert_int_equal(fixture->nodes[2].seen.seq, 101);
}

static bool is_second(const void *context, raft_id id)
{
    (void)context;
    return id == 2;
}

static void a_write_without_sessions_skips_a_dead_leader(void **state)
{
    struct fixture *fixture = *state;
    fixture->is_once = true;
    fixture->is_down = is_second;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 2});
    set_script(fixture, 2, (struct step){.status = SILENT});
    set_script(fixture, 3, (struct step){.status = RAFT_REPLY_OK, .leader = 3});
    call_once(fixture, 0, 0, 60000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
    assert_int_equal(fixture->nodes[1].asked, 0);
}

static void the_next_command_goes_to_the_last_leader(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_NOT_LEADER, .leader = 3});
    set_script(fixture, 3, (struct step){.status = RAFT_REPLY_OK, .leader = 3});
    start(fixture);
    for (int i = 0; i < 2; i++) {
        raft_client_call(fixture->client, (struct raft_span){"c", 1}, 0, 0, 60000,
                         &fixture->answer);
    }
    stop_client(fixture);
    assert_int_equal(fixture->nodes[0].asked, 1);
    assert_int_equal(fixture->nodes[2].asked, 2);
    assert_string_equal(fixture->answer.said, ""); /* The refusal was for the first command. */
}

static void a_command_that_a_node_finds_too_large_is_not_repeated(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_TOO_LARGE});
    set_script(fixture, 2, (struct step){.status = RAFT_REPLY_OK, .leader = 2});
    call_once(fixture, 0, 0, 60000);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_REFUSED);
    assert_int_equal(fixture->answer.status, RAFT_REPLY_TOO_LARGE);
}

static void a_pause_follows_when_the_only_node_closes_the_connection(void **state)
{
    struct fixture *fixture = *state;
    fixture->transport = RAFT_TRANSPORT_TCP;
    close(fixture->nodes[0].fd);
    bind_node(fixture, 0);
    call_once(fixture, 0, 1, 500);
    assert_in_range(count_asked(fixture), 1, 50);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_unknown_write_is_not_repeated_without_sessions, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_unanswered_write_is_not_repeated_without_sessions, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_refused_write_and_any_read_are_repeated_without_sessions,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_write_without_sessions_skips_a_dead_leader, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_next_command_goes_to_the_last_leader, setup, teardown),
        cmocka_unit_test_setup_teardown(a_command_that_a_node_finds_too_large_is_not_repeated,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_pause_follows_when_the_only_node_closes_the_connection,
                                        setup, teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
