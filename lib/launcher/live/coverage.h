/* SPDX-License-Identifier: MIT
 *
 * The rare situations that a test counts. A pass says nothing about one that never came up.
 *
 *   snapshots_taken       A node sends a new snapshot, or reports one to raftctl.
 *   snapshots_installed   A node receives a snapshot beyond its commit index, and then acknowledges
 *                         a later entry.
 *   votes_probed          A restarted node refuses to vote twice in the same term.
 *   cuts_with_loss        A power cut discards unsynced data.
 */
#ifndef RAFT_LIVE_COVERAGE_H
#define RAFT_LIVE_COVERAGE_H

/* Name, key in JSON, and words for people. */
#define RAFT_SITUATIONS(X)                                                                         \
    X(SNAPSHOT_TAKEN, "snapshots_taken", "snapshots taken")                                        \
    X(SNAPSHOT_INSTALLED, "snapshots_installed", "snapshots installed")                            \
    X(VOTE_PROBED, "votes_probed", "votes probed after a restart")                                 \
    X(DATA_LOST, "cuts_with_loss", "power cuts that took data")

enum raft_situation {
#define X(name, key, words) RAFT_SITUATION_##name,
    RAFT_SITUATIONS(X)
#undef X
        RAFT_SITUATION_COUNT
};

static inline const char *raft_situation_key(enum raft_situation situation)
{
    static const char *const keys[] = {
#define X(name, key, words) key,
        RAFT_SITUATIONS(X)
#undef X
    };
    return keys[situation];
}

#endif
