/* SPDX-License-Identifier: MIT
 *
 * The dashboard's timeline, commit rates, layouts and short texts.
 */
#include "top/panes.h"
#include "top/words.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

/* Returns the last `count` columns of a node, the oldest first. */
static const char *read_lane(raft_id id, uint32_t count)
{
    static char text[256];
    for (uint32_t i = 0; i < count; i++) {
        text[i] = tf_role_letter(id, count - 1 - i);
    }
    text[count] = '\0';
    return text;
}

static void role_event(raft_id id, uint64_t from, uint64_t to, uint64_t ms)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_ROLE,
                                   .node = id,
                                   .role.from = from,
                                   .role.to = to,
                                   .real = TF_NOW + ms * 1000000};
    top_model_event(&tf_model, &event);
}

static void substate_event(raft_id id, uint64_t substate, uint64_t role, uint64_t ms)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_SUBSTATE,
                                   .node = id,
                                   .substate.state = substate,
                                   .substate.role = role,
                                   .real = TF_NOW + ms * 1000000};
    top_model_event(&tf_model, &event);
}

static void process_event(raft_id id, uint64_t process, uint64_t ms)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROCESS,
                                   .node = id,
                                   .process.state = process,
                                   .real = TF_NOW + ms * 1000000};
    top_model_event(&tf_model, &event);
}

/* States that are too short for the status table are known from events. */
static void test_short_roles_are_shown(void **state)
{
    (void)state;
    tf_begin(3);
    process_event(1, RAFT_SHM_PROCESS_UP, 0);
    substate_event(1, RAFT_SUBSTATE_PRE_VOTE, RAFT_ROLE_CANDIDATE, 1010);
    substate_event(1, RAFT_SUBSTATE_VOTING, RAFT_ROLE_CANDIDATE, 1020);
    role_event(1, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, 1030);
    role_event(1, RAFT_ROLE_LEADER, RAFT_ROLE_FOLLOWER, 2600);
    top_model_tick(&tf_model, TF_NOW + 3600 * TF_MS);
    assert_string_equal(read_lane(1, 9), " ..LLLL..");
}

static void test_deaths_and_pauses(void **state)
{
    (void)state;
    tf_begin(3);
    role_event(2, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, 0);
    process_event(2, RAFT_SHM_PROCESS_PAUSED, 1000);
    process_event(2, RAFT_SHM_PROCESS_UP, 2000); /* the state before the crash */
    process_event(2, RAFT_SHM_PROCESS_DOWN, 3000);
    process_event(2, RAFT_SHM_PROCESS_UP, 4000);
    top_model_tick(&tf_model, TF_NOW + 4500 * TF_MS);
    assert_string_equal(read_lane(2, 11), " LLzzLLxx..");
}

static void test_last_column_is_the_present(void **state)
{
    (void)state;
    tf_begin(3);
    role_event(1, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, 0);
    process_event(1, RAFT_SHM_PROCESS_DOWN, 1100);
    role_event(2, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, 1100);
    assert_string_equal(read_lane(1, 3), "LLx");
    assert_string_equal(read_lane(2, 1), "L");
}

/* The clock jumps in both directions, and an event has an unknown node. */
static void test_wrong_times(void **state)
{
    (void)state;
    tf_begin(3);
    role_event(1, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, 5000);
    role_event(1, RAFT_ROLE_LEADER, RAFT_ROLE_FOLLOWER, 1000);
    assert_int_equal(tf_role_letter(1, 0), '.'); /* It led for no time. */
    top_model_tick(&tf_model, TF_NOW + 1000000000 * TF_MS);
    assert_int_equal(tf_role_letter(1, 0), '.');
    assert_int_equal(tf_role_letter(1, 255), '.');
    assert_int_equal(tf_role_letter(1, UINT32_MAX), ' ');
    role_event(99, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, 6000);
    assert_int_equal(tf_role_letter(98, 0), ' ');
}

static void test_samples(void **state)
{
    (void)state;
    tf_begin(5);
    tf_trouble();
    tf_node(2)->stale_leader = true;
    tf_update();
    assert_int_equal(tf_role_letter(1, 0), 'z');
    assert_int_equal(tf_role_letter(2, 0), 'l');
    assert_int_equal(tf_role_letter(3, 0), 'L');
    assert_int_equal(tf_role_letter(4, 0), 'p');
    assert_int_equal(tf_role_letter(5, 0), 'x');
    tf_model.view.frozen = true;
    top_model_vanish(&tf_model, TF_NOW + TF_SECOND);
    assert_false(tf_model.view.frozen);
    assert_int_equal(tf_role_letter(3, 0), 'x');
    assert_int_equal(tf_model.view.leader, 0);
}

