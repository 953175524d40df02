/* SPDX-License-Identifier: MIT
 *
 * Finds the files unverified-INDEX.backup, which an embedded node saves before it replaces a
 * snapshot that its app may not have restored completely (server/waiver.h). Every later snapshot
 * may lack data. A user who has ruled that out deletes the file.
 */
#ifndef RAFT_SPEC_UNVERIFIED_H
#define RAFT_SPEC_UNVERIFIED_H

#include <limits.h>

#include "raft/types.h"

struct raft_unverified {
    raft_index index; /* of the snapshot; 0 = there is no such file */
    char path[PATH_MAX];
};

/* Replaces *newest by the newest such file in a node's directory whose index is below `end`, unless
 * *newest is newer. */
void raft_unverified_find(const char *directory, raft_index end, struct raft_unverified *newest);

#endif
