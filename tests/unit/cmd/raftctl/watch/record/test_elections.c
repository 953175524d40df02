/* SPDX-License-Identifier: MIT
 *
 * What a report says about elections and the times without a leader, from events.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "raft/config.h"
#include "raft/vote_refusal.h"
#include "record/elections_json.h"
#include "record/report.h"
#include "shm/event_fields.h"
#include "unit/files_fixture.h"

static struct report report;
static struct raft_view view;

static void trace(raft_id id, enum raft_trace_code code, raft_id peer, uint64_t a, uint64_t time)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_TRACE,
                                         .node = id,
                                         .trace.code = code,
                                         .trace.peer = peer,
                                         .trace.first = a};
    report_event(&report, &event, time);
}

/* A pre-vote for n1, as the voter or the candidate reports it. */
static void pre_vote(raft_id id, enum raft_trace_code code, raft_id peer, uint64_t a, uint64_t time)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_TRACE,
                                         .node = id,
                                         .trace.code = code,
                                         .trace.peer = peer,
                                         .trace.first = a,
                                         .trace.second = 1};
    report_event(&report, &event, time);
}

static void turn(raft_id id, enum raft_role role, uint64_t term, uint64_t time)
{
    const struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_ROLE, .node = id, .role.to = role, .role.term = term};
    report_event(&report, &event, time);
}

static void process(raft_id id, enum raft_shm_process state, uint64_t time)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROCESS,
                                         .node = id,
                                         .process.state = state,
                                         .process.exit_signal = 9,
                                         .text = "killed by signal 9"};
    report_event(&report, &event, time);
}

/* Reports the beginning of the run, or a restore. */
static void list_members(enum raft_shm_change change, uint64_t seq, uint64_t time)
{
    struct raft_shm_event event = {
        .seq = seq, .type = RAFT_SHM_EVENT_CLUSTER, .data.change = change};
    raft_shm_set_members(&event, &view.config);
    report_event(&report, &event, time);
}

static void set_member(raft_id id, uint32_t flags, uint64_t time)
{
    const struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_CLUSTER,
        .node = id,
        .data = {.change = RAFT_SHM_CHANGE_MEMBER, .member_now = flags}};
    report_event(&report, &event, time);
    assert_true(raft_config_set(&view.config, id, flags));
}

static int begin(void **state)
{
    (void)state;
    report_begin(&report, true);
    view = (struct raft_view){.nodes_count = 3, .voters = 3, .quorum = 2};
    raft_config_voters(&view.config, 3);
    list_members(RAFT_SHM_CHANGE_BEGUN, 1, 1);
    for (uint32_t i = 0; i < 3; i++) {
        view.nodes[i] = (struct raft_view_node){.id = i + 1,
                                                .slot = i,
                                                .member = RAFT_MEMBER_VOTER,
                                                .process = RAFT_SHM_PROCESS_UP,
                                                .has_record = true};
        process(i + 1, RAFT_SHM_PROCESS_UP, 1);
    }
    return 0;
}

static int finish(void **state)
{
    (void)state;
    report_free(&report);
    return 0;
}

/* n1 removes itself, so its own vote does not count: one of the three votes is missing. */
static void test_a_vote_that_does_not_count(void **state)
{
    (void)state;
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 2, 10);
    trace(1, RAFT_TRACE_VOTE_RECEIVED, 2, 1, 20);
    raft_timeline_end(&report.timeline, &view, 100);
    struct raft_json *json = elections_json(&report.elections, &view, &report.timeline);
    assert_string_equal(raft_json_string(raft_json_at(json, 0), "text", ""),
                        "n1 got 1 vote. A leader needs 2 of 3 votes.");
    raft_json_free(&json);
}

static void a_removed_node_is_no_silent_voter(void **state)
{
    (void)state;
    trace(3, RAFT_TRACE_ELECTION_STARTED, 0, 1, 5);
    set_member(3, 0, 6);
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 2, 10);
    raft_timeline_end(&report.timeline, &view, 100);
    struct raft_json *json = elections_json(&report.elections, &view, &report.timeline);
    for (size_t i = 0; i < 2; i++) {
        const struct raft_json *candidates = raft_json_get(raft_json_at(json, i), "candidates");
        assert_int_equal(raft_json_count(raft_json_get(raft_json_at(candidates, 0), "votes")),
                         3 - i);
    }
    raft_json_free(&json);
}

