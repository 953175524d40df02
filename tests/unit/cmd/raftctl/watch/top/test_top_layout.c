/* SPDX-License-Identifier: MIT
 *
 * The places of the panes, and the keys that enlarge and hide them.
 */
#include "base/text.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

static const struct {
    int width;
    int height;
} sizes[] = {{60, 14}, {80, 24}, {100, 30}, {120, 24}, {120, 36}, {160, 48}};

enum { SIZES = sizeof sizes / sizeof sizes[0] };

static void make_layouts(struct top_layout layouts[SIZES])
{
    tf_update();
    for (size_t i = 0; i < SIZES; i++) {
        top_layout_make(&tf_model, sizes[i].width, sizes[i].height, &layouts[i]);
    }
}

/* The messages of a frozen cluster may cover other panes. */
static void expect_places(const struct top_layout before[SIZES])
{
    struct top_layout now[SIZES];
    make_layouts(now);
    for (size_t i = 0; i < SIZES; i++) {
        for (enum top_pane pane = 0; pane < TOP_PANE_COUNT; pane++) {
            const struct top_box *box = &now[i].boxes[pane];
            if (!tf_model.view.frozen || (pane != TOP_PANE_MESSAGES && box->rows > 0)) {
                assert_memory_equal(box, &before[i].boxes[pane], sizeof *box);
            }
        }
    }
}

static void empty_panes_give_their_room_to_the_logs(void **)
{
    static const int screens[][2] = {{100, 36}, {120, 36}, {120, 40}};
    tf_begin(5);
    tf_update();

    for (size_t i = 0; i < sizeof screens / sizeof screens[0]; i++) {
        struct top_layout layout;
        top_layout_make(&tf_model, screens[i][0], screens[i][1], &layout);
        assert_int_equal(layout.boxes[TOP_PANE_LOGS].width, screens[i][0]);
        assert_int_not_equal(layout.boxes[TOP_PANE_ROLES].rows, 0);
        assert_int_equal(layout.boxes[TOP_PANE_COMMITS].rows, 0);
        assert_int_equal(layout.boxes[TOP_PANE_FAILOVERS].rows, 0);
    }
}

static void nothing_that_the_cluster_does_moves_a_filled_pane(void **state)
{
    (void)state;
    for (uint32_t nodes = 5; nodes <= 15; nodes += 2) {
        struct top_layout first[SIZES];
        tf_begin(nodes);
        tf_history();
        raft_failovers_add(&tf_model.timeline.failovers);
        make_layouts(first);

        tf_logs(80, 24);
        tf_model.has_load = true;
        expect_places(first);
        tf_trouble();
        tf_model.details.logs[0].runs.list[1].term = 6; /* a conflict */
        expect_places(first);
        tf_freeze();
        expect_places(first);
    }
}

/* Lists the upper left corner and the title of each pane, as the screen shows them. */
static void list_titles(int width, int height, char *list, size_t bytes)
{
    static const char *const titles[] = {"+ Nodes ", "+ O Roles", "+ L Logs",     "+ T Events",
                                         "+ V ",     "+ P Comm",  "+ F Failovers"};
    char *screen = tf_draw(width, height);
    list[0] = '\0';
    for (size_t i = 0; i < sizeof titles / sizeof titles[0]; i++) {
        const char *title = strstr(screen, titles[i]);
        int x = 0;
        int y = 0;
        for (const char *at = screen; title != nullptr && at < title; at++) {
            x = *at == '\n' ? 0 : x + 1;
            y += *at == '\n' ? 1 : 0;
        }
        raft_text_append(list, bytes, "%s at %d,%d ", titles[i], x, y);
    }
    free(screen);
}

static void one_more_member_moves_no_pane(void **state)
{
    (void)state;
    static const int widths[] = {60, 80, 100, 120, 160, 200};
    for (uint32_t nodes = 3; nodes <= 7; nodes += 2) {
        for (size_t i = 0; i < sizeof widths / sizeof widths[0]; i++) {
            for (int height = 14; height <= 50; height++) {
                char lists[2][256];
                for (uint32_t more = 0; more < 2; more++) {
                    tf_begin(nodes + more);
                    tf_update();
                    list_titles(widths[i], height, lists[more], sizeof lists[more]);
                }
                assert_string_equal(lists[0], lists[1]);
            }
        }
    }
}

static void a_sixth_node_has_its_three_rows_at_80x24(void **state)
{
    (void)state;
    tf_begin(6);
    tf_logs(80, 24);
    tf_history();
    tf_update();
    tf_expect(80, 24, "|   n6   follower ", true);
    tf_expect(80, 24, "\n| n6 ..", true);
    tf_expect(80, 24, "|| n6 ", true);
    tf_expect(80, 24, "\n+ T Events ---", true);
}

/* The axis once grew with the age of the cluster, and the names moved with their lines. */
static void the_roles_of_a_young_cluster_keep_their_axis_and_names(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_update();
    tf_expect(80, 24, "==leader= ||", true);

    tf_model.timeline.begin = tf_model.timeline.end - TF_SECOND;
    tf_expect(80, 24, " Roles, last 16 s ", true);
}

