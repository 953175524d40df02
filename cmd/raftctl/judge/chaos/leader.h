/* SPDX-License-Identifier: MIT
 *
 * The rule that a healed cluster must have one leader. The planned situations apply it before each
 * fault and after each repair, and the end of a run applies it again.
 */
#ifndef RAFTCTL_CHAOS_LEADER_H
#define RAFTCTL_CHAOS_LEADER_H

#include "chaos/run.h"

#define CHAOS_RIVALS_ADVICE                                                                        \
    "either a former leader does not step down, or the probe's role rule misses the change"

/* Whether several servers show the role leader. Their roles may be old, so this proves no mistake.
 * For other kinds of nodes it returns false: their rules report a leader that does not step down.
 */
bool chaos_has_rivals(const struct chaos *chaos);

/* Whether a majority follows a leader, and no other server claims to lead. */
bool chaos_has_one_leader(const struct chaos *chaos);

/* Complains that several servers claim to lead. Returns EXIT_INCONCLUSIVE. */
int chaos_doubt_rivals(const struct chaos *chaos);

/* Waits up to `ms` while several servers claim to lead, or may do so. Returns an exit code. */
int chaos_outwait_rivals(struct chaos *chaos, uint64_t ms);

/* The last test of a run: waits until no two servers claim to lead. Returns an exit code. */
int chaos_demand_one_leader(struct chaos *chaos);

#endif
