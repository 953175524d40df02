/* SPDX-License-Identifier: MIT
 *
 * Checks that a line of a program is a message, and reads its sender, receiver, type and ids.
 * meaning.c reads the fields of Raft. Also adds an id to a line, and marks unread fields.
 */
#include "dialect/message.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "raft/known.h"

enum { SHOWN_BYTES = 80 }; /* of a wrong line */

static const char example[] =
    "{\"src\": \"n1\", \"dest\": \"n2\", \"body\": {\"type\": \"request_vote\", ..}}";

/* Says why a line is no message; most are debug output. json_error is nullptr if it is valid JSON.
 */
static enum raft_error refuse_line(char *why, size_t why_bytes, struct raft_span line,
                                   const char *json_error)
{
    const char *text = line.data;
    char shown[SHOWN_BYTES];
    raft_text_escape(line, shown, sizeof shown);

    if (json_error == nullptr) {
        return raft_text_fail(why, why_bytes, RAFT_MALFORMED,
                              "stdout has a line that is no message: \"%s\"; print debug output to "
                              "stderr, and messages as %s",
                              shown, example);
    }

    /* Python's print() writes a dict as {'src': 'n1', ..}. */
    if (line.bytes > 1 && text[0] == '{' && text[1] == '\'') {
        return raft_text_fail(
            why, why_bytes, RAFT_MALFORMED,
            "stdout has a line that is no JSON: %s; JSON has double quotes: print the "
            "message with json.dumps()",
            shown);
    }

    if (text[0] == '{') {
        return raft_text_fail(why, why_bytes, RAFT_MALFORMED,
                              "stdout has a line that is no JSON (%s): %s; a message is one line",
                              json_error, shown);
    }

    return raft_text_fail(why, why_bytes, RAFT_MALFORMED,
                          "stdout has a line that is no JSON: \"%s\"; print debug output to stderr",
                          shown);
}

static enum raft_error parse_line(struct raft_span line, struct raft_json **json, char *why,
                                  size_t why_bytes)
{
    char json_error[128];
    if (line.bytes > RAFT_PROGRAM_LINE_MAX) {
        return raft_text_fail(
            why, why_bytes, RAFT_TOO_LARGE,
            "stdout has a line of more than %d bytes, the limit of a message: send fewer "
            "entries at once",
            RAFT_PROGRAM_LINE_MAX);
    }

    bool is_json =
        raft_json_parse(line.data, line.bytes, json, json_error, sizeof json_error) == RAFT_OK;
    if (is_json && raft_json_kind(*json) == RAFT_JSON_OBJECT) {
        return RAFT_OK;
    }

    return refuse_line(why, why_bytes, line, is_json ? nullptr : json_error);
}

/* Returns the number of a node, "n3"; 0 for all other names. */
static raft_id read_node_id(const char *name)
{
    return name[0] == 'n' && name[1] != '0' ? raft_text_node(name) : 0;
}

int64_t raft_program_read_number(const struct raft_json *body, const char *key)
{
    int64_t number = raft_json_integer(body, key, -1);

    if (raft_json_kind(raft_json_get(body, key)) == RAFT_JSON_NUMBER) { /* Accepts 3.0 for 3. */
        char *text = raft_json_text(raft_json_get(body, key));
        char *end;
        number = strtoll(text, &end, 10);
        if (strcmp(end, ".0") != 0) {
            number = -1;
        }
        free(text);
    }

    return number < 0 ? -1 : number;
}

/* Reads the parts that every message has: src, dest, type and the ids. */
static enum raft_error read_envelope(struct raft_program_message *message, char *why,
                                     size_t why_bytes)
{
    const struct raft_json *body = raft_json_get(message->json, "body");
    const struct {
        const struct raft_json *object;
        const char *key;
        char *copy;
        size_t bytes;
    } parts[] = {{message->json, "src", message->src, sizeof message->src},
                 {message->json, "dest", message->dest, sizeof message->dest},
                 {body, "type", message->type, sizeof message->type}};

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        bool is_type = parts[i].copy == message->type;
        const char *place = is_type ? "the body of a message" : "a message";
        const char *key = parts[i].key;
        const char *text = raft_json_string(parts[i].object, key, nullptr);

        if (is_type && raft_json_kind(body) != RAFT_JSON_OBJECT) {
            return raft_text_fail(why, why_bytes, RAFT_MALFORMED,
                                  "a message has no body; it looks like %s", example);
        }

        if (text == nullptr && raft_json_get(parts[i].object, key) != nullptr) {
            return raft_text_fail(why, why_bytes, RAFT_MALFORMED,
                                  "%s has a %s that is no string; it looks like %s", place, key,
                                  example);
        }

        if (text == nullptr || text[0] == '\0') {
            return raft_text_fail(why, why_bytes, RAFT_MALFORMED, "%s has no %s; it looks like %s",
                                  place, key, example);
        }

        if (strlen(text) >= parts[i].bytes) {
            return raft_text_fail(why, why_bytes, RAFT_TOO_LARGE,
                                  "%s has a %s of %zu bytes; at most %zu are read", place, key,
                                  strlen(text), parts[i].bytes - 1);
        }

        memcpy(parts[i].copy, text, strlen(text) + 1);
    }

    message->from = read_node_id(message->src);
    message->to = read_node_id(message->dest);
    message->id = raft_program_read_number(body, "msg_id");
    message->reply_to = raft_program_read_number(body, "in_reply_to");
    return RAFT_OK;
}

