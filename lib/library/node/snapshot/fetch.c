/* SPDX-License-Identifier: MIT
 *
 * Fetches a leader's snapshot and installs it. Its bytes are its "image". The state is in
 * node->fetch, and from step 4 on in node->install (snapshot.h).
 *
 * 1. offered(): the core passes on a leader's offer, and fetch_chunks.c requests the image.
 * 2. receive_chunk(), run(): once the image is complete and checked (`whole`), the writer stores
 *    it, and the app "loads" it: it reads the image, but does not use it yet.
 * 3. give_to_core(), accept(): if the core can install the snapshot, the app takes its state.
 * 4. install(), restored(): the core's effects replace the log and move the commit index.
 * 5. persisted(): that write is durable. An app with its state on disk takes the new state only
 *    now; until then install.is_awaited is set.
 *
 * The leader repeats its offer with each heartbeat. A fetch can continue from another leader,
 * because equal states have equal images.
 */
#include "base/assert.h"
#include "log/rules.h"
#include "node/internal.h"

#define IMAGE_BYTES_MAX (UINT64_C(1) << 32) /* a larger snapshot is not fetched */

enum { LARGE_IMAGE_BYTES = 8 << 20 }; /* see raft_node_fetch_can_load() */

static bool is_ready(const struct raft_node_fetch *fetch);
static bool must_keep_fetching(const struct raft_native *node, const struct raft_effect *effect);
static void drop_fetch(struct raft_native *node);
static void verify_image(struct raft_native *node);
static void give_to_core(struct raft_native *node);
static void advance_to_snapshot(struct raft_native *node);
static void restore_durable_app(struct raft_native *node);

/* Reports each snapshot only once, because the leader repeats its offer. */
static void report_unusable(struct raft_native *node, enum raft_wait_kind kind, raft_id from,
                            raft_index index)
{
    if (node->unusable != index) {
        node->unusable = index;
        NOTIFY(node, waits, &(struct raft_node_wait){kind, from});
    }
}

/* Ends the node if the app has restored a wrong state. Its former state is gone by then. */
static bool fail_if_mismatched(struct raft_native *node)
{
    if (node->verify.mismatch.index == 0) {
        return false;
    }

    NOTIFY(node, failed, RAFT_VERSION, "the leader's snapshot does not restore its state");
    return true;
}

void raft_node_fetch_offered(struct raft_native *node, const struct raft_effect *effect)
{
    struct raft_node_fetch *fetch = &node->fetch;
    const struct raft_snapshot *offer = &effect->fetch.snapshot;

    if (offer->bytes > IMAGE_BYTES_MAX) {
        report_unusable(node, RAFT_WAIT_OVERSIZE, effect->fetch.from, offer->index);
        return;
    }

    if (fetch->refused && offer->bytes < fetch->snapshot.bytes) {
        drop_fetch(node); /* The smaller one may fit on the disk. */
    }

    if (fetch->whole && !is_ready(fetch)) {
        fetch->refused = false; /* If the writer had no room, it tries again. */
        raft_node_fetch_run(node);
        return;
    }

    if (fetch->from == 0 || !raft_log_is_same_snapshot(&fetch->snapshot, offer)) {
        if (must_keep_fetching(node, effect)) {
            return;
        }
        drop_fetch(node);
        raft_node_chunks_begin(node, offer);
    }

    if (fetch->whole) {
        give_to_core(node);
    } else {
        raft_node_chunks_request_from(node, effect->fetch.from);
    }
}

void raft_node_fetch_receive_chunk(struct raft_native *node, const struct raft_packet *packet)
{
    struct raft_node_fetch *fetch = &node->fetch;
    const struct raft_chunk *chunk = &packet->chunk;

    /* Only a chunk of this image, from the node that is asked now, counts. Any other is a late
     * answer. */
    if (fetch->from == 0 || packet->from != fetch->from || fetch->whole ||
        chunk->index != fetch->snapshot.index || chunk->checksum != fetch->snapshot.checksum) {
        return;
    }

    if (chunk->data.bytes == 0) { /* The peer no longer has this image. */
        drop_fetch(node);
    } else if (raft_node_chunks_receive(node, packet->id, chunk)) {
        fetch->is_waived = chunk->is_waived;
        raft_node_fetch_run(node);
        raft_node_chunks_run(node);
    }
}

