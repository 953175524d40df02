/* SPDX-License-Identifier: MIT
 *
 * What the dashboard keeps between keys, what it says about a node, and the script that it saves.
 */
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include "top/actions.h"
#include "top/edit.h"
#include "top/session.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"
#include "unit/files_fixture.h"

static int set_up(void **state)
{
    (void)state;
    tf_begin(5);
    tf_update();
    return 0;
}

static void test_write_to_a_program_has_only_numbers(void **state)
{
    (void)state;
    tf_model.view.cluster.lacks = RAFT_PROGRAM_LACKS;
    expect_run('w', "put 900001 48213");
    expect_run('w', "put 900002 48213");
}

/* If the leader were selected instead, the next key could kill it by mistake. */
static void test_neighbour_of_a_removed_node_is_selected(void **state)
{
    struct raft_view *view = &tf_model.view;
    (void)state;
    expect_nothing('5');
    view->nodes_count = 4;
    tf_update();
    expect_run('X', "kill n4");
    expect_nothing('1');
    memmove(view->nodes, view->nodes + 1, --view->nodes_count * sizeof view->nodes[0]);
    tf_update();
    expect_run('X', "kill n2");
}

static void test_tag_belongs_to_its_node(void **state)
{
    (void)state;
    tf_type("1 1 4 5 2"); /* The second Space removes the tag of n1. */
    expect_run('x', "stop n4,n5");
    expect_run('t', "transfer n2");
    tf_node(5)->id = 6; /* A new node has taken the slot. */
    expect_run('x', "stop n4");
    tf_node(4)->process = RAFT_SHM_PROCESS_PAUSED;
    char *screen = tf_draw(140, 24);
    assert_true(strstr(screen, "keys act on n4  Esc untag") && strstr(screen, "p resume"));
    free(screen);
    tf_type("2"); /* Used tags end with any choice of a node, also of the selected one. */
    expect_run('X', "kill n2");
    tf_type(" 1");
    expect_run('X', "kill n2");
    tf_type("k");
    expect_run('X', "kill n1");
}

static void test_editing_keys(void **state)
{
    enum { CTRL_A = 1, CTRL_E = 5, CTRL_U = 21, CTRL_W = 23 };
    static const struct {
        uint32_t keys[4];
        const char *text;
    } cases[] = {
        {{CTRL_W}, "put \xce\xba "},
        {{CTRL_W, CTRL_W}, "put "},
        {{TOP_KEY_LEFT, CTRL_W}, "put \xce\xba b"},
        {{TOP_KEY_LEFT, CTRL_U}, "b"},
        {{CTRL_A, TOP_KEY_LEFT, TOP_KEY_BACKSPACE, 'x'}, "xput \xce\xba ab"},
        {{CTRL_A, CTRL_E, TOP_KEY_DELETE, 'x'}, "put \xce\xba abx"},
        {{CTRL_W, TOP_KEY_LEFT, TOP_KEY_LEFT, TOP_KEY_DELETE}, "put  "},
        {{TOP_KEY_PAGE_UP, '\t', TOP_KEY_RIGHT}, "put \xce\xba ab"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct top_edit edit;
        top_edit_set(&edit, "put \xce\xba ab");
        for (size_t k = 0; k < 4; k++) {
            top_edit_key(&edit, cases[i].keys[k]);
        }
        assert_string_equal(edit.text, cases[i].text);
        assert_int_equal(edit.length, strlen(edit.text));
    }
}

static void test_page_keys(void **state)
{
    static const struct {
        uint32_t key;
        int scroll;
    } steps[] = {{' ', 10},         {TOP_KEY_PAGE_DOWN, 20},
                 {'j', 21},         {TOP_KEY_DOWN, 22},
                 {'b', 12},         {TOP_KEY_PAGE_UP, 2},
                 {'k', 1},          {TOP_KEY_ENTER, 2},
                 {'g', 0},          {' ', 10},
                 {TOP_KEY_HOME, 0}, {' ', 10}};
    static char text[TOP_TEXT_BYTES + 3];
    (void)state;
    expect_nothing('?');
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        expect_nothing(steps[i].key);
        assert_int_equal(tf_model.text.scroll, steps[i].scroll);
    }
    tf_type("qm");
    assert_int_equal(tf_model.text.scroll, 0);
    memset(text, 'a', sizeof text);
    text[sizeof text - 1] = 'z';
    tf_type(" ");
    top_model_show(&tf_model, "long", text, sizeof text); /* It keeps the end. */
    assert_string_equal(tf_model.text.bytes + TOP_TEXT_BYTES - 3, "az");
    assert_int_equal(tf_model.text.scroll, 0);
}

