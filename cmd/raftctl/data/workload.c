/* SPDX-License-Identifier: MIT */
/* Encodes and sends the requests of `load` and `bench` for each app. `number` counts the changes
 * from 1; WORKLOAD_READ stands for a read. A queue gets one create, then put and get in turn. */
#include "data/workload.h"

#include <string.h>

#include "app/bank.h"
#include "app/kv.h"
#include "app/queue.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "data/ask.h"

static size_t encode(const struct workload *workload, uint64_t number, void *buffer, size_t bytes)
{
    bool reads = number == WORKLOAD_READ;
    const struct raft_span none = {NULL, 0};
    if (strcmp(workload->app, "bank") == 0) {
        const struct raft_bank_command bank = {.op = reads ? RAFT_BANK_QUERY : RAFT_BANK_CREDIT,
                                               .amount = reads ? 0 : 1};
        return raft_bank_encode(&bank, buffer, bytes);
    }
    if (strcmp(workload->app, "queue") == 0) {
        enum raft_queue_op op = RAFT_QUEUE_GET;
        if (reads) {
            op = RAFT_QUEUE_TOPICS;
        } else if (number == 1) {
            op = RAFT_QUEUE_CREATE;
        } else if (number % 2 == 0) {
            op = RAFT_QUEUE_PUT;
        }
        const struct raft_queue_command queue = {.op = op,
                                                 .topic = reads ? none : ask_span(workload->name),
                                                 .message =
                                                     op == RAFT_QUEUE_PUT ? workload->value : none};
        return raft_queue_encode(&queue, buffer, bytes);
    }
    const struct raft_kv_command kv = {.op = reads ? RAFT_KV_GET : RAFT_KV_PUT,
                                       .key = ask_span(workload->name),
                                       .value = reads ? none : workload->value};
    return raft_kv_encode(&kv, buffer, bytes);
}

struct raft_span workload_encode(const struct workload *workload, uint64_t number, void *buffer,
                                 size_t bytes)
{
    struct raft_span command = {buffer, encode(workload, number, buffer, bytes)};
    ASSERT(command.bytes > 0);
    return command;
}

/* Returns whether the app has answered with an error. *why is meaningful only then. */
static bool is_refused(const char *app, uint64_t number, struct raft_span result,
                       struct raft_span *why)
{
    struct raft_bank_result bank;
    struct raft_kv_result kv;
    if (strcmp(app, "bank") == 0) {
        *why = ask_span("the balance is at its limit");
        return raft_bank_result(result, &bank) && bank.status == RAFT_BANK_TOO_LARGE;
    }
    if (strcmp(app, "queue") == 0) {
        *why = ask_span("the topic does not exist");
        return result.bytes > 0 && *(const uint8_t *)result.data == RAFT_QUEUE_NO_TOPIC;
    }
    if (strcmp(app, "kv") != 0 || !raft_kv_result(result, &kv)) {
        return false;
    }
    *why = kv.value;
    bool reads_missing_key = kv.status == RAFT_KV_NOT_FOUND && number == WORKLOAD_READ;
    return kv.status != RAFT_KV_OK && !reads_missing_key;
}

void workload_check(const struct workload *workload, uint64_t number,
                    struct raft_client_answer *answer)
{
    struct raft_span why;
    char text[120];
    if (answer->outcome != RAFT_CLIENT_OK ||
        !is_refused(workload->app, number, answer->result, &why)) {
        return;
    }
    raft_text_escape(why, text, sizeof text);
    *answer = (struct raft_client_answer){.outcome = RAFT_CLIENT_REFUSED, .node = answer->node};
    snprintf(answer->why, sizeof answer->why, "n%u refused: %s", answer->node,
             text[0] != 0 ? text : "no reason given");
}

void workload_send(const struct workload *workload, uint64_t number, void *buffer, size_t bytes,
                   struct raft_client_answer *answer)
{
    ask_send(workload->client, workload_encode(workload, number, buffer, bytes),
             number == WORKLOAD_READ ? RAFT_READ_INDEX : RAFT_READ_NOT, &workload->target, answer);
    workload_check(workload, number, answer);
}

uint64_t workload_now_us(void)
{
    return raft_clock_ns() / 1000;
}
