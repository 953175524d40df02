/* SPDX-License-Identifier: MIT
 *
 * The pane of logs: runs of terms on a common scale, and conflicts with the leader.
 */
#include "base/random.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

/* The runs end with {0}. Everything but the last entry is committed. */
static void set_log(raft_id id, const struct raft_run *list, raft_index last)
{
    struct top_log *log = &tf_model.details.logs[id - 1];
    *log = (struct top_log){.state = TOP_LOG_CURRENT, .runs.last = last};
    for (; list->first != 0; list++) {
        log->runs.list[log->runs.count++] = *list;
    }

    tf_node(id)->node.last = last;
    tf_node(id)->node.commit = last - 1;
}

/* n3 leads term 7, which begins at 2496. n1 has four more entries of term 2 instead. */
static void diverge(uint32_t count, raft_index end)
{
    tf_begin(count);
    for (raft_id id = 2; id <= count; id++) {
        set_log(id, (struct raft_run[]){{1, 1}, {700, 2}, {2496, 7}, {0}}, end);
    }
    set_log(1, (struct raft_run[]){{1, 1}, {700, 2}, {0}}, 2499);
    tf_update();
}

/* Draws the pane alone, and returns the text of a node's row. */
static const char *draw_row(int width, raft_id id)
{
    static char text[TOP_FRAME_WIDTH_MAX + 1];
    const struct top_box box = {.width = width,
                                .rows = (int)tf_model.view.nodes_count + TOP_BORDER_ROWS};
    top_frame_reset(&tf_frame, box.width, box.rows);
    top_pane_logs(&tf_model, &tf_frame, &box);

    for (int x = 0; x < width; x++) {
        text[x] = (char)top_frame_at(&tf_frame, x, (int)id)->rune;
    }
    text[width] = '\0';
    return text;
}

static void an_entry_that_is_no_write_has_its_own_mark(void **state)
{
    (void)state;
    tf_begin(3);
    set_log(3, (struct raft_run[]){{1, 6}, {3, 7}, {0}}, 5);
    set_log(1, (struct raft_run[]){{1, 6}, {0}}, 2);
    top_details_add_type(&tf_model.details, (struct raft_last){2, 5}, RAFT_ENTRY_CONFIG);
    top_details_add_type(&tf_model.details, (struct raft_last){3, 7}, RAFT_ENTRY_NOOP);
    top_details_add_type(&tf_model.details, (struct raft_last){5, 7}, RAFT_ENTRY_CONFIG);
    assert_non_null(strstr(draw_row(80, 3), "t6# t6# t7N t7# t7m"));
}

static void a_conflict_is_marked_and_counted_while_time_runs(void **state)
{
    (void)state;
    diverge(3, 2896);
    tf_expect(160, 48, "entries 2496-2499 conflict, 401 missing", true);
    tf_expect(160, 48, "Entries 2496-2499 of n1 conflict", true);
    tf_compare("top_160x48_conflict", tf_draw(160, 48));
    tf_compare("top_80x24_conflict", tf_draw(80, 24));

    diverge(15, 1000000);
    tf_type("L");
    tf_expect(80, 24, "t2#***", true);
}

static void an_entry_has_one_colour_on_all_nodes(void **state)
{
    (void)state;
    diverge(3, 2896);
    int first_star = (int)strcspn(draw_row(120, 1), "*");
    assert_in_range(first_star, 40, 100);

    for (int x = 5; x < first_star; x++) {
        assert_int_equal(top_frame_at(&tf_frame, x, 1)->style,
                         top_frame_at(&tf_frame, x, 3)->style);
    }
    assert_int_not_equal(top_frame_at(&tf_frame, 8, 1)->style,
                         top_frame_at(&tf_frame, first_star - 1, 1)->style);
}

/* Returns the style of a term's label in the row of a node. */
static uint8_t find_term_style(raft_id id, const char *label)
{
    const char *row = draw_row(80, id);
    assert_non_null(strstr(row, label));
    return top_frame_at(&tf_frame, (int)(strstr(row, label) - row), (int)id)->style;
}