void raft_node_fetch_run(struct raft_native *node)
{
    struct raft_node_fetch *fetch = &node->fetch;
    if (raft_node_chunks_can_join(node) && raft_node_chunks_join(node)) {
        verify_image(node);
    }

    if (!fetch->whole || is_ready(fetch)) {
        return;
    }

    /* The app reads one image at a time. */
    if (raft_node_has_state(node) && raft_node_fetch_can_load(node)) {
        raft_node_load_run(node, &fetch->load, &fetch->image);
    }

    /* The writer stores one image at a time. */
    bool is_writer_free = !fetch->storing && !node->taking.collecting && !node->taking.storing;
    if (!fetch->stored && !fetch->refused && is_writer_free) {
        fetch->storing = true;
        /* The 0 says: only store the image, and leave the log as it is. */
        node->ports.writer->ops->store(node->ports.writer, &fetch->snapshot, fetch->buffer.data, 0);
    }

    if (is_ready(fetch)) {
        give_to_core(node);
    }
}

bool raft_node_fetch_can_load(const struct raft_native *node)
{
    bool is_taking = node->taking.collecting || node->taking.storing;
    if (is_taking && node->fetch.snapshot.bytes >= LARGE_IMAGE_BYTES) {
        return false;
    }

    return node->fetch.load.is_active;
}

bool raft_node_fetch_delays_snapshot(const struct raft_native *node)
{
    /* On a full disk, the node's own snapshot may free the space that the image needs. */
    const struct raft_node_fetch *fetch = &node->fetch;
    return fetch->whole && !fetch->is_full && fetch->snapshot.bytes >= LARGE_IMAGE_BYTES;
}

void raft_node_fetch_stored(struct raft_native *node, enum raft_error error)
{
    struct raft_node_fetch *fetch = &node->fetch;
    fetch->storing = false;
    fetch->stored = error == RAFT_OK;
    fetch->refused = error != RAFT_OK;
    fetch->is_full = error == RAFT_FULL;

    raft_node_fetch_drop_obsolete(node);
    if (is_ready(fetch)) {
        give_to_core(node);
    }
}

void raft_node_fetch_drop_obsolete(struct raft_native *node)
{
    const struct raft_node_fetch *fetch = &node->fetch;

    /* The writer uses the buffer while it stores the image. raft_node_fetch_stored() checks
     * again. */
    if (fetch->from != 0 && fetch->snapshot.index <= node->commit && !fetch->storing) {
        drop_fetch(node);
    }
}

bool raft_node_fetch_accept(struct raft_native *node, const struct raft_event *event)
{
    struct raft_node_fetch *fetch = &node->fetch;

    /* The event may have waited in the queue, so the fetch may be another one by now. node->install
     * holds one snapshot at a time. The core must accept it, because the app's state is replaced
     * below. */
    if (!is_ready(fetch) ||
        !raft_log_is_same_snapshot(&fetch->snapshot, &event->received.snapshot) ||
        node->install.seq != 0 || !raft_can_install(node->core, &fetch->snapshot)) {
        return false;
    }

    if (fetch->is_waived) {
        node->verify.waived = fetch->snapshot.index;
    }

    /* An app with its state on disk gets the snapshot later, in restore_durable_app(). */
    bool is_usable = node->is_app_durable ? raft_sessions_load_is_good(fetch->load.sessions)
                                          : raft_node_load_take(node, &fetch->load, &fetch->image);
    if (fail_if_mismatched(node)) {
        drop_fetch(node);
        return false;
    }

    if (!is_usable) {
        report_unusable(node, RAFT_WAIT_UNUSABLE, fetch->from, fetch->snapshot.index);
        drop_fetch(node); /* The checksum is right but the content is not usable. */
        return false;
    }

    if (!node->is_app_durable) {
        node->is_ahead = true; /* The app has the snapshot's state, but `applied` is still old. */
        raft_node_load_end(node, &fetch->load);
    }

    /* A snapshot that this node is taking is of the older state. */
    raft_node_snapshot_stop(node);
    return true;
}

void raft_node_fetch_install(struct raft_native *node, const struct raft_effect *effect)
{
    struct raft_node_fetch *fetch = &node->fetch;
    ASSERT(fetch->whole && fetch->snapshot.index == effect->persist.install);

    /* The buffer and the loaded state move to node->install, so the fetch is cleared and not
     * freed. */
    node->install = (struct raft_node_install){
        .seq = effect->persist.seq,
        .snapshot = fetch->snapshot,
        .buffer = fetch->buffer,
        .is_awaited = node->is_app_durable,
        .image = fetch->image,
        .load = fetch->load,
    };
    node->first = fetch->snapshot.index + 1;
    *fetch = (struct raft_node_fetch){.from = 0};

    if (!effect->persist.keep_suffix) {
        raft_tail_restart(&node->tail, node->first);
        raft_metadata_list_truncate(&node->metadata, 0);
    }

    raft_metadata_list_drop(&node->metadata, node->install.snapshot.index);
    raft_metadata_list_add(&node->metadata, node->install.image.config.index,
                           node->install.image.metadata);
}

