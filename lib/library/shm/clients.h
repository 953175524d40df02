/* SPDX-License-Identifier: MIT
 *
 * What the supervisor publishes for named clients (faults/clients.h), and for the relays that carry
 * connections. A table of an older supervisor has no clients, and all its nodes have power.
 */
#ifndef RAFT_SHM_CLIENTS_H
#define RAFT_SHM_CLIENTS_H

#include "faults/clients.h"
#include "shm/shm.h"

/* Gives a free slot to a client. */
void raft_shm_client_add(struct raft_shm *shm, uint32_t slot, const char *name);
void raft_shm_clients_read(const struct raft_shm *shm, struct raft_fault_clients *clients);

/* A node has no power from `kill --power` until its next start. It then sends nothing, not even the
 * refusal of a closed port. */
void raft_shm_power_set(struct raft_shm *shm, uint32_t slot, bool has_power);
bool raft_shm_has_power(const struct raft_shm *shm, uint32_t slot);

/* Says that the next raft_shm_faults_write() breaks the connections on the links that it heals. */
void raft_shm_reset_announce(struct raft_shm *shm);
/* Was that said since this epoch of raft_shm_faults_read() began? */
bool raft_shm_has_reset(const struct raft_shm *shm, uint64_t epoch);

#endif
