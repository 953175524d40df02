/* SPDX-License-Identifier: MIT
 *
 * Roles over time, from events and samples.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "recorder/timeline.h"

static struct raft_timeline timeline;
static uint64_t seq;

static int set_up(void **state)
{
    (void)state;
    timeline.is_complete = true;
    seq = 0;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    raft_timeline_free(&timeline);
    return 0;
}

static void add(raft_id id, enum raft_shm_event_type type, uint64_t a, uint64_t b, uint64_t term,
                uint64_t time)
{
    const struct raft_shm_event event = {
        .seq = ++seq, .type = type, .node = id, .a = a, .b = b, .c = term};
    raft_timeline_event(&timeline, &event, time);
}

static void turn(raft_id id, enum raft_role role, raft_term term, uint64_t time)
{
    add(id, RAFT_SHM_EVENT_ROLE, 0, role, term, time);
}

static void process(raft_id id, enum raft_shm_process state, uint64_t time)
{
    add(id, RAFT_SHM_EVENT_PROCESS, state, 0, 0, time);
}

/* Compares the spans of a node: "10 follower 1, 20 leader 2". */
static void expect_spans(raft_id id, const char *wanted)
{
    char text[400] = "";
    const struct raft_timeline_node *node = raft_timeline_find(&timeline, id);
    assert_non_null(node);
    for (uint32_t i = 0; i < node->count; i++) {
        size_t used = strlen(text);
        snprintf(text + used, sizeof text - used, "%s%u %s %u", i > 0 ? ", " : "",
                 (unsigned)node->spans[i].begin, raft_timeline_state_name(node->spans[i].state),
                 (unsigned)node->spans[i].term);
    }
    assert_string_equal(text, wanted);
}

static void a_candidate_has_the_term_of_its_election(void **state)
{
    (void)state;
    turn(1, RAFT_ROLE_CANDIDATE, 1, 20);
    add(1, RAFT_SHM_EVENT_SUBSTATE, RAFT_SUBSTATE_STARTING_ELECTION, RAFT_ROLE_CANDIDATE, 1, 21);
    add(1, RAFT_SHM_EVENT_TRACE, RAFT_TRACE_ELECTION_STARTED, 0, 2, 22);
    add(1, RAFT_SHM_EVENT_SUBSTATE, RAFT_SUBSTATE_VOTING, RAFT_ROLE_CANDIDATE, 1, 23);
    add(1, RAFT_SHM_EVENT_LEADER, 0, 0, 2, 24);
    expect_spans(1, "20 pre_vote 1, 22 candidate 2");
}

static void an_election_has_its_steps(void **state)
{
    (void)state;
    process(1, RAFT_SHM_PROCESS_UP, 10);
    turn(1, RAFT_ROLE_CANDIDATE, 0, 20);
    add(1, RAFT_SHM_EVENT_SUBSTATE, RAFT_SUBSTATE_PRE_VOTE, RAFT_ROLE_CANDIDATE, 0, 20);
    add(1, RAFT_SHM_EVENT_SUBSTATE, RAFT_SUBSTATE_VOTING, RAFT_ROLE_CANDIDATE, 1, 30);
    turn(1, RAFT_ROLE_LEADER, 1, 40);
    expect_spans(1, "10 follower 0, 20 pre_vote 0, 30 candidate 1, 40 leader 1");
    assert_string_equal(raft_timeline_role_name(timeline.nodes[0].spans[1].state), "candidate");
    assert_int_equal(raft_timeline_summarize(&timeline.nodes[0], 15, 35).state,
                     RAFT_TIMELINE_CANDIDATE);
}

