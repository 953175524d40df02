/* SPDX-License-Identifier: MIT */
/* Counts the bytes of a snapshot without keeping them (trial.h). */
#include "node/snapshot/trial.h"

#include "base/assert.h"
#include "node/snapshot/snapshot.h"

/* The limits at which a snapshot counts as endless. An app may wait for a thread of its own, which
 * is a quick slice, or skip the unused part of a table, which is a slow one. */
enum { IDLE_MAX = 1024 * 1024, IDLE_WAITING = 1, IDLE_SKIPPING = 16 };
enum { GROWTH_FACTOR_MAX = 16, GROWTH_BYTES_MAX = 256 * 1024 * 1024 };

void raft_trial_begin(struct raft_trial *trial, struct raft_app *app, struct raft_span original)
{
    *trial = (struct raft_trial){.phase = RAFT_TRIAL_RUNNING, .original_bytes = original.bytes};
    raft_image_buffer_init_dry(&trial->buffer, original);
    trial->is_frozen = raft_app_freeze(app);
    raft_trial_run(trial, app);

    trial->is_same = trial->phase == RAFT_TRIAL_COMPLETE && !trial->buffer.differs &&
                     trial->buffer.bytes == original.bytes;
    trial->buffer.expected = (struct raft_span){nullptr, 0};
}

static bool is_endless(const struct raft_trial *trial)
{
    uint64_t bytes_max = GROWTH_FACTOR_MAX * trial->original_bytes + GROWTH_BYTES_MAX;
    return trial->idle > IDLE_MAX || trial->buffer.bytes > bytes_max;
}

void raft_trial_run(struct raft_trial *trial, const struct raft_app *app)
{
    ASSERT(trial->phase == RAFT_TRIAL_RUNNING);
    const uint64_t cursor = trial->cursor;
    const size_t bytes = trial->buffer.bytes;
    bool has_more =
        app->ops->snapshot(app, &trial->cursor, RAFT_NODE_SLICE_BYTES, &trial->buffer.sink);

    if (trial->buffer.bytes != bytes) {
        trial->idle = 0;
    } else {
        trial->idle += trial->cursor == cursor ? IDLE_WAITING : IDLE_SKIPPING;
    }

    if (trial->buffer.failure[0] != '\0' || (has_more && is_endless(trial))) {
        trial->phase = RAFT_TRIAL_FAILED;
    } else if (!has_more) {
        trial->phase = RAFT_TRIAL_COMPLETE;
    }
}
