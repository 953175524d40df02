/* SPDX-License-Identifier: MIT
 *
 * What the panes of the dashboard say about a cluster in which all numbers differ, and in which a
 * node's id, slot and position differ too.
 */
#include <locale.h>

#include "top/requests.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

/* n2, n3 (the leader) and n12 have the slots 1, 2 and 3. */
static int set_up(void **state)
{
    struct raft_view *view = &tf_model.view;
    (void)state;
    tf_begin(4);
    tf_node(4)->id = tf_node(4)->node.id = view->faults.ids[3] = view->config.members[3].id = 12;
    tf_node(3)->node.peers[1].match = 5;
    tf_node(3)->node.peers[2].id = 12;
    tf_node(3)->node.peers[2].match = 2;
    memmove(view->nodes, view->nodes + 1, 3 * sizeof view->nodes[0]);
    memmove(view->config.members, view->config.members + 1, 3 * sizeof view->config.members[0]);
    view->nodes_count = view->up = view->voters = view->config.count = 3;
    view->quorum = 2;
    view->commit = 4;
    view->faults.ids[0] = 0;
    for (uint32_t i = 0; i < 3; i++) {
        struct raft_view_node *node = &view->nodes[i];
        node->node.last = i == 1 ? 6 : 5 - i;
        node->node.commit = i == 1 ? 4 : 3 - i;
        node->node.applied = node->node.commit - 1;
        raft_index last = node->node.last;
        tf_model.details.logs[node->slot] =
            (struct top_log){TOP_LOG_CURRENT, {last, last >= 4 ? 2 : 1, {{2, 5}, {4, 7}}}};
    }
    tf_update();
    return 0;
}

static void check_shown(int width, const char *words, bool is_shown)
{
    tf_expect(width, 40, words, is_shown);
}

static void expect_shown(const char *words)
{
    check_shown(180, words, true);
}

/* Returns the style of a column of the first place that shows these words. */
static uint8_t find_style(const char *words, int column)
{
    char *text = tf_draw(180, 40);
    int x = 0;
    int y = 0;
    assert_non_null(strstr(text, words));
    for (size_t i = 0; strncmp(text + i, words, strlen(words)) != 0; i++) {
        x = text[i] == '\n' ? 0 : x + 1;
        y += text[i] == '\n';
    }
    free(text);
    return top_frame_at(&tf_frame, x + column, y)->style;
}

static void each_value_is_in_the_row_of_its_node(void **state)
{
    struct raft_view *view = &tf_model.view;
    (void)state;
    view->faults.list[0] = (struct raft_fault){.id = 1, .row = {[1] = 1 << 3}};
    view->faults.list[1] = (struct raft_fault){
        .id = 2, .target = "n3>n2", .row = {[2] = 1 << 1}, .link.quality = {200000}};
    view->faults.used = 3;
    view->faults.shaping = 2;
    view->nodes[0].node.election_deadline = view->now - 1;
    view->nodes[2].node.term = 6;
    tf_type("2 ");
    tf_update();
    tf_compare("top_180x40_gaps", tf_draw(180, 40));
}

static void what_is_unknown_is_a_dash(void **state)
{
    struct raft_view *view = &tf_model.view;
    (void)state;
    view->nodes[0].node.unknown = RAFT_KNOWN_LOG | RAFT_KNOWN_TIMER | RAFT_KNOWN_INVARIANTS;
    view->nodes[1].node.unknown = RAFT_KNOWN_MATCH;
    view->nodes[2].node.last = 0;
    tf_model.details.logs[1] = (struct top_log){.state = TOP_LOG_UNKNOWN};
    tf_model.details.logs[3] = (struct top_log){.state = TOP_LOG_CURRENT};
    view->cluster.lacks = RAFT_CAN_CONTROL;
    expect_shown("n3           -         3        2            -  -  ");
    expect_shown("Logs (inferred)");
    expect_shown("| n2    -   ");
    expect_shown("| n12   empty ");
    expect_nothing('m');
    expect_shown("from n2      -   - ");
    expect_nothing('m');
    expect_shown("\n W load  w write  m more  : command  ");
    expect_nothing(TOP_KEY_ENTER);
    check_shown(180, "match index", false);

    (void)set_up(nullptr);
    view->leader = 0;
    view->health = RAFT_HEALTH_UNKNOWN;
    expect_shown("3/3 up  leader -  term 7    ");
}

