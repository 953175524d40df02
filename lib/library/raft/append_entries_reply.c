/* SPDX-License-Identifier: MIT
 *
 * Handles the replies to AppendEntries on the leader. They may arrive late, twice or in any order:
 * match only grows, and a rejection counts only if it concerns the present state. The exception is
 * a peer that has lost entries after it had acknowledged them.
 *
 * The "number" of a request is its id minus as_leader.first_id: it counts from 0 in each term.
 */
#include "raft/state.h"

static bool is_of_this_leadership(const struct raft *r, const struct raft_message *message);
static void note_heard(struct raft *r, struct raft_peer *peer, uint64_t number);
static bool is_only_slow(const struct raft *r, const struct raft_peer *peer,
                         const struct raft_append_reply *reply);
static void step_back(struct raft *r, struct raft_peer *peer, const struct raft_message *message);

void raft_receive_append_reply(struct raft *r, const struct raft_message *message)
{
    const struct raft_append_reply *reply = &message->append_reply;
    struct raft_peer *peer = nullptr;

    if (r->role != RAFT_ROLE_LEADER) {
        raft_effect_stale(r, message);
        return;
    }

    /* Only a peer can answer, and only a request of this leadership about entries that exist. */
    if (is_of_this_leadership(r, message) && reply->index <= r->log_terms.last) {
        peer = raft_peer_find(r, message->from);
    }
    if (peer == nullptr) {
        raft_effect_malformed(r, message);
        return;
    }

    note_heard(r, peer, message->id - r->as_leader.first_id);
    peer->full = reply->full;
    peer->last = reply->last;

    if (is_only_slow(r, peer, reply)) {
        peer->moved = r->now; /* counts as progress, so that nothing is sent again */
    }

    bool was_probed = peer->state == RAFT_PROGRESS_PROBE;
    if (!reply->ok) {
        step_back(r, peer, message);
    } else {
        if (raft_peer_acked(r, peer, reply->index, message->id - r->as_leader.first_id)) {
            raft_commit_count(r);
        }
        raft_change_acked(r, peer);
    }

    /* A large probe that is still unanswered may be lost, and must not wait for another tick. */
    if (was_probed) {
        raft_replicate_verify_flight(r, peer);
    }

    raft_replicate_peer(r, peer);

    /* The target of a transfer may have all entries now. */
    if (r->as_leader.transferee == peer->id && !r->as_leader.timeout_now_sent) {
        raft_transfer_proceed(r);
    }
}

/* Whether the reply's id is in [first_id, next_id), also if the ids have wrapped around. */
static bool is_of_this_leadership(const struct raft *r, const struct raft_message *message)
{
    return message->id - r->as_leader.first_id < r->next_id - r->as_leader.first_id;
}

/* Whether the peer has received all entries and only waits for its disk: none of them is lost.
 * Large ones may also be under way while heartbeats pass them (comms/bulk.h). */
static bool is_only_slow(const struct raft *r, const struct raft_peer *peer,
                         const struct raft_append_reply *reply)
{
    return reply->ok && (reply->last >= peer->next - 1 || raft_peer_has_large_flight(peer)) &&
           raft_terms_at(&r->log_terms, peer->next - 1) != 0;
}

/* The peer has answered request `number`. If it is being probed and was silent for an election
 * timeout, it gets the next probe without a wait for the tick. */
static void note_heard(struct raft *r, struct raft_peer *peer, uint64_t number)
{
    if (r->now - peer->heard >= r->options.election_timeout && peer->state == RAFT_PROGRESS_PROBE) {
        peer->waiting = false;
    }

    peer->heard = r->now;
    peer->replied = true;
    if (number >= peer->answered) {
        peer->answered = number + 1; /* + 1, because 0 means none */
    }

    raft_peer_answered(r, peer, number);
    raft_lease_extend(r, peer, number);
}

/* Whether the peer has lost entries that it once acknowledged: its log is in memory, its disk was
 * damaged or does not sync, or a person has removed them. A rejection proves this only if its
 * request was sent after the acknowledgement had arrived: peer->matched is the number of the first
 * such request. An older request may have overtaken the entries. */
static bool has_lost(const struct raft *r, const struct raft_peer *peer,
                     const struct raft_message *message, raft_index hint)
{
    return peer->state != RAFT_PROGRESS_SNAPSHOT && message->append_reply.index <= peer->match &&
           hint < peer->match && message->id - r->as_leader.first_id >= peer->matched;
}

/* Raft paper 5.3: after a rejection the leader lowers next and tries again, here by whole terms.
 * next never falls to or below match, and an old rejection changes nothing. */
static void step_back(struct raft *r, struct raft_peer *peer, const struct raft_message *message)
{
    const struct raft_append_reply *reply = &message->append_reply;
    /* reply->index is the entry that did not match; `hint` is the last one that still may. */
    raft_index hint = reply->hint_index < reply->index ? reply->hint_index : reply->index;

    /* Our entries of a higher term than the peer's entry at the hint cannot match either. */
    if (reply->hint_term != 0) {
        hint = raft_terms_find(&r->log_terms, hint, reply->hint_term);
    }

    /* Unless the peer has lost entries, a rejection is outdated in three cases: the peer has
     * acknowledged that entry since, it already gets the snapshot, or the present probe tests
     * another entry. */
    if (has_lost(r, peer, message, hint)) {
        raft_peer_forget(r, peer, hint);
    } else if (reply->index <= peer->match || peer->state == RAFT_PROGRESS_SNAPSHOT ||
               (peer->state == RAFT_PROGRESS_PROBE && reply->index != peer->next - 1)) {
        return; /* The rejection is outdated. */
    } else {
        raft_effect_trace(r, RAFT_TRACE_APPEND_DENIED, peer->id, reply->index, reply->hint_index);
        raft_peer_note_loss(r, peer);
    }

    /* Go on after the hint, but at least one entry earlier than the rejected append. */
    raft_index next = hint + 1 < reply->index ? hint + 1 : reply->index;
    raft_peer_probe(r, peer, next > peer->match ? next : peer->match + 1);
}