/* n3 asks for pre-votes. Then n4 replaces it, and votes for n1 in the same term. */
static void each_candidacy_has_its_own_voters(void **state)
{
    (void)state;
    trace(3, RAFT_TRACE_PRE_VOTE_STARTED, 0, 2, 5);
    process(4, RAFT_SHM_PROCESS_STARTING, 6);
    set_member(4, RAFT_MEMBER_VOTER, 7);
    set_member(3, 0, 7);
    view.nodes[2].id = 4;
    trace(1, RAFT_TRACE_PRE_VOTE_STARTED, 0, 2, 10);
    raft_timeline_end(&report.timeline, &view, 100);
    struct raft_json *json = elections_json(&report.elections, &view, &report.timeline);
    const struct raft_json *candidates = raft_json_get(raft_json_at(json, 0), "candidates");
    for (size_t i = 0; i < 2; i++) {
        const struct raft_json *votes = raft_json_get(raft_json_at(candidates, i), "pre_votes");
        assert_int_equal(raft_json_count(votes), 3);
        assert_string_equal(raft_json_string(raft_json_at(votes, 2), "voter", ""),
                            i == 0 ? "n3" : "n4");
    }
    raft_json_free(&json);
}

static void a_win_does_not_count_for_a_candidacy_of_an_earlier_term(void **state)
{
    struct raft_round round;
    (void)state;
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 3, 10);
    turn(1, RAFT_ROLE_CANDIDATE, 7, 20);
    trace(1, RAFT_TRACE_VOTE_RECEIVED, 2, 2, 30);
    trace(1, RAFT_TRACE_WON, 0, 2, 30);
    raft_elections_round(&report.elections, 3, 3, &round);
    assert_int_equal(round.result, RAFT_RESULT_LOST);
    assert_null(raft_elections_answer(round.list[0], 2, false));
}

/* Each round of pre-votes counts anew. */
static void test_rounds_of_pre_votes(void **state)
{
    (void)state;
    trace(1, RAFT_TRACE_PRE_VOTE_STARTED, 0, 2, 10);
    pre_vote(1, RAFT_TRACE_VOTE_RECEIVED, 2, 2, 20);
    trace(1, RAFT_TRACE_PRE_VOTE_STARTED, 0, 2, 30);
    pre_vote(3, RAFT_TRACE_VOTE_GRANTED, 1, 2, 40); /* The answer is lost. */
    raft_timeline_end(&report.timeline, &view, 100);
    struct raft_json *json = elections_json(&report.elections, &view, &report.timeline);
    assert_string_equal(raft_json_string(raft_json_at(json, 0), "text", ""),
                        "1 would vote for n1. A leader needs 2 of 3 votes.");
    raft_json_free(&json);
}

static void tell_role_known(raft_id id, uint64_t code, raft_term term, uint64_t time)
{
    const struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_LEADER, .node = id, .leader.role_news = code, .leader.term = term};
    report_event(&report, &event, time);
}

static void elect_n1(raft_term term, uint64_t time)
{
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, term, time);
    trace(1, RAFT_TRACE_WON, 0, 2, time);
    turn(1, RAFT_ROLE_LEADER, term, time);
}

static void a_term_that_repeats_after_a_restore_has_its_own_election(void **state)
{
    (void)state;
    elect_n1(1, 2);
    process(1, RAFT_SHM_PROCESS_DOWN, 10);
    list_members(RAFT_SHM_CHANGE_RESTORED, 20, 20);
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 1, 30);
    raft_timeline_end(&report.timeline, &view, 100);

    struct raft_json *json = elections_json(&report.elections, &view, &report.timeline);
    assert_int_equal(raft_json_count(json), 2);
    assert_string_equal(raft_json_string(raft_json_at(json, 0), "result", ""), "elected");
    assert_string_equal(raft_json_string(raft_json_at(json, 1), "result", ""), "lost");
    raft_json_free(&json);
}

