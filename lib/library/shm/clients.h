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

/* Notes that a process of this client has tried to connect to a node. */
void raft_shm_client_note_attempt(const struct raft_shm *shm, uint32_t slot);
bool raft_shm_client_has_attempted(const struct raft_shm *shm, uint32_t slot);

/* The relay of `exec --drop` must set socket options for a cut, and does so at its next poll. Until
 * then the kernel still acknowledges the client's packets. So such a relay "subscribes" to the
 * faults, and a command that makes a cut waits until each subscriber has confirmed it.
 *
 * A subscription belongs to this mapping. It also ends with the process, even after kill -9. */
void raft_shm_faults_subscribe(const struct raft_shm *shm);
void raft_shm_faults_unsubscribe(const struct raft_shm *shm);
/* Says that this subscriber has applied all faults from before this raft_clock_ns(). */
void raft_shm_faults_confirm(const struct raft_shm *shm, uint64_t before_ns);
/* Waits until all have confirmed the present faults; for one that is stopped, at most 2 s. */
void raft_shm_faults_await_subscribers(const struct raft_shm *shm);

/* A node has no power from `kill --power` until its next start. It then sends nothing, not even the
 * refusal of a closed port. */
void raft_shm_power_set(struct raft_shm *shm, uint32_t slot, bool has_power);
bool raft_shm_has_power(const struct raft_shm *shm, uint32_t slot);

/* Says that the next raft_shm_faults_write() breaks the connections on the links that it heals. */
void raft_shm_reset_announce(struct raft_shm *shm);
/* Was that said since this epoch of raft_shm_faults_read() began? */
bool raft_shm_has_reset(const struct raft_shm *shm, uint64_t epoch);

#endif
