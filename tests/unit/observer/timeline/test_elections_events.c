/* SPDX-License-Identifier: MIT
 *
 * What each event changes in the candidacies, and what is concluded from them (elections.h).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "timeline/elections.h"

#define TELL(time, kind, id, ...)                                                                  \
    tell(time, (struct raft_shm_event){.type = RAFT_SHM_EVENT_##kind, .node = (id), __VA_ARGS__})
#define TRACE(time, name, id, ...)                                                                 \
    TELL(time, TRACE, id, .trace.code = RAFT_TRACE_##name, __VA_ARGS__)

enum { SECOND = 1000000000 };

static struct raft_elections elections;
static struct raft_reading reading;

static void tell(uint64_t time, struct raft_shm_event event)
{
    if (event.seq == 0) {
        event.seq = elections.seq + 1;
    }
    event.time = time / 1000;
    raft_reading_event(&reading, &event);
    raft_elections_event(&elections, &reading, &event, time);
}

static int forget(void **state)
{
    (void)state;
    raft_elections_free(&elections);
    reading = (struct raft_reading){};
    return 0;
}

/* Returns the candidacy, which is valid until the next one begins. */
static const struct raft_candidacy *ask(uint64_t time, raft_id id, raft_term term)
{
    TRACE(time, ELECTION_STARTED, id, .trace.term = term);
    return &elections.list[elections.count - 1];
}

static void win(uint64_t time, raft_id id, raft_term term)
{
    TRACE(time, WON, id, .trace.votes = 2, .trace.voters = 3);
    TELL(time, ROLE, id, .role.to = RAFT_ROLE_LEADER, .role.term = term);
}

static struct raft_trigger time_out(uint64_t time, raft_id id, raft_term term)
{
    TRACE(time, TIMEOUT, id, .trace.peer = 9, .trace.silence_ms = 300, .trace.peer_left_ms = 40);
    return ask(time, id, term)->trigger;
}

static void a_command_explains_one_timeout_of_its_node_for_a_second(void **state)
{
    (void)state;
    TELL(5, CLUSTER, 4, .data.change = RAFT_SHM_CHANGE_CAMPAIGN);
    TELL(5, CLUSTER, 6, .data.change = RAFT_SHM_CHANGE_CAMPAIGN);
    const struct raft_trigger commanded = time_out(SECOND - 1, 4, 1);
    assert_true(commanded.kind == RAFT_TRIGGER_COMMAND && commanded.next == 0);
    assert_int_equal(time_out(SECOND - 1, 4, 2).kind, RAFT_TRIGGER_TIMEOUT);
    assert_int_equal(time_out(SECOND - 1, 2, 3).kind, RAFT_TRIGGER_TIMEOUT);
    assert_int_equal(time_out(5 + SECOND, 6, 4).kind, RAFT_TRIGGER_TIMEOUT);
    assert_int_equal(ask(6 + SECOND, 6, 5)->trigger.kind, RAFT_TRIGGER_UNSEEN);
}

static void only_the_first_timeout_without_a_leader_names_the_next_one(void **state)
{
    (void)state;
    const struct raft_trigger first = time_out(10, 4, 1);
    assert_true(first.next == 9 && first.next_ms == 40 && first.silence_ms == 300);
    assert_int_equal(time_out(20, 6, 2).next, 0);
    win(30, 6, 2);
    assert_int_equal(time_out(40, 4, 3).next, 9);
    TELL(50, PROCESS, 6, .process.state = RAFT_SHM_PROCESS_DOWN);
    assert_int_equal(time_out(60, 4, 4).next, 9);
    win(70, 4, 4);
    TELL(80, ROLE, 2, .seq = elections.seq + 2); /* The lost event may be a timeout. */
    assert_int_equal(time_out(90, 2, 5).next, 0);
}

#define ENDS(has_won, ending, kind, ...)                                                           \
    {                                                                                              \
        has_won, RAFT_ENDING_##ending,                                                             \
        {                                                                                          \
            .type = RAFT_SHM_EVENT_##kind, .node = 4, __VA_ARGS__                                  \
        }                                                                                          \
    }