static void only_entries_that_a_node_knows_to_be_committed_are_filled(void **state)
{
    (void)state;
    expect_shown("n2      - t5# t5# t7o t7o ");
    tf_model.view.nodes[0].node.unknown = RAFT_KNOWN_COMMIT;
    expect_shown("n2      - t5o t5o t7o t7o ");
}

static void an_entry_that_differs_from_the_leader_has_a_star(void **state)
{
    (void)state;
    check_shown(180, "* conflicting", false);
    tf_model.details.logs[1].runs.list[1].term = 6;
    expect_shown("n2      - t5# t5# t6* t6* ");
    expect_shown("* conflicting");
}

static void the_summary_names_what_the_user_has_changed(void **state)
{
    struct raft_view *view = &tf_model.view;
    (void)state;
    view->rate = 250000;
    view->breaks.list[1].id = 4;
    view->breaks.list[3].id = 5;
    view->edited = tf_model.has_load = true;
    expect_shown("healthy  speed 0.25x  load on  2 breakpoints  edited  ");
    assert_int_equal(find_style("healthy", 0), TOP_GREEN | TOP_BOLD);
    view->health = RAFT_HEALTH_DEGRADED;
    assert_int_equal(find_style("degraded", 0), TOP_YELLOW | TOP_BOLD);
    view->health = RAFT_HEALTH_DIVERGED;
    assert_int_equal(find_style("diverged", 0), TOP_RED | TOP_BOLD);
}

static void the_explanation_names_the_worst_trouble(void **state)
{
    (void)state;
    tf_model.view.nodes[2].stale_leader = true;
    expect_shown("n3 leads term 7. n12 still believes that it leads. ");
    tf_model.view.nodes[1].node.unknown = RAFT_KNOWN_TERM;
    expect_shown("\n n3 leads. n12 still");
    tf_model.checks[RAFT_LIVE_SELF] = (struct raft_live_result){RAFT_LIVE_BROKEN, .text = "why"};
    expect_shown("\n FAILED self_checks: why\n");
    snprintf(tf_model.failure, sizeof tf_model.failure, "two leaders");
    expect_shown("\n FAILED two leaders\n");
    tf_model.is_deleted = tf_model.gone = true;
    expect_shown("\n The cluster was deleted. ");
}

static void each_state_of_a_check_has_its_word(void **state)
{
    (void)state;
    tf_checks();
    tf_model.checks[0] = (struct raft_live_result){RAFT_LIVE_UNCHECKED, .text = "a"};
    tf_model.checks[1] = (struct raft_live_result){RAFT_LIVE_UNKNOWN, .text = "b"};
    tf_model.checks[2] = (struct raft_live_result){RAFT_LIVE_BROKEN, .text = "c"};
    tf_model.checks[3] = (struct raft_live_result){RAFT_LIVE_OK, .text = "its own text"};
    expect_nothing('m');
    expect_shown("| not checked  at most one leader in a term: a ");
    expect_shown("| unknown  each node votes for at most one candidate in a term: b ");
    expect_shown("| FAILED  a leader never removes entries of its log: c ");
    expect_shown("| ok  its own text ");
}

