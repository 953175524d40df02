/* SPDX-License-Identifier: MIT
 *
 * Keys that stop the time of the cluster, and those of the list of held messages.
 */
#include "top/session.h"
#include "top/source.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

/* f stops and continues time; tags limit it to nodes. */
static void test_time(void **state)
{
    (void)state;
    tf_begin(5);
    tf_update();
    expect_run('f', "freeze");
    expect_run('.', "step --change");
    expect_run('g', "continue");
    expect_nothing(TOP_KEY_TAB); /* no message waits */
    assert_int_equal(tf_model.mode, TOP_MODE_NODES);
    assert_non_null(strstr(tf_model.notice, "press f to freeze it"));
    expect_nothing('b');
    expect_run(TOP_KEY_ENTER, "break add before-process --node n3");
    tf_model.view.frozen = true;
    expect_run('f', "thaw");
    tf_model.view.frozen = false;
    expect_nothing('2');
    expect_nothing(' ');
    expect_run('f', "freeze n2");
    tf_node(2)->frozen = true;
    expect_run('f', "thaw n2");
    expect_run('.', "step --change n2");
    tf_model.view.frozen = true;
    expect_run('f', "thaw");
    tf_model.view.frozen = false;
    expect_nothing(TOP_KEY_ESCAPE);
    expect_nothing('2');
    expect_run('f', "freeze");
}

/* The line above the keys begins with this text. */
static void check_prompt(const char *text)
{
    top_view_draw(&tf_model, &tf_frame, 80, 24);
    for (int x = 0; text[x] != '\0'; x++) {
        assert_int_equal(top_frame_at(&tf_frame, x, 22)->rune, text[x]);
    }
}

/* In a frozen cluster a write waits beside the keys. Its answer replaces no running command. */
static void test_write(void **state)
{
    (void)state;
    const struct top_event *events[1];
    struct top_outcome write = {.command = "put a b", .is_beside = true};
    tf_begin(3);
    tf_freeze();
    tf_update();
    tf_model.simulated = true;
    expect_run('w', "put top-key1 value48213");
    expect_run('.', "step");
    tf_model.simulated = false;
    expect_run('w', "put top-key2 value48213 --timeout 1h");
    top_results_take(&tf_model, TF_NOW, &write);
    expect_run('.', "step --change");
    check_prompt(":put a b  waiting for a response (Esc cancels it)");
    assert_int_equal(tf_press(TOP_KEY_ESCAPE).want, TOP_WANT_CANCEL);
    top_results_take(&tf_model, TF_NOW, &(struct top_outcome){.command = "continue"});
    write.has_ended = true;
    write.result.has_seq = true;
    write.output = "ok  n1 index 5\n";
    top_results_take(&tf_model, TF_NOW, &write);
    assert_int_equal(tf_model.mode, TOP_MODE_NODES);
    assert_int_equal(tf_model.prompt.state, TOP_RUN_RUNNING);
    check_prompt(":continue  running (Esc cancels it)");
    top_eventlog_filter(&tf_model.log, "put a b: ok  n1 index 5");
    assert_int_equal(top_eventlog_list(&tf_model.log, events, 1), 1);
    top_results_take(&tf_model, TF_NOW,
                     &(struct top_outcome){.command = "continue", .has_ended = true, .output = ""});
    check_prompt(":continue  ok");
}

/* In the list of held messages, keys act on the selected one. */
static void test_held(void **state)
{
    (void)state;
    tf_begin(3);
    tf_freeze();
    tf_update();
    expect_nothing(TOP_KEY_TAB);
    assert_int_equal(tf_model.mode, TOP_MODE_HELD);
    expect_run(TOP_KEY_ENTER, "held deliver n1.7");
    expect_nothing('j');
    expect_nothing('j');
    expect_run('x', "held drop n2.8");
    expect_run('r', "held copy n2.8");
    expect_run('.', "step --change");
    assert_int_equal(tf_model.mode, TOP_MODE_HELD);
    expect_nothing('X'); /* needs a node */
    assert_non_null(strstr(tf_model.notice, "no effect on a message"));
    expect_nothing('b');
    expect_run(TOP_KEY_ENTER, "break add before-process --node n2 --type append --peer n3");
    assert_int_equal(tf_model.mode, TOP_MODE_NODES);
    expect_nothing(TOP_KEY_TAB);
    tf_model.readonly = true;
    expect_nothing('x');
    assert_int_equal(tf_model.prompt.state, TOP_RUN_FAILED);
    expect_nothing(TOP_KEY_ESCAPE);
    assert_int_equal(tf_model.mode, TOP_MODE_NODES);
}

