/* SPDX-License-Identifier: MIT */
/* Writes during a round, and keeps what was acknowledged and when. */
#include "failover/writer.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "app/kv.h"
#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "data/workload.h"

enum { PERIOD_MS = 10, ANSWER_MS = 5000, COMMAND_BYTES = 1100, NUMBER_BYTES = 24, MS_NS = 1000000 };
enum { HELD_ANSWER_MS = 50 };
/* Some programs accept only numbers of 32 bits as keys and values. */
enum { FIRST_KEY = 2000000000, FIRST_VALUE_MAX = 1000000000 };

void failover_writer_open(struct call *call, struct failover_writer *writer)
{
    *writer = (struct failover_writer){.shm = call->shm,
                                       .opened = raft_shm_wall(call->shm),
                                       .first_value = raft_random_system() % FIRST_VALUE_MAX,
                                       .threads_count =
                                           raft_view_can(call->view, RAFT_CAN_DEDUPLICATE) ? 1 : 3};
    memcpy(writer->app, call->view->cluster.app, sizeof writer->app);
    pthread_mutex_init(&writer->lock, NULL);
    for (uint32_t i = 0; i < writer->threads_count; i++) {
        writer->threads[i].writer = writer;
        must(ask_open_client(call, NULL, &writer->threads[i].client));
    }
}

void failover_writer_close(struct failover_writer *writer)
{
    for (uint32_t i = 0; i < writer->threads_count; i++) {
        raft_client_close(&writer->threads[i].client);
    }
    pthread_mutex_destroy(&writer->lock);
    raft_acked_finish(&writer->acked);
    free(writer->spans);
}

/* Sends one write, and waits until the next one is due. */
static void write_once(const struct failover_thread *thread, struct raft_client_target target)
{
    struct failover_writer *writer = thread->writer;
    struct raft_client_answer answer;
    char buffer[COMMAND_BYTES];
    char key[NUMBER_BYTES];
    char value[NUMBER_BYTES];
    uint64_t number = ++writer->sent;
    uint64_t next_ms = raft_clock_ms() + PERIOD_MS;
    struct raft_acked_write write = {.key = FIRST_KEY + number,
                                     .value = writer->first_value + number};
    snprintf(key, sizeof key, "%" PRIu64, write.key);
    snprintf(value, sizeof value, "%" PRIu64, write.value);
    const struct workload workload = {writer->app,
                                      strcmp(writer->app, "kv") == 0 ? key : "failover",
                                      ask_span(value), thread->client, target};
    struct failover_span span = {.begun = raft_shm_wall(writer->shm)};
    workload_send(&workload, failover_writer_count(writer) + 1, buffer, sizeof buffer, &answer);
    pthread_mutex_lock(&writer->lock);
    span.ended = raft_shm_wall(writer->shm);
    if (answer.outcome == RAFT_CLIENT_OK) {
        write.node = answer.node;
        write.ms = (span.ended - writer->opened) / MS_NS;
        raft_acked_add(&writer->acked, &write);
        writer->spans = raft_array_reserve(writer->spans, &writer->spans_room, writer->acked.count,
                                           sizeof span);
        writer->spans[writer->acked.count - 1] = span;
    } else if (writer->is_running || writer->why[0] == 0) {
        ask_describe_failure(&answer, writer->why);
    }
    pthread_mutex_unlock(&writer->lock);
    (void)poll(NULL, 0, raft_clock_left_ms(next_ms)); /* An early write does no harm. */
}

static void *write_steadily(void *context)
{
    const struct failover_thread *thread = context;
    for (raft_id hint = thread->writer->leader; thread->writer->is_running; hint = 0) {
        write_once(thread, (struct raft_client_target){.hint = hint, .timeout_ms = ANSWER_MS});
    }
    return NULL;
}

/* Returns the running node, other than the old leader, that leads the highest term; 0 = none. */
static raft_id find_successor(const struct failover_writer *writer)
{
    struct raft_shm_service service;
    struct raft_shm_node node;
    raft_id id = 0;
    raft_term term = 0;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (raft_shm_service_read(writer->shm, slot, &service) &&
            service.process == RAFT_SHM_PROCESS_UP && service.id != writer->leader &&
            raft_shm_node_read(writer->shm, slot, &node) && node.role == RAFT_ROLE_LEADER &&
            node.term >= term) {
            id = service.id;
            term = node.term;
        }
    }
    return id;
}