static void test_roles_of_nodes_without_a_vote(void **state)
{
    struct raft_view_node *node = tf_node(1);
    (void)state;
    node->member = RAFT_MEMBER_OLD_VOTER;
    assert_string_equal(top_words_role(node), "follower");
    node->member = 0;
    assert_string_equal(top_words_role(node), "no member");
    node->node.unknown = RAFT_SHM_POLLED; /* A server lists only its voters. */
    assert_string_equal(top_words_role(node), "no vote");
    node->process = RAFT_SHM_PROCESS_STOPPING;
    assert_string_equal(top_words_role(node), "stopping");
}

static void expect_note(const char *wanted, uint8_t style)
{
    char text[256];
    assert_int_equal(top_words_note(&tf_model, tf_node(1), text, sizeof text), style);
    assert_string_equal(text, wanted);
}

static void test_notes_say_how_a_node_ended(void **state)
{
    struct raft_view_node *node = tf_node(1);
    (void)state;
    node->frozen = true;
    expect_note("frozen", TOP_YELLOW);
    node->process = RAFT_SHM_PROCESS_BACKOFF;
    node->service.exit_code = 99;
    expect_note("exit code 99, restart pending", TOP_RED);
    tf_model.view.supervised = false;
    expect_note("exit code 99", TOP_RED);
    tf_model.view.supervised = true;
    node->process = RAFT_SHM_PROCESS_DOWN;
    node->service.exit_code = RAFT_SHM_EXIT_PROGRAM;
    expect_note("program ended", TOP_RED);
    node->service.exit_asked = 1;
    expect_note("stopped", TOP_RED);
    node->process = RAFT_SHM_PROCESS_UP;
    tf_model.view.frozen = true;
    expect_note("", TOP_YELLOW);
}

static void test_result_stays_for_its_time(void **state)
{
    (void)state;
    top_model_ran(&tf_model, TF_NOW, "kill n9");
    top_model_tick(&tf_model, TF_NOW + 60 * TF_SECOND);
    assert_int_equal(tf_model.prompt.state, TOP_RUN_RUNNING);
    top_model_result(&tf_model, TF_NOW + 60 * TF_SECOND, 4, false, "no node\nmore\n", "");
    assert_string_equal(tf_model.prompt.result, "no node (exit 4)");
    top_model_tick(&tf_model, TF_NOW + (60 + TOP_RESULT_SECONDS) * TF_SECOND);
    assert_int_equal(tf_model.prompt.state, TOP_RUN_FAILED);
    top_model_tick(&tf_model, TF_NOW + (61 + TOP_RESULT_SECONDS) * TF_SECOND);
    assert_int_equal(tf_model.prompt.state, TOP_RUN_NONE);
}

static void test_queue_of_commands_is_bounded(void **state)
{
    struct top_actions *actions = top_actions_create("demo");
    char message[128];
    (void)state;
    assert_false(top_actions_add(actions, "put 'open", message, sizeof message));
    for (int i = 0; i <= TOP_ACTIONS_WAITING; i++) {
        assert_int_equal(top_actions_add(actions, "status", message, sizeof message),
                         i < TOP_ACTIONS_WAITING);
    }
    top_actions_destroy(&actions);
}

static void test_script_does_what_was_done(void **state)
{
    static const struct {
        const char *line;
        int code;
        const char *script;
    } cases[] = {
        {"heal f1", 0, "heal f1\n"},
        {"heal f9", 4, "! heal f9\n"},
        {"queue create top3-48", 0, "queue create top3-$run\n"},
        {"queue create top3-48", 1, "! queue create top3-48\n"},
        {"queue create topic", 0, "queue create topic\n"},
        {"put \"#$\" '$\\' a\\b", 0, "put \"#\\$\" '$\\' a\\\\b\n"},
    };
    static struct top_session session;
    (void)state;
    tf_cut(1, 2, 2);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        memset(&session, 0, sizeof session);
        struct top_outcome end = {cases[i].line, true, .exit_code = cases[i].code};
        top_session_add(&session, &end, &tf_model);
        assert_string_equal(session.text, cases[i].script);
    }
}

/* Runs "heal fID". With a change, the fault ends during that command. */
static void expect_heal(uint64_t id, enum raft_shm_change change, const char *script)
{
    static struct top_session session;
    char line[32];
    snprintf(line, sizeof line, "heal f%u", (unsigned)id);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND}, 0, line);
    struct top_outcome end = {line, true, .result = {.seq = tf_seq, .has_seq = true}};
    if (change != 0) {
        tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_FAULT,
                                         .fault.id = id,
                                         .data.change = change},
                 0, "");
    }
    memset(&session, 0, sizeof session);
    top_session_add(&session, &end, &tf_model);
    assert_string_equal(session.text, script);
}

