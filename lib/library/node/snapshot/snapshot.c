/* SPDX-License-Identifier: MIT
 *
 * Takes a snapshot when one is due (schedule.h). Also loads the stored snapshot at the start, which
 * is called "recovery" here.
 *
 * The "image" is the bytes of a snapshot. A large one is written, loaded and freed in "slices", so
 * that the node is never busy for long. node->taking has the state of these steps:
 *   1. begin_snapshot() freezes the app's state and the clients' sessions. If the app cannot
 *      freeze, no entry is applied until step 2 is done (`blocking`).
 *   2. collect_slice() adds one slice to the image in each call (`collecting`).
 *   3. The writer stores the image, and removes the entries before taking.first (`storing`).
 *   4. raft_native_stored() tells the core.
 *
 * taking.bytes is not about the image: it is the size of the entries applied since the last one.
 */
#include "node/snapshot/snapshot.h"

#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "node/internal.h"
#include "node/snapshot/schedule.h"

enum {
    START_SLICES = 16,                  /* slices that are loaded before the node starts */
    IDLE_BYTES_MAX = 256 * 1024 * 1024, /* is_endless(): limit of bytes without progress */
    IDLE_CALL_BYTES = 256 /* is_endless(): a call without progress counts as so many */
};

static bool begin_snapshot(struct raft_native *node, uint64_t keep);
static void collect_slice(struct raft_native *node);
static bool collect_piece(struct raft_native *node, size_t bytes_max);
static void abandon(struct raft_native *node);
static bool is_endless(struct raft_node_taking *taking, uint64_t cursor, size_t begin);
static raft_index choose_first(const struct raft_native *node, uint64_t keep);
static bool finish_recovery(struct raft_native *node);

enum raft_error raft_native_snapshot(struct raft_node *base, uint32_t keep, raft_index *index)
{
    struct raft_native *node = raft_native_of(base);
    ASSERT(node->started && !node->is_in_step);

    *index = raft_node_snapshot_newest(node);
    if (!raft_node_has_state(node)) {
        return RAFT_BUSY;
    }

    if (!node->taking.collecting && !node->taking.storing) {
        if (node->applied == *index) {
            return RAFT_EXISTS;
        }

        uint64_t trailing = keep == RAFT_NODE_KEEP ? raft_node_snapshot_trailing(node) : keep;
        if (!begin_snapshot(node, trailing)) {
            return RAFT_BUSY;
        }
    }

    *index = node->taking.snapshot.index;
    return RAFT_OK;
}

uint64_t raft_native_snapshot_bytes(const struct raft_node *base, bool *is_loaded)
{
    const struct raft_native *node = raft_native_of(base);
    *is_loaded = raft_node_has_state(node) && node->applied >= node->commit;
    return raft_node_has_state(node) ? raft_node_measure_state(node) : node->stored.bytes;
}

void raft_node_snapshot_consider(struct raft_native *node)
{
    if (raft_node_snapshot_is_due(node)) {
        (void)begin_snapshot(node, raft_node_snapshot_trailing(node)); /* The next call retries. */
    }
}

/* Does the next slice of each job: freeing old images, recovery, fetching a peer's image, and
 * taking a snapshot. Applies the entries that have waited for the end of a job. */
void raft_node_snapshot_run(struct raft_native *node)
{
    (void)raft_node_image_free_part(node);

    if (raft_node_is_recovering(node)) {
        raft_node_load_run(node, &node->recovery.load, &node->recovery.image);
        bool is_loaded = !raft_node_is_recovering(node);
        if (is_loaded && finish_recovery(node)) {
            raft_node_apply(node);
        } else if (is_loaded) {
            NOTIFY(node, failed, RAFT_VERSION, "the stored snapshot cannot be loaded");
        }
    }

    if (raft_node_verify_is_running(node)) {
        raft_node_verify_run(node);
        raft_node_apply(node);
    }

    raft_node_fetch_run(node);

    /* A full disk compares the state with its largest size since the last snapshot. */
    if (raft_node_has_state(node)) {
        uint64_t app_bytes = raft_app_state_bytes(node->ports.app);
        node->taking.app_bytes = MAX(node->taking.app_bytes, app_bytes);
    }

    raft_node_snapshot_watch_peers(node);
    if (!node->taking.collecting) {
        raft_node_snapshot_consider(node); /* It may have waited for a peer. */
        return;
    }

    collect_slice(node);
    if (!node->taking.collecting) {
        raft_node_apply(node);
    }
}

