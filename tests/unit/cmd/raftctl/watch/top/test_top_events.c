/* SPDX-License-Identifier: MIT
 *
 * The dashboard's list of events: which ones it shows, and its filter.
 */
#include "shm/refusals.h"
#include "top/source.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

static uint32_t count_shown(const char *filter)
{
    const struct top_event *events[TOP_FRAME_HEIGHT_MAX];
    top_eventlog_filter(&tf_model.log, filter);
    return top_eventlog_list(&tf_model.log, events, TOP_FRAME_HEIGHT_MAX);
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

/* The events of many writes displace neither notable nor routine ones. Events are in order of
 * arrival. */
static void test_flood(void **state)
{
    (void)state;
    tf_begin(3);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND}, 9, "kill n1");
    tf_trace(2, RAFT_TRACE_VOTE_GRANTED, 1, 8);
    for (int i = 0; i < 3 * TOP_EVENTS_PER_WRITE_KEPT; i++) {
        tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_SUBSTATE,
                                         .node = 2,
                                         .substate.state = RAFT_SUBSTATE_COMMITTED},
                 1, "committed");
    }
    assert_int_equal(count_shown(""), 1);
    assert_int_equal(count_shown("vote"), 1);

    const struct top_event *events[TOP_FRAME_HEIGHT_MAX];
    top_eventlog_filter(&tf_model.log, ".");
    uint32_t count = top_eventlog_list(&tf_model.log, events, TOP_FRAME_HEIGHT_MAX);
    assert_int_equal(count, TOP_FRAME_HEIGHT_MAX);
    for (uint32_t i = 1; i < count; i++) {
        assert_true(events[i]->order < events[i - 1]->order);
    }
}

static void time_out(raft_id id)
{
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                     .node = id,
                                     .trace.code = RAFT_TRACE_TIMEOUT},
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
                                     .role.from = RAFT_ROLE_CANDIDATE,
                                     .role.to = RAFT_ROLE_FOLLOWER},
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
                                     .trace.code = RAFT_TRACE_STEPPED_DOWN},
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
                                     .role.from = RAFT_ROLE_CANDIDATE,
                                     .role.to = RAFT_ROLE_LEADER},
             1, "candidate -> leader");
    step_down(1);
    step_down(2);
    step_down(2);
    assert_int_equal(count_shown(""), 2);
    assert_int_equal(count_shown("stepped"), 4);

    /* A killed leader comes back as a follower. */
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_ROLE,
                                     .node = 3,
                                     .role.to = RAFT_ROLE_LEADER},
             1, "");
    tf_kill(3);
    uint32_t before = count_shown("");
    step_down(3);
    assert_int_equal(count_shown(""), before);
}

static void refuse(raft_id voter, const char *text)
{
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                     .node = voter,
                                     .trace.code = RAFT_TRACE_VOTE_REFUSED},
             1, text);
}

static void test_refusals_are_shown_once_and_counted(void **state)
{
    (void)state;
    tf_begin(5);
    refuse(2, "behind");
    refuse(5, "behind");
    refuse(4, "alive");
    refuse(3, "behind");
    tf_expect(80, 24, "n2   behind (same for n3 n5)", true);

    refuse(4, "alive");
    refuse(2, "behind");
    tf_expect(80, 24, "n2   behind (same for n3 n5; 4 times)", true);
    tf_expect(80, 24, "n4   alive (2 times)", true);
    assert_int_equal(count_shown("behind"), 4);
    tf_expect(80, 24, "times)", false);

    time_out(1); /* After other news, a refusal is news again. */
    refuse(2, "behind");
    assert_int_equal(count_shown(""), 4);
}

static void test_filter_with_expressions(void **state)
{
    (void)state;
    tf_begin(5);
    refuse(2, "its log is behind (a)");
    refuse(4, "a leader is alive");
    time_out(1);
    time_out(1);
    assert_int_equal(count_shown("BEHIND|alive"), 2);
    assert_int_equal(count_shown("^n[12] "), 3);
    assert_int_equal(count_shown("behind (a)"), 1);
    assert_int_equal(count_shown("!behind|alive"), 1);
    assert_int_equal(count_shown("!"), 3);

    tf_type("/behind (");
    tf_expect(80, 24, "its log is behind", true);
    tf_expect(80, 24, "invalid regular expression", true);
    tf_type("b)");
    tf_expect(80, 24, "No event matches", true);
}

