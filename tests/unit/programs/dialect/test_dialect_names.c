/* SPDX-License-Identifier: MIT
 *
 * Programs with their own names, indexes and timing.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "gate/gate.h"
#include "raft/known.h"
#include "unit/programs/facts_fixture.h"

#define BIT    RAFT_PROGRAM_BIT
#define APPEND "'type': 'append_entries', 'term': 1, "
#define ANSWER "'type': 'append_entries_res', 'term': 1, "
#define TWO    "'prev_log_index': 0, 'prev_log_term': 0, 'entries': [{'term': 1}, {'term': 1}], "

static struct program p;

static void start(const char *fields)
{
    char why[256];
    program_start(&p, 1, 3, nullptr);
    assert_true(raft_program_names_add(&p.names, fields, why, sizeof why));
}

static struct raft_node_status look(void)
{
    struct raft_node_status status;
    raft_facts_status(p.facts, &status);
    return status;
}

static void wrong_fields_are_refused(void **state)
{
    static const char *const rows[][2] = {
        {"term=a trem=epoch", "unknown field \"trem\": did you mean term=epoch?"},
        {"prevLogIndex=p", "unknown field \"prevLogIndex\": did you mean prev_log_index=p?"},
        {"age=epoch", "unknown field \"age\": write FIELD=NAME"},
        {"request_vote=raft append_entries=a,Raft", "append_entries=a,Raft: request_vote has the"},
        {"term", "expected FIELD=NAME"}};
    struct raft_program_names names = {0};
    char text[300];
    char why[256];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_false(raft_program_names_add(&names, rows[i][0], why, sizeof why));
        assert_memory_equal(why, rows[i][1], strlen(rows[i][1]));
    }
    for (int node = 0; node < RAFT_NODES_MAX; node++) {
        assert_true(raft_program_names_add(&names, "from_zero=last_log_index", why, sizeof why));
    }
    for (int bytes = 255; bytes >= 254; bytes--) {
        (void)snprintf(text, sizeof text, "success=%0*d", bytes, 0);
        assert_int_equal(raft_program_names_add(&names, text, why, sizeof why), bytes == 254);
    }
}

static void the_only_key_of_an_object_may_be_the_type(void **state)
{
    (void)state;
    for (int is_named = 0; is_named <= 1; is_named++) {
        start(is_named ? "request_vote=raft" : "");
        program_sends(&p, 2,
                      "'type': 'raft', 'rpc': {'term': 1, 'payload': {'VoteRequest': "
                      "{'last_log_index': 0, 'last_log_term': 0}}}");
        assert_int_equal(look().core.role, RAFT_ROLE_CANDIDATE);
        program_gets(&p, 2,
                     "'type': 'raft', 'rpc': {'term': 1, 'payload': {'VoteResponse': "
                     "{'granted': true}}}");
        program_sends(&p, 2,
                      "'type': 'raft', 'rpc': {'term': 1, 'payload': {'AppendRequest': "
                      "{" TWO "'leader_commit': 0}}}");
        assert_true(look().core.role == RAFT_ROLE_LEADER && look().core.last == 2);
        program_end(&p, "");
    }
}

static void a_success_for_no_request_hides_the_log(void **state)
{
    (void)state;
    start("");
    program_gets(&p, 2, APPEND TWO "'msg_id': 5, 'leader_commit': 0");
    program_sends(&p, 2, ANSWER "'in_reply_to': 5, 'success': true");
    assert_int_equal(look().unknown & RAFT_KNOWN_LOG, 0);
    program_sends(&p, 2, ANSWER "'in_reply_to': 6, 'success': true");
    assert_int_not_equal(look().unknown & RAFT_KNOWN_LOG, 0);
    program_end(&p, "");
}

/* The names of a well-known lecture, in a nested body. */
static void words_shape_and_course_tell_the_names(void **state)
{
    (void)state;
    start("");
    program_gets(&p, 2,
                 "'type': 'logRequest', 'msg_id': 5, 'data': {'lId': 'n2', 'lTerm': 3, "
                 "'lPrefixLength': 0, 'lPrefixTerm': 0, 'lCommitLength': 1, "
                 "'lSuffix': [{'term': 3, 'message': 1}, {'term': 3, 'message': 2}]}");
    program_sends(&p, 2, "'type': 'logResponse', 'in_reply_to': 5, 'fTerm': 2, 'fSuccess': true");
    assert_int_equal(look().core.term, 0); /* the reply to another request with this id */
    program_sends(&p, 2, "'type': 'logResponse', 'in_reply_to': 5, 'fTerm': 3, 'fSuccess': true");
    assert_true(look().core.term == 3 && look().core.leader == 2);
    assert_true(look().core.last == 2 && look().core.commit == 1 && p.lesson.unread == 0);
    program_end(&p, "");
}

