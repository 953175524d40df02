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

#include "shm/cause.h"
#include "shm/event_fields.h"
#include "timeline/timeline.h"

static struct raft_timeline timeline;
static uint64_t seq;

static int set_up(void **state)
{
    (void)state;
    timeline.reading.is_complete = true;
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
        .seq = ++seq, .type = type, .node = id, .numbers = {a, b, term}};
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

/* The nodes lose their data while all are down. */
static void terms_may_begin_anew_after_all_nodes_were_down(void **state)
{
    (void)state;
    turn(1, RAFT_ROLE_LEADER, 2, 10);
    turn(2, RAFT_ROLE_LEADER, 3, 20);
    process(2, RAFT_SHM_PROCESS_DOWN, 30);
    turn(1, RAFT_ROLE_LEADER, 2, 35);
    process(1, RAFT_SHM_PROCESS_DOWN, 40);
    process(1, RAFT_SHM_PROCESS_UP, 50);
    turn(1, RAFT_ROLE_LEADER, 2, 60);
    expect_spans(1, "10 leader 2, 20 stale_leader 2, 40 down 2, 50 follower 2, 60 leader 2");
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
    timeline.reading.is_complete = false;
    process(1, RAFT_SHM_PROCESS_UP, 10);
    raft_timeline_sample(&timeline, &view, 20); /* It is older than the event. */
    expect_spans(1, "10 unknown 0");
    view.seq = seq;
    raft_timeline_sample(&timeline, &view, 20);
    raft_timeline_sample(&timeline, &view, 30);
    expect_spans(1, "10 unknown 0, 20 follower 5");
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
    const struct raft_shm_event leads = {
        .type = RAFT_SHM_EVENT_LEADER, .node = 1, .leader.id = 1, .leader.lacks_term = 1};
    turn(1, RAFT_ROLE_FOLLOWER, 3, 10);
    add(1, RAFT_SHM_EVENT_LEADER, 0, 1, 3, 20);
    raft_timeline_event(&timeline, &leads, 30);
    assert_int_equal(raft_timeline_leader(&timeline, 3, 0, UINT64_MAX), 0);
    assert_int_equal(raft_timeline_leader(&timeline, 0, 0, UINT64_MAX), 1);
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

static void tell(raft_id id, uint32_t change, uint64_t time)
{
    const struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_CLUSTER, .node = id, .data.change = change};
    raft_timeline_event(&timeline, &event, time);
}

static void a_leader_follows_what_is_seen_of_its_majority(void **state)
{
    (void)state;
    turn(1, RAFT_ROLE_LEADER, 2, 10);
    tell(1, RAFT_SHM_CHANGE_STALE, 20);
    tell(1, RAFT_SHM_CHANGE_UNSURE, 30);
    turn(2, RAFT_ROLE_LEADER, 9, 35); /* of other voters */
    tell(1, RAFT_SHM_CHANGE_FOLLOWED, 40);
    tell(1, RAFT_SHM_CHANGE_STALE, 50);
    turn(1, RAFT_ROLE_LEADER, 10, 60);
    expect_spans(1, "10 leader 2, 20 stale_leader 2, 30 unknown 2, 40 leader 2, 50 stale_leader 2, "
                    "60 leader 10");
}

static void without_terms_the_majority_or_else_the_last_one_leads(void **state)
{
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_ROLE, .role.to = RAFT_ROLE_LEADER, .role.lacks_term = 1};
    (void)state;
    for (event.node = 1; event.node <= 2; event.node++) {
        raft_timeline_event(&timeline, &event, UINT64_C(10) * event.node);
    }
    turn(3, RAFT_ROLE_FOLLOWER, 0, 30);
    turn(4, RAFT_ROLE_FOLLOWER, 0, 30);
    event = (struct raft_shm_event){
        .type = RAFT_SHM_EVENT_LEADER, .leader.id = 1, .leader.lacks_term = 1};
    for (event.node = 3; event.node <= 4; event.node++) { /* Two of four are too few. */
        raft_timeline_event(&timeline, &event, UINT64_C(20) * event.node);
    }
    expect_spans(1, "10 leader 0, 20 stale_leader 0, 80 leader 0");
    expect_spans(2, "20 leader 0, 80 stale_leader 0");
}

