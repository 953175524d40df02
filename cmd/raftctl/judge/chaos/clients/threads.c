/* SPDX-License-Identifier: MIT
 *
 * Runs the client threads of `chaos`: each sends one request, records its outcome, and pauses.
 *
 * A client's "writer" is the node that has executed its last write. The cluster is "healed" after
 * the run has undone its random faults.
 */
#include "chaos/clients/threads.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/clock.h"
#include "data/client_keys.h"

enum { ANSWER_MS = 2000, PAUSE_MS = 30, PAUSE_MS_MAX = 2000 };
/* The clients use at most 6 new keys a second. The last tests get an hour. */
enum { KEYS_PER_S = 6, LAST_TESTS_S = 3600 };

/* Returns the position of the next node to ask: the one that took this client's last write, else
 * the leader. Half of the requests go to any node, because a follower may answer wrongly. */
static uint32_t choose_node(struct chaos_clients *clients, raft_id writer)
{
    struct raft_random *random = &clients->answers.random;
    bool must_stay = clients->asks_leader || (clients->is_healed && writer != 0);
    bool picks_any = !must_stay && raft_random_below(random, 2) == 0;
    raft_id wanted = clients->asks_leader || writer == 0 ? clients->leader : writer;

    for (uint32_t i = 0; !picks_any && i < clients->nodes.count; i++) {
        if (clients->nodes.ids[i] == wanted) {
            return i;
        }
    }
    return (uint32_t)raft_random_below(random, clients->nodes.count);
}

int chaos_clients_pause_ms(const struct chaos_clients *clients, uint64_t took_ms)
{
    /* If each request starts a program, the pause grows to a quarter of the request's time. */
    bool is_costly = clients->runs_programs && took_ms / 4 > PAUSE_MS;
    return is_costly ? (int)MIN(took_ms / 4, PAUSE_MS_MAX) : PAUSE_MS;
}

static void note_read_time(struct chaos_clients *clients, uint64_t took_ms)
{
    uint32_t power = 0;
    while (power + 1 < CHAOS_READ_POWERS && took_ms > UINT64_C(1) << power) {
        power++;
    }
    clients->read_times[power]++;

    power = 0;
    for (uint64_t count = 0; power + 1 < CHAOS_READ_POWERS; power++) {
        count += clients->read_times[power];
        if (2 * count > clients->answers.succeeded[RAFT_HISTORY_GET]) {
            break;
        }
    }
    clients->read_ms = UINT64_C(1) << power;
}

/* Keeps the server's text of an answer that was neither a success nor a refusal. Faults may cause
 * such answers, so it counts only after they ended (was_healed), or while no cas has succeeded. */
static void record_unclear_answer(struct chaos_clients *clients, enum raft_history_action action,
                                  bool is_done, bool was_healed,
                                  const struct raft_client_answer *answer)
{
    bool has_cas_never_succeeded =
        action == RAFT_HISTORY_CAS && clients->answers.succeeded[action] == 0;
    bool is_unclear = answer->status == RAFT_REPLY_UNKNOWN && answer->said[0] != 0;

    if (is_done) {
        clients->unclear[action][0] = '\0';
    } else if (is_unclear && (was_healed || has_cas_never_succeeded)) {
        (void)snprintf(clients->unclear[action], CLIENT_SAID_BYTES, "%s", answer->said);
    }
}

/* A request of one client, from its choice to its outcome. */
struct client_turn {
    uint32_t client;
    uint32_t node_index; /* in clients->nodes */
    raft_id node;
    bool was_healed; /* when it was sent */
    bool is_done;
    uint64_t took_ms;
    struct raft_history_operation request;
    struct raft_client_answer answer;
};

/* Keeps the texts that the report shows if the cluster does not work. */
static void record_texts(struct chaos_clients *clients, const struct client_turn *turn)
{
    const struct raft_history_operation *request = &turn->request;
    bool is_get = request->action == RAFT_HISTORY_GET;
    if (turn->was_healed && request->action != RAFT_HISTORY_CAS) {
        client_request_describe(clients->last_outcome[turn->node_index][is_get], turn->is_done,
                                &turn->answer);
        atomic_store(&clients->has_healed_outcome, true);
    }

    record_unclear_answer(clients, request->action, turn->is_done, turn->was_healed, &turn->answer);
    if (!is_get || turn->is_done) {
        return;
    }

    /* Keeps why a get failed at the leader. A follower's refusal says nothing about the key. */
    raft_id leader = clients->leader != 0 ? clients->leader : clients->writers[turn->client];
    struct chaos_key *key = &clients->answers.keys[request->object % CHAOS_KEYS];
    if (key->number == request->object && turn->node == leader) {
        client_request_describe(key->read_error, false, &turn->answer);
    }
}

