/* SPDX-License-Identifier: MIT
 *
 * Why a cluster has no leader or cannot commit now: the numbers and nodes that the reason names.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "narrator/reasons.h"

enum { NOW = 10000000 };

static struct raft_view view;
static struct raft_elections elections;
static struct raft_reading reading;

/* Returns five followers of term 3 without a leader. The timer of n4 ends first. */
static struct raft_view_node *begin(void)
{
    raft_elections_free(&elections);
    reading = (struct raft_reading){};
    view = (struct raft_view){.nodes_count = 5, .now = NOW, .cluster.election_timeout = 500000};
    raft_faults_init(&view.faults);
    for (raft_id id = 1; id <= 5; id++) {
        view.faults.ids[id - 1] = id;
        view.nodes[id - 1] = (struct raft_view_node){
            .id = id,
            .slot = id - 1,
            .process = RAFT_SHM_PROCESS_UP,
            .has_record = true,
            .node = {.term = 3, .election_deadline = NOW + (id == 4 ? 40000 : id * 100000)}};
    }
    return view.nodes;
}

static struct raft_view_node *begin_with_leader(void)
{
    begin()[0].node.role = RAFT_ROLE_LEADER;
    for (uint32_t i = 0; i < 5; i++) {
        view.nodes[i].node.leader = 1;
        view.nodes[i].node.heard = NOW;
    }
    return view.nodes;
}

static int tear_down(void **state)
{
    (void)state;
    raft_elections_free(&elections);
    reading = (struct raft_reading){};
    return 0;
}

/* Both sentences together must contain this part. */
static void expect(enum raft_reason_kind kind, const char *part)
{
    struct raft_reason reason;
    char text[sizeof reason];
    view.up = view.voters_up = 0; /* raft_view_judge() adds to them. */
    raft_view_judge(&view);
    assert_int_equal(raft_reasons_find(&view, &elections, &reason), kind != RAFT_REASON_NONE);
    snprintf(text, sizeof text, "%s %s", reason.text, reason.more);
    if (reason.kind != kind || strstr(text, part) == nullptr) {
        fail_msg("no \"%s\" in \"%s\" of kind %d", part, text, (int)reason.kind);
    }
}

static void trace(raft_id id, enum raft_trace_code code, raft_id peer, uint64_t c)
{
    static uint64_t time;
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_TRACE,
                                         .node = id,
                                         .trace.code = code,
                                         .trace.peer = peer,
                                         .trace.first = c};
    raft_reading_event(&reading, &event);
    raft_elections_event(&elections, &reading, &event, ++time);
}

static void campaign(raft_id id)
{
    view.nodes[id - 1].node = (struct raft_shm_node){.role = RAFT_ROLE_CANDIDATE,
                                                     .substate = RAFT_SUBSTATE_VOTING,
                                                     .term = 3,
                                                     .vote = id,
                                                     .votes_granted = 1};
    trace(id, RAFT_TRACE_ELECTION_STARTED, 0, 3);
}

static void delay_links_of(uint64_t slots, uint32_t delay_ms)
{
    struct raft_fault fault = {.kind = "link", .link.quality[RAFT_LINK_DELAY] = delay_ms * 1000};
    for (uint32_t slot = 0; slot < 5; slot++) {
        uint64_t others = 0x1f & ~(UINT64_C(1) << slot);
        fault.row[slot] = (slots >> slot & 1) != 0 ? others : others & slots;
    }

    uint64_t id;
    assert_int_equal(raft_faults_add(&view.faults, &fault, false, &id), RAFT_OK);
}

static void a_round_trip_to_a_majority_is_compared_with_the_election_timeout(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin();
    delay_links_of(0x03, 300); /* The other three are a majority. */
    expect(RAFT_REASON_TIMEOUT, "n4 starts");
    nodes[4].process = RAFT_SHM_PROCESS_DOWN;
    expect(RAFT_REASON_SLOW, "round trip of 600 ms is too long for the election timeout of 500 ms");

    begin();
    delay_links_of(0x1f, 249);
    expect(RAFT_REASON_TIMEOUT, "n4 starts");
    delay_links_of(0x1f, 1);
    expect(RAFT_REASON_SLOW, "round trip of 500 ms");

    begin_with_leader();
    delay_links_of(0x01, 400);
    expect(RAFT_REASON_SLOW, "n1 leads, but");

    /* The timeout of a user's program is not known. */
    nodes = begin_with_leader();
    delay_links_of(0x1f, 400);
    for (uint32_t i = 0; i < 5; i++) {
        nodes[i].node.unknown = RAFT_KNOWN_TIMER;
    }
    expect(RAFT_REASON_NONE, "");
}