static void uncertain_names_are_reported_once(void **state)
{
    static const char body[] = APPEND TWO "'my_commit': 1, 'your_commit': 2, 'leader_id': 'n1'";
    (void)state;
    start("");
    program_sends(&p, 2, body);
    assert_int_equal(p.lesson.unread, BIT(LEADER_COMMIT));
    assert_string_equal(p.lesson.text, "append_entries: not understood: my_commit, your_commit; "
                                       "not found: leader_commit");
    assert_true((look().unknown & RAFT_KNOWN_COMMIT) != 0 && !p.lesson.hides_leader);
    program_sends(&p, 2, body);
    assert_int_equal(p.lesson.unread, 0);
    program_sends(
        &p, 2, APPEND "'prev_index': 2, 'prev_term': 1, 'commit': 0, 'entries': [[1, 7]], 'a': 1");
    assert_int_equal(p.lesson.unread, 0); /* An entry that is a list has no names. */
    program_end(&p, "");
}

static void a_follower_that_refuses_is_not_synced(void **state)
{
    (void)state;
    start("");
    program_gets(&p, 2, APPEND TWO "'msg_id': 1");
    program_sends(&p, 2, ANSWER "'in_reply_to': 1, 'success': false");
    assert_int_equal(look().core.substate, RAFT_SUBSTATE_OUT_OF_SYNC);
    program_sends(&p, 2,
                  "'type': 'append_entries_res', 'term': 0, 'in_reply_to': 1, 'success': true");
    assert_int_equal(look().core.substate, RAFT_SUBSTATE_SYNCED);
    assert_int_equal(look().unknown & RAFT_KNOWN_LOG, 0);
    program_sends(&p, 2, ANSWER "'in_reply_to': 1");
    assert_int_equal(look().core.substate, RAFT_SUBSTATE_JOINED);
    program_end(&p, "");
}

static void a_reply_without_a_term_shows_none(void **state)
{
    const struct raft_program_message reply = {.meaning.type = RAFT_MESSAGE_VOTE_REPLY};
    const struct raft_message meaning = raft_program_shown(&reply);
    char text[RAFT_GATE_TEXT];
    (void)state;
    raft_gate_message_text(&meaning, text, sizeof text);
    assert_string_equal(text, "no term, refused");
}

static void unknown_types_hide_the_leader(void **state)
{
    (void)state;
    for (int is_reply = 0; is_reply <= 1; is_reply++) {
        uint32_t lacking = is_reply ? BIT(APPEND_ENTRIES_REPLY) : BIT(APPEND_ENTRIES);
        start("");
        program_gets(&p, 2, is_reply ? APPEND TWO "'commit': 0" : "'type': 'ping'");
        for (int i = 1; i <= 19; i++) {
            program_sends(&p, 2, "'type': 'pong', 'term': 1");
            assert_int_equal(p.lesson.hides_leader, i == 18);
            assert_int_equal(p.lesson.unread, i == 18 ? lacking | BIT(REQUEST_VOTE) : 0);
        }
        program_end(&p, "");
    }
}

static void results_may_be_words(void **state)
{
    static const struct {
        const char *fields;
        const char *reply;
        raft_index last;
        const char *hint;
    } rows[] = {
        {"", "'type': 'append_entries_res', 'term': 1, 'info': 'Fine'", 0, "info:Fine"},
        {"", "'type': 'append_entries_res', 'term': 1, 'rejected': true", 0, "rejected:true"},
        {"", "'type': 'append_entries_res', 'term': 1, 'success': 1", 2, nullptr},
        {"", "'type': 'append_entries_res', 'term': 1, 'success': 'SUCCESS'", 2, nullptr},
        {"", "'type': 'append_entries_res', 'term': 1, 'success': 'FAILURE_PREVLOG'", 0, nullptr},
        {"", "'type': 'append_entries_res', 'term': 1, 'success': 'LATER'", 0, "success:LATER"},
        {"", "'type': 'append_entries_res', 'term': 1, 'ack': 'ok'", 0, "ack:ok"},
        {"success=rejected:false", "'type': 'append_entries_res', 'term': 1, 'rejected': false", 2,
         nullptr},
        {"success=info:Fine", "'type': 'append_entries_res', 'term': 1, 'info': 'fine'", 0,
         nullptr},
        {"success=info:Good,info:Fine term=a,b append_entries_reply=back",
         "'type': 'back', 'b': 1, 'info': 'Fine'", 2, nullptr}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        start(rows[i].fields);
        program_gets(&p, 2, APPEND TWO "'leader_commit': 0");
        program_sends(&p, 2, rows[i].reply);
        assert_true(look().core.leader == 2 && look().core.last == rows[i].last);
        assert_int_equal(p.lesson.unread, rows[i].hint != nullptr ? BIT(SUCCESS) : 0);
        assert_true(rows[i].hint == nullptr || strstr(p.lesson.text, rows[i].hint) != nullptr);
        program_end(&p, "");
    }
}

