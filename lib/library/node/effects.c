/* SPDX-License-Identifier: MIT
 *
 * Executes the "effects" of the core: what it wants done after an event (raft/effect.h). A
 * "persist" is one write to the log. Persists are numbered by `seq`: node->issued is the newest
 * one, and node->durable the newest one on disk. A message waits in the outbox until the persist
 * that it depends on is on disk. The "tail" is the newest entries in memory. NOTIFY calls the
 * observers.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "node/internal.h"

enum { FEW_ENTRIES = 8 }; /* a write with up to so many entries needs no allocation */

static void execute_send(struct raft_native *node, const struct raft_effect *effect);
static void execute_persist(struct raft_native *node, const struct raft_effect *effect);
static void append_entries(struct raft_native *node, const struct raft_effect *effect);
static void submit_write(struct raft_native *node, const struct raft_effect *effect);
static void execute_apply(struct raft_native *node, const struct raft_effect *effect);
static void execute_role(struct raft_native *node, const struct raft_effect *effect);
static void execute_leader(struct raft_native *node, const struct raft_effect *effect);
static void execute_trace(struct raft_native *node, const struct raft_effect *effect);
static void note_promise(struct raft_native *node, const struct raft_message *message);

void raft_node_send(struct raft_native *node, struct raft_packet *packet,
                    const struct raft_address *address)
{
    const struct raft_address peer = {.bytes = 0}; /* empty: packet->to names the receiver */
    packet->from = node->options.core.id;
    packet->incarnation = node->options.incarnation;
    raft_node_folders_stamp(node, packet);
    raft_comms_send(node->ports.comms, packet, address == nullptr ? &peer : address);
}

void raft_node_send_message(void *context, const struct raft_message *message)
{
    struct raft_native *node = context;
    struct raft_packet packet = {
        .kind = RAFT_PACKET_MESSAGE, .to = message->to, .id = message->id, .message = *message};

    /* The log may have room while the offered snapshot has none. The leader must not wait for this
     * node then, and must offer a smaller snapshot when there is one. */
    if (message->type == RAFT_MESSAGE_APPEND_REPLY && node->fetch.is_full) {
        packet.message.append_reply.full = true;
    }

    note_promise(node, message);
    NOTIFY(node, message, true, &packet.message);
    raft_node_rtt_sent(node, message);

    raft_node_send(node, &packet, nullptr);

    if (message->type == RAFT_MESSAGE_APPEND_REPLY) {
        raft_node_state_offer(node, message->to);
    }
}

void raft_node_execute(struct raft_native *node, const struct raft_effect *effect)
{
    if (raft_node_drain_intercept(node, effect)) {
        return;
    }

    switch (effect->type) {
    case RAFT_EFFECT_PERSIST:
        execute_persist(node, effect);
        break;
    case RAFT_EFFECT_SEND:
        execute_send(node, effect);
        break;
    case RAFT_EFFECT_REPLICATE:
        raft_node_replicate(node, effect);
        break;
    case RAFT_EFFECT_APPLY:
        execute_apply(node, effect);
        break;
    case RAFT_EFFECT_FETCH:
        raft_node_fetch_offered(node, effect);
        break;
    case RAFT_EFFECT_RESTORE:
        raft_node_fetch_restored(node, effect);
        break;
    case RAFT_EFFECT_PROPOSED:
        raft_node_proposed(node, effect);
        break;
    case RAFT_EFFECT_CHANGED:
        node->change.refusal = effect->changed.refusal;
        node->change.index = effect->changed.index;
        break;
    case RAFT_EFFECT_CONFIG:
        NOTIFY(node, config, effect->config.index, effect->config.config, effect->config.committed);
        raft_node_removal_note(node, effect->config.index, effect->config.config);
        node->folders.is_stale = true;
        break;
    case RAFT_EFFECT_READ:
        raft_node_read_got_index(node, effect);
        break;
    case RAFT_EFFECT_TRANSFER:
        node->transfer.refusal = effect->transfer.refusal;
        node->transfer.to = effect->transfer.to;
        break;
    case RAFT_EFFECT_ROLE:
        execute_role(node, effect);
        break;
    case RAFT_EFFECT_SUBSTATE:
        NOTIFY(node, substate, effect->substate.substate);
        break;
    case RAFT_EFFECT_LEADER:
        execute_leader(node, effect);
        break;
    case RAFT_EFFECT_DEADLINE:
        node->deadline = effect->deadline.at;
        break;
    case RAFT_EFFECT_EDITED:
        node->edit_refusal = effect->edited.refusal;
        break;
    case RAFT_EFFECT_TRACE:
        execute_trace(node, effect);
        break;
    }
}

