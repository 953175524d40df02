/* SPDX-License-Identifier: MIT */
/* The first thread of the pool reports, and the others write. Times are in cluster time, so no
 * write becomes overdue in a freeze. */
#include "data/timekeeper.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/lock.h"
#include "base/text.h"
#include "control/control.h"
#include "data/client_keys.h"
#include "data/client_pool.h"
#include "data/workload.h"
#include "project/recipes.h"
#include "shm/gate.h"
#include "shm/run.h"
#include "spec/recipe.h"

enum {
    REPORT_MS = 100,
    OVERDUE_US = 100000,
    KEYS_PAUSE_US = 100000,
    PATIENCE_MS = 100, /* for a copy, in addition to twice the time of the last write */
    ANSWER_MS = 2000,
    PAUSE_MS = 20
};

struct timekeeper {
    struct client_pool pool;
    char key[24];
    uint64_t pause_us;
    atomic_uint next_slot;
    pthread_mutex_t lock;   /* guards the rest */
    raft_time first;        /* acknowledgement since the last report; 0 = none */
    _Atomic raft_time last; /* acknowledgement; 0 = none */
    raft_time due;          /* when the next write is to be sent */
    uint64_t took_us;       /* by the last write that was acknowledged */
    uint64_t value;
    struct raft_client *client; /* whose write is open; nullptr = none */
    raft_id acked_by;           /* the node that has acknowledged a copy of it; 0 = none */
};

/* Takes the request. Without a supervisor no bound is known anyway, so errors are ignored. */
static void tell_supervisor(const struct call *call, struct raft_json *request)
{
    char path[PATH_MAX];
    char message[256];
    struct raft_json *answer = nullptr;
    raft_json_add_string(request, "verb", "client");
    raft_paths_control(&call->paths, path, sizeof path);
    enum raft_error error =
        raft_control_request(path, request, ANSWER_MS, &answer, message, sizeof message);
    (void)error;

    raft_json_free(&answer);
    raft_json_free(&request);
}

void timekeeper_note_refusal(const struct call *call)
{
    if (raft_view_runs_servers(call->view)) {
        struct raft_json *request = raft_json_object();
        raft_json_add_string(request, "op", "refused");
        tell_supervisor(call, request);
    }
}

/* A report that is lost lets the lease expire, which is no more than the truth. */
static void report(struct timekeeper *timekeeper)
{
    struct raft_json *request = raft_json_object();
    raft_json_add_string(request, "op", "report");
    raft_json_add_count(request, "run", raft_shm_run(timekeeper->pool.call->shm));
    raft_json_add_count(request, "pause_us", timekeeper->pause_us);

    raft_lock(&timekeeper->lock);
    raft_json_add_count(request, "first_us", timekeeper->first);
    raft_json_add_count(request, "last_us", timekeeper->last);
    timekeeper->first = 0;
    raft_unlock(&timekeeper->lock);

    tell_supervisor(timekeeper->pool.call, request);
}

void timekeeper_note_ack(struct timekeeper *timekeeper, uint64_t took_us)
{
    if (timekeeper == nullptr) {
        return;
    }

    raft_lock(&timekeeper->lock);
    timekeeper->last = raft_shm_now(timekeeper->pool.call->shm);
    timekeeper->due = timekeeper->last + timekeeper->pause_us;
    timekeeper->took_us = took_us;
    if (timekeeper->first == 0) {
        timekeeper->first = timekeeper->last;
    }
    raft_unlock(&timekeeper->lock);
}

/* Returns the next node that is up, including one that has joined since the start; 0 = none. */
static raft_id take_node(struct timekeeper *timekeeper)
{
    struct raft_shm_service service;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        uint32_t slot = timekeeper->next_slot++ % RAFT_NODES_MAX;
        if (raft_shm_service_read(timekeeper->pool.call->shm, slot, &service) && service.id != 0 &&
            service.process == RAFT_SHM_PROCESS_UP) {
            return service.id;
        }
    }
    return 0;
}