static void a_message_has_its_direction(void **state)
{
    struct top_details *details = &tf_model.details;
    struct raft_view *view = &tf_model.view;
    char command[TOP_COMMAND_BYTES];
    (void)state;
    details->held[0] = (struct top_held){
        12, .message = {.type = RAFT_MESSAGE_VOTE, .peer = 2, .is_outgoing = true, .text = "a"}};
    details->held[0].message.raft = (struct raft_message){.type = RAFT_MESSAGE_VOTE, .term = 8};
    details->held[1] = (struct top_held){2, .message = {.type = RAFT_MESSAGE_SNAPSHOT,
                                                        .peer = 3,
                                                        .text = "from n3: index 5",
                                                        .content_at = 9}};
    details->held[2] = (struct top_held){3, .message = {.text = "a write"}};
    details->held_count = 3;
    details->held_more = 4;
    details->held_others = 2;
    view->nodes[0].frozen = true;
    view->nodes[0].node.timer = view->now + 9000;
    view->nodes[1].node.timer = view->now + 1000;
    view->nodes[1].process = RAFT_SHM_PROCESS_PAUSED;
    view->nodes[2].node.timer = view->now + 2500;
    tf_type("\tj");
    expect_shown(" 7 held messages and 2 other inputs ");
    expect_shown("|   n12 to n2   RequestVote  for term 8;");
    expect_shown("| > n3  to n2   snapshot  index 5 ");
    expect_shown("|   n3: a write ");
    expect_shown(" next timer of any kind: n12 in 2.5 ms ");
    expect_shown("\n Enter deliver  x drop  r repeat  b break  . step  Tab nodes  ");
    top_request_break(&details->held[0], command, sizeof command);
    assert_string_equal(command, "break add before-send --node n12 --type vote --peer n2");
    top_request_break(&details->held[2], command, sizeof command);
    assert_string_equal(command, "break add before-process --node n3");
}

/* The list has more messages than its pane has rows. */
static void a_click_selects_the_message_that_its_row_shows(void **state)
{
    struct top_layout layout;
    (void)state;
    for (uint32_t i = 0; i < 100; i++) {
        tf_model.details.held[tf_model.details.held_count++] =
            (struct top_held){2 + i % 2, .message = {.id = i / 2}};
    }
    tf_model.view.frozen = true;
    free(tf_draw(180, 40));
    top_layout_make(&tf_model, 180, 40, &layout);
    const struct top_box *box = &layout.boxes[TOP_PANE_MESSAGES];
    assert_int_equal(top_pane_messages_first(&tf_model, box), 0);
    (void)top_pointer_press(&tf_model, &tf_frame, &(struct top_mouse){0, box->x - 1, box->y + 1});
    (void)top_pointer_press(&tf_model, &tf_frame, &(struct top_mouse){2, box->x, box->y + 1});
    (void)top_pointer_press(&tf_model, &tf_frame, &(struct top_mouse){0, box->x, box->y});
    (void)top_pointer_press(&tf_model, &tf_frame,
                            &(struct top_mouse){0, box->x, box->y + box->rows - 1});
    assert_int_equal(tf_model.mode, TOP_MODE_NODES);
    expect_nothing(TOP_KEY_TAB);
    top_model_choose_held(&tf_model, 99);
    tf_update(); /* The message before it has the same id, at another node. */
    assert_int_equal(tf_model.held_place, 99);
    (void)top_pointer_press(&tf_model, &tf_frame,
                            &(struct top_mouse){0, box->x, box->y + box->rows - 3});
    assert_int_equal(tf_model.held_place, 98);

    for (enum top_pane pane = TOP_PANE_NODES; pane <= TOP_PANE_LOGS; pane++) {
        const struct top_mouse mouse = {0, 1, layout.boxes[pane].y + 3};
        tf_model.selected = 2;
        tf_model.mode = TOP_MODE_DIALOG;
        (void)top_pointer_press(&tf_model, &tf_frame, &mouse);
        assert_int_equal(tf_model.selected, 2);
        tf_model.mode = TOP_MODE_HELD;
        (void)top_pointer_press(&tf_model, &tf_frame, &mouse);
        assert_true(tf_model.selected == 12 && tf_model.mode == TOP_MODE_NODES);
    }
    assert_int_equal(top_pointer_press(&tf_model, &tf_frame, &(struct top_mouse){64, 0, 0}),
                     TOP_KEY_UP);
}

static void the_page_of_a_node_has_each_number_in_its_place(void **state)
{
    struct raft_shm_node *record = &tf_model.view.nodes[1].node;
    (void)state;
    record->durable = 5;
    record->last_term = 8;
    record->promised_term = 9;
    record->promised_vote = 12;
    record->promised_index = 10;
    record->sent = 11;
    record->received = 13;
    record->dropped[RAFT_DROP_COUNT - 1] = 14;
    record->shaped[RAFT_SHAPE_COUNT - 1] = 15;
    record->peers[1].rtt_us = 0;
    expect_nothing(TOP_KEY_ENTER);
    tf_compare("top_100x20_gaps_inspect", tf_draw(100, 20));
}

