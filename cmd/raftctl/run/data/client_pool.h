/* SPDX-License-Identifier: MIT
 *
 * The threads of test clients. Each has a client of its own, because a session of a cluster has one
 * request at a time. The threads receive no signals. Errors are fatal.
 */
#ifndef RAFTCTL_CLIENT_POOL_H
#define RAFTCTL_CLIENT_POOL_H

#include <pthread.h>
#include <stdatomic.h>

#include "client/client.h"
#include "command/command.h"

struct client_thread {
    struct client_pool *pool;
    uint32_t number; /* from 0 */
    struct raft_client *client;
    pthread_t thread;
};

/* It must not move while it is open. */
struct client_pool {
    struct call *call;
    void *context; /* of the caller */
    struct client_thread *threads;
    uint32_t count;
    uint32_t started;    /* the first so many threads */
    atomic_bool is_over; /* the threads are to return */
    void (*run)(struct client_thread *thread);
};

/* Opens `count` clients, and starts no thread. */
void client_pool_open(struct call *call, struct client_pool *pool, uint32_t count, void *context);
/* Calls `run` in each of the first `count` threads. None may be running. */
void client_pool_start(struct client_pool *pool, uint32_t count,
                       void (*run)(struct client_thread *thread));
/* Makes room for a total of `capacity` clients. No thread may be running. */
void client_pool_reserve(struct client_pool *pool, uint32_t capacity);
/* Opens one more client in the reserved room and starts its thread. All other threads must have
 * been started. Returns false if the system has no resources for it. */
bool client_pool_add(struct client_pool *pool);
/* Waits until the threads return by themselves. */
void client_pool_join(struct client_pool *pool);
/* Sets is_over, ends the open requests, and waits for the threads. None need be running. */
void client_pool_stop(struct client_pool *pool);
/* Stops the threads first. */
void client_pool_close(struct client_pool *pool);

#endif