static void a_node_keeps_its_term_through_a_pause_and_an_exit(void **state)
{
    (void)state;
    turn(1, RAFT_ROLE_LEADER, 4, 10);
    process(1, RAFT_SHM_PROCESS_PAUSED, 20);
    process(1, RAFT_SHM_PROCESS_PAUSED, 25);
    process(1, RAFT_SHM_PROCESS_UP, 30);
    process(1, RAFT_SHM_PROCESS_STOPPING, 35);
    process(1, RAFT_SHM_PROCESS_BACKOFF, 40);
    process(1, RAFT_SHM_PROCESS_UP, 50);
    add(1, RAFT_SHM_EVENT_SUBSTATE, RAFT_SUBSTATE_INSTALLING_SNAPSHOT, RAFT_ROLE_FOLLOWER, 6, 60);
    expect_spans(1, "10 leader 4, 20 paused 4, 30 leader 4, 40 down 4, 50 follower 4, 60 "
                    "installing_snapshot 6");
    assert_int_equal(raft_timeline_summarize(&timeline.nodes[0], 20, 30).state,
                     RAFT_TIMELINE_PAUSED);
    assert_int_equal(raft_timeline_summarize(&timeline.nodes[0], 19, 30).state,
                     RAFT_TIMELINE_LEADER);
    assert_int_equal(raft_timeline_summarize(&timeline.nodes[0], 20, 31).state,
                     RAFT_TIMELINE_LEADER);
    assert_int_equal(raft_timeline_summarize(&timeline.nodes[0], 0, 10).state,
                     RAFT_TIMELINE_UNKNOWN);
}

static void a_leader_that_dies_at_once_has_led(void **state)
{
    (void)state;
    turn(1, RAFT_ROLE_LEADER, 4, 10);
    process(1, RAFT_SHM_PROCESS_DOWN, 9); /* It has read the clock earlier. */
    expect_spans(1, "10 leader 4, 10 down 4");
}

static void after_lost_events_no_role_is_assumed(void **state)
{
    static struct raft_view view = {.nodes_count = 2,
                                    .nodes = {{.id = 3,
                                               .process = RAFT_SHM_PROCESS_UP,
                                               .has_record = true,
                                               .stale_leader = true,
                                               .node = {.role = RAFT_ROLE_LEADER, .term = 5}},
                                              {.id = 4, .process = RAFT_SHM_PROCESS_DOWN}}};
    (void)state;
    process(1, RAFT_SHM_PROCESS_UP, 10);
    raft_timeline_gap(&timeline, 14);
    turn(2, RAFT_ROLE_LEADER, 6, 20);
    raft_timeline_end(&timeline, &view, 30);
    expect_spans(1, "10 follower 0, 15 unknown 0");
    expect_spans(2, "10 unknown 0, 20 leader 6");
    expect_spans(3, "10 stale_leader 5");
    assert_null(raft_timeline_find(&timeline, 4)); /* It is no member and has never run. */
}

static void the_time_before_an_unseen_end_is_unknown(void **state)
{
    static struct raft_view view = {.nodes_count = 1,
                                    .nodes = {{.id = 2,
                                               .member = RAFT_MEMBER_VOTER,
                                               .process = RAFT_SHM_PROCESS_DOWN,
                                               .has_record = true,
                                               .service.process = RAFT_SHM_PROCESS_UP}}};
    (void)state;
    turn(1, RAFT_ROLE_LEADER, 4, 10);
    turn(2, RAFT_ROLE_FOLLOWER, 4, 10);
    add(1, RAFT_SHM_EVENT_TRACE, RAFT_TRACE_COMMITTED, 0, 1, 20);
    add(1, RAFT_SHM_EVENT_PROCESS, RAFT_SHM_PROCESS_DOWN, 0, UINT64_MAX, 30);
    expect_spans(1, "10 leader 4, 20 unknown 4, 30 down 4");
    view.supervised = true;
    raft_timeline_end(&timeline, &view, 40);
    view.supervised = false;
    view.cluster.lacks = RAFT_CAN_CONTROL;
    raft_timeline_end(&timeline, &view, 40);
    expect_spans(2, "10 follower 4");
    view.cluster.lacks = 0;
    raft_timeline_end(&timeline, &view, 40);
    expect_spans(2, "10 follower 4, 11 unknown 4, 40 down 4");
}