/* The same message stays selected while others come and go. */
static void test_held_selection(void **state)
{
    (void)state;
    tf_begin(3);
    tf_freeze();
    tf_update();
    struct top_details *details = &tf_model.details;
    expect_nothing(TOP_KEY_TAB);
    expect_nothing('j');
    details->held[0] = details->held[1];
    details->held_count = 1;
    tf_update();
    assert_int_equal(top_model_held(&tf_model)->node, 2);
    details->held_count = 0;
    tf_update();
    assert_null(top_model_held(&tf_model));
    expect_nothing('x');
    expect_nothing('x'); /* It must not stop a node. */
    expect_run('.', "step --change");
    expect_nothing('j');
    assert_int_equal(tf_model.mode, TOP_MODE_NODES);

    /* After a thaw no message can wait, so any normal key goes back to the nodes. */
    tf_begin(5);
    tf_model.mode = TOP_MODE_HELD;
    expect_run('f', "freeze");
    assert_int_equal(tf_model.mode, TOP_MODE_NODES);
}

/* A finished write is no message, but it waits too. */
static void test_other_inputs_are_counted(void **state)
{
    (void)state;
    tf_begin(3);
    tf_freeze();
    tf_model.details.held_count = 0;
    tf_model.details.held_others = 1;
    tf_update();
    expect_nothing(TOP_KEY_TAB);
    assert_string_equal(tf_model.notice,
                        "only writes or requests are held; press . to process one");
    char *text = tf_draw(100, 30);
    assert_non_null(strstr(text, "0 held messages and 1 other input"));
    free(text);

    tf_model.details.held_count = 1;
    tf_model.details.held_more = tf_model.details.held_others = 0;
    text = tf_draw(100, 30);
    assert_non_null(strstr(text, " 1 held message "));
    free(text);
}

/* The prompt has one line, which must name the input and not only what was passed over. */
static void test_result_of_a_step(void **state)
{
    (void)state;
    tf_begin(3);
    top_model_ran(&tf_model, TF_NOW, "step --change");
    top_model_result(&tf_model, TF_NOW, 0, false, "time passed\nn4 ran a timer\n  term 1 -> 2\n",
                     "");
    assert_string_equal(tf_model.prompt.result, "n4 ran a timer (time passed)");

    /* The command gives way to the reason at the end of a long sentence. */
    const char *refusal = "n3 refuses n1's pre-vote for term 3: it heard from its leader 35 ms ago";
    tf_update();
    top_model_ran(&tf_model, TF_NOW, "step --change");
    top_model_result(&tf_model, TF_NOW, 0, false, refusal, "");
    char *text = tf_draw(80, 24);
    assert_non_null(strstr(text, refusal));
    free(text);
}

/* The list of messages ends with the freeze, wherever the thaw comes from. */
static void test_first_key_after_a_thaw(void **state)
{
    (void)state;
    for (int by_key = 0; by_key < 2; by_key++) {
        tf_begin(3);
        tf_freeze();
        tf_kill(3);
        tf_update();
        expect_nothing(TOP_KEY_TAB);

        if (by_key) {
            expect_run('f', "thaw");
        } else {
            tf_model.view.frozen = tf_node(1)->frozen = tf_node(2)->frozen = tf_node(3)->frozen =
                false;
            tf_update();
        }
        expect_run('s', "start n3");
    }
}

static void click(int x, int y)
{
    free(tf_draw(80, 24));
    assert_int_equal(top_pointer_press(&tf_model, &tf_frame, &(struct top_mouse){0, x, y}), 0);
}

/* A click selects a node or a held message; the wheel moves the selection. */
static void test_mouse(void **state)
{
    (void)state;
    struct top_layout layout;
    tf_begin(5);
    tf_freeze();
    tf_update();
    top_layout_make(&tf_model, 80, 24, &layout);
    click(10, layout.boxes[TOP_PANE_NODES].y + 2);
    assert_int_equal(tf_model.selected, 2);
    click(10, layout.boxes[TOP_PANE_MESSAGES].y + 2);
    assert_int_equal(tf_model.mode, TOP_MODE_HELD);
    assert_int_equal(top_model_held(&tf_model)->node, 2);
    click(10, 22); /* nothing is there */
    assert_int_equal(tf_model.mode, TOP_MODE_HELD);
    assert_int_equal(top_pointer_press(&tf_model, &tf_frame, &(struct top_mouse){65, 0, 0}),
                     TOP_KEY_DOWN);
}