static void test_role_of_a_start_is_not_assumed(void **state)
{
    (void)state;
    struct raft_shm_event start = {.type = RAFT_SHM_EVENT_PROCESS,
                                   .node = 1,
                                   .real = TF_NOW + TF_SECOND,
                                   .process.state = RAFT_SHM_PROCESS_STARTING};
    for (int is_program = 0; is_program < 2; is_program++) {
        tf_begin(3);
        top_model_forget(&tf_model);
        tf_model.view.cluster.lacks = is_program ? RAFT_PROGRAM_LACKS : 0;
        tf_node(1)->process = is_program ? RAFT_SHM_PROCESS_UP : RAFT_SHM_PROCESS_STARTING;
        tf_node(1)->node.unknown = RAFT_KNOWN_ALL;
        top_model_event(&tf_model, &start);
        top_model_update(&tf_model, start.real + 2 * TF_SECOND);
        assert_string_equal(read_lane(1, 4), "    ");
    }
}

static void test_freeze_ends_with_its_cluster(void **state)
{
    (void)state;
    const struct raft_shm_event freeze = {
        .seq = 900, .type = RAFT_SHM_EVENT_FREEZE, .real = TF_NOW, .freeze.state = RAFT_SHM_FROZEN};
    tf_begin(3);
    top_model_event(&tf_model, &freeze);
    top_model_vanish(&tf_model, TF_NOW + TF_SECOND);
    top_model_tick(&tf_model, TF_NOW + 2 * TF_SECOND);
    assert_int_equal(tf_model.timeline.end, TF_NOW + TF_SECOND);
}

static void test_breakpoint_stops_the_time_of_the_panes(void **state)
{
    (void)state;
    const struct raft_shm_event hit = {
        .seq = 900,
        .type = RAFT_SHM_EVENT_BREAK,
        .real = TF_NOW,
        .data = {.change = RAFT_SHM_CHANGE_HIT, .action = RAFT_BREAK_FREEZE}};
    tf_begin(3);
    top_model_event(&tf_model, &hit);
    top_model_tick(&tf_model, TF_NOW + 2 * TF_SECOND);
    assert_int_equal(tf_model.timeline.end, TF_NOW);
}

static void test_rates(void **state)
{
    (void)state;
    static struct top_rates rates;
    memset(&rates, 0, sizeof rates);
    top_rates_add(&rates, 10000, 500); /* the first number is not progress */
    assert_int_equal(top_rates_peak(&rates), 0);
    top_rates_add(&rates, 10500, 600);
    top_rates_add(&rates, 11000, 650);
    assert_int_equal(top_rates_at(&rates, 0), 100);
    assert_int_equal(top_rates_at(&rates, 1), 200);
    assert_int_equal(top_rates_now(&rates), 150);
    top_rates_add(&rates, 11400, 660); /* the same column */
    assert_int_equal(top_rates_at(&rates, 0), 120);
    top_rates_add(&rates, 13000, 20); /* a new cluster */
    assert_int_equal(top_rates_now(&rates), 0);
    top_rates_add(&rates, 13500, 25);
    assert_int_equal(top_rates_now(&rates), 5);
    assert_int_equal(top_rates_peak(&rates), 200); /* of half a second, as in a report */
    top_rates_add(&rates, 13500 + 1000000, 26);
    assert_int_equal(top_rates_peak(&rates), 200);
    top_rates_add(&rates, 13500 + 1060000, 26 + 6000); /* The dashboard was stopped for a minute. */
    assert_int_equal(top_rates_at(&rates, 1), 100);
    top_rates_recall(&rates, 1000, 70); /* from before the dashboard was opened */
    top_rates_recall(&rates, 1500, 270);
    top_rates_recall(&rates, 2000, 0);
    top_rates_recall(&rates, 2500, 280);
    assert_int_equal(top_rates_peak(&rates), 400);
    top_rates_add(&rates, 13500 + 1061500, 26 + 6300); /* three half seconds in one late read */
    top_rates_add(&rates, 13500 + 1063000, 26 + 6300);
    assert_int_equal(top_rates_peak(&rates), 400);
    tf_begin(3);
    tf_update();
    for (raft_index commit = 0; commit <= 40000; commit += 40000) { /* All nodes restart. */
        tf_model.view.leader = 0;
        tf_model.view.commit = commit;
        tf_update();
    }
    tf_model.view.leader = 3;
    tf_model.view.commit = 48213;
    tf_update();
    assert_int_equal(top_rates_peak(&tf_model.rates), 0);
}

