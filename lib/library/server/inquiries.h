/* SPDX-License-Identifier: MIT
 *
 * Answers raftnode --backup, which asks whether the node's store is current (log/inquiry.h).
 *
 * A check is a linearizable read: a leader with a majority names its commit index, and the node
 * applies the entries up to it. The check then waits until those entries are on this node's disk.
 * A frozen node does not answer.
 */
#ifndef RAFT_SERVER_INQUIRIES_H
#define RAFT_SERVER_INQUIRIES_H

#include "raft/types.h"

struct raft_server;

enum raft_check_phase { RAFT_CHECK_IDLE, RAFT_CHECK_READING, RAFT_CHECK_STORING };

struct raft_server_inquiries {
    int fd;           /* of owner.lock; -1 = the node cannot be asked */
    bool is_asked;    /* at the last look */
    uint64_t look_ns; /* when to look next, by the coarse clock */
    enum raft_check_phase phase;
    raft_index index; /* in RAFT_CHECK_STORING: the entry that must become durable */
    uint32_t confirmations;
    uint32_t answers;
};

void raft_inquiries_init(struct raft_server *server);
void raft_inquiries_finish(struct raft_server *server);

/* Call it in each turn, before the node's messages are released. */
void raft_inquiries_turn(struct raft_server *server);

/* Shortens the loop's sleep, because a lock does not wake it. */
uint64_t raft_inquiries_limit_sleep(const struct raft_server *server, uint64_t sleep_ns);

#endif
