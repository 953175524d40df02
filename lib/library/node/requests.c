/* SPDX-License-Identifier: MIT
 *
 * Proposes commands, and answers them with the app's result, a refusal, "expired" or "unknown". A
 * proposed command is "pending" (clients.h) until its entry is applied. There are two kinds:
 *
 * - A client's command has a name: the client's id and a sequence number, `seq`, from 1 on. It is
 *   proposed at once. Any node answers a duplicate of one that already ran, without a log entry.
 * - An "own" command has seq 0, and its client id only identifies this process. It may first be
 *   "gathered" with the others of this turn into one batch, or be forwarded to the leader
 *   (forward.h).
 *
 * A packet with seq 0 has no command. It is a "hello", with which a client asks for the leader and
 * the commit index. An answer goes to the callback caller->done, or in a packet if that is nullptr.
 *
 * The core answers a proposal before propose_entries() returns, through raft_node_proposed(). That
 * function leaves a refusal in node->is_batch_refused or node->last_refusal.
 */
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/internal.h"
#include "node/sessions_table.h"
#include "node/usage.h"

static void answer_hello(struct raft_native *node, const struct raft_caller *caller);
static bool answer_duplicate(struct raft_native *node, const struct raft_caller *caller);
static bool is_pending_or_decided(struct raft_native *node, const struct raft_session_name *name);
static bool can_forward(const struct raft_native *node, const struct raft_pending *pending,
                        enum raft_refusal refusal);
static void propose_command(struct raft_native *node, struct raft_pending *pending,
                            struct raft_span command);
static void propose_entries(struct raft_native *node, struct raft_pending *pending,
                            const struct raft_entry *entries, uint32_t count);
static void answer_pending(struct raft_native *node, const struct raft_pending *pending,
                           enum raft_reply_status status, const struct raft_session_answer *answer);
static void reply_status(struct raft_native *node, const struct raft_caller *caller,
                         enum raft_reply_status status, raft_id leader);

static bool is_own_command(const struct raft_pending *pending)
{
    return pending->caller.name.seq == 0;
}

bool raft_node_request(struct raft_native *node, const struct raft_packet *packet,
                       const struct raft_address *from)
{
    const struct raft_request *request = &packet->request;
    struct raft_pending pending = {
        .caller = {.node = packet->from,
                   .name = {.seq = request->seq, .known = request->known},
                   .address = *from,
                   .packet_id = packet->id}};
    memcpy(pending.caller.name.client, request->client, sizeof request->client);
    struct raft_pending *waiting = raft_clients_find(&node->clients, request->client, request->seq);

    if (request->seq == 0) {
        answer_hello(node, &pending.caller);
        return true;
    }

    if (answer_duplicate(node, &pending.caller)) {
        return true;
    }

    if (waiting != nullptr) { /* The answer goes to the sender of the newest duplicate. */
        waiting->caller.node = packet->from;
        waiting->caller.address = *from;
        waiting->caller.packet_id = packet->id;
    } else {
        propose_command(node, &pending, request->command);
    }

    bool is_from_client = packet->from == 0; /* else another node has forwarded it */
    return is_from_client || is_pending_or_decided(node, &pending.caller.name);
}

void raft_native_submit(struct raft_node *base, const struct raft_session_name *name,
                        struct raft_span command, raft_node_done done, void *context)
{
    struct raft_native *node = raft_native_of(base);
    struct raft_pending pending = {.caller = {.done = done, .context = context}};
    ASSERT(!node->is_in_step && done != nullptr && (name == nullptr || name->seq != 0));

    if (name == nullptr) {
        /* The client is this process: its node id and incarnation. */
        memcpy(pending.caller.name.client, &node->options.core.id, sizeof node->options.core.id);
        memcpy(pending.caller.name.client + 8, &node->options.incarnation,
               sizeof node->options.incarnation);
        propose_command(node, &pending, command);
        return;
    }

    pending.caller.name = *name;
    if (answer_duplicate(node, &pending.caller)) {
        return;
    }

    /* A pending command has only one caller, and the earlier copy still waits for its answer. */
    if (raft_clients_find(&node->clients, name->client, name->seq) != nullptr) {
        reply_status(node, &pending.caller, RAFT_REPLY_BUSY, 0);
    } else {
        propose_command(node, &pending, command);
    }
}

