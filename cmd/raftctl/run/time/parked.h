/* SPDX-License-Identifier: MIT
 *
 * Requests to frozen nodes, for `step`, `held` and `poke`. All errors are fatal. A frozen node has
 * "parked" when it has completed its present input and stopped.
 */
#ifndef RAFTCTL_PARKED_H
#define RAFTCTL_PARKED_H

#include "command/command.h"

enum { PARKED_TIMEOUT_MS = 30000 };

/* Finds the frozen nodes that are up among those of a target (nullptr = all) and waits until they
 * have parked. There must be one. With or_holding, running nodes count too if a breakpoint holds
 * messages there. The cluster must be open. */
void parked_find(struct call *call, const char *target, bool or_holding, struct raft_target *nodes);

/* Sends a request that has only a verb. The answer is valid until the next request. */
struct raft_json *parked_ask(struct call *call, raft_id id, const char *verb);

/* Prints a node's answer to `step` or `pass`: the input that it processed, and what changed. */
void parked_print(const struct call *call, raft_id id, struct raft_json *answer);

/* Does a script run this command? Its `expect` lines match the compact notation, which is stable.
 */
bool parked_is_scripted(void);

#endif
