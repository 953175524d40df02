/* SPDX-License-Identifier: MIT
 *
 * Mistakes of a user's own program, found in its messages. Each test has the messages of n1.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "facts_fixture.h"

/* n1 follows n2 in term 3 and has the entries 1 (empty), 2 and 3. */
static void follow(struct program *p, uint32_t nodes)
{
    program_start(p, 1, nodes, NULL);
    program_gets(p, 2,
                 "'type': 'append_entries', 'msg_id': 10, 'term': 3, 'leader_id': 'n2', "
                 "'prev_log_index': 1, 'prev_log_term': 0, 'entries': [{'term': 2, 'op': 'a'}, "
                 "{'term': 3, 'op': 'b'}], 'leader_commit': 1");
    program_sends(p, 2,
                  "'type': 'append_entries_res', 'in_reply_to': 10, 'term': 3, 'success': true");
}

/* n1 of five nodes leads term 4, with the votes of n2 and n3. It has 1 (empty), 2 of term 2, and 3
 * of term 3. */
static void lead(struct program *p)
{
    follow(p, 5);
    program_sends(p, 2,
                  "'type': 'request_vote', 'msg_id': 1, 'term': 4, 'last_log_index': 3, "
                  "'last_log_term': 3");
    program_sends(p, 3,
                  "'type': 'request_vote', 'msg_id': 2, 'term': 4, 'last_log_index': 3, "
                  "'last_log_term': 3");
    program_gets(p, 2,
                 "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 4, 'vote_granted': true");
    program_gets(p, 3,
                 "'type': 'request_vote_res', 'in_reply_to': 2, 'term': 4, 'vote_granted': true");
    program_sends(p, 2,
                  "'type': 'append_entries', 'msg_id': 3, 'term': 4, 'prev_log_index': 3, "
                  "'prev_log_term': 3, 'entries': [], 'leader_commit': 1");
}

static void second_vote_in_a_term(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, NULL);
    program_gets(&p, 2,
                 "'type': 'request_vote', 'msg_id': 1841, 'term': 7, 'last_log_index': 1, "
                 "'last_log_term': 0");
    program_gets(&p, 3,
                 "'type': 'request_vote', 'msg_id': 1846, 'term': 7, 'last_log_index': 1, "
                 "'last_log_term': 0");
    program_sends(
        &p, 2, "'type': 'request_vote_res', 'in_reply_to': 1841, 'term': 7, 'vote_granted': true");
    program_sends(
        &p, 2, "'type': 'request_vote_res', 'in_reply_to': 1841, 'term': 7, 'vote_granted': true");
    assert_string_equal(p.broken, "");
    program_sends(
        &p, 3, "'type': 'request_vote_res', 'in_reply_to': 1846, 'term': 7, 'vote_granted': true");
    program_end(&p, "n1 voted twice in term 7: for n2 (its answer to message 1841) and for n3 (its "
                    "answer to message 1846)\n");
    assert_int_equal(p.verdict.rule, RAFT_PROGRAM_RULE_ONE_VOTE);
    assert_int_equal(p.verdict.term, 7);
    assert_true(p.verdict.proofs[0].from == 2 && p.verdict.proofs[0].id == 1841);
    assert_true(p.verdict.proofs[1].from == 3 && p.verdict.proofs[1].id == 1846);
}

static void candidate_votes_for_another(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, NULL);
    program_sends(&p, 2,
                  "'type': 'request_vote', 'msg_id': 5, 'term': 7, 'last_log_index': 1, "
                  "'last_log_term': 0");
    program_gets(&p, 3,
                 "'type': 'request_vote', 'msg_id': 9, 'term': 7, 'last_log_index': 1, "
                 "'last_log_term': 0");
    program_sends(&p, 3,
                  "'type': 'request_vote_res', 'in_reply_to': 9, 'term': 7, 'vote_granted': true");
    program_end(&p,
                "n1 voted twice in term 7: for itself (its message 5) and for n3 (its answer to "
                "message 9)\n");
}

static void vote_for_an_older_log(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    program_gets(&p, 3,
                 "'type': 'request_vote', 'msg_id': 20, 'term': 4, 'last_log_index': 9, "
                 "'last_log_term': 2");
    program_sends(&p, 3,
                  "'type': 'request_vote_res', 'in_reply_to': 20, 'term': 4, 'vote_granted': true");
    program_end(&p, "n1 voted for n3 in term 4 (its answer to message 20), whose log is older: it "
                    "ends with entry 9 of term 2, that of n1 has entry 3 of term 3\n");
}