/* A commit index that was never -1 may be a number of entries. */
static void each_index_shows_whether_it_counts_from_zero(void **state)
{
    (void)state;
    for (int first = -1; first <= 0; first++) {
        char body[200];
        start("");
        (void)snprintf(body, sizeof body,
                       APPEND "'msg_id': 1, 'prev_log_index': -1, 'prev_log_term': -1, 'entries': "
                              "[{'term': 1}, {'term': 1}], 'leader_commit': %d",
                       first);
        program_gets(&p, 2, body);
        assert_string_equal(p.lesson.learnt,
                            first == 0 ? " from_zero=prev_log_index"
                                       : " from_zero=prev_log_index from_zero=leader_commit");
        program_sends(&p, 2, ANSWER "'in_reply_to': 1, 'success': true");
        program_gets(&p, 2,
                     APPEND
                     "'msg_id': 2, 'prev_log_index': 1, 'prev_log_term': 1, 'leader_commit': 1");
        program_sends(&p, 2, ANSWER "'in_reply_to': 2, 'success': true");
        assert_true(look().core.last == 2 && look().core.commit == (raft_index)(1 - first));
        program_end(&p, "");
    }
}

static void a_log_from_one_may_have_indexes_of_minus_one(void **state)
{
    (void)state;
    start("");
    program_gets(&p, 2, APPEND "'prev_index': -1, 'prev_term': 0, 'entries': [], 'commit': -1");
    assert_string_equal(p.lesson.learnt, "");
    program_gets(&p, 2, APPEND TWO "'msg_id': 1, 'leader_commit': -1");
    assert_string_equal(p.lesson.learnt, "");
    program_sends(&p, 2, ANSWER "'in_reply_to': 1, 'success': true");
    program_gets(&p, 2, APPEND TWO "'msg_id': 2, 'leader_commit': 1");
    program_sends(&p, 2, ANSWER "'in_reply_to': 2, 'success': true");
    assert_true(look().core.last == 2 && look().core.commit == 1);
    program_end(&p, "");
}

static void a_snapshot_may_have_a_longer_name(void **state)
{
    (void)state;
    start("");
    program_sends(&p, 2, "'type': 'request_install_snapshot', 'Term': 2"); /* It asks for one. */
    assert_int_equal(look().core.role, RAFT_ROLE_FOLLOWER);
    program_sends(&p, 2,
                  "'type': 'request_install_snapshot', 'msg_id': 1, 'Term': 2, "
                  "'LastIncludedIndex': 30, 'LastIncludedTerm': 1");
    program_gets(&p, 2, "'type': 'request_install_snapshot_res', 'in_reply_to': 1, 'Term': 2");
    assert_true(look().core.role == RAFT_ROLE_LEADER && look().core.peers[0].match == 30);
    program_end(&p, "");
}

static void heartbeats_bring_the_commit_index(void **state)
{
    (void)state;
    start("");
    program_gets(&p, 2, APPEND TWO "'msg_id': 1, 'leader_commit': 0");
    program_sends(&p, 2, ANSWER "'in_reply_to': 1, 'success': true");
    program_gets(&p, 2, "'type': 'heartbeat', 'msg_id': 2, 'term': 1, 'commit': 1");
    program_sends(&p, 2, "'type': 'heartbeat_ok', 'in_reply_to': 2, 'term': 1, 'success': true");
    assert_int_equal(look().core.commit, 1);
    for (raft_index commit = 1; commit <= 2;
         commit++) { /* The second one shows that no reply comes. */
        program_gets(&p, 2, "'type': 'heartbeat', 'term': 1, 'commit': 9");
        assert_int_equal(look().core.commit, commit);
    }
    program_end(&p, "");
}

static void a_commit_index_that_may_be_too_low_is_unknown(void **state)
{
    (void)state;
    start("");
    program_gets(&p, 2, APPEND TWO "'msg_id': 1, 'leader_commit': 0");
    program_sends(&p, 2, ANSWER "'success': true");
    program_gets(&p, 2, "'type': 'heartbeat', 'term': 1, 'commit': 2");
    assert_int_equal(look().unknown & RAFT_KNOWN_COMMIT, 0);
    program_gets(&p, 2, "'type': 'heartbeat', 'term': 1, 'commit': 2");
    assert_int_equal(look().unknown & RAFT_KNOWN_COMMIT, RAFT_KNOWN_COMMIT);
    program_end(&p, "");
}