/* Forwards or refuses a single command that cannot be proposed. */
static void refuse_entries(struct raft_native *node, struct raft_pending *pending,
                           const struct raft_entry *entries, uint32_t count,
                           enum raft_refusal refusal, raft_id leader)
{
    if (count > 1) {
        node->is_batch_refused = true; /* raft_node_propose() answers its commands. */
        return;
    }

    if (can_forward(node, pending, refusal)) {
        if (raft_node_forward(node, &pending->caller, raft_node_command(entries))) {
            return;
        }
        refusal = RAFT_REFUSAL_BUSY;
    }

    if (refusal == RAFT_REFUSAL_DISK_FULL) {
        node->space_refusals++;
    }
    node->last_refusal = refusal;
    reply_status(node, &pending->caller, raft_node_status_of_refusal(refusal, leader), leader);
}

/* Handles the core's answer to propose_entries(). node->source has the proposed entries. */
void raft_node_proposed(struct raft_native *node, const struct raft_effect *effect)
{
    struct raft_pending *pending = node->proposed;
    ASSERT(pending != nullptr);

    if (effect->proposed.refusal != RAFT_REFUSAL_NONE) {
        refuse_entries(node, pending, node->source, node->source_count, effect->proposed.refusal,
                       effect->proposed.leader);
        return;
    }

    for (uint32_t i = 0; i < node->source_count; i++) {
        pending[i].index = effect->proposed.first + i;
        pending[i].term = effect->proposed.term;
        raft_clients_add(&node->clients, &pending[i]);
    }
}

/* If the core refuses the batch, the commands are proposed one by one. When one of them gets
 * "busy", all later ones get "busy" too, so that they keep their order. */
void raft_node_propose(struct raft_native *node)
{
    struct raft_proposals *gathered = &node->gathered;
    if (gathered->count == 0) {
        return;
    }

    node->is_batch_refused = false;
    node->last_refusal = RAFT_REFUSAL_NONE;
    propose_entries(node, gathered->pending, gathered->entries, gathered->count);
    for (uint32_t i = 0; i < gathered->count && node->is_batch_refused; i++) {
        if (node->last_refusal == RAFT_REFUSAL_BUSY) {
            reply_status(node, &gathered->pending[i].caller, RAFT_REPLY_BUSY, 0);
        } else {
            propose_entries(node, &gathered->pending[i], &gathered->entries[i], 1);
        }
    }

    gathered->count = 0;
    gathered->bytes = 0;
}

void raft_node_refuse_gathered(struct raft_native *node)
{
    for (uint32_t i = 0; i < node->gathered.count; i++) {
        reply_status(node, &node->gathered.pending[i].caller, RAFT_REPLY_BUSY, 0);
    }
    node->gathered.count = 0;
    raft_node_forward_stop(node, RAFT_REPLY_BUSY);
}

void raft_node_answer(struct raft_native *node, const struct raft_entry *entry,
                      enum raft_reply_status status, const struct raft_session_answer *answer)
{
    const struct raft_pending *first = raft_clients_first(&node->clients);
    if (first == nullptr || first->index > entry->index) {
        return;
    }

    ASSERT(first->index == entry->index);
    const struct raft_pending pending = raft_clients_take(&node->clients);
    const struct raft_session_answer nothing = {.index = 0};

    if (raft_node_has_diverged(node)) { /* The command has run, but its result here may be wrong. */
        answer_pending(node, &pending, RAFT_REPLY_UNKNOWN, &nothing);
        return;
    }

    bool was_overwritten = pending.term != entry->term; /* by an entry of another leader */
    answer_pending(node, &pending, was_overwritten ? RAFT_REPLY_UNKNOWN : status, answer);
}

void raft_node_answer_unknown(struct raft_native *node, raft_index first)
{
    const struct raft_session_answer nothing = {.index = 0};

    /* Takes each command from the front of the queue; one that stays is added at its end. */
    for (uint32_t left = node->clients.pending_count; left > 0; left--) {
        const struct raft_pending pending = raft_clients_take(&node->clients);
        bool stays_pending = pending.index < first && pending.caller.done != nullptr;
        if (stays_pending) {
            raft_clients_add(&node->clients, &pending);
        } else {
            answer_pending(node, &pending, RAFT_REPLY_UNKNOWN, &nothing);
        }
    }
}

/* Answers a hello with the commit index and the leader. */
static void answer_hello(struct raft_native *node, const struct raft_caller *caller)
{
    struct raft_status status;
    raft_status(node->core, &status);
    if (node->leading) {
        reply_status(node, caller, RAFT_REPLY_OK, node->options.core.id);
    } else {
        reply_status(node, caller,
                     raft_node_status_of_refusal(RAFT_REFUSAL_NOT_LEADER, status.leader),
                     status.leader);
    }
}

