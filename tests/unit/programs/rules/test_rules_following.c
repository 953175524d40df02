/* SPDX-License-Identifier: MIT
 *
 * The program n1 as a follower whose term goes back, or that stops answering.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "live/live.h"
#include "raft/known.h"
#include "rules/facts_state.h"
#include "unit/programs/rules/rules_fixture.h"

#define ENTRY "{'term': 3, 'op': 'c'}"

static struct program p;

static struct raft_node_status read_status(void)
{
    struct raft_node_status status;
    raft_facts_status(p.facts, &status);
    return status;
}

static void ask_for_votes(int term)
{
    char body[128];
    (void)snprintf(body, sizeof body,
                   "'type': 'request_vote', 'msg_id': %d, 'term': %d, 'last_log_index': 3, "
                   "'last_log_term': 3",
                   term, term);
    program_sends(&p, 2, body);
    program_sends(&p, 3, body);
}

static void send_append(int term)
{
    char body[160];
    (void)snprintf(body, sizeof body,
                   "'type': 'append_entries', 'msg_id': 90, 'term': %d, 'prev_log_index': 3, "
                   "'prev_log_term': 3, 'entries': [], 'leader_commit': 3",
                   term);
    program_sends(&p, 2, body);
}

static void get_append(int id, const char *entries)
{
    char body[200];
    (void)snprintf(body, sizeof body,
                   "'type': 'append_entries', 'msg_id': %d, 'term': 3, 'prev_log_index': 3, "
                   "'prev_log_term': 3, 'entries': [%s], 'leader_commit': 3",
                   id, entries);
    program_gets(&p, 2, body);
}

static void accept_message_11(void)
{
    program_sends(&p, 2,
                  "'type': 'append_entries_res', 'in_reply_to': 11, 'term': 3, 'success': true");
}

static void a_candidate_that_goes_back_is_judged_at_its_lower_term(void **state)
{
    (void)state;
    follow(&p, 3);
    ask_for_votes(4);
    ask_for_votes(5);
    offer(&p, 11, 3, ENTRY, true);
    struct raft_node_status status = read_status();
    assert_int_equal(status.unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM | RAFT_KNOWN_LOG), 0);
    assert_true(status.core.term == 3 && status.core.leader == 2 && status.core.last == 4);
    assert_non_null(strstr(raft_facts_went_back(p.facts),
                           "n1 showed term 5 in a message, and "
                           "then accepted an append_entries in term 3"));
    ask_for_votes(4);
    send_append(4);
    assert_non_null(strstr(p.broken, "n1 leads term 4 (its message 90) with 1 of 3 votes"));
    raft_facts_destroy(&p.facts);
}

static void a_candidate_may_win_after_it_has_gone_back(void **state)
{
    (void)state;
    follow(&p, 3);
    ask_for_votes(4);
    offer(&p, 11, 3, "", true);
    program_gets(&p, 3,
                 "'type': 'request_vote_res', 'in_reply_to': 4, 'term': 4, 'vote_granted': true");
    send_append(4);
    program_end(&p, "");
}

static void an_answer_that_is_printed_late_lowers_no_term(void **state)
{
    (void)state;
    follow(&p, 3);
    get_append(11, ENTRY);
    ask_for_votes(4);
    accept_message_11();
    assert_int_equal(read_status().core.term, 4);
    assert_null(raft_facts_went_back(p.facts));
    program_end(&p, "");
}

static void answers_without_in_reply_to_lower_the_term_after_a_while(void **state)
{
    (void)state;
    follow(&p, 3);
    get_append(11, ENTRY);
    ask_for_votes(4);
    get_append(12, ENTRY);
    program_sends(&p, 2, "'type': 'append_entries_res', 'term': 3, 'success': true");
    assert_null(raft_facts_went_back(p.facts));
    p.now += RAFT_FACTS_ANSWER_US + 1;
    get_append(13, ENTRY);
    program_sends(&p, 2, "'type': 'append_entries_res', 'term': 3, 'success': true");
    struct raft_node_status status = read_status();
    assert_int_equal(status.unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM), 0);
    assert_true(status.core.term == 3 && status.core.leader == 2);
    program_end(&p, "");
}

static void an_append_may_bring_a_snapshot(void **state)
{
    static const char *const fields[] = {"'snapshot': null",  "'snapshot': false",
                                         "'sender': 'n2'",    "'snapshot': {'index': 50}",
                                         "'state': {'1': 2}", "'data': 'AAEC'"};
    (void)state;
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        char body[200];
        follow(&p, 3);
        p.facts->began_empty = true;
        (void)snprintf(body, sizeof body,
                       "'type': 'append_entries', 'msg_id': 11, 'term': 3, 'prev_log_index': 50, "
                       "'prev_log_term': 3, 'entries': [], 'leader_id': 'n2', %s",
                       fields[i]);
        program_gets(&p, 2, body);
        accept_message_11();
        assert_int_equal(read_status().core.last, i < 3 ? 3 : 50);
        program_end(&p, "");
    }
}

static void a_term_with_an_acknowledgement_must_not_go_back(void **state)
{
    enum { PROVED, LATE, GUESSED };
    (void)state;
    for (int how = PROVED; how <= GUESSED; how++) {
        follow(&p, 3);
        p.facts->rules.is_exact = how == GUESSED;
        if (how == LATE) {
            get_append(11, ENTRY);
        }
        program_gets(&p, 3,
                     "'type': 'append_entries', 'msg_id': 20, 'term': 5, 'prev_log_index': 3, "
                     "'prev_log_term': 3, 'entries': [], 'leader_commit': 1");
        program_sends(
            &p, 3, "'type': 'append_entries_res', 'in_reply_to': 20, 'term': 5, 'success': true");
        get_append(11, ENTRY); /* If it is a copy, the answer may be that to the original. */
        accept_message_11();
        program_end(&p, how != PROVED
                            ? ""
                            : "n1 had term 5 (message 20 of n3), but later it accepts the "
                              "entries of message 11 and answers with term 3\n");
    }
}

