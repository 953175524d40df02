/* SPDX-License-Identifier: MIT
 *
 * Finds the run files of a running cluster.
 *
 * The shells of one user have different environments: cron, `su -` and `docker exec` have no
 * XDG_RUNTIME_DIR. The data folder is the same in all of them. Therefore the supervisor holds
 * data/lock while it lives and writes data/running, which names its process, the run folder, the
 * folder of the sockets and the status table. Every command reads this file first.
 *
 * A cleaner of old files or the end of a login session may remove the run folder while the cluster
 * runs. The sockets are in the data folder and stay. The status table is then opened through a
 * descriptor that the supervisor and each node keep open, /proc/PID/fd/N.
 *
 * data/running is ignored if it was copied from another folder. Without that file, a
 * cluster is found by the command lines of its processes (processes.h). A table alone never
 * shows that a cluster runs: it may have been copied too.
 */
#ifndef RAFT_CLUSTER_RUNNING_H
#define RAFT_CLUSTER_RUNNING_H

#include "spec/paths.h"

#include "shm/shm.h"

struct raft_running {
    char run[PATH_MAX];     /* folder of the status table */
    char sockets[PATH_MAX]; /* folder of ctl, n1.sock ..; it does not exist if nothing runs */
    char table[PATH_MAX];   /* where the table can be opened at present; "" = nowhere */
    uint32_t pid;           /* of the supervisor; 0 = not known */
    uint64_t start_ticks;   /* its kernel start time */
    uint64_t device;        /* the file of the table, to tell it from another one at its path */
    uint64_t inode;
};

/* Finds the run files of the cluster with this data folder. If the cluster does not run, table is
 * "" or a table that a crash left behind. */
void raft_running_find(const struct raft_paths *paths, struct raft_running *running);

/* Does a node run that is listed in this status table? If `table` is not nullptr, the node must
 * also use the file at this path; this tells a table from a copy of it. */
bool raft_running_has_nodes(const struct raft_shm *shm, const char *table);

/* Does paths->run hold a leftover status table of this cluster, which no process uses? */
bool raft_running_is_left(const struct raft_paths *paths);

/* Replaces data/running in one step (supervisor, under its lock). */
enum raft_error raft_running_write(const struct raft_paths *paths,
                                   const struct raft_running *running, char *message,
                                   size_t message_bytes);
/* Removes data/running. */
void raft_running_forget(const struct raft_paths *paths);

/* Takes data/lock. Waits for a holder that is starting or ending. RAFT_BUSY: it is still held. */
enum raft_error raft_running_lock(const struct raft_paths *paths, int *lock, char *message,
                                  size_t message_bytes);

/* For a cluster that seems not to run: waits until a supervisor that is still starting is ready or
 * has ended. Returns false if there was no supervisor. */
bool raft_running_await_supervisor(const struct raft_paths *paths);

/* Is the cluster supervised by a process that /proc does not show? Another container or another
 * machine may use the same folder. Only for a cluster that seems not to run. */
bool raft_running_is_hidden(const struct raft_paths *paths);

/* Was the cluster made by `connect`? Then `up` refuses it. */
bool raft_running_is_connected(const struct raft_paths *paths);

/* Returns RAFT_BUSY if a node that /proc does not show uses its data folder. The caller holds
 * data/lock, so that no other supervisor can start a node. */
enum raft_error raft_running_check_stores(const struct raft_paths *paths, char *message,
                                          size_t message_bytes);

/* Locks the data folder, so that no supervisor can start; close(*lock) unlocks it. RAFT_BUSY: a
 * supervisor or a node of the cluster is alive, maybe in another container. RAFT_NOT_FOUND: there
 * is no folder. */
enum raft_error raft_running_exclude(const struct raft_paths *paths, int *lock, char *message,
                                     size_t message_bytes);

/* The same, but a supervisor may run. Then it only makes sure that no node does; *lock is -1. */
[[nodiscard]] enum raft_error raft_running_exclude_nodes(const struct raft_paths *paths, int *lock,
                                                         char *message, size_t message_bytes);

#endif
