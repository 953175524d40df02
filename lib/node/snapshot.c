/* SPDX-License-Identifier: MIT
 *
 * Decides when to take a snapshot and takes it. Also loads the stored snapshot at the start.
 */
#include "node/snapshot.h"

#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "node/internal.h"

enum {
    BYTES_EVERY = 16 * 1024 * 1024,   /* bytes of applied entries after which a snapshot is due */
    SMALL_BYTES = 1024 * 1024,        /* of an image whose size does not matter */
    LOG_BYTES_MAX = 64 * 1024 * 1024, /* see choose_log_max() */
    ENTRY_BYTES = 64,                 /* overhead of an entry */
    TRAILING_BYTES = 4 * 1024 * 1024, /* limit of the entries that stay before a snapshot, */
    TRAILING_SHARE = 8,               /* unless 1/8 of the new entries is more */
    SILENT_TIMEOUTS = 10,             /* election timeouts; then a peer is not waited for */
    START_SLICES = 16,                /* slices that are loaded before the node starts */
    IDLE_MAX = 256 * 1024 * 1024,     /* bytes that an app repeats, see is_endless() */
    IDLE_CALL = 256                   /* bytes that each call without progress adds to them */
};

static raft_index find_newest(const struct raft_native *node);
static bool is_due(const struct raft_native *node);
static bool is_needed(const struct raft_native *node);
static uint64_t choose_growth(const struct raft_native *node);
static uint64_t choose_log_max(const struct raft_native *node);
static uint64_t choose_keep(const struct raft_native *node);
static bool begin_take(struct raft_native *node, uint64_t keep);
static void collect_slice(struct raft_native *node);
static bool collect_piece(struct raft_native *node, size_t bytes_max);
static bool is_endless(struct raft_node_take *take, uint64_t cursor, size_t begin);
static raft_index choose_first(const struct raft_native *node, uint64_t keep);
static bool finish_recovery(struct raft_native *node);

enum raft_error raft_native_snapshot(struct raft_node *base, uint32_t keep, raft_index *index)
{
    struct raft_native *node = raft_native_of(base);
    ASSERT(node->started && !node->busy);
    *index = find_newest(node);
    if (!raft_node_has_state(node)) {
        return RAFT_BUSY;
    }
    if (!node->take.collecting && !node->take.storing) {
        if (node->applied == *index) {
            return RAFT_EXISTS;
        }
        if (!begin_take(node, keep == RAFT_NODE_KEEP ? choose_keep(node) : keep)) {
            return RAFT_BUSY;
        }
    }
    *index = node->take.snapshot.index;
    return RAFT_OK;
}

void raft_node_snapshot_consider(struct raft_native *node)
{
    if (is_due(node)) {
        (void)begin_take(node, choose_keep(node)); /* The next entry retries. */
    }
}

void raft_node_snapshot_run(struct raft_native *node)
{
    (void)raft_node_image_free_part(node);
    if (raft_node_is_recovering(node)) {
        raft_node_load_run(node, &node->recovery.load, &node->recovery.image);
        if (!raft_node_is_recovering(node)) {
            bool is_fine = finish_recovery(node);
            ASSERT(is_fine); /* The image is as the app has written it. */
            raft_node_apply(node);
        }
    }
    raft_node_fetch_run(node);
    if (!node->take.collecting) {
        return;
    }
    collect_slice(node);
    if (!node->take.collecting) {
        raft_node_apply(node);
    }
}

void raft_native_stored(struct raft_node *base, enum raft_error error)
{
    struct raft_native *node = raft_native_of(base);
    struct raft_node_take *take = &node->take;
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_TAKEN,
                               .taken = {.snapshot = take->snapshot, .first = take->first}};
    ASSERT((take->storing || node->pull.storing) && !node->busy);
    if (node->pull.storing) {
        raft_node_fetch_stored(node, error);
        return;
    }
    take->storing = false;
    raft_node_image_discard(node, &take->buffer);
    /* There was no room, or a leader's newer snapshot came meanwhile. */
    if (error != RAFT_OK || node->first > take->first) {
        return;
    }
    node->stored = take->snapshot;
    raft_node_durable_app_stored(node);
    node->first = take->first;
    raft_node_step(node, &event);
}

