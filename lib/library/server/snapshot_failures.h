/* SPDX-License-Identifier: MIT
 *
 * Counts the snapshots that have failed in a row, for `raftctl status` and `raftctl check`. Such a
 * node works normally, so nothing else shows that its log keeps growing.
 */
#ifndef RAFT_SERVER_SNAPSHOT_FAILURES_H
#define RAFT_SERVER_SNAPSHOT_FAILURES_H

struct raft_server;

void raft_snapshot_failures_add(struct raft_server *server, const char *why);

/* Call it at the start, and when a snapshot has been stored. */
void raft_snapshot_failures_clear(struct raft_server *server);

#endif
