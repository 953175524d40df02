/* SPDX-License-Identifier: MIT
 *
 * The client of `raftctl bench failover`: it writes 100 times a second during a round, each time to
 * a new key, and reads the keys back at the end.
 *
 * It runs in a thread. A program or server gets each write only once, so the write that meets the
 * fault may never be answered. For them a second thread begins to write when another node leads.
 * A leader with a held disk may leave one write unanswered, and stop its heartbeats only at the
 * next. So a third thread can go on writing to it.
 * Times are those of raft_shm_wall().
 */
#ifndef RAFTCTL_FAILOVER_WRITER_H
#define RAFTCTL_FAILOVER_WRITER_H

#include "data/ask.h"
#include "data/client_keys.h"
#include "data/client_pool.h"
#include "data/client_request.h"
#include "history/acked.h"

struct failover_writer {
    const struct raft_shm *shm;
    char app[16];
    struct raft_span own_command; /* see struct workload */
    uint64_t opened;
    uint32_t limit_ms; /* of a round */
    bool is_server;
    raft_id leader; /* the one that this round hits */
    struct client_pool pool;
    _Atomic bool is_disk_held; /* The caller sets it after the fault, for the third thread. */
    _Atomic uint64_t sent;
    pthread_mutex_t lock; /* for the rest */
    struct client_keys keys;
    struct raft_acked acked;
    struct failover_span {
        uint64_t begun;
        uint64_t ended;
    } *spans; /* of each write in `acked` */
    size_t spans_room;
    char why[ASK_REASON_BYTES]; /* of the last failure */
};

/* An error is fatal. */
void failover_writer_open(struct call *call, struct failover_writer *writer, uint32_t limit_ms);
void failover_writer_close(struct failover_writer *writer);

void failover_writer_start(struct failover_writer *writer, raft_id leader);
void failover_writer_stop(struct failover_writer *writer); /* It need not run. */

/* Returns the number of acknowledged writes. */
size_t failover_writer_count(struct failover_writer *writer);

/* Returns when the last acknowledged write began; 0 = there is none. */
uint64_t failover_writer_last(struct failover_writer *writer);

/* Returns when a node other than `except` first acknowledged a write that began after after.begun,
 * or ended after after.ended. 0 = not yet. */
uint64_t failover_writer_find(struct failover_writer *writer, struct failover_span after,
                              raft_id except);

/* Sends a get while no thread runs, and puts the outcome into it. False: no answer. */
[[nodiscard]] bool failover_writer_read(struct failover_writer *writer, struct client_request *get,
                                        bool is_stale);

#endif
