/* SPDX-License-Identifier: MIT
 *
 * Finds the processes of a cluster in /proc, without its status table.
 *
 * A table of another version cannot be read, but its processes can be found and ended. A node is a
 * "raftnode" whose --spec is in the cluster's data folder; a supervisor is a "raftctl supervise"
 * whose log is there. Folders are compared by device and inode, as the process itself sees them. So
 * links do not matter, and containers with the same paths are other clusters.
 *
 * Three things must stay the same in all versions: the first words of both command lines; a node's
 * options --spec, --id, --incarnation and --socket; and the supervisor's stderr, which is its log
 * in the data folder.
 */
#ifndef RAFT_CLUSTER_PROCESSES_H
#define RAFT_CLUSTER_PROCESSES_H

#include <stddef.h>
#include <stdint.h>

#include "spec/paths.h"

struct raft_cluster_process {
    raft_id id; /* 0 = a supervisor */
    uint32_t pid;
    uint64_t start_ticks; /* field 22 of /proc/PID/stat: differs if the pid is reused */
    char state;           /* R, S, T .. as in /proc/PID/stat */
};

enum { RAFT_PROCESSES_MAX = 128 };

/* Fills list with the living processes of this cluster, supervisors first; returns how many. */
uint32_t raft_processes_find(const struct raft_paths *paths,
                             struct raft_cluster_process list[RAFT_PROCESSES_MAX]);

/* Finds a running cluster with this id whose data is in another folder: one is a copy of the other.
 * folder gets its path; false: there is none, and folder is "". */
bool raft_processes_find_twin(const struct raft_paths *paths, uint64_t cluster,
                              char folder[PATH_MAX]);

/* Reads the word after an option on the command line of a process; false if there is none. */
bool raft_processes_option(int64_t pid, const char *option, char *text, size_t bytes);

/* Ends the supervisor, which stops the nodes, and then the remaining nodes: with SIGTERM, and with
 * SIGKILL after grace_ms. Returns how many processes are still alive. */
uint32_t raft_processes_end(const struct raft_paths *paths, uint32_t grace_ms);

#endif
