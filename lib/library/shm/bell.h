/* SPDX-License-Identifier: MIT
 *
 * Lets all writers of the status table share one ring of its bell.
 *
 * raft_shm_ring() rings at most once a millisecond for the whole table. If each writer tried until
 * it had rung itself, the last of n writers would try n times. But a reader reads the whole table
 * after each ring, so any ring after a write will do.
 */
#ifndef RAFT_SHM_BELL_H
#define RAFT_SHM_BELL_H

#include "shm/shm.h"

/* Returns the count of the bell. A reader that gets a later count sees all that the caller has
 * written before this call. */
uint32_t raft_shm_bell_after_write(struct raft_shm *shm);

/* Returns true if the bell has rung since it had this count, by this call or by any other writer.
 * False: it is too early, try again after a millisecond. */
bool raft_shm_ring_after(struct raft_shm *shm, uint32_t count);

#endif
