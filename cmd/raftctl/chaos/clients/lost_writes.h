/* SPDX-License-Identifier: MIT
 *
 * The check for lost writes (history/acked.h) in real time.
 *
 * Each node has a thread that writes new keys only to it. So a leader that was just cut off gets
 * writes, also while the other clients wait for their reads. The keys are spread over the run, and
 * are so few that reading them takes less than a minute. For a queue they are messages in one
 * topic. A bank needs none (clients/bank.h).
 */
#ifndef RAFTCTL_CHAOS_CLIENTS_LOST_WRITES_H
#define RAFTCTL_CHAOS_CLIENTS_LOST_WRITES_H

#include "chaos/run.h"

#define CHAOS_NO_LOSS "an acknowledged write is never lost"

/* Returns after how long a read that may be stale must have each acknowledged write. */
uint64_t chaos_writes_settle_ms(const struct chaos *chaos);

/* Sets chaos->writes, for faults that last for_ms. chaos->clients must outlive it. */
void chaos_writes_start(struct chaos *chaos, uint64_t for_ms);

/* Allows more writes for a moment. Call it after each fault. NULL is allowed. */
void chaos_writes_note_fault(struct chaos_writes *writes);

/* Ends the writes, reads the keys from the healed cluster, and fills chaos->acked. Returns an exit
 * code. */
int chaos_writes_check(struct chaos *chaos);

void chaos_writes_stop(struct chaos_writes **writes); /* NULL is allowed */

#endif
