/* SPDX-License-Identifier: MIT
 *
 * Translates the JSON of a user's program into a struct raft_message. A "field" is a value that
 * Raft needs, such as prev_log_index; a "key" is the program's name for it. types.c finds the type
 * and keys.c the key of each field. This file reads the values: single fields, then entries, then
 * whole messages. A field that cannot be read is marked in message->missing, and also in `unnamed`
 * if no usable key was found.
 *
 * `names` has the user's setting program_fields, and what earlier messages have taught. Its list
 * from_zero names each index that was -1 for an empty log. If prev_log_index is in it, the
 * program's log counts from 0. If it has "unknown", no index can be read.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"
#include "dialect/keys.h"

#define BIT          RAFT_PROGRAM_BIT
#define TYPE_UNKNOWN RAFT_PROGRAM_FIELD_COUNT

enum { NO_NUMBER = -2 }; /* -1 is a valid index or term in some programs. */

struct reader {
    struct raft_program_message *message;
    const struct raft_program_names *names;
    struct raft_program_keys keys;
};

/* -- fields -------------------------------------------------------------------------------------*/

/* Returns the key of a field. Without one, marks the field as missing and unnamed. */
static const struct raft_program_key *find_key(struct reader *reader, enum raft_program_field field)
{
    const struct raft_program_key *key = raft_program_keys_find(&reader->keys, field);
    if (key == nullptr) {
        reader->message->missing |= 1U << field;
        reader->message->unnamed |= 1U << field;
    }

    return key;
}

/* Reads a number of at least -1. Returns NO_NUMBER if it is missing or out of range. */
static int64_t read_number(struct reader *reader, enum raft_program_field field)
{
    const struct raft_program_key *key = find_key(reader, field);
    int64_t number =
        key == nullptr ? NO_NUMBER : raft_json_integer(key->object, key->name, NO_NUMBER);
    if (number < -1 || (uint64_t)number + 1 >= RAFT_INDEX_MAX) {
        reader->message->missing |= 1U << field;
        return NO_NUMBER;
    }

    return number;
}

/* A term that is missing or -1 reads as 0. A -1 is noted in message->negative. */
static raft_term read_term(struct reader *reader, enum raft_program_field field)
{
    int64_t number = read_number(reader, field);
    if (number == -1) {
        reader->message->negative |= 1U << field;
    }

    return number < 0 ? 0 : (raft_term)number;
}

/* Reads an index, and adds 1 if the program's log counts from 0. Such a program may send lengths in
 * two fields, and these need no shift:
 * - leader_commit is shifted only if it has been -1 too.
 * - last_log_index counts as missing if only one of it and prev_log_index has been -1.
 * A first -1 is noted in message->from_zero, from which facts_study.c learns. */
static raft_index read_index(struct reader *reader, enum raft_program_field field)
{
    static const uint32_t may_show_base =
        BIT(PREV_LOG_INDEX) | BIT(LAST_LOG_INDEX) | BIT(LEADER_COMMIT);
    struct raft_program_message *message = reader->message;
    int64_t number = read_number(reader, field);

    bool is_shifted = raft_program_from_zero(reader->names, "prev_log_index");
    bool was_minus_one = raft_program_from_zero(reader->names, raft_program_field_name(field));
    if (number == -1 && !was_minus_one) {
        message->from_zero |= may_show_base & 1U << field;
    }

    bool may_be_length =
        field == RAFT_PROGRAM_LAST_LOG_INDEX && number >= 0 && is_shifted != was_minus_one;
    if (may_be_length || raft_program_from_zero(reader->names, "unknown")) {
        message->missing |= 1U << field;
        return 0;
    }

    /* leader_commit may be a length; see above. */
    is_shifted &= was_minus_one || field != RAFT_PROGRAM_LEADER_COMMIT;

    if (number < 0) {
        return 0;
    }
    return (raft_index)number + (is_shifted ? 1 : 0);
}

