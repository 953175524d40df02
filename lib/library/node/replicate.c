/* SPDX-License-Identifier: MIT
 *
 * Sends entries to peers. The core requests a "batch": the entries after prev_index, up to
 * last_max. The node sends as many as fit into one datagram, or a single larger one, and reports
 * how many. A batch that cannot be sent at once waits in the slot of its peer (node->batches), and
 * a newer one replaces it there. It waits for one of three things:
 * - the end of a gathering (node->gathers), in which the host collects new entries;
 * - a write of this node, replicate.after, to become durable;
 * - a read from the log, if the tail (the newest entries, in memory) lacks its entries.
 */
#include "base/assert.h"
#include "node/internal.h"

enum {
    APPEND_OVERHEAD_BYTES = 256, /* more than an append needs besides its entries */
    READ_BYTES = 2 * RAFT_DATAGRAM_BYTES_MAX
};

/* Where entries come from: the tail, or a completed read. */
struct source {
    const struct raft_entry *entries; /* nullptr = the tail */
    uint32_t count;
};

static const struct source tail = {.entries = nullptr};

static bool send_batch(struct raft_native *node, const struct raft_effect *batch,
                       const struct source *source);
static bool send_waiting(struct raft_native *node, struct raft_node_batch *batch,
                         const struct source *source);
static const struct raft_entry *find_entry(const struct raft_native *node,
                                           const struct source *source, raft_index index);
static const struct raft_entry *find_in_read(const struct source *source, raft_index index);
static void save_prev_term(struct raft_node_batch *batch, const struct source *read);
static uint32_t gather_entries(struct raft_native *node, const struct raft_effect *batch,
                               const struct source *source);
static void send_append(struct raft_native *node, const struct raft_effect *batch,
                        raft_term prev_term, uint32_t count);
static void report_sent(struct raft_native *node, const struct raft_effect *batch, uint32_t count);
static struct raft_node_batch *find_batch(struct raft_native *node, raft_id peer);
static void start_read(struct raft_native *node, struct raft_node_batch *batch);

static bool is_heartbeat(const struct raft_effect *batch)
{
    return batch->replicate.last_max == batch->replicate.prev_index;
}

void raft_node_replicate(struct raft_native *node, const struct raft_effect *effect)
{
    struct raft_node_batch *batch = find_batch(node, effect->replicate.peer);
    bool heartbeat = is_heartbeat(effect);

    /* A heartbeat must not replace waiting entries, so it overtakes them even during a
     * gathering. */
    bool overtakes =
        heartbeat && batch->waiting && (batch->reading || !is_heartbeat(&batch->effect));
    bool is_held_back = node->gathers && !overtakes;
    bool may_send = !is_held_back && effect->replicate.after <= node->durable;

    if (may_send && send_batch(node, effect, &tail)) {
        return;
    }

    if (batch->waiting && heartbeat && !is_held_back) {
        return; /* The waiting entries serve as a heartbeat too. */
    }

    batch->waiting = true;
    batch->effect = *effect;
    if (may_send && !batch->reading) {
        start_read(node, batch);
    }
}

/* Ends the gathering. The waiting batches also get what was appended and committed meanwhile. */
void raft_native_release(struct raft_node *base)
{
    struct raft_native *node = raft_native_of(base);
    raft_node_propose(node);
    node->gathers = false;

    raft_index last = raft_tail_next(&node->tail) - 1;
    for (uint32_t i = 0; i < RAFT_NODE_BATCHES_MAX && node->batches[i].peer != 0; i++) {
        struct raft_effect *batch = &node->batches[i].effect;

        /* A heartbeat stays without entries. A batch of an older term must not get entries of this
         * one. */
        if (node->batches[i].waiting && !is_heartbeat(batch) &&
            batch->replicate.term == node->term) {
            batch->replicate.last_max = last;
            batch->replicate.commit = node->commit;
        }
    }

    raft_node_replicate_retry(node);
}

void raft_node_replicate_retry(struct raft_native *node)
{
    for (uint32_t i = 0; i < RAFT_NODE_BATCHES_MAX && node->batches[i].peer != 0; i++) {
        struct raft_node_batch *batch = &node->batches[i];
        if (batch->waiting && !batch->reading && batch->effect.replicate.after <= node->durable &&
            !send_waiting(node, batch, &tail)) {
            start_read(node, batch);
        }
    }
}

/* Gets the result of start_read(). Returns false if the token belongs to no batch. */
bool raft_node_replicate_entries(struct raft_native *node, uint64_t token,
                                 const struct raft_entry *entries, uint32_t count)
{
    struct source read = {entries, count};
    uint32_t i = 0;
    while (i < RAFT_NODE_BATCHES_MAX &&
           !(node->batches[i].reading && node->batches[i].token == token)) {
        i++;
    }
    if (i == RAFT_NODE_BATCHES_MAX) {
        return false;
    }

    struct raft_node_batch *batch = &node->batches[i];
    bool was_large = batch->is_large;
    batch->reading = false;
    batch->is_large = false;

    if (!batch->waiting) {
        return true;
    }

    /* A newer batch may have replaced the one that was read. It needs the tail, or another read. */
    if (send_waiting(node, batch, &read) || send_waiting(node, batch, &tail)) {
        return true;
    }

    if (count > 0 || !was_large) { /* After an empty result the next read has more room. */
        save_prev_term(batch, &read);
        batch->is_large = count == 0;
        start_read(node, batch);
    } else { /* The log could not be read. The core will try again. */
        batch->waiting = false;
        struct raft_effect effect = batch->effect;
        report_sent(node, &effect, 0);
    }

    return true;
}

