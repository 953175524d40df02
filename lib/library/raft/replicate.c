/* SPDX-License-Identifier: MIT
 *
 * Decides what a leader sends to each peer, and when. A peer is in one of three states:
 * - PROBE: it is not known where its log matches ours. It gets one append (a "probe") at a time.
 * - REPLICATE: its log matches. It gets new entries without a wait for each reply.
 * - SNAPSHOT: it needs entries that we have discarded, and is offered the snapshot.
 *
 * The core does not store the entries, so sending takes two steps:
 * 1. The core requests a "batch", the entries (prev, last]. peer->batch is the id of this request,
 *    and no further batch is requested while it is set.
 * 2. The host sends as many as fit into one datagram, and reports the last one. Only then does
 *    peer->next move.
 * A heartbeat is such a request without entries. It does not set peer->batch.
 *
 * A peer whose disk is full gets entries only if a commit needs it. It keeps its reserve for the
 * entries that free space, or for a snapshot, which it is offered as soon as one is ahead of it.
 *
 * peer->waiting stops entries until the next reply or tick. An id minus first_id is the number of a
 * request within this leadership; `round` is that of the first of the newest heartbeats.
 */
#include "raft/state.h"

static uint64_t request_batch(struct raft *r, const struct raft_peer *peer, raft_index prev,
                              raft_index last);
static bool is_spared(const struct raft *r, const struct raft_peer *peer);
static bool may_send(const struct raft *r, const struct raft_peer *peer);
static void send_entries(struct raft *r, struct raft_peer *peer);
static bool probe_before_snapshot(struct raft *r, struct raft_peer *peer);
static bool needs_comparison(const struct raft *r, const struct raft_peer *peer);
static bool is_comparing(const struct raft *r, const struct raft_peer *peer);
static void offer_snapshot(struct raft *r, struct raft_peer *peer);
static void send_heartbeat(struct raft *r, struct raft_peer *peer, raft_index prev);
static bool has_unsent_commit(const struct raft *r, const struct raft_peer *peer);
static void tick_peer(struct raft *r, struct raft_peer *peer);
static void tick_probe(struct raft *r, struct raft_peer *peer);
static void note_sent(struct raft *r, struct raft_peer *peer, raft_index last, uint32_t bytes);

/* Sends a peer the next entries, or else a commit index that it does not know yet. */
void raft_replicate_peer(struct raft *r, struct raft_peer *peer)
{
    if (peer->batch != 0) {
        return;
    }

    bool room = may_send(r, peer);
    switch (peer->state) {
    case RAFT_PROGRESS_PROBE:
        if (!peer->waiting) {
            send_entries(r, peer);
        }
        break;
    case RAFT_PROGRESS_REPLICATE:
        if (peer->next <= r->log_terms.last && room && !peer->waiting) {
            send_entries(r, peer);
        } else if (has_unsent_commit(r, peer) && raft_terms_knows(&r->log_terms, peer->match)) {
            send_heartbeat(r, peer, peer->match);
        }
        break;
    case RAFT_PROGRESS_SNAPSHOT:
        break;
    }
}

/* The peer rejects this heartbeat if it has missed an append in flight. */
void raft_replicate_verify_flight(struct raft *r, struct raft_peer *peer)
{
    if (peer->state == RAFT_PROGRESS_REPLICATE && peer->flight_count > 0) {
        send_heartbeat(r, peer, peer->next - 1);
    }
}

void raft_replicate_all(struct raft *r)
{
    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        raft_replicate_peer(r, &r->peers[i]);
    }
}

/* Raft paper 5.2: the periodic heartbeats. */
void raft_replicate_tick(struct raft *r)
{
    struct raft_leader *leader = &r->as_leader;

    /* Keep the pace, but do not make up for the heartbeats that were missed. */
    leader->heartbeat_at += r->options.heartbeat_interval;
    if (leader->heartbeat_at <= r->now) {
        leader->heartbeat_at = r->now + r->options.heartbeat_interval;
    }

    raft_peer_remove_old(r);

    leader->round = r->next_id - leader->first_id;
    raft_lease_mark(r);

    for (uint32_t i = 0; i < leader->peers_count; i++) {
        tick_peer(r, &r->peers[i]);
    }
}

/* A full peer may have all entries in memory, while their write waits for space. It installs only a
 * snapshot that is ahead of its log, so the leader appends an empty entry for the next snapshot. */
void raft_replicate_pass_full_peer(struct raft *r)
{
    raft_index last = r->log_terms.last;
    if (r->role != RAFT_ROLE_LEADER || r->snapshot.index != last || r->space == RAFT_SPACE_GONE) {
        return;
    }

    /* The entry waits like a proposal for a transfer or a busy log. */
    if (r->as_leader.transferee != 0 || !raft_propose_has_room(r, 1)) {
        return;
    }

    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        const struct raft_peer *peer = &r->peers[i];
        if (peer->full && peer->match < last && peer->last == last) {
            raft_election_append_noop(r);
            return;
        }
    }
}