static void write_if_overdue(struct timekeeper *timekeeper, struct raft_client *client)
{
    const struct raft_shm *shm = timekeeper->pool.call->shm;
    raft_lock(&timekeeper->lock);
    bool is_overdue = raft_shm_now(shm) >= timekeeper->due + OVERDUE_US;
    uint64_t value = timekeeper->value;
    uint32_t timeout_ms = (uint32_t)MIN(PATIENCE_MS + 2 * timekeeper->took_us / 1000, ANSWER_MS);
    raft_unlock(&timekeeper->lock);

    raft_id node = is_overdue && !raft_shm_is_frozen(shm) ? take_node(timekeeper) : 0;
    if (node == 0) {
        return;
    }

    const struct workload put = {.app = "kv",
                                 .name = timekeeper->key,
                                 .client = client,
                                 .target = {.only = node, .timeout_ms = timeout_ms}};

    struct raft_client_answer answer;
    uint64_t took_us = workload_write(put, 1, value, &answer);
    if (answer.outcome != RAFT_CLIENT_OK) {
        return;
    }

    timekeeper_note_ack(timekeeper, took_us);
    raft_lock(&timekeeper->lock);
    if (timekeeper->client != nullptr && timekeeper->value == value) {
        timekeeper->acked_by = node;
        raft_client_abort(timekeeper->client);
    }
    raft_unlock(&timekeeper->lock);
}

static void run_thread(struct client_thread *thread)
{
    struct timekeeper *timekeeper = thread->pool->context;
    bool has_told_ack = false;

    for (uint32_t turn = 1; !thread->pool->is_over; turn++) {
        (void)poll(nullptr, 0, PAUSE_MS); /* A short pause does no harm. */

        /* The first acknowledgement is urgent, because no bound is known until it is reported. */
        bool has_ack = timekeeper->last != 0;
        if (thread->number != 0) {
            write_if_overdue(timekeeper, thread->client);
        } else if (turn % (REPORT_MS / PAUSE_MS) == 0 || has_ack != has_told_ack) {
            report(timekeeper);
            has_told_ack = has_ack;
        }
    }
}

static bool can_timekeeper(const struct call *call)
{
    if (!raft_view_runs_servers(call->view)) {
        return false;
    }

    const struct raft_recipe *recipe = recipes_read_stored(call);
    return recipe->put.source != RAFT_RECIPE_NONE && recipe->put.source != RAFT_RECIPE_COMMAND;
}

struct timekeeper *timekeeper_start(struct call *call, const char *key, uint64_t pause_us)
{
    if (!can_timekeeper(call)) {
        return nullptr;
    }

    struct timekeeper *timekeeper = raft_calloc(1, sizeof *timekeeper);
    raft_text_format(timekeeper->key, sizeof timekeeper->key, "%s", key);
    timekeeper->pause_us = pause_us;
    timekeeper->due = raft_shm_now(call->shm);
    (void)pthread_mutex_init(&timekeeper->lock, nullptr); /* Valid: cannot fail. */

    uint32_t count = 1 + call->view->nodes_count;
    client_pool_open(call, &timekeeper->pool, count, timekeeper);
    report(timekeeper);
    client_pool_start(&timekeeper->pool, count, run_thread);
    return timekeeper;
}

struct timekeeper *timekeeper_start_for_keys(struct call *call)
{
    if (!can_timekeeper(call)) {
        return nullptr;
    }

    char key[24];
    raft_text_format(key, sizeof key, "%" PRIu64, client_keys_take(call, 1));
    return timekeeper_start(call, key, KEYS_PAUSE_US);
}

void timekeeper_stop(struct timekeeper **timekeeper)
{
    if (*timekeeper == nullptr) {
        return;
    }

    client_pool_close(&(*timekeeper)->pool);
    report(*timekeeper);
    (void)pthread_mutex_destroy(&(*timekeeper)->lock); /* No thread is left. */
    free(*timekeeper);
    *timekeeper = nullptr;
}

void timekeeper_begin_write(struct timekeeper *timekeeper, struct raft_client *client,
                            uint64_t value)
{
    if (timekeeper != nullptr) {
        raft_lock(&timekeeper->lock);
        timekeeper->client = client;
        timekeeper->value = value;
        timekeeper->acked_by = 0;
        raft_unlock(&timekeeper->lock);
    }
}

raft_id timekeeper_end_write(struct timekeeper *timekeeper)
{
    if (timekeeper == nullptr) {
        return 0;
    }

    raft_lock(&timekeeper->lock);
    raft_id node = timekeeper->acked_by;
    timekeeper->client = nullptr;
    raft_unlock(&timekeeper->lock);
    return node;
}
