/* SPDX-License-Identifier: MIT
 *
 * The directory by which `raftctl restore` and the supervisor agree on the state of a restore. It
 * lies in the cluster's directory, and is renamed at each step, so its name survives any crash:
 *
 *   restoring.new   The data is being prepared. The command locks it before it stops the nodes.
 *   restoring       The restore is committed, and the directories of the nodes are being moved.
 *   restored        The data is in place. The supervisor removes it before it starts a node.
 */
#ifndef RAFT_SPEC_RESTORING_H
#define RAFT_SPEC_RESTORING_H

#include "spec/paths.h"

#define RAFT_RESTORE_STAGED    "restoring.new"
#define RAFT_RESTORE_COMMITTED "restoring"
#define RAFT_RESTORE_DONE      "restored"

enum raft_restoring_state {
    RAFT_RESTORE_NONE,
    RAFT_RESTORE_RUNNING,     /* a command is replacing the data */
    RAFT_RESTORE_INTERRUPTED, /* that command has died after the commit */
    RAFT_RESTORE_UNSTARTED    /* no node has run on the restored data yet */
};

enum raft_restoring_state raft_restoring_state(const struct raft_paths *paths);

/* Waits for the lock of the directory with this name. Returns its descriptor, or -1 with errno. */
int raft_restoring_lock(const struct raft_paths *paths, const char *name);

#endif
