/* SPDX-License-Identifier: MIT
 *
 * What the messages of the program n1 show: each field of its status, which fields are unknown,
 * its traces and timers, and the limits of the rules.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "raft/known.h"
#include "rules/facts_state.h"
#include "unit/programs/rules/rules_fixture.h"
#include "view/checks.h"

#define KNOWN(field) RAFT_KNOWN_##field
#define RULE(name)   RAFT_PROGRAM_RULE_##name

enum { STATE = KNOWN(ROLE) | KNOWN(TERM) | KNOWN(VOTE) | KNOWN(LEADER) | KNOWN(SUBSTATE) };
enum { WHOLE_LOG = KNOWN(LOG) | KNOWN(FIRST) | KNOWN(MATCH) };
enum { SHOWN = STATE | WHOLE_LOG | KNOWN(COMMIT), NONE = RAFT_PROGRAM_RULE_COUNT };

static struct program p;
static struct raft_node_status status; /* after the last call of pass() */
static const struct raft_status *const core = &status.core;
static char traces[1024]; /* of that message */

static void keep_trace(void *context, enum raft_trace_code code, raft_id peer, uint64_t a,
                       uint64_t b)
{
    (void)context;
    raft_text_append(traces, sizeof traces, "[%d %u %d %d]", code, peer, (int)a, (int)b);
}

static bool has_trace(enum raft_trace_code code, raft_id peer, uint64_t a, uint64_t b)
{
    char wanted[64];
    raft_text_format(wanted, sizeof wanted, "[%d %u %d %d]", code, peer, (int)a, (int)b);
    return strstr(traces, wanted) != nullptr;
}

/* peer: n1 sends to it, or gets the message from it if the number is negative. */
__attribute__((format(printf, 2, 3))) static void pass(int peer, const char *format, ...)
{
    char body[512];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(body, sizeof body, format, arguments);
    va_end(arguments);
    p.observer.trace = keep_trace;
    traces[0] = p.seen[0] = 0;
    program_pass(&p, peer < 0 ? (raft_id)-peer : 1, peer < 0 ? 1 : (raft_id)peer, body);
    raft_facts_status(p.facts, &status);
}

/* The msg_id of a request for votes is 100 + its term. */
static void ask(int peer, int term, int last_index, int last_term)
{
    pass(peer,
         "'type': 'request_vote', 'msg_id': %d, 'term': %d, 'last_log_index': %d, "
         "'last_log_term': %d",
         100 + term, term, last_index, last_term);
}

static void vote(int peer, int term, bool is_granted)
{
    pass(peer, "'type': 'request_vote_res', 'in_reply_to': %d, 'term': %d, 'vote_granted': %s",
         100 + term, term, is_granted ? "true" : "false");
}

struct append {
    int id, term, prev, prev_term, count, commit; /* The entries have the term of the message. */
};

static void append(int peer, struct append a)
{
    char entries[256] = "";
    for (int i = 0; i < a.count; i++) {
        raft_text_append(entries, sizeof entries, "%s{'term': %d}", i > 0 ? "," : "", a.term);
    }
    pass(peer,
         "'type': 'append_entries', 'msg_id': %d, 'term': %d, 'prev_log_index': %d, "
         "'prev_log_term': %d, 'entries': [%s], 'leader_commit': %d",
         a.id, a.term, a.prev, a.prev_term, entries, a.commit);
}

static void reply(int peer, int id, int term, bool is_ok)
{
    pass(peer, "'type': 'append_entries_res', 'in_reply_to': %d, 'term': %d, 'success': %s", id,
         term, is_ok ? "true" : "false");
}

static void exchange(int peer, struct append a, bool is_ok)
{
    append(peer, a);
    reply(-peer, a.id, a.term, is_ok);
}

static uint32_t known(void)
{
    return RAFT_KNOWN_ALL & ~status.unknown;
}

static void restart(void)
{
    const struct raft_program_promise promised = p.facts->promised;
    raft_facts_restart(p.facts, &promised, p.now);
    raft_facts_status(p.facts, &status);
}