static void only_the_adapter_judges_the_term_of_a_program(void **state)
{
    (void)state;
    for (int is_program = 0; is_program <= 1; is_program++) {
        struct raft_live *live = raft_live_create();
        struct raft_live_node node = {
            .id = 1, .incarnation = 1, .term = 5, .is_read_from_messages = is_program};
        struct raft_live_result result;
        raft_live_program(live, false);
        raft_live_node(live, &node);
        node.term = 3;
        raft_live_node(live, &node);
        raft_live_result(live, RAFT_LIVE_MONOTONE, &result);
        assert_int_equal(result.state == RAFT_LIVE_BROKEN, !is_program);
        raft_live_destroy(&live);
    }
}

/* Passes a heartbeat after some time. Returns whether its leader is known then. */
static bool follows_after(raft_time ms)
{
    p.now += ms * 1000;
    get_append((int)(p.now / 1000) + 100, "");
    return (read_status().unknown & (RAFT_KNOWN_LEADER | RAFT_KNOWN_SUBSTATE)) == 0;
}

static void a_follower_must_answer_entries_but_not_heartbeats(void **state)
{
    (void)state;
    follow(&p, 3);
    assert_true(follows_after(0) && follows_after(60000));
    get_append(11, ENTRY);
    assert_true(follows_after(1900));
    assert_false(follows_after(200));
    accept_message_11();
    assert_true(follows_after(0));
    get_append(12, ENTRY); /* It has this entry. */
    assert_true(follows_after(60000));
    program_end(&p, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_candidate_that_goes_back_is_judged_at_its_lower_term),
        cmocka_unit_test(a_candidate_may_win_after_it_has_gone_back),
        cmocka_unit_test(an_answer_that_is_printed_late_lowers_no_term),
        cmocka_unit_test(answers_without_in_reply_to_lower_the_term_after_a_while),
        cmocka_unit_test(an_append_may_bring_a_snapshot),
        cmocka_unit_test(a_term_with_an_acknowledgement_must_not_go_back),
        cmocka_unit_test(only_the_adapter_judges_the_term_of_a_program),
        cmocka_unit_test(a_follower_must_answer_entries_but_not_heartbeats),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
