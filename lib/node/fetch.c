/* SPDX-License-Identifier: MIT
 *
 * Fetches a leader's snapshot, checks it, and installs it as a whole when the writer has stored its
 * image and the app has loaded it. fetch_chunks.c gets the image. node->pull is the state of
 * the fetch, node->install that of the install (snapshot.h).
 *
 * The leader repeats its offer with each heartbeat. A fetch can continue from another leader,
 * because equal states have equal images.
 */
#include "base/assert.h"
#include "node/internal.h"

#define IMAGE_BYTES_MAX (UINT64_C(1) << 32) /* larger offers are ignored */

static bool is_ready(const struct raft_node_pull *pull);
static bool is_same(const struct raft_snapshot *one, const struct raft_snapshot *other);
static bool must_keep_fetching(const struct raft_native *node, const struct raft_effect *effect);
static void drop_pull(struct raft_native *node);
static void finish_pull(struct raft_native *node);
static void deliver(struct raft_native *node);
static void note_restored(struct raft_native *node);
static void restore_durable_app(struct raft_native *node);

void raft_node_fetch(struct raft_native *node, const struct raft_effect *effect)
{
    struct raft_node_pull *pull = &node->pull;
    const struct raft_snapshot *offer = &effect->fetch.snapshot;
    if (offer->bytes > IMAGE_BYTES_MAX) {
        return;
    }
    if (pull->whole && !is_ready(pull)) {
        pull->refused = false;
        raft_node_fetch_run(node);
        return;
    }
    if (pull->from == 0 || !is_same(&pull->snapshot, offer)) {
        if (must_keep_fetching(node, effect)) {
            return;
        }
        drop_pull(node);
        raft_node_pull_begin(node, offer);
    }
    if (pull->whole) {
        deliver(node);
    } else {
        raft_node_pull_from(node, effect->fetch.from);
    }
}

void raft_node_chunk(struct raft_native *node, const struct raft_packet *packet)
{
    struct raft_node_pull *pull = &node->pull;
    const struct raft_chunk *chunk = &packet->chunk;
    if (pull->from == 0 || packet->from != pull->from || pull->whole ||
        chunk->index != pull->snapshot.index || chunk->checksum != pull->snapshot.checksum) {
        return;
    }
    if (chunk->data.bytes == 0) { /* The peer no longer has this image. */
        drop_pull(node);
    } else if (raft_node_pull_take(node, packet->id, chunk)) {
        raft_node_fetch_run(node);
        raft_node_pull_run(node);
    }
}

void raft_node_fetch_run(struct raft_native *node)
{
    struct raft_node_pull *pull = &node->pull;
    if (raft_node_pull_has_rest(node) && raft_node_pull_join(node)) {
        finish_pull(node);
    }
    if (!pull->whole || is_ready(pull)) {
        return;
    }
    if (raft_node_has_state(node)) { /* The app reads one image at a time. */
        raft_node_load_run(node, &pull->load, &pull->image);
    }
    /* The writer has one image at a time. */
    bool is_free = !pull->storing && !node->take.collecting && !node->take.storing;
    if (!pull->stored && !pull->refused && is_free) {
        pull->storing = true;
        node->ports.writer->ops->store(node->ports.writer, &pull->snapshot, pull->buffer.data, 0);
    }
    if (is_ready(pull)) {
        deliver(node);
    }
}

void raft_node_fetch_stored(struct raft_native *node, enum raft_error error)
{
    struct raft_node_pull *pull = &node->pull;
    pull->storing = false;
    pull->stored = error == RAFT_OK;
    pull->refused = error != RAFT_OK;
    pull->is_full = error == RAFT_FULL;
    raft_node_fetch_drop_obsolete(node);
    if (is_ready(pull)) {
        deliver(node);
    }
}

void raft_node_fetch_drop_obsolete(struct raft_native *node)
{
    const struct raft_node_pull *pull = &node->pull;
    if (pull->from != 0 && pull->snapshot.index <= node->commit && !pull->storing) {
        drop_pull(node);
    }
}

bool raft_node_fetch_accept(struct raft_native *node, const struct raft_event *event)
{
    struct raft_node_pull *pull = &node->pull;
    if (!is_ready(pull) || !is_same(&pull->snapshot, &event->received.snapshot) ||
        node->install.seq != 0 || !raft_can_install(node->core, &pull->snapshot)) {
        return false;
    }
    if (node->is_app_durable ? !raft_sessions_load_is_good(pull->load.sessions)
                             : !raft_node_load_take(node, &pull->load, &pull->image)) {
        drop_pull(node); /* The checksum is right but the content is not usable. */
        return false;
    }
    if (!node->is_app_durable) {
        node->is_ahead = true;
        raft_node_load_end(node, &pull->load);
    }
    raft_node_snapshot_stop(node);
    return true;
}