enum raft_error raft_node_snapshot_load(struct raft_native *node,
                                        const struct raft_log_state *state,
                                        struct raft_event *start)
{
    struct raft_node_recovery *recovery = &node->recovery;
    struct raft_snapshot snapshot = state->snapshot;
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
    if (raft_hash_bytes(RAFT_HASH_SEED, bytes, snapshot.bytes) != snapshot.checksum ||
        !raft_image_read((struct raft_span){bytes, snapshot.bytes}, &recovery->image) ||
        recovery->image.index != snapshot.index) {
        return RAFT_CORRUPT;
    }
    raft_node_snapshot_found(node, &snapshot, &recovery->image, start);
    raft_node_load_begin(node, &recovery->load, &recovery->image);
    for (int i = 0; i < START_SLICES && raft_node_is_recovering(node); i++) {
        raft_node_load_run(node, &recovery->load, &recovery->image);
    }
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
    return !raft_node_is_recovering(node) && !node->install.is_awaited;
}

void raft_node_snapshot_stop(struct raft_native *node)
{
    if (node->take.collecting) {
        node->take.collecting = false;
        node->take.blocking = false;
        raft_sessions_thaw(&node->take.sessions);
        raft_node_image_discard(node, &node->take.buffer);
    }
}

/* Discarded buffers form a list: the first bytes of each hold the struct of the next one. */
void raft_node_image_discard(struct raft_native *node, struct raft_image_buffer *buffer)
{
    if (raft_image_buffer_shrink(buffer)) {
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

/* Returns the index of the newest snapshot, stored or being installed. */
static raft_index find_newest(const struct raft_native *node)
{
    return node->install.seq != 0 ? node->install.snapshot.index : node->stored.index;
}

/* One snapshot at a time. While entries are read from the log, as after a start, the node first
 * catches up. But the log must not grow without limit. */
static bool is_due(const struct raft_native *node)
{
    uint64_t every = node->options.snapshot_every;
    raft_index newest = find_newest(node);
    newest = newest > node->take.abandoned ? newest : node->take.abandoned;
    uint64_t entries = node->applied - newest;
    uint64_t growth = choose_growth(node);
    if (!raft_node_has_state(node) || node->take.collecting || node->take.storing || entries == 0) {
        return false;
    }
    if (node->image_check.has_failed && node->image_check.index == newest) {
        return true;
    }
    if (node->take.bytes < growth || (entries < every && node->take.bytes < BYTES_EVERY)) {
        return false;
    }
    bool must_wait = node->apply_token != 0 || is_needed(node);
    return !must_wait || node->take.bytes + entries * ENTRY_BYTES >= choose_log_max(node);
}

/* Whether a peer fetches the stored snapshot, or catches up with the entries after it. If a newer
 * one replaced them, it would have to begin anew. */
static bool is_needed(const struct raft_native *node)
{
    raft_time silence = SILENT_TIMEOUTS * node->options.core.election_timeout;
    return (node->served_at != 0 && node->now - node->served_at < silence) ||
           raft_has_peer_behind(node->core, silence);
}

/* Returns the bytes of applied entries before which no snapshot is taken: between half of the size
 * of the last one and all of it. So the work for an entry does not depend on the size of the state,
 * and the nodes rarely take their snapshots at the same time. */
static uint64_t choose_growth(const struct raft_native *node)
{
    const struct raft_snapshot *last = &node->stored;
    uint64_t bytes = last->bytes > SMALL_BYTES ? last->bytes - SMALL_BYTES : 0;
    uint64_t jitter =
        raft_hash_word(raft_hash_word(RAFT_HASH_SEED, node->options.core.id), last->index);
    return bytes / 2 + bytes / 2 * (jitter >> 56) / 256;
}

/* Returns the bytes of applied entries after which a snapshot is taken in any case. If more are
 * written while a peer fetches a snapshot and its entries, the peer is too slow to ever catch up.
 */
static uint64_t choose_log_max(const struct raft_native *node)
{
    uint64_t bytes = 2 * node->stored.bytes;
    return bytes > LOG_BYTES_MAX ? bytes : LOG_BYTES_MAX;
}

/* Returns how many entries stay in the log before a snapshot: more if it replaces many, because a
 * peer takes longer to fetch it. Their bytes are limited too, estimated by the average entry. */
static uint64_t choose_keep(const struct raft_native *node)
{
    uint64_t every = node->options.snapshot_every;
    uint64_t entries = node->applied - find_newest(node);
    uint64_t bytes = node->take.bytes;
    uint64_t keep = node->options.snapshot_trailing +
                    (entries > every ? (entries - every) / TRAILING_SHARE : 0);
    uint64_t bytes_max =
        bytes / TRAILING_SHARE > TRAILING_BYTES ? bytes / TRAILING_SHARE : TRAILING_BYTES;
    uint64_t most = bytes > bytes_max ? entries * bytes_max / bytes : keep;
    return keep < most ? keep : most;
}

static bool begin_take(struct raft_native *node, uint64_t keep)
{
    struct raft_node_take *take = &node->take;
    struct raft_image head = {.index = node->applied, .term = node->applied_term};
    /* Not yet possible if the configuration at this entry is unknown. */
    if (node->pull.storing || node->is_ahead ||
        !raft_config_at(node->core, node->applied, &head.config) || head.config.config.count == 0) {
        return false;
    }
    head.metadata = raft_metadata_list_at(&node->metadata, head.config.index);
    head.sessions.bytes = raft_sessions_image_bytes(node->sessions);
    *take = (struct raft_node_take){
        .collecting = true,
        .sessions = raft_sessions_freeze(node->sessions),
        .first = choose_first(node, keep),
    };
    raft_image_buffer_init(&take->buffer);
    raft_image_put_head(&take->buffer, &head);
    take->blocking = !raft_app_freeze(node->ports.app);
    take->snapshot = raft_image_name(&take->buffer, head.index, head.term);
    collect_slice(node);
    return true;
}

static void collect_slice(struct raft_native *node)
{
    struct raft_node_take *take = &node->take;
    size_t end = take->buffer.bytes + RAFT_NODE_SLICE_BYTES;
    if (take->sessions != NULL &&
        !raft_sessions_write(take->sessions, RAFT_NODE_SLICE_BYTES, &take->buffer.sink)) {
        raft_sessions_thaw(&take->sessions);
    }
    if (take->sessions != NULL || take->buffer.bytes >= end ||
        collect_piece(node, end - take->buffer.bytes)) {
        return;
    }
    take->collecting = false;
    take->blocking = false;
    take->storing = true;
    take->snapshot = raft_image_name(&take->buffer, take->snapshot.index, take->snapshot.term);
    node->ports.writer->ops->store(node->ports.writer, &take->snapshot, take->buffer.data,
                                   take->first);
}

/* Returns whether the snapshot needs another piece of the app, or was abandoned. */
static bool collect_piece(struct raft_native *node, size_t bytes_max)
{
    struct raft_node_take *take = &node->take;
    const struct raft_app *app = node->ports.app;
    uint64_t cursor = take->cursor;
    size_t begin = take->buffer.bytes;
    if (!app->ops->snapshot(app, &take->cursor, bytes_max, &take->buffer.sink)) {
        return false;
    }
    if (is_endless(take, cursor, begin)) {
        NOTIFY(node, trace, RAFT_TRACE_SNAPSHOT_ABANDONED, 0, take->snapshot.index,
               take->buffer.bytes);
        take->abandoned = node->applied; /* The next one is due after as many entries again. */
        take->bytes = 0;
        raft_node_snapshot_stop(node);
    }
    return true;
}

/* Whether the app's snapshot will never end: it announces more, but its cursor stays and its pieces
 * are empty or equal for too long. A short stall is valid: the app may keep its position elsewhere,
 * or wait for a thread of its own. */
static bool is_endless(struct raft_node_take *take, uint64_t cursor, size_t begin)
{
    const struct raft_image_buffer *buffer = &take->buffer;
    size_t bytes = buffer->bytes - begin;
    bool is_new =
        bytes > 0 && (bytes != take->piece ||
                      memcmp(buffer->data + begin, buffer->data + begin - bytes, bytes) != 0);
    take->piece = bytes > 0 ? bytes : take->piece;
    take->idle = is_new || take->cursor != cursor ? 0 : take->idle + bytes + IDLE_CALL;
    return take->idle > IDLE_MAX;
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
    bool is_fine = raft_node_load_take(node, &recovery->load, &recovery->image);
    raft_node_load_end(node, &recovery->load);
    raft_node_image_discard(node, &recovery->buffer);
    node->applied = node->stored.index;
    node->applied_term = node->stored.term;
    if (is_fine) {
        raft_node_durable_app_stored(node);
    }
    return is_fine;
}
