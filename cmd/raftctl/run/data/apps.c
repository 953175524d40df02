/* SPDX-License-Identifier: MIT */
/* The table of the apps that test clients know. */
#include "data/apps.h"

#include <string.h>

#include "app/bank.h"
#include "app/queue.h"
#include "base/assert.h"
#include "data/ask.h"

static size_t encode_kv(const struct app_command *command, void *buffer, size_t bytes)
{
    struct raft_kv_command kv = {.op = RAFT_KV_GET, .key = command->name};
    if (command->verb == APP_PUT || command->verb == APP_CAS) {
        kv.op = command->verb == APP_PUT ? RAFT_KV_PUT : RAFT_KV_CAS;
        kv.value = command->value;
        kv.expected = command->expected;
    }

    return raft_kv_encode(&kv, buffer, bytes);
}

static size_t encode_queue(const struct app_command *command, void *buffer, size_t bytes)
{
    struct raft_queue_command queue = {.op = RAFT_QUEUE_GET, .topic = command->name};
    if (command->verb == APP_LOOK) {
        queue = (struct raft_queue_command){.op = RAFT_QUEUE_TOPICS};
    } else if (command->verb == APP_CREATE) {
        queue.op = RAFT_QUEUE_CREATE;
    } else if (command->verb == APP_PUT) {
        queue.op = RAFT_QUEUE_PUT;
        queue.message = command->value;
    }

    return raft_queue_encode(&queue, buffer, bytes);
}

static size_t encode_bank(const struct app_command *command, void *buffer, size_t bytes)
{
    struct raft_bank_command bank = {.op = RAFT_BANK_QUERY};
    if (command->verb == APP_PUT) {
        bank = (struct raft_bank_command){.op = RAFT_BANK_CREDIT, .amount = 1};
    }
    return raft_bank_encode(&bank, buffer, bytes);
}

static bool decode_queue(struct raft_span bytes, struct raft_kv_result *result)
{
    const uint8_t *data = bytes.data;
    *result = (struct raft_kv_result){RAFT_KV_BAD, {data + 1, bytes.bytes - 1}};
    if (data[0] == RAFT_QUEUE_EMPTY || data[0] == RAFT_QUEUE_NO_TOPIC) {
        result->status = RAFT_KV_NOT_FOUND;
    } else if (data[0] == RAFT_QUEUE_OK) {
        result->status = RAFT_KV_OK;
    }
    return true;
}

/* Only a malformed command is an error. A credit that is refused at the balance's limit is no
 * failure of the cluster. */
static bool decode_bank(struct raft_span bytes, struct raft_kv_result *result)
{
    bool is_bad = *(const uint8_t *)bytes.data == RAFT_BANK_BAD;
    *result = (struct raft_kv_result){is_bad ? RAFT_KV_BAD : RAFT_KV_OK, {"", 0}};
    return true;
}

static const struct {
    const char *name;
    size_t (*encode)(const struct app_command *command, void *buffer, size_t bytes);
    bool (*decode)(struct raft_span bytes, struct raft_kv_result *result);
} apps[] = {[APP_KV] = {"kv", encode_kv, raft_kv_result},
            [APP_QUEUE] = {"queue", encode_queue, decode_queue},
            [APP_BANK] = {"bank", encode_bank, decode_bank}};

bool app_find(const char *name, enum app_kind *app)
{
    for (size_t i = 0; i < sizeof apps / sizeof apps[0]; i++) {
        if (strcmp(name, apps[i].name) == 0) {
            *app = (enum app_kind)i;
            return true;
        }
    }

    *app = APP_KV;
    return false;
}

struct raft_span app_encode(enum app_kind app, const struct app_command *command, void *buffer,
                            size_t bytes)
{
    const struct raft_span encoded = {buffer, apps[app].encode(command, buffer, bytes)};
    ASSERT(encoded.bytes > 0);
    return encoded;
}

bool app_only_reads(enum app_kind app, enum app_verb verb)
{
    return verb == APP_LOOK || (verb == APP_GET && app != APP_QUEUE);
}

bool app_decode(enum app_kind app, struct raft_span bytes, struct raft_kv_result *result)
{
    return bytes.bytes > 0 && apps[app].decode(bytes, result);
}

bool app_has_refused(enum app_kind app, enum app_verb verb, struct raft_span bytes,
                     struct raft_span *why)
{
    struct raft_bank_result bank;
    struct raft_kv_result kv;
    if (app == APP_BANK) {
        *why = ask_span("the balance is at its limit");
        return raft_bank_result(bytes, &bank) && bank.status == RAFT_BANK_TOO_LARGE;
    }

    if (app == APP_QUEUE) {
        *why = ask_span("the topic does not exist");
        return bytes.bytes > 0 && *(const uint8_t *)bytes.data == RAFT_QUEUE_NO_TOPIC;
    }

    if (!raft_kv_result(bytes, &kv)) {
        return false;
    }
    *why = kv.value;
    bool reads_missing_key = kv.status == RAFT_KV_NOT_FOUND && app_only_reads(app, verb);
    return kv.status != RAFT_KV_OK && !reads_missing_key;
}
