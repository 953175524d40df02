/* SPDX-License-Identifier: MIT
 *
 * Builds the effects that send a message. Each names the write that must be durable before the
 * message leaves.
 */
#include "raft/state.h"

void raft_send(struct raft *r, raft_id to, struct raft_message *message)
{
    raft_persist_flush(r);
    raft_send_after(r, to, message, raft_persist_hard(r));
}

void raft_send_after(struct raft *r, raft_id to, struct raft_message *message, uint64_t after)
{
    raft_persist_flush(r);
    message->from = r->options.id;
    message->to = to;

    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_SEND);
    effect->send.message = *message;
    effect->send.after = after;
}

void raft_send_append_reply(struct raft *r, const struct raft_message *request, bool ok,
                            raft_index index, raft_index hint)
{
    struct raft_message reply = {
        .type = RAFT_MESSAGE_APPEND_REPLY,
        .term = r->term,
        .id = request->id,
        .append_reply = {.ok = ok,
                         .index = index,
                         .hint_index = hint,
                         .hint_term = raft_terms_at(&r->log_terms, hint),
                         .last =
                             !ok && raft_repair_is_needed(r) ? RAFT_LAST_LOST : r->log_terms.last,
                         .full = r->space != RAFT_SPACE_ENOUGH},
    };

    raft_persist_flush(r);
    /* An acknowledgement waits for its entries, a rejection only for term and vote. */
    raft_send_after(r, request->from, &reply, raft_persist_upto(r, ok ? index : 0));
}
