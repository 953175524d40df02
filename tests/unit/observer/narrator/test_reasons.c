/* SPDX-License-Identifier: MIT
 *
 * What events tell about timers and votes, and the sentences that follow from it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "narrator/reasons.h"
#include "raft/config.h"
#include "shm/refusals.h"
#include "shm/timers.h"
#include "unit/view_fixture.h"

enum { MS = 1000 };

static struct fixture fixture;
static struct raft_elections elections;
static struct raft_reading reading;
static uint64_t time_ns;
static raft_time now;

static int set_up(void **state)
{
    (void)state;
    fixture_open(&fixture, 4);
    now = raft_shm_now(fixture.shm) + 1000 * MS;
    const struct raft_shm_clock clock = {.epoch = 1, .base_virtual = now};
    raft_shm_clock_write(fixture.shm, &clock); /* It stands still. */
    time_ns = 0;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    raft_elections_free(&elections);
    reading = (struct raft_reading){};
    fixture_close(&fixture);
    return 0;
}

/* -- events -------------------------------------------------------------------------------------*/

/* A follower whose election timeout ends so many ms from now. */
static void follow(raft_id id, int64_t ms)
{
    struct raft_shm_node record = fixture_record(&fixture, id);
    record.election_deadline = now + (uint64_t)(ms * MS);
    raft_config_voters(&record.config, 4);
    raft_shm_node_write(fixture.shm, id - 1, &record);
}

static void expect_next(raft_id id, uint64_t ms)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_TRACE, .trace.code = RAFT_TRACE_TIMEOUT};
    raft_shm_add_next_timer(fixture.shm, 1, &event);
    assert_int_equal(event.trace.peer, id);
    assert_int_equal(event.trace.peer_left_ms, ms);
}

/* n1 led, and the election timeout of n2 ends. */
static void a_timeout_names_the_next_one(void **state)
{
    (void)state;
    follow(2, 0);
    follow(3, 200);
    follow(4, 90);
    expect_next(4, 90);
    fixture_service(&fixture, 4, RAFT_SHM_PROCESS_DOWN, 0);
    expect_next(3, 200);
    struct raft_shm_node record = fixture_record(&fixture, 3);
    record.role = RAFT_ROLE_CANDIDATE;
    record.election_deadline = now + 500 * MS;
    raft_config_voters(&record.config, 4);
    raft_shm_node_write(fixture.shm, 2, &record);
    expect_next(0, 0); /* The timeout of n3 had ended before. */
    follow(3, -5);
    expect_next(0, 0); /* It has ended, and n3 does not know yet. */
    follow(3, 0);
    expect_next(0, 0);
    follow(3, 200);
    follow(2, 10); /* Its own timer does not count, nor that of a learner. */
    expect_next(3, 200);
    assert_true(raft_shm_node_read(fixture.shm, 1, &record));
    assert_true(raft_config_set(&record.config, 3, RAFT_MEMBER_LEARNER));
    raft_shm_node_write(fixture.shm, 1, &record);
    expect_next(0, 0);
}

static void a_refusal_tells_when_the_leader_was_heard(void **state)
{
    (void)state;
    struct raft_shm_event event = {.trace.refusal = RAFT_VOTE_REASON_LEADER};
    raft_shm_add_heard(&event, 5000 * MS, 0);
    assert_int_equal(raft_shm_leader_heard(&event), 0);
    raft_shm_add_heard(&event, 5000 * MS, 4999 * MS);
    assert_int_equal(raft_shm_leader_heard(&event), 2);
    assert_int_equal(raft_shm_vote_reason(&event), RAFT_VOTE_REASON_LEADER);
}

/* -- sentences ----------------------------------------------------------------------------------*/

static void trace(raft_id id, enum raft_trace_code code, raft_id peer, uint64_t c, uint64_t d)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_TRACE,
                                         .node = id,
                                         .trace.code = code,
                                         .trace.peer = peer,
                                         .trace.first = c,
                                         .trace.second = d};
    raft_reading_event(&reading, &event);
    raft_elections_event(&elections, &reading, &event, ++time_ns);
}

static const struct raft_candidacy *last(void)
{
    return &elections.list[elections.count - 1];
}

