/* SPDX-License-Identifier: MIT
 *
 * What a sequence diagram says about roles and messages. Times are in ms here.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "raft/known.h"
#include "record/diagram_internal.h"
#include "unit/output_fixture.h"

#define MS UINT64_C(1000000)

static struct diagram *diagram;
static char *svg;

static int set_up(void **state)
{
    static const struct raft_view view = {.nodes_count = 2, .nodes = {{.id = 1}, {.id = 2}}};
    (void)state;
    diagram = diagram_create(&view);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    diagram_free(&diagram);
    free(svg);
    svg = nullptr;
    return 0;
}

static void draw(void)
{
    size_t bytes = 0;
    FILE *file = open_memstream(&svg, &bytes);
    diagram_write(diagram, file);
    assert_int_equal(fclose(file), 0);
}

static int count(const char *part)
{
    int found = 0;
    for (const char *at = strstr(svg, part); at != nullptr; at = strstr(at + 1, part)) {
        found++;
    }
    return found;
}

static void a_line_shows_each_role_in_its_time(void **state)
{
    struct raft_timeline_span spans[] = {
        {1 * MS, RAFT_TIMELINE_FOLLOWER, 1, false},   {2 * MS, RAFT_TIMELINE_LEADER, 2, false},
        {10 * MS, RAFT_TIMELINE_PAUSED, 2, false},    {20 * MS, RAFT_TIMELINE_STALE, 2, false},
        {30 * MS, RAFT_TIMELINE_UNKNOWN, 2, false},   {40 * MS, RAFT_TIMELINE_CANDIDATE, 3, false},
        {50 * MS, RAFT_TIMELINE_CANDIDATE, 4, false}, {60 * MS, RAFT_TIMELINE_LEADER, 4, false}};
    const struct raft_timeline timeline = {.reading.is_complete = true,
                                           .nodes_count = 1,
                                           .nodes = {{.id = 1, .count = 8, .spans = spans}}};
    (void)state;
    diagram_add_roles(diagram, &timeline, 10 * MS, 60 * MS);
    draw();
    assert_int_equal(count("\"label\">leader<"), 1);
    assert_int_equal(count("\"label\">down<"), 1);
    assert_int_equal(count("\"note\">paused<"), 1);
    assert_int_equal(count("\"note\">leader, term 2<"), 1);
    assert_int_equal(count("\"note\">unknown<"), 1);
    assert_int_equal(count("\"note\">candidate, term "), 2);
    assert_int_equal(count("leader, term 4"), 0);
    assert_int_equal(count("<path class=\"leader\""), 2);
    assert_int_equal(count("<path class=\"candidate\""), 2);
    assert_int_equal(count(">40.00 ms<"), 1);
}

static void an_arrow_shows_the_fate_of_its_message(void **state)
{
    struct raft_message_flow flow = {.message = {.type = RAFT_MESSAGE_VOTE, .from = 1, .to = 2}};
    (void)state;
    assert_false(diagram_add_message(diagram, &flow));
    for (uint64_t i = 1; i <= 6; i++) { /* Three are lost, two are not seen, and one arrives. */
        flow.sent = i * MS;
        flow.is_unknown = i == 4 || i == 5;
        flow.received = i == 6 ? 9 * MS : 0;
        assert_true(diagram_add_message(diagram, &flow));
    }
    draw();
    assert_int_equal(count("\"arrow lost\""), 1);
    assert_int_equal(count("\"arrow unseen\""), 1);
    assert_int_equal(count("\"arrow vote\""), 1);
    assert_int_equal(count("(3 times)"), 1);
    assert_int_equal(count("(2 times)"), 1);
    assert_int_equal(count(">8.00 ms<"), 1);
    assert_true(diagram->arrows[2].begin < diagram->arrows[2].end);
}

