/* SPDX-License-Identifier: MIT
 *
 * Frames of the dashboard in all sizes and states, compared with golden files.
 */
#include "top/panes.h"
#include "top/why.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

static void test_healthy(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_update();
    tf_golden("top_80x24_healthy", 80, 24);
}

/* The manual promises these columns. UPDATE=1 would accept a golden frame that has lost one. */
static void test_promised_columns(void **state)
{
    static const char *const always[] = {" state ", " substate ", " term ", " commit ", " timer"};
    static const char *const wide[] = {" voted for ", " last index ", " applied ", " match index "};
    (void)state;
    tf_begin(5);
    tf_history();
    tf_update();

    char *narrow = tf_draw(80, 24);
    char *titles = strstr(narrow, " Nodes ");
    assert_non_null(titles);
    titles[strcspn(titles, "\n")] = '\0';
    for (size_t i = 0; i < sizeof always / sizeof always[0]; i++) {
        assert_non_null(strstr(titles, always[i]));
    }
    free(narrow);

    for (size_t i = 0; i < sizeof wide / sizeof wide[0]; i++) {
        tf_expect(150, 40, wide[i], true);
    }
    tf_expect(150, 40, " uptime ", true);
    tf_expect(150, 40, " memory ", true);
}

static void test_trouble(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_trouble();
    tf_update();
    tf_model.selected = 4;
    tf_golden("top_80x24_trouble", 80, 24);
    tf_golden("top_140x40_trouble", 140, 40);
    tf_golden("top_60x14_trouble", 60, 14);
    tf_golden("top_20x5_trouble", 20, 5);
    tf_golden("top_40x10_trouble", 40, 10);
    tf_golden("top_10x3_trouble", 10, 3);
    tf_golden("top_1x1_trouble", 1, 1);
}

static void test_narrow_legend(void **state)
{
    (void)state;
    tf_begin(5);
    tf_node(1)->process = RAFT_SHM_PROCESS_PAUSED;
    tf_node(2)->stale_leader = true;
    tf_node(5)->process = RAFT_SHM_PROCESS_DOWN;
    tf_update();
    tf_logs(80, 24);
    for (int width = 80; width <= 240; width += 160) {
        char *frame = tf_draw(width, 24);
        assert_int_equal(strstr(frame, " : paused ") != nullptr, width > 80);
        assert_non_null(strstr(frame, " = leader  - stale leader  _ down "));
        free(frame);
    }
}

static void test_unicode(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_trouble();
    tf_update();
    tf_frame.utf8 = true;
    tf_golden("top_80x24_utf8", 80, 24);
    tf_frame.utf8 = false;
}

/* The key m shows links, votes, checks and messages, and closes that page again. */
static void test_more(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_trouble();
    tf_checks();
    tf_update();
    expect_nothing('m');
    tf_golden("top_80x24_more", 80, 24);
    expect_nothing('m');
    assert_int_equal(tf_model.mode, TOP_MODE_NODES);
}

static uint32_t count_red(void)
{
    uint32_t count = 0;
    tf_update();
    tf_logs(140, 40);
    free(tf_draw(140, 40));
    for (int i = 0; i < 140 * 40; i++) {
        count += (tf_frame.cells[i].style & TOP_COLOUR_MASK) == TOP_RED ? 1 : 0;
    }
    return count;
}

/* No term, refused vote or start of a node is red. */
static void test_red_is_for_trouble(void **state)
{
    (void)state;
    tf_begin(5);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                     .node = 1,
                                     .process.state = RAFT_SHM_PROCESS_STARTING},
             22, "starting");
    tf_history();
    assert_int_equal(count_red(), 0);
    struct raft_runs *runs = &tf_model.details.logs[0].runs;
    for (raft_index index = 1; index <= 7; index++) {
        raft_runs_append(runs, index, index);
    }
    free(tf_draw(140, 40));
    for (int i = 0; i < 140 * 40; i++) {
        assert_int_not_equal(tf_frame.cells[i].style & TOP_COLOUR_MASK, TOP_RED);
    }
    tf_kill(5);
    assert_true(count_red() > 0);
}

/* Large numbers do not move the columns. */
static void test_huge_numbers(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_model.view.term = UINT64_MAX;
    tf_model.view.commit = UINT64_MAX;
    for (raft_id id = 1; id <= 5; id++) {
        struct raft_shm_node *node = &tf_node(id)->node;
        node->term = UINT64_MAX - id;
        node->commit = UINT64_MAX / 3 * id / 5;
        node->applied = node->commit;
        node->first = UINT64_MAX - 99;
        node->last = UINT64_MAX;
        tf_node(id)->lag = INT64_MAX;
        tf_node(id)->heartbeat_age_ms = INT64_MAX / 2;
    }
    for (uint32_t i = 0; i < 4; i++) {
        tf_node(3)->node.peers[i].rtt_us = UINT32_MAX;
    }
    tf_update();
    tf_golden("top_80x24_huge", 80, 24);
    tf_golden("top_140x40_huge", 140, 40);
}