static void *write_to_successor(void *context)
{
    const struct failover_thread *thread = context;
    while (thread->writer->is_running) {
        uint32_t bell = raft_shm_bell(thread->writer->shm);
        raft_id successor = find_successor(thread->writer);
        if (successor != 0) {
            write_once(thread,
                       (struct raft_client_target){.hint = successor, .timeout_ms = ANSWER_MS});
        } else { /* The loop looks again in any case. */
            (void)raft_shm_bell_wait(thread->writer->shm, bell, (uint64_t)PERIOD_MS * MS_NS);
        }
    }
    return NULL;
}

/* Returns how long the last acknowledged write took. */
static uint32_t last_write_ms(struct failover_writer *writer)
{
    pthread_mutex_lock(&writer->lock);
    size_t count = writer->acked.count;
    uint64_t ns = count > 0 ? writer->spans[count - 1].ended - writer->spans[count - 1].begun : 0;
    pthread_mutex_unlock(&writer->lock);
    return (uint32_t)(ns / MS_NS);
}

/* Gives each write only the time that it needs to arrive. */
static void *write_to_held_leader(void *context)
{
    const struct failover_thread *thread = context;
    struct failover_writer *writer = thread->writer;
    while (writer->is_running) {
        if (writer->is_disk_held && find_successor(writer) == 0) {
            uint32_t ms = HELD_ANSWER_MS + last_write_ms(writer);
            write_once(thread,
                       (struct raft_client_target){.only = writer->leader, .timeout_ms = ms});
        } else {
            (void)poll(NULL, 0, PERIOD_MS); /* The loop looks again in any case. */
        }
    }
    return NULL;
}

void failover_writer_start(struct failover_writer *writer, raft_id leader)
{
    static void *(*const jobs[])(void *) = {write_steadily, write_to_successor,
                                            write_to_held_leader};
    writer->is_disk_held = false;
    writer->leader = leader;
    writer->is_running = true;
    for (uint32_t i = 0; i < writer->threads_count && i < sizeof jobs / sizeof jobs[0]; i++) {
        int error = pthread_create(&writer->threads[i].thread, NULL, jobs[i], &writer->threads[i]);
        ASSERT(error == 0);
    }
}

void failover_writer_stop(struct failover_writer *writer)
{
    if (!writer->is_running) {
        return;
    }
    writer->is_running = false;
    for (uint32_t i = 0; i < writer->threads_count; i++) {
        raft_client_abort(writer->threads[i].client);
        pthread_join(writer->threads[i].thread, NULL);
    }
}

size_t failover_writer_count(struct failover_writer *writer)
{
    pthread_mutex_lock(&writer->lock);
    size_t count = writer->acked.count;
    pthread_mutex_unlock(&writer->lock);
    return count;
}

uint64_t failover_writer_last(struct failover_writer *writer)
{
    pthread_mutex_lock(&writer->lock);
    uint64_t begun = writer->acked.count > 0 ? writer->spans[writer->acked.count - 1].begun : 0;
    pthread_mutex_unlock(&writer->lock);
    return begun;
}

uint64_t failover_writer_find(struct failover_writer *writer, struct failover_span after)
{
    uint64_t first = 0;
    pthread_mutex_lock(&writer->lock);
    for (size_t i = writer->acked.count;
         i > 0 && writer->spans[i - 1].ended > MIN(after.begun, after.ended); i--) {
        const struct failover_span *span = &writer->spans[i - 1];
        if (writer->acked.writes[i - 1].node != writer->leader &&
            (span->begun > after.begun || span->ended > after.ended)) {
            first = span->ended;
        }
    }
    pthread_mutex_unlock(&writer->lock);
    return first;
}

bool failover_writer_read(struct failover_writer *writer, const struct raft_acked_write *write,
                          struct raft_client_target target, uint64_t *value)
{
    struct raft_client_answer answer;
    struct raft_kv_result result;
    char buffer[COMMAND_BYTES];
    char text[NUMBER_BYTES];
    snprintf(text, sizeof text, "%" PRIu64, write->key);
    target.timeout_ms = ANSWER_MS;
    const struct workload workload = {
        .app = writer->app, .name = text, .client = writer->threads[0].client, .target = target};
    workload_send(&workload, WORKLOAD_READ, buffer, sizeof buffer, &answer);
    if (answer.outcome != RAFT_CLIENT_OK || !raft_kv_result(answer.result, &result)) {
        return false;
    }
    *value = 0;
    raft_text_escape(result.value, text, sizeof text);
    /* A value that is no number may come from a wrong rule of a recipe, so it proves no loss. */
    return result.status == RAFT_KV_NOT_FOUND || raft_text_number(text, value);
}