/* For a fault that had ended, --newest would heal f2 instead. */
static void test_only_the_healed_newest_fault_is_renamed(void **state)
{
    (void)state;
    tf_cut(1, 2, 2);
    expect_heal(1, RAFT_SHM_CHANGE_HEALED, "heal f1\n");
    expect_heal(3, RAFT_SHM_CHANGE_HEALED, "heal --newest\n");
    expect_heal(3, 0, "heal f3\n");
    expect_heal(4, RAFT_SHM_CHANGE_EXPIRED, "heal f4\n");
}

static void test_save_replaces_no_file(void **state)
{
    static struct top_session session;
    char path[TEMP_PATH_BYTES];
    char text[256] = "";
    (void)state;
    assert_int_equal(close(temp_file(path)), 0);
    top_session_add(&session, &(struct top_outcome){"freeze", .has_ended = true}, &tf_model);
    int code = top_session_save(&session, "demo", path, text, sizeof text);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(code, 1);
    session.count = 0;
    assert_int_equal(top_session_save(&session, "demo", path, text, sizeof text), 1);
    assert_int_equal(unlink(path), -1);
}

/* After a failed write of a long text, fclose() has nothing left to fail on. */
static void test_save_reports_a_failed_write(void **state)
{
    static struct top_session session = {.count = 1};
    char path[TEMP_PATH_BYTES];
    char text[256] = "";
    struct rlimit former;
    (void)state;
    memset(session.text, 'x', sizeof session.text - 1);
    assert_int_equal(close(temp_file(path)), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &former), 0);
    assert_true(signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){100, former.rlim_max}), 0);
    int code = top_session_save(&session, "demo", path, text, sizeof text);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &former), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(code, 1);
}

