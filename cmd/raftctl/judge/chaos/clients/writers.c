/* SPDX-License-Identifier: MIT */
/* Each thread chooses a node and a key, sends the write, notes its result, and pauses. */
#include "chaos/clients/writers.h"

#include <math.h>
#include <poll.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/lock.h"
#include "data/ask.h"

enum {
    READING_MS_PLANNED = 40 * 1000, /* if the keys were read one after the other */
    READ_MS_MIN = 4,                /* of one read in this plan, so at most 10,000 keys */
    LAST_TESTS_MS = 10 * 1000,      /* the writes go on after the random faults */
    AFTER_FAULT_MS = 1000           /* a write that begins later after a fault is "calm" */
};

/* These apply without clients. A list must fit into one response, so the pause doubles whenever it
 * has grown by LIST_STEP. */
enum { ANSWER_MS = 1000, PAUSE_MS = 100, OWN_PAUSE_MS = 10, LIST_STEP = 1000, DOUBLINGS_MAX = 10 };

/* Spreads as many keys over the span as can be read in READING_MS_PLANNED. */
static bool may_write(const struct chaos_writers *writers, bool is_calm)
{
    if (writers->clients == nullptr) {
        return true;
    }

    const struct write_span *span = &writers->span;
    uint64_t keys_max = READING_MS_PLANNED / MAX(writers->clients->read_ms, READ_MS_MIN);

    /* The user's faults may come at any time, and a rehearsal often ends long before its --for. So
     * a passive run reserves no keys, and writes more of them early. */
    uint64_t passed_ms = MIN(raft_clock_ms() - span->begin_ms, span->ms);
    if (writers->is_passive) {
        return (double)span->count <= (double)keys_max * cbrt((double)passed_ms / (double)span->ms);
    }

    /* The number of allowed keys grows evenly, and reaches keys_max at the end of the span. */
    uint64_t allowed = keys_max * passed_ms / span->ms;

    /* Half of the keys are kept for the moments after faults. */
    if (is_calm && span->calm_count > allowed / 2) {
        return false;
    }
    return span->count <= allowed;
}

static void note_write(struct chaos_writers *writers, const struct client_request *put,
                       bool is_calm)
{
    writers->count++;
    (void)atomic_compare_exchange_strong(&writers->first_acked_ms, &(uint64_t){0}, put->end_ms);
    timekeeper_note_ack(writers->timekeeper, (put->end_ms - put->begin_ms) * 1000);
    if (writers->clients == nullptr && !writers->is_listed) {
        return;
    }

    raft_lock(&writers->lock);
    raft_acked_add(&writers->acked,
                   &(struct raft_acked_write){.key = put->facts.object,
                                              .value = put->facts.argument,
                                              .ms = put->end_ms - writers->begin_ms,
                                              .node = put->node});
    writers->span.count++;
    if (is_calm) {
        writers->span.calm_count++;
    }
    raft_unlock(&writers->lock);
}

/* Returns false if no write is due. */
static bool prepare_write(struct chaos_writers *writers, uint32_t turn, bool is_calm,
                          struct client_request *put)
{
    raft_lock(&writers->lock);
    bool is_due = may_write(writers, is_calm);
    if (is_due) {
        uint64_t key = put->app == APP_QUEUE ? writers->topic
                                             : client_keys_next(writers->pool.call, &writers->keys);

        /* A list has no keys, so its values must differ from those of all other runs. */
        uint64_t value = writers->is_listed ? key : ++writers->sent;
        put->facts = (struct raft_history_operation){
            .action = RAFT_HISTORY_PUT, .object = key, .argument = value};
        put->node = writers->nodes.ids[turn % writers->nodes.count];
    }
    raft_unlock(&writers->lock);
    return is_due;
}

static void pause_after(const struct chaos_writers *writers, const struct client_request *put)
{
    if (writers->clients != nullptr) {
        int ms = chaos_clients_pause_ms(writers->clients, put->end_ms - put->begin_ms);
        (void)poll(nullptr, 0, MAX(ms, CHAOS_KEY_PAUSE_MS));
        return;
    }

    uint64_t steps = writers->is_listed ? writers->count / LIST_STEP : 0;
    for (int left = 1 << MIN(steps, DOUBLINGS_MAX); left > 0 && !writers->pool.is_over; left--) {
        (void)poll(nullptr, 0, PAUSE_MS); /* A short pause does no harm. */
    }
}

