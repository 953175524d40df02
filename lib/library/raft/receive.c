/* SPDX-License-Identifier: MIT
 *
 * The checks that every message passes first: is it possible at all, and is its term current?
 *
 * Peers are not trusted. A message that no correct peer sends is traced and dropped before it
 * changes anything.
 */
#include "raft/state.h"

static bool is_possible(const struct raft *r, const struct raft_message *message);
static bool is_possible_vote(const struct raft_message *message);
static bool is_possible_offer(const struct raft_message *message);
static bool is_possible_append(const struct raft *r, const struct raft_message *message);
static bool is_from_removed_peer(const struct raft *r, const struct raft_message *message);
static bool has_future_term(const struct raft_message *message);
static bool adopt_term(struct raft *r, const struct raft_message *message);
static void refuse_stale(struct raft *r, const struct raft_message *message);
static void dispatch(struct raft *r, const struct raft_message *message);

void raft_receive(struct raft *r, const struct raft_message *message)
{
    if (!is_possible(r, message)) {
        raft_effect_malformed(r, message);
        return;
    }

    if (is_from_removed_peer(r, message)) {
        raft_effect_stale(r, message);
        return;
    }

    if (!has_future_term(message)) {
        if (message->term < r->term) {
            refuse_stale(r, message);
            return;
        }
        if (message->term > r->term && !adopt_term(r, message)) {
            return;
        }
    }

    dispatch(r, message);
}

static void dispatch(struct raft *r, const struct raft_message *message)
{
    switch (message->type) {
    case RAFT_MESSAGE_VOTE:
        raft_receive_vote(r, message);
        break;
    case RAFT_MESSAGE_VOTE_REPLY:
        raft_receive_vote_reply(r, message);
        break;
    case RAFT_MESSAGE_APPEND:
        raft_receive_append(r, message);
        break;
    case RAFT_MESSAGE_APPEND_REPLY:
        raft_receive_append_reply(r, message);
        break;
    case RAFT_MESSAGE_TIMEOUT_NOW:
        raft_receive_timeout_now(r, message);
        break;
    case RAFT_MESSAGE_SNAPSHOT:
        raft_receive_snapshot(r, message);
        break;
    case RAFT_MESSAGE_READ:
        raft_receive_read(r, message);
        break;
    case RAFT_MESSAGE_READ_REPLY:
        raft_receive_read_reply(r, message);
        break;
    }
}

/* Raft thesis 9.6: a pre-vote request, and a granted one, carry a term that has not begun. */
static bool has_future_term(const struct raft_message *message)
{
    if (message->type == RAFT_MESSAGE_VOTE) {
        return message->vote.pre;
    }
    return message->type == RAFT_MESSAGE_VOTE_REPLY && message->vote_reply.pre &&
           message->vote_reply.granted;
}

/* Raft paper figure 2: a node that sees a higher term adopts it and becomes a follower. Exception
 * (thesis 4.2.3): while a leader is alive, a vote request is answered without adopting its term.
 * Returns false if the message needs no further handling. */
static bool adopt_term(struct raft *r, const struct raft_message *message)
{
    bool is_vote = message->type == RAFT_MESSAGE_VOTE;

    /* A request after a transfer is no disruption, because the leader has asked for it. A granted
     * lease counts like a live leader (lease.c). */
    if (is_vote && r->options.check_quorum && !message->vote.transfer &&
        (raft_quorum_leader_alive(r) || raft_lease_is_granted(r))) {
        raft_receive_vote(r, message);
        return false;
    }

    if (!raft_persist_has_slot(r)) {
        return false; /* Treated as lost: there is no room to write the new term. */
    }

    raft_effect_trace(r, RAFT_TRACE_TERM_SEEN, message->from, message->term, 0);
    if (r->role == RAFT_ROLE_FOLLOWER) {
        raft_role_follower(r, message->term);
    } else {
        raft_role_step_down(r, message->term, RAFT_STEP_DOWN_TERM);
    }

    return true;
}