static void a_page_wraps_long_lines_and_scrolls_to_its_end(void **state)
{
    static const char text[] = "1\n\xce\xba"
                               "bcdefghijKL\n3\n4\n";
    char copied[256];
    (void)state;
    top_model_show(&tf_model, "t", text, sizeof text - 1);
    tf_type("j");
    char *frame = tf_draw(10, 3);
    assert_string_equal(frame, " t\n?bcdefghij\nKL\n");
    free(frame);
    tf_type("G");
    frame = tf_draw(10, 3);
    assert_string_equal(frame, " t\n3\n4\n");
    assert_int_equal(tf_frame.scroll_max, 3);
    free(frame);

    tf_type("q");
    free(tf_draw(30, 8));
    top_view_copy(&tf_model, &tf_frame, copied, sizeof copied);
    assert_string_equal(copied, "n3  leader, term 7");
    tf_type("\r");
    free(tf_draw(20, 3));
    top_view_copy(&tf_model, &tf_frame, copied, sizeof copied);
    assert_non_null(strstr(copied, "\n\n state    leader:"));
}

static void a_long_input_line_scrolls_to_its_cursor(void **state)
{
    (void)state;
    tf_type(":put 0123456789");
    char *frame = tf_draw(10, 1);
    assert_string_equal(frame, ":23456789\n");
    assert_int_equal(tf_frame.cursor_x, 9);
    free(frame);
    expect_nothing(TOP_KEY_HOME);
    expect_nothing(TOP_KEY_RIGHT);
    free(tf_draw(10, 1));
    assert_int_equal(tf_frame.cursor_x, 2);
}

static void details_are_requested_only_if_they_are_shown(void **state)
{
    struct top_needs needs;
    (void)state;
    top_view_needs(&tf_model, 20, 5, &needs);
    assert_true(!needs.held && !needs.messages);
    tf_type("m");
    top_view_needs(&tf_model, 80, 24, &needs);
    assert_true(!needs.held && needs.messages);
    tf_model.view.nodes[2].frozen = true;
    top_view_needs(&tf_model, 80, 24, &needs);
    assert_true(needs.held && !needs.messages);
}

static void simulated_time_has_short_columns_and_no_rate(void **state)
{
    (void)state;
    top_rates_add(&tf_model.rates, TF_NOW / TF_MS, 7);
    expect_shown(" commits/s: 3, peak 6 -");
    tf_model.view.unknown = RAFT_KNOWN_COMMIT;
    check_shown(180, "commits/s", false);
    tf_model.view.unknown = 0;
    tf_model.simulated = true;
    tf_model.real = 1250 * TF_MS;
    check_shown(180, "commits/s", false);
    expect_shown(" 1.250 s\n");
    expect_shown(" Roles, last 405 ms ");
    expect_shown("\n . step  , back  n next part  ");
}

static void expect_page(const char *text, int width, const char *wanted)
{
    top_model_show(&tf_model, "t", text, strlen(text));
    tf_frame.utf8 = true;
    char *frame = tf_draw(width, 3);
    tf_frame.utf8 = false;
    assert_string_equal(strchr(frame, '\n') + 1, wanted);
    free(frame);
}

static void text_is_shown_as_people_and_programs_write_it(void **state)
{
    (void)state;
    assert_non_null(setlocale(LC_CTYPE, "C.UTF-8"));
    expect_page("日本語 서울", 10, "日本語 서\n울\n");
    expect_page("cafe\u0301\u2764\ufe0f", 4, "cafe\u0301\n\u2764\n");
    expect_page("\033[1;31mW\033[0m\ta\r\nb", 12, "W       a\nb\n");
    expect_page("\033[2J\u200f\x7f\xff", 12, "?[2J???\n\n");
}

static void no_half_of_a_wide_character_is_left(void **state)
{
    static const uint32_t wanted[] = {' ', 'a', 'b', ' ', U'語', 0, ' ', U'…', ' '};
    (void)state;
    assert_non_null(setlocale(LC_CTYPE, "C.UTF-8"));
    top_frame_reset(&tf_frame, 9, 1);
    tf_frame.utf8 = true;
    struct top_pen pen = {.frame = &tf_frame, .end = 8, .marks = true};
    top_pen_text(&pen, TOP_PLAIN, "日本語서울");
    pen.x = 1;
    top_pen_text(&pen, TOP_PLAIN, "ab");
    tf_frame.utf8 = false;
    for (int x = 0; x < 9; x++) {
        assert_int_equal(top_frame_at(&tf_frame, x, 0)->rune, wanted[x]);
    }
}

