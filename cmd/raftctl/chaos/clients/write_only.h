/* SPDX-License-Identifier: MIT
 *
 * The client of `chaos` for a recipe that has a put and no get. Its answers prove nothing, but
 * without writes the logs of many servers stay empty, and no mistake with a log can show.
 */
#ifndef RAFTCTL_CHAOS_CLIENTS_WRITE_ONLY_H
#define RAFTCTL_CHAOS_CLIENTS_WRITE_ONLY_H

#include "data/client_pool.h"

/* Begins as zeros. */
struct chaos_puts {
    bool is_used;
    struct raft_target nodes;
    struct client_pool pool;
    _Atomic uint64_t acked;
};

/* Starts a thread for each node, which writes new keys only to it. */
void chaos_puts_start(struct call *call, const struct raft_target *nodes, struct chaos_puts *puts);
void chaos_puts_stop(struct chaos_puts *puts); /* They need not have been started. */

#endif
