/* SPDX-License-Identifier: MIT */
/* Writes keys that are never read. */
#include "chaos/clients/write_only.h"

#include <poll.h>
#include <string.h>

#include "data/ask.h"
#include "data/client_keys.h"
#include "data/client_request.h"

enum { ANSWER_MS = 1000, PAUSE_MS = 100, OWN_PAUSE_MS = 10 };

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

static void write_own_command(struct client_thread *thread)
{
    struct chaos_puts *puts = thread->pool->context;
    const struct raft_client_target target = {.timeout_ms = ANSWER_MS};
    struct raft_client_answer answer;

    while (!thread->pool->is_over) {
        ask_send(thread->client, ask_span(puts->own_command), RAFT_READ_NOT, &target, &answer);
        if (answer.outcome == RAFT_CLIENT_OK) {
            puts->acked++;
        }

        (void)poll(NULL, 0, OWN_PAUSE_MS); /* A short pause does no harm. */
    }
}

void chaos_puts_start_own(struct call *call, struct chaos_puts *puts)
{
    static struct raft_spec spec;
    must(call_spec(call, &spec));
    if (spec.write[0] == 0) {
        return;
    }

    puts->is_used = true;
    memcpy(puts->own_command, spec.write, sizeof puts->own_command);
    client_pool_open(call, &puts->pool, 1, puts);
    client_pool_start(&puts->pool, 1, write_own_command);
}

void chaos_puts_stop(struct chaos_puts *puts)
{
    client_pool_close(&puts->pool);
}
