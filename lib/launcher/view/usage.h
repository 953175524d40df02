/* SPDX-License-Identifier: MIT
 *
 * The uptime, CPU time and memory of a node. They are read from the kernel on request, because
 * most readers of a view do not need them.
 *
 * A user's program or server runs below two processes of raftctl: the adapter, whose pid is in the
 * status table, and its keeper (process/keeper.h). These two are not counted. The figures cover
 * everything below the keeper, because a launcher such as `go run` may start the real server.
 */
#ifndef RAFT_VIEW_USAGE_H
#define RAFT_VIEW_USAGE_H

#include "base/process.h"
#include "view/view.h"

/* Returns false if the node has no process on this machine. */
[[nodiscard]] bool raft_usage_read(const struct raft_view *view, const struct raft_view_node *node,
                                   struct raft_process_usage *usage);

/* Writes "4.2 MiB", "312 MiB" or "1.5 GiB". */
void raft_usage_memory_text(uint64_t memory_bytes, char *text, size_t bytes);

/* Returns the process of the user's program, below its wrapper; 0 = the node runs none. */
pid_t raft_usage_find_program(const struct raft_view *view, const struct raft_view_node *node);

/* Returns whether a process of the program below this adapter is in an interruptible sleep. */
bool raft_usage_has_sleeper(pid_t adapter);

/* Sends SIGCONT to the commands that the adapter has started beside its program. */
void raft_usage_continue_probes(pid_t adapter);

#endif