/* Raft paper 5.1: a request of an older term is rejected. The reply carries our term. */
static void refuse_stale(struct raft *r, const struct raft_message *message)
{
    switch (message->type) {
    case RAFT_MESSAGE_VOTE:
        raft_receive_vote(r, message);
        return;
    case RAFT_MESSAGE_APPEND:
        raft_receive_refuse_append(r, message);
        break;
    case RAFT_MESSAGE_SNAPSHOT:
        raft_send_append_reply(r, message, false, 0, 0);
        break;
    case RAFT_MESSAGE_READ:
        raft_receive_read(r, message);
        break;
    case RAFT_MESSAGE_VOTE_REPLY:
        raft_receive_late_vote(r, message);
        break;
    case RAFT_MESSAGE_APPEND_REPLY:
    case RAFT_MESSAGE_READ_REPLY:
    case RAFT_MESSAGE_TIMEOUT_NOW:
        break;
    }

    raft_effect_stale(r, message);
}

static bool is_possible(const struct raft *r, const struct raft_message *message)
{
    if (message->to != r->options.id || message->from == r->options.id || message->from == 0 ||
        message->term == 0 || message->term > RAFT_TERM_MAX) {
        return false;
    }

    switch (message->type) {
    case RAFT_MESSAGE_VOTE:
        return is_possible_vote(message);
    case RAFT_MESSAGE_APPEND:
        return is_possible_append(r, message);
    case RAFT_MESSAGE_APPEND_REPLY:
        return message->append_reply.index <= RAFT_INDEX_MAX &&
               message->append_reply.hint_index <= RAFT_INDEX_MAX;
    case RAFT_MESSAGE_SNAPSHOT:
        return is_possible_offer(message);
    case RAFT_MESSAGE_READ_REPLY:
        return message->read_reply.index <= RAFT_INDEX_MAX;
    case RAFT_MESSAGE_VOTE_REPLY:
    case RAFT_MESSAGE_TIMEOUT_NOW:
    case RAFT_MESSAGE_READ:
        return true;
    }
    return false;
}

static bool is_possible_offer(const struct raft_message *message)
{
    const struct raft_snapshot *offer = &message->snapshot;
    return offer->index > 0 && offer->index <= RAFT_INDEX_MAX && offer->term > 0 &&
           offer->term <= message->term && offer->bytes > 0;
}

/* The candidate's log contains only terms before the one it campaigns for. */
static bool is_possible_vote(const struct raft_message *message)
{
    const struct raft_vote *vote = &message->vote;

    /* Index 0 and term 0 occur only together, for an empty log. A transfer has no pre-vote. */
    return vote->last_index <= RAFT_INDEX_MAX && vote->last_term < message->term &&
           (vote->last_index == 0) == (vote->last_term == 0) && !(vote->pre && vote->transfer);
}

/* Whether a reply or a read comes from a node that is no longer a member and whose term must
 * therefore not depose a leader. All other requests are accepted from any sender (Raft thesis
 * 4.2.2). */
static bool is_from_removed_peer(const struct raft *r, const struct raft_message *message)
{
    switch (message->type) {
    case RAFT_MESSAGE_VOTE_REPLY:
        return raft_config_flags(raft_members(r), message->from) == 0;
    case RAFT_MESSAGE_APPEND_REPLY:
    case RAFT_MESSAGE_READ:
    case RAFT_MESSAGE_READ_REPLY:
        return raft_config_flags(raft_members(r), message->from) == 0 && message->term != r->term;
    case RAFT_MESSAGE_VOTE:
    case RAFT_MESSAGE_APPEND:
    case RAFT_MESSAGE_SNAPSHOT:
    case RAFT_MESSAGE_TIMEOUT_NOW:
        break;
    }
    return false;
}

static bool is_possible_entry(const struct raft_entry *entry)
{
    struct raft_config config;
    return entry->type != RAFT_ENTRY_CONFIG ||
           (entry->data != nullptr && raft_config_decode(entry->data, entry->bytes, &config));
}

/* Entries are consecutive; their terms never decrease and never exceed the leader's. */
static bool is_possible_append(const struct raft *r, const struct raft_message *message)
{
    const struct raft_append *append = &message->append;
    raft_term term = append->prev_term;

    /* The last index must not overflow. Index 0, and no other, has term 0. */
    if (append->prev_index > RAFT_INDEX_MAX - append->count || term > message->term ||
        (append->prev_index == 0) != (term == 0) ||
        (append->count > 0 && append->entries == nullptr)) {
        return false;
    }

    for (uint32_t i = 0; i < append->count && i < r->limits.batch_max; i++) {
        const struct raft_entry *entry = &append->entries[i];
        if (entry->index != append->prev_index + 1 + i || entry->term < term ||
            entry->term > message->term || entry->term == 0 || !is_possible_entry(entry)) {
            return false;
        }
        term = entry->term;
    }

    return true;
}
