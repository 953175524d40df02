/* SPDX-License-Identifier: MIT */
/* Verifies that an app has restored the state that a snapshot was taken of (node/digest.h). */
#include <string.h>

#include "node/internal.h"

/* How a new snapshot of the restored state compares with the one that was restored. */
enum round_trip { UNKNOWN, SAME, EMPTY };

static bool is_left_unchecked(struct raft_native *node, const struct raft_image *image);
static bool waive_zero(struct raft_native *node, const struct raft_image *image);
static enum round_trip try_round_trip(struct raft_native *node, struct raft_span restored);
static void note_waived(struct raft_native *node, raft_index index, uint64_t digest);
static void note_mismatch(struct raft_native *node, struct raft_mismatch mismatch);

uint64_t raft_node_verify_digest(const struct raft_native *node)
{
    const struct raft_app *app = node->ports.app;
    return node->digests_app_only ? app->ops->digest(app) : 0;
}

bool raft_node_verify_state(struct raft_native *node, const struct raft_image *image)
{
    struct raft_node_verify *verify = &node->verify;
    verify->zero_since = 0;
    verify->is_unverified = false;
    if (image->digest == 0) {
        verify->unchecked = is_left_unchecked(node, image) ? image->index : 0;
        return true;
    }

    uint64_t digest = raft_node_verify_digest(node);
    if (digest == 0) {
        return waive_zero(node, image);
    }

    if (digest == image->digest) {
        verify->waived = 0;
        return true;
    }

    if (image->index == verify->waived) {
        note_waived(node, image->index, digest);
        return true;
    }

    /* A state on disk that is newer than the snapshot cannot be compared with it. */
    if (node->app_index > image->index) {
        return true;
    }

    note_mismatch(node, (struct raft_mismatch){.index = image->index});
    return false;
}

bool raft_node_verify_applied(struct raft_native *node)
{
    raft_index index = node->verify.zero_since;
    if (index == 0 || raft_node_verify_digest(node) == 0) {
        return true;
    }

    note_mismatch(node, (struct raft_mismatch){.index = index, .is_empty = true});
    return false;
}

static bool is_left_unchecked(struct raft_native *node, const struct raft_image *image)
{
    if (!node->digests_app_only || node->app_index >= image->index) {
        return false;
    }

    /* An empty state often has the digest 0. Its image is small, so a round trip is cheap. */
    return image->app.bytes > RAFT_NODE_SLICE_BYTES || try_round_trip(node, image->app) != SAME;
}

static bool waive_zero(struct raft_native *node, const struct raft_image *image)
{
    bool was_waived = image->index == node->verify.waived;

    /* An app without a digest of its own has nothing to watch. Nor has one that has loaded its
     * state from its own disk, because that state may be empty by now. */
    if (!node->digests_app_only || node->app_index >= image->index) {
        note_waived(node, image->index, 0);
        return true;
    }

    enum round_trip round_trip = try_round_trip(node, image->app);
    if (round_trip == EMPTY) {
        note_mismatch(node, (struct raft_mismatch){.index = image->index, .is_empty = true});
        return false;
    }

    /* In the second step of an upgrade, the new digest may be 0 for a state that is complete. */
    bool may_change = was_waived && round_trip == SAME;
    node->verify.zero_since = may_change ? 0 : image->index;
    note_waived(node, image->index, 0);
    return true;
}

/* Takes only one slice, so the result for a large state in pieces is UNKNOWN. */
static enum round_trip try_round_trip(struct raft_native *node, struct raft_span restored)
{
    struct raft_app *app = node->ports.app;
    struct raft_image_buffer buffer;
    uint64_t cursor = 0;

    raft_image_buffer_init(&buffer);
    (void)raft_app_freeze(app); /* Nothing is applied meanwhile, whatever it returns. */
    bool is_complete = !app->ops->snapshot(app, &cursor, RAFT_NODE_SLICE_BYTES, &buffer.sink) &&
                       buffer.failure[0] == '\0';

    bool is_same =
        buffer.bytes == restored.bytes && memcmp(buffer.data, restored.data, restored.bytes) == 0;
    bool is_empty = buffer.bytes <= RAFT_RESULTS_HASH_BYTES;
    raft_node_image_discard(node, &buffer);

    if (!is_complete) {
        return UNKNOWN;
    }
    if (is_same) {
        return SAME;
    }
    return is_empty ? EMPTY : UNKNOWN;
}

static void note_waived(struct raft_native *node, raft_index index, uint64_t digest)
{
    node->verify.waived = index;
    node->verify.is_unverified = true;
    node->verify.digest = digest;
}

static void note_mismatch(struct raft_native *node, struct raft_mismatch mismatch)
{
    node->verify.mismatch = mismatch;
    node->verify.zero_since = 0;

    /* The next version of the app must pass the check. But a state on disk may be past the
     * snapshot by now, where no check is possible: its waiver stays for the sake of the backup. */
    if (!node->is_app_durable) {
        node->verify.waived = 0;
    }

    /* Neither a snapshot in progress nor entries that are being read may use this state. */
    raft_node_snapshot_stop(node);
    node->apply_token = 0;
}

struct raft_mismatch raft_node_digest_mismatch(const struct raft_node *base)
{
    if (base->kind != &raft_native_kind) {
        return (struct raft_mismatch){.index = 0};
    }
    return raft_native_of(base)->verify.mismatch;
}

raft_index raft_node_digest_waived(const struct raft_node *base)
{
    const struct raft_native *node = raft_native_of(base);
    return node->verify.waived >= node->stored.index ? node->verify.waived : 0;
}

bool raft_node_digest_needs_backup(const struct raft_node *base)
{
    const struct raft_native *node = raft_native_of(base);
    if (raft_node_digest_waived(base) != 0) {
        return true;
    }

    /* An app whose digest is always 0 would otherwise get a backup after each restart. */
    bool is_unchecked = node->verify.unchecked != 0 && node->verify.unchecked == node->stored.index;
    return is_unchecked && raft_node_verify_digest(node) != 0;
}

bool raft_node_digest_unverified(const struct raft_node *base, uint64_t *digest)
{
    const struct raft_node_verify *verify = &raft_native_of(base)->verify;
    *digest = verify->digest;
    return verify->is_unverified;
}

void raft_node_digest_recall_waived(struct raft_node *base, raft_index index)
{
    raft_native_of(base)->verify.waived = index;
}
