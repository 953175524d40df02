/* SPDX-License-Identifier: MIT
 *
 * Commands that wait for their entry to be applied.
 *
 * A command is pending from its proposal until its entry is applied or the node loses leadership
 * (the outcome is then unknown). Pending commands are queued by log index. A repeated datagram of a
 * pending command is not proposed again; it only updates the address for the answer. Answered
 * commands are remembered by the sessions, not here.
 */
#ifndef RAFT_NODE_CLIENTS_H
#define RAFT_NODE_CLIENTS_H

#include "comms/comms.h"
#include "node/node.h"
#include "node/sessions.h"

enum { RAFT_CLIENTS_DEFAULT = 1024 }; /* pending commands, if the options name no other number */

/* Where an answer goes: to a callback in this process, to a node, or to a client's address. */
struct raft_caller {
    raft_id node;                  /* the node that has forwarded the command; 0 = none */
    struct raft_session_name name; /* seq 0: a command of this process */
    struct raft_address address;   /* the sender of the newest datagram */
    uint64_t packet_id;            /* of the newest datagram */
    raft_node_done done;           /* called instead of sending a reply; nullptr = none */
    void *context;
};

struct raft_pending {
    struct raft_caller caller;
    raft_index index; /* of the entry */
    raft_term term;
    uint32_t chain; /* next in the same bucket, or next free slot; UINT32_MAX = none */
};

struct raft_clients {
    struct raft_pending *slots;
    uint32_t free;     /* first free slot */
    uint32_t *buckets; /* hash of client and seq -> first slot of a chain */
    uint32_t buckets_count;
    uint32_t *queue; /* slots by log index: a ring of pending_max */
    uint32_t pending_max;
    uint32_t pending_head;
    uint32_t pending_count;
};

void raft_clients_init(struct raft_clients *clients, uint32_t pending_max);
void raft_clients_finish(struct raft_clients *clients);

/* Returns the pending command with this name, or nullptr. */
struct raft_pending *raft_clients_find(struct raft_clients *clients, const uint8_t client[16],
                                       uint64_t seq);

bool raft_clients_is_full(const struct raft_clients *clients);

/* Copies a proposed command. Its index is above all others, and there is room. */
void raft_clients_add(struct raft_clients *clients, const struct raft_pending *command);

/* Returns the oldest command, or nullptr. */
const struct raft_pending *raft_clients_first(const struct raft_clients *clients);

/* Removes and returns the oldest command. */
struct raft_pending raft_clients_take(struct raft_clients *clients);

#endif
