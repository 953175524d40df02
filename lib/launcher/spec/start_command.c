/* SPDX-License-Identifier: MIT
 *
 * Encodes the command of a log entry in a cluster file: the words of the command line (put KEY
 * VALUE), or the {endpoint, method, body} of a config.json.
 */
#include <string.h>

#include "app/apps.h"
#include "base/words.h"
#include "spec/spec_reading.h"

static_assert((int)RAFT_SPEC_COMMAND_BYTES_MAX >= (int)RAFT_KV_COMMAND_BYTES_MAX &&
                  (int)RAFT_SPEC_COMMAND_BYTES_MAX >= (int)RAFT_QUEUE_COMMAND_BYTES_MAX &&
                  (int)RAFT_SPEC_COMMAND_BYTES_MAX >= (int)RAFT_BANK_COMMAND_BYTES_MAX,
              "a command of any app fits");

/* A command as a verb, a word, and the rest of the line. */
struct words {
    struct raft_span verb;
    struct raft_span first; /* its data is nullptr if the command has no such word */
    struct raft_span rest;  /* likewise */
};

static bool is_word(struct raft_span span, const char *word)
{
    return span.bytes == strlen(word) && memcmp(span.data, word, span.bytes) == 0;
}

/* The encode functions return the size of the command; 0 if the words are no valid command. */
static size_t encode_kv(const struct words *words, uint8_t *command)
{
    struct raft_kv_command kv = {.key = words->first};
    if (is_word(words->verb, "put") && words->rest.data != nullptr) {
        kv.op = RAFT_KV_PUT;
        kv.value = words->rest;
    } else if (is_word(words->verb, "del") && words->rest.data == nullptr) {
        kv.op = RAFT_KV_DEL;
    } else {
        return 0;
    }

    return raft_kv_encode(&kv, command, RAFT_SPEC_COMMAND_BYTES_MAX);
}

static size_t encode_bank(const struct words *words, uint8_t *command)
{
    struct raft_bank_command bank = {.op = RAFT_BANK_CREDIT};
    uint64_t amount = 0;
    if (is_word(words->verb, "debit")) {
        bank.op = RAFT_BANK_DEBIT;
    } else if (!is_word(words->verb, "credit")) {
        return 0;
    }

    if (words->first.data == nullptr || words->rest.data != nullptr ||
        !raft_fields_digits(words->first.data, INT64_MAX, &amount) || amount == 0) {
        return 0;
    }

    bank.amount = (int64_t)amount;
    return raft_bank_encode(&bank, command, RAFT_SPEC_COMMAND_BYTES_MAX);
}

static size_t encode_queue(const struct words *words, uint8_t *command)
{
    struct raft_queue_command queue = {.topic = words->first, .message = words->rest};
    if (is_word(words->verb, "create") && words->rest.data == nullptr) {
        queue.op = RAFT_QUEUE_CREATE;
    } else if (is_word(words->verb, "put") && words->rest.data != nullptr) {
        queue.op = RAFT_QUEUE_PUT;
    } else if (is_word(words->verb, "get") && words->rest.data == nullptr) {
        queue.op = RAFT_QUEUE_GET;
    } else {
        return 0;
    }

    return raft_queue_encode(&queue, command, RAFT_SPEC_COMMAND_BYTES_MAX);
}

static const struct {
    const char *app;
    const char *wanted;
    size_t (*encode)(const struct words *words, uint8_t *command);
} syntaxes[] = {
    {"kv", "\"put KEY VALUE\" or \"del KEY\"", encode_kv},
    {"bank", "\"credit N\" or \"debit N\", N from 1 to 9223372036854775807", encode_bank},
    {"queue", "\"create TOPIC\", \"put TOPIC MESSAGE\" or \"get TOPIC\"", encode_queue},
};

/* Returns the index in `syntaxes` for the file's app; 0 (kv) if the file has no app. */
static size_t find_syntax(struct raft_fields *fields)
{
    const char *app = raft_spec_reading_of(fields)->file->spec.app;
    size_t found = 0;
    for (size_t i = 0; i < sizeof syntaxes / sizeof syntaxes[0]; i++) {
        if (strcmp(syntaxes[i].app, app) == 0) {
            found = i;
        }
    }
    return found;
}

static struct raft_span word_at(const struct raft_words *split, size_t i)
{
    const char *word = i < split->count ? split->words[i] : nullptr;
    return (struct raft_span){word, word != nullptr ? strlen(word) : 0};
}