/* Writes the value of a key as program_fields names it: a string has no quotes. */
static void format_value(const struct raft_program_key *key, char *text, size_t bytes)
{
    char *json = raft_json_text(raft_json_get(key->object, key->name));
    (void)snprintf(text, bytes, "%s", raft_json_string(key->object, key->name, json));
    free(json);
}

/* Reads the name of an enum's value, such as SUCCESS or FAILURE_PREVLOG. The key must say what the
 * word is about: "status": "ok" may only confirm that the request has arrived. */
static bool read_result_word(const struct raft_program_key *key, char *value, bool *is_yes)
{
    if (key->kind != RAFT_JSON_STRING || !raft_program_matches("*succe* *grant*", key->simple)) {
        return false;
    }

    for (char *at = value; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }

    *is_yes = raft_program_matches("true yes ok success succeeded granted accepted", value);
    return *is_yes || raft_program_matches("false no fail* reject* refused denied", value);
}

bool raft_program_read_result(const struct raft_program_key *key, const char *given, bool *is_yes)
{
    char name[RAFT_PROGRAM_TYPE_BYTES];
    char yes[RAFT_PROGRAM_LIST_BYTES];
    char value[RAFT_PROGRAM_LIST_BYTES];
    bool has_values = false;

    if (key->kind == RAFT_JSON_BOOL && given[0] == '\0') { /* the usual case, without a text */
        *is_yes = raft_json_bool(key->object, key->name, false);
        return true;
    }

    *is_yes = false;
    format_value(key, value, sizeof value);
    while (raft_program_names_next(&given, name, yes)) {
        if (yes[0] != '\0' && (strcmp(name, key->simple) == 0 || strcmp(name, key->path) == 0)) {
            has_values = true;
            *is_yes |= strcmp(value, yes) == 0;
        }
    }

    if (has_values) {
        return true;
    }

    *is_yes = raft_program_matches("true 1", value);
    return raft_program_matches("true false 0 1", value) || read_result_word(key, value, is_yes);
}

/* A value that is neither yes nor no makes the field missing. */
static bool read_result(struct reader *reader, enum raft_program_field field)
{
    const struct raft_program_key *key = find_key(reader, field);
    bool is_yes = false;
    if (key != nullptr && !raft_program_read_result(key, reader->names->list[field], &is_yes)) {
        reader->keys.list[key - reader->keys.list].is_read = false; /* `key` itself is const. */
        reader->message->missing |= 1U << field;
        reader->message->unnamed |= 1U << field;
    }

    return is_yes;
}

/* Lists in message->others the unread keys that may be fields of Raft. Adds their values if the
 * result of a reply was not found. */
static void list_unread_keys(struct reader *reader)
{
    struct raft_program_message *message = reader->message;
    bool lacks_result = (message->unnamed & (BIT(SUCCESS) | BIT(VOTE_GRANTED))) != 0;
    for (uint32_t i = 0; i < reader->keys.count; i++) {
        const struct raft_program_key *key = &reader->keys.list[i];
        char value[RAFT_PROGRAM_NAME_BYTES] = "";
        if (key->is_read ||
            raft_program_matches("type inreplyto *id leader candidate gotypes", key->simple)) {
            continue;
        }

        if (lacks_result) {
            format_value(key, value, sizeof value);
        }

        raft_text_join(message->others, sizeof message->others, ", ", "%s%s%s", key->name,
                       lacks_result ? ":" : "", value);
    }
}

/* -- entries ------------------------------------------------------------------------------------*/

/* The commands of all entries of a message, one after the other. */
struct payloads {
    char *text;
    size_t bytes;
    size_t room;
    bool has_command; /* also in an entry of term 0 */
    bool is_partial;  /* a value was left out that may belong to a command */
};

/* Returns the command of an entry as JSON: an object called "command", "cmd" or "op"; else the only
 * value beside term and index; else the whole entry. nullptr if it has only term and index. */
