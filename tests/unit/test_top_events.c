/* SPDX-License-Identifier: MIT
 *
 * The dashboard's list of events: which ones it shows, and its filter.
 */
#include "unit/top_fixture.h"

static uint32_t count_shown(const char *filter)
{
    const struct top_event *events[TOP_FRAME_HEIGHT_MAX];
    return top_eventlog_list(&tf_model.log, filter, events, TOP_FRAME_HEIGHT_MAX);
}

/* A filter shows routine events too; Esc clears it. */
static void test_filter(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_trouble();
    tf_update();
    uint32_t all = count_shown("");
    assert_true(all > 8);
    expect_nothing('/');
    tf_type("PRE-vote");
    assert_string_equal(tf_model.filter, "PRE-vote");
    assert_int_equal(count_shown(tf_model.filter), 1);
    expect_nothing(TOP_KEY_ENTER);
    assert_string_equal(tf_model.filter, "PRE-vote");
    expect_nothing('/');
    expect_nothing(TOP_KEY_ESCAPE);
    assert_string_equal(tf_model.filter, "");
    assert_true(count_shown(".") > all);
    assert_int_equal(count_shown("no such words"), 0);
}

/* Many routine events do not displace notable ones. Events are in order of arrival. */
static void test_flood(void **state)
{
    (void)state;
    tf_begin(3);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND}, 9, "kill n1");
    for (int i = 0; i < 3 * TOP_EVENTS_KEPT; i++) {
        tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_SUBSTATE,
                                         .node = 2,
                                         .a = RAFT_SUBSTATE_COMMITTED},
                 1, "committed");
    }
    assert_int_equal(count_shown(""), 1);
    const struct top_event *events[TOP_FRAME_HEIGHT_MAX];
    uint32_t count = top_eventlog_list(&tf_model.log, ".", events, TOP_FRAME_HEIGHT_MAX);
    assert_int_equal(count, TOP_FRAME_HEIGHT_MAX);
    for (uint32_t i = 1; i < count; i++) {
        assert_true(events[i]->order < events[i - 1]->order);
    }
}

static void time_out(raft_id id)
{
    tf_event(
        (struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE, .node = id, .a = RAFT_TRACE_TIMEOUT},
        1, "election timeout");
}

/* Repeated timeouts of a cut-off candidate are shown once. */
static void test_repeated_timeouts(void **state)
{
    (void)state;
    tf_begin(3);
    time_out(1);
    time_out(1);
    time_out(2);
    time_out(1);
    assert_int_equal(count_shown(""), 2);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_ROLE,
                                     .node = 1,
                                     .a = RAFT_ROLE_CANDIDATE,
                                     .b = RAFT_ROLE_FOLLOWER},
             1, "candidate -> follower");
    time_out(1);
    time_out(2);
    assert_int_equal(count_shown(""), 3);
    assert_int_equal(count_shown("."), 7);
}

static void step_down(raft_id id)
{
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                     .node = id,
                                     .a = RAFT_TRACE_STEPPED_DOWN},
             1, "stepped down: no quorum heard");
}

/* The step down of a leader is notable, that of a candidate is routine. */
static void test_step_down(void **state)
{
    (void)state;
    tf_begin(3);
    step_down(2);
    assert_int_equal(count_shown(""), 0);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_ROLE,
                                     .node = 2,
                                     .a = RAFT_ROLE_CANDIDATE,
                                     .b = RAFT_ROLE_LEADER},
             1, "candidate -> leader");
    step_down(1);
    step_down(2);
    step_down(2);
    assert_int_equal(count_shown(""), 2);
    assert_int_equal(count_shown("stepped"), 4);
}

/* A result disappears from the prompt after some time; a failure stays in the list of events. */
static void test_result_disappears(void **state)
{
    (void)state;
    tf_begin(3);
    tf_update();
    top_model_ran(&tf_model, TF_NOW, "kill n9");
    top_model_result(&tf_model, TF_NOW, 4, false, "raftctl: kill: no node n9\n");
    top_model_tick(&tf_model, TF_NOW + 5 * TF_SECOND);
    assert_int_equal(tf_model.prompt.state, TOP_RUN_FAILED);
    top_model_tick(&tf_model, TF_NOW + (TOP_RESULT_SECONDS + 1) * TF_SECOND);
    assert_int_equal(tf_model.prompt.state, TOP_RUN_NONE);
    assert_int_equal(count_shown("no node n9 (exit 4)"), 1);
    top_model_ran(&tf_model, TF_NOW, "events -f");
    top_model_result(&tf_model, TF_NOW, 143, false, "ended by Esc");
    assert_int_equal(count_shown("events -f: ended by Esc (exit 143)"), 1);
    top_model_ran(&tf_model, TF_NOW, "kill n1");
    top_model_result(&tf_model, TF_NOW, 0, true,
                     "killed n1  seq 12\n"); /* there is an event for it */
    assert_int_equal(count_shown("killed n1"), 0);
}

static int finish(void **state)
{
    (void)state;
    top_frame_finish(&tf_frame);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_filter),
        cmocka_unit_test(test_flood),
        cmocka_unit_test(test_repeated_timeouts),
        cmocka_unit_test(test_step_down),
        cmocka_unit_test(test_result_disappears),
    };
    return cmocka_run_group_tests(tests, NULL, finish);
}
