/* SPDX-License-Identifier: MIT
 *
 * What a correct program may do without being accused. Each test has the messages of n1.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "rules/facts_state.h"
#include "unit/programs/rules/rules_fixture.h"

static void refusals_of_what_is_not_new(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    offer(&p, 11, 3, "", false);
    offer(&p, 12, 2, "{'term': 3, 'op': 'b'}", false);
    program_gets(&p, 2, /* The answer to this one is printed late. */
                 "'type': 'append_entries', 'msg_id': 14, 'term': 3, 'prev_log_index': 3, "
                 "'prev_log_term': 3, 'entries': [{'term': 3}, {'term': 3}], 'leader_commit': 3");
    offer(&p, 13, 3, "{'term': 3}", false);
    program_end(&p, "");
}

static void refusal_of_entries_in_a_snapshot(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    program_gets(&p, 2,
                 "'type': 'install_snapshot', 'msg_id': 12, 'term': 3, 'last_included_index': 9, "
                 "'last_included_term': 3");
    offer(&p, 11, 3, "{'term': 3}", false);
    program_end(&p, "");
}

static void refusal_of_entries_that_were_not_read(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    offer(&p, 11, 3, "'a', 'b'", true);
    offer(&p, 12, 3, "{'term': 3}", false);
    program_end(&p, "");
}

static void answer_that_names_no_request_promises_no_entry(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    program_gets(&p, 2,
                 "'type': 'append_entries', 'term': 3, 'prev_log_index': 3, 'prev_log_term': 3, "
                 "'entries': [{'term': 3}, {'term': 3}], 'leader_commit': 1");
    program_sends(&p, 2, "'type': 'append_entries_res', 'term': 3, 'success': true");
    assert_null(strstr(p.seen, "promise:3,0,5"));
    assert_non_null(strstr(p.seen, "promise:3,0,3"));
    program_end(&p, "");
}

static void vote_for_an_unknown_request_promises_nothing(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, nullptr);
    program_gets(&p, 2, "'type': 'probe', 'msg_id': 1, 'term': 1");
    program_sends(&p, 2, "'type': 'vote_res', 'in_reply_to': 1, 'term': 1, 'vote_granted': true");
    assert_null(strstr(p.seen, "promise"));
    program_end(&p, "");
}

static void campaign(struct program *p, int term, int last)
{
    char body[256];
    (void)snprintf(body, sizeof body,
                   "'type': 'request_vote', 'msg_id': 1, 'term': %d, 'last_log_index': %d, "
                   "'last_log_term': 3",
                   term, last);
    program_sends(p, 2, body);
}

static void refusal_that_repeats_an_old_term(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    campaign(&p, 4, 3);
    offer(&p, 11, 3, "{'term': 3}", false);
    program_end(&p, "");
}

static void current_term_beside_term_is_another_field(void **state)
{
    (void)state;
    struct program p;
    char body[128];
    program_start(&p, 1, 3, nullptr);
    for (raft_id from = 2; from <= 3; from++) {
        (void)snprintf(body, sizeof body,
                       "'type': 'request_vote', 'msg_id': 9, 'CurrentTerm': 1, 'Term': %u", from);
        program_gets(&p, from, body);
        (void)snprintf(
            body, sizeof body,
            "'type': 'request_vote_res', 'in_reply_to': 9, 'term': %u, 'vote_granted': true", from);
        program_sends(&p, from, body);
    }
    program_end(&p, "");
}

static void win(struct program *p)
{
    program_gets(p, 2,
                 "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 4, 'vote_granted': true");
}

static void first_vote_of_a_term_after_a_restart(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, &(struct raft_program_promise){.term = 7, .last = 1});
    program_gets(&p, 3,
                 "'type': 'request_vote', 'msg_id': 9, 'term': 7, 'last_log_index': 1, "
                 "'last_log_term': 7");
    program_sends(&p, 3,
                  "'type': 'request_vote_res', 'in_reply_to': 9, 'term': 7, 'vote_granted': true");
    program_end(&p, "");
}

/* It was killed before it had stored the term, and so it cannot have led that term. */
static void a_candidacy_that_was_not_stored(void **state)
{
    (void)state;
    struct program p;
    const struct raft_program_promise promised = {.term = 6, .last = 1};
    program_start(&p, 1, 3, &promised);
    for (int life = 0; life < 2; life++) {
        program_sends(&p, 2,
                      "'type': 'request_vote', 'msg_id': 1, 'term': 7, 'last_log_index': 1, "
                      "'last_log_term': 6");
        raft_facts_restart(p.facts, &promised, p.now);
    }
    program_gets(&p, 3,
                 "'type': 'request_vote', 'msg_id': 9, 'term': 7, 'last_log_index': 1, "
                 "'last_log_term': 6");
    program_sends(&p, 3,
                  "'type': 'request_vote_res', 'in_reply_to': 9, 'term': 7, 'vote_granted': true");
    program_end(&p, "");
}

