/* SPDX-License-Identifier: MIT
 *
 * A thread that notices when the cluster is taken down, and then ends the requests of a client.
 * Without it, a request waits for its timeout, or reaches the next cluster with the same ports.
 */
#ifndef RAFTCTL_DOWN_WATCHER_H
#define RAFTCTL_DOWN_WATCHER_H

#include "client/client.h"
#include "command/command.h"

struct down_watcher;

/* Only the watcher may use call->shm until it is stopped. An error is fatal. */
struct down_watcher *down_watcher_start(const struct call *call, struct raft_client *client);

/* Have the supervisor and all nodes ended? */
bool down_watcher_is_down(const struct down_watcher *watcher);

void down_watcher_stop(struct down_watcher **watcher);

#endif
