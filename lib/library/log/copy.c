/* SPDX-License-Identifier: MIT */
/* Reads the image, stores it, installs it, and then copies the entries in batches. */
#include "log/copy.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "serializer/serializer.h"

enum { BATCH_ENTRIES = 1024, STEP_BYTES = 2 * RAFT_RECORD_BYTES_MAX };

static enum raft_error read_image(struct raft_log_copy *copy);
static enum raft_error store_image(struct raft_log_copy *copy);
static enum raft_error copy_entries(struct raft_log_copy *copy);

void raft_log_copy_init(struct raft_log_copy *copy, struct raft_log *from, struct raft_log *to,
                        const struct raft_log_state *state)
{
    *copy = (struct raft_log_copy){
        .from = from,
        .to = to,
        .state = *state,
        .image = raft_calloc(1, state->snapshot.bytes + 1),
        .checksum = RAFT_HASH_SEED,
        .next = state->snapshot.index == 0 ? 1 : 0,
        .entries = raft_calloc(BATCH_ENTRIES, sizeof *copy->entries),
        .payloads = raft_calloc(1, STEP_BYTES),
    };
}

void raft_log_copy_finish(struct raft_log_copy *copy)
{
    free(copy->image);
    free(copy->entries);
    free(copy->payloads);
    *copy = (struct raft_log_copy){.from = nullptr};
}

bool raft_log_copy_is_done(const struct raft_log_copy *copy)
{
    return copy->next > copy->state.last;
}

enum raft_error raft_log_copy_step(struct raft_log_copy *copy)
{
    if (copy->next != 0) {
        return copy_entries(copy);
    }
    return copy->read_bytes < copy->state.snapshot.bytes ? read_image(copy) : store_image(copy);
}

static enum raft_error read_image(struct raft_log_copy *copy)
{
    const struct raft_snapshot *snapshot = &copy->state.snapshot;
    uint8_t *part = copy->image + copy->read_bytes;
    size_t bytes = MIN(snapshot->bytes - copy->read_bytes, STEP_BYTES);

    enum raft_error error =
        raft_log_read_image(copy->from, snapshot->index, copy->read_bytes, bytes, part);
    if (error != RAFT_OK) {
        return error;
    }

    copy->read_bytes += bytes;
    copy->checksum = raft_hash_bytes(copy->checksum, part, bytes);
    return RAFT_OK;
}

static enum raft_error store_image(struct raft_log_copy *copy)
{
    const struct raft_snapshot *snapshot = &copy->state.snapshot;
    if (copy->checksum != snapshot->checksum) {
        return RAFT_CORRUPT;
    }

    if (copy->prepared_bytes < snapshot->bytes) {
        return raft_log_prepare(copy->to, snapshot, copy->image, &copy->prepared_bytes);
    }

    const struct raft_log_write write = {
        .term = copy->state.term, .install = snapshot, .image = copy->image};
    copy->next = snapshot->index + 1;
    return raft_log_write(copy->to, &write, 1);
}

static enum raft_error copy_entries(struct raft_log_copy *copy)
{
    const struct raft_log_state *state = &copy->state;
    uint32_t count = BATCH_ENTRIES;
    copy->count = 0;

    enum raft_error error = raft_log_read(copy->from, copy->next, state->last, STEP_BYTES,
                                          copy->entries, &count, copy->payloads);
    if (error != RAFT_OK) {
        return error;
    }

    copy->count = count;
    copy->next += count;

    /* The commit index is stored only when the new log has the entries up to it. */
    const struct raft_log_write write = {.term = state->term,
                                         .vote = state->vote,
                                         .commit = copy->next > state->commit ? state->commit : 0,
                                         .entries = copy->entries,
                                         .count = count};
    return raft_log_write(copy->to, &write, 1);
}
