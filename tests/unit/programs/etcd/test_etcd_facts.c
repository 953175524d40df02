/* SPDX-License-Identifier: MIT
 *
 * What the rules of Raft conclude from etcd's messages. The node is n1 of five, so its log begins
 * with five committed entries of term 1.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "etcd/etcd.h"
#include "raft/known.h"
#include "rules/facts_state.h"

enum { APP = 3, APP_RESP, VOTE, VOTE_RESP, BEAT = 8, BEAT_RESP, PRE_VOTE = 17, PRE_VOTE_RESP };

/* All numbers are below 128, so each is one byte. */
struct fields {
    uint8_t type, term, log_term, index, commit, reject;
    uint8_t entry_term; /* of the one entry; 0 = none */
    uint8_t entry_type;
};

static struct {
    struct raft_facts *facts;
    int64_t id;
    int64_t sent[6]; /* by peer: the id of the newest message */
    char verdict[400];
    bool changes_members;
    uint32_t traces[256];
} node;

static void note_trace(void *context, enum raft_trace_code code, raft_id peer, uint64_t a,
                       uint64_t b)
{
    (void)context;
    (void)peer;
    (void)a;
    (void)b;
    node.traces[code]++;
}

static void note_verdict(void *context, const struct raft_program_verdict *verdict,
                         const char *text)
{
    (void)context;
    (void)verdict;
    (void)snprintf(node.verdict, sizeof node.verdict, "%s", text);
}

static int begin(void **state)
{
    static struct raft_node_observer observer = {.trace = note_trace};
    const struct raft_facts_options options = {
        .observer = &observer,
        .self = 1,
        .config = {.count = 5, .members = {{1, 1}, {2, 1}, {3, 1}, {4, 1}, {5, 1}}},
        .broken = note_verdict};
    (void)state;
    node.facts = raft_facts_create(&options);
    node.verdict[0] = 0;
    memset(node.traces, 0, sizeof node.traces);
    raft_facts_restart(node.facts, &(struct raft_program_promise){.term = 0}, 0);
    return 0;
}

static int end(void **state)
{
    (void)state;
    raft_facts_destroy(&node.facts);
    return 0;
}

static void pass(raft_id from, raft_id to, struct fields f)
{
    /* clang-format off */
    const uint8_t bytes[] = {
        8, f.type, 32, f.term, 40, f.log_term, 48, f.index, 64, f.commit, 80, f.reject,
        58, 6, 8, f.entry_type, 16, f.entry_term, 24, (uint8_t)(f.index + 1)};
    /* clang-format on */
    struct raft_etcd_message message;
    bool is_reply = f.type == APP_RESP || f.type == VOTE_RESP || f.type == BEAT_RESP;
    assert_true(raft_etcd_read((struct raft_span){bytes, f.entry_term != 0 ? 20 : 12}, &message));
    raft_etcd_address(&message, from, to, ++node.id, is_reply && to == 1 ? node.sent[from] : -1);
    if (from == 1) {
        node.sent[to] = node.id;
        raft_etcd_find_request(node.facts, &message);
    }
    raft_etcd_tell(node.facts, &message, true, (raft_time)node.id);
    node.changes_members = message.changes_members;
    raft_program_message_finish(&message.common);
}

#define SENDS(to, ...)  pass(1, to, (struct fields){.type = __VA_ARGS__})
#define GETS(from, ...) pass(from, 1, (struct fields){.type = __VA_ARGS__})

static struct raft_node_status read_status(void)
{
    struct raft_node_status status;
    raft_facts_status(node.facts, &status);
    return status;
}

static void win_term_2(void)
{
    for (raft_id peer = 2; peer <= 3; peer++) {
        SENDS(peer, VOTE, .term = 2, .index = 5, .log_term = 1);
        GETS(peer, VOTE_RESP, .term = 2);
    }
    SENDS(2, BEAT, .term = 2);
    SENDS(2, APP, .term = 2, .index = 5, .log_term = 1, .commit = 5, .entry_term = 2);
    GETS(2, APP_RESP, .term = 2, .index = 6);
}

static void follow_term_2(void)
{
    GETS(2, APP, .term = 2, .index = 5, .log_term = 1, .commit = 5, .entry_term = 2);
    GETS(2, APP, .term = 2, .index = 6, .log_term = 2, .commit = 6);
    SENDS(2, APP_RESP, .term = 2, .index = 6);
    SENDS(2, APP_RESP, .term = 2, .index = 6);
}