static void expect_shown(int width, int height, const char *words)
{
    char *text = tf_draw(width, height);
    if (strstr(text, words) == nullptr) {
        fail_msg("\"%s\" is not in\n%s", words, text);
    }
    free(text);
}

/* A caption has two lines. */
static void test_caption(void **state)
{
    (void)state;
    tf_begin(3);
    tf_model.simulated = true;
    tf_update();
    snprintf(tf_model.caption, sizeof tf_model.caption, "one two");
    expect_shown(80, 24, "\n one two\n");
    snprintf(tf_model.caption, sizeof tf_model.caption, "%075d two three", 1);
    expect_shown(80, 24, "01 two\n three\n");
    expect_shown(70, 20, "\n 00000");
    snprintf(tf_model.caption, sizeof tf_model.caption, "%0200d", 1);
    expect_shown(80, 24, "00..\n");
}

static void test_names(void **state)
{
    (void)state;
    tf_begin(3);
    tf_node(2)->service = (struct raft_shm_service){.name = "bob_the_builder"};
    tf_update();
    expect_shown(120, 40, "Nodes ----------------- state");
    expect_shown(120, 40, " n2   bob_the_builder  follower");
    expect_shown(80, 24, "Nodes  state"); /* no room */
}

static void test_faults_cut_short(void **state)
{
    (void)state;
    tf_begin(7);
    for (raft_id id = 3; id <= 6; id++) {
        tf_cut(2, id, id);
    }
    tf_update();
    tf_logs(80, 24);
    expect_shown(79, 24, " cut from n3 n4 n5 n6");
    expect_shown(44, 24, " cut from n.. |");
    expect_shown(80, 24, "Logs");
    expect_shown(140, 40, " cut from n3 n4 n5 n6");
}

static void test_help(void **state)
{
    (void)state;
    tf_begin(5);
    tf_update();
    (void)tf_press('?');
    tf_golden("top_80x24_help", 80, 24);
    (void)tf_press(TOP_KEY_TAB);
    (void)tf_press('G');
    tf_golden("top_80x24_help_end", 80, 24);
}

static void test_inspect(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_trouble();
    tf_update();
    tf_model.selected = 3;
    (void)tf_press(TOP_KEY_ENTER);
    tf_golden("top_80x24_inspect", 80, 24);
}

static void test_dialog(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_update();
    (void)tf_press('Q');
    tf_golden("top_80x24_dialog", 80, 24);
    tf_golden("top_20x5_dialog", 20, 5);
}

static void test_readonly(void **state)
{
    (void)state;
    tf_begin(5);
    tf_model.readonly = true;
    tf_history();
    tf_update();
    (void)tf_press('X');
    tf_golden("top_80x24_readonly", 80, 24);
    (void)tf_press('?');
    (void)tf_press(TOP_KEY_TAB);
    tf_golden("top_80x40_readonly_help", 80, 40);
}

static void test_prompt(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_update();
    (void)tf_press(':');
    tf_golden("top_80x24_prompt_empty", 80, 24);
    tf_type("put greeting hello");
    tf_golden("top_80x24_prompt", 80, 24);
    assert_int_equal(tf_frame.cursor_x, 19);
    assert_int_equal(tf_frame.cursor_y, 22);
    (void)tf_press(TOP_KEY_ESCAPE);
    (void)tf_press('c');
    tf_golden("top_80x24_cut", 80, 24);
}

static void test_result(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_update();
    top_model_ran(&tf_model, TF_NOW, "kill n9");
    top_model_result(&tf_model, TF_NOW, 4, false, "",
                     "kill: no node n9 in cluster demo (it has n1..n5)");
    tf_golden("top_80x24_failed", 80, 24);
}

static void test_gone(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_update();
    top_model_vanish(&tf_model, TF_NOW);
    tf_golden("top_80x24_gone", 80, 24);
    struct top_why why;
    tf_model.view.cluster.lacks = RAFT_CAN_CONTROL;
    top_why_find(&tf_model, &why);
    assert_string_equal(why.more, "Reconnect with: raftctl -c demo connect FILE");
    top_model_vanish(&tf_model, TF_NOW);
    assert_string_equal(top_words_role(tf_node(1)), "-");
    expect_nothing('Q');
    char *text = tf_draw(80, 24);
    assert_true(strstr(text, "demo  not watched") && strstr(text, "Stop watching cluster demo?"));
    free(text);
    tf_begin(5);
    tf_history();
    tf_update();
    tf_model.view.supervised = false;
    tf_golden("top_80x24_no_supervisor", 80, 24);
}

/* Draws all sizes; the sanitizers detect writes outside of the frame. */
static void test_every_size(void **state)
{
    (void)state;
    static const uint32_t counts[] = {0, 1, 5, 9, 63};
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        tf_begin(counts[i] ? counts[i] : 1);
        tf_model.view.nodes_count = counts[i];
        tf_history();
        tf_update();
        for (int mode = TOP_MODE_NODES; mode <= TOP_MODE_DIALOG; mode++) {
            tf_model.mode = (enum top_mode)mode;
            for (int size = 0; size < 64 && mode != TOP_MODE_SCENE;
                 size++) { /* A scene has no model. */
                char *text = tf_draw(1 + size * 3, 1 + (size * 7) % 50);
                assert_int_equal(tf_frame.height, 1 + (size * 7) % 50);
                free(text);
            }
        }
    }
}