static void check_number(uint64_t value, int width, const char *wanted)
{
    char text[32];
    top_words_number(value, width, text, sizeof text);
    assert_string_equal(text, wanted);
}

static void test_words(void **state)
{
    (void)state;
    check_number(0, 4, "0");
    check_number(9999, 4, "9999");
    check_number(10000, 4, "10k");
    check_number(1234567, 4, "1M");
    check_number(1234567, 7, "1234567");
    check_number(12345678, 7, "12345k");
    check_number(UINT64_MAX, 4, "18E");
    check_number(UINT64_MAX, 7, "18446P");
}

static void expect_message(struct raft_message raft, const char *name, const char *content)
{
    const struct top_held held = {.message.raft = raft};
    char text[128];
    assert_string_equal(top_words_message(&held, text, sizeof text), name);
    assert_string_equal(text, content);
}

/* Messages have the names of the paper. What was not read is not claimed. */
static void test_messages(void **state)
{
    (void)state;
    struct raft_message raft = {.type = RAFT_MESSAGE_VOTE, .term = 4};
    expect_message(raft, "RequestVote", "for term 4; log is empty");
    raft.vote.pre = true;
    expect_message(raft, "PreVote", "for term 4; log is empty");
    raft = (struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY, .term = 4};
    expect_message(raft, "RequestVote reply", "refused; term 4");
    raft.vote_reply = (struct raft_vote_reply){.granted = true, .pre = true};
    expect_message(raft, "PreVote reply", "granted; term 4");
    raft.append_reply.hint_term = RAFT_UNREAD;
    expect_message(raft, "RequestVote reply", "result unknown; term 4");
    raft = tf_append(false);
    expect_message(raft, "AppendEntries", "1 entry after entry 48213; commit index 0; term 7");
    raft.append.count = 0;
    expect_message(raft, "heartbeat", "after entry 48213; commit index 0; term 7");
    raft = tf_append(true);
    expect_message(raft, "AppendEntries reply", "accepted up to entry 48214; term 7");
    raft.append_reply.index = 0;
    expect_message(raft, "AppendEntries reply", "accepted; term 7");
    raft.append_reply.ok = false;
    expect_message(raft, "AppendEntries reply", "rejected; term 7");
    raft.append_reply.hint_term = RAFT_UNREAD;
    expect_message(raft, "AppendEntries reply", "result unknown; term 7");
    raft.term = 0;
    expect_message(raft, "AppendEntries reply", "result unknown");
}

static void expect_faults(raft_id id, const char *wanted)
{
    char text[128];
    raft_sides_of_network(&tf_model.view.faults, tf_model.view.now, &tf_model.sides);
    (void)top_words_note(&tf_model, tf_node(id), text, sizeof text);
    assert_string_equal(text, wanted);
}

static void test_faults(void **state)
{
    (void)state;
    tf_begin(4);
    expect_faults(1, "");
    tf_node(1)->overdue = true; /* It is shown only if there is nothing else. */
    expect_faults(1, "hears no leader");
    tf_node(1)->cause = (struct raft_shm_cause){.kind = RAFT_SHM_CAUSE_TOLD, .text = "no disk"};
    expect_faults(1, "no disk");
    tf_node(1)->cause.kind = RAFT_SHM_CAUSE_NONE;
    tf_cut(1, 2, 1);
    tf_model.view.faults.list[2] = (struct raft_fault){.id = 3};
    tf_model.view.faults.list[2].row[2] = 1; /* n3 to n1 only */
    tf_model.view.faults.used |= UINT64_C(1) << 2;
    expect_faults(1, "cut from n2, cannot hear n3");
    expect_faults(2, "cut from n1");
    expect_faults(3, "cannot send to n1");
    tf_cut(2, 3, 4);
    tf_cut(2, 4, 5);
    expect_faults(2, "isolated");
    tf_node(4)->process = RAFT_SHM_PROCESS_DOWN;
    tf_node(4)->service.exit_signal = 11;
    expect_faults(4, "died from signal 11, cut from n2");
    tf_node(4)->service.exit_asked = 1;
    tf_node(4)->service.exit_signal = 9;
    expect_faults(4, "killed, cut from n2");
}

