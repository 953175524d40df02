/* SPDX-License-Identifier: MIT
 *
 * Wrappers for pthread calls. With an initialized mutex or condition variable they can fail only
 * by a bug, so the result is asserted.
 */
#ifndef RAFT_BASE_LOCK_H
#define RAFT_BASE_LOCK_H

#include <pthread.h>
#include <signal.h>

#include "base/assert.h"

/* As pthread_create(), but the thread gets no signals: they are for the program that uses the
 * library. */
static inline int raft_start_thread(pthread_t *thread, void *(*run)(void *), void *context)
{
    sigset_t all, former;
    int failed = sigfillset(&all);
    failed |= pthread_sigmask(SIG_SETMASK, &all, &former);
    int error = pthread_create(thread, nullptr, run, context);
    failed |= pthread_sigmask(SIG_SETMASK, &former, nullptr);
    ASSERT(failed == 0);
    return error;
}

static inline void raft_lock(pthread_mutex_t *mutex)
{
    int failed = pthread_mutex_lock(mutex);
    ASSERT(failed == 0);
}

static inline void raft_unlock(pthread_mutex_t *mutex)
{
    int failed = pthread_mutex_unlock(mutex);
    ASSERT(failed == 0);
}

/* Wakes all threads that wait for the condition. */
static inline void raft_wake(pthread_cond_t *condition)
{
    int failed = pthread_cond_broadcast(condition);
    ASSERT(failed == 0);
}

/* The caller must hold the mutex. */
static inline void raft_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    int failed = pthread_cond_wait(condition, mutex);
    ASSERT(failed == 0);
}

#endif