static void the_founding_entries_need_no_majority(void **state)
{
    (void)state;
    win_term_2();
    SENDS(3, APP, .term = 2, .index = 5, .log_term = 1, .commit = 5, .entry_term = 2);
    GETS(3, APP_RESP, .term = 2, .index = 6);
    SENDS(2, APP, .term = 2, .index = 6, .log_term = 2, .commit = 6);
    assert_string_equal(node.verdict, "");
    assert_int_equal(read_status().core.commit, 6);
    assert_int_equal(read_status().core.peers[1].match, 6);
}

static void the_reply_to_a_heartbeat_acknowledges_no_entry(void **state)
{
    (void)state;
    win_term_2();
    SENDS(3, BEAT, .term = 2);
    GETS(3, BEAT_RESP, .term = 2);
    SENDS(2, APP, .term = 2, .index = 6, .log_term = 2, .commit = 6);
    assert_non_null(strstr(node.verdict, "but only 2 of 5 nodes have acknowledged it"));
}

static void a_pre_vote_is_no_vote(void **state)
{
    (void)state;
    for (raft_id peer = 2; peer <= 3; peer++) {
        GETS(peer, PRE_VOTE, .term = 2, .index = 5, .log_term = 1);
        SENDS(peer, PRE_VOTE_RESP, .term = 2);
    }
    assert_int_equal(read_status().core.term, 0);
    for (raft_id peer = 2; peer <= 3; peer++) {
        assert_string_equal(node.verdict, "");
        GETS(peer, VOTE, .term = 2, .index = 5, .log_term = 1);
        SENDS(peer, VOTE_RESP, .term = 2);
    }
    assert_non_null(strstr(node.verdict, "n1 voted twice in term 2"));
}

static void an_election_is_traced_if_a_probe_is_ahead_of_its_messages(void **state)
{
    (void)state;
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_CANDIDATE, 2, true));
    for (raft_id peer = 2; peer <= 3; peer++) {
        SENDS(peer, VOTE, .term = 2, .index = 5, .log_term = 1);
        GETS(peer, VOTE_RESP, .term = 2);
    }
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_LEADER, 2, true));
    SENDS(2, APP, .term = 2, .index = 5, .log_term = 1, .commit = 5, .entry_term = 2);
    assert_int_equal(node.traces[RAFT_TRACE_ELECTION_STARTED], 1);
    assert_int_equal(node.traces[RAFT_TRACE_WON], 1);
    assert_int_equal(read_status().core.votes, 3);
    assert_string_equal(node.verdict, "");
}

static void a_refused_index_is_no_match_index(void **state)
{
    (void)state;
    win_term_2();
    SENDS(2, APP, .term = 2, .index = 7, .log_term = 2, .commit = 5, .entry_term = 2);
    GETS(2, APP_RESP, .term = 2, .index = 7, .reject = 1);
    GETS(2, APP_RESP, .term = 2, .index = 6);
    assert_int_equal(read_status().core.peers[0].id, 2);
    assert_int_equal(read_status().core.peers[0].match, 6);
}

static void a_leader_steps_down_without_a_new_term(void **state)
{
    (void)state;
    win_term_2();
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_FOLLOWER, 1, true));
    assert_false(raft_etcd_follow(node.facts, RAFT_ROLE_FOLLOWER, 2, false));
    assert_int_equal(read_status().core.role, RAFT_ROLE_LEADER);
    SENDS(2, PRE_VOTE, .term = 3, .index = 6, .log_term = 2);
    SENDS(3, BEAT, .term = 2);
    assert_int_equal(read_status().core.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(read_status().core.leader, 0);
    assert_int_equal(read_status().core.term, 2);
}

static void replies_find_their_appends_in_order(void **state)
{
    struct raft_entry entry;
    (void)state;
    follow_term_2();
    assert_int_equal(raft_facts_entries(node.facts, 6, 6, &entry, 1), 1);
    assert_int_equal(read_status().core.commit, 6);
    assert_int_equal(read_status().core.leader, 2);
}

static void the_reply_to_an_old_leader_accepts_nothing(void **state)
{
    (void)state;
    follow_term_2();
    GETS(2, APP, .term = 2, .index = 6, .log_term = 2, .commit = 6, .entry_term = 2);
    SENDS(2, APP_RESP, .term = 3);
    assert_string_equal(node.verdict, "");
    assert_int_equal(read_status().core.term, 3);
    assert_int_equal(read_status().core.last, 6);
}

