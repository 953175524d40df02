/* SPDX-License-Identifier: MIT
 *
 * The actions of breakpoints on messages, and how often a breakpoint acts.
 */
#include "unit/library/gate/gate_fixture.h"

/* How a vote request of n2 ends if this breakpoint acts on it. */
static unsigned count_replies(struct fixture *f, const char *point, const char *action)
{
    const char *type = strcmp(point, "before-send") == 0 ? "vote_reply" : "vote";
    add_break(f, point, type, nullptr, action);
    receive_vote(f, 2, 4);
    complete(f);
    return f->sent_count;
}

static void a_dropped_message_is_lost(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(count_replies(f, "before-process", "drop"), 0);
    assert_int_equal(status_of(f).core.term, 0);
    assert_false(raft_gate_is_closed(f->gate));
    assert_int_equal(f->hits_count, 1);
    assert_int_equal(count_replies(f, "before-send", "drop"), 0);
}

static void a_dropped_reply_is_lost_after_its_write(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(count_replies(f, "before-send", "drop"), 0);
    assert_int_equal(status_of(f).core.vote, 2);
}

static void a_duplicated_message_is_sent_twice(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(count_replies(f, "before-send", "duplicate"), 2);
    assert_string_equal(f->sent[0], f->sent[1]);
}

static void a_duplicated_message_is_processed_twice(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(count_replies(f, "before-process", "duplicate"), 2);
    assert_string_equal(f->sent[0], f->sent[1]);
    assert_int_equal(f->hits_count, 1);
}

static void a_delayed_message_arrives_at_its_time(void **state)
{
    struct fixture *f = *state;
    add_break(f, "before-process", "vote", "term<4", "delay=20ms");
    f->now = 1000;
    receive_vote(f, 2, 4);
    f->now = 2000;
    receive_vote(f, 3, 5);
    assert_int_equal(status_of(f).core.term, 0);
    f->now = 20999;
    assert_int_equal(raft_gate_run(f->gate), 21000);
    assert_int_equal(status_of(f).core.term, 0);
    f->now = 21000;
    raft_gate_close(f->gate);
    assert_int_equal(raft_gate_run(f->gate), UINT64_MAX);
    assert_int_equal(status_of(f).core.term, 0);
    raft_gate_open(f->gate);
    assert_int_equal(status_of(f).core.term, 0); /* The host calls run next. */
    assert_int_equal(raft_gate_run(f->gate), 22000);
    assert_int_equal(status_of(f).core.term, 4);
    f->now = 22000;
    assert_int_equal(raft_gate_run(f->gate), UINT64_MAX);
    assert_int_equal(status_of(f).core.term, 5);
}

static void a_held_message_waits_until_it_is_passed_by_hand(void **state)
{
    struct fixture *f = *state;
    struct raft_gate_message held;
    add_break(f, "before-send", nullptr, nullptr,
              "delay=20ms"); /* Its end does not end the hold. */
    assert_int_equal(count_replies(f, "before-send", "hold"), 0);
    f->now += 20000;
    assert_int_equal(raft_gate_run(f->gate), UINT64_MAX);
    assert_int_equal(next_of(f, RAFT_GATE_OUTGOING), 0);
    raft_gate_close(f->gate);
    raft_gate_open(f->gate);
    assert_int_equal(raft_gate_list(f->gate, &held, 1), 1);
    assert_true(held.is_kept && held.is_outgoing);
    assert_int_equal(f->sent_count, 0);
    receive_vote(f, 3, 5); /* Later messages do not wait for it. */
    raft_breaks_remove(&f->breaks, 0);
    complete(f);
    assert_string_equal(f->sent[0], "vote_reply to n3: term 5, granted");
    assert_true(raft_gate_pass(f->gate, held.id, RAFT_GATE_DELIVER));
    assert_string_equal(f->sent[1], "vote_reply to n2: term 4, granted");
}

static void a_mark_changes_nothing(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(count_replies(f, "before-process", "mark"), 1);
    assert_int_equal(f->hits_count, 1);
    assert_int_equal(f->hits[0].action, RAFT_BREAK_MARK);
    assert_false(raft_gate_is_closed(f->gate));
}