static char *make_payload(const struct raft_json *entry, const struct raft_program_keys *keys)
{
    const char *command = nullptr;
    uint32_t parts = 0;
    for (uint32_t i = 0; i < keys->count; i++) {
        const struct raft_program_key *key = &keys->list[i];
        if (key->kind == RAFT_JSON_OBJECT && raft_program_matches("command cmd op", key->simple)) {
            return raft_json_text_sorted(raft_json_get(entry, key->name));
        }

        if (!key->is_read && strcmp(key->simple, "index") != 0) {
            command = key->name;
            parts++;
        }
    }

    if (parts == 0) {
        return nullptr;
    }

    return raft_json_text_sorted(parts > 1 ? entry : raft_json_get(entry, command));
}

/* Appends the command `text` to the payloads and frees it. An entry of term 0 or with an empty
 * command becomes a NOOP. entry->data is set later, because the buffer may still move. */
static void add_payload(struct payloads *payloads, struct raft_entry *entry, char *text)
{
    size_t bytes =
        text == nullptr || raft_program_matches("null \"\" {} \\[]", text) ? 0 : strlen(text);
    payloads->has_command |= bytes > 0;
    if (entry->term == 0) {
        bytes = 0;
    }

    payloads->text = raft_array_reserve(payloads->text, &payloads->room, payloads->bytes + bytes,
                                        sizeof *payloads->text);
    if (bytes > 0) {
        memcpy(payloads->text + payloads->bytes, text, bytes);
    }

    entry->type = bytes == 0 ? RAFT_ENTRY_NOOP : RAFT_ENTRY_COMMAND;
    entry->bytes = (uint32_t)bytes;
    payloads->bytes += bytes;
    free(text);
}

/* Reads an entry that is an array, such as [term, command]. term_place is the position of the term;
 * if it is not known (SIZE_MAX), returns false. The command is the first object or array, else the
 * first string or null, else the first number. The rest may differ from node to node, and is left
 * out. An earlier number that equals the term is taken for the term, so that the command stays the
 * same when term_place is learnt. */
static bool read_array_entry(const struct raft_json *json, size_t term_place,
                             struct raft_entry *entry, struct payloads *payloads)
{
    static const int ranks[] = {[RAFT_JSON_OBJECT] = 3,
                                [RAFT_JSON_ARRAY] = 3,
                                [RAFT_JSON_STRING] = 2,
                                [RAFT_JSON_NULL] = 2,
                                [RAFT_JSON_INTEGER] = 1};
    const struct raft_json *command = nullptr;
    uint32_t values = 0; /* beside term, index, flags and null */
    entry->term = (raft_term)raft_json_integer_at(json, term_place, 0);
    for (size_t i = 0; i < raft_json_count(json) && term_place != SIZE_MAX; i++) {
        bool is_term = i < term_place && raft_json_integer_at(json, i, -1) == (int64_t)entry->term;
        if (is_term) {
            term_place = i;
        }

        const struct raft_json *part = raft_json_at(json, i);
        bool is_better =
            command == nullptr || ranks[raft_json_kind(part)] > ranks[raft_json_kind(command)];
        if (i != term_place && is_better) {
            command = part;
        }

        bool is_index = raft_json_integer_at(json, i, -1) == (int64_t)entry->index;
        if (i != term_place && !is_index && raft_json_kind(part) != RAFT_JSON_BOOL &&
            raft_json_kind(part) != RAFT_JSON_NULL) {
            values++;
        }
    }

    bool has_value = raft_json_kind(command) != RAFT_JSON_NULL;
    payloads->is_partial |= values > (has_value ? 1 : 0);
    add_payload(payloads, entry, command != nullptr ? raft_json_text_sorted(command) : nullptr);
    return term_place != SIZE_MAX;
}

/* Reads an entry that is an object. First deletes the `local_keys` from the JSON, because they may
 * differ from node to node. Returns false if the entry has no term, or if its own index does not
 * fit its position in the list. */