static void the_substate_of_a_busy_node_stands_still(void **state)
{
    struct raft_shm_node *record = &tf_model.view.nodes[0].node;
    (void)state;
    record->substate = RAFT_SUBSTATE_PREPARED;
    check_shown(80, "n2   follower       prepared ", true);
    record->commit++;
    tf_update();
    check_shown(80, "n2   follower       committed ", true);
    tf_model.view.frozen = true;
    check_shown(80, "n2   follower       prepared ", true);
    tf_model.view.frozen = false;
    record->substate = RAFT_SUBSTATE_INSTALLING_SNAPSHOT;
    check_shown(80, " installing_snapshot     7         4 ", true);
    record->substate = RAFT_SUBSTATE_SYNCED;
    top_model_tick(&tf_model, TF_NOW + 2 * TF_SECOND);
    check_shown(80, "n2   follower       synced ", true);
}

static void a_kill_shows_as_a_time_and_a_dip(void **state)
{
    static const struct raft_shm_event events[] = {
        {.type = RAFT_SHM_EVENT_ROLE, .node = 2, .role.to = RAFT_ROLE_LEADER, .role.term = 8},
        {.type = RAFT_SHM_EVENT_PROCESS,
         .node = 2,
         .process.state = RAFT_SHM_PROCESS_DOWN,
         .time = 1000},
        {.type = RAFT_SHM_EVENT_ROLE,
         .node = 3,
         .role.to = RAFT_ROLE_LEADER,
         .role.term = 9,
         .time = 613000}};
    static const uint64_t commits[] = {1, 81, 161, 161, 201, 281, 290};
    (void)state;
    for (size_t i = 0; i < sizeof events / sizeof events[0]; i++) {
        tf_event(events[i], 0, "");
    }
    memset(&tf_model.rates, 0, sizeof tf_model.rates);
    for (size_t i = 0; i < sizeof commits / sizeof commits[0]; i++) {
        top_rates_add(&tf_model.rates, TF_NOW / TF_MS + i * TOP_RATES_MS, commits[i]);
    }
    tf_model.timeline.begin = tf_model.timeline.end - 60 * TF_SECOND;
    memset(tf_model.name, 'a', RAFT_CLUSTER_NAME_MAX);
    check_shown(80, "healthy  failover 612 ms", true);
    check_shown(80, " 0 to 160 ", true);
    check_shown(80, "  ##  #  ||   612 ms  n2 down, n3 elected ", true);
    check_shown(80, "  ## ##  ||", true);
    check_shown(60, "  ## -# -+", true);
    tf_model.timeline.begin = tf_model.timeline.end; /* The axis does not depend on the age. */
    check_shown(80, "  ## ##  ||", true);
    tf_model.name[7] = '\0';
    tf_cut(2, 3, 1);
    tf_cut(2, 4, 1);
    (void)raft_sides_of_network(&tf_model.view.faults, tf_model.view.now, &tf_model.sides);
    check_shown(80, " partition        3/3 up  leader n3  term 7  degraded  failover 612 ms", true);
    tf_model.view.leader = 0;
    check_shown(80, "failover 612 ms", false);
    top_rates_add(&tf_model.rates, TF_NOW / TF_MS + 4000, 790); /* a burst of half a second */
    top_rates_add(&tf_model.rates, TF_NOW / TF_MS + 4500, 790);
    check_shown(80, "peak 1000 ", true);
    check_shown(80, " 0 to 1000 ", true);
}

static void modes_never_hide_the_health(void **state)
{
    (void)state;
    tf_model.view.frozen = true;
    tf_model.view.rate = 100000;
    tf_cut(2, 3, 1);
    tf_cut(2, 4, 1);
    tf_update();
    check_shown(80, " FROZEN       3/3 up  leader n3  term 7  degraded  speed 0.1x  partition",
                true);
}

