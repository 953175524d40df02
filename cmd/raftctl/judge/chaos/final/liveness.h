/* SPDX-License-Identifier: MIT
 *
 * The tests of `chaos` after its random faults. Each returns an exit code.
 */
#ifndef RAFTCTL_CHAOS_FINAL_LIVENESS_H
#define RAFTCTL_CHAOS_FINAL_LIVENESS_H

#include "chaos/run.h"

/* Checks that the healed cluster answers the clients or, without clients, has a working leader. */
int chaos_demand_work(struct chaos *chaos);

/* Checks that a write of the clients succeeds within --timeout. The result is inconclusive if a
 * fault of the user or a busy machine can explain why none does. */
int chaos_demand_write(struct chaos *chaos);
/* Waits briefly for such a write. Returns EXIT_NOT_LIVE, without a message, if none succeeds. */
int chaos_try_write(struct chaos *chaos);

/* Makes other nodes of a user's program the leader, the oldest process first, and reads the keys
 * again each time, because reads show only the leader's data. It is no failure if a node does not
 * become leader. After an error or a signal, a fault may be left. */
int chaos_try_leaders(struct chaos *chaos);

#endif