/* A result disappears from the prompt after some time; a failure stays in the list of events. */
static void test_result_disappears(void **state)
{
    (void)state;
    tf_begin(3);
    tf_update();
    top_model_ran(&tf_model, TF_NOW, "kill n9");
    top_model_result(&tf_model, TF_NOW, 4, false, "a notice\n", "kill: no node n9");
    top_model_tick(&tf_model, TF_NOW + 5 * TF_SECOND);
    assert_int_equal(tf_model.prompt.state, TOP_RUN_FAILED);
    top_model_tick(&tf_model, TF_NOW + (TOP_RESULT_SECONDS + 1) * TF_SECOND);
    assert_int_equal(tf_model.prompt.state, TOP_RUN_NONE);
    assert_int_equal(count_shown("no node n9 (exit 4)"), 1);
    top_model_ran(&tf_model, TF_NOW, "events -f");
    top_model_result(&tf_model, TF_NOW, 143, false, "cancelled with Esc", "");
    assert_int_equal(count_shown("events -f: cancelled with Esc (exit 143)"), 1);
    top_model_ran(&tf_model, TF_NOW, "kill n1");
    top_model_result(&tf_model, TF_NOW, 0, true, "killed n1  seq 12\n",
                     ""); /* there is an event for it */
    assert_int_equal(count_shown("killed n1"), 0);
}

static void test_each_kind_is_notable_or_routine_and_has_its_colour(void **state)
{
    enum { ROUTINE = -1 };
    static const struct {
        uint32_t type;
        uint32_t a, b;
        int style;
    } rows[] = {
        {RAFT_SHM_EVENT_ROLE, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, TOP_GREEN},
        {RAFT_SHM_EVENT_ROLE, RAFT_ROLE_LEADER, RAFT_ROLE_FOLLOWER, ROUTINE},
        {RAFT_SHM_EVENT_LEADER, 2, 0, ROUTINE},
        {RAFT_SHM_EVENT_PROCESS, RAFT_SHM_PROCESS_STARTING, 0, ROUTINE},
        {RAFT_SHM_EVENT_PROCESS, RAFT_SHM_PROCESS_STOPPING, 0, ROUTINE},
        {RAFT_SHM_EVENT_PROCESS, RAFT_SHM_PROCESS_PAUSED, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_PROCESS, RAFT_SHM_PROCESS_DOWN, 0, TOP_RED},
        {RAFT_SHM_EVENT_PROCESS, RAFT_SHM_PROCESS_BACKOFF, 0, TOP_RED},
        {RAFT_SHM_EVENT_FAULT, 3, 1, TOP_RED},
        {RAFT_SHM_EVENT_FAULT, 3, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_STORAGE, 1, 0, TOP_RED},
        {RAFT_SHM_EVENT_STORAGE, 0, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_COMMAND, 0, 0, TOP_CYAN},
        {RAFT_SHM_EVENT_PROGRAM, 0, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_VOTE_RECEIVED, 0, ROUTINE},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_TRUNCATED, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_TRANSFER_STARTED, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_TRANSFER_ABORTED, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_SPACE_GONE, 0, TOP_RED},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_SPACE_BACK, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_SNAPSHOT_TAKEN, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_SNAPSHOT_INSTALLED, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_REPAIRING, 0, TOP_RED},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_REPAIRED, 0, TOP_PLAIN},
        {RAFT_SHM_EVENT_TRACE, RAFT_TRACE_DISK_HANGS, 0, TOP_RED},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct top_event *shown = nullptr;
        top_eventlog_finish(&tf_model.log);
        top_eventlog_add(&tf_model.log,
                         &(struct raft_shm_event){
                             .type = rows[i].type, .node = 2, .numbers = {rows[i].a, rows[i].b}});
        (void)top_eventlog_list(&tf_model.log, &shown, 1);
        assert_int_equal(shown != nullptr ? shown->style : ROUTINE, rows[i].style);
    }
}

