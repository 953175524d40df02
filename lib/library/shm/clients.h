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

/* The last time that a client tried to reach a node, or had a connection to it. */
struct raft_shm_contact {
    raft_id node;        /* 0 = never */
    uint32_t next_fault; /* raft_faults.next_id at that time */
};

/* Faults affect only the TCP traffic of a client. */
enum raft_shm_contact_kind { RAFT_SHM_CONTACT_TCP, RAFT_SHM_CONTACT_OTHER, RAFT_SHM_CONTACT_KINDS };

struct raft_shm_client_contacts {
    struct raft_shm_contact with[RAFT_NODES_MAX][RAFT_SHM_CONTACT_KINDS]; /* by the node's slot */
};

/* Each contact is written separately, so several processes can share the slot of a client. */
void raft_shm_client_note_contact(const struct raft_shm *shm, uint32_t slot, uint32_t node_slot,
                                  enum raft_shm_contact_kind kind, struct raft_shm_contact contact);
/* Returns the slots of the nodes in `ids`, and of needed nodes, that the client has contacted since
 * the fault with this id was made; with id 0, at any time. */
uint64_t raft_shm_client_contacted(const struct raft_shm *shm, uint32_t slot,
                                   const raft_id ids[RAFT_NODES_MAX],
                                   enum raft_shm_contact_kind kind, uint64_t fault_id);
/* Returns whether any client has tried to reach a node, even one that has been removed since. */
bool raft_shm_clients_have_contact(const struct raft_shm *shm);

/* What a client has done while a one-way cut held back the replies to it. */
enum raft_shm_activity {
    RAFT_SHM_ACTIVITY_CONNECTING, /* It had a connection without any answer from before the cut. */
    RAFT_SHM_ACTIVITY_REQUESTED,  /* It has sent bytes that did not depend on a new handshake. */
    RAFT_SHM_ACTIVITY_KINDS
};

struct raft_shm_client_activities {
    uint32_t during[RAFT_FAULTS_MAX][RAFT_SHM_ACTIVITY_KINDS]; /* a fault's id, by its position */
};

/* `position` is the index of the fault in raft_faults.list. */
void raft_shm_client_note_activity(const struct raft_shm *shm, uint32_t slot, uint32_t position,
                                   enum raft_shm_activity activity, uint32_t fault_id);
bool raft_shm_client_has_activity(const struct raft_shm *shm, uint32_t slot,
                                  enum raft_shm_activity activity, uint64_t fault_id);

/* The processes of a client share the queues of its thin links. There is no lock, because any of
 * them may be paused: of two bursts that are queued at the same instant, one may go uncounted. */
struct raft_link_queue raft_shm_client_read_queue(const struct raft_shm *shm, uint32_t slot,
                                                  uint32_t from, uint32_t to);
void raft_shm_client_write_queue(const struct raft_shm *shm, uint32_t slot, uint32_t from,
                                 uint32_t to, const struct raft_link_queue *queue);

/* Notes that the client has a proxy. Unlike `exec`, a proxy does not see all its connections. */
void raft_shm_client_note_proxy(const struct raft_shm *shm, uint32_t slot);
bool raft_shm_client_has_proxy(const struct raft_shm *shm, uint32_t slot);

/* Notes that the client is the command of `raftctl test`. */
void raft_shm_client_note_runner(const struct raft_shm *shm, uint32_t slot);
bool raft_shm_client_is_runner(const struct raft_shm *shm, uint32_t slot);

/* How much a node of a needed cluster can do for the application. The best is last. */
enum raft_shm_standing : uint8_t {
    RAFT_SHM_STANDING_ABSENT,     /* it does not run, or reaches no majority */
    RAFT_SHM_STANDING_LEADERLESS, /* it reaches a majority, but is not seen to have a leader */
    RAFT_SHM_STANDING_SERVES
};

void raft_shm_needed_note_standing(const struct raft_shm *shm, uint32_t slot,
                                   enum raft_shm_standing standing);
enum raft_shm_standing raft_shm_needed_standing(const struct raft_shm *shm, uint32_t slot);

/* Notes that a needed node has had a fault, or was killed, stopped or paused. */
void raft_shm_needed_note_broken(const struct raft_shm *shm, uint32_t slot);
bool raft_shm_needed_was_broken(const struct raft_shm *shm, uint32_t slot);

/* Says whether this process of `exec` hosts a command of the client. That also ends with the
 * processes that share this mapping, even after kill -9. */
void raft_shm_client_note_host(const struct raft_shm *shm, uint32_t slot, bool is_host);
/* Returns the lowest pid of such a process that is above `after`; 0 = there is none. */
uint32_t raft_shm_client_next_host(const struct raft_shm *shm, uint32_t slot, uint32_t after);
/* Returns whether there has been such a process at this time or later. */
bool raft_shm_client_was_hosted(const struct raft_shm *shm, uint32_t slot, raft_time since);

/* Returns a word such as "paused" for an enum raft_shm_client_act. */
const char *raft_shm_client_act_name(uint64_t act);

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