/* Terms without a leader have no entries, so any two terms can be neighbours. */
static void neighbouring_terms_never_share_a_colour(void **state)
{
    (void)state;
    for (raft_term later = 4; later <= 9; later++) {
        char label[8];
        snprintf(label, sizeof label, "t%u", (unsigned)later);
        tf_begin(3);
        set_log(1, (struct raft_run[]){{1, 1}, {2, 2}, {3, 3}, {0}}, 3);
        set_log(2, (struct raft_run[]){{1, 1}, {2, later}, {0}}, 2);
        set_log(3, (struct raft_run[]){{1, 1}, {2, later}, {0}}, 2);
        tf_update();
        assert_int_not_equal(find_term_style(2, "t1"), find_term_style(2, label));
        assert_int_not_equal(find_term_style(1, "t2"), find_term_style(2, label));
        assert_int_not_equal(find_term_style(1, "t3"), find_term_style(2, label));
        assert_int_not_equal(find_term_style(1, "t1"), find_term_style(1, "t2"));
        assert_int_equal(find_term_style(3, label), find_term_style(2, label));
    }
}

/* In Figure 8, terms 1 and 4 had the same colour, and so had terms 2 and 5. */
static void five_terms_have_five_colours(void **state)
{
    (void)state;
    tf_begin(3);
    set_log(1, (struct raft_run[]){{1, 1}, {2, 2}, {3, 4}, {0}}, 3);
    set_log(2, (struct raft_run[]){{1, 1}, {2, 3}, {3, 6}, {0}}, 3);
    set_log(3, (struct raft_run[]){{1, 1}, {0}}, 1);
    tf_update();

    const uint8_t styles[] = {find_term_style(1, "t1"), find_term_style(1, "t2"),
                              find_term_style(2, "t3"), find_term_style(1, "t4"),
                              find_term_style(2, "t6")};
    for (size_t i = 1; i < sizeof styles; i++) {
        assert_null(memchr(styles, styles[i], i));
    }
}

/* Until a node has answered, only the term of its last entry is known. */
static void entries_of_unknown_terms_keep_their_room(void **state)
{
    (void)state;
    tf_begin(3);
    for (raft_id id = 1; id <= 3; id++) {
        set_log(id, (struct raft_run[]){{24, 7}, {0}}, 24);
    }
    tf_update();
    assert_non_null(strstr(draw_row(41, 1), "n1 ----------"));
}

static void nothing_is_claimed_without_both_logs(void **state)
{
    (void)state;
    diverge(3, 2896);
    tf_model.details.logs[2].state = TOP_LOG_PARTIAL;
    tf_expect(160, 48, "conflict", false);

    diverge(3, 2896);
    tf_model.view.leader = 0;
    tf_expect(160, 48, "conflict", false);

    diverge(3, 2896);
    set_log(3, (struct raft_run[]){{2600, 7}, {0}}, 2896);
    tf_expect(160, 48, "conflict", false);
    assert_non_null(strstr(draw_row(120, 3), "n3 ----"));
}

static void a_frozen_cluster_shows_single_entries_if_its_differences_fit(void **state)
{
    (void)state;
    diverge(3, 2500);
    tf_model.view.frozen = true;
    assert_non_null(strstr(draw_row(41, 1), " t2# t2* t2* t2* t2* "));

    diverge(3, 2896);
    tf_model.view.frozen = true;
    assert_non_null(strstr(draw_row(41, 1), "##**"));
}

static void entries_in_a_snapshot_have_their_own_mark(void **state)
{
    (void)state;
    diverge(3, 2896);
    tf_node(2)->node.first = 2496;
    assert_non_null(strstr(draw_row(120, 2), "===t7###"));

    diverge(3, 2500);
    tf_model.view.frozen = true;
    tf_node(2)->node.first = 2499;
    assert_non_null(strstr(draw_row(120, 2), "t7= t7# t7o"));
    assert_non_null(
        strstr(draw_row(120, 0), "* conflicting, = in snapshot, # committed, o uncommitted"));
}

