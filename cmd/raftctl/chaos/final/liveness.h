/* SPDX-License-Identifier: MIT
 *
 * The tests of `chaos` after its random faults. Each returns an exit code.
 */
#ifndef RAFTCTL_CHAOS_FINAL_LIVENESS_H
#define RAFTCTL_CHAOS_FINAL_LIVENESS_H

#include "chaos/run.h"

/* Checks that the healed cluster answers the clients or, without clients, has a working leader. */
int chaos_demand_work(struct chaos *chaos);

/* Makes other nodes of a user's program the leader, the oldest process first, and reads the keys
 * again each time, because reads show only the leader's data. It is no failure if a node does not
 * become leader. After an error or a signal, a fault may be left. */
int chaos_try_leaders(struct chaos *chaos);

#endif
