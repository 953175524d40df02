/* SPDX-License-Identifier: MIT */
/* Runs the threads that write keys only once, and then those that read them. */
#include "chaos/clients/lost_writes.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/clock.h"
#include "chaos/causes.h"
#include "chaos/run.h"
#include "data/client_keys.h"
#include "history/acked.h"

enum {
    PAUSE_MS = 50,
    READERS = 4,
    READING_MS_MAX = 60 * 1000,
    READING_MS_PLANNED = 40 * 1000, /* if the keys were read one after the other */
    READ_MS_MIN = 4,                /* of one read in this plan, so at most 10,000 keys */
    LAST_TESTS_MS = 10 * 1000,      /* the writes go on after the random faults */
    AFTER_FAULT_MS = 1000,          /* half of the keys are reserved for this time */
    /* A stale miss counts after this time and so many election timeouts: twice the age that the
     * trial of the recipe allows. */
    SETTLE_MS = 4000,
    SETTLE_TIMEOUTS = 4,
    STALL_MS = 15 * 1000 /* after that, the reads end if none has decided a key for so long */
};

/* The lock of `clients` guards all that the threads change. Times are those of raft_clock_ms(). */
struct chaos_writes {
    struct chaos_clients *clients;
    struct raft_target nodes;
    struct client_pool pool;
    uint32_t first_reader; /* position in `nodes` of the node that the readers ask first */
    struct raft_acked acked;
    struct client_keys keys;
    uint64_t topic;      /* of a queue */
    uint64_t sent;       /* writes; each has its number as its value */
    uint64_t calm_count; /* acknowledged writes that began long after a fault */
    uint64_t span_ms;    /* over which the writes are spread */
    uint64_t fault_ms;   /* of the last fault */
    uint64_t settled_ms; /* a miss counts if its read began at this time or later */
};

/* Sends a request without the lock, which the caller holds. Returns whether it was executed. */
static bool send_request(struct client_thread *self, struct client_request *request)
{
    const struct chaos_writes *writes = self->pool->context;
    struct chaos_clients *clients = writes->clients;
    const struct raft_client_target target = {.only = request->node,
                                              .timeout_ms = clients->answer_ms};
    struct raft_client_answer answer;
    request->app = clients->answers.app;
    request->doubts_text = clients->answers.lacks_status;
    pthread_mutex_unlock(&clients->lock);
    request->begin_ms = raft_clock_ms();
    client_request_send(request->app, self->client, &request->facts, &target, &answer);
    request->end_ms = raft_clock_ms();
    pthread_mutex_lock(&clients->lock);
    bool is_done = client_request_read(request, &answer);
    if (request->is_doubted) {
        clients->answers.doubted = *request;
    }
    return is_done;
}

/* Pauses without the lock, which the caller holds. */
static void pause_after(struct chaos_clients *clients, const struct client_request *request)
{
    int ms = chaos_clients_pause_ms(clients, request->end_ms - request->begin_ms);
    pthread_mutex_unlock(&clients->lock);
    (void)poll(NULL, 0, MAX(ms, PAUSE_MS));
    pthread_mutex_lock(&clients->lock);
}

static bool may_write(const struct chaos_writes *writes, bool is_calm)
{
    uint64_t read_ms = chaos_clients_read_ms(writes->clients);
    uint64_t passed_ms = raft_clock_ms() - writes->clients->begin_ms;
    uint64_t allowed = READING_MS_PLANNED / MAX(read_ms, READ_MS_MIN) *
                       MIN(passed_ms, writes->span_ms) / writes->span_ms;
    return writes->acked.count <= allowed && (!is_calm || writes->calm_count <= allowed / 2);
}

static void write_key(struct client_thread *self, struct client_request *request, bool is_calm)
{
    struct chaos_writes *writes = self->pool->context;
    bool is_queue = writes->clients->answers.app == APP_QUEUE;
    struct raft_acked_write write = {.value = ++writes->sent, .node = request->node};
    write.key = is_queue ? writes->topic : client_keys_next(self->pool->call, &writes->keys);
    request->facts = (struct raft_history_operation){
        .action = RAFT_HISTORY_PUT, .object = write.key, .argument = write.value};
    if (send_request(self, request)) {
        write.ms = request->end_ms - writes->clients->begin_ms;
        raft_acked_add(&writes->acked, &write);
        if (is_calm) {
            writes->calm_count++;
        }
    }
}

