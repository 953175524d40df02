/* SPDX-License-Identifier: MIT */
#include "data.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/bank.h"
#include "app/kv.h"
#include "app/queue.h"
#include "base/assert.h"
#include "base/bytes.h"

enum { NUMBER_BYTES = 8, LENGTH_BITS = 24, AMOUNT_MAX = 100 };

/* -- values -------------------------------------------------------------------------------------*/

uint64_t data_new_value(uint32_t bytes)
{
    static atomic_uint_fast64_t count;
    uint64_t length = bytes > NUMBER_BYTES ? bytes : NUMBER_BYTES;
    return (atomic_fetch_add(&count, 1) + 1) << LENGTH_BITS | length;
}

/* The caller frees the data. */
static struct raft_span make_value(uint64_t value)
{
    size_t bytes = value & ((1U << LENGTH_BITS) - 1);
    uint8_t *data = malloc(bytes + NUMBER_BYTES); /* Value 0 has no bytes, but a number. */
    ASSERT(data != nullptr);
    memset(data, (uint8_t)(value >> LENGTH_BITS), bytes);
    (void)raft_bytes_put(data, value, NUMBER_BYTES);
    return (struct raft_span){data, bytes};
}

uint64_t data_read_value(struct raft_span span)
{
    const uint8_t *bytes = span.data;
    uint64_t value = span.bytes >= NUMBER_BYTES ? raft_bytes_get(bytes, NUMBER_BYTES) : 0;
    bool is_whole = value != 0 && (value & ((1U << LENGTH_BITS) - 1)) == span.bytes;
    for (size_t i = NUMBER_BYTES; i < span.bytes && is_whole; i++) {
        is_whole = bytes[i] == (uint8_t)(value >> LENGTH_BITS);
    }
    return is_whole ? value : 0;
}

struct raft_span data_name(uint64_t object, char name[DATA_NAME_BYTES])
{
    int bytes = snprintf(name, DATA_NAME_BYTES, "everyday-%u", (unsigned)object);
    return (struct raft_span){name, (size_t)bytes};
}

uint64_t data_find_object(struct raft_span span)
{
    char name[DATA_NAME_BYTES];
    for (uint64_t object = 1; object <= DATA_OBJECTS_MAX; object++) {
        struct raft_span own = data_name(object, name);
        if (own.bytes == span.bytes && memcmp(own.data, span.data, span.bytes) == 0) {
            return object;
        }
    }
    return 0;
}

static struct raft_span rest_of(struct raft_span result)
{
    return (struct raft_span){(const uint8_t *)result.data + 1, result.bytes - 1};
}

/* -- the key-value store ------------------------------------------------------------------------*/

static void draw_kv(struct raft_history_operation *operation, uint32_t add_percent,
                    struct raft_random *random)
{
    static const enum raft_history_action others[] = {RAFT_HISTORY_GET, RAFT_HISTORY_DEL,
                                                      RAFT_HISTORY_CAS};
    operation->action = raft_random_below(random, 100) < add_percent
                            ? RAFT_HISTORY_PUT
                            : others[raft_random_below(random, 3)];
}

static size_t encode_kv(const struct raft_history_operation *operation, uint8_t *command)
{
    static const enum raft_kv_op ops[] = {[RAFT_HISTORY_GET] = RAFT_KV_GET,
                                          [RAFT_HISTORY_PUT] = RAFT_KV_PUT,
                                          [RAFT_HISTORY_DEL] = RAFT_KV_DEL,
                                          [RAFT_HISTORY_CAS] = RAFT_KV_CAS};
    char name[DATA_NAME_BYTES];
    struct raft_span expected = make_value(operation->expected);
    struct raft_span value = make_value(operation->argument);
    struct raft_kv_command words = {.op = ops[operation->action],
                                    .key = data_name(operation->object, name)};
    if (words.op == RAFT_KV_CAS) {
        words.expected = expected;
    }
    if (words.op == RAFT_KV_CAS || words.op == RAFT_KV_PUT) {
        words.value = value;
    }
    size_t bytes = raft_kv_encode(&words, command, DATA_COMMAND_BYTES_MAX);
    free((void *)(uintptr_t)expected.data);
    free((void *)(uintptr_t)value.data);
    return bytes;
}