enum raft_error raft_program_read(const char *line, size_t bytes,
                                  const struct raft_program_names *names,
                                  struct raft_program_message *message, char *why, size_t why_bytes)
{
    *message = (struct raft_program_message){.id = -1, .reply_to = -1};
    why[0] = '\0';

    /* strchr() also finds the NUL that ends its string, so that byte needs its own test. */
    while (bytes > 0 && strchr(" \t\r\n", line[bytes - 1]) != nullptr && line[bytes - 1] != '\0') {
        bytes--;
    }
    while (bytes > 0 && (line[0] == ' ' || line[0] == '\t')) {
        line++;
        bytes--;
    }

    if (bytes == 0) {
        return RAFT_OK;
    }

    enum raft_error error =
        parse_line((struct raft_span){line, bytes}, &message->json, why, why_bytes);
    if (error == RAFT_OK) {
        error = read_envelope(message, why, why_bytes);
    }
    if (error != RAFT_OK) {
        raft_program_message_finish(message);
        return error;
    }

    raft_program_find_meaning(message, names, RAFT_PROGRAM_FIELD_COUNT); /* = any type */
    return RAFT_OK;
}

char *raft_program_add_id(struct raft_span line, uint64_t id)
{
    struct raft_json *json = nullptr;
    char head[32] = "{";
    char why[128];
    const char *first = memchr(line.data, '{', line.bytes);
    ASSERT(first != nullptr);

    size_t bytes = line.bytes - (size_t)(first + 1 - (const char *)line.data);
    bool has_id = memmem(first, bytes, "\"id\"", 4) != nullptr && /* This test saves most parses. */
                  raft_json_parse(line.data, line.bytes, &json, why, sizeof why) == RAFT_OK &&
                  raft_json_get(json, "id") != nullptr;
    if (!has_id) {
        raft_text_append(head, sizeof head, "\"id\":%llu,", (unsigned long long)id);
    }
    raft_json_free(&json);

    char *text = raft_malloc(sizeof head + bytes);
    (void)snprintf(text, sizeof head + bytes, "%s%.*s", head, (int)bytes, first + 1);
    return text;
}

/* A struct raft_message has no flags for missing fields. So MARK() puts RAFT_UNREAD into a term or
 * the commit index if a key in the mask is missing; raft/known.h lists these places. A term of -1
 * counts as missing too, except at index 0, where it means an empty log. */
struct raft_message raft_program_shown(const struct raft_program_message *message)
{
#define MARK(place, mask) ((place) = (missing & (mask)) != 0 ? RAFT_UNREAD : (place))
#define BIT               RAFT_PROGRAM_BIT
    struct raft_message shown = message->meaning;
    uint32_t missing = message->missing;

    if (shown.type == RAFT_MESSAGE_VOTE) {
        if (shown.vote.last_index != 0) {
            missing |= message->negative;
        }
        MARK(shown.vote.last_term, BIT(LAST_LOG_INDEX) | BIT(LAST_LOG_TERM));
    } else if (shown.type == RAFT_MESSAGE_APPEND) {
        if (shown.append.prev_index != 0) {
            missing |= message->negative;
        }
        MARK(shown.append.prev_term, BIT(PREV_LOG_INDEX) | BIT(PREV_LOG_TERM));
        MARK(shown.append.commit, BIT(LEADER_COMMIT));
    } else if (shown.type == RAFT_MESSAGE_SNAPSHOT) {
        MARK(shown.snapshot.term, BIT(LAST_INCLUDED_INDEX) | BIT(LAST_INCLUDED_TERM));
    } else { /* Both kinds of reply use these two fields as markers. */
        shown.append_reply.hint_index = RAFT_UNREAD;
        MARK(shown.append_reply.hint_term, BIT(VOTE_GRANTED) | BIT(SUCCESS));
    }

    return shown;
}

struct raft_message raft_program_summary(const struct raft_program_message *message)
{
    struct raft_message summary = raft_program_shown(message);
    if (summary.type == RAFT_MESSAGE_APPEND) {
        summary.append.entries = nullptr;
    }
    return summary;
}

void raft_program_message_finish(struct raft_program_message *message)
{
    raft_json_free(&message->json);
    free(message->entries);
    free(message->payloads);
    *message = (struct raft_program_message){.id = -1, .reply_to = -1};
}
