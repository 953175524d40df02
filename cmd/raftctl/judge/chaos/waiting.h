/* SPDX-License-Identifier: MIT
 *
 * Tells the user what a long wait of `chaos` is for, and what the nodes show meanwhile. The limit
 * of such a wait grows with the election timeout, and reaches several minutes for some servers.
 */
#ifndef RAFTCTL_CHAOS_WAITING_H
#define RAFTCTL_CHAOS_WAITING_H

#include "chaos/run.h"

enum { CHAOS_STATES_BYTES = 200 };

/* Writes what the nodes in these slots show: "n1 is candidate in term 7, n3 is paused". */
void chaos_describe_nodes(const struct chaos *chaos, uint64_t slots, char *text, size_t bytes);

struct chaos_waiting {
    const char *awaited; /* completes "still waiting for" */
    uint64_t next_ms;    /* chaos_now_ms() of the next notice */
};

struct chaos_waiting chaos_waiting_begin(const struct chaos *chaos, const char *awaited);

/* Call it after each look at the cluster. left_ms is the time until the wait gives up if nothing
 * changes; 0 = not known. */
void chaos_waiting_announce(const struct chaos *chaos, struct chaos_waiting *waiting,
                            uint64_t left_ms);

#endif
