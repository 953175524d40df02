/* SPDX-License-Identifier: MIT */
/* Encodes the requests of chaos's clients, and decodes the results, for each app. */
#include "chaos/chaos_apps.h"

#include <inttypes.h>
#include <string.h>

#include "app/bank.h"
#include "app/queue.h"
#include "data/ask.h"

enum { WORD_BYTES = 32, COMMAND_BYTES = 256 };

bool chaos_app_find(const char *name, enum chaos_app *app)
{
    if (strcmp(name, "queue") == 0) {
        *app = CHAOS_QUEUE;
    } else if (strcmp(name, "bank") == 0) {
        *app = CHAOS_BANK;
    } else {
        *app = CHAOS_KV;
    }
    return *app != CHAOS_KV || strcmp(name, "kv") == 0;
}

/* The number 0 gives no digits. */
static struct raft_span write_word(char word[WORD_BYTES], const char *prefix, uint64_t number)
{
    (void)snprintf(word, WORD_BYTES, "%s%.0" PRIu64, prefix, number);
    return ask_span(word);
}

static size_t encode_for_queue(enum raft_queue_op op, uint64_t key, uint64_t value, uint8_t *bytes)
{
    char words[2][WORD_BYTES];
    const struct raft_queue_command queue = {.op = op,
                                             .topic = write_word(words[0], "chaos-", key),
                                             .message = write_word(words[1], "", value)};
    return raft_queue_encode(&queue, bytes, COMMAND_BYTES);
}

static size_t encode(enum chaos_app app, const struct raft_history_operation *request,
                     uint8_t *bytes)
{
    bool is_get = request->action == RAFT_HISTORY_GET;
    char words[3][WORD_BYTES];
    if (app == CHAOS_QUEUE) {
        return encode_for_queue(is_get ? RAFT_QUEUE_GET : RAFT_QUEUE_PUT, request->object,
                                request->argument, bytes);
    }
    if (app == CHAOS_BANK) {
        const struct raft_bank_command bank = {is_get ? RAFT_BANK_QUERY : RAFT_BANK_CREDIT,
                                               is_get ? 0 : 1};
        return raft_bank_encode(&bank, bytes, COMMAND_BYTES);
    }
    enum raft_kv_op op = RAFT_KV_PUT;
    if (is_get) {
        op = RAFT_KV_GET;
    } else if (request->expected != 0) {
        op = RAFT_KV_CAS;
    }
    const struct raft_kv_command kv = {.op = op,
                                       .key = write_word(words[0], "", request->object),
                                       .expected = write_word(words[1], "", request->expected),
                                       .value = write_word(words[2], "", request->argument)};
    return raft_kv_encode(&kv, bytes, COMMAND_BYTES);
}

void chaos_app_send(enum chaos_app app, struct raft_client *client,
                    const struct raft_history_operation *request,
                    const struct raft_client_target *target, struct raft_client_answer *answer)
{
    uint8_t bytes[2][COMMAND_BYTES];
    struct raft_kv_result result;
    bool is_get = request->action == RAFT_HISTORY_GET;
    const struct raft_span command = {bytes[0], encode(app, request, bytes[0])};
    ask_send(client, command, is_get && app != CHAOS_QUEUE ? RAFT_READ_INDEX : RAFT_READ_NOT,
             target, answer);
    if (app == CHAOS_QUEUE && !is_get && answer->outcome == RAFT_CLIENT_OK &&
        chaos_app_result(app, answer->result, &result) && result.status == RAFT_KV_NOT_FOUND) {
        const struct raft_span create = {
            bytes[1], encode_for_queue(RAFT_QUEUE_CREATE, request->object, 0, bytes[1])};
        ask_send(client, create, RAFT_READ_NOT, target, answer);
        ask_send(client, command, RAFT_READ_NOT, target, answer);
    }
}

bool chaos_app_result(enum chaos_app app, struct raft_span bytes, struct raft_kv_result *result)
{
    if (app == CHAOS_KV || bytes.bytes == 0) {
        return raft_kv_result(bytes, result);
    }
    const uint8_t *data = bytes.data;
    if (app == CHAOS_BANK) { /* A full account is no failure of the cluster. */
        *result =
            (struct raft_kv_result){data[0] == RAFT_BANK_BAD ? RAFT_KV_BAD : RAFT_KV_OK, {"", 0}};
        return true;
    }
    bool is_absent = data[0] == RAFT_QUEUE_EMPTY || data[0] == RAFT_QUEUE_NO_TOPIC;
    if (is_absent) {
        result->status = RAFT_KV_NOT_FOUND;
    } else if (data[0] == RAFT_QUEUE_OK) {
        result->status = RAFT_KV_OK;
    } else {
        result->status = RAFT_KV_BAD;
    }
    result->value = (struct raft_span){data + 1, bytes.bytes - 1};
    return true;
}
