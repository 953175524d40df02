/* SPDX-License-Identifier: MIT
 *
 * Linearizability (Herlihy and Wing) of the key-value map. The log gives an order: every answered
 * operation took place at the index where its command ran, or at its read index. The order respects
 * real time if this index is later than those of all operations that were answered before the call.
 * The order explains the result if the model, a second map that runs the same commands, gives the
 * same result. Both are checked at each answer. If one fails, lib/observer/history searches the
 * whole history of that key for another order and finds the operations in conflict.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/kv.h"
#include "base/array.h"
#include "base/hash.h"
#include "base/text.h"
#include "check/check.h"
#include "history/history.h"
#include "node/node.h"

enum { TEXT_BYTES = 360 };

/* The result of an operation. */
struct outcome {
    bool ran; /* false: the entry has no command, or repeats one that ran earlier */
    uint8_t status;
    uint64_t value; /* hash; 0 = none */
};

/* The model keeps every value that a key has had, because a read may be at any index. */
struct version {
    raft_index index; /* from here on */
    uint64_t value;   /* hash; 0 = no such key */
};

struct key {
    uint64_t name; /* hash */
    struct version *versions;
    size_t count;
    size_t capacity;
};

/* What this checker knows of an operation besides its record in the history. */
struct checked_op {
    size_t key;                /* index into linear_state.keys */
    raft_index answered_index; /* newest index that was answered before the call */
};

struct linear_state {
    struct raft_history *history;  /* nullptr = no call yet */
    uint64_t moment;               /* logical clock: counts calls and answers */
    struct checked_op *operations; /* by number in the history */
    size_t operations_capacity;
    struct key *keys;
    size_t keys_count;
    size_t keys_capacity;
    struct outcome *outcomes; /* by index - 1 */
    size_t outcomes_capacity;
    raft_index applied;          /* the last entry that the model has applied */
    bool has_gap;                /* a part of the log is unknown: nothing can be checked */
    struct raft_check_map runs;  /* (name of a command, 0) -> index of its first run */
    struct raft_check_map asked; /* (name of a command, 0) -> number of the operation + 1 */
    raft_index answered_index;   /* newest answered index */
};

static void report(struct linear_state *s, struct raft_audit *audit,
                   const struct raft_check_call *call, uint32_t number, const char *what);
static struct outcome run_command(struct linear_state *s, raft_index index, struct raft_span bytes);
static struct outcome run_cas(raft_index index, struct key *key,
                              const struct raft_kv_command *command);
static size_t find_key(struct linear_state *s, struct raft_span name);
static void set_value(struct key *key, raft_index index, uint64_t value);
static uint64_t value_at(const struct key *key, raft_index index);
static uint64_t hash_value(struct raft_span value);
static struct outcome decode_outcome(struct raft_span result, enum raft_history_action action);
static struct outcome read_key(const struct key *key, raft_index index);
static bool find_effect_index(const struct linear_state *s, const struct raft_check_call *call,
                              raft_index *index);

static void finish(void *state)
{
    struct linear_state *s = state;
    for (size_t i = 0; i < s->keys_count; i++) {
        free(s->keys[i].versions);
    }

    free(s->keys);
    free(s->outcomes);
    raft_check_map_finish(&s->runs);
    raft_check_map_finish(&s->asked);
    raft_history_destroy(&s->history);
    free(s->operations);
}

/* The model runs a command when the first node applies it. */
static void on_apply(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct linear_state *s = audit->state;
    const struct raft_entry *entry = event->entry;
    struct outcome outcome = {0};

    /* Another node has applied this entry before. */
    if (entry->index <= s->applied) {
        return;
    }

    /* The model has missed entries, so its state is unknown from here on. */
    if (entry->index > s->applied + 1) {
        s->has_gap = true;
    }

    s->applied = entry->index;
    if (event->ran) {
        uint64_t name = raft_audit_name(entry->data, entry->bytes);
        outcome = run_command(s, entry->index, raft_node_command(entry));
        if (name != 0) {
            (void)raft_check_map_note(&s->runs, name, 0, entry->index); /* The first run counts. */
        }
    }

    s->outcomes = raft_array_reserve(s->outcomes, &s->outcomes_capacity, (size_t)entry->index,
                                     sizeof *s->outcomes);
    s->outcomes[entry->index - 1] = outcome;
}

static const enum raft_history_action actions[] = {
    [RAFT_KV_PUT] = RAFT_HISTORY_PUT,
    [RAFT_KV_GET] = RAFT_HISTORY_GET,
    [RAFT_KV_DEL] = RAFT_HISTORY_DEL,
    [RAFT_KV_CAS] = RAFT_HISTORY_CAS,
};