void raft_native_stored(struct raft_node *base, enum raft_error error)
{
    struct raft_native *node = raft_native_of(base);
    struct raft_node_taking *taking = &node->taking;
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_TAKEN,
                               .taken = {.snapshot = taking->snapshot, .first = taking->first}};
    ASSERT((taking->storing || node->fetch.storing) && !node->is_in_step);

    if (node->fetch.storing) {
        raft_node_fetch_stored(node, error);
        return;
    }

    taking->storing = false;
    raft_node_image_discard(node, &taking->buffer);
    node->full_peer.since = node->now;
    node->full_peer.snapshots++;

    /* There was no room, or a leader's newer snapshot came meanwhile. */
    if (error != RAFT_OK || node->first > taking->first) {
        raft_node_snapshot_consider(node);
        return;
    }

    node->stored = taking->snapshot;
    raft_node_durable_app_stored(node);
    node->first = taking->first;
    raft_node_step(node, &event);
    raft_node_snapshot_consider(node);
}

enum raft_error raft_node_snapshot_load(struct raft_native *node,
                                        const struct raft_log_state *state,
                                        struct raft_event *start)
{
    struct raft_node_recovery *recovery = &node->recovery;
    struct raft_snapshot snapshot = state->snapshot;

    /* The waiver may be for a snapshot that was not stored before a crash, or for a lost log. */
    node->verify.waived = MIN(node->verify.waived, snapshot.index);
    node->verify.shrinkage.index = MIN(node->verify.shrinkage.index, snapshot.index);

    if (node->app_index >= snapshot.index) { /* There is no snapshot, or the app has its state. */
        return raft_node_durable_app_load(node, state, start);
    }

    raft_node_load_end(node, &recovery->load); /* A former start may have failed. */
    raft_image_buffer_finish(&recovery->buffer);

    uint8_t *bytes = raft_image_buffer_fill(&recovery->buffer, snapshot.bytes);
    enum raft_error error =
        raft_log_read_image(node->ports.log, snapshot.index, 0, snapshot.bytes, bytes);
    if (error != RAFT_OK) {
        return error;
    }

    const struct raft_span image = {bytes, snapshot.bytes};
    if (raft_hash_bytes(RAFT_HASH_SEED, image.data, image.bytes) != snapshot.checksum) {
        return RAFT_CORRUPT;
    }

    if (raft_image_is_newer(image)) {
        return RAFT_VERSION;
    }

    if (!raft_image_read(image, &recovery->image) || recovery->image.index != snapshot.index) {
        return RAFT_CORRUPT;
    }

    raft_node_snapshot_found(node, &snapshot, &recovery->image, start);
    raft_node_load_begin(node, &recovery->load, &recovery->image);
    for (int i = 0; i < START_SLICES && raft_node_is_recovering(node); i++) {
        raft_node_load_run(node, &recovery->load, &recovery->image);
    }

    /* A large image is loaded further after the start, by raft_node_snapshot_run(). */
    return raft_node_is_recovering(node) || finish_recovery(node) ? RAFT_OK : RAFT_CORRUPT;
}

