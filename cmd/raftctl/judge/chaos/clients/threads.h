/* SPDX-License-Identifier: MIT
 *
 * Threads that send the requests of clients/linearizable.h to a running cluster. Each request goes
 * to one node, once, so that it is known which node gave each answer.
 */
#ifndef RAFTCTL_CHAOS_CLIENTS_THREADS_H
#define RAFTCTL_CHAOS_CLIENTS_THREADS_H

#include "chaos/clients/linearizable.h"
#include "data/client_pool.h"
#include "data/timekeeper.h"
#include "spec/recipe.h"

enum { CHAOS_READ_POWERS = 13 };

struct chaos_clients {
    struct client_pool pool;
    struct raft_target nodes;
    atomic_bool has_healed_outcome;  /* a request to the healed cluster has ended */
    atomic_bool is_paused;           /* no further request is sent */
    bool runs_programs;              /* each request starts a program */
    _Atomic uint64_t first_acked_ms; /* raft_clock_ms() of the first write; 0 = none yet */
    _Atomic uint64_t read_ms;        /* the median time of a get, rounded up to a power of two */
    _Atomic uint32_t answer_ms; /* how long a client waits for an answer; the caller updates it */
    uint64_t begin_ms;
    pthread_mutex_t lock; /* guards the rest; the caller updates the next three */
    raft_id leader;       /* 0 = none is known */
    bool is_healed;       /* the clients stay with a node that answers, and fill last_outcome */
    bool asks_leader;     /* the clients ask only the leader; the caller aborts other requests */
    /* For each client, the node that has executed its last write; 0 = it has failed since. */
    raft_id writers[CHAOS_CLIENTS_MAX];
    /* By index in `nodes`: the outcome of the last put [0] and of the last get [1]. */
    char last_outcome[RAFT_NODES_MAX][2][CLIENT_SAID_BYTES];
    /* For each action, the last answer that was neither a success nor a refusal. A success clears
     * it. Before the cluster is healed, it is set only for cas, and only until a cas succeeds. */
    char unclear[RAFT_HISTORY_CAS + 1][CLIENT_SAID_BYTES];
    uint64_t read_times[CHAOS_READ_POWERS]; /* answered gets; [i] took at most 2^i ms */
    struct chaos_answers answers;
    struct timekeeper *timekeeper; /* nullptr = none */
};

/* Starts the threads for these nodes. An error is fatal. recipe may be nullptr. */
struct chaos_clients *chaos_clients_start(struct call *call, const struct raft_target *nodes,
                                          const struct raft_recipe *recipe, enum app_kind app,
                                          uint32_t count);

/* Sends no further request, so that the nodes come to rest. */
void chaos_clients_pause(struct chaos_clients *clients);

void chaos_clients_stop(struct chaos_clients **clients); /* nullptr is allowed */

/* Returns the pause after a request. It is longer after a slow program, so that the servers get the
 * processors too. */
int chaos_clients_pause_ms(const struct chaos_clients *clients, uint64_t took_ms);

#endif