static bool read_object_entry(const struct reader *outer, struct raft_json *json,
                              struct raft_entry *entry, struct payloads *payloads)
{
    static const char local_keys[] =
        "*commit* *appl* *ack *acks *acked* *repl[iy]* *confirm* *vote* *count status *time* "
        "*result* *respon* *answer* *done *sent *executed *persist*";
    int64_t index = raft_json_integer(json, "index", raft_json_integer(json, "Index", 0));
    int64_t shift = raft_program_from_zero(outer->names, "prev_log_index") ? 1 : 0;

    struct reader reader;
    reader.message = outer->message;
    raft_program_keys_list(&reader.keys, json, outer->names, 0);
    for (uint32_t i = 0; i < reader.keys.count; i++) {
        if (raft_program_matches(local_keys, reader.keys.list[i].simple)) {
            struct raft_json *note = raft_json_take(json, reader.keys.list[i].name);
            raft_json_free(&note);
        }
    }

    /* The list points into the JSON, which has changed. */
    raft_program_keys_list(&reader.keys, json, outer->names, 0);

    int64_t term = read_number(&reader, RAFT_PROGRAM_ENTRY_TERM);
    if (term == NO_NUMBER) {
        list_unread_keys(&reader);
        return false;
    }

    entry->term = term < 0 ? 0 : (raft_term)term;
    add_payload(payloads, entry, make_payload(json, &reader.keys));
    return term >= 0 && (index <= 0 || index == (int64_t)entry->index - shift);
}

/* Drops the previous entry of an append, so that it gives no facts about the log. */
static void forget_prev(struct raft_program_message *message)
{
    message->meaning.append.prev_index = 0;
    message->meaning.append.prev_term = 0;
    message->missing |= BIT(PREV_LOG_INDEX);
}

/* Reads all entries of an append, or none: one bad entry makes the whole list missing. */
static void read_entries(struct reader *reader, const struct raft_json *list)
{
    struct raft_program_message *message = reader->message;
    struct raft_append *append = &message->meaning.append;
    struct payloads payloads = {.bytes = 0};
    uint32_t count = (uint32_t)raft_json_count(list);
    if (count == 0) {
        return;
    }

    size_t place = raft_program_find_term_place(list, reader->names, message);
    message->entries = raft_calloc(count, sizeof *message->entries);
    for (uint32_t i = 0; i < count; i++) {
        struct raft_entry *entry = &message->entries[i];
        struct raft_json *json = raft_json_at(list, i);
        entry->index = append->prev_index + i + 1;
        bool is_read = raft_json_kind(json) == RAFT_JSON_OBJECT
                           ? read_object_entry(reader, json, entry, &payloads)
                           : read_array_entry(json, place, entry, &payloads);

        /* In a log of Raft the terms never fall. */
        if (!is_read || entry->term > RAFT_TERM_MAX || (i > 0 && entry->term < entry[-1].term)) {
            message->missing |= BIT(ENTRIES);
            forget_prev(message);
            free(payloads.text);
            return;
        }
    }

    message->payloads = payloads.text;
    message->has_partial_commands = payloads.is_partial;
    for (uint32_t i = 0, start = 0; i < count; i++) {
        struct raft_entry *entry = &message->entries[i];
        entry->data = entry->bytes == 0 ? nullptr : payloads.text + start;
        start += entry->bytes;
    }

    /* Some heartbeats carry one unused element in place of an empty list. */
    bool is_placeholder = count == 1 && message->entries[0].term == 0 &&
                          (append->prev_term > 0 || !payloads.has_command);

    message->has_entries = !is_placeholder;
    append->entries = is_placeholder ? nullptr : message->entries;
    append->count = is_placeholder ? 0 : count;
}

/* -- messages -----------------------------------------------------------------------------------*/

