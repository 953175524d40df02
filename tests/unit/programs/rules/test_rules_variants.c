/* SPDX-License-Identifier: MIT
 *
 * Correct programs whose messages look like those of a mistake. Each test has the messages of n1.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "unit/programs/rules/rules_fixture.h"

static struct program p;
static char body[400];

#define TEXT(...) ((void)snprintf(body, sizeof body, __VA_ARGS__), body)
#define VOTE      "'type': 'request_vote', 'msg_id': 1, "
#define LAST      "'last_log_index': 3, 'last_log_term': 3, "
#define GRANT     "'type': 'request_vote_res', 'in_reply_to': 1, 'vote_granted': true, "
#define APPEND    "'type': 'append_entries', "
#define ANSWER    "'type': 'append_entries_res', "

static void pre_votes_under_the_name_of_votes(void **state)
{
    static const char *const marks[] = {"'real': false",        "'phase': 0",
                                        "'kind': 'MsgPreVote'", "'pre': 2",
                                        "'pre_vote': false",    "'round': 1"};
    (void)state;
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        program_start(&p, 1, 3, nullptr);
        for (raft_id from = 2; from <= 3; from++) {
            program_gets(&p, from, TEXT(VOTE LAST "'term': 4, %s", marks[i]));
            program_sends(&p, from, GRANT "'term': 4");
        }
        assert_int_equal(p.broken[0] != 0, i == 4);
        raft_facts_destroy(&p.facts);
    }
}

static void answer_without_an_id_may_be_that_of_a_pre_vote(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    for (raft_id from = 2; from <= 3; from++) {
        program_gets(&p, from, "'type': 'request_vote', " LAST "'term': 4, 'pre_vote': true");
        program_gets(&p, from, "'type': 'request_vote', " LAST "'term': 4, 'pre_vote': false");
        program_sends(&p, from, "'type': 'request_vote_res', 'term': 4, 'vote_granted': true");
    }
    program_end(&p, "");
}

static void ok_beside_another_flag_is_no_vote(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    for (raft_id from = 2; from <= 3; from++) {
        program_gets(&p, from, VOTE LAST "'term': 4");
        program_sends(&p, from,
                      "'type': 'vote_res', 'in_reply_to': 1, 'term': 4, 'ok': true, 'yes': false");
    }
    program_end(&p, "");
}

static void candidate_asks_itself_too(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    program_sends(&p, 2, VOTE LAST "'term': 4");
    program_sends(&p, 1, VOTE LAST "'term': 4");
    program_gets(&p, 3, VOTE LAST "'term': 4");
    program_sends(&p, 3, GRANT "'term': 4");
    program_end(&p, "");
}

static void higher_term_alone_refuses(void **state)
{
    (void)state;
    program_start(&p, 1, 3, &(struct raft_program_promise){.term = 7});
    program_gets(&p, 2, VOTE LAST "'term': 4");
    program_sends(&p, 2, GRANT "'term': 7");
    program_gets(&p, 2, APPEND "'msg_id': 2, 'term': 4, 'prev_index': 0, 'prev_term': 0");
    program_sends(&p, 2, ANSWER "'in_reply_to': 2, 'term': 7, 'success': true");
    program_end(&p, "");
}

static void heartbeat_is_accepted_without_a_comparison(void **state)
{
    (void)state;
    follow(&p, 3);
    offer(&p, 11, 9, "", true);
    assert_null(strstr(p.seen, "promise:3,0,9"));
    program_sends(&p, 2, VOTE LAST "'term': 4");
    program_end(&p, "");
}

static void followers_send_heartbeats_too(void **state)
{
    (void)state;
    follow(&p, 3);
    program_gets(&p, 3, VOTE LAST "'term': 3");
    program_sends(&p, 3, "'type': 'heartbeat', 'term': 3");
    assert_null(strstr(p.seen, ">leader"));
    program_end(&p, "");
}

static void refusals_for_other_reasons(void **state)
{
    (void)state;
    follow(&p, 3); /* It is busy at times. */
    offer(&p, 12, 2, "", true);
    offer(&p, 13, 3, "{'term': 3}", false);
    program_end(&p, "");

    follow(&p, 3); /* A newer message has overtaken this one. */
    offer(&p, 12, 2, "", true);
    offer(&p, 11, 3, "{'term': 3}", false);
    program_end(&p, "");
}