/* Encodes a text such as "put KEY VALUE". Returns its size, or 0 after an error in `fields`. */
static size_t encode_words(struct raft_fields *fields, const struct raft_tree *value,
                           uint8_t *command)
{
    static const struct raft_words_rules rules = {.words_max = 3}; /* put KEY A LONG VALUE */
    size_t syntax = find_syntax(fields);
    struct raft_words split = {.count = 0};
    char why[200];
    size_t bytes = 0;
    if (value->kind == RAFT_TREE_TEXT &&
        !raft_words_split(value->text, &rules, &split, why, sizeof why)) {
        raft_fields_complain(fields, value, "%s", why);
    } else if (split.count > 1) {
        struct words words = {word_at(&split, 0), word_at(&split, 1), word_at(&split, 2)};
        if (split.count == 2 && value->text[value->bytes - 1] == ' ' &&
            is_word(words.verb, "put")) {
            words.rest.data = ""; /* "put KEY " has an empty value */
        }
        bytes = syntaxes[syntax].encode(&words, command);
    }

    if (bytes == 0) {
        raft_fields_expect(fields, value, "a command for the %s app: %s", syntaxes[syntax].app,
                           syntaxes[syntax].wanted);
    }

    raft_words_finish(&split);
    return bytes;
}

/* Returns a field of the body. If it is missing or no text, also sets an error in `fields`. */
static const struct raft_tree *find_text(struct raft_fields *fields, const struct raft_tree *body,
                                         const char *key)
{
    const struct raft_tree *text = raft_tree_find(body, key);
    if (text == nullptr) {
        raft_fields_complain(fields, body, "%s is missing: expected a string", key);
    } else if (text->kind != RAFT_TREE_TEXT) {
        raft_fields_expect(fields, text, "a text");
    }
    return text;
}

static bool has_value(const struct raft_tree *map, const char *key, const char *word)
{
    const struct raft_tree *value = raft_tree_find(map, key);
    return value != nullptr && value->kind == RAFT_TREE_TEXT && strcmp(value->text, word) == 0;
}

/* {"endpoint": "topic" or "message", "method": "PUT" or "GET", "body": {"topic", "message"}} */
static size_t encode_http_request(struct raft_fields *fields, const struct raft_tree *value,
                                  uint8_t *command)
{
    struct raft_queue_command queue = {.op = RAFT_QUEUE_CREATE};
    bool is_message = has_value(value, "endpoint", "message");
    const struct raft_tree *body = raft_tree_find(value, "body");
    if (is_message) {
        queue.op = has_value(value, "method", "GET") ? RAFT_QUEUE_GET : RAFT_QUEUE_PUT;
    }

    bool is_valid_endpoint = is_message || has_value(value, "endpoint", "topic");
    bool is_valid_method = queue.op == RAFT_QUEUE_GET || has_value(value, "method", "PUT");
    if (!is_valid_endpoint || !is_valid_method || body == nullptr) {
        raft_fields_complain(fields, value,
                             "expected a PUT of a topic, a PUT of a message or a GET of a message, "
                             "with its endpoint, method and body");
        return 0;
    }

    const struct raft_tree *topic = find_text(fields, body, "topic");
    const struct raft_tree *message =
        queue.op == RAFT_QUEUE_PUT ? find_text(fields, body, "message") : nullptr;
    if (fields->failed) {
        return 0;
    }

    queue.topic = (struct raft_span){topic->text, topic->bytes};
    queue.message = message != nullptr ? (struct raft_span){message->text, message->bytes}
                                       : (struct raft_span){nullptr, 0};

    size_t bytes = raft_queue_encode(&queue, command, RAFT_SPEC_COMMAND_BYTES_MAX);
    if (bytes == 0) {
        raft_fields_complain(fields, value,
                             "a topic must be 1..%d bytes long, and a message at most %d",
                             RAFT_QUEUE_TOPIC_BYTES_MAX, RAFT_QUEUE_MESSAGE_BYTES_MAX);
    }
    return bytes;
}

size_t raft_spec_take_command(struct raft_fields *fields, const struct raft_tree *value,
                              uint8_t *command)
{
    const struct raft_spec_file *file = raft_spec_reading_of(fields)->file;
    if (value->kind == RAFT_TREE_MAP && strcmp(file->spec.app, "queue") == 0) {
        return encode_http_request(fields, value, command);
    }
    return encode_words(fields, value, command);
}
