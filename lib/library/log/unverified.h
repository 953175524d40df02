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

/* The user most likely needs the file after which the state lost the most bytes. Of equal ones that
 * is the oldest, because the later ones were made from a state with its loss. */
struct raft_unverified {
    raft_index needed;   /* the index of that file's snapshot; 0 = there is no file */
    uint64_t lost_bytes; /* after that file; 0 = not known */
    char path[PATH_MAX]; /* of that file */
    raft_index newest;
};

/* Adds the files in a node's directory whose index is below `end` to *found. */
void raft_unverified_find(const char *directory, raft_index end, struct raft_unverified *found);

/* Describes those files in a node's directory, and their list. */
void raft_unverified_retention(const char *directory, struct raft_retention *retention);

#endif