/* Returns whether all that a message promises is on disk. */
static bool is_durable(const struct raft_native *node, const struct raft_effect *effect)
{
    if (effect->send.after <= node->durable) {
        return true;
    }

    /* A new leader must learn that a write waits for space, or it would offer no snapshot. A reply
     * that acknowledges none of the waiting entries needs only its term. */
    const struct raft_message *message = &effect->send.message;
    if (message->type != RAFT_MESSAGE_APPEND_REPLY || effect->send.after > node->term_stored) {
        return false;
    }
    return !message->append_reply.ok || message->append_reply.index <= raft_durable(node->core);
}

static void execute_send(struct raft_native *node, const struct raft_effect *effect)
{
    if (is_durable(node, effect)) {
        raft_node_send_message(node, &effect->send.message);
    } else {
        /* If the outbox is full, the message is lost. */
        (void)raft_outbox_put(&node->outbox, &effect->send.message, effect->send.after);
    }
}

/* Updates the log in memory, answers the clients of removed entries, and starts the write. */
static void execute_persist(struct raft_native *node, const struct raft_effect *effect)
{
    ASSERT(effect->persist.seq == node->issued + 1);
    node->issued = effect->persist.seq;

    if (effect->persist.term != node->term) {
        NOTIFY(node, term, node->term, effect->persist.term);
        node->term = effect->persist.term;
    }

    if (effect->persist.truncate > 0) {
        raft_node_answer_unknown(node, effect->persist.truncate);
        raft_tail_truncate(&node->tail, effect->persist.truncate);
        raft_metadata_list_truncate(&node->metadata, effect->persist.truncate);
        NOTIFY(node, truncated, effect->persist.truncate);
    }

    if (effect->persist.install > 0) {
        raft_node_answer_unknown(node, 0); /* all pending commands */
        raft_node_fetch_install(node, effect);
        raft_node_fetch_drop_replies(node);
        NOTIFY(node, installed, &node->install.snapshot, effect->persist.keep_suffix,
               node->install.is_awaited ? 0 : raft_node_digest(node));
    }

    if (effect->persist.append_first > 0) {
        append_entries(node, effect);
    }

    node->folders.has_entries |= effect->persist.append_first > 0 || effect->persist.install > 0;

    /* The writer uses the bytes of the entries in the tail, so they must stay until the write is
     * done. */
    raft_node_persists_push(&node->persists, &node->tail, effect->persist.seq,
                            effect->persist.append_first, effect->persist.append_last);
    submit_write(node, effect);
}

/* Returns the entry that a persist appends at this index. An empty entry or a configuration of this
 * leader is built here. Any other entry comes from the present event (node->source). */
static struct raft_entry make_entry(struct raft_native *node, const struct raft_effect *effect,
                                    raft_index index)
{
    struct raft_entry entry = {
        .index = index, .term = effect->persist.term, .type = RAFT_ENTRY_NOOP};
    if (effect->persist.noop) {
        return entry;
    }

    if (effect->persist.config != nullptr) {
        const struct raft_config *config = effect->persist.config;
        size_t bytes = raft_config_encode(config, node->config);

        /* Its metadata follows: the members' endpoints, and the ids of the voters' data folders. */
        raft_node_folders_assign(node, config, index);
        bytes += raft_metadata_write(config, raft_metadata_list_at(&node->metadata, index),
                                     node->new_endpoints, &node->folders.voter_folders,
                                     node->config + bytes);

        entry.type = RAFT_ENTRY_CONFIG;
        entry.bytes = (uint32_t)bytes;
        entry.data = node->config;
        return entry;
    }

    ASSERT(node->source != nullptr);
    /* Proposed entries have no index and term yet. Those from a leader bring their own. */
    raft_index first = node->source_proposed ? effect->persist.append_first : node->source[0].index;
    ASSERT(index >= first && index - first < node->source_count);
    const struct raft_entry *source = &node->source[index - first];

    entry.type = source->type;
    entry.bytes = source->bytes;
    entry.data = source->data;
    if (!node->source_proposed) {
        entry.term = source->term;
    }
    return entry;
}

static void append_entries(struct raft_native *node, const struct raft_effect *effect)
{
    for (raft_index i = effect->persist.append_first; i <= effect->persist.append_last; i++) {
        struct raft_entry entry = make_entry(node, effect, i);
        raft_tail_append(&node->tail, &entry);
        if (entry.type == RAFT_ENTRY_CONFIG) {
            raft_metadata_list_trim(&node->metadata, node->applied);
            raft_metadata_list_add(&node->metadata, i,
                                   raft_config_notes((struct raft_span){entry.data, entry.bytes}));
        }

        NOTIFY(node, appended, raft_tail_at(&node->tail, i));
    }
}

