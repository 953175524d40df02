/* SPDX-License-Identifier: MIT
 *
 * Plays the cases of a file in golden/. A case is a few messages of the program n1. Below each
 * step, indented lines say what has changed. UPDATE=1 writes these lines anew; review the diff.
 *
 *     start N [TERM VOTE LAST]   a new cluster of N nodes, with the promise of an earlier process
 *     follow N, lead             the beginnings of rules_fixture.h
 *     to 2 BODY, from 2 BODY     n1 sends a message to n2, or gets one
 *     read BODY                  shows how a message is read
 *     restart, wait MS, names FIELDS, exact (the protocol is known, as that of etcd)
 *
 * A BODY is a type and fields KEY=JSON. The tables `types` and `keys` have the short forms. 3^2 is
 * index 3 with term 2, and e=2,3 are two entries with these terms. In results "-" is unknown.
 */
#ifndef RAFT_TESTS_UNIT_FACTS_CASES_H
#define RAFT_TESTS_UNIT_FACTS_CASES_H

#include <stdlib.h>

#include "base/file.h"
#include "base/text.h"
#include "checkout.h"
#include "gate/gate.h"
#include "raft/known.h"
#include "rules/facts_state.h"
#include "unit/programs/rules/rules_fixture.h"

#define ADD(text, ...) raft_text_append(text, sizeof text, __VA_ARGS__)

enum { STATUS_FIELDS = 9, FIELD_BYTES = 64 };

static struct program subject;
static char played[1 << 17]; /* the file with the present results */
static char body_text[1024];

static const char *const types[][2] = {{"ask", "'request_vote'"},
                                       {"grant", "'request_vote_res','vote_granted':true"},
                                       {"deny", "'request_vote_res','vote_granted':false"},
                                       {"append", "'append_entries','entries':[]"},
                                       {"ack", "'append_entries_res','success':true"},
                                       {"nack", "'append_entries_res','success':false"}};
static const char *const keys[][3] = {{"id", "msg_id"},
                                      {"re", "in_reply_to"},
                                      {"t", "term"},
                                      {"c", "leader_commit"},
                                      {"prev", "prev_log_index", "prev_log_term"},
                                      {"last", "last_log_index", "last_log_term"}};

static void add_field(const char *key, char *value)
{
    char *term = strchr(value, '^');
    if (strcmp(key, "e") == 0) {
        ADD(body_text, ",'entries':[");
        for (const char *one; (one = strsep(&value, ",")) != nullptr;) {
            ADD(body_text, "{'term':%s}%s", one, value != nullptr ? "," : "]");
        }
        return;
    }
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (strcmp(key, keys[i][0]) == 0 && term != nullptr) {
            *term = 0;
            ADD(body_text, ",'%s':%s", keys[i][2], term + 1);
        }
        if (strcmp(key, keys[i][0]) == 0) {
            key = keys[i][1];
        }
    }
    ADD(body_text, ",'%s':%s", key, value);
}

static const char *make_body(char *words)
{
    const char *type = strsep(&words, " ");
    bool has_entries = words != nullptr && (strstr(words, " e=") || strstr(words, " entries="));
    raft_text_format(body_text, sizeof body_text, "'type':'%s'", type);
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        if (strcmp(type, types[i][0]) == 0) {
            raft_text_format(body_text, sizeof body_text, "'type':%s",
                             has_entries ? "'append_entries'" : types[i][1]);
        }
    }
    for (char *word; (word = strsep(&words, " ")) != nullptr;) {
        const char *key = strsep(&word, "=");
        add_field(key, word);
    }
    return body_text;
}

static void add_trace(void *context, enum raft_trace_code code, raft_id peer, uint64_t a,
                      uint64_t b)
{
    (void)b;
    if (code == RAFT_TRACE_WON) {
        program_note(context, "won:%d%s ", (int)a, peer != 0 ? ",no-election-seen" : "");
    } else if (code == RAFT_TRACE_ELECTION_STARTED || code == RAFT_TRACE_TRUNCATED) {
        program_note(context, "%s:%d ", code == RAFT_TRACE_TRUNCATED ? "cut" : "election", (int)a);
    } else if (code != RAFT_TRACE_COMMITTED) {
        program_note(context, "%s:n%u ",
                     code == RAFT_TRACE_VOTE_GRANTED || code == RAFT_TRACE_VOTE_RECEIVED ? "yes"
                                                                                         : "no",
                     peer);
    }
}

