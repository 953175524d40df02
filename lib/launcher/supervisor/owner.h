/* SPDX-License-Identifier: MIT
 *
 * The process that a run belongs to (`up --owner`). When it ends, the supervisor stops the cluster.
 *
 * The owner is stored as a note (notes/run.h). So it ends with the run, and a supervisor that
 * replaces a killed one inherits it.
 */
#ifndef RAFT_SUPERVISOR_OWNER_H
#define RAFT_SUPERVISOR_OWNER_H

#include "notes/run.h"
#include "spec/paths.h"

/* An empty file in the data directory: the last run stopped because its owner exited. */
#define RAFT_OWNER_EXIT_FILE "owner-exited"

/* Identifies a running process. Returns false if there is none with this pid. */
bool raft_owner_find(uint32_t pid, struct raft_owner *owner);

/* Create, remove and test RAFT_OWNER_EXIT_FILE. Only a message depends on it, so errors are
 * ignored. */
void raft_owner_note_exit(const struct raft_paths *paths);
void raft_owner_forget_exit(const struct raft_paths *paths);
bool raft_owner_has_exited(const struct raft_paths *paths);

/* For the process of a node: starts a thread that ends this process when both the owner and the
 * present supervisor have exited. It does nothing if the run has no owner. */
void raft_owner_watch_as_node(const struct raft_shm *shm);

#endif
