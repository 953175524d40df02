/* SPDX-License-Identifier: MIT
 *
 * Each few seconds they use new keys, so that a search over the answers to one key stays short. The
 * answers to the former keys are kept as long as a command can take.
 */
#include "chaos/chaos_clients.h"

#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "app/kv.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/random.h"
#include "data/history.h"

enum {
    CLIENTS = 3,
    KEYS = 3,
    EPOCH_MS = 6000, /* for which the same keys are used */
    ANSWER_MS = 2000,
    PAUSE_MS = 30,
    JUDGE_MS = 1000,
    NAME_BYTES = 24,
    FIRST_KEY_MAX = 1000000000
};

/* The answers for the keys of one epoch. */
struct epoch {
    uint64_t number;
    struct history keys[KEYS];
};

struct worker {
    struct chaos_clients *clients;
    pthread_t thread;
    struct raft_client *client;
    struct raft_random random;
    char name[NAME_BYTES];
    uint64_t known[KEYS]; /* the value that it saw last */
};

struct chaos_clients {
    struct worker workers[CLIENTS];
    struct raft_target nodes;
    uint32_t count; /* of threads */
    atomic_bool is_over;
    atomic_uint_fast64_t value; /* the last one that was written; each is new */
    uint64_t first_key;         /* random, so that the keys of an earlier run are not used again */
    uint64_t begin_ms;
    uint64_t judged_ms;
    pthread_mutex_t lock;   /* guards the rest */
    struct epoch epochs[2]; /* the present one and the former */
};

/* The keys are numbers, because some programs know no others. */
static uint64_t number_key(const struct chaos_clients *clients, uint64_t epoch, uint64_t key)
{
    return clients->first_key + epoch * KEYS + key;
}

/* Adds a line to the history of a key, unless its epoch is forgotten, and frees the line. */
static void record(struct chaos_clients *clients, uint64_t number, uint64_t key,
                   struct raft_json *line)
{
    struct epoch *epoch = &clients->epochs[number % 2];
    pthread_mutex_lock(&clients->lock);
    if (epoch->number < number) {
        epoch->number = number;
        for (int i = 0; i < KEYS; i++) {
            history_clear(&epoch->keys[i]);
        }
    }
    if (epoch->number == number) {
        epoch->keys[key].is_complete = true;
        const char *wrong = history_add(&epoch->keys[key], line);
        ASSERT(wrong == NULL);
    }
    pthread_mutex_unlock(&clients->lock);
    raft_json_free(&line);
}

/* Sends a command to the last leader or to any node: one that does not lead may answer too. */
static void send_command(struct worker *worker, enum raft_kv_op op, struct raft_span command,
                         struct raft_client_answer *answer)
{
    const struct raft_target *nodes = &worker->clients->nodes;
    uint64_t place = raft_random_below(&worker->random, 2 * nodes->count);
    raft_id via = place < nodes->count ? nodes->ids[place] : 0;
    if (op == RAFT_KV_GET) {
        const struct raft_client_target target = {.hint = via, .timeout_ms = ANSWER_MS};
        raft_client_read(worker->client, command, RAFT_READ_INDEX, &target, answer);
    } else {
        raft_client_call(worker->client, command, via, 0, ANSWER_MS, answer);
    }
}