/* The leader has up to 60 runs. Each follower leaves it at a random index, with an old term. */
static void draw_random_logs(struct raft_random *random)
{
    struct raft_run list[RAFT_RUNS_MAX + 1] = {{1, 2}};
    uint32_t count = 2 + (uint32_t)(raft_random_next(random) % 59);
    for (uint32_t i = 1; i < count; i++) {
        raft_index length = 2 + raft_random_next(random) % (UINT64_C(1) << (i % 4 * 6));
        list[i] = (struct raft_run){list[i - 1].first + length, 2 * (raft_term)i + 2};
    }

    tf_begin(5);
    tf_model.view.term = tf_node(3)->node.term = list[count - 1].term;
    set_log(3, list, list[count - 1].first + raft_random_next(random) % 1000000);

    for (raft_id id = 1; id <= 5; id++) {
        struct raft_run own[RAFT_RUNS_MAX + 1] = {{0}};
        uint32_t shared = 1 + (uint32_t)(raft_random_next(random) % (count - 1));
        memcpy(own, list, shared * sizeof *own);
        own[shared] = (struct raft_run){list[shared].first - 1, list[shared].term - 1};
        if (id != 3) {
            set_log(id, own, own[shared].first + raft_random_next(random) % 5);
        }
    }
}

static void a_conflict_never_shrinks_to_nothing(void **state)
{
    static const int widths[] = {24, 41, 81, 160};
    struct raft_random random;
    (void)state;
    raft_random_seed(&random, 1);

    for (int round = 0; round < 200; round++) {
        draw_random_logs(&random);
        for (raft_id id = 1; id <= 5; id++) {
            const char *row = draw_row(widths[round % 4], id);
            const char *bar = row + strlen("| n1 ");
            bool has_star = memchr(bar, '*', strcspn(bar, " ")) != nullptr;
            if (has_star != (id != 3)) {
                fail_msg("round %d: %s", round, row);
            }
        }
    }
}

static int finish(void **state)
{
    (void)state;
    top_model_forget(&tf_model);
    top_frame_finish(&tf_frame);
    return 0;
}

static void the_header_says_who_lags_and_why(void **state)
{
    (void)state;
    diverge(3, 2896);
    set_log(1, (struct raft_run[]){{1, 1}, {700, 2}, {0}}, 2396);
    tf_expect(120, 36, "behind", false);

    tf_node(1)->process = RAFT_SHM_PROCESS_PAUSED;
    tf_expect(80, 24, "n1 is 500 entries behind, because it is paused", true);

    struct raft_shm_node *leader = &tf_node(3)->node;
    tf_node(1)->process = RAFT_SHM_PROCESS_UP;
    leader->peers_count = 1;
    leader->peers[0].id = 1;
    leader->peers[0].state = RAFT_PROGRESS_SNAPSHOT;
    leader->peers[0].next = 2397;
    tf_expect(120, 36, "n3 sends n1 a snapshot, because it no longer has entry 2397", true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_entry_that_is_no_write_has_its_own_mark),
        cmocka_unit_test(a_conflict_is_marked_and_counted_while_time_runs),
        cmocka_unit_test(an_entry_has_one_colour_on_all_nodes),
        cmocka_unit_test(neighbouring_terms_never_share_a_colour),
        cmocka_unit_test(five_terms_have_five_colours),
        cmocka_unit_test(entries_of_unknown_terms_keep_their_room),
        cmocka_unit_test(nothing_is_claimed_without_both_logs),
        cmocka_unit_test(a_frozen_cluster_shows_single_entries_if_its_differences_fit),
        cmocka_unit_test(entries_in_a_snapshot_have_their_own_mark),
        cmocka_unit_test(a_conflict_never_shrinks_to_nothing),
        cmocka_unit_test(the_header_says_who_lags_and_why),
    };
    return cmocka_run_group_tests(tests, nullptr, finish);
}