static void a_later_event_is_not_the_end_of_a_leader_that_probes_have_missed(void **state)
{
    (void)state;
    elect_n1(1, 2);
    tell_role_known(1, 1, 1, 10);
    tell_role_known(1, 2 + RAFT_ROLE_LEADER, 1, 20);
    assert_int_equal(report.elections.list[0].ending.kind, RAFT_ENDING_NONE);
    tell_role_known(1, 1, 1, 30);
    process(1, RAFT_SHM_PROCESS_DOWN, 40);
    assert_int_equal(report.elections.list[0].ending.kind, RAFT_ENDING_UNKNOWN);
    process(1, RAFT_SHM_PROCESS_UP, 50);
    elect_n1(2, 60);
    turn(1, RAFT_ROLE_CANDIDATE, 3, 70);
    elect_n1(4, 80);
    turn(1, RAFT_ROLE_LEADER, 6, 90);
    process(1, RAFT_SHM_PROCESS_DOWN, 100);
    assert_int_equal(report.elections.count, 3);
    for (size_t i = 0; i < report.elections.count; i++) {
        assert_false(raft_elections_saw_end(&report.elections.list[i]));
    }
}

static void a_leader_leads_on_after_a_pause(void **state)
{
    (void)state;
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 1, 1);
    trace(1, RAFT_TRACE_WON, 0, 2, 2);
    turn(1, RAFT_ROLE_LEADER, 1, 2);
    process(1, RAFT_SHM_PROCESS_PAUSED, 50);
    assert_int_equal(report.elections.list[0].until, 50);
    process(1, RAFT_SHM_PROCESS_UP, 60);
    assert_int_equal(report.elections.list[0].until, 0);
    assert_int_equal(report.elections.leader.ending.kind, RAFT_ENDING_NONE);
}

static void a_refusal_of_an_older_request_is_no_answer(void **state)
{
    (void)state;
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 5, 10);
    trace(2, RAFT_TRACE_VOTE_GRANTED, 1, 5, 20);
    turn(3, RAFT_ROLE_FOLLOWER, 4, 20);
    trace(2, RAFT_TRACE_VOTE_REFUSED, 1, RAFT_VOTE_REASON_TERM, 30);
    trace(3, RAFT_TRACE_VOTE_REFUSED, 1, RAFT_VOTE_REASON_VOTED, 30);
    assert_int_equal(raft_elections_answer(report.elections.list, 2, false)->answer,
                     RAFT_ANSWER_GRANTED);
    assert_null(raft_elections_answer(report.elections.list, 3, false));
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 6, 40);
    trace(3, RAFT_TRACE_VOTE_REFUSED, 1, raft_refusal_without_reason(5), 50); /* of a program */
    const struct raft_answered *late = raft_elections_answer(report.elections.list, 3, false);
    assert_true(late != nullptr && late->answer == RAFT_ANSWER_REFUSED && !late->has_reason);
    assert_null(raft_elections_answer(report.elections.list + 1, 3, false));
}

static void a_role_that_was_never_seen_is_unknown_from_the_start(void **state)
{
    (void)state;
    const struct raft_shm_event unknown = {
        .type = RAFT_SHM_EVENT_LEADER, .node = 2, .leader.role_news = RAFT_SHM_ROLE_UNKNOWN};
    report_event(&report, &unknown, 10);
    raft_timeline_end(&report.timeline, &view, 1000);
    assert_int_equal(report.timeline.nodes[1].count, 1);
    assert_int_equal(report.timeline.nodes[1].spans[0].state, RAFT_TIMELINE_UNKNOWN);
}

/* An hour of commits does not push out what matters. */
static void test_main_events_stay(void **state)
{
    (void)state;
    static char page[8 * 1024 * 1024];
    const struct call call = {.quiet = true};
    char path[TEMP_PATH_BYTES];
    int file = temp_file(path);
    assert_true(file >= 0);
    process(3, RAFT_SHM_PROCESS_DOWN, 10);
    for (uint32_t i = 0; i < REPORT_EVENTS + 10; i++) {
        trace(1, RAFT_TRACE_COMMITTED, 0, i, 1000000 + i);
    }
    raft_timeline_end(&report.timeline, &view, 9000000);
    assert_int_equal(report_save(&call, &report, &view, "title", raft_json_array(), path), 0);
    assert_true(read(file, page, sizeof page - 1) > 0);
    assert_non_null(strstr(page, "\"killed by signal 9\""));
    assert_non_null(strstr(page, "\"all_events_from_ms\":1.0"));
    close(file);
    unlink(path);
}

