/* SPDX-License-Identifier: MIT
 *
 * Tells the runs of a cluster apart, and the parts of a run between its restores.
 */
#ifndef RAFT_SHM_RUN_H
#define RAFT_SHM_RUN_H

#include "shm/shm.h"

/* Returns the id of the table. It is the same for all processes, and not 0. */
uint64_t raft_shm_run(const struct raft_shm *shm);

/* Returns what this mapping adds to the stored times, because the wall clock was set. */
uint64_t raft_shm_wall_shift(const struct raft_shm *shm);

/* Returns the seq of the last event RESTORED; 0 = none. Terms, indexes and values that were read
 * while it had another result cannot be compared with the present ones. */
uint64_t raft_shm_restored(const struct raft_shm *shm);

/* The supervisor calls these two before and after it writes that event, while no node runs. The
 * first clears what the nodes have published about their data, but keeps all verdicts. */
void raft_shm_forget_data(struct raft_shm *shm);
void raft_shm_set_restored(struct raft_shm *shm, uint64_t seq);

#endif
