/* SPDX-License-Identifier: MIT
 *
 * Decides when a node may "found" a cluster, which gives the cluster its random id. The "founders"
 * are the members of the first configuration. A node is "empty" if it has no entries. Its "folder"
 * is the id of its data directory, and its "label" stores both ids (folders.h). Folder 0 means that
 * a peer's is not known, or that the node works without these ids.
 *
 * An empty founder cannot know whether the cluster is new or its own data is lost. So:
 * 1. It "listens": for some time it queries the known nodes, and takes no part in elections.
 * 2. A node that shows entries (a "claimant") restarts that time. Committed entries make it
 * endless.
 * 3. Enough founders must report that they are empty: a majority, or with RAFT_FOUNDING_ALL all
 *    known nodes. With a bare majority it waits once more for the rest
 * (raft_founding_extend_listening()).
 * 4. Then founding is allowed, and the empty founder with the lowest id campaigns at once.
 *
 * For a restore see restore.c, and for an upgrade upgrade.c. This header has what the files of
 * these steps share; folders.h declares what the rest of the node calls.
 */
#ifndef RAFT_NODE_FOUNDING_H
#define RAFT_NODE_FOUNDING_H

#include "node/internal.h"

enum { RAFT_FOUNDING_SILENCE_US_MAX = 1000 * 1000 }; /* limit of raft_founding_silence_time() */

/* The answers of the founders, this node included. */
struct raft_founder_answers {
    uint32_t empty;       /* the number of empty founders */
    raft_id lowest_empty; /* the lowest id among them */
    raft_id missing; /* a founder or later member that has not reported to be empty; 0 = none */
    bool has_older;  /* a founder runs an older version */
};

/* listen.c */
raft_time raft_founding_listen_time(const struct raft_native *node);

/* founding.c */
bool raft_founding_is_empty_founder(const struct raft_native *node);
bool raft_founding_awaits_backup(const struct raft_native *node);
struct raft_founder_answers raft_founding_count_answers(struct raft_native *node);
bool raft_founding_awaits_missing(struct raft_native *node);
void raft_founding_extend_listening(struct raft_native *node);

/* queries.c */
raft_time raft_founding_silence_time(const struct raft_native *node);

/* restore.c */
void raft_founding_consider_restore(struct raft_native *node);

#endif