static void expect_refusal(raft_id voter, const char *wanted)
{
    char text[RAFT_REASONS_TEXT];
    const struct raft_answered *answer =
        raft_elections_answer(last(), voter, !last()->has_requested_votes);
    assert_non_null(answer);
    raft_reasons_refusal(&elections, last(), answer, text, sizeof text);
    assert_string_equal(text, wanted);
}

static void each_refusal_names_a_log_that_is_behind(void **state)
{
    (void)state;
    char text[RAFT_REFUSED_VOTE_TEXT];
    struct raft_refused_vote refusal = {.candidate = 2, .voter = 1, .heard = 48};
    refusal.facts.voter_log = (struct raft_last){.index = 4, .term = 2};

    for (int reason = 0; reason <= RAFT_VOTE_REASON_REPAIRING; reason++) {
        refusal.reason = (enum raft_vote_reason)reason;
        refusal.facts.candidate_log = (struct raft_last){.index = 9, .term = 1};
        raft_refusals_reason(&refusal, text, sizeof text);
        assert_non_null(strstr(text, "n2's log"));
    }

    refusal.reason = RAFT_VOTE_REASON_LEADER;
    refusal.facts.candidate_log = refusal.facts.voter_log;
    raft_refusals_reason(&refusal, text, sizeof text);
    assert_null(strstr(text, "log"));
}

static void a_refusal_is_explained(void **state)
{
    (void)state;
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 7, 0);
    trace(3, RAFT_TRACE_VOTE_GRANTED, 1, 7, 0);
    trace(2, RAFT_TRACE_ELECTION_STARTED, 0, 7, 0);
    trace(1, RAFT_TRACE_VOTE_REFUSED, 2, RAFT_VOTE_REASON_VOTED, 0);
    trace(3, RAFT_TRACE_VOTE_REFUSED, 2, RAFT_VOTE_REASON_VOTED, 0);
    trace(4, RAFT_TRACE_VOTE_REFUSED, 2, RAFT_VOTE_REASON_LOG, 0);
    trace(5, RAFT_TRACE_VOTE_REFUSED, 2, RAFT_VOTE_REASON_VOTED, 0);
    trace(2, RAFT_TRACE_VOTE_DENIED, 4, 7, 0); /* The reason stays. */
    expect_refusal(1, "it has voted for itself");
    expect_refusal(3, "it has voted for n1");
    expect_refusal(4, "n2's log is less up-to-date than its own");
    expect_refusal(5, "it has voted for another node");
    trace(6, RAFT_TRACE_VOTE_REFUSED, 2, RAFT_VOTE_REASON_REPAIRING, 0);
    expect_refusal(6, "it has lost entries that n2 may lack");
    trace(1, RAFT_TRACE_WON, 0, 3, 5);
    const struct raft_shm_event lead = {
        .type = RAFT_SHM_EVENT_ROLE, .node = 1, .role = {.to = RAFT_ROLE_LEADER, .term = 7}};
    raft_reading_event(&reading, &lead);
    raft_elections_event(&elections, &reading, &lead, ++time_ns);
    trace(4, RAFT_TRACE_PRE_VOTE_STARTED, 0, 8, 0);
    trace(1, RAFT_TRACE_VOTE_REFUSED, 4, RAFT_VOTE_REASON_LEADER | UINT64_C(1) << 32, 1);
    trace(3, RAFT_TRACE_VOTE_REFUSED, 4, RAFT_VOTE_REASON_LEADER | UINT64_C(2) << 32, 1);
    expect_refusal(1, "it is a leader itself");
    expect_refusal(3, "it heard from its leader 1 ms ago");
    const struct raft_shm_event pause = {
        .type = RAFT_SHM_EVENT_PROCESS, .node = 1, .process.state = RAFT_SHM_PROCESS_PAUSED};
    raft_reading_event(&reading, &pause);
    raft_elections_event(&elections, &reading, &pause, ++time_ns);
    trace(5, RAFT_TRACE_PRE_VOTE_STARTED, 0, 8,
          0); /* n1 answers before its pause is seen to end. */
    trace(1, RAFT_TRACE_VOTE_REFUSED, 5, RAFT_VOTE_REASON_LEADER | UINT64_C(1) << 32, 1);
    expect_refusal(1, "it is a leader itself");
}