static void write_keys(struct client_thread *self)
{
    struct chaos_writes *writes = self->pool->context;
    pthread_mutex_lock(&writes->clients->lock);
    while (!self->pool->is_over) {
        struct client_request request = {.node = writes->nodes.ids[self->number]};
        bool is_calm = raft_clock_ms() > writes->fault_ms + AFTER_FAULT_MS;
        if (may_write(writes, is_calm)) {
            write_key(self, &request, is_calm);
        }
        pause_after(writes->clients, &request);
    }
    pthread_mutex_unlock(&writes->clients->lock);
}

/* Stays with a node while it answers. */
static void read_keys(struct client_thread *self)
{
    struct chaos_writes *writes = self->pool->context;
    struct raft_acked_write *write = NULL;
    uint32_t position = writes->first_reader;
    pthread_mutex_lock(&writes->clients->lock);
    while (!self->pool->is_over && (write = raft_acked_next(&writes->acked)) != NULL) {
        while ((write->missing >> position & 1) != 0) { /* An unread key has a node left. */
            position = (position + 1) % writes->nodes.count;
        }
        struct client_request request = {
            .facts = {.action = RAFT_HISTORY_GET, .object = write->key},
            .node = writes->nodes.ids[position]};
        bool is_answered = send_request(self, &request);
        uint64_t value = request.facts.result;
        if (is_answered && (value == write->value || request.begin_ms >= writes->settled_ms)) {
            raft_acked_note(&writes->acked, write, UINT64_C(1) << position, value);
        } else {
            position = (position + 1) % writes->nodes.count;
            pause_after(writes->clients, &request);
        }
    }
    pthread_mutex_unlock(&writes->clients->lock);
}

/* Takes all messages of the topic. Those that have not come are lost, unless a get with an unknown
 * outcome may have taken them. */
static void read_topic(struct client_thread *self)
{
    struct chaos_writes *writes = self->pool->context;
    bool is_empty = false;
    bool is_certain = true;
    pthread_mutex_lock(&writes->clients->lock);
    while (!self->pool->is_over && !is_empty) {
        struct client_request request = {
            .facts = {.action = RAFT_HISTORY_GET, .object = writes->topic}};
        is_certain &= send_request(self, &request) || request.is_refused;
        is_empty = request.facts.status == RAFT_HISTORY_ABSENT;
        for (size_t i = 0; i < writes->acked.count; i++) {
            struct raft_acked_write *write = &writes->acked.writes[i];
            if (write->state == RAFT_ACKED_UNREAD &&
                (is_empty ? is_certain : write->value == request.facts.result)) {
                raft_acked_note(&writes->acked, write, 0, request.facts.result);
            }
        }
    }
    pthread_mutex_unlock(&writes->clients->lock);
}

void chaos_writes_start(struct chaos *chaos, uint64_t for_ms)
{
    if (chaos->app == APP_BANK) {
        return;
    }
    struct chaos_writes *writes = chaos->writes = raft_calloc(1, sizeof *writes);
    writes->clients = chaos->clients;
    writes->nodes = chaos->before.nodes;
    writes->topic = client_keys_next(chaos->call, &writes->keys);
    writes->span_ms = for_ms + LAST_TESTS_MS;
    client_pool_open(chaos->call, &writes->pool, MAX(writes->nodes.count, READERS), writes);
    client_pool_start(&writes->pool, writes->nodes.count, write_keys);
}

void chaos_writes_note_fault(struct chaos_writes *writes)
{
    if (writes != NULL) {
        pthread_mutex_lock(&writes->clients->lock);
        writes->fault_ms = raft_clock_ms();
        pthread_mutex_unlock(&writes->clients->lock);
    }
}

uint64_t chaos_writes_settle_ms(const struct chaos *chaos)
{
    return MIN(SETTLE_MS + SETTLE_TIMEOUTS * chaos_timeout_ms(chaos), READING_MS_MAX / 2);
}