static void test_keys_of_a_simulated_cluster(void **state)
{
    static const struct {
        uint32_t key;
        const char *command;
    } rows[] = {{',', "step --back"},   {'n', "next comment"},      {'N', "previous comment"},
                {'e', "next election"}, {'E', "previous election"}, {'C', "next commit"},
                {'B', "branch"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        tf_model.simulated = false;
        expect_nothing(rows[i].key);
        tf_model.simulated = true;
        expect_run(rows[i].key, rows[i].command);
    }
    expect_nothing('S');
    expect_run(TOP_KEY_ENTER, "save session.story");
    tf_model.simulated = false;
    expect_nothing('S');
    expect_run(TOP_KEY_ENTER, "save session.raft");
}

/* It does not trust the table: no key may open a way to run a command. */
static void test_readonly_has_no_way_to_a_command(void **state)
{
    (void)state;
    tf_freeze();
    tf_model.readonly = tf_model.simulated = true;
    for (uint32_t i = 0; i < 2 * 128; i++) {
        tf_model.mode = i < 128 ? TOP_MODE_NODES : TOP_MODE_HELD;
        enum top_want want = tf_press(i % 128).want;
        assert_true(want != TOP_WANT_RUN && want != TOP_WANT_LOAD);
        assert_true(tf_model.mode != TOP_MODE_PROMPT && tf_model.mode != TOP_MODE_CUT &&
                    tf_model.mode != TOP_MODE_DIALOG);
    }
}

static void test_keys_for_the_main_loop(void **state)
{
    enum { CTRL_L = 12, CTRL_Z = 26 };
    (void)state;
    struct top_request request = tf_press('W');
    assert_int_equal(request.want, TOP_WANT_LOAD);
    assert_string_equal(request.text, "load -q");
    assert_true(tf_press('o').want == TOP_WANT_MOUSE && tf_model.has_mouse);
    assert_true(tf_press('o').want == TOP_WANT_MOUSE && !tf_model.has_mouse);
    tf_type("/up\r\033:");
    assert_string_equal(tf_model.filter, "");
    assert_int_equal(tf_press(CTRL_L).want, TOP_WANT_REPAINT);
    assert_int_equal(tf_press(CTRL_Z).want, TOP_WANT_SUSPEND);
    tf_type("\003Q");
    expect_nothing(TOP_KEY_DOWN);
    expect_run('Y', "down");
}

static void test_other_end_of_a_cut_is_never_the_selected_node(void **state)
{
    (void)state;
    tf_type("1c");
    expect_run(TOP_KEY_ENTER, "partition cut n1-n2 --add");
    tf_type("ck");
    expect_run(TOP_KEY_ENTER, "partition cut n1-n2 --add");
    tf_type("cjjk");
    expect_run(TOP_KEY_ENTER, "partition cut n1-n3 --add");
}

static void test_completion_is_only_at_the_end(void **state)
{
    (void)state;
    tf_type(":heal lea");
    expect_nothing(TOP_KEY_LEFT);
    expect_nothing(TOP_KEY_TAB);
    expect_nothing(TOP_KEY_END);
    assert_string_equal(tf_model.edit.text, "heal lea");
    tf_type("d\t");
    assert_string_equal(tf_model.edit.text, "heal leader ");
}

/* n3 cannot send to any node, and has a slow link too. */
static void test_rejoin_leaves_a_slow_link(void **state)
{
    struct raft_faults *faults = &tf_model.view.faults;
    (void)state;
    faults->list[0] = (struct raft_fault){.id = 8, .row = {[2] = 0x1b}};
    faults->list[1] = (struct raft_fault){.id = 9, .row = {[2] = 1}, .link.quality = {5}};
    faults->used = 3;
    faults->shaping = 2;
    expect_run('i', "heal f8");
    assert_false(top_model_is_cut_off(&tf_model.view, 3, true));
}

/* The freeze of a single node does not stop the time. */
static void test_freezes_are_left_out_of_the_timeline(void **state)
{
    static const struct {
        uint64_t a, b, second;
    } events[] = {{1, 4, 1}, {1, 0, 2}, {0, 0, 5}, {1, 0, 6}, {0, 0, 10}, {1, 0, 12}};
    (void)state;
    for (size_t i = 0; i < sizeof events / sizeof events[0]; i++) {
        top_model_event(&tf_model,
                        &(struct raft_shm_event){.seq = ++tf_seq,
                                                 .type = RAFT_SHM_EVENT_FREEZE,
                                                 .freeze.state = events[i].a,
                                                 .freeze.slots = events[i].b,
                                                 .real = TF_NOW + events[i].second * TF_SECOND});
    }
    top_model_tick(&tf_model, TF_NOW + 20 * TF_SECOND);
    assert_int_equal(tf_model.timeline.end, TF_NOW + (12 - 3 - 4) * TF_SECOND);
    top_model_forget(&tf_model);
    top_model_tick(&tf_model, TF_NOW + 20 * TF_SECOND);
    assert_int_equal(tf_model.timeline.end, TF_NOW + 20 * TF_SECOND);
    assert_true(tf_model.log.order == 0 && tf_model.rates.column == 0);
}

static void test_script_waits_only_for_a_leader_that_was_there(void **state)
{
    static struct top_session session = {.count = 1, .term = 6};
    (void)state;
    tf_model.view.leader = 0;
    top_session_add(&session, &(struct top_outcome){.command = "start n1"}, &tf_model);
    top_session_add(&session, &(struct top_outcome){"get a", true, .is_beside = true}, &tf_model);
    assert_string_equal(session.text, "# In the frozen cluster, beside the steps: get a\n");
}

static void test_script_starts_the_leader_that_it_has_killed(void **state)
{
    static struct top_session session;
    (void)state;
    top_session_add(&session, &(struct top_outcome){.command = "kill leader"}, &tf_model);
    top_session_add(&session, &(struct top_outcome){"kill leader", .has_ended = true}, &tf_model);
    top_session_add(&session, &(struct top_outcome){"start n3", .has_ended = true}, &tf_model);
    assert_string_equal(session.text, "wait leader\nlet leader1 = status leader -o id\n"
                                      "kill leader\nstart $leader1\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_write_to_a_program_has_only_numbers, set_up),
        cmocka_unit_test_setup(test_neighbour_of_a_removed_node_is_selected, set_up),
        cmocka_unit_test_setup(test_tag_belongs_to_its_node, set_up),
        cmocka_unit_test_setup(test_script_starts_the_leader_that_it_has_killed, set_up),
        cmocka_unit_test_setup(test_editing_keys, set_up),
        cmocka_unit_test_setup(test_page_keys, set_up),
        cmocka_unit_test_setup(test_roles_of_nodes_without_a_vote, set_up),
        cmocka_unit_test_setup(test_notes_say_how_a_node_ended, set_up),
        cmocka_unit_test_setup(test_result_stays_for_its_time, set_up),
        cmocka_unit_test_setup(test_queue_of_commands_is_bounded, set_up),
        cmocka_unit_test_setup(test_script_does_what_was_done, set_up),
        cmocka_unit_test_setup(test_only_the_healed_newest_fault_is_renamed, set_up),
        cmocka_unit_test_setup(test_save_replaces_no_file, set_up),
        cmocka_unit_test_setup(test_save_reports_a_failed_write, set_up),
        cmocka_unit_test_setup(test_keys_of_a_simulated_cluster, set_up),
        cmocka_unit_test_setup(test_readonly_has_no_way_to_a_command, set_up),
        cmocka_unit_test_setup(test_keys_for_the_main_loop, set_up),
        cmocka_unit_test_setup(test_other_end_of_a_cut_is_never_the_selected_node, set_up),
        cmocka_unit_test_setup(test_completion_is_only_at_the_end, set_up),
        cmocka_unit_test_setup(test_rejoin_leaves_a_slow_link, set_up),
        cmocka_unit_test_setup(test_freezes_are_left_out_of_the_timeline, set_up),
        cmocka_unit_test_setup(test_script_waits_only_for_a_leader_that_was_there, set_up),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
