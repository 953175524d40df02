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

#include "raft/known.h"
#include "rules/rules.h"
#include "unit/programs/rules/rules_fixture.h"

static void second_vote_in_a_term(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, nullptr);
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
    program_start(&p, 1, 3, nullptr);
    program_sends(&p, 2,
                  "'type': 'request_vote', 'msg_id': 5, 'term': 7, 'last_log_index': 1, "
                  "'last_log_term': 0");
    program_gets(&p, 3,
                 "'type': 'request_vote', 'msg_id': 9, 'term': 7, 'last_log_index': 1, "
                 "'last_log_term': 0");
    program_sends(&p, 3,
                  "'type': 'request_vote_res', 'in_reply_to': 9, 'term': 7, 'vote_granted': true");
    program_gets(&p, 2,
                 "'type': 'request_vote_res', 'in_reply_to': 5, 'term': 7, 'vote_granted': true");
    assert_string_equal(p.broken, ""); /* It may have given up. */
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 6, 'term': 7, 'prev_log_index': 1, "
                  "'prev_log_term': 0, 'entries': [], 'leader_commit': 0");
    program_end(&p, "n1 voted twice in term 7: for n3 (its answer to message 9) and for itself "
                    "(its first append as leader, message 6)\n");
}

static void candidate_keeps_its_old_term(void **state)
{
    (void)state;
    struct program p;
    struct raft_node_status status;
    follow(&p, 3);
    program_sends(&p, 2,
                  "'type': 'request_vote', 'msg_id': 5, 'term': 4, 'last_log_index': 3, "
                  "'last_log_term': 3");
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM), 0);
    offer(&p, 11, 3, "", false);
    raft_facts_status(p.facts, &status);
    assert_int_equal(~status.unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM), 0);
    program_end(&p, "");
}

/* With both votes of the others it has not needed its own. */
static void leader_votes_for_another(void **state)
{
    (void)state;
    for (raft_id last_voter = 2; last_voter <= 3; last_voter++) {
        struct program p;
        program_start(&p, 1, 3, nullptr);
        for (raft_id voter = 2; voter <= last_voter; voter++) {
            program_sends(&p, voter,
                          "'type': 'request_vote', 'msg_id': 5, 'term': 7, 'last_log_index': 1, "
                          "'last_log_term': 0");
            program_gets(
                &p, voter,
                "'type': 'request_vote_res', 'in_reply_to': 5, 'term': 7, 'vote_granted': true");
        }
        program_sends(&p, 2,
                      "'type': 'append_entries', 'msg_id': 6, 'term': 7, 'prev_log_index': 1, "
                      "'prev_log_term': 0, 'entries': [], 'leader_commit': 0");
        program_gets(&p, 3,
                     "'type': 'request_vote', 'msg_id': 9, 'term': 7, 'last_log_index': 1, "
                     "'last_log_term': 0");
        program_sends(
            &p, 3, "'type': 'request_vote_res', 'in_reply_to': 9, 'term': 7, 'vote_granted': true");
        program_end(&p, last_voter == 3
                            ? ""
                            : "n1 voted twice in term 7: for itself (its first append as leader, "
                              "message 6) and for n3 (its answer to message 9)\n");
    }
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
    program_end(&p, "n1 voted for n3 in term 4 (its answer to message 20), whose log "
                    "ends with entry 9 of term 2, although it had entry 3 of term 3\n");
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
    program_end(&p, "n1 voted twice in term 7: for n2, and after a restart for "
                    "n3 (its answer to message 9)\n");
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
    program_end(&p, "n1 had term 7, but after a restart it begins an older term again in its "
                    "message 1\n");
}

static void log_forgotten_in_a_restart(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    raft_facts_restart(p.facts, &(struct raft_program_promise){.term = 3, .last = 3}, p.now);
    offer(&p, 11, 3, "{'term': 3, 'op': 'c'}", false); /* It may have another reason. */
    program_sends(&p, 2,
                  "'type': 'request_vote', 'msg_id': 1, 'term': 4, 'last_log_index': 1, "
                  "'last_log_term': 0");
    program_end(&p, "n1 forgot entry 3, or reports its log wrongly: it acknowledged the entry "
                    "(message 10 of n2), but after a restart its message 1 "
                    "says that its log ends at 1\n");
    assert_int_equal(p.verdict.rule, RAFT_PROGRAM_RULE_LOG_KEPT);
}

