/* SPDX-License-Identifier: MIT
 *
 * A user's own program of which only the messages exist. A test writes their bodies, with single
 * quotes:
 *
 *     program_sends(&p, 2, "'type': 'request_vote', 'msg_id': 7, 'term': 3, ..");
 *     program_gets(&p, 2, "'type': 'request_vote_res', 'in_reply_to': 7, 'term': 3, ..");
 */
#ifndef TESTS_UNIT_FACTS_FIXTURE_H
#define TESTS_UNIT_FACTS_FIXTURE_H

#include <stdlib.h>

#include "raft/config.h"
#include "rules/facts.h"

struct program {
    struct raft_program_names names;
    struct raft_program_lesson lesson; /* of the last message */
    struct raft_facts *facts;
    raft_id self;
    raft_time now;
    struct raft_node_observer observer;
    char broken[1024];                   /* the texts of the broken rules, one a line */
    struct raft_program_verdict verdict; /* the last one */
    uint32_t removals;                   /* of entries, which the trace has told */
    char seen[4096];                     /* what the observers were told, one word each */
};

static inline void program_note(struct program *p, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static inline void program_note(struct program *p, const char *format, ...)
{
    size_t used = strlen(p->seen);
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(p->seen + used, sizeof p->seen - used, format, arguments);
    va_end(arguments);
}

static void note_broken(void *context, const struct raft_program_verdict *verdict, const char *text)
{
    struct program *p = context;
    size_t used = strlen(p->broken);
    for (size_t i = 0; i < 2; i++) { /* The text names the same messages as the data. */
        char words[32];
        (void)snprintf(words, sizeof words, "message %lld", (long long)verdict->proofs[i].id);
        assert_true(verdict->proofs[i].from == 0 || verdict->proofs[i].id < 0 ||
                    verdict->rule == RAFT_PROGRAM_RULE_UP_TO_DATE ||
                    strstr(text, words) != nullptr);
    }
    p->verdict = *verdict;
    (void)snprintf(p->broken + used, sizeof p->broken - used, "%s\n", text);
}

static void note_role(void *context, enum raft_role from, enum raft_role to, raft_term term)
{
    program_note(context, "%s>%s@%d ", raft_role_name(from), raft_role_name(to), (int)term);
}

static void note_leader(void *context, raft_id leader, raft_term term)
{
    program_note(context, "leader:%u@%d ", leader, (int)term);
}

static void note_term(void *context, raft_term from, raft_term to)
{
    program_note(context, "term:%d>%d ", (int)from, (int)to);
}

static void note_commit(void *context, raft_index commit, raft_index applied)
{
    program_note(context, "commit:%d/%d ", (int)commit, (int)applied);
}

static void note_promise(void *context, raft_term term, raft_id vote, raft_index acked)
{
    program_note(context, "promise:%d,%u,%d ", (int)term, vote, (int)acked);
}

static void note_message(void *context, bool outgoing, const struct raft_message *message)
{
    program_note(context, "%s:%s ", outgoing ? "out" : "in", raft_message_type_name(message->type));
}

static void note_appended(void *context, const struct raft_entry *entry)
{
    program_note(context, "+%d@%d=%.*s ", (int)entry->index, (int)entry->term, (int)entry->bytes,
                 entry->bytes == 0 ? "" : (const char *)entry->data);
}

static void note_truncated(void *context, raft_index first)
{
    program_note(context, "-%d ", (int)first);
}

static void note_trace(void *context, enum raft_trace_code code, raft_id peer, uint64_t a,
                       uint64_t b)
{
    (void)peer;
    (void)a;
    (void)b;
    ((struct program *)context)->removals += code == RAFT_TRACE_TRUNCATED ? 1 : 0;
}

static void note_applied(void *context, const struct raft_entry *entry, uint64_t digest)
{
    (void)digest;
    program_note(context, "applied:%d ", (int)entry->index);
}

static inline void program_start(struct program *p, raft_id self, uint32_t nodes,
                                 const struct raft_program_promise *promised)
{
    const struct raft_program_promise none = {.term = 0};
    *p = (struct program){.self = self,
                          .observer = {.context = p,
                                       .role = note_role,
                                       .trace = note_trace,
                                       .leader = note_leader,
                                       .term = note_term,
                                       .commit = note_commit,
                                       .promise = note_promise,
                                       .message = note_message,
                                       .appended = note_appended,
                                       .truncated = note_truncated,
                                       .applied = note_applied}};
    struct raft_facts_options options = {.self = self,
                                         .election_timeout = 1000000,
                                         .observer = &p->observer,
                                         .broken = note_broken,
                                         .context = p};
    raft_config_voters(&options.config, nodes);
    p->facts = raft_facts_create(&options);
    raft_facts_restart(p->facts, promised == nullptr ? &none : promised, 0);
}

static inline void program_pass(struct program *p, raft_id from, raft_id to, const char *body)
{
    struct raft_program_message message;
    static char line[1 << 16];
    char why[256];
    int bytes = snprintf(line, sizeof line, "{'src': 'n%u', 'dest': 'n%u', 'body': {%s}}\n", from,
                         to, body);
    for (char *at = line; *at != '\0'; at++) {
        if (*at == '\'') {
            *at = '"';
        }
    }
    assert_int_equal(raft_program_read(line, (size_t)bytes, &p->names, &message, why, sizeof why),
                     RAFT_OK);
    raft_facts_study(p->facts, &p->names, &message, &p->lesson);
    p->now += 1000;
    if (from == p->self) {
        raft_facts_sent(p->facts, &message, p->now);
    } else {
        raft_facts_received(p->facts, &message, p->now);
    }
    raft_program_message_finish(&message);
}

static inline void program_sends(struct program *p, raft_id to, const char *body)
{
    program_pass(p, p->self, to, body);
}

static inline void program_gets(struct program *p, raft_id from, const char *body)
{
    program_pass(p, from, p->self, body);
}

/* Compares the texts of the broken rules, and frees. */
static inline void program_end(struct program *p, const char *broken)
{
    assert_string_equal(p->broken, broken);
    raft_facts_destroy(&p->facts);
}

#endif