#define SNAPSHOT                                                                                   \
    "'type': 'install_snapshot', 'msg_id': 1, 'Term': 2, 'LastIncludedIndex': 30, "                \
    "'LastIncludedTerm': 1, 'Data': 'AA=='"
#define INSTALLED "'type': 'install_snapshot_res', 'in_reply_to': 1, 'Term': 2"

static void snapshots_are_understood(void **state)
{
    (void)state;
    start("");
    program_sends(&p, 2, SNAPSHOT);
    program_gets(&p, 2, INSTALLED);
    assert_true(look().core.role == RAFT_ROLE_LEADER && look().core.peers[0].match == 30);
    assert_non_null(strstr(p.seen, "out:snapshot in:append_reply"));
    assert_true((look().unknown & RAFT_KNOWN_LOG) != 0); /* It may have more entries. */
    raft_facts_destroy(&p.facts);
    /* The appends that committed its entries may not have been understood. */
    start("");
    program_sends(
        &p, 2, "'type': 'request_vote', 'msg_id': 9, 'term': 1, 'last_index': 0, 'last_term': 0");
    program_gets(&p, 2, "'type': 'request_vote_res', 'in_reply_to': 9, 'term': 1, 'granted': true");
    program_sends(&p, 2, APPEND "'msg_id': 10, 'commit': 0, 'entries': []");
    program_sends(&p, 2, "'type': 'install_snapshot', 'term': 1, 'last_index': 4, 'last_term': 1");
    program_end(&p, "");
    /* A follower may answer before it installs the snapshot, and never do it. */
    start("");
    program_gets(&p, 2, SNAPSHOT);
    program_sends(&p, 2, INSTALLED);
    assert_true(look().core.leader == 2 && (look().unknown & RAFT_KNOWN_LOG) != 0);
    program_sends(&p, 2, "'type': 'request_vote', 'term': 3, 'last_index': 0, 'last_term': 0");
    program_end(&p, "");
}

static raft_time beat(raft_time gap_ms)
{
    p.now += gap_ms * 1000;
    program_gets(&p, 2, APPEND "'prev_index': 0, 'prev_term': 0, 'entries': [], 'commit': 0");
    return raft_facts_timeout(p.facts) / 1000;
}

/* The configured timeout is 1 s. */
static void the_timing_is_measured(void **state)
{
    (void)state;
    start("");
    assert_true(beat(0) == 0 && beat(100) == 0 && beat(100) == 0 && beat(100) == 1000);
    assert_int_equal(beat(9000), 1000); /* a pause */
    assert_true(beat(100) == 1000 && beat(100) == 1000);
    assert_true(beat(2000) == 1000 && beat(2000) == 4000);
    assert_true(beat(100) == 4000 && beat(100) == 1000);
    p.now += 9000000;
    program_sends(&p, 2, "'type': 'request_vote', 'term': 2, 'last_index': 0, 'last_term': 0");
    assert_int_equal(raft_facts_timeout(p.facts), 1000000);
    p.now += 9000000;
    program_sends(&p, 2, "'type': 'request_vote', 'term': 3, 'last_index': 0, 'last_term': 0");
    assert_int_equal(raft_facts_timeout(p.facts), 4000000);
    program_end(&p, "");
}

static char shown[RAFT_GATE_TEXT];
static char traced[RAFT_GATE_TEXT];

static void show_message(void *context, bool outgoing, const struct raft_message *message)
{
    (void)context;
    (void)outgoing;
    raft_gate_message_text(message, shown, sizeof shown);
}

static void show_trace(void *context, enum raft_trace_code code, raft_id peer, uint64_t a,
                       uint64_t b)
{
    (void)context;
    raft_node_trace_text(code, peer, a, b, traced, sizeof traced);
}