static void each_end_of_a_candidate_or_leader_has_its_kind_and_time(void **state)
{
    static const struct {
        bool has_won;
        int ending;
        struct raft_shm_event event;
    } rows[] = {
        ENDS(false, ROLE, ROLE, .role.to = RAFT_ROLE_FOLLOWER, .role.term = 3),
        ENDS(false, NONE, ROLE, .role.to = RAFT_ROLE_CANDIDATE, .role.term = 3),
        ENDS(false, AGAIN, ROLE, .role.to = RAFT_ROLE_CANDIDATE, .role.term = 4),
        ENDS(false, AGAIN, TRACE, .trace.code = RAFT_TRACE_ELECTION_STARTED, .trace.term = 4),
        ENDS(false, UNELECTED, TRACE, .trace.code = RAFT_TRACE_WON, .trace.peer = 1),
        ENDS(false, PROCESS, PROCESS, .process.state = RAFT_SHM_PROCESS_BACKOFF),
        ENDS(true, PROCESS, PROCESS, .process.state = RAFT_SHM_PROCESS_DOWN),
        ENDS(true, NONE, PROCESS, .process.state = RAFT_SHM_PROCESS_STOPPING),
        ENDS(true, UNSEEN, ROLE, .role.to = RAFT_ROLE_CANDIDATE, .role.term = 3),
        ENDS(true, UNSEEN, TRACE, .trace.code = RAFT_TRACE_ELECTION_STARTED, .trace.term = 4),
        ENDS(true, STEPPED_DOWN, TRACE, .trace.code = RAFT_TRACE_STEPPED_DOWN,
             .trace.step_down = 1),
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t time = rows[i].ending != RAFT_ENDING_NONE ? 30 : 0;
        (void)ask(10, 4, 3);
        if (rows[i].has_won) {
            win(20, 4, 3);
        }
        tell(30, rows[i].event);
        const struct raft_candidacy *own = &elections.list[0];
        assert_int_equal(own->ending.kind, rows[i].ending);
        assert_int_equal(own->ending.reason, rows[i].ending == RAFT_ENDING_STEPPED_DOWN);
        assert_int_equal(own->end, rows[i].has_won ? 20 : time);
        assert_int_equal(own->until, rows[i].has_won ? time : 0);
        assert_int_equal(elections.leader.ending.kind,
                         rows[i].has_won ? rows[i].ending : RAFT_ENDING_NONE);
        (void)forget(state);
    }
}

/* Only the recording knew that the followers of a paused leader may have answered all the time. */
static void a_leader_that_was_paused_blames_no_majority_that_runs(void **state)
{
    for (int is_alone = 0; is_alone < 2; is_alone++) {
        (void)ask(10, 1, 3);
        win(20, 1, 3);
        TELL(30, PROCESS, 1, .process.state = RAFT_SHM_PROCESS_PAUSED);
        for (raft_id id = 2; id <= 3; id++) {
            TELL(40, PROCESS, id,
                 .process.state = is_alone ? RAFT_SHM_PROCESS_DOWN : RAFT_SHM_PROCESS_UP);
        }
        TELL(50, PROCESS, 1, .process.state = RAFT_SHM_PROCESS_UP);
        TRACE(60, STEPPED_DOWN, 1, .trace.step_down = RAFT_STEP_DOWN_QUORUM);

        const char *text = raft_ending_text(&elections.leader.ending);
        assert_non_null(strstr(text, is_alone ? "lost contact" : "own clock"));
        (void)forget(state);
    }
}

static void a_late_refusal_is_no_answer_to_the_next_term(void **state)
{
    (void)state;
    (void)ask(10, 1, 3);
    const struct raft_candidacy *next = ask(20, 1, 4);
    struct raft_shm_event refusal = {
        .type = RAFT_SHM_EVENT_TRACE,
        .node = 2,
        .trace = {.code = RAFT_TRACE_VOTE_REFUSED, .peer = 1, .refusal = RAFT_VOTE_REASON_LOG}};

    raft_shm_set_vote_facts(&refusal, &(struct raft_vote_facts){.term = 3});
    tell(30, refusal);
    assert_null(raft_elections_answer(next, 2, false));

    raft_shm_set_vote_facts(&refusal, &(struct raft_vote_facts){.term = 4});
    tell(40, refusal);
    assert_non_null(raft_elections_answer(next, 2, false));
}