static void add_committed(void *context, raft_index from, raft_index to)
{
    program_note(context, "commit:%d>%d ", (int)from, (int)to);
}

static void add_unread_result(void *context, bool is_sent, const struct raft_message *message)
{
    char text[RAFT_GATE_TEXT];
    (void)is_sent;
    raft_gate_message_text(message, text, sizeof text);
    program_note(context, "%s", strstr(text, "not read") != nullptr ? "result-not-read " : "");
}

/* Adds the fields of the status that have changed. */
static void add_status(bool is_shown)
{
    static const char *const names[STATUS_FIELDS] = {
        "role", "term", "vote", "leader", "log", "commit", "match/next", "timeout", "commits"};
    static const uint32_t bits[STATUS_FIELDS] = {
        RAFT_KNOWN_ROLE, RAFT_KNOWN_TERM,   RAFT_KNOWN_VOTE, RAFT_KNOWN_LEADER,
        RAFT_KNOWN_LOG,  RAFT_KNOWN_COMMIT, RAFT_KNOWN_MATCH};
    static char former[STATUS_FIELDS][FIELD_BYTES];
    char now[STATUS_FIELDS][FIELD_BYTES] = {""};
    char line[512] = "";
    struct raft_node_status status;
    const struct raft_status *core = &status.core;
    raft_facts_status(subject.facts, &status);
    ADD(now[0], "%s,%s", raft_role_name(core->role), raft_substate_name(core->substate));
    ADD(now[1], "%d", (int)core->term);
    ADD(now[2], "%u,got:%u", core->vote, core->votes);
    ADD(now[3], "%u", core->leader);
    ADD(now[4], "%d..%d^%d", (int)status.first, (int)core->last, (int)core->last_term);
    ADD(now[5], "%d", (int)core->commit);
    for (uint32_t i = 0; i < core->peers_count; i++) {
        ADD(now[6], "%s%d/%d", i > 0 ? "," : "", (int)core->peers[i].match,
            (int)core->peers[i].next);
    }
    ADD(now[7], "%ds", (int)(raft_facts_timeout(subject.facts) / 1000000));
    ADD(now[8], "%s", raft_facts_doubts_commits(subject.facts) ? "unjudged" : "judged");
    for (size_t i = 0; i < STATUS_FIELDS; i++) {
        bool is_empty = (status.unknown & bits[i]) != 0 || now[i][0] == 0;
        const char *value = is_empty ? "-" : now[i];
        if (strcmp(value, former[i]) != 0) {
            raft_text_format(former[i], FIELD_BYTES, "%s", value);
            ADD(line, " %s=%s", names[i], value);
        }
    }
    if (is_shown && line[0] != 0) {
        ADD(played, "    status:%s\n", line);
    }
}

static void add_results(bool is_shown)
{
#define X(name, check, rule) #name,
    static const char *const rules[] = { RAFT_PROGRAM_RULES(X) };
#undef X
    if (is_shown && subject.seen[0] != 0) {
        ADD(played, "    told: %.*s\n", (int)strlen(subject.seen) - 1, subject.seen);
    }
    if (subject.lesson.learnt[0] != 0) {
        ADD(played, "    learnt:%s\n", subject.lesson.learnt);
    }
    if (subject.lesson.unread != 0) {
        ADD(played, "    unread %#x: %s\n", subject.lesson.unread, subject.lesson.text);
    }
    for (char *rest = subject.broken; rest[0] != 0;) {
        ADD(played, "    %s: %s\n", rules[subject.verdict.rule], strsep(&rest, "\n"));
    }
    add_status(is_shown);
    subject.seen[0] = subject.broken[0] = 0;
    subject.lesson = (struct raft_program_lesson){.unread = 0};
}

