/* SPDX-License-Identifier: MIT
 *
 * Locks and unlocks an initialized mutex. A failure is a bug, and is asserted.
 */
#ifndef RAFT_BASE_LOCK_H
#define RAFT_BASE_LOCK_H

#include <pthread.h>

#include "base/assert.h"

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

#endif