static void start_readers(struct chaos *chaos)
{
    struct chaos_writes *writes = chaos->writes;
    bool is_stale = chaos->clients->answers.has_stale_reads;
    writes->nodes = chaos->before.nodes;
    writes->settled_ms = raft_clock_ms() + (is_stale ? chaos_writes_settle_ms(chaos) : 0);
    raft_acked_begin(&writes->acked, is_stale ? UINT64_MAX >> (64 - writes->nodes.count) : 0);
    for (uint32_t i = 0; i < writes->nodes.count; i++) {
        if (writes->nodes.ids[i] == chaos->call->view->leader) {
            writes->first_reader = i;
        }
    }
    if (chaos->app == APP_QUEUE) {
        client_pool_start(&writes->pool, 1, read_topic);
    } else {
        client_pool_start(&writes->pool, READERS, read_keys);
    }
}

/* Returns a number that grows with each answer that counts. Sets *is_open if a key is unread. */
static size_t measure_progress(struct chaos_writes *writes, bool *is_open)
{
    pthread_mutex_lock(&writes->clients->lock);
    size_t progress = raft_acked_count(&writes->acked, RAFT_ACKED_KEPT);
    for (size_t i = 0; i < writes->acked.count; i++) {
        progress += (size_t)__builtin_popcountll(writes->acked.writes[i].missing);
    }
    *is_open = raft_acked_count(&writes->acked, RAFT_ACKED_UNREAD) > 0;
    pthread_mutex_unlock(&writes->clients->lock);
    return progress;
}

static int await_readers(struct chaos *chaos)
{
    uint64_t end_ms = raft_clock_ms() + READING_MS_MAX;
    uint64_t progress_ms = chaos->writes->settled_ms;
    size_t former = 0;
    bool is_open = true;
    int code = EXIT_DONE;
    while (code == EXIT_DONE && chaos->child.signal == 0 && is_open &&
           raft_clock_ms() < MIN(end_ms, progress_ms + STALL_MS)) {
        code = chaos_watch(chaos);
        size_t progress = measure_progress(chaos->writes, &is_open);
        if (progress > former) {
            progress_ms = MAX(progress_ms, raft_clock_ms());
        }
        former = progress;
    }
    return code;
}

static int accuse(struct chaos *chaos)
{
    const struct raft_acked *acked = &chaos->writes->acked;
    const struct raft_acked_write *first = acked->writes;
    char text[512];
    char causes[CHAOS_CAUSES_BYTES];
    while (first->state != RAFT_ACKED_LOST) {
        first++;
    }
    raft_acked_describe(acked, text, sizeof text);
    chaos_causes_of_loss(chaos, causes);
    chaos_accuse(chaos, text, CHAOS_NO_LOSS, causes, first->ms);
    return chaos_watch(chaos); /* It saves the evidence. */
}

int chaos_writes_check(struct chaos *chaos)
{
    if (chaos->writes == NULL) {
        return EXIT_DONE;
    }
    const struct raft_acked *acked = &chaos->writes->acked;
    client_pool_stop(&chaos->writes->pool);
    start_readers(chaos);
    int code = await_readers(chaos);
    client_pool_stop(&chaos->writes->pool);
    chaos->acked.kept = raft_acked_count(acked, RAFT_ACKED_KEPT);
    chaos->acked.lost = raft_acked_count(acked, RAFT_ACKED_LOST);
    chaos->acked.unread = raft_acked_count(acked, RAFT_ACKED_UNREAD);
    for (size_t i = 0; i < acked->count; i++) {
        if (acked->writes[i].state == RAFT_ACKED_UNREAD && acked->writes[i].missing != 0) {
            chaos->acked.doubted++;
        }
    }
    return code != EXIT_VIOLATED && chaos->acked.lost > 0 ? accuse(chaos) : code;
}

void chaos_writes_stop(struct chaos_writes **writes)
{
    if (*writes != NULL) {
        client_pool_close(&(*writes)->pool);
        raft_acked_finish(&(*writes)->acked);
    }
    free(*writes);
    *writes = NULL;
}
