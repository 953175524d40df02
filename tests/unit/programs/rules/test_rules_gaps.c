/* SPDX-License-Identifier: MIT
 *
 * What was not seen or not understood is no reason to accuse n1, and is not shown as a fact.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "raft/known.h"
#include "rules/rules.h"
#include "unit/programs/rules/rules_fixture.h"

static const struct raft_program_promise has_led = {.term = 4, .vote = 1};

static void ask(struct program *p, raft_id to, int term, int last)
{
    char body[256];
    (void)snprintf(body, sizeof body,
                   "'type': 'request_vote', 'msg_id': 1, 'term': %d, 'last_log_index': %d, "
                   "'last_log_term': 3",
                   term, last);
    program_sends(p, to, body);
}

static void append(struct program *p, int prev, int prev_term, const char *entries, int commit)
{
    char body[256];
    (void)snprintf(body, sizeof body,
                   "'type': 'append_entries', 'msg_id': 5, 'term': 4, 'prev_log_index': %d, "
                   "'prev_log_term': %d, 'entries': [%s], 'leader_commit': %d",
                   prev, prev_term, entries, commit);
    program_sends(p, 2, body);
}

static void get_vote(struct program *p)
{
    program_gets(p, 2,
                 "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 4, 'vote_granted': true");
}

static bool knows(const struct program *p, uint32_t field)
{
    struct raft_node_status status;
    raft_facts_status(p->facts, &status);
    return (status.unknown & field) == 0;
}

static void leader_goes_on_after_a_restart(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    raft_facts_restart(p.facts, &has_led, p.now);
    heartbeat(&p, 4, false);
    program_end(&p, "");
}

static void restart_does_not_excuse_missing_votes(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    ask(&p, 2, 4, 3);
    raft_facts_restart(p.facts, &(struct raft_program_promise){.term = 3}, p.now);
    heartbeat(&p, 4, false);
    program_end(&p, "n1 leads term 4 (its message 4) with 1 of 3 votes, its own included\n");
}

/* In real time the facts begin anew with each process. */
static void candidate_has_stored_its_votes(void **state)
{
    (void)state;
    for (int has_won = 0; has_won <= 1; has_won++) {
        struct program p;
        program_start(&p, 1, 5, has_won ? &has_led : &(struct raft_program_promise){.term = 3});
        raft_rules_recall_campaign(p.facts, 4);
        for (raft_id to = 2; to <= 5; to++) {
            ask(&p, to, 4, 3);
        }
        get_vote(&p);
        heartbeat(&p, 4, false);
        program_end(&p, "");
    }
}

static void a_term_that_began_after_the_restart_needs_a_majority(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, &(struct raft_program_promise){.term = 3});
    raft_rules_recall_campaign(p.facts, 3);
    ask(&p, 2, 4, 3);
    heartbeat(&p, 4, false);
    program_end(&p, "n1 leads term 4 (its message 4) with 1 of 3 votes, its own included\n");
}

static void leader_has_stored_its_acknowledgements(void **state)
{
    (void)state;
    for (int has_promise = 0; has_promise <= 1; has_promise++) {
        struct program p;
        program_start(&p, 1, 3, has_promise ? &has_led : nullptr);
        append(&p, 3, 3, "", 0);
        program_gets(&p, 2,
                     "'type': 'append_entries_res', 'in_reply_to': 5, 'term': 4, 'success': true");
        append(&p, 3, 3, "{'term': 4}", 4);
        program_end(&p, "");
    }
}

static void candidate_asks_again_without_entries_that_it_had_not_stored(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, nullptr);
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 9, 'term': 3, 'prev_log_index': 1, "
                  "'prev_log_term': 3, 'entries': [{'term': 3}, {'term': 3}], 'leader_commit': 0");
    ask(&p, 2, 4, 3);
    raft_facts_restart(p.facts, &(struct raft_program_promise){.term = 3}, p.now);
    ask(&p, 2, 4, 1);
    get_vote(&p);
    append(&p, 1, 3, "{'term': 4}", 0);
    program_end(&p, "");
}