static void expect_timer(const char *wanted)
{
    char text[RAFT_REASONS_TEXT];
    raft_reasons_timer(last(), text, sizeof text);
    assert_string_equal(text, wanted);
}

static void the_first_timer_is_explained(void **state)
{
    (void)state;
    trace(5, RAFT_TRACE_TIMEOUT, 2, 516, 90);
    trace(5, RAFT_TRACE_PRE_VOTE_STARTED, 0, 8, 0);
    expect_timer("n5's timer expired first, after 516 ms without a leader; n2 had 90 ms left.");
    trace(2, RAFT_TRACE_TIMEOUT, 3, 640, 20); /* n5 gave up meanwhile, but its timer was first. */
    trace(2, RAFT_TRACE_PRE_VOTE_STARTED, 0, 8, 0);
    expect_timer("");
    trace(2, RAFT_TRACE_WON, 0, 3, 5);
    trace(1, RAFT_TRACE_TIMEOUT, 3, 0, 7);
    trace(1, RAFT_TRACE_PRE_VOTE_STARTED, 0, 9, 0);
    expect_timer("n1's timer expired first; n3 had 7 ms left.");
}

static void expect_round(raft_term term, uint32_t voters, enum raft_result result,
                         const char *wanted)
{
    char text[400];
    struct raft_round round;
    raft_elections_round(&elections, term, voters, &round);
    assert_int_equal(round.result, result);
    raft_reasons_round(&elections, &round, text, sizeof text);
    assert_string_equal(text, wanted);
}

static void a_vote_that_waits_for_a_full_disk_is_named(void **state)
{
    (void)state;
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 7, 0);
    trace(2, RAFT_TRACE_VOTE_GRANTED, 1, 7, 0);
    trace(2, RAFT_TRACE_SPACE_GONE, 0, 0, 0);
    trace(3, RAFT_TRACE_SPACE_GONE, 0, 0, 0);
    trace(3, RAFT_TRACE_VOTE_GRANTED, 1, 7, 0);
    expect_round(7, 5, RAFT_RESULT_LOST,
                 "n1 asked for votes in term 7: it got 1, 3 needed. The vote of n2 did not arrive: "
                 "its disk was full. The vote of n3 did not arrive: its disk was full.");
    trace(2, RAFT_TRACE_SPACE_BACK, 0, 0, 0);
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 8, 0);
    trace(2, RAFT_TRACE_VOTE_GRANTED, 1, 8, 0);
    trace(3, RAFT_TRACE_VOTE_GRANTED, 1, 8, 0);
    trace(1, RAFT_TRACE_VOTE_RECEIVED, 3, 2, 0);
    expect_round(8, 5, RAFT_RESULT_LOST, "n1 asked for votes in term 8: it got 2, 3 needed.");
}

static void a_term_without_a_leader_is_explained(void **state)
{
    (void)state;
    trace(1, RAFT_TRACE_PRE_VOTE_STARTED, 0, 7, 0);
    trace(2, RAFT_TRACE_VOTE_REFUSED, 1, RAFT_VOTE_REASON_LEADER | UINT64_C(41) << 32, 1);
    expect_round(7, 3, RAFT_RESULT_NOT_STARTED,
                 "n1 asked for pre-votes for term 7: it got 1, 2 needed. n2 refused: it heard from "
                 "its leader 40 ms ago.");
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 7, 0);
    expect_round(7, 4, RAFT_RESULT_LOST, "n1 asked for votes in term 7: it got 1, 3 needed.");
    trace(2, RAFT_TRACE_ELECTION_STARTED, 0, 7, 0);
    trace(2, RAFT_TRACE_VOTE_RECEIVED, 3, 2, 0);
    expect_round(7, 4, RAFT_RESULT_SPLIT,
                 "Split vote in term 7: n1 has 1, n2 has 2; a leader needs 3.");
    /* n3 keeps the vote that would decide. */
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 8, 0);
    trace(2, RAFT_TRACE_ELECTION_STARTED, 0, 8, 0);
    trace(1, RAFT_TRACE_VOTE_DENIED, 3, 8, 0);
    expect_round(8, 3, RAFT_RESULT_LOST, "n1 asked for votes in term 8: it got 1, 2 needed.");
    /* n2 begins term 9 when term 10 has a leader. */
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 9, 0);
    trace(3, RAFT_TRACE_ELECTION_STARTED, 0, 10, 0);
    trace(3, RAFT_TRACE_WON, 0, 2, 3);
    trace(2, RAFT_TRACE_ELECTION_STARTED, 0, 9, 0);
    expect_round(9, 3, RAFT_RESULT_LOST, "n1 asked for votes in term 9: it got 1, 2 needed.");
}