static bool decode_kv(struct raft_history_operation *operation, struct raft_span result)
{
    uint8_t status = result.bytes > 0 ? *(const uint8_t *)result.data : RAFT_KV_BAD;
    bool has_value = status == RAFT_KV_MISMATCH ||
                     (status == RAFT_KV_OK && operation->action == RAFT_HISTORY_GET);
    if (status == RAFT_KV_OK) {
        operation->status = RAFT_HISTORY_OK;
    } else if (status == RAFT_KV_NOT_FOUND) {
        operation->status = RAFT_HISTORY_ABSENT;
    } else {
        operation->status = RAFT_HISTORY_MISMATCH;
    }
    operation->result = has_value ? data_read_value(rest_of(result)) : 0;
    return status < RAFT_KV_BAD && (!has_value || operation->result != 0);
}

/* -- the queue ----------------------------------------------------------------------------------*/

static void draw_queue(struct raft_history_operation *operation, uint32_t add_percent,
                       struct raft_random *random)
{
    bool adds = raft_random_below(random, 100) < add_percent;
    operation->action = adds ? RAFT_HISTORY_PUSH : RAFT_HISTORY_POP;
}

static size_t encode_queue(const struct raft_history_operation *operation, uint8_t *command)
{
    char name[DATA_NAME_BYTES];
    struct raft_span value = make_value(operation->argument);
    struct raft_queue_command words = {.op = RAFT_QUEUE_GET,
                                       .topic = data_name(operation->object, name)};
    if (operation->action == RAFT_HISTORY_PUSH) {
        words.op = RAFT_QUEUE_PUT;
        words.message = value;
    }
    size_t bytes = raft_queue_encode(&words, command, DATA_COMMAND_BYTES_MAX);
    free((void *)(uintptr_t)value.data);
    return bytes;
}

static bool decode_queue(struct raft_history_operation *operation, struct raft_span result)
{
    uint8_t status = result.bytes > 0 ? *(const uint8_t *)result.data : RAFT_QUEUE_BAD;
    bool has_value = status == RAFT_QUEUE_OK && operation->action == RAFT_HISTORY_POP;
    operation->status = status == RAFT_QUEUE_OK ? RAFT_HISTORY_OK : RAFT_HISTORY_ABSENT;
    operation->result = has_value ? data_read_value(rest_of(result)) : 0;
    return (status == RAFT_QUEUE_OK || status == RAFT_QUEUE_EMPTY) &&
           (!has_value || operation->result != 0);
}

/* -- the bank -----------------------------------------------------------------------------------*/

static void draw_bank(struct raft_history_operation *operation, uint32_t add_percent,
                      struct raft_random *random)
{
    bool adds = raft_random_below(random, 100) < add_percent;
    operation->action = adds ? RAFT_HISTORY_CREDIT : RAFT_HISTORY_DEBIT;
    operation->argument = raft_random_below(random, AMOUNT_MAX) + 1;
}

static size_t encode_bank(const struct raft_history_operation *operation, uint8_t *command)
{
    enum raft_bank_op op = RAFT_BANK_DEBIT;
    if (operation->action == RAFT_HISTORY_QUERY) {
        op = RAFT_BANK_QUERY;
    } else if (operation->action == RAFT_HISTORY_CREDIT) {
        op = RAFT_BANK_CREDIT;
    }
    const struct raft_bank_command words = {.op = op, .amount = (int64_t)operation->argument};
    return raft_bank_encode(&words, command, DATA_COMMAND_BYTES_MAX);
}

static bool decode_bank(struct raft_history_operation *operation, struct raft_span result)
{
    struct raft_bank_result words;
    bool is_good = raft_bank_result(result, &words) &&
                   (words.status == RAFT_BANK_OK || words.status == RAFT_BANK_OVERDRAWN);
    operation->status =
        is_good && words.status == RAFT_BANK_OK ? RAFT_HISTORY_OK : RAFT_HISTORY_REFUSED;
    operation->result = is_good ? (uint64_t)words.balance : 0;
    return is_good;
}

const struct data_app *data_find_app(const char *name)
{
    static const struct data_app apps[] = {
        {"kv", &raft_history_register, DATA_OBJECTS_MAX, draw_kv, encode_kv, decode_kv},
        {"queue", &raft_history_queue, 64, draw_queue, encode_queue, decode_queue},
        {"bank", &raft_history_bank, 1, draw_bank, encode_bank, decode_bank},
    };
    for (size_t i = 0; i < sizeof apps / sizeof apps[0]; i++) {
        if (strcmp(apps[i].name, name) == 0) {
            return &apps[i];
        }
    }
    return nullptr;
}