static void nothing_leaves_a_node_that_is_killed(void **state)
{
    struct fixture *f = *state;
    add_break(f, "role=leader", nullptr, nullptr, "kill");
    lead(f, 1);
    assert_int_equal(f->sent_count, 2); /* the requests for votes */
    assert_int_equal(f->hits[0].action, RAFT_BREAK_KILL);
}

static void all_breakpoints_that_match_act(void **state)
{
    struct fixture *f = *state;
    add_break(f, "before-process", "vote", nullptr, "mark");
    add_break(f, "before-process", nullptr, nullptr, "freeze");
    assert_int_equal(count_replies(f, "before-process", "duplicate"), 0);
    assert_int_equal(f->hits_count, 3);
    assert_true(raft_gate_is_closed(f->gate));
    raft_gate_open(f->gate);
    complete(f);
    assert_int_equal(f->sent_count, 2);
    assert_int_equal(f->hits_count, 3);
}

static void skip_and_count_limit_the_hits(void **state)
{
    struct fixture *f = *state;
    uint64_t id = add_break(f, "before-process", "vote", nullptr, "drop");
    assert_int_equal(f->breaks.list[0].id, id);
    f->breaks.list[0].skip = 2;
    f->breaks.list[0].count = 3;
    for (raft_term term = 2; term <= 9; term++) {
        receive_vote(f, 2, term);
        complete(f);
    }
    assert_int_equal(f->hits_count, 3);
    assert_int_equal(f->sent_count, 5);
    assert_string_equal(f->sent[1], "vote_reply to n2: term 3, granted");
    assert_string_equal(f->sent[2], "vote_reply to n2: term 7, granted");
}

static void the_host_may_change_a_message(void **state)
{
    struct fixture *f = *state;
    f->new_term = 9;
    assert_int_equal(count_replies(f, "before-process", "mark"), 1);
    assert_string_equal(f->sent[0], "vote_reply to n2: term 9, granted");
}

static void the_host_may_refuse_a_message(void **state)
{
    struct fixture *f = *state;
    f->vetoes = true;
    assert_int_equal(count_replies(f, "before-process", "freeze"), 0);
    assert_true(raft_gate_is_closed(f->gate));
    raft_gate_open(f->gate);
    assert_int_equal(status_of(f).core.term, 0);
}

static unsigned requests_given;

static void take_request(struct raft_gate_input *input)
{
    (void)input;
    requests_given++;
}

static void a_client_over_http_is_stopped_but_never_dropped(void **state)
{
    static const struct raft_gate_input_ops ops = {.deliver = take_request, .drop = take_request};
    struct raft_gate_input request = {.ops = &ops, .kind = RAFT_GATE_REQUEST, .has_point = true};
    struct fixture *f = *state;
    add_break(f, "before-process", "request", nullptr, "drop");
    assert_true(raft_gate_give(f->gate, &request));
    assert_int_equal(f->hits_count, 0);
    add_break(f, "before-process", "request", nullptr, "freeze");
    assert_false(raft_gate_give(f->gate, &request));
    assert_string_equal(f->hits[0].text, "n1 processes a request of a client");
    assert_int_equal(requests_given, 1);
    raft_gate_open(f->gate);
    assert_int_equal(requests_given, 2);
    assert_int_equal(f->hits_count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_dropped_message_is_lost, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_dropped_reply_is_lost_after_its_write, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_duplicated_message_is_sent_twice, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_duplicated_message_is_processed_twice, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_delayed_message_arrives_at_its_time, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_held_message_waits_until_it_is_passed_by_hand, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_mark_changes_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(nothing_leaves_a_node_that_is_killed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(all_breakpoints_that_match_act, set_up, tear_down),
        cmocka_unit_test_setup_teardown(skip_and_count_limit_the_hits, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_host_may_change_a_message, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_host_may_refuse_a_message, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_client_over_http_is_stopped_but_never_dropped, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