static void record_outcome(struct chaos_clients *clients, struct client_turn *turn)
{
    turn->is_done = chaos_answers_end(&clients->answers, turn->client, &turn->answer,
                                      raft_clock_ms() - clients->begin_ms);
    record_texts(clients, turn);

    /* A client forgets its writer when a request fails there. A cas that must fail (CHAOS_NO_VALUE)
     * does not count for that. */
    raft_id *writer = &clients->writers[turn->client];
    if (turn->is_done && turn->request.action == RAFT_HISTORY_GET) {
        note_read_time(clients, turn->took_ms);
    } else if (turn->is_done) {
        *writer = turn->node;
        (void)atomic_compare_exchange_strong(&clients->first_acked_ms, &(uint64_t){0},
                                             raft_clock_ms());
        timekeeper_note_ack(clients->timekeeper, turn->took_ms * 1000);
    } else if (turn->node == *writer && turn->request.expected != CHAOS_NO_VALUE) {
        *writer = 0;
    }
}

/* Sends one request and records its outcome. The lock is released while the request is open.
 * Returns the pause that follows. */
static int run_request(struct client_thread *thread)
{
    struct chaos_clients *clients = thread->pool->context;
    pthread_mutex_lock(&clients->lock);
    if (clients->is_paused || (clients->asks_leader && clients->leader == 0)) {
        pthread_mutex_unlock(&clients->lock);
        return PAUSE_MS;
    }

    struct client_turn turn = {.client = thread->number, .was_healed = clients->is_healed};
    turn.node_index = choose_node(clients, clients->writers[turn.client]);
    turn.node = clients->nodes.ids[turn.node_index];
    turn.request = chaos_answers_begin(&clients->answers, turn.client, turn.node,
                                       raft_clock_ms() - clients->begin_ms);
    const struct raft_client_target target = {.only = turn.node, .timeout_ms = clients->answer_ms};
    pthread_mutex_unlock(&clients->lock);

    uint64_t sent_ms = raft_clock_ms();
    client_request_send(clients->answers.app, thread->client, &turn.request, &target, &turn.answer);
    turn.took_ms = raft_clock_ms() - sent_ms;

    pthread_mutex_lock(&clients->lock);
    record_outcome(clients, &turn);
    pthread_mutex_unlock(&clients->lock);

    /* No pause follows a cas that must fail, so that it does not make the other requests rarer. */
    if (turn.request.expected == CHAOS_NO_VALUE) {
        return 0;
    }
    return chaos_clients_pause_ms(clients, turn.took_ms);
}

static void run_client(struct client_thread *thread)
{
    while (!thread->pool->is_over) {
        (void)poll(nullptr, 0, run_request(thread)); /* A short pause does no harm. */
    }
}

struct chaos_clients *chaos_clients_start(struct call *call, const struct raft_target *nodes,
                                          const struct raft_recipe *recipe, enum app_kind app,
                                          uint32_t count)
{
    struct chaos_clients *created = raft_calloc(1, sizeof *created);
    created->begin_ms = raft_clock_ms();
    created->nodes = *nodes;
    created->answer_ms = ANSWER_MS;
    created->answers.app = app;
    created->answers.lacks_cas = app != APP_KV;

    if (recipe != nullptr) {
        created->answers.lacks_status = recipe->get.source != RAFT_RECIPE_HTTP;
        created->runs_programs =
            recipe->put.source == RAFT_RECIPE_COMMAND || recipe->get.source == RAFT_RECIPE_COMMAND;
        created->answers.lacks_cas = recipe->cas.source == RAFT_RECIPE_NONE;
        created->answers.trusts_refusals = true;
        created->answers.has_stale_reads = !recipe->is_linearizable;
    }

    uint64_t seconds = options_number(&call->options, "for", 0) / 1000 + LAST_TESTS_S;
    created->answers.first_key = client_keys_take(call, KEYS_PER_S * seconds);
    raft_random_seed(&created->answers.random, raft_random_system());

    int failed = pthread_mutex_init(&created->lock, nullptr);
    ASSERT(failed == 0);
    created->timekeeper = timekeeper_start_for_keys(call);
    client_pool_open(call, &created->pool, count, created);
    client_pool_start(&created->pool, count, run_client);
    return created;
}

void chaos_clients_pause(struct chaos_clients *clients)
{
    pthread_mutex_lock(&clients->lock);
    struct timekeeper *timekeeper = clients->timekeeper;
    clients->timekeeper = nullptr;
    clients->is_paused = true;
    pthread_mutex_unlock(&clients->lock);

    timekeeper_stop(&timekeeper);
}

void chaos_clients_stop(struct chaos_clients **clients)
{
    struct chaos_clients *ended = *clients;
    if (ended == nullptr) {
        return;
    }
    client_pool_close(&ended->pool);
    timekeeper_stop(&ended->timekeeper);
    chaos_answers_finish(&ended->answers);
    pthread_mutex_destroy(&ended->lock);
    free(ended);
    *clients = nullptr;
}
