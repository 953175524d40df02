/* SPDX-License-Identifier: MIT */
/* Runs the threads that write keys only once, and then those that read them. */
#include "chaos/chaos_writes.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/clock.h"
#include "chaos/chaos_causes.h"
#include "chaos/chaos_watch.h"
#include "data/ask.h"
#include "history/acked.h"

enum {
    KEY_OFFSET = 1000000000, /* from the keys of the other clients; the sum fits into 31 bits */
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

struct writes_thread {
    struct chaos_writes *writes;
    pthread_t thread;
    struct raft_client *client;
    uint32_t position; /* in `nodes`, of the node that it asks */
};

/* The lock of `clients` guards all that the threads change. Times are those of raft_clock_ms(). */
struct chaos_writes {
    struct chaos_clients *clients;
    struct raft_target nodes;
    struct writes_thread threads[RAFT_NODES_MAX];
    uint32_t threads_count;
    atomic_bool is_over;
    struct raft_acked acked;
    uint64_t first_key;
    uint64_t sent;       /* writes; each has its number as its value */
    uint64_t calm_count; /* acknowledged writes that began long after a fault */
    uint64_t span_ms;    /* over which the writes are spread */
    uint64_t fault_ms;   /* of the last fault */
    uint64_t settled_ms; /* a miss counts if its read began at this time or later */
};

/* Sends a request without the lock, which the caller holds. Returns whether it was executed. */
static bool send_request(struct writes_thread *self, struct chaos_request *request)
{
    struct chaos_clients *clients = self->writes->clients;
    const struct raft_client_target target = {.only = request->node,
                                              .timeout_ms = clients->answer_ms};
    struct raft_client_answer answer;
    request->app = clients->answers.app;
    pthread_mutex_unlock(&clients->lock);
    request->begin_ms = raft_clock_ms();
    chaos_app_send(request->app, self->client, &request->facts, &target, &answer);
    request->end_ms = raft_clock_ms();
    pthread_mutex_lock(&clients->lock);
    return chaos_answers_read(request, &answer) && !chaos_answers_doubt(&clients->answers, request);
}

/* Pauses without the lock, which the caller holds. */
static void pause_after(struct chaos_clients *clients, const struct chaos_request *request)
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

static void write_key(struct writes_thread *self, struct chaos_request *request, bool is_calm)
{
    struct chaos_writes *writes = self->writes;
    bool is_queue = writes->clients->answers.app == CHAOS_QUEUE;
    struct raft_acked_write write = {.value = ++writes->sent, .node = request->node};
    write.key = writes->first_key + (is_queue ? 0 : write.value);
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

static void *write_keys(void *context)
{
    struct writes_thread *self = context;
    struct chaos_writes *writes = self->writes;
    pthread_mutex_lock(&writes->clients->lock);
    while (!atomic_load(&writes->is_over)) {
        struct chaos_request request = {.node = writes->nodes.ids[self->position]};
        bool is_calm = raft_clock_ms() > writes->fault_ms + AFTER_FAULT_MS;
        if (may_write(writes, is_calm)) {
            write_key(self, &request, is_calm);
        }
        pause_after(writes->clients, &request);
    }
    pthread_mutex_unlock(&writes->clients->lock);
    return NULL;
}

/* Stays with a node while it answers. */
static void *read_keys(void *context)
{
    struct writes_thread *self = context;
    struct chaos_writes *writes = self->writes;
    struct raft_acked_write *write = NULL;
    pthread_mutex_lock(&writes->clients->lock);
    while (!atomic_load(&writes->is_over) && (write = raft_acked_next(&writes->acked)) != NULL) {
        while ((write->missing >> self->position & 1) != 0) { /* An unread key has a node left. */
            self->position = (self->position + 1) % writes->nodes.count;
        }
        struct chaos_request request = {.facts = {.action = RAFT_HISTORY_GET, .object = write->key},
                                        .node = writes->nodes.ids[self->position]};
        bool is_answered = send_request(self, &request);
        uint64_t value = request.facts.result;
        if (value == 0 && request.facts.status != RAFT_HISTORY_ABSENT) {
            value = UINT64_MAX; /* It is no number. */
        }
        if (is_answered && (value == write->value || request.begin_ms >= writes->settled_ms)) {
            raft_acked_note(&writes->acked, write, UINT64_C(1) << self->position, value);
        } else {
            self->position = (self->position + 1) % writes->nodes.count;
            pause_after(writes->clients, &request);
        }
    }
    pthread_mutex_unlock(&writes->clients->lock);
    return NULL;
}

/* Takes all messages of the topic. Those that have not come are lost, unless a get with an unknown
 * outcome may have taken them. */
static void *read_topic(void *context)
{
    struct writes_thread *self = context;
    struct chaos_writes *writes = self->writes;
    bool is_empty = false;
    bool is_certain = true;
    pthread_mutex_lock(&writes->clients->lock);
    while (!atomic_load(&writes->is_over) && !is_empty) {
        struct chaos_request request = {
            .facts = {.action = RAFT_HISTORY_GET, .object = writes->first_key}};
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
    return NULL;
}

static void start_thread(struct chaos *chaos, uint32_t position, void *(*run)(void *))
{
    struct writes_thread *thread = &chaos->writes->threads[chaos->writes->threads_count++];
    *thread = (struct writes_thread){.writes = chaos->writes, .position = position};
    must(ask_open_client(chaos->call, NULL, &thread->client));
    int failed = pthread_create(&thread->thread, NULL, run, thread);
    ASSERT(failed == 0);
}

static void stop_threads(struct chaos_writes *writes)
{
    atomic_store(&writes->is_over, true);
    for (uint32_t i = 0; i < writes->threads_count; i++) {
        raft_client_abort(writes->threads[i].client);
    }
    for (uint32_t i = 0; i < writes->threads_count; i++) {
        int failed = pthread_join(writes->threads[i].thread, NULL);
        ASSERT(failed == 0);
        raft_client_close(&writes->threads[i].client);
    }
    writes->threads_count = 0;
    atomic_store(&writes->is_over, false);
}

void chaos_writes_start(struct chaos *chaos, uint64_t for_ms)
{
    if (chaos->app == CHAOS_BANK) {
        return;
    }
    struct chaos_writes *writes = chaos->writes = raft_calloc(1, sizeof *writes);
    writes->clients = chaos->clients;
    writes->nodes = chaos->before.nodes;
    writes->first_key = chaos->clients->answers.first_key + KEY_OFFSET;
    writes->span_ms = for_ms + LAST_TESTS_MS;
    for (uint32_t i = 0; i < writes->nodes.count; i++) {
        start_thread(chaos, i, write_keys);
    }
}

void chaos_writes_note_fault(struct chaos_writes *writes)
{
    if (writes != NULL) {
        pthread_mutex_lock(&writes->clients->lock);
        writes->fault_ms = raft_clock_ms();
        pthread_mutex_unlock(&writes->clients->lock);
    }
}

static void start_readers(struct chaos *chaos)
{
    struct chaos_writes *writes = chaos->writes;
    bool is_stale = chaos->clients->answers.has_stale_reads;
    uint64_t settle_ms = SETTLE_MS + SETTLE_TIMEOUTS * chaos_timeout_ms(chaos);
    uint32_t leader = 0;
    writes->nodes = chaos->before.nodes;
    writes->settled_ms = raft_clock_ms() + (is_stale ? MIN(settle_ms, READING_MS_MAX / 2) : 0);
    raft_acked_begin(&writes->acked, is_stale ? UINT64_MAX >> (64 - writes->nodes.count) : 0);
    for (uint32_t i = 0; i < writes->nodes.count; i++) {
        if (writes->nodes.ids[i] == chaos->call->view->leader) {
            leader = i;
        }
    }
    for (uint32_t i = 0; i < (chaos->app == CHAOS_QUEUE ? 1 : READERS); i++) {
        start_thread(chaos, leader, chaos->app == CHAOS_QUEUE ? read_topic : read_keys);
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
    chaos_accuse(chaos, text, "an acknowledged write is never lost", causes, first->ms);
    return chaos_watch(chaos); /* It saves the evidence. */
}

int chaos_writes_check(struct chaos *chaos)
{
    if (chaos->writes == NULL) {
        return EXIT_DONE;
    }
    const struct raft_acked *acked = &chaos->writes->acked;
    stop_threads(chaos->writes);
    start_readers(chaos);
    int code = await_readers(chaos);
    stop_threads(chaos->writes);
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
        stop_threads(*writes);
        raft_acked_finish(&(*writes)->acked);
    }
    free(*writes);
    *writes = NULL;
}