/* Answers a duplicate of a command whose outcome is already known. Returns false if it must run. */
static bool answer_duplicate(struct raft_native *node, const struct raft_caller *caller)
{
    struct raft_session_answer answer;
    struct raft_reply reply = {.status = RAFT_REPLY_OK};
    if (raft_node_has_diverged(node)) {
        return false; /* The core refuses it, and another node has the right result. */
    }

    switch (raft_sessions_judge(node->sessions, &caller->name, &answer)) {
    case RAFT_SESSION_RUN:
        return false;
    case RAFT_SESSION_REPEAT:
        reply.leader = node->leading ? node->options.core.id : 0;
        reply.index = answer.index;
        reply.term = answer.term;
        reply.result = answer.result;
        if (raft_sessions_details(node->sessions, caller->name.client).is_cut) {
            reply.status = RAFT_REPLY_CUT;
        }
        raft_node_reply(node, caller, &reply);
        return true;
    case RAFT_SESSION_EXPIRED:
        reply_status(node, caller, RAFT_REPLY_EXPIRED, 0);
        return true;
    }
    return false;
}

static bool is_pending_or_decided(struct raft_native *node, const struct raft_session_name *name)
{
    struct raft_session_answer ignored;
    return raft_clients_find(&node->clients, name->client, name->seq) != nullptr ||
           raft_sessions_judge(node->sessions, name, &ignored) != RAFT_SESSION_RUN;
}

/* Whether another node may take an own command. */
static bool can_forward(const struct raft_native *node, const struct raft_pending *pending,
                        enum raft_refusal refusal)
{
    return node->options.forwards && is_own_command(pending) &&
           (refusal == RAFT_REFUSAL_NOT_LEADER || refusal == RAFT_REFUSAL_NO_LEADER ||
            refusal == RAFT_REFUSAL_TRANSFERRING);
}

static void propose_entries(struct raft_native *node, struct raft_pending *pending,
                            const struct raft_entry *entries, uint32_t count)
{
    if (raft_node_drain_refuses(node)) {
        refuse_entries(node, pending, entries, count, RAFT_REFUSAL_TRANSFERRING,
                       node->options.core.id);
        return;
    }

    struct raft_event event = {
        .type = RAFT_EVENT_PROPOSE,
        .propose = {.entries = entries, .count = count, .frees_space = true}};

    /* On a full disk, only entries that all shrink the state may use the reserve. The app can tell
     * that only from a loaded state. */
    for (uint32_t i = 0; i < count && event.propose.frees_space; i++) {
        event.propose.frees_space =
            node->leading && raft_node_has_state(node) &&
            raft_app_shrinks(node->ports.app, raft_node_command(&entries[i]));
    }

    node->proposed = pending;
    raft_node_step(node, &event);
    node->proposed = nullptr;
}

/* Refuses, forwards, gathers or proposes a command. A client's command is never forwarded or
 * gathered, so that a duplicate finds it pending. */
static void propose_command(struct raft_native *node, struct raft_pending *pending,
                            struct raft_span command)
{
    struct raft_entry entry = {.type = RAFT_ENTRY_COMMAND, .data = node->payload};
    if (command.bytes > RAFT_COMMAND_BYTES_MAX) {
        reply_status(node, &pending->caller, RAFT_REPLY_TOO_LARGE, 0);
        return;
    }

    if (node->clients.pending_count + node->gathered.count >= node->clients.pending_max) {
        reply_status(node, &pending->caller, RAFT_REPLY_BUSY, node->options.core.id);
        return;
    }

    /* Commands keep their order. So if this one does not fit, the gathered ones are proposed first.
     * If they get "busy", an own command gets "busy" too. After another refusal of them, it is
     * forwarded or proposed alone. */
    bool is_own = is_own_command(pending);
    enum raft_refusal batch_refusal = RAFT_REFUSAL_NONE;
    if (node->gathered.count > 0 && !raft_proposals_has_room(&node->gathered, command.bytes)) {
        raft_node_propose(node);
        batch_refusal = node->last_refusal;
    }

    if (batch_refusal == RAFT_REFUSAL_BUSY && is_own) {
        reply_status(node, &pending->caller, RAFT_REPLY_BUSY, 0);
        return;
    }