static void watch(raft_id id, enum raft_shm_process to, uint64_t time)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROCESS,
                                         .node = id,
                                         .process.state = to,
                                         .data.change = RAFT_SHM_CHANGE_WATCHER};
    raft_timeline_event(&timeline, &event, time);
}

static void a_watched_leader_stays_until_an_event_says_otherwise(void **state)
{
    (void)state;
    watch(1, RAFT_SHM_PROCESS_STARTING, 10);
    watch(2, RAFT_SHM_PROCESS_UP, 15);
    turn(1, RAFT_ROLE_LEADER, 4, 20);
    turn(2, RAFT_ROLE_LEADER, 9, 30); /* It may be of another cluster. */
    watch(2, RAFT_SHM_PROCESS_UP, 35);
    watch(1, RAFT_SHM_PROCESS_DOWN, 40);
    expect_spans(1, "10 unknown 0, 20 leader 4, 40 unknown 4");
    expect_spans(2, "10 unknown 0, 30 leader 9");
}

static void a_probe_changes_only_the_role_of_a_node_that_runs(void **state)
{
    const uint64_t leads = RAFT_SHM_ROLE_BASE + (uint32_t)RAFT_ROLE_LEADER;
    const struct raft_shm_event no_term = {
        .type = RAFT_SHM_EVENT_LEADER, .node = 1, .leader.id = 1, .leader.lacks_term = 1};
    (void)state;
    turn(1, RAFT_ROLE_FOLLOWER, 3, 10);
    add(1, RAFT_SHM_EVENT_LEADER, 0, leads, 4, 20);
    raft_timeline_event(&timeline, &no_term, 25);
    process(1, RAFT_SHM_PROCESS_PAUSED, 30);
    add(1, RAFT_SHM_EVENT_LEADER, 0, RAFT_SHM_ROLE_UNKNOWN, 4, 40);
    process(1, RAFT_SHM_PROCESS_DOWN, 50);
    add(1, RAFT_SHM_EVENT_LEADER, 0, leads, 4, 60);
    add(1, RAFT_SHM_EVENT_LEADER, 0, RAFT_SHM_ROLE_UNKNOWN, 4, 70);
    process(1, RAFT_SHM_PROCESS_UP, 80);
    add(1, RAFT_SHM_EVENT_LEADER, 2, 0, 5, 90);
    expect_spans(1,
                 "10 follower 3, 20 leader 4, 30 paused 4, 50 down 4, 80 unknown 4, 90 follower 5");
}

static void a_program_that_has_shown_nothing_is_no_follower(void **state)
{
    static struct raft_view view = {.nodes_count = 3};
    (void)state;
    for (raft_id id = 1; id <= 3; id++) {
        view.nodes[id - 1] = (struct raft_view_node){.id = id,
                                                     .process = RAFT_SHM_PROCESS_UP,
                                                     .has_record = true,
                                                     .node.unknown = id < 3 ? RAFT_KNOWN_ROLE : 0};
        process(id, RAFT_SHM_PROCESS_UP, 10);
    }
    turn(2, RAFT_ROLE_FOLLOWER, 1, 20);
    raft_timeline_end(&timeline, &view, 30);
    expect_spans(1, "10 unknown 0");
    expect_spans(2, "10 follower 0, 20 follower 1");
    expect_spans(3, "10 follower 0");
}