static void submit_write(struct raft_native *node, const struct raft_effect *effect)
{
    struct raft_log_write write = {
        .term = effect->persist.term,
        .vote = effect->persist.vote,
        .commit = effect->persist.commit,
        .truncate = effect->persist.truncate,
        .edited = effect->persist.edited,
    };

    struct raft_entry few[FEW_ENTRIES];
    struct raft_entry *entries = few;
    if (effect->persist.install > 0) {
        write.install = &node->install.snapshot;
        write.image = node->install.buffer.data;
        write.keep_suffix = effect->persist.keep_suffix;
    }

    if (effect->persist.append_first > 0) {
        write.count = (uint32_t)(effect->persist.append_last - effect->persist.append_first + 1);
        if (write.count > FEW_ENTRIES) {
            entries = raft_calloc(write.count, sizeof *entries);
        }
        for (uint32_t i = 0; i < write.count; i++) {
            entries[i] = *raft_tail_at(&node->tail, effect->persist.append_first + i);
        }
        write.entries = entries;
    }

    node->ports.writer->ops->submit(node->ports.writer, effect->persist.seq, &write);
    if (entries != few) {
        free(entries);
    }
}

static void execute_apply(struct raft_native *node, const struct raft_effect *effect)
{
    ASSERT(effect->apply.last >= node->commit);
    NOTIFY(node, committed, node->commit, effect->apply.last);
    node->commit = effect->apply.last;

    if (node->removed_at != 0) {
        raft_node_removal_check(node, 0);
    }

    raft_node_fetch_drop_obsolete(node);

    /* The host may want to begin writing the entries of the same message first. */
    if (!node->leading && raft_node_must_yield(node)) {
        node->apply_yielded = true;
    }
    raft_node_apply(node);
}

static void execute_role(struct raft_native *node, const struct raft_effect *effect)
{
    node->leading = effect->role.to == RAFT_ROLE_LEADER;
    NOTIFY(node, role, effect->role.from, effect->role.to, effect->role.term);
    raft_node_compare_reset(node);

    if (effect->role.from == RAFT_ROLE_LEADER) {
        memset(node->batches, 0, sizeof node->batches); /* Drops unsent batches and their reads. */

        /* Answers the pending commands. With forwarding, those with a callback wait a while.
         * Committed ones stay pending, because even a slow app is certain to apply them. */
        raft_index forwarded = raft_node_forward_keep_pending(node);
        raft_node_answer_unknown(node, MAX(forwarded, node->commit + 1));
    }
}

static void execute_leader(struct raft_native *node, const struct raft_effect *effect)
{
    struct raft_app *app = node->ports.app;
    if (app->ops->leadership != nullptr) {
        app->ops->leadership(app, effect->leader.leader, effect->leader.term);
    }

    raft_node_forward_soon(node);
    raft_node_watch_leader(node, effect->leader.leader);

    /* A new leader can give the waiting reads their index. It also outdates a peer's report that
     * this node was removed. */
    if (effect->leader.leader != 0) {
        raft_node_read_again(node);
        raft_node_removal_check(node, 0);
    }

    NOTIFY(node, leader, effect->leader.leader, effect->leader.term);
}

static void execute_trace(struct raft_native *node, const struct raft_effect *effect)
{
    NOTIFY(node, trace, effect->trace.code, effect->trace.peer, effect->trace.a, effect->trace.b);

    /* In this trace, b is the index of a committed entry that the leader lacks; 0 = none. */
    if (effect->trace.code == RAFT_TRACE_MALFORMED_DROPPED && effect->trace.b != 0) {
        raft_node_folders_contradicted(node, effect->trace.peer, effect->trace.b);
    }
}

/* Tells the observers of a vote or an acknowledgement before it is sent. A delayed reply of an
 * older term promises nothing in the newest one. */
static void note_promise(struct raft_native *node, const struct raft_message *message)
{
    bool vote = message->type == RAFT_MESSAGE_VOTE_REPLY && message->vote_reply.granted &&
                !message->vote_reply.pre;
    bool ack = message->type == RAFT_MESSAGE_APPEND_REPLY && message->append_reply.ok;
    if ((!vote && !ack) || message->term < node->promised.term) {
        return;
    }

    if (message->term > node->promised.term) {
        node->promised.term = message->term;
        node->promised.vote = 0;
        node->promised.acked = 0;
    }

    if (vote) {
        node->promised.vote = message->to;
    }
    if (ack && message->append_reply.index > node->promised.acked) {
        node->promised.acked = message->append_reply.index;
    }

    NOTIFY(node, promise, node->promised.term, node->promised.vote, node->promised.acked);
}