/* The leader of term 4 may have cut the log just before the crash. */
static void shorter_log_after_an_unseen_term(void **state)
{
    (void)state;
    for (int term = 4; term <= 5; term++) {
        struct program p;
        program_start(&p, 1, 3, &(struct raft_program_promise){.term = 3, .last = 9});
        campaign(&p, term, 5);
        assert_int_equal(p.broken[0] != 0, term == 4);
        raft_facts_destroy(&p.facts);
    }
}

static void candidate_counts_its_log_in_another_way(void **state)
{
    (void)state;
    for (int last = 1; last <= 4; last++) {
        struct program p;
        follow(&p, 3);
        campaign(&p, 4, last);
        win(&p);
        program_sends(&p, 2,
                      "'type': 'append_entries', 'msg_id': 2, 'term': 4, 'prev_log_index': 3, "
                      "'prev_log_term': 3, 'entries': [{'term': 4}], 'leader_commit': 1");
        assert_int_equal(p.broken[0] != 0, last == 1);
        raft_facts_destroy(&p.facts);
    }
}

static void vote_in_a_message_that_is_not_understood(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    campaign(&p, 4, 3);
    program_gets(&p, 2, "'type': 'yes'");
    heartbeat(&p, 2, false);
    program_end(&p, "");
}

/* A snapshot of a later leader has a shorter log, and raises the commit index. */
static void leader_after_a_snapshot(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    offer(&p, 11, 3, "{'term': 3}, {'term': 3}, {'term': 3}, {'term': 3}", true);
    program_gets(&p, 3, "'type': 'my_snapshot', 'term': 4");
    campaign(&p, 5, 4);
    program_gets(&p, 2,
                 "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 5, 'vote_granted': true");
    for (int i = 0; i < 2; i++) {
        program_sends(&p, 2,
                      "'type': 'append_entries', 'msg_id': 2, 'term': 5, 'prev_log_index': 4, "
                      "'prev_log_term': 3, 'entries': [], 'leader_commit': 4");
        program_gets(&p, 3,
                     "'type': 'append_entries_res', 'in_reply_to': 2, 'term': 5, 'success': true");
    }
    program_end(&p, "");
}

/* The commit index is from a message that is not understood, or from the disk. */
static void leader_that_shows_an_inherited_commit_late(void **state)
{
    (void)state;
    for (int is_restarted = 0; is_restarted <= 1; is_restarted++) {
        struct program p;
        program_start(&p, 1, 3, is_restarted ? &(struct raft_program_promise){.term = 3} : nullptr);
        if (!is_restarted) {
            program_gets(&p, 3, "'type': 'catch_up', 'upto': 4");
        }
        campaign(&p, 5, 4);
        program_gets(&p, 2,
                     "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 5, 'granted': true");
        program_sends(&p, 2,
                      "'type': 'append_entries', 'msg_id': 2, 'term': 5, 'prev_log_index': 0, "
                      "'prev_log_term': 0, 'entries': [], 'leader_commit': 0");
        program_gets(&p, 2,
                     "'type': 'append_entries_res', 'in_reply_to': 2, 'term': 5, 'success': true");
        program_sends(&p, 3,
                      "'type': 'append_entries', 'msg_id': 3, 'term': 5, 'prev_log_index': 4, "
                      "'prev_log_term': 3, 'entries': [], 'leader_commit': 4");
        program_end(&p, "");
    }
}

/* An acknowledgement whose request is forgotten, and an old entry that all nodes have. */
static void commits_that_are_safe(void **state)
{
    (void)state;
    for (int term = 3; term <= 4; term++) {
        struct program p;
        char body[256];
        follow(&p, 3);
        campaign(&p, 4, 3);
        win(&p);
        heartbeat(&p, 2, false);
        program_gets(&p, 2,
                     "'type': 'append_entries_res', 'in_reply_to': 2, 'term': 4, 'success': true");
        if (term == 4) {
            program_sends(&p, 2,
                          "'type': 'append_entries', 'msg_id': 3, 'term': 4, 'prev_log_index': 3, "
                          "'prev_log_term': 3, 'entries': [{'term': 4}], 'leader_commit': 1");
        }
        program_gets(&p, 3,
                     "'type': 'append_entries_res', 'in_reply_to': 99, 'term': 4, 'success': true");
        (void)snprintf(body, sizeof body,
                       "'type': 'append_entries', 'msg_id': 4, 'term': 4, 'prev_log_index': %d, "
                       "'prev_log_term': %d, 'entries': [], 'leader_commit': %d",
                       term, term, term);
        program_sends(&p, 2, body);
        program_end(&p, "");
    }
}

