/* SPDX-License-Identifier: MIT
 *
 * The state of a user's own program, read from its messages.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "unit/programs/rules/facts_cases.h"

static void leader_is_seen(void **state)
{
    (void)state;
    struct program p;
    struct raft_node_status status;
    program_start(&p, 1, 3, nullptr);
    program_sends(&p, 2,
                  "'type': 'request_vote', 'msg_id': 1, 'term': 1, 'candidate_id': 'n1', "
                  "'last_log_index': 1, 'last_log_term': 0");
    program_sends(&p, 3,
                  "'type': 'request_vote', 'msg_id': 2, 'term': 1, 'candidate_id': 'n1', "
                  "'last_log_index': 1, 'last_log_term': 0");
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.role, RAFT_ROLE_CANDIDATE);
    assert_int_equal(status.core.vote, 1);
    assert_int_not_equal(status.unknown & RAFT_KNOWN_LOG, 0);
    program_gets(&p, 2,
                 "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 1, 'vote_granted': true");
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 3, 'term': 1, 'prev_log_index': 1, "
                  "'prev_log_term': 0, 'entries': [{'term': 1, 'op': 'a'}], 'leader_commit': 1");
    program_gets(&p, 2,
                 "'type': 'append_entries_res', 'in_reply_to': 3, 'term': 1, 'success': true");
    program_sends(&p, 2,
                  "'type': 'append_entries', 'msg_id': 4, 'term': 1, 'prev_log_index': 2, "
                  "'prev_log_term': 1, 'entries': [], 'leader_commit': 2");
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.role, RAFT_ROLE_LEADER);
    assert_int_equal(status.core.commit, 2);
    assert_int_equal(status.core.votes, 2);
    assert_int_equal(status.core.peers[0].match, 2);
    assert_string_equal(
        p.seen, "term:0>1 follower>candidate@1 leader:0@1 out:vote out:vote in:vote_reply +1@0= "
                "+2@1=\"a\" candidate>leader@1 promise:1,1,0 applied:1 commit:1/1 "
                "leader:1@1 out:append in:append_reply applied:2 commit:2/2 out:append ");
    program_end(&p, "");
}

static void follower_is_seen(void **state)
{
    (void)state;
    struct program p;
    struct raft_node_status status;
    struct raft_entry entries[4];
    program_start(&p, 1, 3, nullptr);
    program_gets(&p, 2,
                 "'type': 'append_entries', 'msg_id': 10, 'term': 3, 'prev_log_index': 0, "
                 "'prev_log_term': 0, 'entries': [{'term': 2, 'op': 'a'}, {'term': 3, 'op': 'b'}], "
                 "'leader_commit': 1");
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.term, 0); /* It may not have read the message yet. */
    program_sends(&p, 2,
                  "'type': 'append_entries_res', 'in_reply_to': 10, 'term': 3, 'success': true");
    program_gets(&p, 3,
                 "'type': 'append_entries', 'msg_id': 4, 'term': 5, 'prev_log_index': 1, "
                 "'prev_log_term': 2, 'entries': [{'term': 5, 'op': 'c'}], 'leader_commit': 2");
    program_sends(&p, 3,
                  "'type': 'append_entries_res', 'in_reply_to': 4, 'term': 5, 'success': true");
    assert_string_equal(p.seen,
                        "in:append term:0>3 leader:2@3 +1@2=\"a\" +2@3=\"b\" applied:1 commit:1/1 "
                        "promise:3,0,2 out:append_reply in:append term:3>5 leader:3@5 -2 "
                        "+2@5=\"c\" applied:2 commit:2/2 promise:5,0,2 out:append_reply ");
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.leader, 3);
    assert_int_equal(status.core.last, 2);
    assert_int_equal(status.core.last_term, 5);
    assert_int_equal(raft_facts_entries(p.facts, 1, 9, entries, 4), 2);
    assert_int_equal(entries[1].term, 5);
    assert_memory_equal(entries[1].data, "\"c\"", 3);
    program_end(&p, "");
}

/* Also a program without numbers of messages is understood. */
static void replies_without_numbers(void **state)
{
    (void)state;
    struct program p;
    struct raft_node_status status;
    program_start(&p, 1, 3, nullptr);
    program_gets(&p, 2,
                 "'type': 'append_entries', 'term': 3, 'prev_log_index': 0, 'prev_log_term': 0, "
                 "'entries': [{'term': 3, 'op': 'a'}], 'leader_commit': 0");
    program_sends(&p, 2, "'type': 'append_entries_res', 'term': 3, 'success': true");
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.last, 1);
    program_gets(&p, 3,
                 "'type': 'request_vote', 'term': 4, 'last_log_index': 1, 'last_log_term': 3");
    program_sends(&p, 3, "'type': 'request_vote_res', 'term': 4, 'vote_granted': true");
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.vote, 3);
    program_end(&p, "");
}

/* A new process has what the former one promised, until it shows something else. */
static void restart_keeps_promises(void **state)
{
    (void)state;
    struct program p;
    struct raft_node_status status;
    struct raft_entry entry;
    const struct raft_program_promise promised = {.term = 7, .vote = 2, .last = 40};
    program_start(&p, 1, 3, &promised);
    assert_non_null(strstr(p.seen, "leader:0@0 ")); /* Its present term is not known. */
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(status.core.term, 7);
    assert_int_equal(status.core.vote, 2);
    assert_int_equal(status.core.last, 40);
    program_gets(&p, 2,
                 "'type': 'append_entries', 'msg_id': 1, 'term': 7, 'prev_log_index': 41, "
                 "'prev_log_term': 7, 'entries': [{'term': 7, 'op': 'a'}], 'leader_commit': 42");
    program_sends(&p, 2,
                  "'type': 'append_entries_res', 'in_reply_to': 1, 'term': 7, 'success': true");
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.first, 42);
    assert_int_equal(status.core.last, 42);
    assert_int_equal(status.core.commit, 42);
    assert_int_equal(raft_facts_entries(p.facts, 41, 42, &entry, 1), 0);
    assert_int_equal(raft_facts_entries(p.facts, 42, 42, &entry, 1), 1);
    program_end(&p, "");
}

