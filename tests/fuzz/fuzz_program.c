/* SPDX-License-Identifier: MIT
 *
 * Feeds the lines of a user's own program to the parser, and the messages to the facts about n1.
 * A line that is refused must have a reason. The first byte of a line says who reads it: with a '>'
 * n1 has sent the message, with a '!' the program was restarted. After a '=' comes
 * program_fields.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "raft/config.h"
#include "rules/facts.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static void ignore_broken(void *context, const struct raft_program_verdict *verdict,
                          const char *text)
{
    (void)context;
    ASSERT(verdict->rule < RAFT_PROGRAM_RULE_COUNT && text[0] != '\0');
}

static void read_line(struct raft_facts *facts, struct raft_program_names *names, const char *line,
                      size_t bytes, bool is_sent)
{
    struct raft_program_lesson lesson;
    struct raft_program_message message;
    char why[256];
    enum raft_error error = raft_program_read(line, bytes, names, &message, why, sizeof why);
    ASSERT(error == RAFT_OK || (why[0] != '\0' && message.json == nullptr));
    raft_facts_study(facts, names, &message, &lesson);
    ASSERT(lesson.unread == 0 || lesson.text[0] != '\0');
    if (is_sent) {
        raft_facts_sent(facts, &message, 1000000);
    } else {
        raft_facts_received(facts, &message, 1000000);
    }
    raft_program_message_finish(&message);
}

static void check(const struct raft_facts *facts)
{
    struct raft_node_status status;
    struct raft_entry entries[8];
    raft_facts_status(facts, &status);
    uint32_t count = raft_facts_entries(facts, status.first, status.core.last, entries, 8);
    for (uint32_t i = 0; i < count; i++) {
        ASSERT(entries[i].index == status.first + i);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    const struct raft_program_promise promised = {.term = 2, .vote = 2, .last = 1};
    struct raft_facts_options options = {
        .self = 1, .election_timeout = 1000, .broken = ignore_broken};
    raft_config_voters(&options.config, 3);
    struct raft_facts *facts = raft_facts_create(&options);
    struct raft_program_names names = {0};
    const char *text = (const char *)data;
    while (bytes > 0) {
        const char *end = memchr(text, '\n', bytes);
        size_t length = end == nullptr ? bytes : (size_t)(end - text) + 1;
        if (text[0] == '!') {
            raft_facts_restart(facts, &promised, 0);
        } else if (text[0] == '=') {
            char fields[512];
            char why[256];
            (void)snprintf(fields, sizeof fields, "%.*s", (int)length - 1, text + 1);
            ASSERT(raft_program_names_add(&names, fields, why, sizeof why) || why[0] != '\0');
        } else {
            bool is_sent = text[0] == '>';
            read_line(facts, &names, text + is_sent, length - is_sent, is_sent);
        }
        check(facts);
        text += length;
        bytes -= length;
    }
    raft_facts_destroy(&facts);
    return 0;
}