static void read_vote(struct reader *reader)
{
    struct raft_program_message *message = reader->message;
    struct raft_vote *vote = &message->meaning.vote;
    message->meaning.type = RAFT_MESSAGE_VOTE;
    vote->last_index = read_index(reader, RAFT_PROGRAM_LAST_LOG_INDEX);
    vote->last_term = read_term(reader, RAFT_PROGRAM_LAST_LOG_TERM);
    vote->pre = raft_program_keys_may_be_pre_vote(&reader->keys);
    raft_program_keys_hash_unread(&reader->keys, message);
}

static void read_append(struct reader *reader)
{
    struct raft_program_message *message = reader->message;
    struct raft_append *append = &message->meaning.append;
    char type[RAFT_PROGRAM_TYPE_BYTES];

    message->meaning.type = RAFT_MESSAGE_APPEND;
    append->prev_index = read_index(reader, RAFT_PROGRAM_PREV_LOG_INDEX);
    append->prev_term = read_term(reader, RAFT_PROGRAM_PREV_LOG_TERM);
    append->commit = read_index(reader, RAFT_PROGRAM_LEADER_COMMIT);

    const struct raft_program_key *key =
        raft_program_keys_find(&reader->keys, RAFT_PROGRAM_ENTRIES);
    raft_program_simplify(message->type, strlen(message->type), type);
    message->has_entries =
        key != nullptr && raft_json_count(raft_json_get(key->object, key->name)) > 0;
    message->may_have_snapshot = raft_program_keys_may_be_snapshot(&reader->keys);

    if (key == nullptr) { /* An empty list is often left out. But an unread key may have entries. */
        list_unread_keys(reader);
        bool is_heartbeat = raft_program_matches("heartbeat*", type);
        if (is_heartbeat || message->others[0] != '\0') {
            forget_prev(message); /* The receiver may skip the check of its log. */
            if (!is_heartbeat) {
                message->missing |= BIT(ENTRIES);
                message->unnamed |= BIT(ENTRIES);
            }
        }

        message->others[0] = '\0'; /* The list was needed only for the test above. */
    } else if (key->kind != RAFT_JSON_ARRAY && key->kind != RAFT_JSON_NULL) {
        message->missing |= BIT(ENTRIES);
        forget_prev(message);
    } else if ((message->missing & BIT(PREV_LOG_INDEX)) == 0) {
        read_entries(reader, raft_json_get(key->object, key->name));
    }

    /* prev_term can be 0 only near the start of the log, where many programs keep a few empty
     * entries. In a heartbeat of a log that counts from 0, it can be 0 only at index 0. */
    bool is_zero_based_heartbeat =
        append->count == 0 && raft_program_from_zero(reader->names, "prev_log_index");
    if (append->prev_term == 0 &&
        append->prev_index > (is_zero_based_heartbeat ? 0 : RAFT_PROGRAM_EMPTY_ENTRIES)) {
        message->missing |= BIT(PREV_LOG_TERM); /* The program has not filled it in. */
    }
}

static void read_reply(struct reader *reader, enum raft_program_field type)
{
    struct raft_program_message *message = reader->message;
    struct raft_message *meaning = &message->meaning;
    if (type == RAFT_PROGRAM_REQUEST_VOTE_REPLY) {
        meaning->type = RAFT_MESSAGE_VOTE_REPLY;
        meaning->vote_reply.granted = read_result(reader, RAFT_PROGRAM_VOTE_GRANTED);
        raft_program_keys_hash_unread(&reader->keys, message);
        return;
    }

    meaning->type = RAFT_MESSAGE_APPEND_REPLY;
    meaning->append_reply.ok = read_result(reader, RAFT_PROGRAM_SUCCESS);
    meaning->append_reply.index = read_index(reader, RAFT_PROGRAM_MATCH_INDEX);
    message->unnamed &= ~BIT(MATCH_INDEX); /* It is optional. */

    if (type == RAFT_PROGRAM_INSTALL_SNAPSHOT_REPLY) { /* In the paper it has only a term. */
        meaning->append_reply.ok |= (message->missing & BIT(SUCCESS)) != 0;
        message->missing &= ~BIT(SUCCESS);
        message->unnamed &= ~BIT(SUCCESS);
    } else if (meaning->append_reply.ok) {
        raft_program_keys_hash_unread(&reader->keys, message);
    }
}

