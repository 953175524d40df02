/* SPDX-License-Identifier: MIT
 *
 * The variable that opens the ports of a cluster to every local user. It is never stored. The
 * supervisor and the nodes inherit it from the command that starts them, so it ends with their run.
 */
#ifndef RAFT_SPEC_RECIPE_ACCESS_H
#define RAFT_SPEC_RECIPE_ACCESS_H

#include "spec/recipe.h"

#define RAFT_OPEN_VARIABLE "RAFTCTL_HTTP_OPEN"

/* Whether this process has that variable. */
bool raft_recipe_has_open_variable(void);

/* Whether the servers and the helper that this process starts must refuse other users. */
bool raft_recipe_needs_door(const struct raft_recipe *recipe, const struct raft_spec *spec);

#endif