static void first_leader_may_have_the_term_0(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, nullptr);
    program_sends(&p, 2, "'type': 'request_vote', 'msg_id': 8, 'term': 0");
    assert_false(knows(&p, RAFT_KNOWN_ROLE));
    program_sends(&p, 2, "'type': 'append_entries', 'msg_id': 9, 'term': 0, 'entries': []");
    assert_true(knows(&p, RAFT_KNOWN_ROLE) && knows(&p, RAFT_KNOWN_TERM));
    program_end(&p, "");
}

static void unread_entries_make_the_log_unknown(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, nullptr);
    ask(&p, 2, 4, 3);
    get_vote(&p);
    append(&p, 3, 3, "", 0);
    assert_true(knows(&p, RAFT_KNOWN_LOG));
    append(&p, 3, 3, "{'value': 'x'}", 0);
    assert_false(knows(&p, RAFT_KNOWN_LOG) || knows(&p, RAFT_KNOWN_COMMIT));
    program_end(&p, "");
}

static void heartbeat_shows_no_empty_log_after_a_restart(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, &has_led);
    append(&p, 0, 0, "", 0);
    assert_false(knows(&p, RAFT_KNOWN_LOG));
    append(&p, 0, 0, "{'term': 4}", 0);
    assert_true(knows(&p, RAFT_KNOWN_LOG));
    program_end(&p, "");
}

static void ask_after(struct program *p, int last, int last_term)
{
    char body[128];
    (void)snprintf(body, sizeof body,
                   "'type': 'request_vote', 'msg_id': 1, 'term': 4, 'last_log_index': %d, "
                   "'last_log_term': %d",
                   last, last_term);
    program_sends(p, 2, body);
}

static raft_index last_index(const struct program *p)
{
    struct raft_node_status status;
    raft_facts_status(p->facts, &status);
    assert_true(knows(p, RAFT_KNOWN_LOG));
    return status.core.last;
}

static void candidate_gives_the_length_of_its_log(void **state)
{
    (void)state;
    for (int last = 0; last <= 3; last += 3) {
        struct program p;
        program_start(&p, 1, 3, nullptr);
        ask_after(&p, last + 1, last);
        get_vote(&p);
        append(&p, last, last, "", 0);
        assert_false(knows(&p, RAFT_KNOWN_LOG));
        assert_true(knows(&p, RAFT_KNOWN_COMMIT));
        append(&p, last, last, "{'term': 4}", 0);
        assert_int_equal(last_index(&p), last + 1);
        assert_null(strstr(p.seen, "+1@0"));
        program_end(&p, "");
    }
}

static void length_of_the_log_does_not_replace_known_entries(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    p.seen[0] = '\0';
    ask_after(&p, 4, 3);
    get_vote(&p);
    append(&p, 3, 3, "{'term': 4, 'op': 'c'}", 1);
    assert_non_null(strstr(p.seen, "+4@4="));
    assert_null(strstr(p.seen, "-"));
    assert_true(knows(&p, RAFT_KNOWN_FIRST));
    program_end(&p, "");
}

static void heartbeat_with_an_unused_element(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, nullptr);
    ask(&p, 2, 4, 0);
    get_vote(&p);
    append(&p, 0, 0, "{'term': 0, 'command': null}", 0);
    assert_int_equal(last_index(&p), 0);
    append(&p, 0, 0, "{'term': 4, 'command': 'a'}", 0);
    append(&p, 1, 4, "{'term': 0, 'command': null, 'owner': 0}", 0);
    assert_int_equal(last_index(&p), 1);
    append(&p, 1, 4, "{'term': 4, 'command': 'b'}", 0);
    assert_int_equal(last_index(&p), 2);
    assert_null(strstr(p.seen, "-2 "));
    program_end(&p, "");
}