static void only_a_higher_commit_index_is_drawn(void **state)
{
    static const raft_index commits[] = {4, 4, 6, 5, RAFT_UNREAD, 6};
    struct raft_message_flow flow = {.message = {.type = RAFT_MESSAGE_APPEND, .from = 1, .to = 2}};
    (void)state;
    for (size_t i = 0; i < sizeof commits / sizeof commits[0]; i++) {
        flow.sent += MS;
        flow.received = flow.sent + 1;
        flow.message.append.commit = commits[i];
        assert_true(diagram_add_message(diagram, &flow));
    }
    draw();
    assert_int_equal(count("\"note\">commit "), 1);
    assert_int_equal(count("\"note\">commit 6<"), 1);
}

static void add(uint64_t sent, uint64_t received, raft_id from, raft_id to,
                enum raft_message_type type)
{
    const struct raft_message_flow flow = {.sent = sent * MS,
                                           .received = received * MS,
                                           .message = {.type = type, .from = from, .to = to}};
    assert_true(diagram_add_message(diagram, &flow));
}

static void a_small_diagram_has_each_part_at_its_place(void **state)
{
    (void)state;
    diagram_set_begin(diagram, 1 * MS);
    diagram_add_commit(diagram, 9 * MS, 2, 7);
    diagram_add_comment(diagram, 2 * MS, "<a & b>\x01");
    add(3, 4, 1, 2, RAFT_MESSAGE_TIMEOUT_NOW);
    add(3, 4, 1, 7, RAFT_MESSAGE_TIMEOUT_NOW);
    add(5, 6, 7, 1, RAFT_MESSAGE_APPEND_REPLY);
    add(7, 0, 2, 1, RAFT_MESSAGE_TIMEOUT_NOW);
    draw();
    for (char *at = strchr(svg, '"'); at != nullptr; at = strchr(at, '"')) {
        *at = '\'';
    }
    assert_int_equal(count("width='820' height='318'"), 1);
    assert_string_equal(
        strstr(svg, "<text x='665' y='70'"),
        "<text x='665' y='70' class='name'>n7</text>\n"
        "<text x='665' y='86' class='label'>unknown</text>\n"
        "<path class='unknown' d='M665 96V278'/>\n"
        "<rect y='109' width='100%' height='26' fill='#f1f3f5'/>\n"
        "<path class='arrow vote' marker-end='url(#vote)' d='M210 148L430 174'/>\n"
        "<path class='arrow vote' marker-end='url(#vote)' d='M210 148L660 174'/>\n"
        "<path class='arrow reply' marker-end='url(#reply)' d='M660 200L210 226'/>\n"
        "<path class='arrow lost' d='M430 226L298 239m-5 -5l10 10m0 -10l-10 10'/>\n"
        "<text x='325' y='145' class='label'>timeout_now: term 0</text>\n"
        "<text x='545' y='197' class='label'>append_reply: term 0, refuses 0, may agree at "
        "0^0</text>\n"
        "<text x='315' y='223' class='label'>timeout_now: term 0</text>\n"
        "<text x='90' y='126' class='comment'>&#60;a &#38; b&#62;&#65533;</text>\n"
        "<text x='70' y='151' class='time'>2.00 ms</text>\n"
        "<text x='70' y='177' class='time'>3.00 ms</text>\n"
        "<text x='70' y='203' class='time'>4.00 ms</text>\n"
        "<text x='70' y='229' class='time'>5.00 ms</text>\n"
        "<text x='70' y='255' class='time'>8.00 ms</text>\n"
        "<text x='445' y='256' class='note'>commit 7</text>\n"
        "</svg>\n");
}

static void only_equal_lost_messages_are_one_arrow(void **state)
{
    (void)state;
    add(1, 0, 1, 2, RAFT_MESSAGE_TIMEOUT_NOW);
    add(2, 0, 1, 3, RAFT_MESSAGE_TIMEOUT_NOW);
    add(3, 0, 2, 3, RAFT_MESSAGE_TIMEOUT_NOW);
    add(4, 0, 2, 3, RAFT_MESSAGE_READ);
    add(5, 6, 2, 3, RAFT_MESSAGE_READ);
    add(7, 0, 2, 3, RAFT_MESSAGE_READ);
    assert_int_equal(diagram->arrows_count, 6);
}

