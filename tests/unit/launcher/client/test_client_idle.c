/* SPDX-License-Identifier: MIT
 *
 * A client that was idle: the cluster may have removed its session, and would refuse a command that
 * names an old index.
 */
#include "unit/launcher/client/client_fixture.h"

static void call_leader(struct fixture *fixture)
{
    raft_client_call(fixture->client, (struct raft_span){"c", 1}, 0, 0, 60000, &fixture->answer);
    assert_int_equal(fixture->answer.outcome, RAFT_CLIENT_OK);
}

static void test_the_next_command_contains_the_newest_index(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_OK, .leader = 1});
    start(fixture);
    for (int i = 0; i < 2; i++) {
        call_leader(fixture);
        assert_int_equal(fixture->nodes[0].seen.known, i == 0 ? 30 : 41);
        standing_ms = 500;
    }
    stop_client(fixture);
    assert_int_equal(fixture->nodes[0].greeted, 1); /* only for the list of nodes */
}

static void test_after_an_idle_time_the_index_is_requested_first(void **state)
{
    struct fixture *fixture = *state;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_OK, .leader = 1});
    start(fixture);
    call_leader(fixture);
    standing_ms = 501; /* Other clients can fill the sessions between two writes of `load -r 1`. */
    call_leader(fixture);
    stop_client(fixture);
    assert_int_equal(fixture->nodes[0].greeted, 1);
    assert_int_equal(fixture->nodes[0].asked, 2);
    assert_int_equal(fixture->nodes[0].seen.known, 1001);
    assert_int_equal(fixture->nodes[0].seen.seq, 101);
}

/* After a restore, the log can end before the index that the client knows. */
static void test_an_index_beyond_the_log_is_replaced(void **state)
{
    struct fixture *fixture = *state;
    fixture->known = 5000;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_OK, .leader = 1});
    start(fixture);
    standing_ms = 501;
    call_leader(fixture);
    stop_client(fixture);
    assert_int_equal(fixture->nodes[0].seen.known, 1001);
}

static void test_a_write_lowers_an_index_beyond_the_log(void **state)
{
    struct fixture *fixture = *state;
    fixture->known = 5000;
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_OK, .leader = 1});
    start(fixture);
    call_leader(fixture);
    call_leader(fixture);
    stop_client(fixture);
    assert_int_equal(fixture->nodes[0].seen.known, 41);
}

/* What a node answers from its own state does not tell how new it is. */
static void test_a_stale_read_is_no_sign_of_a_new_index(void **state)
{
    struct fixture *fixture = *state;
    const struct raft_client_target first = {.only = 1, .timeout_ms = 60000};
    set_script(fixture, 1, (struct step){.status = RAFT_REPLY_OK, .leader = 1});
    start(fixture);
    standing = 1010;
    raft_client_read(fixture->client, (struct raft_span){"g", 1}, RAFT_READ_LOCAL, &first,
                     &fixture->answer);
    call_leader(fixture);
    stop_client(fixture);
    assert_int_equal(fixture->nodes[0].seen.known, 1001);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_the_next_command_contains_the_newest_index),
        CASE(test_after_an_idle_time_the_index_is_requested_first),
        CASE(test_an_index_beyond_the_log_is_replaced),
        CASE(test_a_write_lowers_an_index_beyond_the_log),
        CASE(test_a_stale_read_is_no_sign_of_a_new_index),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