/* An extra round of heartbeats, for reads. Any reply counts, so each heartbeat refers to an entry
 * that the peer is known to have, or is about to get. */
void raft_replicate_heartbeats(struct raft *r)
{
    r->as_leader.round = r->next_id - r->as_leader.first_id;
    raft_lease_mark(r);

    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        struct raft_peer *peer = &r->peers[i];
        bool replicates = peer->state == RAFT_PROGRESS_REPLICATE;
        raft_index prev = replicates ? peer->next - 1 : peer->match;
        send_heartbeat(r, peer, prev);
    }
}

/* Handles the host's report that it has sent a batch. Ignores a batch that was given up. */
void raft_replicate_sent(struct raft *r, const struct raft_event *event)
{
    struct raft_peer *peer = raft_peer_find(r, event->sent.peer);
    uint64_t batch = event->sent.id;
    if (peer == nullptr || batch == 0) {
        return;
    }

    raft_peer_start_timing(r, peer, batch - r->as_leader.first_id);
    if (batch == peer->batch) {
        note_sent(r, peer, event->sent.last, event->sent.bytes);
    } else if (batch == peer->heartbeat) {
        raft_role_set_substate(r, peer->heartbeat_has_news ? RAFT_SUBSTATE_SENT_COMMIT
                                                           : RAFT_SUBSTATE_SENT_HEARTBEAT);
    }
}

/* The host could not send. The next heartbeat tries again, with one append at a time. */
void raft_replicate_unreachable(struct raft *r, raft_id id)
{
    struct raft_peer *peer = raft_peer_find(r, id);
    if (peer == nullptr) {
        return;
    }
    raft_peer_probe(r, peer, peer->state == RAFT_PROGRESS_REPLICATE ? peer->match + 1 : peer->next);
    peer->waiting = true;
}

/* The host has sent the open batch up to `last`. Goes on with the next one. */
static void note_sent(struct raft *r, struct raft_peer *peer, raft_index last, uint32_t bytes)
{
    raft_index prev = peer->batch_prev;
    raft_index requested_last = peer->batch_last;
    raft_index known = peer->batch_commit < last ? peer->batch_commit : last;
    ASSERT(last >= prev && last <= r->log_terms.last);
    peer->batch = 0;

    if (last == prev && requested_last > prev) {
        peer->waiting = true; /* The host does not have the entries yet. */
        return;
    }

    if (peer->state == RAFT_PROGRESS_REPLICATE && known > peer->known_commit) {
        peer->known_commit = known;
    }

    raft_peer_sent(r, peer, last, bytes);
    raft_role_set_substate(r,
                           last > prev ? RAFT_SUBSTATE_SENT_ENTRIES : RAFT_SUBSTATE_SENT_HEARTBEAT);
    raft_replicate_peer(r, peer);
}

/* Gives up a batch that the host has not reported for an election timeout, returns to probing if
 * the peer is stuck, and sends what the state of the peer demands. */
static void tick_peer(struct raft *r, struct raft_peer *peer)
{
    if (peer->batch != 0 && r->now - peer->batch_at >= r->options.election_timeout) {
        peer->batch = 0;
    }

    if (raft_peer_is_stuck(r, peer)) {
        raft_peer_probe(r, peer, peer->match + 1);
    }

    peer->waiting = false;
    switch (peer->state) {
    case RAFT_PROGRESS_PROBE:
        tick_probe(r, peer);
        break;
    case RAFT_PROGRESS_REPLICATE:
        send_heartbeat(r, peer, peer->next - 1);
        raft_replicate_peer(r, peer);
        break;
    case RAFT_PROGRESS_SNAPSHOT:
        offer_snapshot(r, peer);
        break;
    }
}

/* Repeats the probe. A peer that is silent for half an election timeout also gets heartbeats
 * without entries, and after a whole timeout only these. The reply to entries waits for the peer's
 * disk, but the reply to a heartbeat does not, and the leader must hear a majority in time. */
static void tick_probe(struct raft *r, struct raft_peer *peer)
{
    raft_time silence = r->now - peer->heard;
    if (peer->batch == 0 && silence < r->options.election_timeout &&
        !raft_peer_has_large_probe(r, peer)) {
        send_entries(r, peer);
        if (silence < r->options.election_timeout / 2) {
            return;
        }
    }

    send_heartbeat(r, peer, peer->next - 1);
    peer->waiting = true;
}

static bool is_spared(const struct raft *r, const struct raft_peer *peer)
{
    return peer->full && !raft_peer_needs_snapshot(r, peer, peer->next) &&
           !raft_quorum_needs_peer(r, peer);
}

static bool may_send(const struct raft *r, const struct raft_peer *peer)
{
    /* The appends in flight may wait for space for ever, so they must not delay the snapshot. */
    if (peer->full && raft_peer_needs_snapshot(r, peer, peer->next)) {
        return true;
    }

    return raft_peer_has_room(r, peer) && !is_spared(r, peer);
}

