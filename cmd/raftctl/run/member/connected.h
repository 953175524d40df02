/* SPDX-License-Identifier: MIT
 *
 * `member` and `transfer` for raftctl's own nodes on other hosts (raftctl connect). The raftserver
 * that watches the leader passes each request to its REST interface. Errors are fatal.
 */
#ifndef RAFTCTL_CONNECTED_H
#define RAFTCTL_CONNECTED_H

#include "command/command.h"

/* Runs any verb of `member` but ls. */
int connected_member(struct call *call, uint64_t timeout_ms);

/* Asks the leader to hand over to `to`; 0 = to any follower. First prints the warnings that
 * `status` has about the voters that may take over. */
void connected_transfer(struct call *call, raft_id to);

#endif
