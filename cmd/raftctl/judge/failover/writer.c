/* SPDX-License-Identifier: MIT */
/* Writes during a round, and keeps what was acknowledged and when. */
#include "failover/writer.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/units.h"
#include "data/client_request.h"
#include "data/workload.h"

enum { PERIOD_MS = 10, ANSWER_MS = 5000 };
enum { HELD_ANSWER_MS = 50, FIRST_COMMIT_WRITES = 4 };

void failover_writer_open(struct call *call, struct failover_writer *writer, uint32_t limit_ms)
{
    *writer = (struct failover_writer){.shm = call->shm,
                                       .own_command = workload_own_command(call),
                                       .opened = raft_shm_wall(call->shm),
                                       .limit_ms = limit_ms,
                                       .is_server = raft_view_has_servers(call->view)};
    snprintf(writer->app, sizeof writer->app, "%s", ask_find_app(call));
    pthread_mutex_init(&writer->lock, nullptr);

    /* Nodes that detect repeated writes need only the first thread. writer.h explains the other
     * two. */
    uint32_t threads = raft_view_can(call->view, RAFT_CAN_DEDUPLICATE) ? 1 : 3;
    client_pool_open(call, &writer->pool, threads, writer);
}

void failover_writer_close(struct failover_writer *writer)
{
    client_pool_close(&writer->pool);
    pthread_mutex_destroy(&writer->lock);
    raft_acked_finish(&writer->acked);
    free(writer->spans);
}

/* Sends one write, and waits until the next one is due. */
static void write_once(const struct client_thread *thread, struct raft_client_target target)
{
    struct failover_writer *writer = thread->pool->context;
    struct raft_client_answer answer;
    char key[24];
    uint64_t next_ms = raft_clock_ms() + PERIOD_MS;

    pthread_mutex_lock(&writer->lock);
    struct raft_acked_write write = {.key = client_keys_next(thread->pool->call, &writer->keys),
                                     .value = ++writer->sent};
    pthread_mutex_unlock(&writer->lock);

    snprintf(key, sizeof key, "%" PRIu64, write.key);
    const struct workload workload = {.app = writer->app,
                                      .name = strcmp(writer->app, "kv") == 0 ? key : "failover",
                                      .client = thread->client,
                                      .target = target,
                                      .own_command = writer->own_command};

    struct failover_span span = {.begun = raft_shm_wall(writer->shm)};
    workload_write(workload, failover_writer_count(writer) + 1, write.value, &answer);

    pthread_mutex_lock(&writer->lock);
    span.ended = raft_shm_wall(writer->shm);

    /* A write that the end of the round has aborted does not replace the reason of an earlier
     * failure. */
    if (answer.outcome == RAFT_CLIENT_OK) {
        write.node = answer.node;
        write.ms = (span.ended - writer->opened) / NS_PER_MS;
        raft_acked_add(&writer->acked, &write);
        writer->spans = raft_array_reserve(writer->spans, &writer->spans_room, writer->acked.count,
                                           sizeof span);
        writer->spans[writer->acked.count - 1] = span;
    } else if (!thread->pool->is_over || writer->why[0] == 0) {
        ask_describe_failure(&answer, writer->why);
    }
    pthread_mutex_unlock(&writer->lock);

    (void)poll(nullptr, 0, raft_clock_left_ms(next_ms)); /* An early write does no harm. */
}

/* Returns how long the last acknowledged write took. */
static uint32_t last_write_ms(struct failover_writer *writer)
{
    pthread_mutex_lock(&writer->lock);
    size_t count = writer->acked.count;
    uint64_t ns = count > 0 ? writer->spans[count - 1].ended - writer->spans[count - 1].begun : 0;
    pthread_mutex_unlock(&writer->lock);
    return (uint32_t)(ns / NS_PER_MS);
}

/* Returns how long a write waits for its answer. If it were given up while it commits, the next one
 * would end a round trip later, and the outage would seem longer. */
static uint32_t find_patience_ms(struct failover_writer *writer)
{
    /* The only thread repeats its write until a leader takes it, which may take the whole round. */
    if (writer->pool.count == 1 && failover_writer_count(writer) > 0) {
        return ANSWER_MS + writer->limit_ms;
    }

    /* A new leader may need several round trips for its first commit. */
    return ANSWER_MS + FIRST_COMMIT_WRITES * last_write_ms(writer);
}