static void on_call(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct linear_state *s = audit->state;
    struct raft_kv_command command;
    if (!raft_kv_decode(event->call->command, &command)) {
        return;
    }

    if (s->history == nullptr) {
        s->history = raft_history_create(&raft_history_register);
    }

    bool writes = command.op == RAFT_KV_PUT || command.op == RAFT_KV_CAS;
    struct checked_op operation = {.key = find_key(s, command.key),
                                   .answered_index = s->answered_index};
    struct raft_history_operation asked = {
        .call = ++s->moment,
        .done = RAFT_HISTORY_NEVER,
        .reads = event->call->read,
        .client = event->call->client,
        .object = s->keys[operation.key].name,
        .action = actions[command.op],
        .argument = writes ? hash_value(command.value) : 0,
        .expected = command.op == RAFT_KV_CAS ? hash_value(command.expected) : 0,
    };

    uint32_t number = raft_history_add(s->history, &asked);
    s->operations = raft_array_reserve(s->operations, &s->operations_capacity, (size_t)number + 1,
                                       sizeof *s->operations);
    s->operations[number] = operation;
    *raft_check_map_at(&s->asked, event->call->name, 0) = number + 1;
}

static void on_return(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct linear_state *s = audit->state;
    const struct raft_check_call *call = event->call;
    uint64_t found = 0;
    raft_index index = 0;

    /* An operation with an unknown outcome may have any effect, so only answers are judged. */
    if (call->outcome != RAFT_CHECK_DONE || s->has_gap ||
        !raft_check_map_find(&s->asked, call->name, 0, &found)) {
        return;
    }

    uint32_t number = (uint32_t)(found - 1);
    const struct checked_op *operation = &s->operations[number];
    struct raft_history_operation *asked = raft_history_at(s->history, number);
    struct outcome got = decode_outcome(call->result, asked->action);

    asked->done = ++s->moment;
    asked->status = RAFT_HISTORY_OK;
    if (got.status == RAFT_KV_NOT_FOUND) {
        asked->status = RAFT_HISTORY_ABSENT;
    } else if (got.status == RAFT_KV_MISMATCH) {
        asked->status = RAFT_HISTORY_MISMATCH;
    }
    asked->result = got.value;

    if (!find_effect_index(s, call, &index)) {
        report(s, audit, call, number, "got a response that matches no log entry");
        return;
    }
    asked->order = index;

    struct outcome want =
        call->read ? read_key(&s->keys[operation->key], index) : s->outcomes[index - 1];

    /* A read may have the index of an earlier operation; a command needs a later one. */
    bool is_too_early =
        call->read ? index < operation->answered_index : index <= operation->answered_index;
    if (is_too_early) {
        report(s, audit, call, number, "took effect before an operation that was answered earlier");
    } else if (got.status != want.status || got.value != want.value) {
        report(s, audit, call, number, "has a different result than a key-value map would return");
    }

    if (index > s->answered_index) {
        s->answered_index = index;
    }
}

/* Reports the error, and whether another order of this key's operations would explain it. */
static void report(struct linear_state *s, struct raft_audit *audit,
                   const struct raft_check_call *call, uint32_t number, const char *what)
{
    static const char *const findings[] = {
        [RAFT_HISTORY_LINEARIZABLE] = ", though another order would explain it",
        [RAFT_HISTORY_ILLEGAL] = "; these operations conflict",
        [RAFT_HISTORY_UNDECIDED] = "; the search for another order gave up"};
    struct raft_history_report report;
    char text[TEXT_BYTES];
    char line[TEXT_BYTES / 4];
    size_t used = 0;

    raft_history_search(s->history, raft_history_at(s->history, number)->object, audit->states_max,
                        &report);

    text[0] = '\0';
    uint32_t i = 0;
    for (; i < report.conflict_count && i < RAFT_HISTORY_CONFLICT_MAX; i++) {
        raft_history_text(raft_history_at(s->history, report.conflict[i]), line, sizeof line);
        if (used + strlen(line) + 3 > sizeof text) {
            break;
        }
        used += (size_t)snprintf(text + used, sizeof text - used, "; %s", line);
    }

    char more[24] = "";
    raft_text_append_more(more, sizeof more, "; ", report.conflict_count - i);
    raft_audit_fail(audit, "client %u: command %llu at %llu %s%s%s%s", call->client, (ull)call->seq,
                    (ull)call->index, what, findings[report.verdict], text, more);
}

