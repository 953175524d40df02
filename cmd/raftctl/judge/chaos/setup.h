/* SPDX-License-Identifier: MIT
 *
 * Chooses the faults of `chaos` that apply to a cluster, and that correct nodes survive.
 */
#ifndef RAFTCTL_CHAOS_SETUP_H
#define RAFTCTL_CHAOS_SETUP_H

#include "chaos/run.h"

/* Reads the recipe of the open cluster (spec/recipe.h), and removes from chaos->faults those that
 * do not apply. Ends the program if --faults names a fault that cannot be made. */
void chaos_choose(struct chaos *chaos);

/* Prints the command for `sim` if the verdict accuses a server that `sim` is likely to run. */
void chaos_suggest_sim(const struct chaos *chaos);

/* Returns the mask of the faults that may be drawn now. */
uint64_t chaos_choose_faults(struct chaos *chaos);

/* Has one of these nodes stored anything? */
bool chaos_has_files(const struct call *call, const struct raft_target *nodes);

bool chaos_has_data(const struct raft_recipe *recipe); /* whether it has put and get */

/* Returns whether the recipe reads the roles from a log file. A former leader then stays a leader
 * for ever if the recipe misses the line in which it steps down. */
bool chaos_has_roles_from_log(const struct raft_recipe *recipe);

/* Whether the nodes take these requests of the key-value store. */
bool chaos_can_put(const struct chaos *chaos);
bool chaos_can_get(const struct chaos *chaos);

#endif
