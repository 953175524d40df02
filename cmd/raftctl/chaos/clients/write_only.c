/* SPDX-License-Identifier: MIT */
/* Writes keys that are never read. */
#include "chaos/clients/write_only.h"

#include <poll.h>

#include "data/client_keys.h"
#include "data/client_request.h"

enum { ANSWER_MS = 1000, PAUSE_MS = 100 };

static void write_keys(struct client_thread *thread)
{
    struct chaos_puts *puts = thread->pool->context;
    const struct raft_client_target target = {.only = puts->nodes.ids[thread->number],
                                              .timeout_ms = ANSWER_MS};
    struct client_keys keys = {0};
    struct raft_client_answer answer;

    for (uint64_t value = 1; !thread->pool->is_over; value++) {
        struct client_request put = {
            .facts = {.action = RAFT_HISTORY_PUT,
                      .object = client_keys_next(thread->pool->call, &keys),
                      .argument = value}};
        client_request_send(APP_KV, thread->client, &put.facts, &target, &answer);
        if (client_request_read(&put, &answer)) {
            puts->acked++;
        }

        (void)poll(NULL, 0, PAUSE_MS); /* A short pause does no harm. */
    }
}

void chaos_puts_start(struct call *call, const struct raft_target *nodes, struct chaos_puts *puts)
{
    puts->is_used = true;
    puts->nodes = *nodes;
    client_pool_open(call, &puts->pool, nodes->count, puts);
    client_pool_start(&puts->pool, nodes->count, write_keys);
}

void chaos_puts_stop(struct chaos_puts *puts)
{
    client_pool_close(&puts->pool);
}