static void write_steadily(const struct client_thread *thread)
{
    struct failover_writer *writer = thread->pool->context;
    size_t before = failover_writer_count(writer);
    while (!thread->pool->is_over) {
        /* If the leader responds late, the client may go on to a server that neither accepts writes
         * nor names the leader, and stay there. So each write begins at the leader until one works.
         */
        raft_id hint = failover_writer_count(writer) == before ? writer->leader : 0;
        write_once(thread, (struct raft_client_target){.hint = hint,
                                                       .timeout_ms = find_patience_ms(writer)});
    }
}

/* Returns the running node, other than the old leader, that leads the highest term; 0 = none. */
static raft_id find_successor(const struct failover_writer *writer)
{
    struct raft_shm_service service;
    struct raft_shm_node node;
    raft_id id = 0;
    raft_term term = 0;

    /* A stale leader may still show its role, so the highest term wins. */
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

static void write_to_successor(const struct client_thread *thread)
{
    struct failover_writer *writer = thread->pool->context;
    while (!thread->pool->is_over) {
        uint32_t bell = raft_shm_bell(writer->shm);
        raft_id successor = find_successor(writer);
        if (successor != 0) {
            write_once(thread, (struct raft_client_target){.hint = successor,
                                                           .timeout_ms = find_patience_ms(writer)});
        } else { /* The loop looks again in any case. */
            (void)raft_shm_bell_wait(writer->shm, bell, (uint64_t)PERIOD_MS * NS_PER_MS);
        }
    }
}

/* Writes to the leader whose disk is held, until another node leads. A write may never be answered,
 * so each gets only the time that it needs to arrive. */
static void write_to_held_leader(const struct client_thread *thread)
{
    struct failover_writer *writer = thread->pool->context;
    while (!thread->pool->is_over) {
        if (writer->is_disk_held && find_successor(writer) == 0) {
            uint32_t ms = HELD_ANSWER_MS + last_write_ms(writer);
            write_once(thread,
                       (struct raft_client_target){.only = writer->leader, .timeout_ms = ms});
        } else {
            (void)poll(nullptr, 0, PERIOD_MS); /* The loop looks again in any case. */
        }
    }
}

static void run_thread(struct client_thread *thread)
{
    static void (*const jobs[])(const struct client_thread *) = {write_steadily, write_to_successor,
                                                                 write_to_held_leader};
    jobs[thread->number](thread);
}

void failover_writer_start(struct failover_writer *writer, raft_id leader)
{
    writer->is_disk_held = false;
    writer->leader = leader;
    client_pool_start(&writer->pool, writer->pool.count, run_thread);
}

void failover_writer_stop(struct failover_writer *writer)
{
    client_pool_stop(&writer->pool);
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

uint64_t failover_writer_find(struct failover_writer *writer, struct failover_span after,
                              raft_id except)
{
    uint64_t first = 0;
    pthread_mutex_lock(&writer->lock);

    /* The writes are in the order of their ends. The search goes backwards, so the earliest match
     * stays. */
    for (size_t i = writer->acked.count;
         i > 0 && writer->spans[i - 1].ended > MIN(after.begun, after.ended); i--) {
        const struct failover_span *span = &writer->spans[i - 1];
        if (writer->acked.writes[i - 1].node != except &&
            (span->begun > after.begun || span->ended > after.ended)) {
            first = span->ended;
        }
    }
    pthread_mutex_unlock(&writer->lock);
    return first;
}

bool failover_writer_read(struct failover_writer *writer, struct client_request *get, bool is_stale)
{
    /* A stale read tests one node. Any other read may follow the leader through an election. */
    const struct raft_client_target target = {
        .hint = get->node, .only = is_stale ? get->node : 0, .timeout_ms = ANSWER_MS};
    struct raft_client_answer answer;
    client_request_send(APP_KV, writer->pool.threads[0].client, &get->facts, &target, &answer);

    /* Unlike chaos, this run has not tried the recipe, so a wrong rule may return any text. */
    get->doubts_text = writer->is_server;
    bool is_done = client_request_read(get, &answer);
    return is_done && (get->result[0] != 0 || !writer->is_server);
}