static void end_with(int rule)
{
    assert_int_equal(p.broken[0] != 0 ? (int)p.verdict.rule : NONE, rule);
    raft_facts_destroy(&p.facts);
}

/* -- the status -------------------------------------------------------------------------------- */

static void an_election_step_by_step(void **state)
{
    (void)state;
    follow(&p, 5);
    ask(2, 4, 3, 3);
    assert_true(has_trace(RAFT_TRACE_ELECTION_STARTED, 0, 4, 0));
    assert_true(core->substate == RAFT_SUBSTATE_VOTING && core->leader == 0 && core->votes == 1);
    for (int to = 3; to <= 5; to++) {
        ask(to, 4, 3, 3);
        assert_string_equal(traces, "");
    }
    vote(-3, 4, false);
    assert_true(has_trace(RAFT_TRACE_VOTE_DENIED, 3, 4, 0) && core->votes == 1);
    vote(-4, 4, true);
    vote(-4, 4, true);
    assert_true(has_trace(RAFT_TRACE_VOTE_RECEIVED, 4, 2, 0) && core->votes_granted == 0x9);
    ask(2, 5, 3, 3);
    vote(-5, 4, true); /* too late */
    assert_true(core->term == 5 && core->votes_granted == 0x1 && core->peers_count == 0);
    vote(-2, 5, true);
    ask(5, 5, 3, 3);
    vote(-5, 5, true);
    append(2, (struct append){1, 5, 3, 3, 0, 1});
    assert_true(has_trace(RAFT_TRACE_WON, 0, 3, 5));
    assert_true(core->id == 1 && core->leader == 1 && core->vote == 1 && core->heard == p.now);
    assert_int_equal(core->substate, RAFT_SUBSTATE_SENT_HEARTBEAT);
    assert_int_equal(known(), SHOWN);
    end_with(NONE);
}

static void progress_of_followers(void **state)
{
    const struct raft_peer_status *n3 = &core->peers[1];
    (void)state;
    lead(&p);
    append(3, (struct append){20, 4, 3, 3, 2, 1});
    assert_true(core->peers_count == 4 && n3->id == 3 && n3->match == 0 && n3->next == 6);
    assert_true(n3->heard == 0 && n3->state == RAFT_PROGRESS_PROBE);
    reply(-3, 20, 4, false);
    assert_true(has_trace(RAFT_TRACE_APPEND_DENIED, 3, 3, RAFT_UNREAD));
    assert_true(n3->match == 0 && n3->next == 3 && n3->heard == p.now);
    append(3, (struct append){21, 4, 3, 3, 1, 1});
    exchange(3, (struct append){22, 4, 3, 3, 2, 1}, true);
    reply(-3, 21, 4, true); /* Late replies change nothing. */
    reply(-3, 20, 4, false);
    assert_true(n3->match == 5 && n3->next == 6 && n3->state == RAFT_PROGRESS_REPLICATE);
    append(4, (struct append){23, 4, 3, 3, 2, 1});
    pass(-4, "'type': 'append_entries_res', 'in_reply_to': 23, 'term': 4, 'success': true, "
             "'match_index': 4");
    assert_int_equal(core->peers[2].match, 4);
    append(5, (struct append){24, 4, 3, 3, 2, 1});
    reply(-5, 24, 5, true); /* A node of a later term is no follower. */
    assert_true(core->peers[3].match == 0 && core->peers[3].heard == 0);
    ask(2, 6, 5, 4);
    ask(4, 6, 5, 4);
    vote(-2, 6, true);
    vote(-4, 6, true);
    append(2, (struct append){25, 6, 5, 4, 0, 1});
    assert_true(core->role == RAFT_ROLE_LEADER && n3->match + n3->next + n3->heard == 0);
    end_with(NONE);
}

