/* SPDX-License-Identifier: MIT
 *
 * `put --trace`: the steps of a write as text. The dashboard draws the same ones after the key w.
 */
#ifndef RAFTCTL_WRITE_TRACE_H
#define RAFTCTL_WRITE_TRACE_H

#include "client/client.h"
#include "command/command.h"
#include "narrator/watch.h"

/* Call it right before the request. Ends the program if the nodes' messages cannot be read. */
void write_trace_begin(struct call *call, struct raft_watch *watch);

/* Waits briefly for the followers, prints the steps, and closes the watch. */
void write_trace_print(struct call *call, struct raft_watch *watch,
                       const struct raft_client_answer *answer);

#endif
