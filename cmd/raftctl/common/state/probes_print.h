/* SPDX-License-Identifier: MIT
 *
 * Shows what the probes of a running server have read last. A probe is a part of a recipe
 * (spec/recipe.h) that asks a server such as etcd for its state.
 */
#ifndef RAFTCTL_PROBES_PRINT_H
#define RAFTCTL_PROBES_PRINT_H

#include "command/command.h"

/* Returns a list with an item for each probe of each running node. The cluster is that of -c, else
 * own_name, else the current one. The list is empty if the cluster does not run, or runs with
 * another recipe than `spec`; the latter prints a notice. spec and own_name may be nullptr. */
struct raft_json *probes_fetch(struct call *call, const struct raft_spec *spec,
                               const char *own_name);

/* Prints that list, and frees it. */
void probes_print(const struct call *call, struct raft_json *list);

#endif