static void entries_without_their_place_make_the_log_unknown(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, nullptr);
    ask(&p, 2, 4, 9);
    get_vote(&p);
    append(&p, 9, 3, "", 0);
    assert_int_equal(last_index(&p), 9);
    append(&p, 9, 0, "{'term': 4}", 0);
    assert_false(knows(&p, RAFT_KNOWN_LOG));
    program_end(&p, "");
}

static void request_that_is_not_understood_may_ask_for_votes(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    program_sends(&p, 2, "'type': 'note', 'term': 3");
    program_sends(&p, 3, "'type': 'write', 'msg_id': 4, 'key': 1, 'value': 1");
    assert_true(knows(&p, RAFT_KNOWN_ROLE));
    program_sends(&p, 3, "'type': 'request_vote', 'msg_id': 5, 'round': 4, 'terms': 4");
    assert_false(knows(&p, RAFT_KNOWN_ROLE) || knows(&p, RAFT_KNOWN_TERM));
    offer(&p, 11, 3, "", true);
    assert_true(knows(&p, RAFT_KNOWN_ROLE) && knows(&p, RAFT_KNOWN_TERM));
    program_end(&p, "");
}

static void heartbeat_without_an_election_is_remembered(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, nullptr);
    ask(&p, 2, 4, 3);
    get_vote(&p);
    program_sends(&p, 2, "'type': 'append_entries', 'msg_id': 2, 'term': 4, 'leader_id': 'n1'");
    assert_false(raft_facts_ignores_heartbeats(&p.names));
    program_sends(&p, 2, "'type': 'append_entries', 'msg_id': 3, 'term': 5, 'leader_id': 'n1'");
    assert_string_equal(p.lesson.learnt, " ignore=unelected_heartbeat");
    assert_true(raft_facts_ignores_heartbeats(&p.names));
    program_end(&p, "");
}

static void reply_that_cannot_be_read_makes_the_commit_index_unknown(void **state)
{
    static const char *const replies[] = {
        "'type': 'append_entries_res', 'in_reply_to': 11, 'term': 4, 'zork': true",
        "'type': 'append_entries_res', 'in_reply_to': 99, 'term': 4, 'success': true"};
    (void)state;
    for (size_t i = 0; i < sizeof replies / sizeof replies[0]; i++) {
        struct program p;
        follow(&p, 3);
        assert_true(knows(&p, RAFT_KNOWN_COMMIT));

        program_gets(&p, 3,
                     "'type': 'append_entries', 'msg_id': 11, 'term': 4, 'prev_log_index': 3, "
                     "'prev_log_term': 3, 'entries': [], 'leader_commit': 3");
        program_sends(&p, 3, replies[i]);
        assert_false(knows(&p, RAFT_KNOWN_COMMIT));
        program_end(&p, "");
    }
}

static void refusal_does_not_show_a_commit(void **state)
{
    (void)state;
    for (int has_entries = 0; has_entries <= 1; has_entries++) {
        struct program p;
        follow(&p, 3);
        program_gets(&p, 2,
                     "'type': 'append_entries', 'msg_id': 11, 'term': 3, 'prev_log_index': 3, "
                     "'prev_log_term': 3, 'entries': [], 'leader_commit': 1");
        program_sends(
            &p, 2, "'type': 'append_entries_res', 'in_reply_to': 11, 'term': 3, 'success': true");
        offer(&p, 12, 2, has_entries ? "{'term': 3, 'op': 'b'}" : "", false);
        assert_false(knows(&p, RAFT_KNOWN_COMMIT));
        assert_null(strstr(p.seen, "commit:3"));
        offer(&p, 13, 3, "", true);
        assert_true(knows(&p, RAFT_KNOWN_COMMIT));
        assert_non_null(strstr(p.seen, "commit:3"));
        program_end(&p, "");
    }
}

