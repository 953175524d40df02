/* SPDX-License-Identifier: MIT */
/* Verifies that an app has restored the state that a snapshot was taken of (node/digest.h). */
#include <sys/param.h>

#include "node/internal.h"

static bool waive_zero(struct raft_native *node, const struct raft_image *image);
static void begin_trial(struct raft_native *node, const struct raft_image *image);
static void judge_trial(struct raft_node_verify *verify);
static bool is_restored_empty(struct raft_native *node, bool was_waived);
static void note_waived(struct raft_native *node, raft_index index, uint64_t digest);
static void note_mismatch(struct raft_native *node, struct raft_mismatch mismatch);

uint64_t raft_node_verify_digest(const struct raft_native *node)
{
    const struct raft_app *app = node->ports.app;
    return node->digests_app_only ? app->ops->digest(app) : 0;
}

/* The size of an empty state is needed only if the digest may drop to 0, and can be measured only
 * before the app has got anything. */
void raft_node_verify_prepare(struct raft_native *node, const struct raft_image *image)
{
    struct raft_node_verify *verify = &node->verify;
    bool has_digest = raft_node_verify_digest(node) != 0;
    bool is_untouched = node->applied == 0 && node->app_index == 0 && !node->is_ahead;
    verify->had_digest = has_digest && !is_untouched;
    if (!node->digests_app_only || image->digest == 0 || has_digest || !is_untouched) {
        return;
    }

    struct raft_trial empty;
    raft_trial_begin(&empty, node->ports.app, image->app);
    while (empty.phase == RAFT_TRIAL_RUNNING) {
        raft_trial_run(&empty, node->ports.app);
    }
    verify->empty_bytes = empty.phase == RAFT_TRIAL_COMPLETE ? empty.buffer.bytes : 0;
}

/* Otherwise the app has loaded its state from its own disk, where it may have changed since. */
static bool is_just_restored(const struct raft_native *node, const struct raft_image *image)
{
    return node->app_index < image->index;
}

/* Accepts the state of a snapshot that was taken without a digest. */
static void check_without_digest(struct raft_native *node, const struct raft_image *image)
{
    struct raft_node_verify *verify = &node->verify;
    begin_trial(node, image);

    bool is_unchecked =
        node->digests_app_only && is_just_restored(node, image) && !verify->trial.is_same;
    verify->unchecked = is_unchecked ? image->index : 0;
}

bool raft_node_verify_state(struct raft_native *node, const struct raft_image *image)
{
    struct raft_node_verify *verify = &node->verify;
    verify->zero_since = 0;
    verify->is_unverified = false;
    verify->trial = (struct raft_trial){.phase = RAFT_TRIAL_NONE};
    if (is_just_restored(node, image)) {
        verify->shrinkage = (struct raft_shrinkage){.index = 0};
    }

    if (image->digest == 0) {
        check_without_digest(node, image);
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
        begin_trial(node, image);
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

static bool waive_zero(struct raft_native *node, const struct raft_image *image)
{
    struct raft_node_verify *verify = &node->verify;
    bool was_waived = image->index == verify->waived;
    begin_trial(node, image);

    /* An app without a digest of its own has nothing to watch. Nor has one that has loaded its
     * state from its own disk, because that state may be empty by now. */
    if (!node->digests_app_only || !is_just_restored(node, image) || verify->accepts_empty) {
        note_waived(node, image->index, 0);
        return true;
    }

    if (is_restored_empty(node, was_waived)) {
        note_mismatch(node, (struct raft_mismatch){.index = image->index, .is_empty = true});
        return false;
    }

    /* In the second step of an upgrade, the new digest may be 0 for a state that is complete. */
    bool may_change = was_waived && verify->trial.is_same;
    verify->zero_since = may_change ? 0 : image->index;
    note_waived(node, image->index, 0);
    return true;
}

static void begin_trial(struct raft_native *node, const struct raft_image *image)
{
    struct raft_node_verify *verify = &node->verify;
    if (verify->compares_sizes && is_just_restored(node, image)) {
        verify->tried = image->index;
        raft_trial_begin(&verify->trial, node->ports.app, image->app);
        judge_trial(verify);
    }
}

bool raft_node_verify_is_running(const struct raft_native *node)
{
    return node->verify.trial.phase == RAFT_TRIAL_RUNNING;
}

void raft_node_verify_run(struct raft_native *node)
{
    raft_trial_run(&node->verify.trial, node->ports.app);
    judge_trial(&node->verify);
}

static uint64_t count_state_bytes(uint64_t image_bytes)
{
    return image_bytes - MIN(image_bytes, RAFT_RESULTS_HASH_BYTES);
}

/* The snapshots of one state may vary in size, for example if they are compressed. A quarter is
 * well beyond that. */
static void judge_trial(struct raft_node_verify *verify)
{
    const struct raft_trial *trial = &verify->trial;
    const struct raft_shrinkage found = {.index = verify->tried,
                                         .stored_bytes = count_state_bytes(trial->original_bytes),
                                         .restored_bytes = count_state_bytes(trial->buffer.bytes),
                                         .has_failed = trial->phase == RAFT_TRIAL_FAILED};

    bool has_shrunk =
        trial->phase == RAFT_TRIAL_COMPLETE && 4 * found.restored_bytes < 3 * found.stored_bytes;
    if (has_shrunk || found.has_failed) {
        verify->shrinkage = found;
    }
}

/* Judges a restored state whose digest has dropped to 0. No read may see an empty one, so the trial
 * goes on at once until it has shown more than that. */
static bool is_restored_empty(struct raft_native *node, bool was_waived)
{
    struct raft_node_verify *verify = &node->verify;
    uint64_t empty_bytes = MAX(verify->empty_bytes, RAFT_RESULTS_HASH_BYTES);
    while (raft_node_verify_is_running(node) && verify->trial.buffer.bytes <= empty_bytes) {
        raft_node_verify_run(node);
    }

    if (verify->shrinkage.index == 0 || verify->shrinkage.has_failed) {
        return false;
    }

    /* A running node may never have measured its empty state. But if it has had a digest, that is
     * not turned off, so 0 is the digest of that state. */
    if (verify->had_digest && !was_waived) {
        return true;
    }

    return verify->trial.buffer.bytes <= empty_bytes;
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
    node->verify.trial.phase = RAFT_TRIAL_NONE;

    /* The next version of the app must pass the check. But a state on disk may be past the
     * snapshot by now, where no check is possible: its waiver stays for the sake of the backup. */
    if (!node->is_app_durable) {
        node->verify.waived = 0;
        node->verify.shrinkage.index = 0;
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
    if (raft_node_digest_waived(base) != 0 || raft_node_shrinkage(base).index != 0) {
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

void raft_node_guard_restores(struct raft_node *base, raft_index shrunk)
{
    struct raft_node_verify *verify = &raft_native_of(base)->verify;
    verify->compares_sizes = true;
    verify->shrinkage.index = shrunk;
}

struct raft_shrinkage raft_node_shrinkage(const struct raft_node *base)
{
    const struct raft_native *node = raft_native_of(base);
    if (node->verify.shrinkage.index < node->stored.index) {
        return (struct raft_shrinkage){.index = 0};
    }
    return node->verify.shrinkage;
}

void raft_node_accept_empty(struct raft_node *base, bool accepts)
{
    raft_native_of(base)->verify.accepts_empty = accepts;
}
