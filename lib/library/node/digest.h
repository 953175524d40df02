/* SPDX-License-Identifier: MIT
 *
 * The digest by which nodes compare their states (compare.c) normally covers the app and the
 * sessions. The sessions remember replies, which two versions of an app may word differently.
 *
 * If the app's digest is used alone, each snapshot stores it, and a node whose app has another
 * digest after the restore must end. An app whose digest is 0 "waives" the digest of a snapshot: it
 * is being upgraded, and its next version may compute another one. The node replaces that snapshot,
 * but needs a new entry and some time for that. So the host keeps the waiver across restarts.
 */
#ifndef RAFT_NODE_DIGEST_H
#define RAFT_NODE_DIGEST_H

#include "raft/types.h"

struct raft_node;

/* Makes the app's digest that of the node, so that 0 means none. Call it before the start. */
void raft_node_digest_app_only(struct raft_node *base);

/* Returns the index of the snapshot whose state the app has not restored; 0 = none. */
raft_index raft_node_digest_mismatch(const struct raft_node *base);

/* Returns the index of a snapshot whose digest is waived, until it is replaced; 0 = none. */
raft_index raft_node_digest_waived(const struct raft_node *base);

/* Call it before the start, with the last such index of the former process. */
void raft_node_digest_recall_waived(struct raft_node *base, raft_index index);

#endif
