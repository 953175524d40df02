/* SPDX-License-Identifier: MIT
 *
 * A node with the key-value app. The leader also writes: first each key once, then keys at random.
 */
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <raftctl.h>

#include "growth.h"

enum { PROBE_MS = 1 };

static struct growth *shared;
static struct growth_node *self;
static uint32_t own_id;
static struct raft_server *server;
static uint64_t submitted;
static uint32_t outstanding;

static uint64_t read_us(clockid_t clock)
{
    struct timespec now;
    (void)clock_gettime(clock, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

static void raise_to(_Atomic uint64_t *most, uint64_t value)
{
    if (value > atomic_load(most)) {
        atomic_store(most, value);
    }
}

/* Puts the next key again if the command was refused. */
static void finish(void *context, const struct raft_server_reply *reply)
{
    uint64_t *start = context;
    outstanding--;
    if (reply->status == RAFT_REPLY_OK) {
        atomic_fetch_add(&shared->done, 1);
        raise_to(&shared->answer_us, read_us(CLOCK_MONOTONIC) - *start);
    } else {
        submitted--;
    }
    free(start);
}

static void put_next(void)
{
    char key[16];
    char value[GROWTH_VALUE_BYTES];
    uint8_t bytes[256];
    uint64_t number = submitted < shared->keys
                          ? submitted
                          : (submitted * UINT64_C(0x9e3779b97f4a7c15) >> 20) % shared->keys;
    int key_bytes = snprintf(key, sizeof key, "key%07u", (unsigned)number);
    memset(value, 'a' + (int)(submitted % 26), sizeof value);
    const struct raft_kv_command command = {
        .op = RAFT_KV_PUT, .key = {key, (size_t)key_bytes}, .value = {value, sizeof value}};
    uint64_t *start = malloc(sizeof *start);
    if (start == NULL) {
        return;
    }
    *start = read_us(CLOCK_MONOTONIC);
    const struct raft_span span = {bytes, raft_kv_encode(&command, bytes, sizeof bytes)};
    if (raft_server_submit(server, span, finish, start) == RAFT_OK) {
        submitted++;
        outstanding++;
    } else {
        free(start);
    }
}

/* Runs on the loop's thread, about once a millisecond. */
static void probe(void *context, struct raft_node *node)
{
    static uint64_t last_us;
    struct raft_node_status status;
    (void)context;
    if (node == NULL) {
        return;
    }
    uint64_t now_us = read_us(CLOCK_THREAD_CPUTIME_ID);
    raise_to(&self->turn_us, last_us != 0 ? now_us - last_us : 0);
    last_us = now_us;
    raft_node_status(node, &status);
    atomic_store(&self->applied, status.applied);
    atomic_store(&self->term, status.core.term);
    atomic_store(&self->snapshot, status.core.snapshot.index);
    if (status.core.role != RAFT_ROLE_LEADER) {
        return;
    }
    if (atomic_exchange(&shared->leader, own_id) != own_id) {
        submitted = atomic_load(&shared->done);
    }
    while (outstanding < GROWTH_WINDOW && submitted < atomic_load(&shared->wanted)) {
        put_next();
    }
}

static void *post_probes(void *context)
{
    (void)context;
    while (raft_server_post(server, probe, NULL) == RAFT_OK) {
        (void)poll(NULL, 0, PROBE_MS);
    }
    return NULL;
}

void growth_run_node(struct growth *growth, uint32_t id, const char *directory)
{
    char endpoints[GROWTH_NODES + 1][32];
    struct raft_server_place others[GROWTH_NODES];
    struct raft_server_config config = raft_server_defaults();
    char message[256] = "";
    pthread_t thread;
    config.key_file = "none";
    for (uint32_t i = 1; i <= GROWTH_NODES; i++) {
        (void)snprintf(endpoints[i], sizeof endpoints[i], "127.0.0.1:%u", growth->ports[i]);
        const struct raft_server_place place = {.id = i, .endpoint = endpoints[i]};
        if (i == id) {
            config.self = place;
        } else {
            others[config.others_count++] = place;
        }
    }
    shared = growth;
    self = &growth->nodes[id];
    own_id = id;
    config.cluster = "growth";
    config.working_dir = directory;
    config.others = others;
    config.app = raft_app_kv_create();
    if (raft_server_open(&config, &server, message, sizeof message) == RAFT_OK &&
        raft_server_start(server, message, sizeof message) == RAFT_OK &&
        pthread_create(&thread, NULL, post_probes, NULL) == 0) {
        (void)raft_server_run(server);
    }
    (void)fprintf(stderr, "growth: node %u: %s\n", id, message);
}