/* n1 is paused while n2 becomes the leader. It goes on as a stale leader. */
static void a_former_leader_is_stale(void **state)
{
    (void)state;
    turn(1, RAFT_ROLE_LEADER, 1, 10);
    process(1, RAFT_SHM_PROCESS_PAUSED, 20);
    turn(2, RAFT_ROLE_LEADER, 2, 30);
    process(1, RAFT_SHM_PROCESS_UP, 40);
    turn(1, RAFT_ROLE_FOLLOWER, 2, 50);
    turn(3, RAFT_ROLE_LEADER, 3, 60);
    expect_spans(1, "10 leader 1, 20 paused 1, 40 stale_leader 1, 50 follower 2");
    expect_spans(2, "30 leader 2, 60 stale_leader 2");
}

/* Without its own events the role of a running node is unknown, unless a sample tells it. */
static void samples_tell_what_events_do_not(void **state)
{
    (void)state;
    static struct raft_view view;
    view = (struct raft_view){.nodes_count = 1};
    view.nodes[0] = (struct raft_view_node){
        .id = 1, .member = RAFT_MEMBER_VOTER, .process = RAFT_SHM_PROCESS_UP, .has_record = true};
    view.nodes[0].node.term = 5;
    timeline.is_complete = false;
    process(1, RAFT_SHM_PROCESS_UP, 10);
    raft_timeline_sample(&timeline, &view, 20); /* It is older than the event. */
    expect_spans(1, "10 unknown 0");
    view.seq = seq;
    raft_timeline_sample(&timeline, &view, 20);
    raft_timeline_sample(&timeline, &view, 30);
    expect_spans(1, "10 unknown 0, 20 follower 5");
    assert_int_equal(raft_timeline_known(&timeline), 20);
    view.nodes[0].process = RAFT_SHM_PROCESS_PAUSED;
    raft_timeline_sample(&timeline, &view, 40);
    process(1, RAFT_SHM_PROCESS_UP, 50);
    expect_spans(1, "10 unknown 0, 20 follower 5, 40 paused 5, 50 follower 5");
}

/* Days of elections need no more memory than some hours. */
static void old_spans_are_forgotten(void **state)
{
    (void)state;
    for (uint32_t i = 1; i <= 2 * RAFT_TIMELINE_SPANS; i++) {
        turn(1, i % 2 == 1 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER, i, i);
    }
    const struct raft_timeline_node *node = raft_timeline_find(&timeline, 1);
    assert_true(node->count <= RAFT_TIMELINE_SPANS);
    assert_int_equal(node->spans[node->count - 1].begin, 2 * RAFT_TIMELINE_SPANS);
    assert_int_equal(raft_timeline_known(&timeline), node->spans[0].begin);
}

/* A probe shows a leader without its term. */
static void a_new_leader_does_not_get_an_old_term(void **state)
{
    (void)state;
    const struct raft_shm_event leads = {.type = RAFT_SHM_EVENT_LEADER, .node = 1, .a = 1, .d = 1};
    turn(1, RAFT_ROLE_FOLLOWER, 3, 10);
    add(1, RAFT_SHM_EVENT_LEADER, 0, 1, 3, 20);
    raft_timeline_event(&timeline, &leads, 30);
    assert_int_equal(raft_timeline_leader(&timeline, 3), 0);
    assert_int_equal(raft_timeline_leader(&timeline, 0), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static void a_node_is_not_down_while_it_starts(void **state)
{
    (void)state;
    add(1, RAFT_SHM_EVENT_PROCESS, RAFT_SHM_PROCESS_DOWN, 0, 0, 10);
    add(1, RAFT_SHM_EVENT_PROCESS, RAFT_SHM_PROCESS_STARTING, 0, 0, 20);
    add(1, RAFT_SHM_EVENT_PROCESS, RAFT_SHM_PROCESS_UP, 0, 0, 30);
    assert_int_equal(timeline.nodes[0].count, 2);
    assert_int_equal(timeline.nodes[0].spans[1].begin, 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_node_is_not_down_while_it_starts, set_up, tear_down),
        TEST(an_election_has_its_steps),
        TEST(a_candidate_has_the_term_of_its_election),
        TEST(a_former_leader_is_stale),
        TEST(samples_tell_what_events_do_not),
        TEST(old_spans_are_forgotten),
        TEST(a_new_leader_does_not_get_an_old_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
