/* SPDX-License-Identifier: MIT */
/* Wakes the processes that wait for a change of the status table, with a futex: the "bell". */
#include "shm/bell.h"

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "shm/layout.h"

enum { PROGRESS_NS_MIN = 1000000 }; /* between two wake-ups for new commits */

void raft_shm_ring_now(struct raft_shm *shm)
{
    ASSERT(shm->writable);
    struct raft_shm_header *header = &shm->table->header;
    atomic_store_explicit(&header->rung, raft_shm_boottime(), memory_order_relaxed);
    atomic_fetch_add_explicit(&header->bell, 1, memory_order_release);

    /* There may be no waiter. It cannot fail for a valid mapping. */
    (void)syscall(SYS_futex, &header->bell, FUTEX_WAKE, INT_MAX, nullptr, nullptr, 0);
}

bool raft_shm_ring(struct raft_shm *shm)
{
    uint64_t rung = atomic_load_explicit(&shm->table->header.rung, memory_order_relaxed);
    uint64_t now = raft_shm_boottime();
    if (now >= rung && now - rung < PROGRESS_NS_MIN) {
        return false;
    }

    raft_shm_ring_now(shm);
    return true;
}

uint32_t raft_shm_bell_after_write(struct raft_shm *shm)
{
    /* A plain load could be done before the caller's stores. Adding 0 puts them into the order of
     * the rings: each later ring continues this release sequence (C11 5.1.2.4). */
    ASSERT(shm->writable);
    return atomic_fetch_add_explicit(&shm->table->header.bell, 0, memory_order_release);
}

bool raft_shm_ring_after(struct raft_shm *shm, uint32_t count)
{
    return raft_shm_bell(shm) != count || raft_shm_ring(shm);
}

uint32_t raft_shm_bell(const struct raft_shm *shm)
{
    return atomic_load_explicit(&shm->table->header.bell, memory_order_acquire);
}

bool raft_shm_bell_wait(const struct raft_shm *shm, uint32_t seen, uint64_t timeout_ns)
{
    const _Atomic uint32_t *bell = &shm->table->header.bell;
    struct timespec timeout = {.tv_sec = (time_t)(timeout_ns / 1000000000),
                               .tv_nsec = (long)(timeout_ns % 1000000000)};

    if (raft_shm_bell(shm) != seen) {
        return true;
    }

    long woken = syscall(SYS_futex, bell, FUTEX_WAIT, seen,
                         timeout_ns == UINT64_MAX ? nullptr : &timeout, nullptr, 0);

    /* Only a timeout with an unchanged bell returns false. A ring just before the wait, or a
     * signal, ends the wait with another errno. */
    return woken == 0 || errno != ETIMEDOUT || raft_shm_bell(shm) != seen;
}
