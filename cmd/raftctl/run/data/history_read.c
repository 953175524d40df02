/* SPDX-License-Identifier: MIT
 *
 * Reads a history file (history.h): JSON lines with the calls of clients and their answers. Keys,
 * values and names are kept as hashes, and line numbers are the times.
 */
#include "data/history_read.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/input.h"
#include "base/text.h"
#include "serializer/base64.h"

static uint64_t hash_text(const char *text)
{
    return raft_hash_bytes(RAFT_HASH_SEED, text, strlen(text));
}

/* Returns a hash of the bytes of a field, the same for text and base64; 0 if it has neither. */
static uint64_t hash_field(const struct raft_json *json, const char *field)
{
    char name[32];
    snprintf(name, sizeof name, "%s_base64", field);
    const char *base64 = raft_json_string(json, name, nullptr);
    const char *text = raft_json_string(json, field, nullptr);
    if (base64 == nullptr && text == nullptr) {
        return 0;
    }

    /* Text is encoded first, so that both forms of the same bytes get the same hash. */
    char *encoded =
        base64 == nullptr ? raft_base64_text((struct raft_span){text, strlen(text)}) : nullptr;
    uint64_t number = hash_text(base64 != nullptr ? base64 : encoded);
    free(encoded);

    /* The hash 0 is reserved for a missing field. */
    return number != 0 ? number : 1;
}

/* Adds the value of a field, if it has one, to the text of an operation. */
static void append_field(struct history_operation *operation, const struct raft_json *json,
                         const char *field)
{
    char name[32];
    (void)snprintf(name, sizeof name, "%s_base64", field);
    const char *text = raft_json_string(json, field, raft_json_string(json, name, nullptr));
    if (text != nullptr) {
        char escaped[48];
        raft_text_escape((struct raft_span){text, strlen(text)}, escaped, sizeof escaped);
        append(operation->text, sizeof operation->text, " %s", escaped);
    }
}

static bool find_action(const char *verb, enum raft_history_action *action)
{
    for (uint32_t i = 0; i <= RAFT_HISTORY_DEBIT; i++) {
        if (strcmp(raft_history_action_name((enum raft_history_action)i), verb) == 0) {
            *action = (enum raft_history_action)i;
            return true;
        }
    }
    return false;
}

bool history_is_of_bank(enum raft_history_action action)
{
    return action == RAFT_HISTORY_QUERY || action == RAFT_HISTORY_CREDIT ||
           action == RAFT_HISTORY_DEBIT;
}

/* Reads a number of the bank and adds it to the text. Returns false if the number is missing. */
static bool read_number(struct history_operation *operation, const struct raft_json *json,
                        const char *field, uint64_t *number)
{
    if (raft_json_kind(raft_json_get(json, field)) != RAFT_JSON_INTEGER) {
        return false;
    }

    int64_t value = raft_json_integer(json, field, 0);
    append(operation->text, sizeof operation->text, " %" PRId64, value);
    *number = (uint64_t)value;
    return true;
}

/* Reads the arguments that the verb takes, and adds them to the text. Returns nullptr or what is
 * wrong.
 */
static const char *read_arguments(struct history_operation *operation, const struct raft_json *json)
{
    struct raft_history_operation *facts = &operation->facts;
    enum raft_history_action action = facts->action;
    facts->object = hash_field(json, "key"); /* add_clusters() completes it. */
    facts->argument = hash_field(json, "value");
    facts->expected = hash_field(json, "expected");
    append_field(operation, json, "key");
    append_field(operation, json, "expected");
    append_field(operation, json, "value");

    if (history_is_of_bank(action)) {
        if (action != RAFT_HISTORY_QUERY &&
            !read_number(operation, json, "amount", &facts->argument)) {
            return "this verb needs an amount (an integer)";
        }
        return nullptr;
    }

    if (facts->object == 0) {
        return "this verb needs a key (a string)";
    }

    bool writes_value =
        action == RAFT_HISTORY_PUT || action == RAFT_HISTORY_CAS || action == RAFT_HISTORY_PUSH;
    if (writes_value && facts->argument == 0) {
        return "this verb needs a value (a string)";
    }

    if (action == RAFT_HISTORY_CAS && facts->expected == 0) {
        return "this verb needs \"expected\" (a string)";
    }
    return nullptr;
}

/* Adds a line such as {"call":"71.1","verb":"put","key":"a","value":"1"}. Returns nullptr or what
 * is wrong. */
static const char *read_call(struct history *record, const struct raft_json *json, const char *name)
{
    const char *cluster = raft_json_string(json, "cluster", nullptr);
    struct history_operation operation = {
        .name = hash_text(name),
        .cluster = cluster != nullptr ? hash_text(cluster) : 0,
        .facts = {.call = record->line, .done = RAFT_HISTORY_NEVER}};

    const char *verb = raft_json_string(json, "verb", "");
    if (!find_action(verb, &operation.facts.action)) {
        return "verb must be put, get, del, cas, push, pop, query, credit or debit";
    }
    append(operation.text, sizeof operation.text, "%s", verb);

    const char *wrong = read_arguments(&operation, json);
    if (wrong != nullptr) {
        return wrong;
    }

    record->operations = raft_array_reserve(record->operations, &record->capacity,
                                            (size_t)record->count + 1, sizeof *record->operations);
    record->operations[record->count++] = operation;
    return nullptr;
}