static void vote_forgotten_in_a_restart(void **state)
{
    (void)state;
    struct program p;
    const struct raft_program_promise promised = {.term = 7, .vote = 2};
    program_start(&p, 1, 3, &promised);
    program_gets(&p, 3,
                 "'type': 'request_vote', 'msg_id': 9, 'term': 7, 'last_log_index': 1, "
                 "'last_log_term': 0");
    program_sends(&p, 3,
                  "'type': 'request_vote_res', 'in_reply_to': 9, 'term': 7, 'vote_granted': true");
    program_end(&p, "n1 forgot its vote in term 7 when it was restarted: it voted for n2, then for "
                    "n3 (its answer to message 9); store a vote before answering\n");
}

static void term_forgotten_in_a_restart(void **state)
{
    (void)state;
    struct program p;
    const struct raft_program_promise promised = {.term = 7, .vote = 2};
    program_start(&p, 1, 3, &promised);
    program_sends(&p, 2,
                  "'type': 'request_vote', 'msg_id': 1, 'term': 1, 'last_log_index': 1, "
                  "'last_log_term': 0");
    program_end(&p, "n1 forgot term 7 when it was restarted: it begins an older term again in its "
                    "message 1; store the term before answering\n");
}

static void log_forgotten_in_a_restart(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    raft_facts_restart(p.facts, &(struct raft_program_promise){.term = 3, .last = 3}, p.now);
    program_gets(&p, 2,
                 "'type': 'append_entries', 'msg_id': 11, 'term': 3, 'prev_log_index': 3, "
                 "'prev_log_term': 3, 'entries': [], 'leader_commit': 3");
    program_sends(&p, 2,
                  "'type': 'append_entries_res', 'in_reply_to': 11, 'term': 3, 'success': false");
    program_end(&p,
                "n1 forgot entry 3, which it acknowledged (message 10 of n2), when it was "
                "restarted: it refuses message 11 of n2, which follows it; store entries before "
                "answering\n");
}

static void acknowledged_entries_cut_off(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    program_gets(&p, 2, /* An old message comes late. */
                 "'type': 'append_entries', 'msg_id': 8, 'term': 3, 'prev_log_index': 1, "
                 "'prev_log_term': 0, 'entries': [{'term': 2, 'op': 'a'}], 'leader_commit': 1");
    program_sends(&p, 2,
                  "'type': 'append_entries_res', 'in_reply_to': 8, 'term': 3, 'success': true");
    assert_string_equal(p.broken, "");
    program_sends(&p, 2,
                  "'type': 'request_vote', 'msg_id': 1, 'term': 4, 'last_log_index': 2, "
                  "'last_log_term': 2");
    program_end(&p,
                "n1 lost entry 3, which it acknowledged (message 10 of n2): its message 1 says "
                "that its log ends at 2; message 8 came late: it must not cut off newer entries\n");
}

static void new_leader_removes_entries(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 4, 'term': 4, 'prev_log_index': 1, "
                  "'prev_log_term': 0, 'entries': [{'term': 4, 'op': 'c'}], 'leader_commit': 1");
    program_end(&p,
                "n1 removed entries when it became leader of term 4: its log ended with entry 3 "
                "(its message 1), but its new entry has the index 2 (its message 4)\n");
}

static void committed_entry_replaced(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    program_gets(&p, 2,
                 "'type': 'append_entries', 'msg_id': 11, 'term': 3, 'prev_log_index': 3, "
                 "'prev_log_term': 3, 'entries': [], 'leader_commit': 3");
    program_sends(&p, 2,
                  "'type': 'append_entries_res', 'in_reply_to': 11, 'term': 3, 'success': true");
    program_gets(&p, 3,
                 "'type': 'append_entries', 'msg_id': 4, 'term': 5, 'prev_log_index': 2, "
                 "'prev_log_term': 2, 'entries': [{'term': 5, 'op': 'c'}], 'leader_commit': 2");
    program_sends(&p, 3,
                  "'type': 'append_entries_res', 'in_reply_to': 4, 'term': 5, 'success': true");
    program_end(&p, "n1 replaced entry 3 of term 3, which was committed, by one of term 5: its "
                    "answer to message 4\n");
}

static void own_vote_counted_twice(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 5, NULL);
    program_sends(&p, 2,
                  "'type': 'request_vote', 'msg_id': 1, 'term': 2, 'last_log_index': 1, "
                  "'last_log_term': 0");
    program_gets(&p, 2,
                 "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 2, 'vote_granted': true");
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 5, 'term': 2, 'prev_log_index': 1, "
                  "'prev_log_term': 0, 'entries': [], 'leader_commit': 1");
    program_end(&p, "n1 leads term 2 (its message 5) with 2 of 5 votes, its own included\n");
}

