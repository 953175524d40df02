/* SPDX-License-Identifier: MIT
 *
 * The adapter of the program n1 of three nodes. Only the program's messages exist; a test writes
 * them with single quotes.
 */
#ifndef RAFT_TESTS_UNIT_ADAPTER_FIXTURE_H
#define RAFT_TESTS_UNIT_ADAPTER_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "adapter/adapter.h"
#include "base/text.h"
#include "raft/config.h"

static struct raft_adapter adapter;
static struct raft_program_names names;

/* What the adapter has told its host and the network. */
static struct {
    bool is_full;       /* set by a test: the program does not read */
    char written[1024]; /* the last line for the program, with single quotes */
    int writes;
    int notices;
    char told[1024]; /* one word for each other call of the host */
    int unread;      /* calls that say that the unread fields have changed */
    int packets;
    int situations[RAFT_SITUATION_COUNT];
    struct raft_packet packet; /* the last one */
    char result[256];          /* in the last reply */
    char verdicts[1024];
    char proofs[4096];                   /* the messages of the last verdict, one a line */
    struct raft_program_verdict verdict; /* the last one */
} host;

static inline void replace_all(char *text, char old, char new)
{
    while ((text = strchr(text, old)) != nullptr) {
        *text = new;
    }
}

static bool write_line(struct raft_adapter *from, struct raft_span line)
{
    (void)from;
    raft_text_format(host.written, sizeof host.written, "%.*s", (int)line.bytes,
                     (const char *)line.data);
    replace_all(host.written, '"', '\'');
    host.writes++;
    return !host.is_full;
}

static void keep_packet(void *context, const struct raft_packet *packet,
                        const struct raft_address *address)
{
    (void)context, (void)address;
    host.packets++;
    host.packet = *packet;
    memset(host.result, 0, sizeof host.result);
    if (packet->kind == RAFT_PACKET_REPLY && packet->reply.result.bytes > 0) {
        memcpy(host.result, packet->reply.result.data, packet->reply.result.bytes);
    }
}

static void count_notice(struct raft_adapter *from, uint32_t kind, const char *text)
{
    (void)from, (void)text;
    host.notices++;
    raft_text_append(host.told, sizeof host.told, "notice:%u ", kind);
}

static void note_lesson(struct raft_adapter *from, const struct raft_program_lesson *lesson)
{
    (void)from;
    raft_text_append(host.told, sizeof host.told, "lesson:%#x%s ", lesson->unread, lesson->learnt);
}

static void note_leader(struct raft_adapter *from, int64_t id)
{
    raft_text_append(host.told, sizeof host.told, "leads:%d,%d ", (int)from->led, (int)id);
}

static void note_entry(struct raft_adapter *from, uint64_t hash,
                       const struct raft_note_evidence *evidence)
{
    char note[64];
    raft_text_format(note, sizeof note, "%d %d %.9s", (int)evidence->index, (int)evidence->term,
                     evidence->line);
    const char *command = strstr(evidence->line, " (entry ");
    (void)from, (void)hash;
    raft_text_append(host.told, sizeof host.told, "entry:%.5s%.20s ", note,
                     command != nullptr ? command : "");
}

static void note_log(struct raft_adapter *from, struct raft_span line)
{
    (void)from;
    raft_text_append(host.told, sizeof host.told, "log:%zu ", line.bytes);
}

static void note_applied(struct raft_adapter *from, const struct raft_program_message *message)
{
    (void)from;
    raft_text_append(host.told, sizeof host.told, "%s ", message->type);
}

static void count_unread(struct raft_adapter *from)
{
    (void)from;
    host.unread++;
}

static void count_situation(struct raft_adapter *from, enum raft_situation situation)
{
    (void)from;
    host.situations[situation]++;
}

static inline void expect_told(const char *wanted)
{
    assert_string_equal(host.told, wanted);
    host.told[0] = 0;
}

static void note_broken(void *from, const struct raft_program_verdict *verdict, const char *text)
{
    struct raft_note_verdict note = raft_adapter_describe(from, verdict, 1, text, nullptr);
    const struct raft_json *messages = note.messages;
    assert_string_equal(note.text, text);
    assert_string_equal(note.rule, raft_adapter_rule(verdict->rule)->rule);
    assert_string_not_equal(note.causes, "");
    assert_int_equal(note.time_ms, adapter.now / 1000);
    host.verdict = *verdict;
    host.proofs[0] = 0;
    for (size_t i = 0; i < raft_json_count(messages); i++) {
        raft_text_append(host.proofs, sizeof host.proofs, "%s\n", raft_json_string_at(messages, i));
    }
    raft_text_append(host.verdicts, sizeof host.verdicts, "%s\n", text);
    raft_note_verdict_finish(&note);
}

/* from and to are names, such as "n1" and "c1". */
__attribute__((format(printf, 3, 4))) static inline void pass(const char *from, const char *to,
                                                              const char *format, ...)
{
    char body[900];
    char text[1000];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(body, sizeof body, format, arguments);
    va_end(arguments);
    raft_text_format(text, sizeof text, "{'src':'%s','dest':'%s','body':{%s}}", from, to, body);
    replace_all(text, '\'', '"');
    const struct raft_packet packet = {.kind = RAFT_PACKET_LINE, .line.text = {text, strlen(text)}};
    if (strcmp(from, "n1") == 0) {
        assert_false(raft_adapter_take(&adapter, packet.line.text));
    } else {
        raft_adapter_receive(&adapter, &packet, nullptr);
    }
}

static inline void restart(void)
{
    raft_adapter_stop(&adapter);
    host.written[0] = 0;
    assert_int_equal(raft_adapter_start(&adapter, &adapter.promised, 1000), RAFT_OK);
}

static inline void begin(void)
{
    static const struct raft_adapter_host functions = {.write = write_line,
                                                       .notice = count_notice,
                                                       .lesson = note_lesson,
                                                       .entry = note_entry,
                                                       .log = note_log,
                                                       .applied = note_applied,
                                                       .unread = count_unread,
                                                       .leads = note_leader,
                                                       .count = count_situation,
                                                       .broken = note_broken};
    static const struct raft_node_kind kind = {.receive = raft_adapter_receive,
                                               .status = raft_adapter_status};
    struct raft_node_options options = {.core = {.id = 1, .election_timeout = 1000000}};
    struct raft_node_ports ports = {.comms = raft_comms_memory_create(1, keep_packet, nullptr)};
    raft_config_voters(&options.config, 3);
    memset(&host, 0, sizeof host);
    memset(&names, 0, sizeof names);
    adapter =
        (struct raft_adapter){.base.kind = &kind, .host = &functions, .id = 1, .names = &names};
    (void)raft_adapter_open(&adapter, &options, &ports);
    assert_int_equal(raft_adapter_start(&adapter, &adapter.promised, 0), RAFT_OK);
}

static inline void end(void)
{
    raft_adapter_stop(&adapter);
    raft_adapter_finish(&adapter);
    raft_comms_destroy(&adapter.comms);
}

#endif