/* Reads the value that an operation has found. Returns false if a text is needed but missing: a
 * successful get or pop needs one; a mismatch needs one only if its value is given and not null. */
static bool read_result(struct raft_history_operation *facts, const struct raft_json *json,
                        const char *status)
{
    const struct raft_json *value = raft_json_get(json, "value");
    bool is_read = (facts->action == RAFT_HISTORY_GET || facts->action == RAFT_HISTORY_POP) &&
                   strcmp(status, "ok") == 0;
    bool is_mismatch = facts->status == RAFT_HISTORY_MISMATCH;
    facts->result = is_read || is_mismatch ? hash_field(json, "value") : 0;
    bool is_given = value != nullptr && raft_json_kind(value) != RAFT_JSON_NULL;
    bool needs_text = is_read || (is_mismatch && is_given);
    return facts->result != 0 || !needs_text;
}

/* Returns the newest call with this name, or nullptr. */
static struct history_operation *find_call(const struct history *record, const char *name)
{
    uint64_t hash = hash_text(name);
    for (uint32_t i = record->count; i-- > 0;) {
        if (record->operations[i].name == hash) {
            return &record->operations[i];
        }
    }
    return nullptr;
}

/* Sets the status of an operation with a known outcome. False: there is no such word. */
static bool read_status(struct history_operation *operation, const char *word)
{
    struct raft_history_operation *facts = &operation->facts;
    facts->status = RAFT_HISTORY_OK;

    if (strcmp(word, "not_found") == 0) {
        facts->status = RAFT_HISTORY_ABSENT;
    } else if (strcmp(word, "mismatch") == 0) {
        facts->status = RAFT_HISTORY_MISMATCH;
    } else if (strcmp(word, "refused") == 0) {
        facts->status = RAFT_HISTORY_REFUSED;
    } else if (strcmp(word, "failed") == 0) {
        operation->is_dropped = true;
    } else {
        return strcmp(word, "ok") == 0;
    }
    return true;
}

/* Completes a call with a line such as {"answer":"71.1","status":"ok","index":5}. Returns nullptr
 * or what is wrong. */
static const char *read_answer(struct history *record, const struct raft_json *json,
                               const char *name)
{
    struct history_operation *operation = find_call(record, name);
    if (operation == nullptr || operation->answered != 0) {
        return "this response has no matching call";
    }

    const char *status = raft_json_string(json, "status", "");
    operation->answered = record->line;
    append(operation->text, sizeof operation->text, " -> %s", status);
    append_field(operation, json, "value");

    /* It may take effect at any later time, like a call without an answer. */
    if (strcmp(status, "unknown") == 0) {
        return nullptr;
    }

    struct raft_history_operation *facts = &operation->facts;
    facts->done = record->line;
    facts->order = (uint64_t)raft_json_integer(json, "index", 0);
    facts->reads = facts->action == RAFT_HISTORY_GET || facts->action == RAFT_HISTORY_QUERY;
    bool is_known = read_status(operation, status);

    if (!read_result(facts, json, status)) {
        return "this response needs a value (a string)";
    }

    bool needs_balance = history_is_of_bank(facts->action) && !operation->is_dropped;
    if (needs_balance && !read_number(operation, json, "balance", &facts->result)) {
        return "a bank response needs the balance (an integer)";
    }

    return is_known ? nullptr
                    : "status must be ok, not_found, mismatch, refused, failed or unknown";
}

static void read_restore(struct history *record, const struct raft_json *json, const char *name)
{
    const char *cluster = raft_json_string(json, "cluster", nullptr);
    const struct history_restore restore = {.name = hash_text(name),
                                            .cluster = cluster != nullptr ? hash_text(cluster) : 0,
                                            .line = record->line};
    for (size_t i = 0; i < record->restores_count; i++) {
        if (record->restores[i].name == restore.name) {
            return;
        }
    }

    record->restores = raft_array_reserve(record->restores, &record->restores_capacity,
                                          record->restores_count + 1, sizeof restore);
    record->restores[record->restores_count++] = restore;
}

/* Returns nullptr or what is wrong. */
static const char *read_line(struct history *record, const char *text, char *message,
                             size_t message_bytes)
{
    size_t bytes = strlen(text);
    struct raft_json *json = nullptr;
    struct raft_json_mistake mistake;
    record->line++;
    if (strspn(text, " \t") == bytes) {
        return nullptr;
    }

    if (raft_json_read((struct raft_span){text, bytes}, true, &json, &mistake) != RAFT_OK) {
        (void)snprintf(message, message_bytes, "column %u: %.140s", mistake.column, mistake.text);
        return message;
    }

    const char *restored = raft_json_string(json, "restored", nullptr);
    if (restored != nullptr) {
        read_restore(record, json, restored);
    }

    const char *call = raft_json_string(json, "call", nullptr);
    const char *answer = raft_json_string(json, "answer", nullptr);
    const char *wrong = nullptr;
    if (call != nullptr) {
        wrong = read_call(record, json, call);
    } else if (answer != nullptr) {
        wrong = read_answer(record, json, answer);
    } else if (restored == nullptr) {
        wrong = "neither \"call\" nor \"answer\" is a string";
    }

    raft_json_free(&json);
    return wrong;
}