static void refusals_after_a_restart(void **state)
{
    static const struct {
        int prev;
        const char *entries;
        const char *hint;
        raft_time gap;
        bool refuses_heartbeats;
        bool is_accused;
    } rows[] = {
        {3, "", "", 500000, .is_accused = true},
        {3, "{'term': 3}", ", 'go_on_at': 3", 500000, .is_accused = true},
        {3, "{'term': 3}", ", 'go_on_at': 5", .gap = 500000}, /* It has more. */
        {3, "", "", .gap = 1000},                             /* It is busy. */
        {4, "", "", .gap = 500000},
        {3, "", "", 500000, .refuses_heartbeats = true},
    };
    struct program p;
    char body[256];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        follow(&p, 3);
        offer(&p, 11, 3, "", !rows[i].refuses_heartbeats);
        offer(&p, 12, 3, "", !rows[i].refuses_heartbeats);
        raft_facts_restart(p.facts, &(struct raft_program_promise){.term = 3, .last = 3}, p.now);
        for (int id = 20; id < 32; id++) {
            p.now += rows[i].gap;
            snprintf(body, sizeof body,
                     "'type': 'append_entries', 'msg_id': %d, 'term': 3, 'prev_log_index': %d, "
                     "'prev_log_term': 3, 'entries': [%s], 'leader_commit': 3",
                     id, rows[i].prev, rows[i].entries);
            program_gets(&p, 2, body);
            snprintf(
                body, sizeof body,
                "'type': 'append_entries_res', 'in_reply_to': %d, 'term': 3, 'success': false%s",
                id, rows[i].hint);
            program_sends(&p, 2, body);
        }
        if ((strstr(p.broken, "n1 forgot entry 3") != nullptr) != rows[i].is_accused) {
            fail_msg("row %zu: %s", i, p.broken);
        }
        raft_facts_destroy(&p.facts);
    }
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
    program_end(&p, "n1 lost entry 3, or reports its log wrongly: it acknowledged the entry "
                    "(message 10 of n2), but its message 1 says "
                    "that its log ends at 2; between them it accepted the shorter message 8\n");
}

static void new_leader_removes_entries(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 4, 'term': 4, 'prev_log_index': 1, "
                  "'prev_log_term': 0, 'entries': [{'term': 4, 'op': 'c'}], 'leader_commit': 1");
    assert_int_equal(p.removals, 0);
    program_end(&p, "n1 leads term 4 and sends entry 2 with this term (its message 4), but as a "
                    "candidate it said that its log already reaches so far (its message 1)\n");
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
    assert_int_equal(p.removals, 1);
    program_end(&p, "n1 accepts entry 3 with term 5 (its answer to message 4), but it had a "
                    "committed one of term 3 there\n");
}

/* Entry 2 has term 2. A program that counts one lower names it with the term of entry 3. */
static void candidate_names_a_wrong_last_entry(void **state)
{
    (void)state;
    for (int term = 3; term <= 4; term++) {
        struct program p;
        char body[128];
        follow(&p, 3);
        offer(&p, 11, 3, "", true);
        (void)snprintf(body, sizeof body,
                       "'type': 'request_vote', 'msg_id': 1, 'term': 5, 'last_log_index': 2, "
                       "'last_log_term': %d",
                       term);
        program_sends(&p, 2, body);
        program_end(&p, term == 3
                            ? ""
                            : "n1 says in its message 1 that its log ends with entry 2 of term "
                              "4, but it had a committed one of term 2 there\n");
    }
}

static void own_vote_counted_twice(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 5, nullptr);
    for (raft_id to = 2; to <= 5; to++) {
        program_sends(&p, to,
                      "'type': 'request_vote', 'msg_id': 1, 'term': 2, 'last_log_index': 1, "
                      "'last_log_term': 0");
    }
    program_gets(&p, 2,
                 "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 2, 'vote_granted': true");
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 5, 'term': 2, 'prev_log_index': 1, "
                  "'prev_log_term': 0, 'entries': [], 'leader_commit': 1");
    program_end(&p, "n1 leads term 2 (its message 5) with 2 of 5 votes, its own included\n");
}

/* It accepts the new leader's message with its old term. */
static void no_step_back(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    program_gets(&p, 3,
                 "'type': 'append_entries', 'msg_id': 17, 'term': 5, 'prev_log_index': 3, "
                 "'prev_log_term': 3, 'entries': [], 'leader_commit': 1");
    program_sends(&p, 3,
                  "'type': 'append_entries_res', 'in_reply_to': 17, 'term': 4, 'success': true");
    for (int i = 0; i < 25; i++) {
        p.now += 98000;
        heartbeat(&p, 100 + i, true);
    }
    program_end(&p, "n1 still leads term 4 (its message 115), 1599 ms after it read of term 5 in "
                    "message 17 of n3\n");
}

