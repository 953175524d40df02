/* SPDX-License-Identifier: MIT
 *
 * The process that a run belongs to (`up --owner`). When it ends, the supervisor stops the cluster.
 *
 * The owner is stored as a note of the status table. So it ends with the run, and a supervisor that
 * replaces a killed one inherits it.
 */
#ifndef RAFT_SUPERVISOR_OWNER_H
#define RAFT_SUPERVISOR_OWNER_H

#include "shm/shm.h"

struct raft_owner {
    uint32_t pid;         /* 0 = the run has no owner */
    uint64_t start_ticks; /* tells it from a later process with the same pid */
};

/* Identifies a running process. Returns false if there is none with this pid. */
bool raft_owner_find(uint32_t pid, struct raft_owner *owner);

/* Returns false if the note cannot be written. */
bool raft_owner_write(const struct raft_shm *shm, struct raft_owner owner);
struct raft_owner raft_owner_read(const struct raft_shm *shm);

#endif