static void a_follower_that_stops_replying_loses_contact(void **state)
{
    (void)state;
    follow(&p, 3);
    raft_time before = p.now;
    append(-2, (struct append){11, 3, 3, 3, 1, 1});
    assert_true(core->heard <= before && before < p.now);
    reply(2, 11, 3, true);
    assert_true(core->heard > before);

    for (int id = 12; id < 16; id++) {
        exchange(-2, (struct append){id, 3, 4, 3, 0, 1}, true);
    }
    before = p.now;
    append(-2, (struct append){16, 3, 4, 3, 0, 1});
    assert_true(core->heard <= before);
    reply(2, 16, 3, true);
    assert_true(core->heard > before);
    end_with(NONE);
}

static void heartbeats_do_not_hide_unanswered_entries(void **state)
{
    (void)state;
    follow(&p, 3);
    raft_time before = p.now;
    append(-2, (struct append){11, 3, 3, 3, 1, 1});
    append(-2, (struct append){12, 3, 4, 3, 0, 1});
    assert_true(core->heard <= before && before < p.now);

    reply(2, 11, 3, true);
    append(-2, (struct append){13, 3, 4, 3, 0, 1});
    assert_int_equal(core->heard, p.now);
    end_with(NONE);
}

/* It replies only to rejections, entries and new commit indexes. */
static void a_follower_that_ignores_heartbeats_stays_in_contact(void **state)
{
    int id = 11;
    (void)state;
    follow(&p, 3);
    for (int i = 0; i < 8; i++) {
        exchange(-2, (struct append){id++, 3, 20 - i, 3, 0, 1}, false);
    }

    for (int last = 4; last < 20; last++) {
        exchange(-2, (struct append){id++, 3, last - 1, 3, 1, last - 1}, true);
        exchange(-2, (struct append){id++, 3, last, 3, 0, last}, true);
        append(-2, (struct append){id++, 3, last, 3, 0, last});
        assert_int_equal(core->heard, p.now);
    }
    end_with(NONE);
}

static void a_follower_step_by_step(void **state)
{
    struct raft_entry entries[4];
    (void)state;
    follow(&p, 3);
    append(-2, (struct append){11, 3, 3, 3, 2, 9});
    raft_time heard = p.now;
    assert_true(core->last == 3 && core->commit == 1); /* It may not have read the message. */
    reply(2, 11, 3, true);
    assert_true(core->first == 1 && core->last == 5 && core->durable == 5 && core->commit == 5);
    assert_true(status.applied == 5 && core->substate == RAFT_SUBSTATE_SYNCED);
    assert_true(has_trace(RAFT_TRACE_COMMITTED, 0, 5, 0) && known() == SHOWN);
    assert_int_equal(raft_facts_entries(p.facts, 2, 3, entries, 4), 2);
    assert_int_equal(raft_facts_entries(p.facts, 2, 5, entries, 3), 3);
    append(-3, (struct append){1, 2, 2, 2, 0, 0}); /* of a former leader */
    reply(3, 1, 3, false);
    assert_true(core->heard == heard && core->leader == 2 && core->term == 3);
    exchange(-2, (struct append){12, 3, 5, 3, 2, 5}, true);
    exchange(-3, (struct append){2, 4, 9, 4, 1, 9}, false);
    assert_true(has_trace(RAFT_TRACE_APPEND_REFUSED, 3, 9, RAFT_UNREAD));
    assert_true(core->leader == 3 && core->last == 7 && core->commit == 5);
    exchange(-3, (struct append){3, 4, 5, 3, 0, 9}, true); /* 6 and 7 are not compared. */
    assert_true(core->last == 7 && core->commit == 5);
    exchange(-3, (struct append){4, 4, 5, 3, 1, 5}, true);
    assert_true(has_trace(RAFT_TRACE_TRUNCATED, 0, 6, 7));
    assert_true(core->last == 6 && core->last_term == 4);
    ask(-2, 5, 1, 1);
    vote(2, 5, false);
    assert_true(core->term == 5 && core->vote == 0 && core->substate == RAFT_SUBSTATE_STARTING);
    ask(-3, 5, 6, 4);
    vote(3, 5, true);
    assert_true(has_trace(RAFT_TRACE_VOTE_GRANTED, 3, 5, 0) && core->vote == 3);
    assert_non_null(strstr(p.seen, "promise:5,3,0 "));
    end_with(NONE);
}

