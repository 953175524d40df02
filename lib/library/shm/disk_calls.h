/* SPDX-License-Identifier: MIT
 *
 * Records which disk faults have met a system call of a node: they have failed, held or delayed it,
 * or have changed its result. The node's tracer (disk/tracer.h) writes this note (notes.h) before
 * the call returns. It is mapped, because a tracer has no descriptor of the status table.
 */
#ifndef RAFT_SHM_DISK_CALLS_H
#define RAFT_SHM_DISK_CALLS_H

#include "faults/faults.h"
#include "shm/shm.h"

struct raft_shm_disk_calls {
    uint64_t met[RAFT_FAULTS_MAX]; /* the ids of such faults, at their places in raft_faults.list */
    struct raft_shm_disk_error {
        uint64_t fault;       /* the id of its cause */
        uint64_t ms;          /* raft_clock_ms() */
        uint64_t incarnation; /* of the node's process; 0 = there was no error */
    } error;                  /* the last call that has found the disk failing or full */
};

/* For a node. The mapping lasts as long as the process. nullptr: see errno. */
struct raft_shm_disk_calls *raft_shm_disk_calls_map(const struct raft_shm *shm, uint32_t slot);

struct raft_shm_disk_calls raft_shm_disk_calls_read(const struct raft_shm *shm, uint32_t slot);

/* Returns whether the fault with this id has met a call of any node. */
bool raft_shm_disk_calls_have_met(const struct raft_shm *shm, uint64_t fault);

#endif
