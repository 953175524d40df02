/* SPDX-License-Identifier: MIT */
/* The first thread of the pool reports, and the others write. Times are in cluster time, so no
 * write becomes overdue in a freeze. */
#include "data/witness.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/lock.h"
#include "base/text.h"
#include "control/control.h"
#include "data/ask.h"
#include "data/client_keys.h"
#include "data/client_pool.h"
#include "data/workload.h"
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

struct witness {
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

/* A report that is lost lets the lease expire, which is no more than the truth. */
static void report(struct witness *witness)
{
    struct raft_json *request = raft_json_object();
    raft_json_add_string(request, "verb", "client");
    raft_json_add_string(request, "op", "report");
    raft_json_add_count(request, "run", raft_shm_run(witness->pool.call->shm));
    raft_json_add_count(request, "pause_us", witness->pause_us);

    raft_lock(&witness->lock);
    raft_json_add_count(request, "first_us", witness->first);
    raft_json_add_count(request, "last_us", witness->last);
    witness->first = 0;
    raft_unlock(&witness->lock);

    char path[PATH_MAX];
    char message[256];
    struct raft_json *answer = nullptr;
    raft_paths_control(&witness->pool.call->paths, path, sizeof path);
    enum raft_error error =
        raft_control_request(path, request, ANSWER_MS, &answer, message, sizeof message);
    (void)error;

    raft_json_free(&answer);
    raft_json_free(&request);
}

void witness_note_ack(struct witness *witness, uint64_t took_us)
{
    if (witness == nullptr) {
        return;
    }

    raft_lock(&witness->lock);
    witness->last = raft_shm_now(witness->pool.call->shm);
    witness->due = witness->last + witness->pause_us;
    witness->took_us = took_us;
    if (witness->first == 0) {
        witness->first = witness->last;
    }
    raft_unlock(&witness->lock);
}

/* Returns the next node that is up, including one that has joined since the start; 0 = none. */
static raft_id take_node(struct witness *witness)
{
    struct raft_shm_service service;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        uint32_t slot = witness->next_slot++ % RAFT_NODES_MAX;
        if (raft_shm_service_read(witness->pool.call->shm, slot, &service) && service.id != 0 &&
            service.process == RAFT_SHM_PROCESS_UP) {
            return service.id;
        }
    }
    return 0;
}

static void write_if_overdue(struct witness *witness, struct raft_client *client)
{
    const struct raft_shm *shm = witness->pool.call->shm;
    raft_lock(&witness->lock);
    bool is_overdue = raft_shm_now(shm) >= witness->due + OVERDUE_US;
    uint64_t value = witness->value;
    uint32_t timeout_ms = (uint32_t)MIN(PATIENCE_MS + 2 * witness->took_us / 1000, ANSWER_MS);
    raft_unlock(&witness->lock);

    raft_id node = is_overdue && !raft_shm_is_frozen(shm) ? take_node(witness) : 0;
    if (node == 0) {
        return;
    }

    char text[24];
    char command[1100];
    raft_text_format(text, sizeof text, "%" PRIu64, value);
    const struct workload put = {.app = "kv",
                                 .name = witness->key,
                                 .value = ask_span(text),
                                 .client = client,
                                 .target = {.only = node, .timeout_ms = timeout_ms}};

    struct raft_client_answer answer;
    uint64_t begun_us = workload_now_us();
    workload_send(&put, 1, command, sizeof command, &answer);
    if (answer.outcome != RAFT_CLIENT_OK) {
        return;
    }

    witness_note_ack(witness, workload_now_us() - begun_us);
    raft_lock(&witness->lock);
    if (witness->client != nullptr && witness->value == value) {
        witness->acked_by = node;
        raft_client_abort(witness->client);
    }
    raft_unlock(&witness->lock);
}

static void run_thread(struct client_thread *thread)
{
    struct witness *witness = thread->pool->context;
    bool has_told_ack = false;

    for (uint32_t turn = 1; !thread->pool->is_over; turn++) {
        (void)poll(nullptr, 0, PAUSE_MS); /* A short pause does no harm. */

        /* The first acknowledgement is urgent, because no bound is known until it is reported. */
        bool has_ack = witness->last != 0;
        if (thread->number != 0) {
            write_if_overdue(witness, thread->client);
        } else if (turn % (REPORT_MS / PAUSE_MS) == 0 || has_ack != has_told_ack) {
            report(witness);
            has_told_ack = has_ack;
        }
    }
}

static bool can_witness(const struct call *call)
{
    static struct raft_recipe recipe; /* large */
    static struct raft_spec spec;
    char why[512];
    if (raft_view_kind(call->view) != RAFT_KIND_SERVER) {
        return false;
    }

    must(call_spec(call, &spec));
    must_succeed(call, raft_recipe_read(&spec, "recipe", &recipe, why, sizeof why), why);
    return recipe.put.source != RAFT_RECIPE_NONE && recipe.put.source != RAFT_RECIPE_COMMAND;
}

struct witness *witness_start(struct call *call, const char *key, uint64_t pause_us)
{
    if (!can_witness(call)) {
        return nullptr;
    }

    struct witness *witness = raft_calloc(1, sizeof *witness);
    raft_text_format(witness->key, sizeof witness->key, "%s", key);
    witness->pause_us = pause_us;
    witness->due = raft_shm_now(call->shm);
    (void)pthread_mutex_init(&witness->lock, nullptr); /* Valid: cannot fail. */

    uint32_t count = 1 + call->view->nodes_count;
    client_pool_open(call, &witness->pool, count, witness);
    report(witness);
    client_pool_start(&witness->pool, count, run_thread);
    return witness;
}

struct witness *witness_start_for_keys(struct call *call)
{
    if (!can_witness(call)) {
        return nullptr;
    }

    char key[24];
    raft_text_format(key, sizeof key, "%" PRIu64, client_keys_take(call, 1));
    return witness_start(call, key, KEYS_PAUSE_US);
}

void witness_stop(struct witness **witness)
{
    if (*witness == nullptr) {
        return;
    }

    client_pool_close(&(*witness)->pool);
    report(*witness);
    (void)pthread_mutex_destroy(&(*witness)->lock); /* No thread is left. */
    free(*witness);
    *witness = nullptr;
}

void witness_begin_write(struct witness *witness, struct raft_client *client, uint64_t value)
{
    if (witness != nullptr) {
        raft_lock(&witness->lock);
        witness->client = client;
        witness->value = value;
        witness->acked_by = 0;
        raft_unlock(&witness->lock);
    }
}

raft_id witness_end_write(struct witness *witness)
{
    if (witness == nullptr) {
        return 0;
    }

    raft_lock(&witness->lock);
    raft_id node = witness->acked_by;
    witness->client = nullptr;
    raft_unlock(&witness->lock);
    return node;
}