static void the_ring_gets_the_room_of_panes_that_would_only_say_ok(void **state)
{
    (void)state;
    tf_begin(5);
    tf_checks();
    tf_update();

    struct top_layout layout;
    top_layout_make(&tf_model, 200, 50, &layout);
    const struct top_box *ring = &layout.boxes[TOP_PANE_VOTES];
    assert_int_equal(layout.boxes[TOP_PANE_LINKS].rows + layout.boxes[TOP_PANE_CHECKS].rows, 0);
    assert_int_equal(ring->y, layout.boxes[TOP_PANE_LOGS].y);
    assert_int_equal(ring->y + ring->rows, layout.end);

    tf_model.view.topology.count = 1; /* The links have delays. */
    top_layout_make(&tf_model, 200, 50, &layout);
    assert_int_not_equal(layout.boxes[TOP_PANE_LINKS].rows, 0);
}

/* Each heartbeat draws new timeouts, so the title named another node in almost every frame. */
static void the_next_timer_is_named_only_in_a_race(void **state)
{
    (void)state;
    tf_begin(5);
    tf_update();
    tf_expect(80, 24, " next ", false);
    tf_expect(80, 24, " w write ", true);

    tf_lose_leader(4);
    tf_update();
    tf_expect(80, 24, " next ", true);
}

static void one_key_enlarges_hides_and_shows_a_pane(void **state)
{
    (void)state;
    tf_begin(5);
    tf_update();
    char *normal = tf_draw(80, 24);
    tf_expect(80, 24, "+ L Logs ", true);

    tf_type("L");
    tf_expect(80, 24, "\n+ L Logs ", true);
    tf_expect(80, 24, "Events", false);
    tf_expect(80, 24, "L to hide it", true);

    tf_type("L");
    tf_expect(80, 24, "+ L Logs ", false);
    tf_expect(80, 24, "hidden:  L Logs", true);

    tf_type("LT\033"); /* Esc restores the enlarged events. */
    char *restored = tf_draw(80, 24);
    assert_string_equal(restored, normal);
    free(restored);
    free(normal);
}

static void a_pane_without_a_place_is_only_enlarged(void **state)
{
    (void)state;
    tf_begin(5);
    tf_update();
    for (int i = 0; i < 2; i++) {
        tf_type("I");
        tf_expect(80, 24, "from n5", true);
        tf_type("I");
        tf_expect(80, 24, "Links", false);
    }
}

static void expect_each_cell_in_one_pane(int width, int height)
{
    struct top_layout layout;
    top_layout_make(&tf_model, width, height, &layout);

    for (int cell = (1 + layout.why_rows) * width; cell < (height - 2) * width; cell += 7) {
        int x = cell % width;
        int y = cell / width;
        int panes = 0;
        for (enum top_pane pane = 0; pane < TOP_PANE_COUNT; pane++) {
            const struct top_box *box = &layout.boxes[pane];
            panes +=
                x >= box->x && x < box->x + box->width && y >= box->y && y < box->y + box->rows;
            assert_true(!tf_model.is_hidden[pane] || box->rows == 0);
        }
        assert_int_equal(panes, 1);
    }
}

static void the_other_panes_fill_the_room_of_hidden_ones(void **state)
{
    (void)state;
    for (uint32_t nodes = 3; nodes <= 15; nodes += 4) {
        tf_begin(nodes);
        for (uint32_t mask = 0; mask < 1U << TOP_PANE_COUNT; mask++) {
            tf_model.view.frozen = (mask & 1) != 0; /* The nodes cannot be hidden. */
            for (enum top_pane pane = TOP_PANE_ROLES; pane < TOP_PANE_COUNT; pane++) {
                tf_model.is_hidden[pane] = (mask >> pane & 1) != 0;
            }

            for (size_t i = 0; i < SIZES && !tf_model.is_hidden[TOP_PANE_CHECKS]; i++) {
                expect_each_cell_in_one_pane(sizes[i].width, sizes[i].height);
            }
        }
    }
}

static void the_key_of_each_pane_is_in_the_table_of_keys(void **state)
{
    (void)state;
    for (enum top_pane pane = 0; pane < TOP_PANE_COUNT; pane++) {
        uint32_t key = top_pane_table[pane].key;
        assert_true(key == 0 || top_key_find(key)->act == TOP_ACT_PANE);
    }
}

static int finish(void **state)
{
    (void)state;
    top_model_forget(&tf_model);
    top_frame_finish(&tf_frame);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(empty_panes_give_their_room_to_the_logs),
        cmocka_unit_test(nothing_that_the_cluster_does_moves_a_filled_pane),
        cmocka_unit_test(one_more_member_moves_no_pane),
        cmocka_unit_test(a_sixth_node_has_its_three_rows_at_80x24),
        cmocka_unit_test(the_roles_of_a_young_cluster_keep_their_axis_and_names),
        cmocka_unit_test(the_ring_gets_the_room_of_panes_that_would_only_say_ok),
        cmocka_unit_test(the_next_timer_is_named_only_in_a_race),
        cmocka_unit_test(one_key_enlarges_hides_and_shows_a_pane),
        cmocka_unit_test(a_pane_without_a_place_is_only_enlarged),
        cmocka_unit_test(the_other_panes_fill_the_room_of_hidden_ones),
        cmocka_unit_test(the_key_of_each_pane_is_in_the_table_of_keys),
    };
    return cmocka_run_group_tests(tests, nullptr, finish);
}