static void check_shows(const char *text, bool shown)
{
    char *frame = tf_draw(100, 24);
    if ((strstr(frame, text) != nullptr) != shown) {
        fail_msg("%s is %s in:\n%s", text, shown ? "missing" : "there", frame);
    }
    free(frame);
}

/* A learner takes the slot of a removed node; then the cluster shrinks to one node. */
static void test_members_come_and_go(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_trouble();
    tf_update();
    tf_model.selected = 5;
    check_shows("n5   down", true);
    struct raft_view_node *n6 = tf_node(5);
    n6->id = 6;
    n6->node.id = 6;
    n6->service.id = 6;
    n6->process = RAFT_SHM_PROCESS_UP;
    n6->member = RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING;
    tf_model.view.joint = true;
    tf_update();
    check_shows("n5   down", false);
    check_shows("n6   joining", true);
    check_shows("changing members", true);
    /* The selected node has left the cluster. */
    assert_int_equal(tf_model.selected, 6);
    /* The slot does not show the history of n5. */
    assert_int_equal(tf_role_letter(6, 8), ' ');
    n6->member = RAFT_MEMBER_LEARNER;
    check_shows("n6   learner", true);
    n6->member = 0;
    check_shows("n6   no member", true);
    tf_model.selected = 6;
    tf_model.view.nodes[0] = tf_model.view.nodes[2];
    tf_model.view.nodes_count = 1;
    tf_update();
    check_shows("n3   leader", true);
    check_shows("n6   no member", false);
}

/* Control characters and escape sequences in names and events do not reach the terminal. */
static void test_control_characters_are_replaced(void **state)
{
    (void)state;
    tf_begin(5);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND}, 1,
             "put k \033[2J\r\n\x9b\xff\xc3(");
    tf_update();
    char *text = tf_draw(80, 24);
    assert_null(strchr(text, '\033'));
    assert_null(strchr(text, '\r'));
    assert_null(strchr(text, '\x9b'));
    assert_non_null(strstr(text, "put k ?[2J????"));
    free(text);
}

/* The default app, kv, is not shown. */
static void test_names_the_app(void **state)
{
    (void)state;
    tf_begin(5);
    tf_update();
    snprintf(tf_model.view.cluster.app, sizeof tf_model.view.cluster.app, "kv");
    check_shows("app kv", false);
    snprintf(tf_model.view.cluster.app, sizeof tf_model.view.cluster.app, "queue");
    check_shows("app queue", true);
}

/* A wide screen shows who votes for whom. */
static void test_split_vote(void **state)
{
    (void)state;
    tf_begin(4);
    tf_model.view.leader = 0;
    tf_model.view.health = RAFT_HEALTH_NO_LEADER;
    for (raft_id id = 1; id <= 4; id++) {
        tf_node(id)->node.term = 8;
        tf_node(id)->node.vote = id < 3 ? 1 : 3;
        tf_node(id)->node.role = id % 2 == 1 ? RAFT_ROLE_CANDIDATE : RAFT_ROLE_FOLLOWER;
        tf_node(id)->node.substate = RAFT_SUBSTATE_VOTING;
    }
    for (raft_id id = 1; id <= 3; id += 2) {
        tf_trace(id, RAFT_TRACE_ELECTION_STARTED, 0, 8);
        tf_trace(id, RAFT_TRACE_VOTE_RECEIVED, id + 1, 2);
        tf_trace(id, RAFT_TRACE_VOTE_DENIED, 4 - id, 8);
    }
    tf_update();
    tf_expect_votes(140, 40, "no: voted n3", true);
    tf_expect_votes(140, 40, "no: voted n1", true);
    tf_expect_votes(140, 40, "Split vote", true);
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
        cmocka_unit_test(test_healthy),
        cmocka_unit_test(test_promised_columns),
        cmocka_unit_test(test_trouble),
        cmocka_unit_test(test_unicode),
        cmocka_unit_test(test_narrow_legend),
        cmocka_unit_test(test_more),
        cmocka_unit_test(test_red_is_for_trouble),
        cmocka_unit_test(test_huge_numbers),
        cmocka_unit_test(test_caption),
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_faults_cut_short),
        cmocka_unit_test(test_help),
        cmocka_unit_test(test_inspect),
        cmocka_unit_test(test_dialog),
        cmocka_unit_test(test_readonly),
        cmocka_unit_test(test_prompt),
        cmocka_unit_test(test_result),
        cmocka_unit_test(test_gone),
        cmocka_unit_test(test_every_size),
        cmocka_unit_test(test_control_characters_are_replaced),
        cmocka_unit_test(test_members_come_and_go),
        cmocka_unit_test(test_names_the_app),
        cmocka_unit_test(test_split_vote),
    };
    return cmocka_run_group_tests(tests, nullptr, finish);
}