static void test_timeout_after_a_restart_is_shown(void **state)
{
    (void)state;
    tf_begin(3);
    time_out(1);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_ROLE,
                                     .node = 1,
                                     .role.to = RAFT_ROLE_CANDIDATE},
             1, "");
    time_out(1);
    assert_int_equal(count_shown(""), 1);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                     .node = 1,
                                     .process.state = RAFT_SHM_PROCESS_STARTING},
             1, "");
    time_out(1);
    time_out(2);
    assert_int_equal(count_shown(""), 3);
    assert_int_equal(count_shown("N2"), 1); /* The filter also looks at the node. */
}

/* The ring has been overwritten, and only its oldest event matches. */
static void test_filter_finds_each_event_once(void **state)
{
    (void)state;
    tf_begin(3);
    for (int i = 0; i < 2 * TOP_EVENTS_KEPT; i++) {
        top_eventlog_note(&tf_model.log, 1, TOP_PLAIN, false, i == TOP_EVENTS_KEPT ? "old" : "x");
    }
    top_eventlog_note(&tf_model.log, 1, TOP_PLAIN, true, "old");
    assert_int_equal(count_shown("old"), 2);
    assert_int_equal(count_shown("y"), TOP_FRAME_HEIGHT_MAX); /* "you" */
    tf_expect(80, 24, "raftctl events", true);                /* It has the dropped ones. */
}

static void test_lines_of_a_step_become_events(void **state)
{
    static const char *const steps[] = {"step", "held deliver n2.1", "held drop n2", "held copy 1"};
    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        tf_begin(3);
        top_results_take(
            &tf_model, TF_NOW,
            &(struct top_outcome){steps[i], true, .output = "n2 one\n  detail\nn2 two\n"});
        assert_int_equal(tf_model.mode, TOP_MODE_NODES);
        assert_true(count_shown("") == 2 && count_shown(".") == 3);
    }
    assert_false(top_model_is_step("steps") || top_model_is_step("held"));
}

static void test_result_opens_a_page_only_over_the_normal_screen(void **state)
{
    static const char table[] =
        "the first line of an answer that is long\nand the second line of the same answer\n";
    static const struct {
        struct top_outcome end;
        enum top_mode before, after;
    } rows[] = {
        {{"log", .output = table}, TOP_MODE_NODES, TOP_MODE_TEXT},
        {{"campaign n1", .output = table}, TOP_MODE_NODES, TOP_MODE_NODES},
        {{"continue", .output = table}, TOP_MODE_NODES, TOP_MODE_NODES},
        {{"break ls", .output = table}, TOP_MODE_NODES, TOP_MODE_TEXT},
        {{"log", .output = "a\nb\n"}, TOP_MODE_NODES, TOP_MODE_NODES},
        {{"kill n1; start n1", .output = table, .result.has_seq = true},
         TOP_MODE_NODES,
         TOP_MODE_NODES},
        {{"log", .output = "a\n \n"}, TOP_MODE_NODES, TOP_MODE_NODES},
        {{"log", .output = table, .exit_code = 1}, TOP_MODE_NODES, TOP_MODE_NODES},
        {{"log", .output = table}, TOP_MODE_PROMPT, TOP_MODE_PROMPT},
        /* The next y of a typed line must not force a command. */
        {{"kill n1", .output = "", .result.can_force = true}, TOP_MODE_PROMPT, TOP_MODE_PROMPT},
        {{"kill n1; thaw", .output = "", .result.can_force = true}, TOP_MODE_NODES, TOP_MODE_NODES},
    };
    (void)state;
    tf_begin(3);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct top_outcome end = rows[i].end;
        end.has_ended = true;
        tf_model.mode = rows[i].before;
        top_results_take(&tf_model, TF_NOW, &end);
        assert_int_equal(tf_model.mode, rows[i].after);
    }
    struct top_outcome put = {"put a b", .is_beside = true, .output = "x"};
    top_results_take(&tf_model, TF_NOW, &put);
    put.has_ended = put.was_killed = true;
    put.exit_code = 143;
    top_results_take(&tf_model, TF_NOW, &put);
    assert_string_equal(tf_model.waiting, "");
    assert_string_equal(tf_model.prompt.result, "cancelled with Esc (exit 143)");

    /* A write that has its own event gets a line too only if a freeze may have held it. */
    put = (struct top_outcome){"put a b",           true,          .is_beside = true,
                               .is_unfrozen = true, .output = "x", .result.has_seq = true};
    uint64_t lines = tf_model.log.order;
    top_results_take(&tf_model, TF_NOW, &put);
    assert_int_equal(tf_model.log.order, lines);
    put.is_unfrozen = false;
    top_results_take(&tf_model, TF_NOW, &put);
    assert_int_equal(tf_model.log.order, lines + 1);
}