static void roles_are_drawn_from_the_first_message_to_the_last(void **state)
{
    struct raft_timeline_span spans[] = {{1 * MS, RAFT_TIMELINE_LEADER, 1, false},
                                         {3 * MS, RAFT_TIMELINE_FOLLOWER, 2, false},
                                         {4 * MS, RAFT_TIMELINE_FOLLOWER, 3, false},
                                         {5 * MS, RAFT_TIMELINE_PRE_VOTE, 3, false},
                                         {5 * MS + 1, RAFT_TIMELINE_CANDIDATE, 4, false}};
    struct raft_timeline_span unknown = {1 * MS, RAFT_TIMELINE_UNKNOWN, 0, false};
    const struct raft_timeline timeline = {
        .nodes_count = 2,
        .nodes = {{.id = 1, .count = 5, .spans = spans}, {.id = 2, .count = 1, .spans = &unknown}}};
    (void)state;
    add(2, 5, 1, 2, RAFT_MESSAGE_READ);
    diagram_add_roles_of_messages(diagram, &timeline);
    draw();
    assert_int_equal(count("\"label\">leader<") + count("\"label\">down<"), 2);
    assert_int_equal(count("\"note\">follower, term "), 1);
    assert_int_equal(count("\"note\">candidate, term 3<"), 1);
}

static void rows_are_lower_only_if_the_diagram_then_fits_a_page(void **state)
{
    static const uint32_t rows[][2] = {{17, ROW}, {40, 22}, {60, ROW}}; /* messages, height */
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (raft_id k = 0; k < rows[i][0]; k++) {
            add(1 + 2 * k, 2 + 2 * k, 1 + k % 2, 2 - k % 2, RAFT_MESSAGE_READ);
        }
        draw();
        assert_int_equal(diagram->row_height, rows[i][1]);
        assert_int_equal(diagram->is_tight, i == 1);
        assert_int_equal(tear_down(state) + set_up(state), 0);
    }
}

static void a_diagram_that_is_empty_or_not_written_is_an_error(void **state)
{
    const struct call call = {.command = command_find("trace")};
    (void)state;
    output_begin();
    int empty = diagram_save(&call, diagram, "-");
    add(1, 2, 1, 2, RAFT_MESSAGE_READ);
    int full = diagram_save(&call, diagram, "/dev/full");
    int written = diagram_save(&call, diagram, "-");
    output_end();
    assert_true(empty == EXIT_FALSE && full != EXIT_DONE && written == EXIT_DONE);
    expect_output("cannot write /dev/full");
    expect_output("</svg>\n");
    expect_part("messages drawn", false);
}

/* A restarted node may send before the supervisor tells that it is up. */
static void a_node_that_sends_is_not_drawn_as_down(void **state)
{
    (void)state;
    add(1, 2, 1, 2, RAFT_MESSAGE_READ);
    draw();
    assert_int_equal(count("<path class=\"down\" d=\"M205 96V122\""), 1);
    assert_int_equal(count("<path class=\"unknown\""), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_line_shows_each_role_in_its_time, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_arrow_shows_the_fate_of_its_message, set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_a_higher_commit_index_is_drawn, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_small_diagram_has_each_part_at_its_place, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(only_equal_lost_messages_are_one_arrow, set_up, tear_down),
        cmocka_unit_test_setup_teardown(roles_are_drawn_from_the_first_message_to_the_last, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(rows_are_lower_only_if_the_diagram_then_fits_a_page, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_diagram_that_is_empty_or_not_written_is_an_error, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_node_that_sends_is_not_drawn_as_down, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