static void a_restart_makes_all_unknown(void **state)
{
    (void)state;
    lead(&p);
    restart();
    assert_true(known() == 0 && core->role == RAFT_ROLE_FOLLOWER && core->leader == 0);
    end_with(NONE);

    program_start(&p, 1, 3, &(struct raft_program_promise){.term = 3});
    exchange(-2, (struct append){1, 3, 0, 0, 0, 0}, true); /* It fits any log. */
    assert_int_equal(known(), (STATE & ~KNOWN(VOTE)) | KNOWN(COMMIT));
    exchange(-2, (struct append){2, 4, 8, 3, 1, 9}, true);
    assert_int_equal(known(), SHOWN & ~KNOWN(FIRST));
    end_with(NONE);
}

static void vote_and_term_of_a_former_process_are_not_shown(void **state)
{
    (void)state;
    program_start(&p, 1, 3, &(struct raft_program_promise){.term = 3, .vote = 2});
    exchange(-2, (struct append){1, 3, 0, 0, 0, 0}, true);
    assert_int_equal(known() & STATE, STATE & ~KNOWN(VOTE));
    const struct raft_shm_node record = {
        .vote = core->vote, .promised_vote = 2, .unknown = status.unknown};
    assert_int_equal(raft_view_checks_unknown(&record) & KNOWN(VOTE), 0);
    ask(-2, 3, 0, 0);
    vote(2, 3, true);
    assert_true((known() & STATE) == STATE && core->vote == 2);
    restart();
    ask(2, 1, 0, 0); /* It has lost its term. */
    assert_int_equal(known(), 0);
    raft_facts_destroy(&p.facts);
}