static void refusal_of_a_later_term_is_no_contact(void **state)
{
    (void)state;
    for (int term = 4; term <= 5; term++) {
        struct program p;
        struct raft_node_status status;
        char body[128];
        program_start(&p, 1, 3, &has_led);
        append(&p, 3, 3, "", 0);
        (void)snprintf(
            body, sizeof body,
            "'type': 'append_entries_res', 'in_reply_to': 5, 'term': %d, 'success': false", term);
        program_gets(&p, 2, body);
        raft_facts_status(p.facts, &status);
        assert_int_equal(status.core.peers[0].heard, term == 4 ? p.now : 0);
        program_end(&p, "");
    }
}

static void commit_index_that_its_messages_contradict(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    offer(&p, 11, 3, "", true);
    assert_true(knows(&p, RAFT_KNOWN_COMMIT));
    ask(&p, 2, 4, 3);
    get_vote(&p);
    append(&p, 3, 3, "", 2);
    assert_false(knows(&p, RAFT_KNOWN_COMMIT));
    append(&p, 3, 3, "", 3);
    assert_true(knows(&p, RAFT_KNOWN_COMMIT));
    program_sends(
        &p, 2,
        "'type': 'request_vote', 'msg_id': 6, 'term': 5, 'last_log_index': 2, 'last_log_term': 2");
    assert_false(knows(&p, RAFT_KNOWN_COMMIT));
    program_end(&p, "n1 lost entry 3, or reports its log wrongly: it sent the entry (message 5 of "
                    "n1), but its message 6 says that its log ends at 2\n");
}

static void grant(struct program *p, raft_id to, const char *in_request, const char *in_reply)
{
    char body[256];
    (void)snprintf(body, sizeof body,
                   "'type': 'request_vote', 'msg_id': 1, 'term': 4, 'candidate_id': %u, "
                   "'last_log_index': 0, 'last_log_term': 0%s",
                   to, in_request);
    program_gets(p, to, body);
    (void)snprintf(
        body, sizeof body,
        "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 4, 'vote_granted': true%s",
        in_reply);
    program_sends(p, to, body);
}

static void two_votes_with_a_field_that_is_not_understood(void **state)
{
    (void)state;
    static const struct {
        const char *requests[2];
        const char *replies[2];
        bool is_accused;
    } rows[] = {{{", 'lap': 1", ", 'lap': 2"}, {"", ""}, false},
                {{", 'lap': 1", ", 'lap': 1"}, {"", ""}, false},
                {{"", ""}, {", 'lap': 1", ", 'lap': 2"}, false},
                {{"", ""}, {", 'lap': 1", ", 'lap': 1"}, true},
                {{", 'who': 'n2'", ", 'who': 'n3'"}, {"", ""}, true}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct program p;
        program_start(&p, 1, 3, nullptr);
        grant(&p, 2, rows[i].requests[0], rows[i].replies[0]);
        grant(&p, 3, rows[i].requests[1], rows[i].replies[1]);
        assert_int_equal(p.broken[0] != 0, rows[i].is_accused);
        assert_int_equal(knows(&p, RAFT_KNOWN_VOTE), rows[i].is_accused);
        raft_facts_destroy(&p.facts);
    }
}

static void snapshot_with_another_type(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, &has_led);
    program_sends(&p, 2,
                  "'type': 'take_snapshot', 'msg_id': 1, 'Term': 4, 'LeaderId': 0, "
                  "'LastIncludedIndex': 9, 'LastIncludedTerm': 3");
    assert_non_null(strstr(p.seen, "out:snapshot"));
    program_sends(&p, 2, "'type': 'push_snapshot', 'msg_id': 2, 'Term': 4, 'Upto': 9");
    assert_int_equal(p.lesson.unread, RAFT_PROGRAM_BIT(INSTALL_SNAPSHOT));
    append(&p, 9, 3, "", 9);
    assert_int_equal(p.lesson.unread, 0);
    program_end(&p, "");
}