static void the_reports_of_voter_and_candidate_are_merged(void **state)
{
    (void)state;
    (void)ask(1, 8, 2);
    win(2, 8, 2);
    const struct raft_candidacy *own = ask(10, 4, 3);
    assert_true(own->former.id == 8 && own->former.term == 2);
    TRACE(20, VOTE_GRANTED, 2, .trace.peer = 4, .trace.term = 3);
    TRACE(21, VOTE_DENIED, 4, .trace.peer = 2, .trace.term = 3);
    assert_int_equal(raft_elections_answer(own, 2, false)->answer, RAFT_ANSWER_GRANTED);
    TRACE(22, VOTE_RECEIVED, 4, .trace.peer = 2, .trace.votes = 2);
    TRACE(23, VOTE_GRANTED, 2, .trace.peer = 4, .trace.term = 3);
    assert_int_equal(raft_elections_answer(own, 2, false)->answer, RAFT_ANSWER_COUNTED);

    TRACE(30, VOTE_DENIED, 4, .trace.peer = 8, .trace.term = 2); /* of an older request */
    assert_null(raft_elections_answer(own, 8, false));
    TRACE(31, VOTE_REFUSED, 8, .trace.peer = 4, .trace.refusal = RAFT_VOTE_REASON_VOTED,
          .trace.is_pre = 1); /* of a pre-vote */
    assert_null(raft_elections_answer(own, 8, true));
    TRACE(32, TERM_SEEN, 8, .trace.term = 3);
    TRACE(32, VOTE_REFUSED, 8, .trace.peer = 4, .trace.refusal = RAFT_VOTE_REASON_VOTED);
    const struct raft_answered *refusal = raft_elections_answer(own, 8, false);
    assert_true(refusal->leads && !refusal->has_arrived);
    TRACE(33, VOTE_DENIED, 4, .trace.peer = 8, .trace.term = 2);
    assert_true(refusal->has_arrived && refusal->has_reason);
    assert_int_equal(refusal->reason, RAFT_VOTE_REASON_VOTED);

    TRACE(40, TERM_SEEN, 4, .trace.term = 7); /* The refusal has raised its term. */
    TRACE(40, VOTE_DENIED, 4, .trace.peer = 6, .trace.term = 7);
    assert_non_null(raft_elections_answer(own, 6, false));
}

static void a_record_names_the_vote_unless_it_was_counted(void **state)
{
    struct raft_view_node voter = {.id = 2, .has_record = true, .node = {.term = 2, .vote = 4}};
    (void)state;
    TRACE(5, PRE_VOTE_STARTED, 4, .trace.term = 2);
    assert_int_equal(raft_elections_vote(elections.list, &voter), RAFT_ANSWER_NONE);
    const struct raft_candidacy *own = ask(10, 4, 3);
    assert_int_equal(raft_elections_vote(own, &voter), RAFT_ANSWER_NONE);
    voter.node.term = 3;
    assert_int_equal(raft_elections_vote(own, &voter), RAFT_ANSWER_GRANTED);
    voter.node.vote = 6;
    assert_int_equal(raft_elections_vote(own, &voter), RAFT_ANSWER_REFUSED);
    TRACE(20, VOTE_RECEIVED, 4, .trace.peer = 2, .trace.votes = 2);
    assert_int_equal(raft_elections_vote(own, &voter), RAFT_ANSWER_COUNTED);
}

static enum raft_result find_result(raft_term term, uint32_t voters)
{
    struct raft_round round;
    raft_elections_round(&elections, term, voters, &round);
    return round.result;
}

static void a_vote_is_split_only_if_rivals_share_a_majority(void **state)
{
    (void)state;
    TRACE(5, PRE_VOTE_STARTED, 4, .trace.term = 3);
    assert_int_equal(find_result(3, 3), RAFT_RESULT_NOT_STARTED);
    (void)ask(10, 4, 3);
    (void)ask(20, 6, 3);
    assert_int_equal(find_result(3, 3), RAFT_RESULT_SPLIT);
    assert_int_equal(find_result(3, 4), RAFT_RESULT_LOST);
    TRACE(30, VOTE_DENIED, 4, .trace.peer = 6, .trace.term = 3); /* n6 has voted for itself. */
    assert_int_equal(find_result(3, 3), RAFT_RESULT_SPLIT);
    TRACE(40, VOTE_DENIED, 4, .trace.peer = 2, .trace.term = 3); /* n2 has voted for nobody. */
    assert_int_equal(find_result(3, 3), RAFT_RESULT_LOST);
}