/* Loss and delay are told at the nodes that have the most of these links. */
static void test_bad_links(void **state)
{
    (void)state;
    tf_begin(4);
    struct raft_fault *fault = tf_model.view.faults.list;
    *fault = (struct raft_fault){.id = 1, .target = "n1>*", .link.quality = {200000}};
    fault->row[0] = 0xe; /* n1 to all others */
    tf_model.view.faults.used = 1;
    tf_model.view.faults.shaping = 1;
    expect_faults(1, "link n1>* loss=20%");
    expect_faults(2, "");
    snprintf(fault->target, sizeof fault->target, "n1>n2");
    fault->row[0] = 0x2;
    expect_faults(2, "link n1>n2 loss=20%");
    expect_faults(3, "");
}

static void expect_sides(const char *wanted)
{
    char text[128];
    raft_sides_of_network(&tf_model.view.faults, tf_model.view.now, &tf_model.sides);
    raft_sides_text(&tf_model.sides, true, text, sizeof text);
    assert_string_equal(text, wanted);
}

/* A partition is shown as its sides if no other link is cut. */
static void test_sides(void **state)
{
    (void)state;
    tf_begin(5);
    expect_sides("");
    tf_cut(1, 3, 1);
    tf_cut(1, 4, 2);
    tf_cut(1, 5, 3);
    expect_sides(""); /* n2 still reaches both */
    tf_cut(2, 3, 4);
    tf_cut(2, 4, 5);
    tf_cut(2, 5, 6);
    expect_sides("n1 n2 | n3 n4 n5");
    expect_faults(1, "reaches 2 of 5");
    expect_faults(5, "");
    tf_cut(1, 2, 7);
    expect_sides("n1 | n2 | n3 n4 n5");
    expect_faults(1, "isolated");
    expect_faults(4, "");
    tf_cut(3, 4, 8);
    expect_sides(""); /* n3 and n4 reach each other over n5 */
    tf_begin(9);
    for (raft_id id = 1; id <= 8; id++) {
        tf_cut(id, 9, id);
    }
    expect_sides("n1-n8 | n9");
}

static bool is_apart(const struct top_box *a, const struct top_box *b)
{
    return a->rows == 0 || b->rows == 0 || a->x + a->width <= b->x || b->x + b->width <= a->x ||
           a->y + a->rows <= b->y || b->y + b->rows <= a->y;
}

static void check_layout(int width, int height)
{
    struct top_layout layout;
    tf_model.details.held_count = 1;
    top_layout_make(&tf_model, width, height, &layout);
    enum top_pane list = tf_model.view.frozen ? TOP_PANE_MESSAGES : TOP_PANE_EVENTS;
    assert_true(layout.is_tiny || layout.boxes[list].rows > TOP_BORDER_ROWS);
    assert_true(layout.is_tiny || layout.boxes[TOP_PANE_NODES].rows > TOP_BORDER_ROWS);
    for (uint32_t a = 0; a < TOP_PANE_COUNT; a++) {
        const struct top_box *box = &layout.boxes[a];
        assert_true(box->rows == 0 ||
                    (box->x >= 0 && box->y > 1 && box->width > 10 && box->x + box->width <= width &&
                     box->y + box->rows <= height - 2));
        for (uint32_t b = 0; b < a; b++) {
            assert_true(is_apart(box, &layout.boxes[b]));
        }
    }
}

/* The panes are inside the screen and do not overlap. The nodes and a list are always there. */
static void test_layouts(void **state)
{
    static const int widths[] = {1, 39, 40, 79, 80, 119, 120, 300};
    (void)state;
    for (uint32_t nodes = 1; nodes <= 63; nodes++) {
        tf_begin(nodes);
        for (int i = 0; i < 4 * 70; i++) {
            tf_model.view.frozen = i % 2 == 1;
            tf_model.caption[0] = i % 4 >= 2 ? 'a' : '\0';
            for (size_t w = 0; w < sizeof widths / sizeof widths[0]; w++) {
                check_layout(widths[w], 1 + i / 4);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_short_roles_are_shown),
        cmocka_unit_test(test_deaths_and_pauses),
        cmocka_unit_test(test_last_column_is_the_present),
        cmocka_unit_test(test_wrong_times),
        cmocka_unit_test(test_samples),
        cmocka_unit_test(test_role_of_a_start_is_not_assumed),
        cmocka_unit_test(test_rates),
        cmocka_unit_test(test_freeze_ends_with_its_cluster),
        cmocka_unit_test(test_breakpoint_stops_the_time_of_the_panes),
        cmocka_unit_test(test_words),
        cmocka_unit_test(test_messages),
        cmocka_unit_test(test_faults),
        cmocka_unit_test(test_bad_links),
        cmocka_unit_test(test_sides),
        cmocka_unit_test(test_layouts),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