static void a_wide_screen_shows_the_load_between_two_samples_of_a_process(void **state)
{
    struct top_usage *usage = &tf_model.usage[1];
    (void)state;
    top_usage_add(usage, 7, 1000, &(struct raft_process_usage){190000, 500000, 3 << 19});
    check_shown(160, "3m10s      -   1.5 MiB", true);

    top_usage_add(usage, 7, 3000, &(struct raft_process_usage){3780000, 750000, 3 << 29});
    check_shown(160, "1h03m  12.5%   1.5 GiB", true);
    check_shown(140, "uptime", false);

    top_usage_add(usage, 8, 5000, &(struct raft_process_usage){1000, 900000, 300 << 20});
    check_shown(160, "1s      -   300 MiB", true);

    /* An idle node is charged a tick in some seconds, and none in others. */
    top_usage_add(usage, 8, 6000, &(struct raft_process_usage){2000, 910000, 300 << 20});
    check_shown(160, "2s   <10%   300 MiB", true);
    top_usage_add(usage, 8, 7000, &(struct raft_process_usage){3000, 910000, 300 << 20});
    check_shown(160, "3s   <10%   300 MiB", true);
}

static int finish(void **state)
{
    (void)state;
    top_frame_finish(&tf_frame);
    return 0;
}

static void clients_and_their_faults_have_a_row_below_the_nodes(void **state)
{
    struct raft_view *view = &tf_model.view;
    struct raft_fault fault = {
        .kind = "link", .target = "job-*", .link.quality[RAFT_LINK_DELAY] = 5000};
    (void)state;
    check_shown(80, "clients:", false);
    view->clients = (struct raft_fault_clients){UINT64_C(3) << 61, {[61] = "job", [62] = "app"}};
    assert_true(raft_fault_add_links(&fault, UINT64_C(1) << 61, 14));
    assert_int_equal(raft_faults_add(&view->faults, &fault, false, &fault.id), RAFT_OK);
    tf_update();
    check_shown(80, "clients: job (f1 link job-* delay=5ms), app", true);
    check_shown(180, "  link job", false); /* in the row of a node */
}

static void the_links_pane_shows_normal_delays(void **state)
{
    const struct raft_link_ends ends = {.all = UINT64_MAX, .from = 2, .to = 4};
    const struct raft_link link = {.quality[RAFT_LINK_DELAY] = 37000};
    (void)state;
    check_shown(180, " 37 ", false);
    assert_true(raft_topology_add(&tf_model.view.topology, &ends, &link, 0));
    tf_update();
    check_shown(180, " 37 ", true);
    check_shown(180, "normal delays in ms", true);
}

static void the_links_pane_shows_normal_bandwidths(void **state)
{
    const struct raft_link_ends there = {.all = UINT64_MAX, .from = 2, .to = 4};
    const struct raft_link_ends back = {.all = UINT64_MAX, .from = 4, .to = 2};
    const struct raft_link thin = {.quality[RAFT_LINK_BANDWIDTH] = 4000};
    const struct raft_link far = {
        .quality = {[RAFT_LINK_DELAY] = 137000, [RAFT_LINK_BANDWIDTH] = 15000}};
    (void)state;
    assert_true(raft_topology_add(&tf_model.view.topology, &there, &thin, 0));
    assert_true(raft_topology_add(&tf_model.view.topology, &back, &far, 0));
    tf_update();
    check_shown(180, " 0/400k ", true);
    check_shown(180, " 137/1.5M ", true);
    check_shown(180, "normal delay in ms / bit/s", true);
}

static int count_cells(int y, uint8_t style, uint32_t rune)
{
    int count = 0;
    for (int x = 0; x < tf_frame.width; x++) {
        const struct top_cell *cell = top_frame_at(&tf_frame, x, y);
        count += (cell->style & style) == style && (rune == 0 || cell->rune == rune) ? 1 : 0;
    }
    return count;
}

static void a_huge_screen_has_a_selection_bar_and_long_timers(void **state)
{
    (void)state;
    enum { FIRST_ROW = 4 };
    tf_begin(5);
    tf_update();
    free(tf_draw(200, 50));
    assert_int_equal(count_cells(FIRST_ROW + 2, TOP_REVERSE, 0), 198);
    assert_int_equal(count_cells(FIRST_ROW + 1, TOP_REVERSE, 0), 0);
    assert_true(count_cells(FIRST_ROW + 1, 0, '=') > 20);
}

