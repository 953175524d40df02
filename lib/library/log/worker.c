/* SPDX-License-Identifier: MIT */
/* Runs one task at a time on a background thread. */
#include "log/worker.h"

#include <pthread.h>
#include <stddef.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/lock.h"

struct raft_worker {
    pthread_t thread;
    pthread_mutex_t mutex; /* guards the rest */
    pthread_cond_t changed;
    void (*task)(void *context); /* nullptr = idle */
    void *context;
    bool has_thread;
    bool is_stopping;
};

static void *run_thread(void *context)
{
    struct raft_worker *worker = context;

    raft_lock(&worker->mutex);
    for (;;) {
        while (worker->task == nullptr && !worker->is_stopping) {
            raft_wait(&worker->changed, &worker->mutex);
        }
        if (worker->task == nullptr) {
            break;
        }

        raft_unlock(&worker->mutex);
        worker->task(worker->context); /* Only an idle worker gets another task. */
        raft_lock(&worker->mutex);

        worker->task = nullptr;
        raft_wake(&worker->changed);
    }

    raft_unlock(&worker->mutex);
    return nullptr;
}

struct raft_worker *raft_worker_create(void)
{
    struct raft_worker *worker = raft_calloc(1, sizeof *worker);
    int failed = pthread_mutex_init(&worker->mutex, nullptr);
    failed |= pthread_cond_init(&worker->changed, nullptr);
    ASSERT(failed == 0);
    return worker;
}

void raft_worker_run(struct raft_worker *worker, void (*task)(void *context), void *context)
{
    if (!worker->has_thread) {
        worker->has_thread = raft_start_thread(&worker->thread, run_thread, worker) == 0;
    }

    if (!worker->has_thread) { /* No thread can be started, so the caller runs the task. */
        task(context);
        return;
    }

    raft_lock(&worker->mutex);
    ASSERT(worker->task == nullptr);
    worker->task = task;
    worker->context = context;
    raft_wake(&worker->changed);
    raft_unlock(&worker->mutex);
}

bool raft_worker_is_idle(struct raft_worker *worker)
{
    raft_lock(&worker->mutex);
    bool is_idle = worker->task == nullptr;
    raft_unlock(&worker->mutex);
    return is_idle;
}

void raft_worker_wait(struct raft_worker *worker)
{
    raft_lock(&worker->mutex);
    while (worker->task != nullptr) {
        raft_wait(&worker->changed, &worker->mutex);
    }
    raft_unlock(&worker->mutex);
}

void raft_worker_free(struct raft_worker **worker)
{
    struct raft_worker *ended = *worker;
    if (ended == nullptr) {
        return;
    }

    raft_lock(&ended->mutex);
    ended->is_stopping = true;
    raft_wake(&ended->changed);
    raft_unlock(&ended->mutex);

    int failed = ended->has_thread ? pthread_join(ended->thread, nullptr) : 0;
    failed |= pthread_cond_destroy(&ended->changed);
    failed |= pthread_mutex_destroy(&ended->mutex);
    ASSERT(failed == 0);
    free(ended);
    *worker = nullptr;
}