static void run_command(struct worker *worker)
{
    struct chaos_clients *clients = worker->clients;
    uint64_t epoch = (raft_clock_ms() - clients->begin_ms) / EPOCH_MS;
    uint64_t key = raft_random_below(&worker->random, KEYS);
    uint64_t dice = raft_random_below(&worker->random, 10);
    uint64_t value = atomic_fetch_add(&clients->value, 1) + 1;
    char words[3][NAME_BYTES];
    snprintf(words[0], NAME_BYTES, "%" PRIu64, number_key(clients, epoch, key));
    snprintf(words[1], NAME_BYTES, "%" PRIu64, value);
    snprintf(words[2], NAME_BYTES, "%" PRIu64, worker->known[key]);
    struct raft_kv_command kv = {.op = RAFT_KV_GET, .key = ask_span(words[0])};
    if (dice < 6) {
        kv.op = dice < 2 && worker->known[key] != 0 ? RAFT_KV_CAS : RAFT_KV_PUT;
        kv.value = ask_span(words[1]);
        kv.expected = ask_span(kv.op == RAFT_KV_CAS ? words[2] : "");
    }
    uint8_t bytes[256];
    struct raft_client_answer answer;
    const struct raft_span command = {bytes, raft_kv_encode(&kv, bytes, sizeof bytes)};
    record(clients, epoch, key, history_call(worker->name, "", command));
    send_command(worker, kv.op, command, &answer);
    char result[NAME_BYTES] = "";
    if (answer.outcome == RAFT_CLIENT_OK && answer.result.bytes > 0) {
        memcpy(result, answer.result.data,
               answer.result.bytes < NAME_BYTES ? answer.result.bytes : NAME_BYTES - 1);
        if (result[0] == RAFT_KV_OK && kv.op == RAFT_KV_GET) { /* A program may return 7.0 for 7. */
            value = strtoull(result + 1, NULL, 10);
            int length = snprintf(result + 1, NAME_BYTES - 1, "%" PRIu64, value);
            answer.result = (struct raft_span){result, (size_t)length + 1};
        }
        if (result[0] == RAFT_KV_OK) {
            worker->known[key] = value;
        } else if (kv.op !=
                   RAFT_KV_GET) { /* It did nothing, and does not return the present value. */
            answer.outcome = RAFT_CLIENT_REFUSED;
        }
    }
    record(clients, epoch, key, history_answer(worker->name, command, &answer));
}

static void *run_worker(void *context)
{
    struct worker *worker = context;
    while (!atomic_load(&worker->clients->is_over)) {
        run_command(worker);
        (void)poll(NULL, 0, PAUSE_MS); /* Sets the rate; a signal may shorten it. */
    }
    return NULL;
}

int chaos_clients_start(struct call *call, struct chaos_clients **clients)
{
    struct chaos_clients *made = calloc(1, sizeof *made);
    ASSERT(made != NULL);
    *clients = made;
    made->begin_ms = raft_clock_ms();
    made->first_key = raft_random_system() % FIRST_KEY_MAX;
    made->nodes.count = call->view->nodes_count;
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        made->nodes.ids[i] = call->view->nodes[i].id;
    }
    int failed = pthread_mutex_init(&made->lock, NULL);
    ASSERT(failed == 0);
    for (uint32_t i = 0; i < CLIENTS; i++) {
        struct worker *worker = &made->workers[i];
        struct client_id id;
        worker->clients = made;
        snprintf(worker->name, sizeof worker->name, "client %u", i + 1);
        raft_random_seed(&worker->random, raft_random_system());
        client_id_make(&id);
        int code = ask_open_client(call, &id, &worker->client);
        if (code != EXIT_DONE) {
            return code;
        }
        failed = pthread_create(&worker->thread, NULL, run_worker, worker);
        ASSERT(failed == 0);
        made->count++;
    }
    return EXIT_DONE;
}

void chaos_clients_stop(struct chaos_clients **clients)
{
    struct chaos_clients *ended = *clients;
    if (ended == NULL) {
        return;
    }
    atomic_store(&ended->is_over, true);
    for (uint32_t i = 0; i < ended->count; i++) {
        int failed = pthread_join(ended->workers[i].thread, NULL);
        ASSERT(failed == 0);
    }
    for (uint32_t i = 0; i < CLIENTS; i++) {
        raft_client_close(&ended->workers[i].client);
    }
    for (int i = 0; i < KEYS; i++) {
        history_clear(&ended->epochs[0].keys[i]);
        history_clear(&ended->epochs[1].keys[i]);
    }
    pthread_mutex_destroy(&ended->lock);
    free(ended);
    *clients = NULL;
}

bool chaos_clients_judge(struct chaos_clients *clients, char *text, size_t bytes)
{
    uint64_t now = raft_clock_ms();
    bool is_fine = true;
    if (now - clients->judged_ms < JUDGE_MS) {
        return true;
    }
    clients->judged_ms = now;
    pthread_mutex_lock(&clients->lock);
    for (uint32_t i = 0; i < 2 * KEYS && is_fine; i++) {
        const struct epoch *epoch = &clients->epochs[i / KEYS];
        snprintf(text, bytes, "wrong answers for key %" PRIu64 ":",
                 number_key(clients, epoch->number, i % KEYS));
        is_fine = history_is_possible(&epoch->keys[i % KEYS], text, bytes);
    }
    pthread_mutex_unlock(&clients->lock);
    return is_fine;
}
