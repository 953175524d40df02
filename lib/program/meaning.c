/* SPDX-License-Identifier: MIT */
#include "program/meaning.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"

/* Further keys are ignored: no message of Raft has so many. */
enum { KEYS_MAX = 64 };

/* The usual names, in lower case and without underscores. That of a request is also the beginning
 * of its reply's type. */
static const char *const usual[RAFT_PROGRAM_FIELD_COUNT] = {
    [RAFT_PROGRAM_REQUEST_VOTE] = "requestvote",
    [RAFT_PROGRAM_APPEND_ENTRIES] = "appendentries appendentry heartbeat",
    [RAFT_PROGRAM_TERM] = "term currentterm",
    [RAFT_PROGRAM_LAST_LOG_INDEX] = "lastlogindex lastindex",
    [RAFT_PROGRAM_LAST_LOG_TERM] = "lastlogterm lastterm",
    [RAFT_PROGRAM_VOTE_GRANTED] = "votegranted granted",
    [RAFT_PROGRAM_PREV_LOG_INDEX] = "prevlogindex previouslogindex previndex previousindex",
    [RAFT_PROGRAM_PREV_LOG_TERM] = "prevlogterm previouslogterm prevterm previousterm",
    [RAFT_PROGRAM_ENTRIES] = "entries logentries",
    [RAFT_PROGRAM_LEADER_COMMIT] = "leadercommit leadercommitindex commitindex commit",
    [RAFT_PROGRAM_SUCCESS] = "success",
    [RAFT_PROGRAM_MATCH_INDEX] = "matchindex match"};

/* A JSON object with normalized keys. */
struct fields {
    const struct raft_json *object;
    const struct raft_program_names *names;
    uint32_t count;
    const char *keys[KEYS_MAX];
    char simple[KEYS_MAX][RAFT_PROGRAM_TYPE_BYTES];
};

/* Normalizes a name: keeps only letters, in lower case, and digits. A long name is cut. */
static void simplify(const char *name, char simple[RAFT_PROGRAM_TYPE_BYTES])
{
    size_t end = 0;
    for (; *name != '\0' && end + 1 < RAFT_PROGRAM_TYPE_BYTES; name++) {
        if (*name >= 'A' && *name <= 'Z') {
            simple[end++] = (char)(*name - 'A' + 'a');
        } else if ((*name >= 'a' && *name <= 'z') || (*name >= '0' && *name <= '9')) {
            simple[end++] = *name;
        }
    }
    simple[end] = '\0';
}

static void list_fields(const struct raft_json *object, const struct raft_program_names *names,
                        struct fields *fields)
{
    fields->object = object;
    fields->names = names;
    fields->count = 0;
    while (fields->count < KEYS_MAX &&
           (fields->keys[fields->count] = raft_json_key(object, fields->count)) != NULL) {
        simplify(fields->keys[fields->count], fields->simple[fields->count]);
        fields->count++;
    }
}

/* Is this normalized name in the list, which blanks separate? */
static bool is_listed(const char *list, const char *name)
{
    size_t bytes = strlen(name);
    while (*list != '\0') {
        size_t word = strcspn(list, " ");
        if (word == bytes && memcmp(list, name, bytes) == 0) {
            return true;
        }
        list += word + (list[word] == ' ' ? 1 : 0);
    }
    return false;
}

/* The normalized names of a field: the one from the cluster file, then the usual ones. */
static const char *find_names(const struct raft_program_names *names, enum raft_program_field field,
                              char own[RAFT_PROGRAM_TYPE_BYTES])
{
    if (names->list[field][0] == '\0') {
        return usual[field];
    }
    simplify(names->list[field], own);
    return own;
}

/* Returns the first key with one of these names, as the program writes it; "" if there is none. */
static const char *find_listed(const struct fields *fields, const char *names)
{
    for (uint32_t i = 0; i < fields->count; i++) {
        if (is_listed(names, fields->simple[i])) {
            return fields->keys[i];
        }
    }
    return "";
}