void raft_node_snapshot_found(struct raft_native *node, const struct raft_snapshot *snapshot,
                              const struct raft_image *image, struct raft_event *start)
{
    node->stored = *snapshot;
    node->loaded = image->config;
    raft_metadata_list_add(&node->metadata, image->config.index, image->metadata);

    start->start.snapshot = *snapshot;
    start->start.config = &node->loaded.config;
    start->start.config_index = node->loaded.index;
}

bool raft_node_is_recovering(const struct raft_native *node)
{
    return node->recovery.load.is_active;
}

bool raft_node_has_state(const struct raft_native *node)
{
    return !raft_node_is_recovering(node) && !node->recovery.is_refused &&
           !node->install.is_awaited && node->verify.mismatch.index == 0;
}

void raft_node_snapshot_stop(struct raft_native *node)
{
    if (node->taking.collecting) {
        node->taking.collecting = false;
        node->taking.blocking = false;
        raft_sessions_thaw(&node->taking.sessions);
        raft_node_image_discard(node, &node->taking.buffer);
    }
}

/* Frees a buffer, a large one in parts. Those that wait form a list from node->discarded: the first
 * bytes of each hold the struct of the next one. */
void raft_node_image_discard(struct raft_native *node, struct raft_image_buffer *buffer)
{
    if (raft_image_buffer_shrink(buffer)) { /* It frees a part; true = more is left. */
        memcpy(buffer->data, &node->discarded, sizeof node->discarded);
        node->discarded = *buffer;
        *buffer = (struct raft_image_buffer){0};
    }
}

bool raft_node_image_free_part(struct raft_native *node)
{
    struct raft_image_buffer next;
    if (node->discarded.room == 0) {
        return false;
    }

    memcpy(&next, node->discarded.data, sizeof next);
    if (!raft_image_buffer_shrink(&node->discarded)) {
        node->discarded = next;
    }
    return node->discarded.room > 0;
}

static bool begin_snapshot(struct raft_native *node, uint64_t keep)
{
    struct raft_node_taking *taking = &node->taking;
    struct raft_image head = {.index = node->applied, .term = node->applied_term};

    if (raft_node_verify_is_running(node)) {
        return false;
    }

    /* Not possible while the writer stores a fetched image, the app's state is newer than
     * `applied`, or the configuration at this entry is unknown. */
    if (node->fetch.storing || node->is_ahead ||
        !raft_config_at(node->core, node->applied, &head.config) || head.config.config.count == 0) {
        return false;
    }

    head.metadata = raft_metadata_list_at(&node->metadata, head.config.index);
    head.digest = raft_node_verify_digest(node);

    *taking = (struct raft_node_taking){
        .collecting = true,
        .sessions = raft_sessions_freeze(node->sessions),
        .first = choose_first(node, keep),
        .state_bytes = raft_node_measure_state(node),
        .app_bytes = raft_app_state_bytes(node->ports.app),
        .failure = taking->failure,
    };

    head.sessions.bytes = raft_sessions_image_bytes(node->sessions);
    raft_image_buffer_init(&taking->buffer);
    raft_image_put_head(&taking->buffer, &head);
    taking->blocking = !raft_app_freeze(node->ports.app);
    taking->snapshot = raft_image_name(&taking->buffer, head.index, head.term);

    collect_slice(node);
    return true;
}

/* Adds one slice: first of the sessions, then of the app. Gives a complete image to the writer. */
static void collect_slice(struct raft_native *node)
{
    struct raft_node_taking *taking = &node->taking;
    size_t end = taking->buffer.bytes + RAFT_NODE_SLICE_BYTES;

    if (taking->sessions != nullptr &&
        !raft_sessions_write(taking->sessions, RAFT_NODE_SLICE_BYTES, &taking->buffer.sink)) {
        raft_sessions_thaw(&taking->sessions);
    }

    /* The app's part follows the sessions, in what is left of this slice. */
    if (taking->sessions != nullptr || taking->buffer.bytes >= end ||
        collect_piece(node, end - taking->buffer.bytes)) {
        return;
    }

    taking->collecting = false;
    taking->blocking = false;
    taking->storing = true;
    taking->snapshot =
        raft_image_name(&taking->buffer, taking->snapshot.index, taking->snapshot.term);
    node->ports.writer->ops->store(node->ports.writer, &taking->snapshot, taking->buffer.data,
                                   taking->first);
}