static void after_a_snapshot_the_log_is_unknown(void **state)
{
    (void)state;
    follow_term_2();
    SENDS(2, APP_RESP, .term = 2, .index = 90);
    assert_true((read_status().unknown & RAFT_KNOWN_LOG) != 0);
    GETS(2, APP, .term = 2, .index = 90, .log_term = 2, .commit = 90, .entry_term = 2);
    SENDS(2, APP_RESP, .term = 2, .index = 91);
    assert_true((read_status().unknown & RAFT_KNOWN_LOG) == 0);
    assert_int_equal(read_status().core.commit, 90);
    assert_string_equal(node.verdict, "");
}

static void a_lost_entry_is_reported_after_a_restart(void **state)
{
    (void)state;
    follow_term_2();
    raft_facts_restart(node.facts, &(struct raft_program_promise){.term = 2, .last = 6}, 0);
    GETS(2, APP, .term = 2, .index = 6, .log_term = 2, .commit = 6, .entry_term = 2);
    SENDS(2, APP_RESP, .term = 2, .index = 6, .reject = 1);
    assert_non_null(strstr(node.verdict, "but after a restart it refuses message"));
}

static void a_new_leader_has_not_heard_its_former_followers(void **state)
{
    (void)state;
    win_term_2();
    assert_int_not_equal(read_status().core.peers[0].heard, 0);
    SENDS(2, VOTE, .term = 4, .index = 6, .log_term = 2);
    SENDS(2, BEAT, .term = 4);
    assert_int_equal(read_status().core.role, RAFT_ROLE_LEADER);
    assert_int_equal(read_status().core.peers[0].heard, 0);
}

static void only_later_entries_change_the_members(void **state)
{
    (void)state;
    GETS(2, APP, .term = 2, .entry_term = 1, .entry_type = 1);
    assert_false(node.changes_members);
    GETS(2, APP, .term = 2, .index = 6, .log_term = 2, .entry_term = 2, .entry_type = 1);
    assert_true(node.changes_members);
}

static void a_probe_overrules_the_messages_only_if_it_is_sure(void **state)
{
    (void)state;
    GETS(2, VOTE, .term = 2, .index = 5, .log_term = 1);
    SENDS(2, VOTE_RESP, .term = 2);
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_FOLLOWER, 2, true));
    assert_true(read_status().core.vote == 2 && (read_status().unknown & RAFT_KNOWN_VOTE) == 0);
    assert_false(raft_etcd_follow(node.facts, RAFT_ROLE_FOLLOWER, 3, false));
    assert_int_equal(read_status().core.term, 2);
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_FOLLOWER, 3, true));
    assert_int_equal(read_status().core.term, 3);
    assert_true((read_status().unknown & RAFT_KNOWN_VOTE) != 0);
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_LEADER, 4, true));
    assert_int_equal(read_status().core.leader, 1);
    assert_int_equal(node.traces[RAFT_TRACE_WON], 0); /* Nothing has shown the election. */
}

static void a_candidate_without_a_new_term_asks_for_pre_votes(void **state)
{
    (void)state;
    win_term_2();
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_CANDIDATE, 2, true));
    assert_true(node.facts->asks_pre_votes);
    assert_int_equal(read_status().core.leader, 0);
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_CANDIDATE, 3, true));
    assert_false(node.facts->asks_pre_votes);
    SENDS(2, PRE_VOTE, .term = 4, .index = 6, .log_term = 2);
    assert_true(node.facts->asks_pre_votes);
    assert_int_equal(read_status().core.role, RAFT_ROLE_CANDIDATE);
    assert_int_equal(read_status().core.term, 3);
    assert_string_equal(node.verdict, "");
}

static void only_the_log_of_a_silent_leader_is_unknown(void **state)
{
    follow_term_2();
    raft_etcd_note_silence(node.facts);
    assert_int_equal(read_status().unknown & RAFT_KNOWN_LOG, 0);
    end(state);
    begin(state);
    win_term_2();
    assert_int_equal(read_status().unknown & RAFT_KNOWN_LOG, 0);
    raft_etcd_note_silence(node.facts);
    assert_int_not_equal(read_status().unknown & RAFT_KNOWN_LOG, 0);
}

static void a_late_or_old_acknowledgement_changes_no_match_index(void **state)
{
    (void)state;
    win_term_2();
    GETS(2, APP_RESP, .term = 2, .index = 5);
    GETS(2, APP_RESP, .term = 1, .index = 9);
    assert_int_equal(read_status().core.peers[0].match, 6);
    assert_int_equal(read_status().core.peers[0].next, 7);
}