/* n1 asks only n2 and n3, wins term 4, and sends entry 4. Its first message has a false term. */
static void send_an_entry(uint32_t nodes)
{
    follow(&p, nodes);
    program_sends(&p, 2, VOTE LAST "'term': 4");
    program_sends(&p, 3, VOTE LAST "'term': 4");
    program_gets(&p, 2, GRANT "'term': 4");
    program_sends(&p, 2, APPEND "'msg_id': 2, 'term': 4, 'prev_index': 3, 'prev_term': 4");
    program_gets(&p, 2, ANSWER "'in_reply_to': 2, 'term': 4, 'success': true");
    program_sends(&p, 2,
                  APPEND "'msg_id': 3, 'term': 4, 'prev_index': 3, 'prev_term': 3, 'entries': "
                         "[{'term': 4}]");
}

#define COMMIT APPEND "'term': 4, 'prev_index': 4, 'prev_term': 4, 'entries': [], 'commit': 4"

static void learners_do_not_count(void **state)
{
    (void)state;
    send_an_entry(5);
    program_gets(&p, 2, ANSWER "'in_reply_to': 3, 'term': 4, 'success': true");
    program_sends(&p, 2, COMMIT);
    program_end(&p, "");
}

static void hint_of_a_refusal_may_acknowledge(void **state)
{
    (void)state;
    for (int has = 3; has <= 4; has++) {
        send_an_entry(3);
        program_gets(&p, 2,
                     TEXT(ANSWER "'in_reply_to': 3, 'term': 4, 'success': false, 'has': %d", has));
        program_sends(&p, 2, COMMIT);
        assert_int_equal(p.broken[0] != 0, has == 3);
        raft_facts_destroy(&p.facts);
    }
}

static void other_messages_may_tell_a_commit_index(void **state)
{
    static const char *const others[] = {VOTE LAST "'term': 3, 'commit_index': 3",
                                         "'type': 'sync', 'args': {'leader_term': 3}"};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        follow(&p, 3);
        assert_false(raft_facts_doubts_commits(p.facts));
        program_gets(&p, 3, others[i]);
        assert_true(raft_facts_doubts_commits(p.facts));
        program_end(&p, "");
    }
}

static void entries_that_name_another_place_are_not_read(void **state)
{
    static const char *const lists[] = {"{'term': 3, 'index': 3}, {'term': 3, 'index': 4}",
                                        "{'term': 3}, {'term': 2}", "{'term': 3, 'index': 4}"};
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        follow(&p, 3);
        offer(&p, 11, 3, lists[i], true);
        assert_int_equal(strstr(p.seen, "+4@") != nullptr, i == 2);
        program_end(&p, "");
    }
}

static void heartbeat_with_fields_left_at_zero(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    program_gets(&p, 2,
                 APPEND "'msg_id': 2, 'term': 1, 'prev_index': -1, 'prev_term': -1, 'entries': "
                        "[{'term': 1, 'op': 7}], 'commit': -1");
    program_gets(
        &p, 2,
        APPEND
        "'msg_id': 3, 'term': 1, 'prev_index': 0, 'prev_term': 0, 'entries': [], 'commit': 0");
    program_sends(&p, 2, ANSWER "'in_reply_to': 3, 'term': 1, 'success': true");
    assert_non_null(strstr(p.seen, "leader:2@1"));
    assert_null(strstr(p.seen, "+1@"));
    program_end(&p, "");
}

