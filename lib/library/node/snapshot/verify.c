/* SPDX-License-Identifier: MIT */
/* Verifies that an app has restored the state that a snapshot was taken of (node/digest.h). */
#include "node/digest.h"
#include "node/internal.h"

uint64_t raft_node_verify_digest(const struct raft_native *node)
{
    const struct raft_app *app = node->ports.app;
    return node->digests_app_only ? app->ops->digest(app) : 0;
}

bool raft_node_verify_state(struct raft_native *node, const struct raft_image *image)
{
    if (image->digest == 0) {
        return true;
    }

    uint64_t digest = raft_node_verify_digest(node);
    if (digest == 0 || image->index == node->verify.waived) {
        node->verify.waived = image->index;
        return true;
    }

    /* A state on disk that is newer than the snapshot cannot be compared with it. */
    if (digest == image->digest || node->app_index > image->index) {
        return true;
    }

    /* Neither a snapshot in progress nor entries that are being read may use this state. */
    node->verify.mismatch = image->index;
    raft_node_snapshot_stop(node);
    node->apply_token = 0;
    return false;
}

raft_index raft_node_digest_mismatch(const struct raft_node *base)
{
    return base->kind == &raft_native_kind ? raft_native_of(base)->verify.mismatch : 0;
}

raft_index raft_node_digest_waived(const struct raft_node *base)
{
    const struct raft_native *node = raft_native_of(base);
    return node->verify.waived >= node->stored.index ? node->verify.waived : 0;
}

void raft_node_digest_recall_waived(struct raft_node *base, raft_index index)
{
    raft_native_of(base)->verify.waived = index;
}