/* Requests a batch from peer->next on. If the peer cannot get them, turns to the snapshot. */
static void send_entries(struct raft *r, struct raft_peer *peer)
{
    if (raft_peer_needs_snapshot(r, peer, peer->next)) {
        if (!probe_before_snapshot(r, peer)) {
            raft_peer_snapshot(r, peer);
            offer_snapshot(r, peer);
        }
        return;
    }

    peer->batch_prev = peer->next - 1;
    peer->batch_last = is_spared(r, peer) ? peer->batch_prev : r->log_terms.last;
    peer->batch_commit = r->commit;
    peer->batch_at = r->now;
    peer->batch = request_batch(r, peer, peer->batch_prev, peer->batch_last);

    if (peer->state == RAFT_PROGRESS_PROBE) {
        peer->waiting = true;
        peer->probe = peer->batch - r->as_leader.first_id;
    }
}

/* Lets a peer compare one entry before it gets the snapshot. Returns whether it has sent the
 * heartbeat for that; if not, the snapshot is due.
 *
 * The snapshot would replace the peer's entries from `next` on. If a disk has gone back to an old
 * state, the peer may have committed another entry there, and have the only copy of some writes. A
 * heartbeat with our entry as prev lets it notice this conflict. */
static bool probe_before_snapshot(struct raft *r, struct raft_peer *peer)
{
    if (needs_comparison(r, peer)) {
        peer->compared = peer->next;
        raft_peer_probe(r, peer, peer->next + 1);
        peer->probe = r->next_id - r->as_leader.first_id;
    }

    if (!is_comparing(r, peer)) {
        return false;
    }

    send_heartbeat(r, peer, peer->compared);
    peer->waiting = true;
    return true;
}

/* Whether the peer should compare the entry `next`, the first one that the snapshot would replace.
 */
static bool needs_comparison(const struct raft *r, const struct raft_peer *peer)
{
    /* A peer that has not replied yet may have any entry. One that reports a loss has nothing to
     * compare. */
    bool may_have_entry =
        !peer->replied || (peer->last >= peer->next && peer->last != RAFT_LAST_LOST);

    /* A second comparison is needed only if a rejection has moved `next` below the first. */
    bool is_new = peer->compared == 0 || peer->next < peer->compared;

    return may_have_entry && is_new && raft_terms_knows(&r->log_terms, peer->next);
}

/* Whether the peer has yet to answer the comparison, and we still know the term to ask with. */
static bool is_comparing(const struct raft *r, const struct raft_peer *peer)
{
    bool is_confirmed = peer->compared <= peer->match;
    bool has_moved_on = peer->next - 1 != peer->compared;

    return !is_confirmed && !has_moved_on && raft_terms_knows(&r->log_terms, peer->compared);
}

/* Raft paper 7: a follower gets the snapshot if the leader has already discarded the entries it
 * needs. The message only names the snapshot and takes the place of a heartbeat. */
static void offer_snapshot(struct raft *r, struct raft_peer *peer)
{
    struct raft_message offer = {
        .type = RAFT_MESSAGE_SNAPSHOT, .term = r->term, .snapshot = r->snapshot};

    ASSERT(r->snapshot.index > 0);
    offer.id = r->next_id++;
    raft_send(r, peer->id, &offer);
    raft_role_set_substate(r, RAFT_SUBSTATE_SENT_HEARTBEAT);
}

/* A heartbeat verifies the entry at prev and carries the commit index up to it. */
static void send_heartbeat(struct raft *r, struct raft_peer *peer, raft_index prev)
{
    if (!raft_terms_knows(&r->log_terms, prev)) {
        prev = 0; /* Every log matches at index 0. */
    }

    raft_index known = r->commit < prev ? r->commit : prev;
    peer->heartbeat_has_news = has_unsent_commit(r, peer);
    peer->heartbeat = request_batch(r, peer, prev, prev);

    if (peer->state == RAFT_PROGRESS_REPLICATE && known > peer->known_commit) {
        peer->known_commit = known;
    }
}

/* Asks the host to send the entries (prev, last]. Returns the id of the request. */
static uint64_t request_batch(struct raft *r, const struct raft_peer *peer, raft_index prev,
                              raft_index last)
{
    raft_persist_flush(r);
    if (r->next_id == 0) {
        r->next_id++; /* 0 means no batch. */
    }

    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_REPLICATE);
    effect->replicate.peer = peer->id;
    effect->replicate.term = r->term;
    effect->replicate.prev_index = prev;
    effect->replicate.prev_term = raft_terms_at(&r->log_terms, prev);
    effect->replicate.last_max = last;
    effect->replicate.commit = r->commit;
    effect->replicate.id = r->next_id++;
    effect->replicate.after = raft_persist_hard(r);
    return effect->replicate.id;
}

/* Whether the peer has committed entries that it does not know to be committed. */
static bool has_unsent_commit(const struct raft *r, const struct raft_peer *peer)
{
    raft_index commit = r->commit < peer->match ? r->commit : peer->match;
    return peer->state == RAFT_PROGRESS_REPLICATE && commit > peer->known_commit;
}