static void what_a_message_makes_unknown(void **state)
{
    static const struct {
        int peer;
        uint32_t unknown;
        bool doubts_commits;
        const char *body;
    } rows[] = {
        {2, 0, false, "'type': 'write', 'msg_id': 1"},
        {-2, 0, false, "'type': 'read', 'msg_id': 1"},
        {-2, 0, true, "'type': 'gossip'"},
        {2, KNOWN(MATCH), true, "'type': 'gossip', 'term': 3"},
        {3, STATE, false, "'type': 'seek_votes_now', 'term': 4, 'msg_id': 1"},
        {2, WHOLE_LOG, false,
         "'type': 'append_entries_res', 'in_reply_to': 77, 'term': 3, 'success': true"},
        {2, WHOLE_LOG, false,
         "'type': 'request_vote', 'term': 4, 'last_log_index': 4, 'last_log_term': 3"},
        {2, 0, false, "'type': 'request_vote', 'term': 4, 'last_log_index': 3, 'last_log_term': 3"},
        {-2, KNOWN(VOTE), false, "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 3"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        follow(&p, 3);
        pass(rows[i].peer, "%s", rows[i].body);
        if (known() != (SHOWN & ~rows[i].unknown) ||
            raft_facts_doubts_commits(p.facts) != rows[i].doubts_commits) {
            fail_msg("%s: known are %#x", rows[i].body, known());
        }
        end_with(NONE);
    }
}

static void a_refusal_may_hide_a_commit(void **state)
{
    (void)state;
    follow(&p, 3);
    exchange(-2, (struct append){11, 3, 3, 3, 1, 1}, false);
    assert_int_equal(known(), SHOWN);
    exchange(-2, (struct append){12, 3, 3, 3, 1, 3}, false);
    assert_int_equal(known(), SHOWN & ~KNOWN(COMMIT));
    exchange(-2, (struct append){13, 3, 3, 3, 1, 3}, true);
    assert_true(known() == SHOWN && core->commit == 3);
    end_with(NONE);
}

static void the_timeout_fits_the_heartbeats(void **state)
{
    static const struct {
        raft_time gaps_ms[3];
        raft_time timeout_s;
    } rows[] = {{{100, 100, 4}, 0},     {{100, 100, 5}, 1},       {{571, 571, 571}, 1},
                {{572, 572, 572}, 2},   {{9000, 100, 100}, 1},    {{100, 9000, 100}, 1},
                {{100, 100, 9000}, 1},  {{100, 2000, 9000}, 4},   {{9000, 2000, 100}, 4},
                {{2000, 100, 9000}, 4}, {{90000, 90000, 100}, 64}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        follow(&p, 3);
        p.now -= 1000; /* the time of the append */
        for (int k = 0; k < 3; k++) {
            assert_int_equal(raft_facts_timeout(p.facts), 0);
            p.now += (rows[i].gaps_ms[k] - 1) * 1000;
            append(-2, (struct append){20 + k, 3, 3, 3, 0, 1});
        }
        assert_int_equal(raft_facts_timeout(p.facts), rows[i].timeout_s * 1000000);
        for (int term = 4; term <= 5; term++) { /* A timer of 100 s needs a timeout of 50 s. */
            p.now += 100000000;
            ask(2, term, 3, 3);
        }
        assert_int_equal(raft_facts_timeout(p.facts), i == 0 ? 0 : 64000000);
        end_with(NONE);
    }
}

/* -- the limits of the rules ------------------------------------------------------------------- */

/* Elects n1 in term 4 with so many votes, and sends its first append. */
static void win(int nodes, int votes)
{
    follow(&p, (uint32_t)nodes);
    for (int to = 2; to <= nodes; to++) {
        ask(to, 4, 3, 3);
        vote(-to, 4, to <= votes);
    }
    exchange(2, (struct append){1, 4, 3, 3, 0, 1}, true);
}

static void a_majority_is_more_than_half(void **state)
{
    (void)state;
    for (int nodes = 2; nodes <= 6; nodes++) {
        for (int count = 1; count <= nodes; count++) {
            win(nodes, count);
            end_with(2 * count > nodes ? NONE : RULE(MAJORITY));
            win(nodes, nodes);
            append(2, (struct append){2, 4, 3, 3, 1, 1});
            for (int to = 2; to <= count; to++) {
                exchange(to, (struct append){3, 4, 3, 3, 1, 1}, true);
            }
            append(2, (struct append){4, 4, 4, 4, 0, 4});
            end_with(2 * count > nodes ? NONE : RULE(COMMIT_MAJORITY));
        }
    }
}

/* n1 has entry 3 of term 3. An index may be one too low. */
static void a_vote_compares_terms_and_then_indexes(void **state)
{
    static const int rows[][3] = {{1, 4, NONE},
                                  {3, 3, NONE},
                                  {2, 3, NONE},
                                  {1, 3, RULE(UP_TO_DATE)},
                                  {3, 2, RULE(UP_TO_DATE)}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        for (int has_later_leader = 0; has_later_leader < 2; has_later_leader++) {
            follow(&p, 3);
            if (has_later_leader) { /* It may have removed the entry. */
                append(-2, (struct append){11, 4, 1, 0, 1, 1});
            }
            ask(-3, 5, rows[i][0], rows[i][1]);
            vote(3, 5, true);
            end_with(has_later_leader ? NONE : rows[i][2]);
        }
    }
}

/* n1 has voted for n2 in term 7. */
static void a_restart_keeps_term_and_vote(void **state)
{
    const struct raft_program_promise promised = {.term = 7, .vote = 2};
    (void)state;
    for (int term = 6; term <= 8; term++) {
        program_start(&p, 1, 3, &promised);
        ask(-3, term, 1, 1);
        vote(3, term, true);
        int broken = RAFT_PROGRAM_RULE_COUNT;
        if (term == 6) {
            broken = RULE(TERM_KEPT);
        } else if (term == 7) {
            broken = RULE(VOTE_KEPT);
        }
        end_with(broken);
        program_start(&p, 1, 3, &promised);
        exchange(-3, (struct append){1, term, 0, 0, 1, 0}, true);
        end_with(term == 6 ? RULE(TERM_KEPT) : NONE);
        program_start(&p, 1, 3, &promised);
        ask(3, term, 0, 0);
        end_with(term <= 7 ? RULE(TERM_KEPT) : NONE);
    }
}

/* Terms 7 and 71 share a place in the table of votes. */
static void a_rule_is_reported_once_in_each_term(void **state)
{
    (void)state;
    program_start(&p, 1, 4, nullptr);
    for (int term = 7; term <= 7 + RAFT_PROGRAM_VOTES; term += RAFT_PROGRAM_VOTES) {
        for (int from = 2; from <= 4; from++) {
            p.broken[0] = 0;
            ask(-from, term, 0, 0);
            vote(from, term, true);
            assert_int_equal(p.broken[0] != 0, from == 3);
        }
        assert_true(p.verdict.term == (raft_term)term && p.verdict.rule == RULE(ONE_VOTE));
    }
    end_with(NONE);
}

static void the_verdict_is_about_the_node_that_its_text_names(void **state)
{
    struct raft_program_verdict verdict;
    char text[256];
    (void)state;
    for (int i = 0; i < 4; i++) {
        const struct raft_program_applied first = {2, 9, 70, 5, (i & 1) != 0};
        const struct raft_program_applied second = {3, 9, 71, 6, (i & 2) != 0};
        raft_id node = raft_rules_compare_applied(&first, &second, &verdict, text, sizeof text);
        assert_int_equal(node, i == 1 ? 2 : 3);
        assert_int_equal(text[1], '0' + node);
        assert_non_null(strstr(text, node == 2 ? " n3 " : " n2 "));
        assert_int_equal(verdict.rule, i == 1 || i == 2 ? RULE(UNCOMPARED) : RULE(SAME_COMMAND));
    }
}

/* n1 has the entries 1 to 3, and n2 has allowed it to commit entry 1. */
static void an_entry_is_uncompared_if_no_append_has_reached_it(void **state)
{
    static const struct {
        int index;
        const char *fields;
        bool is_uncompared;
    } rows[] = {
        {2, "command", false}, {3, "command", true}, {3, "digest", false}, {4, "command", false}};
    struct raft_program_message message;
    struct raft_program_applied applied;
    char line[128];
    char why[128];
    (void)state;
    follow(&p, 3);
    append(-3, (struct append){1, 4, 2, 2, 0, 9});
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        raft_text_format(line, sizeof line,
                         "{\"src\":\"n1\",\"dest\":\"raftctl\",\"body\":{\"type\":\"applied\","
                         "\"index\":%d,\"%s\":7}}",
                         rows[i].index, rows[i].fields);
        assert_int_equal(raft_program_read(line, strlen(line), &p.names, &message, why, sizeof why),
                         0);
        assert_true(raft_rules_read_applied(p.facts, &message, &applied));
        assert_int_equal(applied.is_uncompared, rows[i].is_uncompared);
        message.type[0] = 'A';
        assert_false(raft_rules_read_applied(p.facts, &message, &applied));
        raft_program_message_finish(&message);
    }
    end_with(NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_election_step_by_step),
        cmocka_unit_test(progress_of_followers),
        cmocka_unit_test(a_follower_that_stops_replying_loses_contact),
        cmocka_unit_test(heartbeats_do_not_hide_unanswered_entries),
        cmocka_unit_test(a_follower_that_ignores_heartbeats_stays_in_contact),
        cmocka_unit_test(a_follower_step_by_step),
        cmocka_unit_test(a_restart_makes_all_unknown),
        cmocka_unit_test(vote_and_term_of_a_former_process_are_not_shown),
        cmocka_unit_test(what_a_message_makes_unknown),
        cmocka_unit_test(a_refusal_may_hide_a_commit),
        cmocka_unit_test(the_timeout_fits_the_heartbeats),
        cmocka_unit_test(a_majority_is_more_than_half),
        cmocka_unit_test(a_vote_compares_terms_and_then_indexes),
        cmocka_unit_test(a_restart_keeps_term_and_vote),
        cmocka_unit_test(a_rule_is_reported_once_in_each_term),
        cmocka_unit_test(the_verdict_is_about_the_node_that_its_text_names),
        cmocka_unit_test(an_entry_is_uncompared_if_no_append_has_reached_it),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