static void unread_fields_are_not_shown_as_values(void **state)
{
    static const char *const rows[][2] = {
        {"'type': 'request_vote', 'term': 1, 'a': 1", "term 1, log ends with -"},
        {"'type': 'request_vote', 'term': 1, 'LastLogInfo': {'Index': 4, 'Term': 1}",
         "term 1, log ends with 4^1"},
        {"'type': 'request_vote', 'term': 1, 'lastApplied': {'Index': 4, 'Term': 1}",
         "term 1, log ends with -"},
        {"'type': 'request_vote', 'term': 1, 'My': {'lastOne': {'N': 4, 'T': 1}}",
         "term 1, log ends with 4^1"},
        {"'type': 'request_vote_res', 'term': 1, 'Responded': true", "term 1, result not read"},
        {"'type': 'request_vote_res', 'term': 1, 'Voted': true", "term 1, granted"},
        {APPEND "'entries': [{'term': 1}]", "term 1, - after -, commit -"},
        {APPEND "'prev_log_index': 3, 'prev_log_term': -1, 'entries': [], 'commit': 3",
         "term 1, 0 after 3^-, commit 3"},
        {ANSWER "'Err': 1", "term 1, result not read"},
        {ANSWER "'success': true", "term 1, accepts"},
        {ANSWER "'success': false", "term 1, refuses"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        start("last_log_index=My.lastOne.N last_log_term=lastOne.T");
        p.observer.message = show_message;
        program_gets(&p, 2, rows[i][0]);
        assert_string_equal(shown, rows[i][1]);
        program_end(&p, "");
    }
}

static void unread_votes_are_not_counted(void **state)
{
    (void)state;
    start("");
    p.observer.trace = show_trace;
    program_sends(&p, 2, "'type': 'request_vote', 'msg_id': 1, 'term': 1");
    program_gets(&p, 2, "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 1, 'Status': 2");
    program_sends(&p, 2, APPEND "'msg_id': 2");
    assert_string_equal(traced, "election won: the votes were not read");
    program_end(&p, "");
}

static void a_refusal_gets_no_reason(void **state)
{
    (void)state;
    start("");
    p.observer.trace = show_trace;
    program_sends(&p, 2, "'type': 'request_vote', 'msg_id': 1, 'term': 1");
    program_gets(&p, 2, "'type': 'request_vote_res', 'in_reply_to': 1, 'vote_granted': false");
    assert_string_equal(traced, "vote was refused by n2");
    program_gets(&p, 2, "'type': 'request_vote', 'msg_id': 2, 'term': 2");
    program_sends(&p, 2, "'type': 'request_vote_res', 'in_reply_to': 2, 'vote_granted': false");
    assert_string_equal(traced, "vote refused to n2");
    program_end(&p, "");
}

static void an_append_without_a_campaign_is_no_won_election(void **state)
{
    (void)state;
    start("");
    p.observer.trace = show_trace;
    program_sends(&p, 2, APPEND "'msg_id': 1");
    assert_string_equal(traced, "acts as leader, but was not seen to ask for votes in this term");
    program_end(&p, "");
}

static void a_reply_with_term_0_hides_the_term(void **state)
{
    (void)state;
    start("");
    program_gets(&p, 2, APPEND TWO "'msg_id': 1");
    program_sends(&p, 2, "'type': 'append_entries_res', 'in_reply_to': 1, 'term': 0, 'Status': 4");
    assert_true((look().unknown & RAFT_KNOWN_TERM) != 0);
    program_sends(&p, 2, "'type': 'append_entries_res', 'in_reply_to': 1, 'term': 0, 'ok': true");
    assert_true((look().unknown & RAFT_KNOWN_TERM) == 0 && look().core.term == 1);
    program_end(&p, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wrong_fields_are_refused),
        cmocka_unit_test(the_only_key_of_an_object_may_be_the_type),
        cmocka_unit_test(a_success_for_no_request_hides_the_log),
        cmocka_unit_test(words_shape_and_course_tell_the_names),
        cmocka_unit_test(uncertain_names_are_reported_once),
        cmocka_unit_test(unknown_types_hide_the_leader),
        cmocka_unit_test(a_follower_that_refuses_is_not_synced),
        cmocka_unit_test(a_reply_without_a_term_shows_none),
        cmocka_unit_test(results_may_be_words),
        cmocka_unit_test(each_index_shows_whether_it_counts_from_zero),
        cmocka_unit_test(a_log_from_one_may_have_indexes_of_minus_one),
        cmocka_unit_test(a_snapshot_may_have_a_longer_name),
        cmocka_unit_test(heartbeats_bring_the_commit_index),
        cmocka_unit_test(a_commit_index_that_may_be_too_low_is_unknown),
        cmocka_unit_test(snapshots_are_understood),
        cmocka_unit_test(unread_fields_are_not_shown_as_values),
        cmocka_unit_test(unread_votes_are_not_counted),
        cmocka_unit_test(a_refusal_gets_no_reason),
        cmocka_unit_test(an_append_without_a_campaign_is_no_won_election),
        cmocka_unit_test(a_reply_with_term_0_hides_the_term),
        cmocka_unit_test(the_timing_is_measured),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