static void forget_meaning(struct raft_program_message *message)
{
    free(message->entries);
    free(message->payloads);
    message->entries = nullptr;
    message->payloads = nullptr;

    message->meaning = (struct raft_message){.from = 0};
    message->missing = message->unnamed = message->from_zero = message->negative = 0;
    message->term_place = 0;
    message->has_partial_commands = false;
    message->others[0] = '\0';
}

/* Is it an append whose leader is not its sender, or the notice of a vote for a third node? */
static bool is_about_other_node(const struct raft_program_message *message,
                                enum raft_program_field type)
{
    const struct raft_json *body = raft_json_get(message->json, "body");
    const char *node = "";
    if (type == RAFT_PROGRAM_APPEND_ENTRIES) {
        node = raft_json_string(body, "leader_id", raft_json_string(body, "leaderId", ""));
    } else if (type == RAFT_PROGRAM_REQUEST_VOTE_REPLY && message->reply_to < 0) {
        node = raft_json_string(body, "candidate_id", raft_json_string(body, "candidateId", ""));
        if (strcmp(node, message->dest) == 0) {
            node = "";
        }
    }

    return raft_program_matches("n[1-9]*", node) && strcmp(node, message->src) != 0;
}

void raft_program_find_meaning(struct raft_program_message *message,
                               const struct raft_program_names *names, enum raft_program_field type)
{
    struct raft_message *meaning = &message->meaning;
    struct reader reader = {.message = message, .names = names};
    forget_meaning(message);

    /* Only a message between two nodes can be one of Raft. */
    if (message->from == 0 || message->to == 0) {
        return;
    }

    raft_program_list_body(message, names, &reader.keys);

    if (type == TYPE_UNKNOWN) {
        type = raft_program_find_type(message, &reader.keys);
    }
    message->has_term =
        type != TYPE_UNKNOWN || raft_program_keys_has(&reader.keys, RAFT_PROGRAM_TERM);

    if (type == TYPE_UNKNOWN || is_about_other_node(message, type)) {
        return;
    }

    bool is_reply = type >= RAFT_PROGRAM_REQUEST_VOTE_REPLY; /* The replies are the last types. */

    /* Some programs have in_reply_to in their requests too (see is_reply() in types.c). */
    if (!is_reply) {
        message->reply_to = -1;
    }
    int64_t id = is_reply ? message->reply_to : message->id;

    *meaning = (struct raft_message){.from = message->from,
                                     .to = message->to,
                                     .term = read_term(&reader, RAFT_PROGRAM_TERM),
                                     .id = id < 0 ? 0 : (uint64_t)id};

    if (is_reply) {
        read_reply(&reader, type);
    } else if (type == RAFT_PROGRAM_REQUEST_VOTE) {
        read_vote(&reader);
    } else if (type == RAFT_PROGRAM_APPEND_ENTRIES) {
        read_append(&reader);
    } else {
        meaning->type = RAFT_MESSAGE_SNAPSHOT;
        meaning->snapshot.index = read_index(&reader, RAFT_PROGRAM_LAST_INCLUDED_INDEX);
        meaning->snapshot.term = read_term(&reader, RAFT_PROGRAM_LAST_INCLUDED_TERM);
    }

    raft_program_keys_note_unread(&reader.keys, message);
    if (message->unnamed != 0 && message->others[0] == '\0') {
        list_unread_keys(&reader);
    }

    if (!is_reply && (message->missing & BIT(TERM)) != 0) { /* no request of Raft */
        *meaning = (struct raft_message){.from = 0};
    }
}