static struct outcome run_command(struct linear_state *s, raft_index index, struct raft_span bytes)
{
    struct raft_kv_command command;
    if (!raft_kv_decode(bytes, &command)) {
        return (struct outcome){.ran = true, .status = RAFT_KV_BAD};
    }

    size_t number = find_key(s, command.key);
    struct key *key = &s->keys[number];
    uint64_t value = value_at(key, index);
    switch (command.op) {
    case RAFT_KV_PUT:
        set_value(key, index, hash_value(command.value));
        return (struct outcome){.ran = true, .status = RAFT_KV_OK};
    case RAFT_KV_GET:
        return read_key(key, index);
    case RAFT_KV_DEL:
        set_value(key, index, 0);
        return (struct outcome){true, value == 0 ? RAFT_KV_NOT_FOUND : RAFT_KV_OK, 0};
    case RAFT_KV_CAS:
        return run_cas(index, key, &command);
    }
    return (struct outcome){.ran = true, .status = RAFT_KV_BAD};
}

static struct outcome run_cas(raft_index index, struct key *key,
                              const struct raft_kv_command *command)
{
    uint64_t value = value_at(key, index);
    if (value == 0) {
        return (struct outcome){.ran = true, .status = RAFT_KV_NOT_FOUND};
    }

    if (value != hash_value(command->expected)) {
        return (struct outcome){true, RAFT_KV_MISMATCH, value};
    }

    set_value(key, index, hash_value(command->value));
    return (struct outcome){.ran = true, .status = RAFT_KV_OK};
}

/* Returns the index of a key in s->keys. Adds the key if it is new. */
static size_t find_key(struct linear_state *s, struct raft_span name)
{
    uint64_t hash = raft_hash_words(RAFT_HASH_SEED, name.data, name.bytes);
    for (size_t i = 0; i < s->keys_count; i++) {
        if (s->keys[i].name == hash) {
            return i;
        }
    }

    s->keys = raft_array_reserve(s->keys, &s->keys_capacity, s->keys_count + 1, sizeof *s->keys);
    s->keys[s->keys_count] = (struct key){.name = hash};
    return s->keys_count++;
}

static void set_value(struct key *key, raft_index index, uint64_t value)
{
    key->versions =
        raft_array_reserve(key->versions, &key->capacity, key->count + 1, sizeof *key->versions);
    key->versions[key->count++] = (struct version){index, value};
}

/* Returns the newest version at or before index. */
static uint64_t value_at(const struct key *key, raft_index index)
{
    size_t low = 0;
    size_t high = key->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (key->versions[middle].index <= index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low == 0 ? 0 : key->versions[low - 1].value;
}

/* Never returns 0, which is "no such key". */
static uint64_t hash_value(struct raft_span value)
{
    return raft_hash_words(RAFT_HASH_SEED, value.data, value.bytes) | 1;
}

/* A result of the app is one byte of status, and then a value if it has one. */
static struct outcome decode_outcome(struct raft_span result, enum raft_history_action action)
{
    const uint8_t *bytes = result.data;
    struct outcome outcome = {.ran = true, .status = RAFT_KV_BAD};
    if (result.bytes == 0) {
        return outcome;
    }

    outcome.status = bytes[0];
    bool has_value =
        (action == RAFT_HISTORY_GET && bytes[0] == RAFT_KV_OK) || bytes[0] == RAFT_KV_MISMATCH;
    if (has_value || result.bytes > 1) {
        outcome.value = hash_value((struct raft_span){bytes + 1, result.bytes - 1});
    }
    return outcome;
}

static struct outcome read_key(const struct key *key, raft_index index)
{
    uint64_t value = value_at(key, index);
    return (struct outcome){true, value == 0 ? RAFT_KV_NOT_FOUND : RAFT_KV_OK, value};
}

/* Finds where an operation took place: a read at its index, a command where it ran. The index in
 * the answer may be that of a later copy, which did not run. */
static bool find_effect_index(const struct linear_state *s, const struct raft_check_call *call,
                              raft_index *index)
{
    *index = call->index;

    if (call->index == 0 || call->index > s->applied) {
        return false;
    }

    if (call->read || s->outcomes[call->index - 1].ran) {
        return true;
    }
    return raft_check_map_find(&s->runs, call->name, 0, index);
}

const struct raft_check raft_check_linear = {
    .name = "linearizability",
    .subject = RAFT_CHECK_ANSWERS,
    .bytes = sizeof(struct linear_state),
    .finish = finish,
    .on =
        {
            [RAFT_ON_APPLY] = on_apply,
            [RAFT_ON_CALL] = on_call,
            [RAFT_ON_RETURN] = on_return,
        },
};