static void add_reading(const char *body)
{
    struct raft_program_message message;
    char text[1200];
    char why[256];
    raft_text_format(text, sizeof text, "{'src':'n2','dest':'n1','body':{%s}}", body);
    for (char *at = text; (at = strchr(at, '\'')) != nullptr;) {
        *at = '"';
    }
    assert_int_equal(
        raft_program_read(text, strlen(text), &subject.names, &message, why, sizeof why), 0);
    const struct raft_message shown = raft_program_shown(&message);
    ADD(played, "    %s",
        shown.type != 0 ? raft_message_type_name(shown.type) : "no message of Raft");
    if (shown.type != 0) {
        raft_gate_message_text(&shown, text, sizeof text);
        ADD(played, ": %s", text);
    }
    for (uint32_t i = 0; shown.type == RAFT_MESSAGE_APPEND && i < shown.append.count; i++) {
        const struct raft_entry *entry = &shown.append.entries[i];
        ADD(played, " [%d %.*s]", (int)entry->term, (int)entry->bytes,
            entry->bytes > 0 ? (const char *)entry->data : "");
    }
    for (enum raft_program_field field = 0; field < RAFT_PROGRAM_FIELD_COUNT; field++) {
        if (raft_facts_lacks(message.missing, field) && field != RAFT_PROGRAM_MATCH_INDEX) {
            ADD(played, "; %s %s", raft_facts_lacks(message.unnamed, field) ? "no" : "bad",
                raft_program_field_name(field));
        }
    }
    ADD(played, "%s%s%s%s", message.others[0] != 0 ? "; others: " : "", message.others,
        message.unread_hash != 0 ? "; unread: " : "", message.unread_keys);
    ADD(played, "%s%s\n", message.rest.says_no ? "; says no" : "",
        message.term_place != 0 ? "; shows the place of the term" : "");
    raft_program_message_finish(&message);
}

static void begin_case(const char *verb, char *rest)
{
    uint32_t numbers[4] = {0};
    for (size_t i = 0; rest != nullptr && i < 4; i++) {
        numbers[i] = (uint32_t)strtoul(rest, &rest, 10);
    }
    raft_facts_destroy(&subject.facts);
    if (strcmp(verb, "lead") == 0) {
        lead(&subject);
    } else if (strcmp(verb, "follow") == 0) {
        follow(&subject, numbers[0]);
    } else {
        assert_string_equal(verb, "start");
        program_start(&subject, 1, numbers[0],
                      &(struct raft_program_promise){numbers[1], numbers[2], numbers[3]});
    }
    subject.observer.trace = add_trace;
    subject.observer.message = add_unread_result;
    subject.observer.committed = add_committed;
    subject.observer.commit = nullptr;
    add_results(false);
}

static void play_step(char *rest)
{
    const char *verb = strsep(&rest, " ");
    char why[128];
    if (strcmp(verb, "to") == 0 || strcmp(verb, "from") == 0) {
        raft_id peer = (raft_id)strtoul(strsep(&rest, " "), nullptr, 10);
        (verb[0] == 't' ? program_sends : program_gets)(&subject, peer, make_body(rest));
    } else if (strcmp(verb, "read") == 0) {
        add_reading(make_body(rest));
    } else if (strcmp(verb, "restart") == 0) {
        const struct raft_program_promise promised = subject.facts->promised;
        raft_facts_restart(subject.facts, &promised, subject.now);
    } else if (strcmp(verb, "wait") == 0) {
        subject.now += strtoull(rest, nullptr, 10) * 1000;
    } else if (strcmp(verb, "names") == 0) {
        assert_true(raft_program_names_add(&subject.names, rest, why, sizeof why));
    } else if (strcmp(verb, "exact") == 0) {
        subject.facts->rules.is_exact = true;
    } else {
        begin_case(verb, rest);
    }
    add_results(true);
}

static void play_cases(const char *name)
{
    static char file[sizeof played];
    char path[512];
    char line[1024];
    raft_text_format(path, sizeof path, "%s/tests/unit/programs/rules/golden/%s", CHECKOUT, name);
    assert_in_range(raft_file_read(path, file, sizeof file), 1, sizeof file / 2);
    played[0] = 0;
    for (const char *at = file; *at != 0; at += strlen(line) + 1) {
        raft_text_format(line, sizeof line, "%.*s", (int)strcspn(at, "\n"), at);
        if (line[0] != ' ') {
            ADD(played, "%s\n", line);
        }
        if (line[0] >= 'a') {
            char words[sizeof line];
            play_step(memcpy(words, line, sizeof line));
        }
    }
    raft_facts_destroy(&subject.facts);
    size_t number = 1;
    size_t at = 0;
    for (; file[at] == played[at] && file[at] != 0; at++) {
        number += file[at] == '\n';
    }
    if (getenv("UPDATE") != nullptr) {
        assert_true(raft_file_replace(path, (struct raft_span){played, strlen(played)}, 0));
    } else if (file[at] != played[at]) {
        fail_msg("%s:%zu: expected \"%.60s\", got \"%.200s\"", path, number, file + at,
                 played + at);
    }
}

#endif
