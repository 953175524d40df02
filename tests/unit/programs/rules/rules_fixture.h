/* SPDX-License-Identifier: MIT
 *
 * Beginnings and steps of the program n1, for the tests of the rules.
 */
#ifndef TESTS_UNIT_RULES_FIXTURE_H
#define TESTS_UNIT_RULES_FIXTURE_H

#include "unit/programs/facts_fixture.h"

/* n1 follows n2 in term 3 and has the entries 1 (empty), 2 and 3. */
static inline void follow(struct program *p, uint32_t nodes)
{
    program_start(p, 1, nodes, nullptr);
    program_gets(p, 2,
                 "'type': 'append_entries', 'msg_id': 10, 'term': 3, 'leader_id': 'n2', "
                 "'prev_log_index': 1, 'prev_log_term': 0, 'entries': [{'term': 2, 'op': 'a'}, "
                 "{'term': 3, 'op': 'b'}], 'leader_commit': 1");
    program_sends(p, 2,
                  "'type': 'append_entries_res', 'in_reply_to': 10, 'term': 3, 'success': true");
}

/* n1 of five nodes leads term 4, with the votes of n2 and n3. It has 1 (empty), 2 of term 2, and 3
 * of term 3. */
static inline void lead(struct program *p)
{
    follow(p, 5);
    program_sends(p, 2,
                  "'type': 'request_vote', 'msg_id': 1, 'term': 4, 'last_log_index': 3, "
                  "'last_log_term': 3");
    program_sends(p, 3,
                  "'type': 'request_vote', 'msg_id': 2, 'term': 4, 'last_log_index': 3, "
                  "'last_log_term': 3");
    for (raft_id to = 4; to <= 5; to++) {
        program_sends(p, to,
                      "'type': 'request_vote', 'term': 4, 'last_log_index': 3, 'last_log_term': 3");
    }
    program_gets(p, 2,
                 "'type': 'request_vote_res', 'in_reply_to': 1, 'term': 4, 'vote_granted': true");
    program_gets(p, 3,
                 "'type': 'request_vote_res', 'in_reply_to': 2, 'term': 4, 'vote_granted': true");
    program_sends(p, 2,
                  "'type': 'append_entries', 'msg_id': 3, 'term': 4, 'prev_log_index': 3, "
                  "'prev_log_term': 3, 'entries': [], 'leader_commit': 1");
}

/* n2 sends what follows this entry of term 3. */
static inline void offer(struct program *p, int id, int prev, const char *entries, bool is_accepted)
{
    char body[256];
    (void)snprintf(body, sizeof body,
                   "'type': 'append_entries', 'msg_id': %d, 'term': 3, 'prev_log_index': %d, "
                   "'prev_log_term': 3, 'entries': [%s], 'leader_commit': 3",
                   id, prev, entries);
    program_gets(p, 2, body);
    (void)snprintf(body, sizeof body,
                   "'type': 'append_entries_res', 'in_reply_to': %d, 'term': 3, 'success': %s", id,
                   is_accepted ? "true" : "false");
    program_sends(p, 2, body);
}

static inline void heartbeat(struct program *p, int id, bool is_answered)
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

#endif
