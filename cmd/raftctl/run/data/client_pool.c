/* SPDX-License-Identifier: MIT */
/* Starts and ends the threads of test clients. */
#include "data/client_pool.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/lock.h"
#include "data/ask.h"

void client_pool_open(struct call *call, struct client_pool *pool, uint32_t count, void *context)
{
    *pool = (struct client_pool){.call = call,
                                 .context = context,
                                 .threads = raft_calloc(count, sizeof *pool->threads),
                                 .count = count};
    for (uint32_t i = 0; i < count; i++) {
        pool->threads[i] = (struct client_thread){.pool = pool, .number = i};
        must(ask_open_client(call, nullptr, &pool->threads[i].client));
    }
}

static void *run_thread(void *context)
{
    struct client_thread *thread = context;
    thread->pool->run(thread);
    return nullptr;
}

void client_pool_start(struct client_pool *pool, uint32_t count,
                       void (*run)(struct client_thread *thread))
{
    ASSERT(pool->started == 0 && count <= pool->count);
    pool->run = run;
    pool->is_over = false;

    for (; pool->started < count; pool->started++) {
        struct client_thread *thread = &pool->threads[pool->started];
        int error = raft_start_thread(&thread->thread, run_thread, thread);
        if (error != 0) {
            fatal(pool->call, EXIT_FALSE, "cannot start %u threads: %s: use fewer clients", count,
                  strerror(error));
        }
    }
}

void client_pool_reserve(struct client_pool *pool, uint32_t capacity)
{
    ASSERT(pool->started == 0 && capacity >= pool->count);
    struct client_thread *threads = raft_calloc(capacity, sizeof *threads);
    memcpy(threads, pool->threads, pool->count * sizeof *threads);
    free(pool->threads);
    pool->threads = threads;
}

bool client_pool_add(struct client_pool *pool)
{
    ASSERT(pool->started == pool->count);
    struct client_thread *thread = &pool->threads[pool->count];
    *thread = (struct client_thread){.pool = pool, .number = pool->count};
    if (ask_open_client(pool->call, nullptr, &thread->client) != EXIT_DONE) {
        return false;
    }

    if (raft_start_thread(&thread->thread, run_thread, thread) != 0) {
        raft_client_close(&thread->client);
        return false;
    }

    pool->count++;
    pool->started++;
    return true;
}

void client_pool_join(struct client_pool *pool)
{
    for (uint32_t i = 0; i < pool->started; i++) {
        int failed = pthread_join(pool->threads[i].thread, nullptr);
        ASSERT(failed == 0);
    }
    pool->started = 0;
}

void client_pool_stop(struct client_pool *pool)
{
    pool->is_over = true;
    for (uint32_t i = 0; i < pool->started; i++) {
        raft_client_abort(pool->threads[i].client);
    }
    client_pool_join(pool);
}

void client_pool_close(struct client_pool *pool)
{
    client_pool_stop(pool);
    for (uint32_t i = 0; i < pool->count; i++) {
        raft_client_close(&pool->threads[i].client);
    }

    free(pool->threads);
    pool->threads = nullptr;
    pool->count = 0;
}