static void last_index_of_minus_one_shifts_nothing(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    program_gets(&p, 2, VOTE "'term': 1, 'last_log_index': -1, 'last_log_term': -1");
    program_gets(&p, 2,
                 APPEND "'msg_id': 2, 'term': 1, 'prev_index': 0, 'prev_term': 0, 'entries': "
                        "[{'term': 1, 'op': 7}], 'commit': -1");
    program_sends(&p, 2, ANSWER "'in_reply_to': 2, 'term': 1, 'success': true");
    assert_non_null(strstr(p.seen, "+1@1=7 "));
    program_end(&p, "");
}

/* The index before two first entries, and that before the third one. */
static void index_before_the_first_entry_may_mean_none(void **state)
{
    static const int rows[][3] = {{0, 2, false}, {-1, 1, false}, {0, 1, true}, {-1, 2, true}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        program_start(&p, 1, 3, nullptr);
        program_sends(&p, 2,
                      TEXT(APPEND "'term': 1, 'prev_index': %d, 'prev_term': 0, 'entries': "
                                  "[{'term': 1}, {'term': 1}]",
                           rows[i][0]));
        program_sends(&p, 2,
                      TEXT(APPEND "'term': 1, 'prev_index': %d, 'prev_term': 1, 'entries': "
                                  "[{'term': 1, 'op': 7}]",
                           rows[i][1]));
        assert_string_equal(p.lesson.learnt, rows[i][2] ? " from_zero=unknown" : "");
        assert_int_equal(strstr(p.seen, "=7 ") == nullptr, rows[i][2]);
        program_end(&p, "");
    }
}

static void index_of_a_dummy_entry_does_not_mean_none(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    program_sends(&p, 2,
                  APPEND "'term': 1, 'prev_index': 1, 'prev_term': 0, 'entries': "
                         "[{'term': 1}, {'term': 1}]");
    program_sends(&p, 2,
                  APPEND "'term': 1, 'prev_index': 2, 'prev_term': 1, 'entries': [{'term': 1}]");
    assert_string_equal(p.lesson.learnt, "");
    program_end(&p, "");
}

/* The follower has put its term into the reply before it took that of the request. */
static void reply_of_a_renamed_append_may_have_an_old_term(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    program_sends(&p, 2,
                  "'type': 'handle_append_entries', 'msg_id': 2, 'term': 2, 'prev_index': 0, "
                  "'prev_term': 0, 'entries': [{'term': 2}]");
    program_gets(&p, 2,
                 "'type': 'handle_append_entries_res', 'in_reply_to': 2, 'term': 1, "
                 "'success': true");
    program_sends(&p, 3,
                  "'type': 'accept_snapshot', 'msg_id': 3, 'term': 2, 'leader_id': 'n1', "
                  "'last_included_index': 1, 'last_included_term': 2");
    program_gets(&p, 3, "'type': 'accept_snapshot_res', 'in_reply_to': 3, 'term': 1");
    assert_false(raft_facts_doubts_commits(p.facts));
    program_end(&p, "");
}

static void commit_index_beyond_an_empty_log(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    program_sends(&p, 2, VOTE "'term': 1, 'last_log_index': 0, 'last_log_term': 0");
    program_gets(&p, 2, GRANT "'term': 1");
    program_sends(&p, 2, APPEND "'term': 1, 'prev_index': 0, 'prev_term': 0, 'commit': 1");
    assert_string_equal(p.lesson.learnt, " from_zero=unknown");
    program_end(&p, "");
}