/* It ignores answers that come after its time limit, and pre-votes. */
static void leader_that_gets_only_late_answers(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    heartbeat(&p, 99, true);
    program_gets(&p, 3,
                 "'type': 'request_vote', 'msg_id': 7, 'term': 6, 'pre_vote': true, "
                 "'last_log_index': 3, 'last_log_term': 3");
    program_sends(&p, 3,
                  "'type': 'request_vote_res', 'in_reply_to': 7, 'term': 4, 'vote_granted': false");
    for (int i = 0; i < 25; i++) {
        p.now += 98000;
        heartbeat(&p, 100 + i, true);
    }
    program_end(&p, "");
}

/* n2 offers the entries after `prev` up to 6, and n1 answers with these fields. */
static void answer(struct program *p, int id, int prev, const char *fields)
{
    char body[256];
    (void)snprintf(body, sizeof body,
                   "'type': 'append_entries', 'msg_id': %d, 'term': 3, 'prev_log_index': %d, "
                   "'prev_log_term': 3, 'entries': [%.*s{'term': 3}], 'leader_commit': 0",
                   id, prev, prev == 4 ? 12 : 0, "{'term': 3},");
    program_gets(p, 2, body);
    (void)snprintf(body, sizeof body,
                   "'type': 'append_entries_res', 'in_reply_to': %d, 'term': 3, %s", id, fields);
    program_sends(p, 2, body);
}

/* Only a plain acknowledgement proves that a candidate with a shorter log has lost entries. */
static void success_that_other_fields_contradict(void **state)
{
    (void)state;
    static const char *const fields[] = {
        "'success': true, 'match_index': -1",
        "'success': true, 'match_index': 5",
        "'success': true, 'next_index': 4",
        "'success': true, 'XIndex': 2",
        "'success': true, 'ConflictTerm': 1",
        "'success': true, 'conflict': true",
        "'success': true, 'log_matches': false",
        "'success': true, 'match_index': 6, 'next_index': 7, 'XTerm': -1, 'conflict': false",
        "'success': true, 'next_index': 0, 'ConflictIndex': 6, 'mismatch': false"};
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        struct program p;
        bool is_plain = i >= 7;
        follow(&p, 3);
        answer(&p, 11, 5, fields[i]);
        assert_int_equal(raft_facts_ignores_replies(&p.names), !is_plain);
        answer(&p, 12, 5, "'success': true");
        campaign(&p, 4, 3);
        assert_int_equal(strstr(p.broken, "lost entry 6") != nullptr, is_plain);
        assert_int_equal(p.broken[0] != 0, is_plain);
        raft_facts_destroy(&p.facts);
    }
}

/* The request does not fit its log, which ends at 3, and "hint" may be how it refuses. The leader
 * never gets these replies. */
static void success_with_a_field_that_is_not_understood(void **state)
{
    (void)state;
    for (int prev = 3; prev <= 5; prev += 2) {
        struct program p;
        follow(&p, 3);
        answer(&p, 11, prev, "'success': true, 'hint': 4");
        answer(&p, 12, prev, "'success': true, 'hint': 4");
        answer(&p, 13, prev + 1, "'success': true, 'hint': 4");
        campaign(&p, 4, 3);
        assert_int_equal(strstr(p.broken, "lost entry 6") != nullptr, prev == 3);
        assert_int_equal(p.broken[0] != 0, prev == 3);
        raft_facts_destroy(&p.facts);
    }
}

static void success_with_a_field_that_never_changes(void **state)
{
    (void)state;
    for (int hint = 0; hint <= 1; hint++) {
        struct program p;
        follow(&p, 2);
        answer(&p, 11, 1, "'success': true, 'hint': 0");
        answer(&p, 12, 2, "'success': true, 'hint': 0");
        answer(&p, 13, 5, hint == 0 ? "'success': true, 'hint': 0" : "'success': true, 'hint': 1");
        campaign(&p, 4, 3);
        assert_int_equal(p.broken[0] != 0, hint == 0);
        raft_facts_destroy(&p.facts);
    }
}