/* It may repeat a message, also when it follows another leader. */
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
        heartbeat(&p, 100 + i, true);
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
    program_end(&p, "n1 leads term 4 and committed entry 3 of term 3 (its message 6), but no "
                    "majority has acknowledged an entry of its own term\n");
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
    program_end(&p, "n1 committed entry 4 in term 4 (its message 6), but only 2 of 5 nodes have "
                    "acknowledged it, "
                    "itself included\n");
}

/* -- applied commands ---------------------------------------------------------------------------*/

static bool apply(struct program *p, const char *fields, struct raft_program_applied *applied)
{
    static const struct raft_program_names names;
    struct raft_program_message message;
    char line[256];
    char why[256];
    (void)snprintf(line, sizeof line,
                   "{\"src\":\"n1\",\"dest\":\"raftctl\",\"body\":{\"type\":\"applied\",%s}}",
                   fields);
    assert_int_equal(raft_program_read(line, strlen(line), &names, &message, why, sizeof why),
                     RAFT_OK);
    bool is_read = raft_rules_read_applied(p->facts, &message, applied);
    raft_program_message_finish(&message);
    return is_read;
}

static void applied_commands_are_compared(void **state)
{
    (void)state;
    struct program p;
    struct raft_program_applied one;
    struct raft_program_applied two;
    struct raft_program_verdict verdict;
    char text[256];
    follow(&p, 3);
    assert_true(apply(&p, "\"index\":3,\"command\":{\"a\":1,\"b\":2}", &one));
    assert_true(apply(&p, "\"index\":3,\"after\":2,\"command\":{\"b\":2,\"a\":1}", &two));
    assert_int_equal(raft_rules_compare_applied(&one, &two, &verdict, text, sizeof text), 0);
    assert_true(apply(&p, "\"index\":3,\"command\":7", &two));
    one.node = 2;
    assert_int_equal(raft_rules_compare_applied(&one, &two, &verdict, text, sizeof text), 1);
    assert_string_equal(text, "n1 applied other commands up to entry 3 than n2 had applied");
    program_gets(&p, 3, /* It compares entry 2 only. */
                 "'type': 'append_entries', 'msg_id': 4, 'term': 5, 'prev_log_index': 2, "
                 "'prev_log_term': 2, 'entries': [], 'leader_commit': 3");
    assert_true(apply(&p, "\"index\":3,\"command\":7", &two));
    assert_int_equal(raft_rules_compare_applied(&two, &one, &verdict, text, sizeof text), 1);
    assert_int_equal(verdict.rule, RAFT_PROGRAM_RULE_UNCOMPARED);
    assert_true(apply(&p, "\"index\":2,\"digest\":-5", &one));
    assert_true(apply(&p, "\"index\":2.0,\"digest\":\"a5\"", &two));
    assert_int_not_equal(one.digest, two.digest);
    assert_true(apply(&p, "\"index\":2,\"digest\":5.0", &two) && two.digest == 5);
    assert_false(apply(&p, "\"index\":3,\"digest\":null", &two));
    assert_false(apply(&p, "\"index\":5,\"after\":3,\"digest\":1", &two));
    program_end(&p, "n1 applied entry 5 after entry 3\n");
}

static void stale_leader_with_a_snapshot_commits_nothing(void **state)
{
    (void)state;
    struct program p;
    struct raft_node_status status;
    lead(&p);
    program_gets(&p, 3,
                 "'type': 'install_snapshot', 'msg_id': 12, 'term': 5, 'last_included_index': 9, "
                 "'last_included_term': 5");
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 4, 'term': 4, 'prev_log_index': 3, "
                  "'prev_log_term': 3, 'entries': [], 'leader_commit': 9");
    raft_facts_status(p.facts, &status);
    assert_null(strstr(p.seen, "applied:2"));
    assert_int_not_equal(status.unknown & RAFT_KNOWN_COMMIT, 0);
    program_end(&p, "");
}

static void append_is_no_vote(void **state)
{
    (void)state;
    struct program p;
    lead(&p);
    p.seen[0] = '\0';
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 4, 'term': 7, 'prev_log_index': 3, "
                  "'prev_log_term': 3, 'entries': [], 'leader_commit': 1");
    assert_non_null(strstr(p.seen, "promise:7,0,0"));
    assert_non_null(strstr(p.seen, " leader>leader@7"));
    program_end(&p, "n1 leads term 7 (its message 4), in which it has not asked for votes\n");
}