/* Returns which of the received messages, counted from 0, the reply answers; -1 = none. */
static int64_t find_request(int64_t first_id, uint8_t type, uint8_t term, uint8_t index,
                            uint8_t reject)
{
    const uint8_t bytes[] = {8, type, 32, term, 48, index, 80, reject};
    struct raft_etcd_message message;
    assert_true(raft_etcd_read((struct raft_span){bytes, sizeof bytes}, &message));
    raft_etcd_address(&message, 1, 2, 99, -1);
    raft_etcd_find_request(node.facts, &message);
    int64_t id = message.common.reply_to;
    assert_int_equal(message.common.meaning.id, id < 0 ? 99 : id);
    raft_program_message_finish(&message.common);
    return id < 0 ? -1 : id - first_id;
}

static void a_reply_fits_the_type_term_and_index_of_its_request(void **state)
{
    int64_t first = node.id + 1;
    (void)state;
    GETS(2, VOTE, .term = 2, .index = 5, .log_term = 1);
    GETS(2, APP, .term = 2, .index = 5, .log_term = 1, .entry_term = 2);
    GETS(2, BEAT, .term = 2);
    GETS(2, BEAT, .term = 2);
    GETS(2, APP, .term = 2);
    GETS(2, APP, .term = 3, .index = 5, .log_term = 1, .entry_term = 3);
    GETS(2, VOTE, .term = 3, .index = 6, .log_term = 2);
    assert_int_equal(find_request(first, VOTE_RESP, 2, 0, 0), 0);
    assert_int_equal(find_request(first, PRE_VOTE_RESP, 2, 0, 0), -1);
    assert_int_equal(find_request(first, BEAT_RESP, 2, 0, 0), 3);
    assert_int_equal(find_request(first, APP_RESP, 3, 6, 0), 5);
    assert_int_equal(find_request(first, APP_RESP, 2, 5, 1), 1);
    assert_int_equal(find_request(first, APP_RESP, 2, 5, 0), -1);
    assert_int_equal(find_request(first, APP_RESP, 3, 0, 0), 4); /* to a leader of an older term */
    assert_int_equal(find_request(first, APP, 3, 0, 0), -1);
}

static void a_probe_gives_what_no_message_has_shown(void **state)
{
    (void)state;
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_FOLLOWER, 0, false));
    assert_int_equal(read_status().unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM), 0);
    follow_term_2();
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_FOLLOWER, 2, false));
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_CANDIDATE, 2, true)); /* a pre-vote */
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_FOLLOWER, 2, true));
    assert_false(node.facts->asks_pre_votes);
    assert_int_equal(read_status().unknown & RAFT_KNOWN_VOTE, 0);
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_LEADER, 2, true));
    assert_true(raft_etcd_follow(node.facts, RAFT_ROLE_FOLLOWER, 3, true));
    assert_int_equal(node.traces[RAFT_TRACE_ELECTION_STARTED] + node.traces[RAFT_TRACE_WON], 0);
}

static void only_a_new_acknowledgement_without_a_request_shows_a_snapshot(void **state)
{
    (void)state;
    follow_term_2();
    SENDS(2, APP_RESP, .term = 2, .index = 90, .reject = 1);
    SENDS(3, APP_RESP, .term = 2, .index = 6);
    SENDS(3, VOTE_RESP, .term = 9);
    assert_true((read_status().unknown & RAFT_KNOWN_LOG) == 0 && read_status().core.term == 2);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(the_founding_entries_need_no_majority),
        TEST(the_reply_to_a_heartbeat_acknowledges_no_entry),
        TEST(a_pre_vote_is_no_vote),
        TEST(an_election_is_traced_if_a_probe_is_ahead_of_its_messages),
        TEST(a_refused_index_is_no_match_index),
        TEST(a_leader_steps_down_without_a_new_term),
        TEST(replies_find_their_appends_in_order),
        TEST(the_reply_to_an_old_leader_accepts_nothing),
        TEST(after_a_snapshot_the_log_is_unknown),
        TEST(a_lost_entry_is_reported_after_a_restart),
        TEST(a_new_leader_has_not_heard_its_former_followers),
        TEST(only_later_entries_change_the_members),
        TEST(a_probe_overrules_the_messages_only_if_it_is_sure),
        TEST(a_candidate_without_a_new_term_asks_for_pre_votes),
        TEST(only_the_log_of_a_silent_leader_is_unknown),
        TEST(a_late_or_old_acknowledgement_changes_no_match_index),
        TEST(a_reply_fits_the_type_term_and_index_of_its_request),
        TEST(a_probe_gives_what_no_message_has_shown),
        TEST(only_a_new_acknowledgement_without_a_request_shows_a_snapshot),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
