/* SPDX-License-Identifier: MIT
 *
 * The digest by which nodes compare their states (compare.c) normally covers the app and the
 * sessions. The sessions remember replies, which two versions of an app may word differently.
 */
#ifndef RAFT_NODE_DIGEST_H
#define RAFT_NODE_DIGEST_H

struct raft_node;

/* Makes the app's digest that of the node, so that 0 means none. Call it before the start. */
void raft_node_digest_app_only(struct raft_node *base);

#endif
