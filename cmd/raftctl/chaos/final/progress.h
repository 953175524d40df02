/* SPDX-License-Identifier: MIT
 *
 * Checks that each node of the healed cluster catches up with the leader. Clients need only a
 * majority, so their answers do not show a node that stays behind.
 */
#ifndef RAFTCTL_CHAOS_FINAL_PROGRESS_H
#define RAFTCTL_CHAOS_FINAL_PROGRESS_H

#include "chaos/run.h"

/* Call it after chaos_demand_work() has got a write acknowledged. Returns EXIT_NOT_LIVE if a node
 * is seen to stand still behind the leader. Sets chaos->unproven. */
int chaos_await_progress(struct chaos *chaos);

#endif