static void log_is_repaired_after_a_pre_vote(void **state)
{
    (void)state;
    follow(&p, 3);
    offer(&p, 11, 3, "{'term': 3}, {'term': 3}, {'term': 3}", true);
    program_sends(&p, 2, VOTE "'term': 5, 'last_log_index': 6, 'last_log_term': 3, 'round': 0");
    program_gets(&p, 3,
                 APPEND "'msg_id': 4, 'term': 4, 'prev_log_index': 3, 'prev_log_term': 3, "
                        "'entries': [{'term': 4}], 'leader_commit': 3");
    program_sends(&p, 3, ANSWER "'in_reply_to': 4, 'term': 4, 'success': true");
    program_sends(&p, 3, VOTE "'term': 5, 'last_log_index': 4, 'last_log_term': 4, 'round': 1");
    program_gets(&p, 3, GRANT "'term': 5");
    program_sends(&p, 3,
                  APPEND "'term': 5, 'prev_log_index': 3, 'prev_log_term': 3, "
                         "'entries': [], 'leader_commit': 4");
    program_sends(&p, 3,
                  APPEND "'term': 5, 'prev_log_index': 3, 'prev_log_term': 3, "
                         "'entries': [{'term': 4}, {'term': 5}], 'leader_commit': 4");
    program_end(&p, "");
}

/* n2 has restarted, so its ids begin again. */
static void pre_vote_has_the_id_of_an_old_request(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    program_gets(&p, 3, VOTE LAST "'term': 4");
    program_sends(&p, 3, GRANT "'term': 4");
    program_gets(&p, 2, VOTE LAST "'term': 4");
    program_sends(&p, 2,
                  "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 4, 'vote_granted': false");
    program_gets(&p, 2, "'type': 'PreVote', 'msg_id': 1, " LAST "'term': 5");
    program_sends(&p, 2,
                  "'type': 'PreVoteReply', 'in_reply_to': 1, 'term': 4, 'vote_granted': true");
    program_end(&p, "");
}

static void an_append_need_not_follow_the_first_entries(void **state)
{
    enum { NEW_TERM, SNAPSHOT, REFUSAL, OLD_ENTRY, NO_REASON };
    (void)state;
    for (int reason = NEW_TERM; reason <= NO_REASON; reason++) {
        program_start(&p, 1, 3, nullptr);
        program_sends(&p, 2,
                      APPEND "'term': 2, 'prev_index': 0, 'prev_term': 0, 'entries': "
                             "[{'term': 1, 'op': 5}, {'term': 1, 'op': 6}]");
        if (reason == REFUSAL) {
            program_gets(&p, 2, ANSWER "'term': 2, 'success': false");
        } else if (reason == SNAPSHOT) {
            program_sends(&p, 2,
                          "'type': 'install_snapshot', 'term': 2, 'last_included_index': 1, "
                          "'last_included_term': 1");
        }
        program_sends(&p, 2,
                      TEXT(APPEND "'term': %d, 'prev_index': 1, 'prev_term': 1, 'entries': "
                                  "[{'term': 1, 'op': %d}]",
                           reason == NEW_TERM ? 4 : 2, reason == OLD_ENTRY ? 6 : 7));
        assert_string_equal(p.lesson.learnt, reason == NO_REASON ? " from_zero=unknown" : "");
        program_end(&p, "");
    }
}

static void first_entries_are_accepted_after_a_late_refusal(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    program_sends(&p, 2,
                  APPEND "'msg_id': 2, 'term': 2, 'prev_index': 0, 'prev_term': 0, "
                         "'entries': [{'term': 2}]");
    program_gets(&p, 2, ANSWER "'in_reply_to': 1, 'term': 2, 'success': false");
    program_sends(&p, 2,
                  APPEND "'msg_id': 3, 'term': 2, 'prev_index': 0, 'prev_term': 0, "
                         "'entries': [{'term': 2}, {'term': 2}]");
    program_gets(&p, 2, ANSWER "'in_reply_to': 2, 'term': 2, 'success': true");
    program_sends(&p, 2,
                  APPEND "'msg_id': 4, 'term': 2, 'prev_index': 1, 'prev_term': 2, "
                         "'entries': [{'term': 2}]");
    assert_string_equal(p.lesson.learnt, "");
    program_end(&p, "");
}