static void the_roles_name_a_learner_and_keep_a_removed_leader(void **state)
{
    (void)state;
    tf_begin(5);
    tf_model.view.leader = 5;
    tf_history();
    tf_model.view.leader = 3;
    tf_model.view.nodes_count = 4;
    tf_node(2)->member = RAFT_MEMBER_LEARNER;
    tf_update();
    tf_expect(160, 48, "..learner. |", true);
    tf_expect(160, 48, " n5, removed ===", true);

    /* The label wanders to the left, and cuts no word of the legend. */
    tf_lose_leader(4);
    for (uint64_t seconds = 0; seconds < 30; seconds++) {
        top_model_update(&tf_model, TF_NOW + seconds * TF_SECOND);
        tf_kill(1);
        tf_follow(1, 3, 7, 48213);
        char *text = tf_draw(120, 40);
        const char *label = strstr(text, " n5, removed");
        assert_true(label == nullptr || strchr("-+= ", label[-1]) != nullptr);
        free(text);
    }
}

static void a_slash_searches_the_help(void **state)
{
    (void)state;
    tf_begin(5);
    tf_update();
    tf_type("?/QUORUM");
    tf_expect(80, 24, "With check quorum", true);
    tf_expect(80, 24, "select the next node", false);
    tf_type("x");
    tf_expect(80, 24, "No line", true);
    expect_nothing(TOP_KEY_ESCAPE);
    tf_expect(80, 24, "select the next node", true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(each_value_is_in_the_row_of_its_node, set_up),
        cmocka_unit_test_setup(the_links_pane_shows_normal_delays, set_up),
        cmocka_unit_test_setup(the_links_pane_shows_normal_bandwidths, set_up),
        cmocka_unit_test_setup(clients_and_their_faults_have_a_row_below_the_nodes, set_up),
        cmocka_unit_test_setup(what_is_unknown_is_a_dash, set_up),
        cmocka_unit_test_setup(only_entries_that_a_node_knows_to_be_committed_are_filled, set_up),
        cmocka_unit_test_setup(an_entry_that_differs_from_the_leader_has_a_star, set_up),
        cmocka_unit_test_setup(the_summary_names_what_the_user_has_changed, set_up),
        cmocka_unit_test_setup(the_explanation_names_the_worst_trouble, set_up),
        cmocka_unit_test_setup(each_state_of_a_check_has_its_word, set_up),
        cmocka_unit_test_setup(a_message_has_its_direction, set_up),
        cmocka_unit_test_setup(a_click_selects_the_message_that_its_row_shows, set_up),
        cmocka_unit_test_setup(the_page_of_a_node_has_each_number_in_its_place, set_up),
        cmocka_unit_test_setup(a_page_wraps_long_lines_and_scrolls_to_its_end, set_up),
        cmocka_unit_test_setup(a_long_input_line_scrolls_to_its_cursor, set_up),
        cmocka_unit_test_setup(details_are_requested_only_if_they_are_shown, set_up),
        cmocka_unit_test_setup(simulated_time_has_short_columns_and_no_rate, set_up),
        cmocka_unit_test_setup(text_is_shown_as_people_and_programs_write_it, set_up),
        cmocka_unit_test_setup(no_half_of_a_wide_character_is_left, set_up),
        cmocka_unit_test_setup(the_substate_of_a_busy_node_stands_still, set_up),
        cmocka_unit_test_setup(a_kill_shows_as_a_time_and_a_dip, set_up),
        cmocka_unit_test_setup(a_huge_screen_has_a_selection_bar_and_long_timers, set_up),
        cmocka_unit_test_setup(the_roles_name_a_learner_and_keep_a_removed_leader, set_up),
        cmocka_unit_test_setup(a_slash_searches_the_help, set_up),
        cmocka_unit_test_setup(modes_never_hide_the_health, set_up),
        cmocka_unit_test_setup(a_wide_screen_shows_the_load_between_two_samples_of_a_process,
                               set_up),
    };
    return cmocka_run_group_tests(tests, nullptr, finish);
}