static void heartbeat(struct program *p, int id, bool is_answered)
{
    char body[256];
    (void)snprintf(body, sizeof body,
                   "'type': 'append_entries', 'msg_id': %d, 'term': 4, 'prev_log_index': 3, "
                   "'prev_log_term': 3, 'entries': [], 'leader_commit': 1",
                   id);
    program_sends(p, 2, body);
    (void)snprintf(body, sizeof body,
                   "'type': 'append_entries_res', 'in_reply_to': %d, 'term': 5, 'success': false",
                   id);
    if (is_answered) {
        program_gets(p, 2, body);
    }
}

static void no_step_back(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    program_gets(&p, 3,
                 "'type': 'append_entries', 'msg_id': 17, 'term': 5, 'prev_log_index': 3, "
                 "'prev_log_term': 3, 'entries': [], 'leader_commit': 1");
    program_sends(&p, 3,
                  "'type': 'append_entries_res', 'in_reply_to': 17, 'term': 4, 'success': false");
    for (int i = 0; i < 25; i++) {
        p.now += 98000;
        heartbeat(&p, 100 + i, true);
    }
    program_end(&p, "n1 still leads term 4 (its message 115), 1599 ms after it read of term 5 in "
                    "message 17 of n3\n");
}

/* It may repeat a message until somebody answers, also when it follows another leader. */
static void old_message_repeated(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    program_gets(&p, 3,
                 "'type': 'append_entries', 'msg_id': 17, 'term': 5, 'prev_log_index': 3, "
                 "'prev_log_term': 3, 'entries': [], 'leader_commit': 1");
    program_sends(&p, 3,
                  "'type': 'append_entries_res', 'in_reply_to': 17, 'term': 5, 'success': true");
    for (int i = 0; i < 50; i++) {
        p.now += 98000;
        heartbeat(&p, 100 + i, false);
    }
    program_end(&p, "");
}

static void old_term_committed_by_counting(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    heartbeat(&p, 4, false);
    program_gets(&p, 2,
                 "'type': 'append_entries_res', 'in_reply_to': 4, 'term': 4, 'success': true");
    program_sends(
        &p, 3,
        "'type': 'append_entries', 'msg_id': 5, 'term': 4, 'prev_log_index': 1, "
        "'prev_log_term': 0, 'entries': [{'term': 2, 'op': 'a'}, {'term': 3, 'op': 'b'}], "
        "'leader_commit': 1");
    program_gets(&p, 3,
                 "'type': 'append_entries_res', 'in_reply_to': 5, 'term': 4, 'success': true");
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 6, 'term': 4, 'prev_log_index': 3, "
                  "'prev_log_term': 3, 'entries': [], 'leader_commit': 3");
    program_end(&p, "n1 leads term 4 and committed entry 3 of term 3 by counting its copies (its "
                    "message 6): first a majority must have an entry of its own term\n");
}

static void entry_committed_without_a_majority(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 5, 'term': 4, 'prev_log_index': 3, "
                  "'prev_log_term': 3, 'entries': [{'term': 4, 'op': 'c'}], 'leader_commit': 1");
    program_gets(&p, 2,
                 "'type': 'append_entries_res', 'in_reply_to': 5, 'term': 4, 'success': true");
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 6, 'term': 4, 'prev_log_index': 4, "
                  "'prev_log_term': 4, 'entries': [], 'leader_commit': 4");
    program_end(&p,
                "n1 committed entry 4 in term 4 (its message 6), but only 2 of 5 nodes have it, "
                "itself included\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(second_vote_in_a_term),
        cmocka_unit_test(candidate_votes_for_another),
        cmocka_unit_test(vote_for_an_older_log),
        cmocka_unit_test(vote_forgotten_in_a_restart),
        cmocka_unit_test(term_forgotten_in_a_restart),
        cmocka_unit_test(log_forgotten_in_a_restart),
        cmocka_unit_test(acknowledged_entries_cut_off),
        cmocka_unit_test(new_leader_removes_entries),
        cmocka_unit_test(committed_entry_replaced),
        cmocka_unit_test(own_vote_counted_twice),
        cmocka_unit_test(no_step_back),
        cmocka_unit_test(old_message_repeated),
        cmocka_unit_test(old_term_committed_by_counting),
        cmocka_unit_test(entry_committed_without_a_majority),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