/* Saves the term of the entry before the batch. That entry may have filled the whole read, and the
 * next read must not include it again. */
static void save_prev_term(struct raft_node_batch *batch, const struct source *read)
{
    const struct raft_entry *entry = find_in_read(read, batch->effect.replicate.prev_index);
    if (entry != nullptr) {
        batch->effect.replicate.prev_term = entry->term;
    }
}

/* Frees the slot before it sends: the core may request the next batch at once. */
static bool send_waiting(struct raft_native *node, struct raft_node_batch *batch,
                         const struct source *source)
{
    struct raft_effect effect = batch->effect;
    batch->waiting = false;

    if (send_batch(node, &effect, source)) {
        return true;
    }
    batch->waiting = true;
    return false;
}

/* Sends one append, and reports it to the core. Returns false if the source lacks an entry. */
static bool send_batch(struct raft_native *node, const struct raft_effect *batch,
                       const struct source *source)
{
    raft_term prev_term = batch->replicate.prev_term;
    raft_index prev = batch->replicate.prev_index;
    if (prev_term == 0 && prev > 0) { /* The core does not know that term. */
        const struct raft_entry *entry = find_entry(node, source, prev);
        if (entry == nullptr) {
            return false;
        }
        prev_term = entry->term;
    }

    uint32_t count = gather_entries(node, batch, source);
    if (count == 0 && batch->replicate.last_max > prev) {
        return false;
    }

    send_append(node, batch, prev_term, count);
    report_sent(node, batch, count);
    return true;
}

static const struct raft_entry *find_entry(const struct raft_native *node,
                                           const struct source *source, raft_index index)
{
    return source->entries == nullptr ? raft_tail_at(&node->tail, index)
                                      : find_in_read(source, index);
}

static const struct raft_entry *find_in_read(const struct source *source, raft_index index)
{
    if (source->count == 0 || index < source->entries[0].index ||
        index - source->entries[0].index >= source->count) {
        return nullptr;
    }
    return &source->entries[index - source->entries[0].index];
}

/* Collects the entries of the batch that the source has and one datagram can hold. */
static uint32_t gather_entries(struct raft_native *node, const struct raft_effect *batch,
                               const struct source *source)
{
    const struct raft_serializer *serializer = node->ports.serializer;
    size_t room = RAFT_DATAGRAM_BYTES_MAX - APPEND_OVERHEAD_BYTES;
    uint32_t max = node->options.limits.batch_max;
    if (max > RAFT_PACKET_ENTRIES_MAX) {
        max = RAFT_PACKET_ENTRIES_MAX;
    }

    uint32_t count = 0;
    raft_index index = batch->replicate.prev_index + 1;
    while (count < max && index <= batch->replicate.last_max) {
        const struct raft_entry *entry = find_entry(node, source, index);
        if (entry == nullptr) {
            break;
        }

        size_t bytes = serializer->ops->entry_bytes(serializer, entry->bytes);

        /* The first entry is sent even if it is larger than a datagram. */
        if (bytes > room && count > 0) {
            break;
        }

        room -= bytes < room ? bytes : room;
        node->outgoing[count++] = *entry;
        index++;
    }

    return count;
}

static void send_append(struct raft_native *node, const struct raft_effect *batch,
                        raft_term prev_term, uint32_t count)
{
    struct raft_message message = {
        .type = RAFT_MESSAGE_APPEND,
        .from = node->options.core.id,
        .to = batch->replicate.peer,
        .term = batch->replicate.term,
        .id = batch->replicate.id,
        .append =
            {
                .prev_index = batch->replicate.prev_index,
                .prev_term = prev_term,
                .commit = batch->replicate.commit,
                .count = count,
                .entries = node->outgoing,
            },
    };
    raft_node_send_message(node, &message);
}

static void report_sent(struct raft_native *node, const struct raft_effect *batch, uint32_t count)
{
    raft_index last = batch->replicate.prev_index + count;
    struct raft_event event = {
        .type = RAFT_EVENT_SENT,
        .sent = {.peer = batch->replicate.peer, .id = batch->replicate.id, .last = last},
    };

    for (uint32_t i = 0; i < count; i++) {
        event.sent.bytes += node->outgoing[i].bytes;
    }
    raft_node_step(node, &event);
}

/* Returns the slot of this peer. If it has none, it gets the first slot that is idle. */
static struct raft_node_batch *find_batch(struct raft_native *node, raft_id peer)
{
    struct raft_node_batch *unused = nullptr;
    for (uint32_t i = 0; i < RAFT_NODE_BATCHES_MAX; i++) {
        if (node->batches[i].peer == peer) {
            return &node->batches[i];
        }
        if (!node->batches[i].waiting && !node->batches[i].reading && unused == nullptr) {
            unused = &node->batches[i];
        }
    }

    ASSERT(unused != nullptr);
    *unused = (struct raft_node_batch){.peer = peer};
    return unused;
}

/* Reads the entries of a batch from the log, and the entry before them if its term is unknown. */
static void start_read(struct raft_native *node, struct raft_node_batch *batch)
{
    const struct raft_effect *effect = &batch->effect;
    raft_index first = effect->replicate.prev_index;
    if (first == 0 || effect->replicate.prev_term != 0) {
        first++;
    }

    raft_index last = effect->replicate.last_max > first ? effect->replicate.last_max : first;
    batch->reading = true;
    batch->token = ++node->token;
    node->ports.writer->ops->read(node->ports.writer, batch->token, first, last,
                                  batch->is_large ? RAFT_NODE_ENTRY_BYTES_MAX : READ_BYTES);
}