static void a_winner_is_not_stale_before_its_first_heartbeats_arrive(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin();
    nodes[0].node.role = RAFT_ROLE_LEADER;
    nodes[0].node.vote = nodes[1].node.vote = nodes[2].node.vote = 1;
    expect(RAFT_REASON_VOTES, "n1 has won the election for term 3");
    assert_false(nodes[0].stale_leader);

    /* n3 has responded to it long ago, and has lost it since. */
    nodes[0].node.peers_count = 1;
    nodes[0].node.peers[0].id = 3;
    nodes[0].node.peers[0].heard = 1;
    expect(RAFT_REASON_TIMEOUT, "n4 starts");
    assert_true(nodes[0].stale_leader);
}

static void the_first_timer_is_that_of_a_voter_that_runs(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin();
    expect(RAFT_REASON_TIMEOUT, "n4 starts an election in 40 ms. Each node waits for a random");
    nodes[2].node.election_deadline = 0; /* Its timer does not run. */
    expect(RAFT_REASON_TIMEOUT, "n4 starts");
    nodes[3].frozen = true;
    nodes[0].process = RAFT_SHM_PROCESS_PAUSED;
    expect(RAFT_REASON_TIMEOUT, "n2 starts an election in 200 ms.");
    view.frozen = true;
    nodes[3].node.election_deadline = NOW - 1;
    elections.leader =
        (struct raft_elected){.id = 1, .term = 2, .ending = {.kind = RAFT_ENDING_PAUSED}};
    expect(RAFT_REASON_TIMEOUT,
           "n4 starts an election in 0 ms. n1 led term 2 until it was paused.");
    elections.leader.ending =
        (struct raft_ending){.kind = RAFT_ENDING_STEPPED_DOWN, .reason = RAFT_STEP_DOWN_QUORUM};
    expect(RAFT_REASON_TIMEOUT, "n1 has stopped leading term 2. No majority has answered");
    nodes[3].node.lost = 9;
    expect(RAFT_REASON_TIMEOUT, "n2 starts");
    nodes[1].node.lost = nodes[2].node.lost = nodes[4].node.lost = 9;
    expect(RAFT_REASON_NODES,
           "cannot start an election. If no node has the lost entries, see --accept");
}

static void without_a_timer_no_election_is_announced(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin();
    for (uint32_t i = 0; i < 5; i++) {
        nodes[i].node.election_deadline = i % 2 == 0 ? 0 : UINT64_MAX;
    }
    expect(RAFT_REASON_STARTING, "The nodes are starting.");
    nodes[2].node.unknown = RAFT_KNOWN_TIMER;
    expect(RAFT_REASON_STARTING, "No leader is known.");
    nodes[2].process = RAFT_SHM_PROCESS_DOWN;
    expect(RAFT_REASON_STARTING, "The nodes are starting.");
}

static void votes_are_split_when_no_candidate_can_win(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin();
    campaign(1);
    expect(RAFT_REASON_VOTES, "n1 asks for votes in term 3: it has 1 and needs 3.");
    campaign(2);
    nodes[2].node.vote = 1;
    expect(RAFT_REASON_VOTES, "n1 has 1 vote for term 3 and needs 3; 1 response pending.");
    nodes[3].node.vote = 2;
    expect(RAFT_REASON_VOTES, "has 1 vote for term 3 and needs 3"); /* n5 can decide it. */
    nodes[4].process = RAFT_SHM_PROCESS_DOWN;
    expect(RAFT_REASON_SPLIT, "term 3: n1 has 2, n2 has 2; a leader needs 3.");
    nodes[3].node.term = 2; /* That vote is of another election. */
    expect(RAFT_REASON_VOTES, "n1 has 1 vote for term 3 and needs 3");
}

static void a_missing_quorum_is_counted(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin();
    nodes[3].process = nodes[4].process = RAFT_SHM_PROCESS_DOWN;
    nodes[1].node.waiting = RAFT_SHM_WAITS_FOR_VOTE;
    expect(RAFT_REASON_DOWN, "n2 has no vote");
    expect(RAFT_REASON_DOWN, ": 2 can vote, 3 needed. The other voters must elect");
    nodes[3].service.exit_code = nodes[4].service.exit_code = RAFT_SHM_EXIT_CORRUPT;
    expect(RAFT_REASON_DOWN, "say what to do");
    nodes[1].process = RAFT_SHM_PROCESS_PAUSED;
    nodes[0].service.failure[0] = 'x'; /* It runs again. */
    nodes[4].service.failure[0] = 'y';
    expect(RAFT_REASON_DOWN, "2 of 5 nodes are up, a quorum is 3. n5: y");
}

