/* SPDX-License-Identifier: MIT
 *
 * A trial snapshot measures an app's state: the app writes a snapshot in slices as usual, but the
 * bytes are only counted. A trial runs to the last piece, because the app may hold a lock or a
 * frozen copy until then.
 */
#ifndef RAFT_NODE_SNAPSHOT_TRIAL_H
#define RAFT_NODE_SNAPSHOT_TRIAL_H

#include "node/snapshot/image.h"

enum raft_trial_phase {
    RAFT_TRIAL_NONE,
    RAFT_TRIAL_RUNNING,
    RAFT_TRIAL_COMPLETE,
    RAFT_TRIAL_FAILED /* the app has given up, or its snapshot does not end */
};

struct raft_trial {
    enum raft_trial_phase phase;
    bool is_frozen;                  /* commands may be applied between the slices */
    bool is_same;                    /* the first slice was complete, and equal to the original */
    struct raft_image_buffer buffer; /* has only the size */
    uint64_t original_bytes;
    uint64_t cursor; /* of the app */
    uint64_t idle;   /* measures the slices since the last byte */
};

/* Begins a trial, and runs its first slice. `original` is the app's part of the snapshot to compare
 * with, and is borrowed only during this call. */
void raft_trial_begin(struct raft_trial *trial, struct raft_app *app, struct raft_span original);

/* Runs the next slice of a trial that is running. */
void raft_trial_run(struct raft_trial *trial, const struct raft_app *app);

/* Returns whether the app's state must not change now. */
static inline bool raft_trial_blocks(const struct raft_trial *trial)
{
    return trial->phase == RAFT_TRIAL_RUNNING && !trial->is_frozen;
}

#endif