/* If reads may be stale, nothing shows the loss of a write that is overwritten. So in a drill the
 * clients leave the writing to these threads, for as long as those may use keys. */
static void relieve_clients(const struct chaos_writers *writers, bool is_due,
                            const struct client_request *acked)
{
    struct chaos_clients *clients = writers->clients;
    if (clients == nullptr || !writers->is_passive || !clients->answers.has_stale_reads) {
        return;
    }

    raft_lock(&clients->lock);
    clients->answers.avoids_overwrites = is_due;
    if (acked != nullptr) {
        timekeeper_note_ack(clients->timekeeper, (acked->end_ms - acked->begin_ms) * 1000);
    }
    raft_unlock(&clients->lock);
}

static void write_keys(struct client_thread *thread)
{
    struct chaos_writers *writers = thread->pool->context;
    const struct chaos_clients *clients = writers->clients;

    /* A thread stays with its node while there are as many nodes as threads. */
    for (uint32_t turn = thread->number; !thread->pool->is_over; turn += thread->pool->count) {
        struct client_request put = {.app = clients != nullptr ? clients->answers.app : APP_KV};
        bool is_calm = raft_clock_ms() > writers->fault_ms + AFTER_FAULT_MS;
        uint32_t ms = clients != nullptr ? clients->answer_ms : ANSWER_MS;
        bool is_due = prepare_write(writers, turn, is_calm, &put);
        relieve_clients(writers, is_due, nullptr);

        if (is_due && client_request_run(&put, thread->client, ms, nullptr)) {
            note_write(writers, &put, is_calm);
            relieve_clients(writers, true, &put);
        }

        pause_after(writers, &put);
    }
}

static void write_own_command(struct client_thread *thread)
{
    struct chaos_writers *writers = thread->pool->context;
    const struct raft_client_target target = {.timeout_ms = ANSWER_MS};
    struct raft_client_answer answer;

    while (!thread->pool->is_over) {
        ask_send(thread->client, writers->own_command, RAFT_READ_NOT, &target, &answer);
        if (answer.outcome == RAFT_CLIENT_OK) {
            writers->count++;
        }

        (void)poll(nullptr, 0, OWN_PAUSE_MS); /* A short pause does no harm. */
    }
}

void chaos_writers_start(struct call *call, struct chaos_writers *writers,
                         const struct raft_target *nodes, uint64_t for_ms)
{
    if (writers->own_command.bytes > 0) {
        client_pool_open(call, &writers->pool, 1, writers);
        client_pool_start(&writers->pool, 1, write_own_command);
        return;
    }

    writers->nodes = *nodes;
    writers->topic = client_keys_next(call, &writers->keys);
    chaos_writers_renew(writers, for_ms);

    /* Clients have a timekeeper of their own. During a stall, the puts of one could let a list
     * outgrow one response. */
    if (writers->clients == nullptr && !writers->is_listed) {
        writers->timekeeper = timekeeper_start_for_keys(call);
    }

    client_pool_open(call, &writers->pool, nodes->count, writers);
    client_pool_start(&writers->pool, nodes->count, write_keys);
}

void chaos_writers_set_nodes(struct chaos_writers *writers, const struct raft_target *nodes)
{
    raft_lock(&writers->lock);
    writers->nodes = *nodes;
    raft_unlock(&writers->lock);
}

void chaos_writers_renew(struct chaos_writers *writers, uint64_t for_ms)
{
    raft_lock(&writers->lock);
    writers->span = (struct write_span){.begin_ms = raft_clock_ms(), .ms = for_ms + LAST_TESTS_MS};
    raft_unlock(&writers->lock);
}

void chaos_writers_stop(struct chaos_writers *writers)
{
    client_pool_stop(&writers->pool);
    timekeeper_stop(&writers->timekeeper);
}

void chaos_writers_finish(struct chaos_writers *writers)
{
    chaos_writers_stop(writers);
    client_pool_close(&writers->pool);
    raft_acked_finish(&writers->acked);
}
