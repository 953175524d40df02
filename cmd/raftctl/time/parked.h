/* SPDX-License-Identifier: MIT
 *
 * Requests to frozen nodes, for `step`, `held` and `poke`. The functions print their errors and
 * return an exit code, as those of command.h.
 */
#ifndef RAFTCTL_PARKED_H
#define RAFTCTL_PARKED_H

#include "command.h"

enum { PARKED_TIMEOUT_MS = 30000 };

/* Finds the frozen nodes that are up among those of a target (NULL = all) and waits until they have
 * parked. Complains if there is none. The cluster must be open. */
int parked_find(struct call *call, const char *target, struct raft_target *nodes);

/* The same, with the running nodes where a breakpoint holds messages. */
int parked_find_holding(struct call *call, const char *target, struct raft_target *nodes);

/* Prints a node's answer to `step` or `pass`: the input that it processed, and what changed. */
void parked_print(const struct call *call, raft_id id, struct raft_json *answer);

#endif
