/* SPDX-License-Identifier: MIT
 *
 * Reads that wait, oldest first: for their index, then until the app has applied it.
 *
 * The node requests one index at a time from the core. The answer serves all reads that came before
 * the request; later ones wait for the next request. So the list has three parts: reads with an
 * index, reads whose index is requested, and the rest. The number of reads is limited.
 */
#ifndef RAFT_NODE_READS_H
#define RAFT_NODE_READS_H

#include "node/clients.h"

struct raft_waiting_read {
    struct raft_caller caller;
    uint8_t *command; /* owned */
    uint32_t command_bytes;
    raft_index index; /* the app must have applied it; 0 = not known yet */
    bool is_local;    /* of the node's present state, so it never waits */
    bool is_probe;    /* the app is not asked */
    uint8_t repeats;  /* how often its index is requested again after a refusal */
};

struct raft_waiting_reads {
    struct raft_waiting_read *list; /* a ring of `max` */
    uint32_t max;
    uint32_t head; /* oldest */
    uint32_t count;
    uint32_t known;    /* number of reads, from the oldest on, that have their index */
    uint32_t asked;    /* number of reads after these whose index is requested */
    raft_index commit; /* of this node when the newest request began */
    uint64_t id;       /* of the newest request */
};

void raft_reads_init(struct raft_waiting_reads *reads, uint32_t max);
void raft_reads_finish(struct raft_waiting_reads *reads);

/* Adds a read and copies its command. Returns false if there is no room. */
bool raft_reads_add(struct raft_waiting_reads *reads, const struct raft_waiting_read *read,
                    struct raft_span command);

/* Starts a request for all reads without an index. Returns false if one is open or no read needs
 * it. */
bool raft_reads_ask(struct raft_waiting_reads *reads, uint64_t *id);

/* Sets the index that was requested. */
void raft_reads_know(struct raft_waiting_reads *reads, raft_index index);

/* Removes the oldest read that can be answered when `applied` is applied. The caller frees its
 * command. Returns false if there is none. */
bool raft_reads_take(struct raft_waiting_reads *reads, raft_index applied,
                     struct raft_waiting_read *read);

/* Removes one read whose request was refused. Returns false if there is none left. */
bool raft_reads_refuse(struct raft_waiting_reads *reads, struct raft_waiting_read *read);

#endif