static void grant(struct program *p, raft_id candidate)
{
    program_gets(p, candidate,
                 "'type': 'request_vote', 'msg_id': 7, 'term': 3, 'last_log_index': 9, "
                 "'last_log_term': 2");
    program_sends(p, candidate,
                  "'type': 'request_vote_res', 'in_reply_to': 7, 'term': 3, 'vote_granted': true");
}

/* n2 leads term 3. Only a late vote for n2 is harmless. */
static void second_vote_for_the_leader(void **state)
{
    (void)state;
    for (raft_id first = 2; first <= 3; first++) {
        struct program p;
        program_start(&p, 1, 3, nullptr);
        grant(&p, first);
        answer(&p, 11, 5, "'success': false");
        grant(&p, 5 - first);
        assert_int_equal(strstr(p.broken, "voted twice") != nullptr, first == 2);
        assert_int_equal(p.facts->promised.vote, first == 2 ? 3 : 0);
        raft_facts_destroy(&p.facts);
    }
}

static void leader_that_steps_back_after_success(void **state)
{
    (void)state;
    for (int id = 10; id <= 12; id += 2) { /* 10 is a late message. */
        struct program p;
        program_start(&p, 1, 3, nullptr);
        answer(&p, 11, 5, "'success': true");
        answer(&p, id, 4, "'success': true");
        campaign(&p, 4, 3);
        assert_int_equal(p.broken[0] != 0, id == 10);
        raft_facts_destroy(&p.facts);
    }
}

static void leader_that_goes_on_after_a_refusal(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    for (raft_id to = 2; to <= 3; to++) {
        program_sends(&p, to,
                      "'type': 'append_entries', 'msg_id': 5, 'term': 4, 'prev_log_index': 3, "
                      "'prev_log_term': 3, 'entries': [{'term': 4}], 'leader_commit': 1");
    }
    program_gets(&p, 2, "'type': 'append_entries_res', 'in_reply_to': 5, 'success': true");
    program_gets(&p, 3, "'type': 'append_entries_res', 'in_reply_to': 5, 'success': false");
    for (raft_id to = 2; to <= 3; to++) {
        program_sends(&p, to,
                      "'type': 'append_entries', 'msg_id': 6, 'term': 4, 'prev_log_index': 4, "
                      "'prev_log_term': 4, 'entries': [], 'leader_commit': 4");
    }
    assert_true(raft_facts_doubts_commits(p.facts));
    program_end(&p, "");
}

static void refused_heartbeat_that_must_fit(void **state)
{
    (void)state;
    struct program p;
    struct raft_node_status status;
    follow(&p, 3);
    offer(&p, 11, 3, "", false);
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.substate, RAFT_SUBSTATE_JOINED);
    offer(&p, 12, 4, "", false);
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.substate, RAFT_SUBSTATE_OUT_OF_SYNC);
    assert_true(raft_program_names_has(&p.names, RAFT_PROGRAM_IGNORE, "refusedheartbeat"));
    program_end(&p, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refusals_of_what_is_not_new),
        cmocka_unit_test(refusal_of_entries_in_a_snapshot),
        cmocka_unit_test(vote_for_an_unknown_request_promises_nothing),
        cmocka_unit_test(refusal_of_entries_that_were_not_read),
        cmocka_unit_test(answer_that_names_no_request_promises_no_entry),
        cmocka_unit_test(first_vote_of_a_term_after_a_restart),
        cmocka_unit_test(a_candidacy_that_was_not_stored),
        cmocka_unit_test(refusal_that_repeats_an_old_term),
        cmocka_unit_test(current_term_beside_term_is_another_field),
        cmocka_unit_test(shorter_log_after_an_unseen_term),
        cmocka_unit_test(candidate_counts_its_log_in_another_way),
        cmocka_unit_test(vote_in_a_message_that_is_not_understood),
        cmocka_unit_test(leader_after_a_snapshot),
        cmocka_unit_test(leader_that_shows_an_inherited_commit_late),
        cmocka_unit_test(commits_that_are_safe),
        cmocka_unit_test(success_that_other_fields_contradict),
        cmocka_unit_test(success_with_a_field_that_is_not_understood),
        cmocka_unit_test(success_with_a_field_that_never_changes),
        cmocka_unit_test(second_vote_for_the_leader),
        cmocka_unit_test(leader_that_steps_back_after_success),
        cmocka_unit_test(leader_that_goes_on_after_a_refusal),
        cmocka_unit_test(refused_heartbeat_that_must_fit),
        cmocka_unit_test(leader_that_gets_only_late_answers),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