/* Reads the result of getline(): several lines if they end in CR. Returns nullptr or what is wrong.
 */
static const char *read_lines(struct history *record, char *text, size_t bytes,
                              struct raft_input_fault *fault)
{
    struct raft_span span = {text, bytes};
    const char *wrong = nullptr;
    if (!raft_input_decode(&span, fault)) {
        record->line += fault->line;
        return fault->text;
    }

    text += bytes - span.bytes; /* the byte-order mark */
    text[raft_input_unify_lines(text, span.bytes)] = 0;
    while (wrong == nullptr && text != nullptr && text[0] != 0) {
        wrong = read_line(record, strsep(&text, "\n"), fault->text, sizeof fault->text);
    }
    return wrong;
}

/* Does a call that names a cluster have this key? */
static bool is_key_of_cluster(const struct history *record, uint64_t key)
{
    for (uint32_t i = 0; i < record->count; i++) {
        if (record->operations[i].cluster != 0 && record->operations[i].facts.object == key) {
            return true;
        }
    }
    return false;
}

static void mark_ambiguous(struct history *record, uint64_t key)
{
    for (uint32_t i = 0; i < record->count; i++) {
        record->operations[i].is_ambiguous |= record->operations[i].facts.object == key;
    }
}

/* Mixes the cluster into each object (the hash of a key). A call that names no cluster belongs to
 * the file's only one. If the file has several, such calls are judged apart, and a key that is used
 * both with and without a cluster is "ambiguous". */
static void add_clusters(const struct call *call, const char *path, struct history *record)
{
    struct history_operation *end = record->operations + record->count;
    uint64_t last = 0; /* the last cluster that was named */
    uint64_t line = 0; /* of the first ambiguous call without a cluster */
    bool has_several = false;
    for (const struct history_operation *at = record->operations; at < end; at++) {
        has_several |= at->cluster != 0 && last != 0 && at->cluster != last;
        if (at->cluster != 0) {
            last = at->cluster;
        }
    }

    for (const struct history_operation *at = record->operations; has_several && at < end; at++) {
        if (at->cluster == 0 && !at->is_ambiguous && is_key_of_cluster(record, at->facts.object)) {
            mark_ambiguous(record, at->facts.object);
            if (line == 0) {
                line = at->facts.call;
            }
        }
    }

    if (line != 0) {
        call_warn(call,
                  "%s, line %" PRIu64
                  ": the file refers to several clusters, so calls without \"cluster\" are checked "
                  "separately (add that field to check them with the others)",
                  path, line);
    }

    uint64_t only = has_several ? 0 : last;
    for (struct history_operation *at = record->operations; at < end; at++) {
        at->facts.object = raft_hash_u64(at->cluster != 0 ? at->cluster : only, at->facts.object);
    }
}

/* A key is another object after each restore. An operation that spans one may have seen either. */
static void split_at_restore(struct history *record, const struct history_restore *restore)
{
    for (uint32_t i = 0; i < record->count; i++) {
        struct history_operation *operation = &record->operations[i];
        struct raft_history_operation *facts = &operation->facts;
        if (operation->cluster != restore->cluster && operation->cluster != 0 &&
            restore->cluster != 0) {
            continue;
        }

        if (facts->call >= restore->line) {
            facts->object = raft_hash_u64(restore->name, facts->object);
        } else if (facts->done >= restore->line) {
            *facts = (struct raft_history_operation){.call = facts->call,
                                                     .done = RAFT_HISTORY_NEVER,
                                                     .object = facts->object,
                                                     .action = facts->action,
                                                     .argument = facts->argument,
                                                     .expected = facts->expected};
        }
    }
}

void history_read(const struct call *call, const char *path, struct history *record)
{
    char *text = nullptr;
    size_t capacity = 0;
    struct raft_input_fault fault;
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        fatal(call, exit_of_errno(errno), "cannot read %s: %s", path, strerror(errno));
    }

    for (ssize_t bytes; (bytes = getline(&text, &capacity, file)) >= 0;) {
        const char *wrong = read_lines(record, text, (size_t)bytes, &fault);
        if (wrong != nullptr) {
            fatal(call, EXIT_USAGE, "%s, line %" PRIu64 ": %s", path, record->line, wrong);
        }
    }

    if (ferror(file)) {
        fatal(call, EXIT_FALSE, "cannot read %s: %s", path, strerror(errno));
    }
    if (record->count == 0) {
        fatal(call, EXIT_INCONCLUSIVE, "%s contains no operations", path);
    }

    add_clusters(call, path, record);
    for (size_t i = 0; i < record->restores_count; i++) {
        split_at_restore(record, &record->restores[i]);
    }

    free(record->restores);
    free(text);
    (void)fclose(file); /* It was only read. */
}
