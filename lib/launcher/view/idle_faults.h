/* SPDX-License-Identifier: MIT
 *
 * Remembers the faults during which nothing was written, because such a fault may have tested
 * nothing. No event marks a write, so the supervisor compares the ends of the logs when a fault
 * begins and ends, and keeps the result in a note of the status table.
 */
#ifndef RAFT_VIEW_IDLE_FAULTS_H
#define RAFT_VIEW_IDLE_FAULTS_H

#include "view/view.h"

/* For the supervisor. `seq` is the command that ends the fault, or else the event of its end. */
void raft_idle_faults_begin(const struct raft_shm *shm, const struct raft_faults *faults,
                            const struct raft_fault *fault);
void raft_idle_faults_end(const struct raft_shm *shm, const struct raft_fault *fault, uint64_t seq);

/* Returns whether this is a disk fault that has met no call so far (shm/disk_calls.h). That can
 * happen in spite of writes: a node may be slow, may not sync, or may have space left. */
bool raft_idle_faults_is_unmet(const struct raft_shm *shm, const struct raft_fault *fault);

/* Each field identifies a fault that has affected no write or system call; 0 = there is none. */
struct raft_idle_faults {
    uint64_t active_disk;
    struct {
        uint64_t id;
        uint64_t seq;         /* of its end */
    } ended_disk;             /* the newest one */
    uint64_t brief_partition; /* it was also shorter than a heartbeat interval */
};

struct raft_idle_faults raft_idle_faults_read(const struct raft_shm *shm,
                                              const struct raft_faults *faults);

#endif