static const char *find_key(const struct fields *fields, enum raft_program_field field)
{
    char own[RAFT_PROGRAM_TYPE_BYTES];
    return find_listed(fields, find_names(fields->names, field, own));
}

static void miss(struct raft_program_message *message, enum raft_program_field field)
{
    message->missing |= UINT32_C(1) << field;
}

/* Reads a number of at least -1; a missing one gives -1. */
static int64_t read_number(struct raft_program_message *message, const struct fields *fields,
                           enum raft_program_field field)
{
    int64_t number = raft_json_integer(fields->object, find_key(fields, field), -2);
    if (number < -1 || (uint64_t)(number + 1) >= RAFT_INDEX_MAX) {
        miss(message, field);
        return -1;
    }
    return number;
}

static raft_term read_term(struct raft_program_message *message, const struct fields *fields,
                           enum raft_program_field field)
{
    int64_t number = read_number(message, fields, field);
    return number < 0 ? 0 : (raft_term)number;
}

/* Reads an index and makes it 1-based. Only the index before the first entry can be -1. */
static raft_index read_index(struct raft_program_message *message, const struct fields *fields,
                             enum raft_program_field field)
{
    int64_t number = read_number(message, fields, field);
    bool is_missing = (message->missing & UINT32_C(1) << field) != 0;
    bool is_before = field == RAFT_PROGRAM_PREV_LOG_INDEX || field == RAFT_PROGRAM_LAST_LOG_INDEX;
    if (is_missing) {
        return 0;
    }
    message->counts_from_zero = message->counts_from_zero || (is_before && number == -1);
    if (message->counts_from_zero || fields->names->counts_from_zero) {
        number++;
    }
    return number < 0 ? 0 : (raft_index)number;
}

static bool read_bool(struct raft_program_message *message, const struct fields *fields,
                      enum raft_program_field field)
{
    const char *key = find_key(fields, field);
    if (raft_json_kind(raft_json_get(fields->object, key)) != RAFT_JSON_BOOL) {
        miss(message, field);
    }
    return raft_json_bool(fields->object, key, false);
}

/* -- entries ------------------------------------------------------------------------------------*/

struct payloads {
    char *text;
    size_t bytes;
    size_t room;
};

/* The names of an entry's term. */
static const char *find_entry_names(const struct raft_program_names *names,
                                    char own[RAFT_PROGRAM_TYPE_BYTES])
{
    return names->list[RAFT_PROGRAM_TERM][0] == '\0' ? "term logterm entryterm"
                                                     : find_names(names, RAFT_PROGRAM_TERM, own);
}

/* Returns the command of an entry as JSON: all fields but its term and its index. */
static char *make_payload(const struct raft_json *entry, const struct fields *fields)
{
    char own[RAFT_PROGRAM_TYPE_BYTES];
    const char *terms = find_entry_names(fields->names, own);
    const char *command = NULL;
    for (uint32_t i = 0; i < fields->count; i++) {
        if (!is_listed(terms, fields->simple[i]) && !is_listed("index", fields->simple[i])) {
            if (command != NULL) {
                return raft_json_text_sorted(entry); /* It has several parts. */
            }
            command = fields->keys[i];
        }
    }
    return command == NULL ? NULL : raft_json_text_sorted(raft_json_get(entry, command));
}