static void a_restarted_program_has_no_role_or_term_until_it_shows_them(void **state)
{
    const struct raft_shm_event no_term = {
        .type = RAFT_SHM_EVENT_LEADER, .node = 1, .leader.lacks_term = 1};
    (void)state;
    timeline.reading.is_inferred = true;
    for (raft_id id = 1; id <= 2; id++) {
        turn(id, RAFT_ROLE_FOLLOWER, 16, 10);
    }
    process(1, RAFT_SHM_PROCESS_DOWN, 20);
    process(1, RAFT_SHM_PROCESS_STARTING, 30);
    raft_timeline_event(&timeline, &no_term, 35);
    process(1, RAFT_SHM_PROCESS_UP, 40);
    process(1, RAFT_SHM_PROCESS_PAUSED, 50);
    process(1, RAFT_SHM_PROCESS_UP, 60);
    add(1, RAFT_SHM_EVENT_LEADER, 0, 0, 17, 70);
    expect_spans(1, "10 follower 16, 20 down 16, 30 unknown 0, 50 paused 0, 60 unknown 0, "
                    "70 follower 17");
    assert_true(timeline.nodes[0].spans[2].is_silent && timeline.nodes[0].spans[4].is_silent);
    /* A probed server may lead before it answers. */
    process(2, RAFT_SHM_PROCESS_DOWN, 80);
    process(2, RAFT_SHM_PROCESS_STARTING, 90);
    add(2, RAFT_SHM_EVENT_LEADER, 0, RAFT_SHM_ROLE_UNKNOWN, 0, 95);
    expect_spans(2, "10 follower 16, 80 down 16, 90 unknown 0");
    assert_false(timeline.nodes[1].spans[2].is_silent);
}

static void the_state_of_a_sample_follows_the_process_first(void **state)
{
    static const struct {
        enum raft_shm_process process;
        uint32_t unknown;
        bool is_silent;
        enum raft_timeline_state state;
    } rows[] = {{RAFT_SHM_PROCESS_UP, 0, false, RAFT_TIMELINE_PRE_VOTE},
                {RAFT_SHM_PROCESS_STOPPING, 0, false, RAFT_TIMELINE_PRE_VOTE},
                {RAFT_SHM_PROCESS_BACKOFF, 0, false, RAFT_TIMELINE_DOWN},
                {RAFT_SHM_PROCESS_UP, RAFT_KNOWN_SUBSTATE, false, RAFT_TIMELINE_CANDIDATE},
                {RAFT_SHM_PROCESS_UP, RAFT_KNOWN_ROLE, false, RAFT_TIMELINE_UNKNOWN},
                {RAFT_SHM_PROCESS_DOWN, 0, true, RAFT_TIMELINE_UNKNOWN}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct raft_view_node node = {.process = rows[i].process,
                                            .has_record = true,
                                            .is_silent = rows[i].is_silent,
                                            .node = {.role = RAFT_ROLE_CANDIDATE,
                                                     .substate = RAFT_SUBSTATE_PRE_VOTE,
                                                     .unknown = rows[i].unknown}};
        assert_int_equal(raft_timeline_state(&node), rows[i].state);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_node_is_not_down_while_it_starts, set_up, tear_down),
        TEST(an_election_has_its_steps),
        TEST(a_candidate_has_the_term_of_its_election),
        TEST(a_former_leader_is_stale),
        TEST(terms_may_begin_anew_after_all_nodes_were_down),
        TEST(samples_tell_what_events_do_not),
        TEST(old_spans_are_forgotten),
        TEST(a_new_leader_does_not_get_an_old_term),
        TEST(a_leader_follows_what_is_seen_of_its_majority),
        TEST(without_terms_the_majority_or_else_the_last_one_leads),
        TEST(a_node_keeps_its_term_through_a_pause_and_an_exit),
        TEST(a_leader_that_dies_at_once_has_led),
        TEST(after_lost_events_no_role_is_assumed),
        TEST(the_time_before_an_unseen_end_is_unknown),
        TEST(a_watched_leader_stays_until_an_event_says_otherwise),
        TEST(a_probe_changes_only_the_role_of_a_node_that_runs),
        TEST(a_program_that_has_shown_nothing_is_no_follower),
        TEST(a_restarted_program_has_no_role_or_term_until_it_shows_them),
        TEST(the_state_of_a_sample_follows_the_process_first),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