/* The marked text: a row, a message or a page. */
static void test_copy(void **state)
{
    (void)state;
    char text[4096];
    tf_begin(3);
    tf_freeze();
    tf_update();
    free(tf_draw(80, 24));
    top_view_copy(&tf_model, &tf_frame, text, sizeof text);
    assert_ptr_equal(strstr(text, "n3   leader"), text);
    assert_null(strchr(text, '\n'));
    expect_nothing(TOP_KEY_TAB);
    top_view_copy(&tf_model, &tf_frame, text, sizeof text);
    assert_ptr_equal(strstr(text, "n1.7 append from n3"), text);
    top_model_show(&tf_model, "text", "a\nb\n", 4);
    assert_int_equal(tf_press('y').want, TOP_WANT_COPY);
    top_view_copy(&tf_model, &tf_frame, text, sizeof text);
    assert_string_equal(text, "a\nb\n");
    top_frame_finish(&tf_frame);
}

/* The term rises by `elections` while the line runs. */
static void run_line(struct top_session *session, const char *line, int code, raft_term elections)
{
    top_session_add(session, &(struct top_outcome){.command = line}, &tf_model);
    tf_model.view.term += elections;
    top_session_add(session, &(struct top_outcome){line, true, .exit_code = code}, &tf_model);
}

/* Lines of the dashboard become lines of a script. */
static void test_session(void **state)
{
    (void)state;
    static struct top_session session;
    tf_begin(3);
    tf_model.view.leader = 3;
    run_line(&session, "put n3 1; kill n3,n30", 0, 1);
    tf_model.view.leader = 1;
    run_line(&session, "start n3; get n3 --at n3", 0, 0);
    run_line(&session, "partition cut n1-n3", 0, 0);
    assert_string_equal(session.text,
                        "wait leader\nlet leader1 = status leader -o id\nput n3 1\n"
                        "kill $leader1,n30\nwait new-leader\nstart $leader1\n"
                        "get n3 --at $leader1\nwait leader\nlet leader2 = status leader -o id\n"
                        "partition cut $leader2-$leader1\n");
    memset(&session, 0, sizeof session);
    run_line(&session, "kill n2", 0, 0);
    run_line(&session, "kill n3; start n3", 0, 1); /* The election needs n3. */
    run_line(&session, "wait stable", 130, 0);     /* ended by Esc */
    run_line(&session, "put 'a; b' $x#", 0, 0);
    run_line(&session, "get none", 1, 0);
    run_line(&session, "get 'a; b'", 1, 0);
    run_line(&session, "get a;b", 1, 0);
    run_line(&session, "put a 1; get b", 1, 0);
    assert_string_equal(session.text,
                        "kill n2\nkill n3\nstart n3\nwait leader\nput 'a; b' \\$x\\#\n"
                        "! get none\n! get 'a; b'\n! get a;b\nput a 1\n! get b\n");
    session.text[0] = '\0';
    struct top_outcome end = {"freeze; ; get b; thaw", true, .exit_code = 1, .steps_skipped = 1};
    top_session_add(&session, &end, &tf_model);
    end.exit_code = 143; /* ended by Esc */
    top_session_add(&session, &end, &tf_model);
    /* A write begins while a line runs in which the term has risen. */
    tf_model.view.term++;
    top_session_add(&session, &(struct top_outcome){"put a b", .is_beside = true}, &tf_model);
    assert_string_equal(session.text, "freeze\n! get b\nfreeze\n");
    memset(&session, 0, sizeof session);
    run_line(&session, "\t;a", 1, 0); /* A semicolon ends a step only before a blank. */
    assert_string_equal(session.text, "! ;a\n");
    for (int i = 0; i < 40000; i++) {
        run_line(&session, "freeze", 0, 0);
    }
    assert_true(session.is_full && strlen(session.text) + 1 < sizeof session.text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_time),
        cmocka_unit_test(test_write),
        cmocka_unit_test(test_held),
        cmocka_unit_test(test_held_selection),
        cmocka_unit_test(test_other_inputs_are_counted),
        cmocka_unit_test(test_result_of_a_step),
        cmocka_unit_test(test_first_key_after_a_thaw),
        cmocka_unit_test(test_mouse),
        cmocka_unit_test(test_copy),
        cmocka_unit_test(test_session),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