static int finish(void **state)
{
    (void)state;
    top_frame_finish(&tf_frame);
    return 0;
}

static void test_long_event_is_wrapped_and_its_step_is_not_listed_twice(void **state)
{
    (void)state;
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_TRACE,
        .node = 4,
        .trace = {.code = RAFT_TRACE_VOTE_REFUSED, .peer = 1, .refusal = RAFT_VOTE_REASON_LOG}};
    raft_shm_set_vote_facts(
        &event, &(struct raft_vote_facts){.term = 3, .candidate_log = {5, 1}, .voter_log = {7, 2}});
    tf_begin(5);
    top_eventlog_add(&tf_model.log, &event);
    tf_update();
    tf_expect(80, 24, "its own at entry 7 of term 2", true);

    const struct top_event *events[2];
    top_model_ran(&tf_model, TF_NOW, "step");
    top_model_result(&tf_model, TF_NOW, 0, false,
                     "n4 refuses to vote for n1: n1's log ends at entry 5 of term 1, its own at "
                     "entry 7 of term 2\n  term 2 -> 3\n",
                     "");
    assert_int_equal(top_eventlog_list(&tf_model.log, events, 2), 1);
}

static void test_filter_knows_the_words_of_the_events_command(void **state)
{
    (void)state;
    const struct top_event *events[2];
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_TRACE,
        .node = 4,
        .trace = {.code = RAFT_TRACE_VOTE_REFUSED, .peer = 1, .refusal = RAFT_VOTE_REASON_TERM}};
    raft_shm_set_vote_facts(&event, &(struct raft_vote_facts){.term = 3});
    tf_begin(5);
    top_eventlog_add(&tf_model.log, &event);

    static const struct {
        const char *filter;
        uint32_t count;
    } cases[] = {{"refused", 1}, {"refuses", 1},  {"!refused", 0},
                 {"granted", 0}, {"!refuses", 0}, {"!granted", 1}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        top_eventlog_filter(&tf_model.log, cases[i].filter);
        assert_int_equal(top_eventlog_list(&tf_model.log, events, 2), cases[i].count);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_filter),
        cmocka_unit_test(test_filter_knows_the_words_of_the_events_command),
        cmocka_unit_test(test_flood),
        cmocka_unit_test(test_repeated_timeouts),
        cmocka_unit_test(test_step_down),
        cmocka_unit_test(test_refusals_are_shown_once_and_counted),
        cmocka_unit_test(test_filter_with_expressions),
        cmocka_unit_test(test_result_disappears),
        cmocka_unit_test(test_each_kind_is_notable_or_routine_and_has_its_colour),
        cmocka_unit_test(test_timeout_after_a_restart_is_shown),
        cmocka_unit_test(test_filter_finds_each_event_once),
        cmocka_unit_test(test_lines_of_a_step_become_events),
        cmocka_unit_test(test_result_opens_a_page_only_over_the_normal_screen),
        cmocka_unit_test(test_long_event_is_wrapped_and_its_step_is_not_listed_twice),
    };
    return cmocka_run_group_tests(tests, nullptr, finish);
}