/* Sets no data pointer yet: the buffer may still be reallocated. */
static void add_payload(struct payloads *payloads, struct raft_entry *entry, char *text)
{
    size_t bytes = text == NULL || strcmp(text, "null") == 0 ? 0 : strlen(text);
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

/* Returns false if the entry has no term. */
static bool read_entry(const struct raft_json *json, const struct raft_program_names *names,
                       struct raft_entry *entry, struct payloads *payloads)
{
    struct fields fields;
    char own[RAFT_PROGRAM_TYPE_BYTES];
    list_fields(json, names, &fields);
    int64_t term = raft_json_integer(json, find_listed(&fields, find_entry_names(names, own)), -1);
    if (term < 0 || (uint64_t)term > RAFT_TERM_MAX) {
        return false;
    }
    entry->term = (raft_term)term;
    add_payload(payloads, entry, term == 0 ? NULL : make_payload(json, &fields));
    return true;
}

/* This message gives no facts about the log. */
static void forget_place(struct raft_program_message *message)
{
    message->meaning.append.prev_index = 0;
    message->meaning.append.prev_term = 0;
    miss(message, RAFT_PROGRAM_PREV_LOG_INDEX);
}

static void read_entries(struct raft_program_message *message, const struct fields *fields)
{
    const struct raft_json *list =
        raft_json_get(fields->object, find_key(fields, RAFT_PROGRAM_ENTRIES));
    struct raft_append *append = &message->meaning.append;
    struct payloads payloads = {.bytes = 0};
    uint32_t count = (uint32_t)raft_json_count(list);
    if (count == 0) {
        return; /* A heartbeat may have no list. */
    }
    message->entries = calloc(count, sizeof *message->entries);
    ASSERT(message->entries != NULL);
    for (uint32_t i = 0; i < count; i++) {
        message->entries[i].index = append->prev_index + i + 1;
        if (!read_entry(raft_json_at(list, i), fields->names, &message->entries[i], &payloads)) {
            miss(message, RAFT_PROGRAM_ENTRIES);
            forget_place(message);
            free(payloads.text);
            return;
        }
    }
    message->payloads = payloads.text;
    for (uint32_t i = 0, start = 0; i < count; i++) {
        struct raft_entry *entry = &message->entries[i];
        entry->data = entry->bytes == 0 ? NULL : payloads.text + start;
        start += entry->bytes;
    }
    append->entries = message->entries;
    append->count = count;
}

/* -- messages -----------------------------------------------------------------------------------*/

static void read_vote(struct raft_program_message *message, const struct fields *fields)
{
    struct raft_message *meaning = &message->meaning;
    meaning->type = RAFT_MESSAGE_VOTE;
    meaning->vote.last_index = read_index(message, fields, RAFT_PROGRAM_LAST_LOG_INDEX);
    meaning->vote.last_term = read_term(message, fields, RAFT_PROGRAM_LAST_LOG_TERM);
    for (uint32_t i = 0; i < fields->count; i++) {
        if (strstr(fields->simple[i], "prevote") != NULL) {
            meaning->vote.pre = raft_json_bool(fields->object, fields->keys[i], false);
        }
    }
}

static void read_append(struct raft_program_message *message, const struct fields *fields)
{
    struct raft_append *append = &message->meaning.append;
    message->meaning.type = RAFT_MESSAGE_APPEND;
    append->prev_index = read_index(message, fields, RAFT_PROGRAM_PREV_LOG_INDEX);
    append->prev_term = read_term(message, fields, RAFT_PROGRAM_PREV_LOG_TERM);
    append->commit = read_index(message, fields, RAFT_PROGRAM_LEADER_COMMIT);
    if (find_key(fields, RAFT_PROGRAM_ENTRIES)[0] == '\0') {
        /* A separate heartbeat message: its reply gives no facts about the log. */
        forget_place(message);
    } else if ((message->missing & UINT32_C(1) << RAFT_PROGRAM_PREV_LOG_INDEX) == 0) {
        read_entries(message, fields);
    }
}

static void read_reply(struct raft_program_message *message, const struct fields *fields,
                       enum raft_program_field request)
{
    struct raft_message *meaning = &message->meaning;
    if (request == RAFT_PROGRAM_REQUEST_VOTE) {
        meaning->type = RAFT_MESSAGE_VOTE_REPLY;
        meaning->vote_reply.granted = read_bool(message, fields, RAFT_PROGRAM_VOTE_GRANTED);
    } else {
        meaning->type = RAFT_MESSAGE_APPEND_REPLY;
        meaning->append_reply.ok = read_bool(message, fields, RAFT_PROGRAM_SUCCESS);
        meaning->append_reply.index = read_index(message, fields, RAFT_PROGRAM_MATCH_INDEX);
    }
}

/* Returns whether the type is that of this request, or of its reply: it begins with one of the
 * request's names. */
static bool find_type(const struct raft_program_message *message,
                      const struct raft_program_names *names, enum raft_program_field request,
                      bool *is_reply)
{
    static const char replies[] = "res resp response reply result ok ack";
    static const char requests[] = "handler rpc req request args msg message";
    char own[RAFT_PROGRAM_TYPE_BYTES];
    char type[RAFT_PROGRAM_TYPE_BYTES] = "";
    simplify(message->type, type);
    for (const char *name = find_names(names, request, own); *name != '\0';) {
        size_t bytes = strcspn(name, " ");
        if (strncmp(type, name, bytes) == 0) {
            const char *ending = type + bytes;
            *is_reply = message->reply_to >= 0 || is_listed(replies, ending);
            return *is_reply || *ending == '\0' || is_listed(requests, ending);
        }
        name += bytes + (name[bytes] == ' ' ? 1 : 0);
    }
    return false;
}

static void write_hint(const struct raft_program_message *message, char *why, size_t why_bytes)
{
    uint32_t missing = message->missing & ~(UINT32_C(1) << RAFT_PROGRAM_MATCH_INDEX);
    if ((missing & UINT32_C(1) << RAFT_PROGRAM_ENTRIES) != 0) {
        (void)snprintf(
            why, why_bytes,
            "%s from %s has entries without a term; if the field has another name, write "
            "that name into the cluster file",
            message->type, message->src);
        return;
    }
    if (strncmp(message->type, "heartbeat", 9) == 0) {
        return; /* It needs fewer fields. */
    }
    for (uint32_t i = 0; i < RAFT_PROGRAM_FIELD_COUNT; i++) {
        if ((missing & UINT32_C(1) << i) != 0) {
            (void)snprintf(why, why_bytes,
                           "%s from %s has no usable %s; if the field has another name, write that "
                           "name into the cluster file",
                           message->type, message->src,
                           raft_program_field_name((enum raft_program_field)i));
            return;
        }
    }
}

void raft_program_find_meaning(struct raft_program_message *message,
                               const struct raft_program_names *names, char *why, size_t why_bytes)
{
    struct raft_message *meaning = &message->meaning;
    enum raft_program_field request = RAFT_PROGRAM_REQUEST_VOTE;
    bool is_reply = false;
    struct fields fields;
    if (message->from == 0 || message->to == 0) {
        return;
    }
    if (!find_type(message, names, request, &is_reply)) {
        request = RAFT_PROGRAM_APPEND_ENTRIES;
        if (!find_type(message, names, request, &is_reply)) {
            return;
        }
    }
    list_fields(raft_json_get(message->json, "body"), names, &fields);
    meaning->from = message->from;
    meaning->to = message->to;
    meaning->term = read_term(message, &fields, RAFT_PROGRAM_TERM);
    int64_t id = is_reply ? message->reply_to : message->id;
    meaning->id = id < 0 ? 0 : (uint64_t)id;
    if (is_reply) {
        read_reply(message, &fields, request);
    } else if (request == RAFT_PROGRAM_REQUEST_VOTE) {
        read_vote(message, &fields);
    } else {
        read_append(message, &fields);
    }
    write_hint(message, why, why_bytes);
    if (!is_reply && (message->missing & UINT32_C(1) << RAFT_PROGRAM_TERM) != 0) {
        *meaning = (struct raft_message){.from = 0};
    }
}

void raft_program_message_finish(struct raft_program_message *message)
{
    raft_json_free(&message->json);
    free(message->entries);
    free(message->payloads);
    *message = (struct raft_program_message){.id = -1, .reply_to = -1};
}

const char *raft_program_find_key(const struct raft_json *body,
                                  const struct raft_program_names *names,
                                  enum raft_program_field field)
{
    struct fields fields;
    list_fields(body, names, &fields);
    return find_key(&fields, field);
}