static void a_change_of_members_needs_the_old_voters_too(void **state)
{
    enum { NEW = RAFT_MEMBER_VOTER, OLD = RAFT_MEMBER_OLD_VOTER };
    (void)state;
    struct raft_view_node *nodes = begin();
    nodes[0].node.config =
        (struct raft_config){5, {{1, NEW | OLD}, {2, NEW | OLD}, {3, NEW}, {4, OLD}, {5, OLD}}};
    nodes[3].frozen = nodes[4].frozen = true;
    expect(RAFT_REASON_CUT, "2 of 3 new and 3 of 4 old voters.");
    nodes[3].process = nodes[4].process = RAFT_SHM_PROCESS_DOWN;
    expect(RAFT_REASON_DOWN, "3 of 3 voters are up, a quorum is 2, and a majority of the outgoing");
}

static void a_link_counts_only_if_it_works_both_ways(void **state)
{
    (void)state;
    for (int is_outgoing = 0; is_outgoing <= 1; is_outgoing++) {
        struct raft_fault cut = {.kind = "cut"};
        uint64_t id = 0;
        struct raft_view_node *nodes = begin_with_leader();
        cut.row[0] = is_outgoing ? 1 << 3 | 1 << 4 : 0;
        cut.row[3] = cut.row[4] = !is_outgoing;
        assert_int_equal(raft_faults_add(&view.faults, &cut, false, &id), RAFT_OK);
        expect(RAFT_REASON_NONE, "");
        nodes[2].frozen = true;
        expect(RAFT_REASON_CUT,
               "n1 reaches 2 of 5 nodes both ways, a commit needs 3. 4 of 5 voters are up.");
        view.frozen = true;
        expect(RAFT_REASON_FROZEN, "");
    }
}

static void only_some_causes_keep_a_majority_from_committing(void **state)
{
    static const bool stops[RAFT_SHM_CAUSE_COUNT] = {[RAFT_SHM_CAUSE_DISK_HANGS] = true,
                                                     [RAFT_SHM_CAUSE_DISK_FULL] = true,
                                                     [RAFT_SHM_CAUSE_NETWORK] = true,
                                                     [RAFT_SHM_CAUSE_NO_VOTE] = true,
                                                     [RAFT_SHM_CAUSE_FOREIGN] = true};
    (void)state;
    for (enum raft_shm_cause_kind kind = 1; kind < RAFT_SHM_CAUSE_COUNT; kind++) {
        struct raft_view_node *nodes = begin_with_leader();
        nodes[3].cause = nodes[4].cause = (struct raft_shm_cause){.kind = kind, .text = "x"};
        expect(RAFT_REASON_NODE, "n4, n5: x");
        nodes[2].cause = nodes[3].cause;
        expect(stops[kind] ? RAFT_REASON_NODES : RAFT_REASON_NODE, "n3, n4, n5: x");
        nodes[1].cause = nodes[3].cause;
        expect(stops[kind] ? RAFT_REASON_NODES : RAFT_REASON_NODE, "n2, n3, n4 ...: x");
    }
    begin_with_leader()[1].cause = (struct raft_shm_cause){.kind = RAFT_SHM_CAUSE_DISK_SLOW};
    view.nodes[2].cause = (struct raft_shm_cause){.kind = RAFT_SHM_CAUSE_DISK_FULL, .text = "full"};
    expect(RAFT_REASON_NODE, "n3: full");
}

static void each_reason_to_step_down_has_its_words(void **state)
{
    static const char *const words[] = {
        [RAFT_STEP_DOWN_TERM] = "higher term", [RAFT_STEP_DOWN_LEADER] = " leader",
        [RAFT_STEP_DOWN_QUORUM] = "majority",  [RAFT_STEP_DOWN_DISK] = "full",
        [RAFT_STEP_DOWN_REMOVED] = "a voter",  [RAFT_STEP_DOWN_DISK_HANGS] = "not respond"};
    (void)state;
    for (uint32_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        const struct raft_ending ending = {.kind = RAFT_ENDING_STEPPED_DOWN,
                                           .reason = (enum raft_step_down_reason)i};
        assert_non_null(strstr(raft_ending_text(&ending), words[i]));
        assert_non_null(strstr(raft_reasons_step_down(1 + i), words[i]));
    }
    assert_string_equal(raft_reasons_step_down(0), "");
    assert_string_equal(raft_reasons_step_down(1 + sizeof words / sizeof words[0]), "");
}