static void rivals_ask_in_one_term_at_one_time(void **state)
{
    for (uint64_t second = 20; second <= 21; second++) {
        (void)ask(10, 4, 3);
        TELL(20, ROLE, 4, .role.to = RAFT_ROLE_FOLLOWER, .role.term = 3);
        (void)ask(second, 6, 3);
        assert_int_equal(raft_elections_has_rival(&elections, &elections.list[0]), second == 20);
        assert_int_equal(raft_elections_has_rival(&elections, &elections.list[1]), second == 20);
        (void)forget(state);
    }
    (void)ask(10, 4, 3);
    (void)ask(11, 2, 4);
    assert_false(raft_elections_has_rival(&elections, &elections.list[0]));
    win(12, 2, 4);
    assert_false(raft_elections_has_rival(&elections, ask(13, 6, 3))); /* Term 3 is over. */
    assert_true(raft_elections_has_rival(&elections, &elections.list[0]));
}

static void terms_are_found_by_the_times_of_their_requests(void **state)
{
    const struct raft_candidacy *list[RAFT_NODES_MAX];
    (void)state;
    assert_int_equal(raft_elections_newest(&elections, list), 0);
    TRACE(10, PRE_VOTE_STARTED, 4, .trace.term = 5);
    (void)ask(20, 6, 5);
    (void)ask(30, 2, 5);
    (void)ask(40, 8, 7);
    (void)ask(50, 4, 5);
    assert_int_equal(raft_elections_newest(&elections, list), 3);
    assert_true(list[0]->id == 4 && list[1]->id == 2 && list[2]->id == 6);
    assert_int_equal(raft_elections_next_term(&elections, 0, 30, 41), 5);
    assert_int_equal(raft_elections_next_term(&elections, 0, 31, 41), 7);
    assert_int_equal(raft_elections_next_term(&elections, 5, 0, 41), 7);
    assert_int_equal(raft_elections_next_term(&elections, 5, 0, 40), 0);

    /* Pre-votes for a term that is over hide no later election. */
    (void)ask(60, 8, 8);
    TRACE(70, PRE_VOTE_STARTED, 3, .trace.term = 2);
    assert_int_equal(raft_elections_newest(&elections, list), 1);
    assert_int_equal(list[0]->term, 8);
    TRACE(80, PRE_VOTE_STARTED, 2, .trace.term = 9);
    assert_int_equal(raft_elections_newest(&elections, list), 1);
    assert_int_equal(list[0]->term, 9);
}

static void the_voters_of_a_win_count_until_the_members_change(void **state)
{
    struct raft_round round;
    (void)state;
    TRACE(5, CONFIG_ADOPTED, 4, .trace.index = 0); /* the first members */
    (void)ask(10, 4, 1);
    win(20, 4, 1);
    TRACE(30, CONFIG_ADOPTED, 4, .trace.index = 7);
    (void)ask(40, 6, 2);
    assert_false(elections.has_unread);
    TRACE(50, WON, 6, .trace.votes = 0, .trace.voters = 5);
    assert_true(elections.has_unread);
    raft_elections_round(&elections, 1, 5, &round);
    assert_int_equal(round.voters, 3);
    raft_elections_round(&elections, 2, 5, &round);
    assert_int_equal(round.voters, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_command_explains_one_timeout_of_its_node_for_a_second, forget),
        cmocka_unit_test_teardown(only_the_first_timeout_without_a_leader_names_the_next_one,
                                  forget),
        cmocka_unit_test_teardown(each_end_of_a_candidate_or_leader_has_its_kind_and_time, forget),
        cmocka_unit_test_teardown(a_leader_that_was_paused_blames_no_majority_that_runs, forget),
        cmocka_unit_test_teardown(a_late_refusal_is_no_answer_to_the_next_term, forget),
        cmocka_unit_test_teardown(the_reports_of_voter_and_candidate_are_merged, forget),
        cmocka_unit_test_teardown(a_record_names_the_vote_unless_it_was_counted, forget),
        cmocka_unit_test_teardown(a_vote_is_split_only_if_rivals_share_a_majority, forget),
        cmocka_unit_test_teardown(rivals_ask_in_one_term_at_one_time, forget),
        cmocka_unit_test_teardown(terms_are_found_by_the_times_of_their_requests, forget),
        cmocka_unit_test_teardown(the_voters_of_a_win_count_until_the_members_change, forget),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