static void a_reply_of_an_older_term_has_the_id_of_a_new_append(void **state)
{
    (void)state;
    for (int term = 2; term <= 3; term++) {
        program_start(&p, 1, 3, nullptr);
        program_sends(&p, 2,
                      APPEND "'msg_id': 4, 'term': 3, 'prev_index': 5, 'prev_term': 2, "
                             "'entries': [{'term': 3}]");
        program_gets(
            &p, 2,
            TEXT(ANSWER "'in_reply_to': 4, 'term': %d, 'success': true, 'match_index': 2", term));
        assert_int_equal(raft_facts_ignores_replies(&p.names), term == 3);
        program_end(&p, "");
    }
}

static void a_lost_append_is_repeated_after_a_snapshot(void **state)
{
    (void)state;
    program_start(&p, 1, 3, nullptr);
    program_gets(&p, 2,
                 "'type': 'install_snapshot', 'msg_id': 10, 'term': 3, 'last_included_index': 3, "
                 "'last_included_term': 3");
    offer(&p, 11, 3, "{'term': 3}", true);
    offer(&p, 12, 1, "{'term': 3}", true);
    assert_false(raft_facts_ignores_replies(&p.names));
    program_end(&p, "");
}

static void a_doubt_names_its_message_and_a_remedy(void **state)
{
    static const char *const rows[][3] = {
        {"'type': 'sync', 'term': 3", "the message sync is not", ""},
        {ANSWER "'term': 3, 'xyz': true, 'w': false",
         "field success of the message append_entries_res", "success=xyz"},
        {VOTE LAST "'term': 3, 'my_commit': 3", "a field of request_vote", "ignore=my_commit"}};
    char why[128];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        follow(&p, 3);
        program_gets(&p, 3, rows[i][0]);
        assert_non_null(strstr(raft_facts_commit_doubt(p.facts), rows[i][1]));
        program_end(&p, "");

        follow(&p, 3);
        assert_true(raft_program_names_add(&p.names, rows[i][2], why, sizeof why));
        program_gets(&p, 3, rows[i][0]);
        assert_int_equal(raft_facts_doubts_commits(p.facts), rows[i][2][0] == 0);
        program_end(&p, "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pre_votes_under_the_name_of_votes),
        cmocka_unit_test(answer_without_an_id_may_be_that_of_a_pre_vote),
        cmocka_unit_test(ok_beside_another_flag_is_no_vote),
        cmocka_unit_test(candidate_asks_itself_too),
        cmocka_unit_test(heartbeat_with_fields_left_at_zero),
        cmocka_unit_test(higher_term_alone_refuses),
        cmocka_unit_test(heartbeat_is_accepted_without_a_comparison),
        cmocka_unit_test(followers_send_heartbeats_too),
        cmocka_unit_test(refusals_for_other_reasons),
        cmocka_unit_test(learners_do_not_count),
        cmocka_unit_test(hint_of_a_refusal_may_acknowledge),
        cmocka_unit_test(other_messages_may_tell_a_commit_index),
        cmocka_unit_test(entries_that_name_another_place_are_not_read),
        cmocka_unit_test(last_index_of_minus_one_shifts_nothing),
        cmocka_unit_test(index_before_the_first_entry_may_mean_none),
        cmocka_unit_test(index_of_a_dummy_entry_does_not_mean_none),
        cmocka_unit_test(reply_of_a_renamed_append_may_have_an_old_term),
        cmocka_unit_test(commit_index_beyond_an_empty_log),
        cmocka_unit_test(log_is_repaired_after_a_pre_vote),
        cmocka_unit_test(pre_vote_has_the_id_of_an_old_request),
        cmocka_unit_test(an_append_need_not_follow_the_first_entries),
        cmocka_unit_test(first_entries_are_accepted_after_a_late_refusal),
        cmocka_unit_test(a_reply_of_an_older_term_has_the_id_of_a_new_append),
        cmocka_unit_test(a_lost_append_is_repeated_after_a_snapshot),
        cmocka_unit_test(a_doubt_names_its_message_and_a_remedy),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
