/* SPDX-License-Identifier: MIT
 *
 * The note (notes.h) with the topology of a cluster. The supervisor publishes the faults after it
 * has written this note, so a reader needs to read it only when the faults have changed.
 */
#ifndef RAFT_SHM_TOPOLOGY_H
#define RAFT_SHM_TOPOLOGY_H

#include "faults/topology.h"
#include "shm/shm.h"

/* Returns false if the note cannot be written. */
[[nodiscard]] bool raft_shm_topology_write(const struct raft_shm *shm,
                                           const struct raft_topology *topology);

/* Leaves *topology as it is if there is no note, or if it is being written. */
void raft_shm_topology_read(const struct raft_shm *shm, struct raft_topology *topology);

#endif