/* Two of four voters are no majority, whatever their ids are. */
static void a_long_run_keeps_its_newest_elections(void **state)
{
    static const raft_id ids[] = {7, 64, 200, 4000000000};
    struct raft_elections elections = {.count = 0};
    struct raft_round round;
    (void)state;
    for (raft_term term = 1; term <= 2 * RAFT_ELECTIONS_MAX; term++) {
        for (uint32_t i = 0; i < 2; i++) {
            const raft_id id = ids[(term + i) % 4];
            const struct raft_shm_event events[] = {
                {.trace.code = RAFT_TRACE_ELECTION_STARTED, .trace.term = term},
                {.trace.code = RAFT_TRACE_VOTE_RECEIVED,
                 .trace.peer = ids[(term + i + 2) % 4],
                 .trace.votes = 2}};
            for (uint32_t j = 0; j < 2; j++) {
                struct raft_shm_event event = events[j];
                event.type = RAFT_SHM_EVENT_TRACE;
                event.node = id;
                raft_reading_event(&report.timeline.reading, &event);
                raft_elections_event(&elections, &report.timeline.reading, &event, term);
            }
        }
        assert_in_range(elections.count, term < RAFT_ELECTIONS_MAX / 4 ? 2 : RAFT_ELECTIONS_MAX / 2,
                        RAFT_ELECTIONS_MAX);
        assert_int_equal(elections.list[0].term, term + 1 - elections.count / 2);
    }
    raft_elections_round(&elections, 2 * RAFT_ELECTIONS_MAX - 5, 4, &round);
    assert_true(round.count == 2 && round.result == RAFT_RESULT_SPLIT);
    assert_true(round.list[0]->id == ids[3] && round.list[1]->id == ids[0]);
    assert_int_equal(raft_elections_votes(round.list[0], false), 2);
    assert_non_null(raft_elections_answer(round.list[0], ids[1], false));
    raft_elections_free(&elections);
}

static void an_election_does_not_get_the_reason_of_a_failed_pre_vote(void **state)
{
    (void)state;
    trace(3, RAFT_TRACE_TIMEOUT, 0, 0, 10);
    trace(3, RAFT_TRACE_PRE_VOTE_STARTED, 0, 2, 10);
    pre_vote(3, RAFT_TRACE_VOTE_DENIED, 2, 1, 20);
    turn(3, RAFT_ROLE_FOLLOWER, 1, 30);
    trace(3, RAFT_TRACE_TRANSFER_ASKED, 1, 0, 500);
    trace(3, RAFT_TRACE_ELECTION_STARTED, 0, 2, 500);
    assert_int_equal(report.elections.count, 1);
    const struct raft_candidacy *own = &report.elections.list[0];
    assert_int_equal(own->trigger.kind, RAFT_TRIGGER_TRANSFER);
    assert_int_equal(own->begin, 500);
    assert_null(raft_elections_answer(own, 2, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_candidacy_has_its_own_voters, begin, finish),
        cmocka_unit_test_setup_teardown(a_long_run_keeps_its_newest_elections, begin, finish),
        cmocka_unit_test_setup_teardown(test_a_vote_that_does_not_count, begin, finish),
        cmocka_unit_test_setup_teardown(a_removed_node_is_no_silent_voter, begin, finish),
        cmocka_unit_test_setup_teardown(a_win_does_not_count_for_a_candidacy_of_an_earlier_term,
                                        begin, finish),
        cmocka_unit_test_setup_teardown(a_term_that_repeats_after_a_restore_has_its_own_election,
                                        begin, finish),
        cmocka_unit_test_setup_teardown(test_rounds_of_pre_votes, begin, finish),
        cmocka_unit_test_setup_teardown(test_main_events_stay, begin, finish),
        cmocka_unit_test_setup_teardown(
            a_later_event_is_not_the_end_of_a_leader_that_probes_have_missed, begin, finish),
        cmocka_unit_test_setup_teardown(a_leader_leads_on_after_a_pause, begin, finish),
        cmocka_unit_test_setup_teardown(a_refusal_of_an_older_request_is_no_answer, begin, finish),
        cmocka_unit_test_setup_teardown(a_role_that_was_never_seen_is_unknown_from_the_start, begin,
                                        finish),
        cmocka_unit_test_setup_teardown(an_election_does_not_get_the_reason_of_a_failed_pre_vote,
                                        begin, finish),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