static void old_entries_are_forgotten(void **state)
{
    (void)state;
    struct program p;
    struct raft_node_status status;
    enum { BATCH = 1000, BATCHES = 102 };
    static char body[BATCH * 16 + 256];
    program_start(&p, 1, 3, nullptr);
    for (int i = 0; i < BATCHES; i++) {
        int end = snprintf(body, sizeof body,
                           "'type': 'append_entries', 'msg_id': %d, 'term': 1, 'prev_log_index': "
                           "%d, 'prev_log_term': %d, 'leader_commit': 0, 'entries': [",
                           i, i * BATCH, i > 0);
        for (int k = 0; k < BATCH; k++) {
            end +=
                snprintf(body + end, sizeof body - (size_t)end, "%s{'term':1}", k > 0 ? "," : "");
        }
        (void)snprintf(body + end, sizeof body - (size_t)end, "]");
        program_gets(&p, 2, body);
        (void)snprintf(
            body, sizeof body,
            "'type': 'append_entries_res', 'in_reply_to': %d, 'term': 1, 'success': true", i);
        program_sends(&p, 2, body);
    }
    raft_facts_status(p.facts, &status);
    assert_int_equal(status.core.last, BATCH * BATCHES);
    assert_int_equal(status.core.first, BATCH * BATCHES - 100000 + 1);
    program_end(&p, "");
}

/* Sends one entry of 60 kB as request `id`; the program accepts it, or does not answer. */
static void pass_large_entry(struct program *p, int id, int prev, bool answers)
{
    static char body[61000];
    (void)snprintf(
        body, sizeof body,
        "'type': 'append_entries', 'msg_id': %d, 'term': 1, 'prev_log_index': %d, "
        "'prev_log_term': %d, 'leader_commit': 0, 'entries': [{'term': 1, 'op': '%060000d'}]",
        id, prev, prev > 0, 0);
    program_gets(p, 2, body);
    (void)snprintf(body, sizeof body,
                   "'type': 'append_entries_res', 'in_reply_to': %d, 'term': 1, 'success': true",
                   id);
    if (answers) {
        program_sends(p, 2, body);
    }
}

/* Entries of 32 MiB may wait for an answer. They are counted, so the test need not send so many. */
static void the_bytes_of_open_requests_come_back(void **state)
{
    struct program p;
    struct raft_entry entry;
    char body[200];
    (void)state;
    program_start(&p, 1, 3, nullptr);
    pass_large_entry(&p, 1, 0, false);
    assert_in_range(p.facts->open_bytes, 60000, 61000);
    pass_large_entry(&p, 2, 0, true);
    assert_in_range(p.facts->open_bytes, 60000, 61000);
    assert_int_equal(raft_facts_entries(p.facts, 1, 1, &entry, 1), 1);
    assert_int_equal(entry.bytes, 60002);
    for (int id = 3; id <= RAFT_PROGRAM_REQUESTS + 1; id++) {
        assert_true(p.facts->open_bytes > 0);
        (void)snprintf(body, sizeof body,
                       "'type': 'heartbeat', 'msg_id': %d, 'term': 1, 'leader_commit': 0", id);
        program_gets(&p, 2, body);
    }
    assert_int_equal(p.facts->open_bytes, 0); /* The first request was replaced. */
    program_end(&p, "");
}

static void note_unknown(void *context, raft_index from, raft_index to)
{
    struct program *p = context;
    struct raft_node_status status;
    raft_facts_status(p->facts, &status);
    uint32_t shown = RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM | RAFT_KNOWN_LEADER | RAFT_KNOWN_LOG;
    program_note(p, "unknown:%u@%d>%d ", status.unknown & shown, (int)from, (int)to);
}

/* The condition of a breakpoint reads the status at this moment. */
static void the_state_is_known_at_a_commit_in_the_first_message(void **state)
{
    static const char append[] =
        "'type': 'append_entries', 'msg_id': 10, 'term': 3, 'prev_log_index': 0, "
        "'prev_log_term': 0, 'entries': [{'term': 3, 'op': 'a'}], 'leader_commit': 1";
    (void)state;
    for (int is_leader = 0; is_leader <= 1; is_leader++) {
        struct program p;
        program_start(&p, 1, 3, nullptr);
        p.observer.committed = note_unknown;
        if (is_leader) {
            program_sends(&p, 2, append);
        } else {
            program_gets(&p, 2, append);
            program_sends(
                &p, 2,
                "'type': 'append_entries_res', 'in_reply_to': 10, 'term': 3, 'success': true");
        }
        assert_non_null(strstr(p.seen, "unknown:0@0>1 "));
        raft_facts_destroy(&p.facts);
    }
}

static void the_cases_have_their_results(void **state)
{
    (void)state;
    play_cases("program_fields.txt");
    play_cases("program_state.txt");
    play_cases("program_rules.txt");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_cases_have_their_results),
        cmocka_unit_test(leader_is_seen),
        cmocka_unit_test(the_bytes_of_open_requests_come_back),
        cmocka_unit_test(follower_is_seen),
        cmocka_unit_test(the_state_is_known_at_a_commit_in_the_first_message),
        cmocka_unit_test(replies_without_numbers),
        cmocka_unit_test(restart_keeps_promises),
        cmocka_unit_test(old_entries_are_forgotten),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
