/* SPDX-License-Identifier: MIT
 *
 * kill, stop, pause and resume for named clients. They reach each command that runs under `exec`
 * with that name, and all that it has started. Its relay keeps running, as the kernel would.
 */
#ifndef RAFTCTL_CLUSTER_CLIENT_SIGNALS_H
#define RAFTCTL_CLUSTER_CLIENT_SIGNALS_H

#include "command/command.h"

/* As call_target(), but accepts the clients that the text names, if this command does. */
int client_signals_target(const struct call *call, const char *text, struct raft_target *target);

/* Carries out the command for the clients of the target, and waits for its effect. `signal` is that
 * of kill. grace_ms: how long stop waits before SIGKILL. Returns the supervisor's answer. An error
 * is fatal. */
const struct raft_json *client_signals_send(struct call *call, const struct raft_target *target,
                                            int signal, uint32_t grace_ms);

#endif