static void a_candidate_is_described_by_its_present_round(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin();
    nodes[1].node = (struct raft_shm_node){.role = RAFT_ROLE_CANDIDATE,
                                           .substate = RAFT_SUBSTATE_PRE_VOTE,
                                           .term = 2,
                                           .votes_granted = 6};
    trace(2, RAFT_TRACE_PRE_VOTE_STARTED, 0, 3);
    expect(RAFT_REASON_VOTES, "n2 asks for pre-votes for term 3: it has 2 and needs 3. Pre-vote: ");
    campaign(2);
    nodes[1].node.votes_granted = 0;
    expect(RAFT_REASON_VOTES,
           "it has 0 and needs 3. Its own vote counts once it is written to disk.");
    nodes[1].node.term = 2; /* Its record is older than its events. */
    trace(4, RAFT_TRACE_VOTE_REFUSED, 2, RAFT_VOTE_REASON_LOG);
    trace(5, RAFT_TRACE_VOTE_REFUSED, 2, RAFT_VOTE_REASON_LOG);
    expect(RAFT_REASON_VOTES, "n2 has 1 vote for term 3 and needs 3; 2 responses pending.");
    trace(2, RAFT_TRACE_VOTE_DENIED, 5, 3);
    expect(RAFT_REASON_VOTES, "; 1 response pending.");
    nodes[1].process = RAFT_SHM_PROCESS_DOWN;
    elections.leader =
        (struct raft_elected){.id = 1, .term = 2, .ending = {.kind = RAFT_ENDING_PROCESS}};
    expect(RAFT_REASON_TIMEOUT, "n1 led term 2 until it went down.");
    nodes[1].process = RAFT_SHM_PROCESS_UP;
    trace(2, RAFT_TRACE_STEPPED_DOWN, 0, RAFT_STEP_DOWN_TERM);
    expect(RAFT_REASON_TIMEOUT, "n4 starts");
}

static void a_learner_counts_for_no_reason(void **state)
{
    enum { V = RAFT_MEMBER_VOTER, L = RAFT_MEMBER_LEARNER };
    (void)state;
    struct raft_view_node *nodes = begin();
    nodes[0].node.config = (struct raft_config){5, {{1, V}, {2, V}, {3, V}, {4, L}, {5, L}}};
    expect(RAFT_REASON_TIMEOUT, "n1 starts");
    nodes[0].cause = nodes[1].cause =
        (struct raft_shm_cause){.kind = RAFT_SHM_CAUSE_DISK_SLOW, .text = "slow"};
    expect(RAFT_REASON_NODES, "n1, n2: slow");
    nodes[0].cause.kind = nodes[1].cause.kind = RAFT_SHM_CAUSE_NONE;
    nodes[0].frozen = nodes[1].frozen = true;
    expect(RAFT_REASON_CUT,
           "No node reaches 2 of 3 voters, as a leader must. Only 1 of 3 voters is up.");
    nodes[0].process = RAFT_SHM_PROCESS_DOWN;
    nodes[2].node.waiting = RAFT_SHM_WAITS_AS_COPY;
    expect(RAFT_REASON_DOWN, "): 1 can vote, 2 needed. The last lines");
    nodes[1].node.waiting = RAFT_SHM_WAITS_FOR_VOTE;
    expect(RAFT_REASON_DOWN, "n2, n3 have no vote (their data");
    expect(RAFT_REASON_DOWN, "): 0 can vote, 2 needed. The last lines");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_round_trip_to_a_majority_is_compared_with_the_election_timeout,
                                  tear_down),
        cmocka_unit_test_teardown(a_winner_is_not_stale_before_its_first_heartbeats_arrive,
                                  tear_down),
        cmocka_unit_test_teardown(the_first_timer_is_that_of_a_voter_that_runs, tear_down),
        cmocka_unit_test_teardown(without_a_timer_no_election_is_announced, tear_down),
        cmocka_unit_test_teardown(votes_are_split_when_no_candidate_can_win, tear_down),
        cmocka_unit_test_teardown(a_missing_quorum_is_counted, tear_down),
        cmocka_unit_test_teardown(a_change_of_members_needs_the_old_voters_too, tear_down),
        cmocka_unit_test_teardown(a_link_counts_only_if_it_works_both_ways, tear_down),
        cmocka_unit_test_teardown(only_some_causes_keep_a_majority_from_committing, tear_down),
        cmocka_unit_test_teardown(each_reason_to_step_down_has_its_words, tear_down),
        cmocka_unit_test_teardown(a_candidate_is_described_by_its_present_round, tear_down),
        cmocka_unit_test_teardown(a_learner_counts_for_no_reason, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