/* Returns which of the log and the commit index are not known. */
static uint32_t find_unknown_indexes(const struct program *p)
{
    struct raft_node_status status;
    raft_facts_status(p->facts, &status);
    return status.unknown & (RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT);
}

#define SNAPSHOT "'type': 'install_snapshot', 'msg_id': 8, 'term': 4, 'last_included_term': 3, "

static void snapshot_shows_only_a_lower_bound(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    program_sends(&p, 4, SNAPSHOT "'last_included_index': 3");
    assert_int_equal(find_unknown_indexes(&p), RAFT_KNOWN_COMMIT);
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 4, 'term': 4, 'prev_log_index': 3, "
                  "'prev_log_term': 3, 'entries': [], 'leader_commit': 3");
    program_sends(&p, 4, SNAPSHOT "'last_included_index': 3"); /* It shows nothing new. */
    assert_int_equal(find_unknown_indexes(&p), 0);
    program_sends(&p, 4, SNAPSHOT "'last_included_index': 9");
    assert_int_equal(find_unknown_indexes(&p), RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT);
    raft_facts_destroy(&p.facts);
    follow(&p, 3);
    program_gets(&p, 3, SNAPSHOT "'last_included_index': 3");
    program_sends(&p, 3, "'type': 'install_snapshot_res', 'in_reply_to': 8, 'term': 4");
    assert_int_equal(find_unknown_indexes(&p), RAFT_KNOWN_COMMIT);
    program_end(&p, "");
}

static void snapshot_has_replaced_the_known_entries(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    program_gets(&p, 3,
                 "'type': 'install_snapshot', 'msg_id': 8, 'term': 4, 'last_included_index': 4, "
                 "'last_included_term': 4");
    program_sends(&p, 3, "'type': 'install_snapshot_res', 'in_reply_to': 8, 'term': 4");
    program_sends(&p, 2,
                  "'type': 'request_vote', 'msg_id': 1, 'term': 5, 'last_log_index': 4, "
                  "'last_log_term': 4");
    program_gets(&p, 2,
                 "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 5, 'vote_granted': true");
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 2, 'term': 5, 'prev_log_index': 0, "
                  "'prev_log_term': 0, 'entries': [], 'leader_commit': 4");
    assert_null(strstr(p.seen, "applied:3"));
    program_end(&p, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leader_goes_on_after_a_restart),
        cmocka_unit_test(restart_does_not_excuse_missing_votes),
        cmocka_unit_test(candidate_has_stored_its_votes),
        cmocka_unit_test(a_term_that_began_after_the_restart_needs_a_majority),
        cmocka_unit_test(leader_has_stored_its_acknowledgements),
        cmocka_unit_test(candidate_asks_again_without_entries_that_it_had_not_stored),
        cmocka_unit_test(first_leader_may_have_the_term_0),
        cmocka_unit_test(unread_entries_make_the_log_unknown),
        cmocka_unit_test(heartbeat_shows_no_empty_log_after_a_restart),
        cmocka_unit_test(candidate_gives_the_length_of_its_log),
        cmocka_unit_test(length_of_the_log_does_not_replace_known_entries),
        cmocka_unit_test(heartbeat_with_an_unused_element),
        cmocka_unit_test(entries_without_their_place_make_the_log_unknown),
        cmocka_unit_test(request_that_is_not_understood_may_ask_for_votes),
        cmocka_unit_test(heartbeat_without_an_election_is_remembered),
        cmocka_unit_test(reply_that_cannot_be_read_makes_the_commit_index_unknown),
        cmocka_unit_test(refusal_does_not_show_a_commit),
        cmocka_unit_test(refusal_of_a_later_term_is_no_contact),
        cmocka_unit_test(commit_index_that_its_messages_contradict),
        cmocka_unit_test(two_votes_with_a_field_that_is_not_understood),
        cmocka_unit_test(snapshot_with_another_type),
        cmocka_unit_test(snapshot_shows_only_a_lower_bound),
        cmocka_unit_test(snapshot_has_replaced_the_known_entries),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