/* Adds the app's next piece. Returns false if the image is complete; true if it needs more, or if
 * the snapshot was abandoned. */
static bool collect_piece(struct raft_native *node, size_t bytes_max)
{
    struct raft_node_taking *taking = &node->taking;
    const struct raft_app *app = node->ports.app;
    uint64_t cursor = taking->cursor;
    size_t begin = taking->buffer.bytes;
    bool has_more = app->ops->snapshot(app, &taking->cursor, bytes_max, &taking->buffer.sink);

    if (taking->buffer.failure[0] != '\0') {
        taking->failure.index = taking->snapshot.index;
        memcpy(taking->failure.why, taking->buffer.failure, sizeof taking->failure.why);
        abandon(node);
        return true;
    }

    if (!has_more) {
        return false;
    }

    if (is_endless(taking, cursor, begin)) {
        NOTIFY(node, trace, RAFT_TRACE_SNAPSHOT_ABANDONED, 0, taking->snapshot.index,
               taking->buffer.bytes);
        abandon(node);
    }
    return true;
}

/* Gives up a snapshot that the app cannot write. The next one is due after as many entries again.
 */
static void abandon(struct raft_native *node)
{
    node->taking.abandoned = node->applied;
    node->taking.bytes = 0;
    node->full_peer.since = node->now;
    node->full_peer.snapshots++;
    raft_node_snapshot_stop(node);
}

bool raft_node_take_snapshot_failure(struct raft_node *base, struct raft_snapshot_failure *failure)
{
    struct raft_snapshot_failure *noted = &raft_native_of(base)->taking.failure;
    if (noted->index == 0) {
        return false;
    }

    *failure = *noted;
    noted->index = 0;
    return true;
}

/* Whether the app's snapshot will never end: it announces more, but its cursor stays and its pieces
 * are empty or equal for too long. A short stall is valid: the app may keep its position elsewhere,
 * or wait for a thread of its own. */
static bool is_endless(struct raft_node_taking *taking, uint64_t cursor, size_t begin)
{
    const struct raft_image_buffer *buffer = &taking->buffer;
    size_t bytes = buffer->bytes - begin;

    /* A piece is new unless it is empty, or repeats the piece before it. */
    bool is_new =
        bytes > 0 && (bytes != taking->piece ||
                      memcmp(buffer->data + begin, buffer->data + begin - bytes, bytes) != 0);

    if (bytes > 0) {
        taking->piece = bytes;
    }
    taking->idle = is_new || taking->cursor != cursor ? 0 : taking->idle + bytes + IDLE_CALL_BYTES;
    return taking->idle > IDLE_BYTES_MAX;
}

/* Keeps some entries before the snapshot, for peers that are only a little behind. */
static raft_index choose_first(const struct raft_native *node, uint64_t keep)
{
    raft_index first = node->applied > keep ? node->applied - keep + 1 : 1;
    return first > node->first ? first : node->first;
}

/* Takes over the loaded state. Returns false if the app refuses it. */
static bool finish_recovery(struct raft_native *node)
{
    struct raft_node_recovery *recovery = &node->recovery;
    bool is_restored = raft_node_load_take(node, &recovery->load, &recovery->image);
    raft_node_load_end(node, &recovery->load);
    raft_node_image_discard(node, &recovery->buffer);

    recovery->is_refused = !is_restored;
    if (is_restored) {
        node->applied = node->stored.index;
        node->applied_term = node->stored.term;
        node->taking.app_bytes = raft_app_state_bytes(node->ports.app);
        raft_node_durable_app_stored(node);
    }
    return is_restored;
}
