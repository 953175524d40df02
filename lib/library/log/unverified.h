/* SPDX-License-Identifier: MIT
 *
 * Finds the files unverified-INDEX.backup, which an embedded node saves before it replaces a
 * snapshot that its app may not have restored completely (server/waiver.h). Every later snapshot
 * may lack data. A user who has ruled that out deletes the file. The node keeps three of them
 * (retention.h).
 */
#ifndef RAFT_LOG_UNVERIFIED_H
#define RAFT_LOG_UNVERIFIED_H

#include <limits.h>

#include "log/retention.h"
#include "raft/types.h"

/* The user needs the oldest file, because the later ones were made from a state with its loss. */
struct raft_unverified {
    raft_index oldest; /* the index of a snapshot; 0 = there is no such file */
    raft_index newest;
    char path[PATH_MAX]; /* of the oldest */
};

/* Adds the files in a node's directory whose index is below `end` to *found. */
void raft_unverified_find(const char *directory, raft_index end, struct raft_unverified *found);

/* Describes those files in a node's directory, and their list. */
void raft_unverified_retention(const char *directory, struct raft_retention *retention);

#endif
