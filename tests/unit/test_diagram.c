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
    svg = NULL;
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
    for (const char *at = strstr(svg, part); at != NULL; at = strstr(at + 1, part)) {
        found++;
    }
    return found;
}

static void a_line_shows_each_role_in_its_time(void **state)
{
    struct raft_timeline_span spans[] = {
        {1 * MS, RAFT_TIMELINE_FOLLOWER, 1},   {2 * MS, RAFT_TIMELINE_LEADER, 2},
        {10 * MS, RAFT_TIMELINE_PAUSED, 2},    {20 * MS, RAFT_TIMELINE_STALE, 2},
        {30 * MS, RAFT_TIMELINE_UNKNOWN, 2},   {40 * MS, RAFT_TIMELINE_CANDIDATE, 3},
        {50 * MS, RAFT_TIMELINE_CANDIDATE, 4}, {60 * MS, RAFT_TIMELINE_LEADER, 4}};
    const struct raft_timeline timeline = {
        .is_complete = true, .nodes_count = 1, .nodes = {{.id = 1, .count = 8, .spans = spans}}};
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_line_shows_each_role_in_its_time, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_arrow_shows_the_fate_of_its_message, set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_a_higher_commit_index_is_drawn, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
