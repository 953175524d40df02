/* SPDX-License-Identifier: MIT
 *
 * The digest by which nodes compare their states (compare.c) normally covers the app and the
 * sessions. The sessions remember replies, which two versions of an app may word differently.
 *
 * If the app's digest is used alone, each snapshot stores it, and a node whose app has another
 * digest after the restore must end.
 *
 * A digest of 0 proves nothing. The app may have turned it off, so that its next version can
 * compute another one, or it may have restored nothing. The node then "waives" the check:
 * - While the digest is 0, the node keeps that snapshot until its log is long.
 * - If the digest becomes nonzero in the same process, it was not turned off, and the node ends.
 * - The host keeps the waiver across restarts, and a peer gets it together with the snapshot. With
 *   it, any digest is accepted, and the node replaces the snapshot at once.
 * - The host saves a backup before it replaces a waived snapshot (server/waiver.h).
 *
 * A snapshot that was taken with the digest 0 cannot be checked at all. It gets such a backup too,
 * if the app has a digest by the time that it is replaced.
 *
 * If no digest confirms a state that the app has just restored, the node measures that state with a
 * trial snapshot (snapshot/trial.h). A correct app may drop records, for example expired ones, so a
 * state that has "shrunk" only gets a warning and such a backup. The node ends only if the digest
 * has also dropped to 0, and the state is no larger than the app's empty one.
 */
#ifndef RAFT_NODE_DIGEST_H
#define RAFT_NODE_DIGEST_H

#include "raft/types.h"

struct raft_node;

/* The image of such an app begins with a hash of its results, which is not part of its state. */
enum { RAFT_RESULTS_HASH_BYTES = 8 };

/* A snapshot whose state the app has not restored. */
struct raft_mismatch {
    raft_index index; /* 0 = there is none */
    bool is_empty;    /* the app had no state after the restore, or the digest 0 */
};

/* A snapshot whose restored state is much smaller than it was, or could not be measured. */
struct raft_shrinkage {
    raft_index index;      /* 0 = there is none */
    uint64_t stored_bytes; /* of the app's state; 0 = a former process has measured it */
    uint64_t restored_bytes;
    bool has_failed; /* the trial snapshot has failed, so restored_bytes is unknown */
};

/* Makes the node measure restored states. The app's images begin with a hash of its results. Call
 * it before the start, with the index of the former process's last shrinkage. */
void raft_node_guard_restores(struct raft_node *base, raft_index shrunk);

/* Returns the shrinkage of the stored snapshot, until that is replaced or restored again. */
struct raft_shrinkage raft_node_shrinkage(const struct raft_node *base);

/* Sets whether the node goes on with a state that seems to be empty after a restore. */
void raft_node_accept_empty(struct raft_node *base, bool accepts);

/* At the first start after raftnode --recover, returns the last entry of the state that the app had
 * on disk before. Otherwise returns 0. *is_later: the recovered log lacks that entry. */
raft_index raft_node_app_before_recovery(const struct raft_node *base, bool *is_later);

/* Makes the app's digest that of the node, so that 0 means none. Call it before the start. */
void raft_node_digest_app_only(struct raft_node *base);

struct raft_mismatch raft_node_digest_mismatch(const struct raft_node *base);

/* Returns the index of a snapshot whose digest is waived, until it is replaced; 0 = none. */
raft_index raft_node_digest_waived(const struct raft_node *base);

/* Returns whether the stored snapshot must be saved before another one replaces it. */
bool raft_node_digest_needs_backup(const struct raft_node *base);

/* Returns the digest that the app had when its check was waived. False: no check has been waived in
 * this process, for example because the snapshot is still being loaded. */
bool raft_node_digest_unverified(const struct raft_node *base, uint64_t *digest);

/* Call it before the start, with the last waived index of the former process. */
void raft_node_digest_recall_waived(struct raft_node *base, raft_index index);

#endif