void raft_node_fetch_install(struct raft_native *node, const struct raft_effect *effect)
{
    struct raft_node_pull *pull = &node->pull;
    ASSERT(pull->whole && pull->snapshot.index == effect->persist.install);
    node->install = (struct raft_node_install){
        .seq = effect->persist.seq,
        .snapshot = pull->snapshot,
        .buffer = pull->buffer,
        .is_awaited = node->is_app_durable,
        .image = pull->image,
        .load = pull->load,
    };
    node->first = pull->snapshot.index + 1;
    *pull = (struct raft_node_pull){.from = 0};
    if (!effect->persist.keep_suffix) {
        raft_tail_restart(&node->tail, node->first);
        raft_metadata_list_truncate(&node->metadata, 0);
    }
    raft_metadata_list_drop(&node->metadata, node->install.snapshot.index);
    raft_metadata_list_add(&node->metadata, node->install.image.config.index,
                           node->install.image.metadata);
}

void raft_node_fetch_restored(struct raft_native *node, const struct raft_effect *effect)
{
    node->commit = effect->restore.index;
    node->apply_token = 0; /* Entries that are being read are older. */
    if (!node->install.is_awaited) {
        note_restored(node);
    }
    raft_node_answer_unknown(node, 0);
    raft_node_apply(node);
}

void raft_node_fetch_persisted(struct raft_native *node, uint64_t seq)
{
    if (node->install.seq == 0 || node->install.seq > seq) {
        return;
    }
    node->stored = node->install.snapshot;
    node->install.seq = 0;
    if (node->install.is_awaited) {
        restore_durable_app(node);
    }
    raft_node_image_discard(node, &node->install.buffer);
    raft_node_compare_update_core(node);
}

/* Moves the applied index to the snapshot, whose state the app has now. */
static void note_restored(struct raft_native *node)
{
    node->applied = node->install.snapshot.index;
    node->applied_term = node->install.snapshot.term;
    node->take.bytes = 0;
    node->is_ahead = node->applied < node->app_index;
    node->divergence.node = 0;
    raft_node_compare_update_core(node);
}

/* Restores an app that keeps its state on disk. It may get the snapshot only now that the log has
 * it. */
static void restore_durable_app(struct raft_native *node)
{
    struct raft_node_install *install = &node->install;
    if (!raft_node_load_take(node, &install->load, &install->image)) {
        raft_assert_fail(__FILE__, __LINE__,
                         "the app has refused a leader's snapshot (app.restore returned false)");
    }
    raft_node_load_end(node, &install->load);
    install->is_awaited = false;
    note_restored(node);
    raft_node_durable_app_stored(node);
}

/* Whether the core can get the snapshot: its image is complete, stored and loaded. */
static bool is_ready(const struct raft_node_pull *pull)
{
    return pull->whole && pull->stored && !pull->load.is_active;
}

static bool is_same(const struct raft_snapshot *one, const struct raft_snapshot *other)
{
    return one->index == other->index && one->term == other->term && one->bytes == other->bytes &&
           one->checksum == other->checksum;
}

/* True if the current fetch goes on in spite of this offer. A fetch that makes progress is replaced
 * only by a newer snapshot of the same leader. */
static bool must_keep_fetching(const struct raft_native *node, const struct raft_effect *effect)
{
    const struct raft_node_pull *pull = &node->pull;
    bool is_replaced =
        effect->fetch.from == pull->from && effect->fetch.snapshot.index > pull->snapshot.index;
    return pull->from != 0 && !is_replaced && !raft_node_pull_is_stuck(node);
}

static void drop_pull(struct raft_native *node)
{
    raft_node_load_end(node, &node->pull.load);
    raft_node_image_discard(node, &node->pull.buffer);
    raft_download_finish(&node->pull.download);
    node->pull = (struct raft_node_pull){.from = 0};
}

static void finish_pull(struct raft_native *node)
{
    struct raft_node_pull *pull = &node->pull;
    struct raft_span bytes = {pull->buffer.data, pull->buffer.bytes};
    pull->whole =
        pull->buffer.checksum == pull->snapshot.checksum && raft_image_read(bytes, &pull->image) &&
        pull->image.index == pull->snapshot.index && pull->image.term == pull->snapshot.term;
    if (pull->whole) {
        raft_download_finish(&pull->download);
        raft_node_load_begin(node, &pull->load, &pull->image);
    } else {
        drop_pull(node); /* Damaged: it is fetched again. */
    }
}

/* Gives the snapshot to the core. If it cannot accept it now, the next offer delivers it again. */
static void deliver(struct raft_native *node)
{
    struct raft_event event = {
        .type = RAFT_EVENT_SNAPSHOT_RECEIVED,
        .received = {.snapshot = node->pull.snapshot,
                     .config_index = node->pull.image.config.index,
                     .config = &node->pull.image.config.config},
    };
    raft_node_step(node, &event);
}