    if (node->forwards.count > 0 && is_own) { /* It queues behind the forwarded ones. */
        if (!raft_node_forward(node, &pending->caller, command)) {
            reply_status(node, &pending->caller, RAFT_REPLY_BUSY, 0);
        }
        return;
    }

    if (node->gathers && is_own && batch_refusal == RAFT_REFUSAL_NONE &&
        raft_proposals_has_room(&node->gathered, command.bytes)) {
        raft_proposals_add(&node->gathered, pending, command);
        return;
    }

    raft_session_name_put(&pending->caller.name, node->payload);
    raft_bytes_put_span(node->payload + RAFT_SESSION_NAME_BYTES, command);
    entry.bytes = (uint32_t)(RAFT_SESSION_NAME_BYTES + command.bytes);
    propose_entries(node, pending, &entry, 1);
}

static void answer_pending(struct raft_native *node, const struct raft_pending *pending,
                           enum raft_reply_status status, const struct raft_session_answer *answer)
{
    const struct raft_caller *caller = &pending->caller;
    struct raft_reply reply = {
        .status = status,
        .leader = node->options.core.id,
        .index = answer->index,
        .term = answer->term,
        .result = answer->result,
    };

    if (status == RAFT_REPLY_OK || status == RAFT_REPLY_CUT) {
        raft_node_reply(node, caller, &reply);
    } else if (caller->done != nullptr) { /* A callback gets the index of the command's entry. */
        caller->done(caller->context, status, pending->index, answer->result);
    } else {
        reply_status(node, caller, status, 0);
    }
}

/* Answers without a result. A reply in a packet carries the commit index, which the client's next
 * command may refer to. */
static void reply_status(struct raft_native *node, const struct raft_caller *caller,
                         enum raft_reply_status status, raft_id leader)
{
    if (status == RAFT_REPLY_NOT_LEADER) {
        raft_node_watch_doubt(node);
    }

    struct raft_reply reply = {.status = status, .leader = leader};
    reply.index = caller->done == nullptr ? node->commit : 0;

    /* A client shows the result of a refusal as its explanation. */
    char advice[RAFT_USAGE_TEXT];
    bool is_client = caller->done == nullptr && caller->node == 0;
    if (status == RAFT_REPLY_DISK_FULL && is_client &&
        raft_node_usage_blames_replies(&node->base, advice)) {
        reply.result = (struct raft_span){advice, strlen(advice)};
    }

    raft_node_reply(node, caller, &reply);
}

void raft_node_reply(struct raft_native *node, const struct raft_caller *caller,
                     const struct raft_reply *reply)
{
    /* A part of a result could be mistaken for all of it. */
    struct raft_reply sent = *reply;
    if (sent.status == RAFT_REPLY_CUT) {
        sent.result.bytes = 0;
    }

    if (caller->done != nullptr) {
        caller->done(caller->context, sent.status, sent.index, sent.result);
        return;
    }

    struct raft_packet packet = {.kind = RAFT_PACKET_REPLY,
                                 .from = node->options.core.id,
                                 .to = caller->node,
                                 .id = caller->packet_id,
                                 .reply = sent};
    memcpy(packet.reply.client, caller->name.client, sizeof packet.reply.client);
    packet.reply.seq = caller->name.seq;

    if (packet.to == packet.from) { /* This node has forwarded the command to itself. */
        raft_node_forward_reply(node, &packet);
    } else {
        raft_node_send(node, &packet, &caller->address);
    }
}

enum raft_reply_status raft_node_status_of_refusal(enum raft_refusal refusal, raft_id leader)
{
    static const struct {
        enum raft_refusal refusal;
        enum raft_reply_status status;
    } rows[] = {
        {RAFT_REFUSAL_NO_LEADER, RAFT_REPLY_NO_LEADER},
        {RAFT_REFUSAL_DISK_FULL, RAFT_REPLY_DISK_FULL},
        {RAFT_REFUSAL_TRANSFERRING, RAFT_REPLY_TRANSFERRING},
        {RAFT_REFUSAL_TOO_LARGE, RAFT_REPLY_TOO_LARGE},
    };

    if (refusal == RAFT_REFUSAL_NOT_LEADER) {
        return leader != 0 ? RAFT_REPLY_NOT_LEADER : RAFT_REPLY_NO_LEADER;
    }

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].refusal == refusal) {
            return rows[i].status;
        }
    }
    return RAFT_REPLY_BUSY;
}
