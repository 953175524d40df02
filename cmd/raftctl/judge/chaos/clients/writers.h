/* SPDX-License-Identifier: MIT
 *
 * The threads of `chaos` that write each key only once, so that lost_writes.h or listed.h can look
 * for it at the end. Each node has a thread, so a leader that was just cut off gets writes, also
 * while the other clients wait for their reads. For a queue the writes are messages in one topic.
 *
 * Beside those clients (threads.h), the keys are spread over the run, and are so few that reading
 * them takes less than a minute. Otherwise the writes come at a steady pace, even if nothing can
 * read them, because no mistake with a log can show while it is empty.
 */
#ifndef RAFTCTL_CHAOS_CLIENTS_WRITERS_H
#define RAFTCTL_CHAOS_CLIENTS_WRITERS_H

#include "chaos/clients/threads.h"
#include "data/client_keys.h"
#include "history/acked.h"

enum { CHAOS_KEY_PAUSE_MS = 50 }; /* at least, between two requests of a thread for these keys */

/* Begins as zeros, except for its lock. The caller sets the first five fields. Times are those of
 * raft_clock_ms(). */
struct chaos_writers {
    struct chaos_clients *clients; /* nullptr = there are none; else they must outlive these */
    bool is_passive;               /* the faults are the user's */
    bool is_listed;                /* the writes will be looked up in a list */
    struct raft_span own_command;  /* of `up --write`; it replaces the keys, unless it is empty */
    uint64_t begin_ms;             /* from which the times of all writes and requests count */

    struct client_pool pool;
    struct timekeeper *timekeeper; /* nullptr = none */
    uint64_t topic;
    _Atomic uint64_t count;          /* of the acknowledged writes */
    _Atomic uint64_t first_acked_ms; /* 0 = none yet */
    _Atomic uint64_t fault_ms;       /* of the last fault, after which more writes are allowed */
    pthread_mutex_t lock;            /* guards the rest while the threads run */
    struct raft_target nodes;
    struct client_keys keys;
    uint64_t sent;
    struct raft_acked acked; /* stays empty if nothing can read the writes */
    struct write_span {
        uint64_t begin_ms;
        uint64_t ms;
        uint64_t count;      /* acknowledged writes in it */
        uint64_t calm_count; /* those that began long after a fault */
    } span;                  /* over which the keys are spread */
};

/* Starts the threads, for faults that last for_ms. An error is fatal. */
void chaos_writers_start(struct call *call, struct chaos_writers *writers,
                         const struct raft_target *nodes, uint64_t for_ms);

/* The other functions also accept writers that have not been started. */
static inline bool chaos_writers_are_used(const struct chaos_writers *writers)
{
    return writers->pool.count > 0;
}

void chaos_writers_set_nodes(struct chaos_writers *writers, const struct raft_target *nodes);

/* Allows as many keys again, for faults that last for_ms from now. */
void chaos_writers_renew(struct chaos_writers *writers, uint64_t for_ms);

/* Ends the writes, but keeps their record. */
void chaos_writers_stop(struct chaos_writers *writers);
void chaos_writers_finish(struct chaos_writers *writers);

#endif