/* A snapshot replaces the writes that wait for space (gate/waiting.h), so their entries must not be
 * acknowledged. */
void raft_node_fetch_drop_replies(struct raft_native *node)
{
    if (node->space == RAFT_SPACE_GONE && node->install.seq != 0) {
        raft_outbox_clear(&node->outbox);
    }
}

void raft_node_fetch_restored(struct raft_native *node, const struct raft_effect *effect)
{
    node->commit = effect->restore.index;
    node->apply_token = 0; /* Ignores an open read of entries to apply: they are older. */

    if (!node->install.is_awaited) {
        advance_to_snapshot(node);
    }

    raft_node_answer_unknown(node, 0); /* The snapshot may or may not include pending commands. */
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
static void advance_to_snapshot(struct raft_native *node)
{
    node->applied = node->install.snapshot.index;
    node->applied_term = node->install.snapshot.term;
    node->taking.bytes = 0;
    node->taking.app_bytes = 0;
    node->is_ahead = node->applied < node->app_index;
    node->divergence.node = 0; /* A state that differed from the others' is gone. */
    raft_node_compare_update_core(node);
}

/* Restores an app that keeps its state on disk. The snapshot must be durable in the log first. */
static void restore_durable_app(struct raft_native *node)
{
    struct raft_node_install *install = &node->install;
    bool is_restored = raft_node_load_take(node, &install->load, &install->image);
    if (fail_if_mismatched(node)) {
        return;
    }

    if (!is_restored) {
        raft_assert_fail(__FILE__, __LINE__,
                         "the app has refused a leader's snapshot in its restore function");
    }

    raft_node_load_end(node, &install->load);
    install->is_awaited = false;
    advance_to_snapshot(node);
    raft_node_durable_app_stored(node);
}

/* Whether the core can get the snapshot: its image is complete, stored and loaded. */
static bool is_ready(const struct raft_node_fetch *fetch)
{
    return fetch->whole && fetch->stored && !fetch->load.is_active;
}

/* True if the current fetch goes on in spite of this offer. A fetch that makes progress is replaced
 * only by a newer snapshot of the same leader. */
static bool must_keep_fetching(const struct raft_native *node, const struct raft_effect *effect)
{
    const struct raft_node_fetch *fetch = &node->fetch;
    bool is_replaced =
        effect->fetch.from == fetch->from && effect->fetch.snapshot.index > fetch->snapshot.index;
    return fetch->from != 0 && !is_replaced && !raft_node_chunks_are_stuck(node);
}

static void drop_fetch(struct raft_native *node)
{
    raft_node_load_end(node, &node->fetch.load);
    raft_node_image_discard(node, &node->fetch.buffer);
    raft_download_finish(&node->fetch.download);
    node->fetch = (struct raft_node_fetch){.from = 0};
}

static void verify_image(struct raft_native *node)
{
    struct raft_node_fetch *fetch = &node->fetch;
    struct raft_span bytes = {fetch->buffer.data, fetch->buffer.bytes};

    if (fetch->buffer.checksum == fetch->snapshot.checksum && raft_image_is_newer(bytes)) {
        report_unusable(node, RAFT_WAIT_UNUSABLE, fetch->from, fetch->snapshot.index);
        drop_fetch(node);
        return;
    }

    /* The image must be undamaged, and must be the snapshot that was offered. */
    fetch->whole = fetch->buffer.checksum == fetch->snapshot.checksum &&
                   raft_image_read(bytes, &fetch->image) &&
                   fetch->image.index == fetch->snapshot.index &&
                   fetch->image.term == fetch->snapshot.term;

    if (fetch->whole) {
        raft_download_finish(&fetch->download);
        raft_node_load_begin(node, &fetch->load, &fetch->image);
    } else {
        drop_fetch(node); /* Damaged: it is fetched again. */
    }
}

/* Gives the snapshot to the core. If it cannot accept it now, the next offer delivers it again. */
static void give_to_core(struct raft_native *node)
{
    struct raft_event event = {
        .type = RAFT_EVENT_SNAPSHOT_RECEIVED,
        .received = {.snapshot = node->fetch.snapshot,
                     .config_index = node->fetch.image.config.index,
                     .config = &node->fetch.image.config.config},
    };
    raft_node_step(node, &event);
}
