/* SPDX-License-Identifier: MIT
 *
 * The check for lost writes (history/acked.h) in real time: reads the keys of writers.h back. A
 * bank needs none (clients/bank.h).
 */
#ifndef RAFTCTL_CHAOS_CLIENTS_LOST_WRITES_H
#define RAFTCTL_CHAOS_CLIENTS_LOST_WRITES_H

#include "chaos/run.h"

#define CHAOS_NO_LOSS "an acknowledged write is never lost"
#define CHAOS_LIST_ADVICE                                                                          \
    "check the recipe's list step, or start over with raftctl up --fresh if the list has grown "   \
    "too long"

/* A sign of a lost write that is no proof. */
struct chaos_doubt {
    char seen[400];
    const char *advice; /* how to settle it */
};

/* Returns a round of reads for these keys, with the nodes and the time limits of this run. */
struct read_back chaos_writes_plan_reads(const struct chaos *chaos, struct raft_acked *acked);

/* The rule for unread writes, in a situation and at the end of a run. They prevent a pass, unless
 * the cluster was still responding when the time ran out. Returns false if they do not. */
bool chaos_writes_find_doubt(const struct chaos *chaos, const struct read_back_counts *counts,
                             struct chaos_doubt *doubt);

/* Ends the writes, reads the keys from the healed cluster, and fills chaos->acked. Returns an exit
 * code. */
int chaos_writes_check(struct chaos *chaos);

/* Fills chaos->acked without any read, because the cluster does not work. */
void chaos_writes_give_up(struct chaos *chaos);

/* Sets chaos->lost. The times of the writes count from this raft_clock_ms(). */
void chaos_writes_list_lost(struct chaos *chaos, const struct raft_acked *acked, uint64_t zero_ms);

/* Fails the run if chaos->acked has lost writes. Returns the exit code that replaces `code`. */
int chaos_writes_conclude(struct chaos *chaos, int code);

#endif