static void inconsistent_sender_proves_nothing(void **state)
{
    (void)state;
    struct program p;
    program_start(&p, 1, 3, nullptr);
    program_gets(&p, 2,
                 "'type': 'append_entries', 'msg_id': 3, 'term': 3, 'prev_log_index': 0, "
                 "'prev_log_term': 0, 'entries': [{'term': 0}], 'leader_commit': 0");
    program_sends(&p, 2,
                  "'type': 'append_entries_res', 'in_reply_to': 3, 'term': 3, 'success': true");
    offer(&p, 5, 1, "{'term': 3, 'op': 'a'}", false);
    program_end(&p, "");

    follow(&p, 3);
    offer(&p, 11, 3, "", true);
    offer(&p, 12, 2, "", true); /* The committed entry 2 has term 2. */
    program_end(&p, "");
}

static void stray_index_does_not_shift_the_log(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    offer(&p, 11, -1, "{'term': 3, 'op': 'b'}", true);
    assert_string_equal(p.lesson.learnt, "");
    offer(&p, 12, 3, "", true);
    assert_null(strstr(p.seen, "-1 "));
    program_end(&p, "");
}

static void term_has_one_place_in_arrays(void **state)
{
    (void)state;
    struct program p;
    follow(&p, 3);
    offer(&p, 11, 3, "[3, 4, 4, 3]", true);
    assert_non_null(strstr(p.seen, "+4@3=4 "));
    program_end(&p, "");

    follow(&p, 3);
    offer(&p, 11, 3, "[3, 4, 4, 3], [9, 5, 5, 3]", true);
    assert_non_null(strstr(p.seen, "+4@3=4 +5@3=9 "));
    offer(&p, 12, 5, "[3, 6, 6, 1]", true); /* Only another place would fit. */
    assert_null(strstr(p.seen, "+6@"));
    program_end(&p, "");
}

static void late_append_is_named_after_a_restart_if_the_log_ends_there(void **state)
{
    static const char *const requests[] = {
        "'type': 'request_vote', 'term': 4, 'last_log_index': 4, 'last_log_term': 3",
        "'type': 'request_vote', 'term': 4, 'last_log_index': 0, 'last_log_term': 0"};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct program p;
        follow(&p, 3);
        offer(&p, 12, 3, "{'term': 3}, {'term': 3}, {'term': 3}", true);
        offer(&p, 11, 3, "{'term': 3}", true);
        raft_facts_restart(p.facts, &(struct raft_program_promise){.term = 3, .last = 6}, 0);
        program_sends(&p, 2, requests[i]);
        assert_non_null(strstr(p.broken, "forgot entry 6"));
        assert_int_equal(strstr(p.broken, "the shorter message 11") != nullptr, i == 0);
        raft_facts_destroy(&p.facts);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(second_vote_in_a_term),
        cmocka_unit_test(candidate_votes_for_another),
        cmocka_unit_test(leader_votes_for_another),
        cmocka_unit_test(candidate_keeps_its_old_term),
        cmocka_unit_test(vote_for_an_older_log),
        cmocka_unit_test(vote_forgotten_in_a_restart),
        cmocka_unit_test(term_forgotten_in_a_restart),
        cmocka_unit_test(log_forgotten_in_a_restart),
        cmocka_unit_test(refusals_after_a_restart),
        cmocka_unit_test(acknowledged_entries_cut_off),
        cmocka_unit_test(new_leader_removes_entries),
        cmocka_unit_test(committed_entry_replaced),
        cmocka_unit_test(candidate_names_a_wrong_last_entry),
        cmocka_unit_test(own_vote_counted_twice),
        cmocka_unit_test(no_step_back),
        cmocka_unit_test(old_message_repeated),
        cmocka_unit_test(old_term_committed_by_counting),
        cmocka_unit_test(entry_committed_without_a_majority),
        cmocka_unit_test(applied_commands_are_compared),
        cmocka_unit_test(append_is_no_vote),
        cmocka_unit_test(stale_leader_with_a_snapshot_commits_nothing),
        cmocka_unit_test(inconsistent_sender_proves_nothing),
        cmocka_unit_test(stray_index_does_not_shift_the_log),
        cmocka_unit_test(term_has_one_place_in_arrays),
        cmocka_unit_test(late_append_is_named_after_a_restart_if_the_log_ends_there),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