/* Days of elections need no more memory than some hours. */
static void old_candidacies_are_forgotten(void **state)
{
    (void)state;
    for (uint32_t term = 1; term <= 3 * RAFT_ELECTIONS_MAX; term++) {
        trace(1, RAFT_TRACE_ELECTION_STARTED, 0, term, 0);
    }
    assert_true(elections.count <= RAFT_ELECTIONS_MAX);
    assert_int_equal(last()->term, 3 * RAFT_ELECTIONS_MAX);
    assert_int_equal(elections.list[0].term, 3 * RAFT_ELECTIONS_MAX + 1 - elections.count);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static void long_texts_keep_their_end(void **state)
{
    (void)state;
    struct raft_reason reason;
    const struct raft_candidacy *list[RAFT_NODES_MAX];
    const uint32_t votes[RAFT_NODES_MAX] = {0};
    (void)fixture_look(&fixture);
    fixture.view.leader = 1;
    struct raft_shm_cause *cause = &fixture.view.nodes[1].cause;
    *cause = (struct raft_shm_cause){.kind = RAFT_SHM_CAUSE_TOLD};
    memset(cause->text, 'x', sizeof cause->text - 1);
    assert_true(raft_reasons_view(&fixture.view, &reason));
    assert_non_null(strstr(reason.text, cause->text));
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 7, 0);
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        list[i] = last();
    }
    raft_reasons_split(list, votes, RAFT_NODES_MAX, 32, reason.text);
    assert_non_null(strstr(reason.text, " more; a leader needs 32."));
}

static void a_leader_that_reaches_all_is_not_called_cut_off(void **state)
{
    (void)state;
    struct raft_reason reason;
    struct raft_view *view = &fixture.view;
    (void)fixture_look(&fixture);
    view->leader = 1;
    view->frozen = false;
    view->nodes[0].frozen = true;
    assert_true(raft_reasons_view(view, &reason));
    assert_string_equal(reason.text, "n1 leads, but it is frozen.");
    view->nodes[0].frozen = false;
    assert_true(raft_config_set(&view->config, 9, RAFT_MEMBER_OLD_VOTER));
    assert_true(raft_reasons_view(view, &reason));
    assert_string_equal(reason.text, "n1 reaches 0 of 1 old voters, a commit needs 1.");
}

static void nodes_1_and_65_have_their_own_triggers(void **state)
{
    (void)state;
    trace(1, RAFT_TRACE_TRANSFER_ASKED, 2, 0, 0);
    trace(65, RAFT_TRACE_ELECTION_STARTED, 0, 7, 0);
    assert_int_equal(last()->trigger.kind, RAFT_TRIGGER_UNSEEN);
    trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 7, 0);
    assert_int_equal(last()->trigger.kind, RAFT_TRIGGER_TRANSFER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_timeout_names_the_next_one),
        TEST(a_refusal_tells_when_the_leader_was_heard),
        TEST(a_refusal_is_explained),
        TEST(each_refusal_names_a_log_that_is_behind),
        TEST(the_first_timer_is_explained),
        TEST(a_vote_that_waits_for_a_full_disk_is_named),
        TEST(a_term_without_a_leader_is_explained),
        TEST(old_candidacies_are_forgotten),
        TEST(long_texts_keep_their_end),
        TEST(a_leader_that_reaches_all_is_not_called_cut_off),
        TEST(nodes_1_and_65_have_their_own_triggers),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
