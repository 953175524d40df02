/* SPDX-License-Identifier: MIT
 *
 * Tracks how far the leader has replicated its log to each peer.
 *
 *     probe --the probe matches--> replicate --rejection, silence, unreachable--> probe
 *     either --the log begins after next--> snapshot --a reply that reaches the log--> probe
 *
 * In probe, one append at a time is sent and next stays until it is answered. In replicate, next
 * moves with each append that is sent, up to inflight_max appends and about inflight_bytes_max
 * bytes. In snapshot, the peer gets an offer of the newest snapshot with each heartbeat until a
 * reply shows that the log can serve it again.
 *
 * A "probe" is the one append that tests where the logs match; peer->probed is its last index. The
 * "number" of a request is its id minus as_leader.first_id. A peer's `flight` is the ring of its
 * appends that are sent and not acknowledged. peer->moved is the time of its last progress.
 */
#include <string.h>

#include "raft/state.h"

/* Large entries get the time that they need at 8 Mbit/s before they count as lost. A needless copy
 * would halve the speed of such a link. A rejected heartbeat still shows a loss at once. */
enum { LARGE_FLIGHT_BYTES = 128 * 1024, SLOW_LINK_US_PER_BYTE = 1 };

/* On a thin link, so many bytes take longer than a heartbeat interval. They are sent again only
 * after a rejected heartbeat has shown their loss, or if the peer is silent. */
enum { COSTLY_BYTES = 1024 };

/* A loss after appends have waited so long in a queue is taken for an overflow of that queue. */
enum { CONGESTED_QUEUE_US = 100 * 1000, CONGESTED_US = 30 * 1000 * 1000 };

static void add_peer(struct raft *r, const struct raft_member *member);
static void drop_peer(struct raft *r, uint32_t slot);
static void free_flight(struct raft *r, struct raft_peer *peer, raft_index index);
static void forget_flight(struct raft_peer *peer);

struct raft_peer *raft_peer_find(struct raft *r, raft_id id)
{
    for (uint32_t i = 0; r->role == RAFT_ROLE_LEADER && i < r->as_leader.peers_count; i++) {
        if (r->peers[i].id == id) {
            return &r->peers[i];
        }
    }
    return nullptr;
}

/* Takes over a peer's progress from a start state. */
void raft_peer_load(struct raft *r, const struct raft_known_peer *known)
{
    struct raft_peer *peer = raft_peer_find(r, known->id);
    ASSERT(peer != nullptr && known->match <= r->log_terms.last);
    ASSERT(known->next > known->match && known->next <= r->log_terms.last + 1);
    peer->match = known->match;
    peer->next = known->next;
    peer->probed = known->next - 1;
}

/* Makes the other members of the present configuration the peers. A removed member stays a peer
 * without flags until it knows of its removal. */
void raft_peer_update_all(struct raft *r)
{
    const struct raft_config *config = raft_members(r);

    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        r->peers[i].flags = raft_config_flags(config, r->peers[i].id);
    }

    for (uint32_t i = 0; i < config->count; i++) {
        const struct raft_member *member = &config->members[i];
        if (member->id != r->options.id && raft_peer_find(r, member->id) == nullptr) {
            add_peer(r, member);
        }
    }
}

/* Removes the peers that are no members and know it, or are silent. */
void raft_peer_remove_old(struct raft *r)
{
    uint32_t slot = 0;
    while (slot < r->as_leader.peers_count) {
        const struct raft_peer *peer = &r->peers[slot];
        bool knows = raft_members_is_committed(r) && peer->known_commit >= raft_members_index(r);
        bool silent = r->now - peer->heard >= r->options.election_timeout;

        if (peer->flags == 0 && (knows || silent)) {
            drop_peer(r, slot);
        } else {
            slot++;
        }
    }
}

/* Forgets all about a member. The pointer is not valid afterwards. */
void raft_peer_reset(struct raft *r, struct raft_peer *peer)
{
    drop_peer(r, (uint32_t)(peer - r->peers));
    raft_peer_update_all(r);
}

/* Enters the state probe, from next on. */
void raft_peer_probe(struct raft *r, struct raft_peer *peer, raft_index next)
{
    ASSERT(next > peer->match && next <= r->log_terms.last + 1);
    if (peer->state != RAFT_PROGRESS_PROBE) {
        raft_effect_trace(r, RAFT_TRACE_PROBING, peer->id, next, 0);
    }

    peer->state = RAFT_PROGRESS_PROBE;
    peer->next = next;
    peer->probed = next - 1;
    peer->probe_bytes = 0;
    peer->waiting = false;
    peer->batch = 0;
    forget_flight(peer);

    if (peer->known_commit > peer->match) {
        peer->known_commit = peer->match;
    }
}

/* The peer has lost entries that it had acknowledged. It may still have those up to `rest`, but
 * nothing is certain before it acknowledges them again. */
void raft_peer_forget(struct raft *r, struct raft_peer *peer, raft_index rest)
{
    raft_effect_trace(r, RAFT_TRACE_FORGOTTEN, peer->id, rest, peer->match);
    peer->match = 0;
    peer->known_commit = 0;
}

void raft_peer_replicate(struct raft *r, struct raft_peer *peer)
{
    raft_effect_trace(r, RAFT_TRACE_REPLICATING, peer->id, peer->match, 0);
    peer->state = RAFT_PROGRESS_REPLICATE;
    peer->next = peer->match + 1;
    peer->waiting = false;
    peer->batch = 0;
    peer->moved = r->now;
}

void raft_peer_snapshot(struct raft *r, struct raft_peer *peer)
{
    raft_effect_trace(r, RAFT_TRACE_SNAPSHOT_OFFERED, peer->id, r->snapshot.index, peer->next);
    peer->state = RAFT_PROGRESS_SNAPSHOT;
    peer->behind = true;
    peer->waiting = false;
    peer->batch = 0;
    forget_flight(peer);
}

/* Whether a full peer has accepted the comparison before a snapshot (replicate.c). Its reply cannot
 * name the compared entry if that one still waits for space. */
static bool is_compared_in_memory(const struct raft *r, const struct raft_peer *peer,
                                  uint64_t number)
{
    return peer->full && peer->compared == peer->probed && number >= peer->probe &&
           raft_peer_needs_snapshot(r, peer, peer->compared);
}

bool raft_peer_has_large_flight(const struct raft_peer *peer)
{
    return peer->flight_bytes > COSTLY_BYTES;
}

/* Whether a heartbeat tests the logs in place of a second copy of the probe. */
bool raft_peer_has_large_probe(const struct raft *r, const struct raft_peer *peer)
{
    return peer->probe_bytes > COSTLY_BYTES && !peer->full && peer->probed >= peer->next &&
           raft_terms_knows(&r->log_terms, peer->next - 1);
}

/* The peer has all entries up to index, according to its reply to request `number`. Returns whether
 * match has grown. May change the state: from snapshot to probe, and from probe to replicate. */
bool raft_peer_acked(struct raft *r, struct raft_peer *peer, raft_index index, uint64_t number)
{
    bool moved = index > peer->match;
    if (moved) {
        peer->match = index;
        peer->matched = r->next_id - r->as_leader.first_id; /* the number of the next request */
        peer->moved = r->now;
    }

    if (peer->next <= peer->match) {
        peer->next = peer->match + 1;
    }

    free_flight(r, peer, index);

    if (peer->state == RAFT_PROGRESS_SNAPSHOT &&
        !raft_peer_needs_snapshot(r, peer, peer->match + 1)) {
        raft_peer_probe(r, peer, peer->match + 1);
    }

    if (peer->state != RAFT_PROGRESS_PROBE) {
        return moved;
    }

    if (index >= peer->probed) {
        raft_peer_replicate(r, peer);
    } else if (is_compared_in_memory(r, peer, number)) {
        raft_peer_snapshot(r, peer);
    } else if (moved && number == peer->probe) {
        raft_peer_probe(r, peer, peer->next); /* The peer stored only a part of the probe. */
    } else if (raft_peer_has_large_probe(r, peer) && peer->match == peer->next - 1 &&
               number >= peer->probe) {
        /* The logs match, so the probe becomes the first append in flight. After an older reply,
         * the outdated rejections that follow it would each repeat the probe. */
        raft_peer_replicate(r, peer);
        raft_peer_sent(r, peer, peer->probed, peer->probe_bytes);
    }

    return moved;
}

bool raft_has_peer_behind(const struct raft *r, raft_time silence)
{
    /* A peer that is silent, or whose disk is full, does not count as one that is catching up. */
    for (uint32_t i = 0; r->role == RAFT_ROLE_LEADER && i < r->as_leader.peers_count; i++) {
        if (r->peers[i].behind && !r->peers[i].full && r->now - r->peers[i].heard < silence) {
            return true;
        }
    }
    return false;
}

/* An append up to last was sent to the peer. */
void raft_peer_sent(struct raft *r, struct raft_peer *peer, raft_index last, uint32_t bytes)
{
    uint32_t slot = (peer->flight_head + peer->flight_count) % r->limits.inflight_max;
    if (peer->state != RAFT_PROGRESS_REPLICATE) {
        peer->probed = last;
        peer->probe_bytes = bytes;
        return;
    }

    if (last <= peer->match) {
        return; /* Already acknowledged by an older append. */
    }

    ASSERT(peer->flight_count < r->limits.inflight_max);
    if (peer->flight_count == 0) {
        peer->moved = r->now;
    }

    peer->flight[slot] = (struct raft_flight){.last = last, .sent = r->now, .bytes = bytes};
    peer->flight_count++;
    peer->flight_bytes += bytes;

    if (last >= peer->next) {
        peer->next = last + 1;
    }

    /* `behind` lasts from a snapshot until all entries after it are sent. */
    peer->behind = peer->behind && peer->next <= r->log_terms.last;
}

/* The peer has missed an append in flight. Many appends together can overflow a thin link, and then
 * the heartbeats are lost too. So for a while, the measured rate limits the bytes in flight. The
 * entries that wait then form one append, which the transport paces (comms/bulk.h). */
void raft_peer_note_loss(const struct raft *r, struct raft_peer *peer)
{
    bool has_queued = peer->ack_delay >= peer->base_trip + CONGESTED_QUEUE_US;
    if (has_queued && raft_peer_has_large_flight(peer)) {
        peer->congested_until = r->now + CONGESTED_US;
    }
}

/* Whether the flight would cause a long queue at the rate of the newest acknowledged append. A lost
 * reply or a slow disk looks like a queue too, but only until the next append is acknowledged. */
static bool fills_link(const struct raft_peer *peer)
{
    raft_time transfer = peer->ack_delay > peer->base_trip ? peer->ack_delay - peer->base_trip : 0;
    return peer->flight_bytes * transfer > (uint64_t)peer->ack_bytes * CONGESTED_QUEUE_US / 2;
}

/* Whether one more append may be in flight. */
bool raft_peer_has_room(const struct raft *r, const struct raft_peer *peer)
{
    if (r->now < peer->congested_until && fills_link(peer)) {
        return false;
    }

    return peer->flight_count < r->limits.inflight_max &&
           peer->flight_bytes < r->limits.inflight_bytes_max;
}

/* Whether the log has the entries from next on, and the term of the one before them. */
bool raft_peer_can_append(const struct raft *r, raft_index next)
{
    return next > r->first || (next == r->first && raft_terms_knows(&r->log_terms, next - 1));
}

/* Whether a peer gets the snapshot in place of the entries from next on. A full peer gets no
 * entries unless a commit needs it, so those that the log keeps before the snapshot are of no use
 * to it. */
bool raft_peer_needs_snapshot(const struct raft *r, const struct raft_peer *peer, raft_index next)
{
    if (!raft_peer_can_append(r, next)) {
        return true;
    }
    return peer->full && next <= r->snapshot.index && !raft_quorum_needs_peer(r, peer);
}

/* Request `number` was sent: measures its round trip, unless another measurement is running. */
void raft_peer_start_timing(const struct raft *r, struct raft_peer *peer, uint64_t number)
{
    if (peer->timed == 0) {
        peer->timed = number + 1; /* + 1, because 0 means none */
        peer->timed_at = r->now;
    }
}

/* Request `number` was answered. If the timed one is older, it or its answer is lost. */
void raft_peer_answered(const struct raft *r, struct raft_peer *peer, uint64_t number)
{
    if (number + 1 == peer->timed) {
        raft_time trip = r->now - peer->timed_at;
        raft_rto_add_sample(&peer->rto, trip);

        /* An idle link has no queue, so a longer round trip shows that the path has changed. */
        bool is_idle = peer->match == r->log_terms.last;
        if (is_idle || peer->base_trip == 0 || trip < peer->base_trip) {
            peer->base_trip = trip;
        }
    }

    if (number + 1 >= peer->timed) {
        peer->timed = 0;
    }
}

/* Whether no append was acknowledged for so long that some of them are lost. */
bool raft_peer_is_stuck(const struct raft *r, const struct raft_peer *peer)
{
    raft_time timeout = raft_peer_timeout(r, peer);
    if (peer->flight_bytes > LARGE_FLIGHT_BYTES) {
        timeout += peer->flight_bytes * SLOW_LINK_US_PER_BYTE;
    }

    /* A short silence is no sign of a loss, because the heartbeats may wait behind the entries. */
    if (raft_peer_has_large_flight(peer) && timeout < r->options.election_timeout) {
        timeout = r->options.election_timeout;
    }

    return peer->state == RAFT_PROGRESS_REPLICATE && peer->flight_count > 0 &&
           r->now - peer->moved >= timeout;
}

/* Returns a heartbeat interval plus the estimated round trip. The estimate is limited, because a
 * peer that was paused answers one request very late. */
raft_time raft_peer_timeout(const struct raft *r, const struct raft_peer *peer)
{
    raft_time least = r->options.heartbeat_interval;
    raft_time most = r->options.election_timeout;
    raft_time round_trip = raft_rto_estimate(&peer->rto);

    if (round_trip < least) {
        return least + least;
    }
    return least + (round_trip < most ? round_trip : most);
}

/* Inserts a new peer by id. If the array is full, first drops a peer that is no member. */
static void add_peer(struct raft *r, const struct raft_member *member)
{
    uint32_t slot = 0;
    if (r->as_leader.peers_count == RAFT_NODES_MAX) {
        while (r->peers[slot].flags != 0) {
            slot++;
        }
        drop_peer(r, slot);
    }

    slot = r->as_leader.peers_count++;
    struct raft_flight *flight = r->peers[slot].flight; /* Each slot owns one array (init.c). */
    for (; slot > 0 && r->peers[slot - 1].id > member->id; slot--) {
        r->peers[slot] = r->peers[slot - 1];
    }

    r->peers[slot] = (struct raft_peer){
        .id = member->id,
        .flags = member->flags,
        .state = RAFT_PROGRESS_PROBE,
        .next = r->log_terms.last + 1,
        .probed = r->log_terms.last,
        .heard = r->now,
        .round_last = r->log_terms.last,
        .round_began = r->now,
        .flight = flight,
    };
}

/* Removes a peer. Its array `flight` goes to the slot that becomes free, for the next new peer. */
static void drop_peer(struct raft *r, uint32_t slot)
{
    struct raft_flight *flight = r->peers[slot].flight;
    uint32_t last = --r->as_leader.peers_count;
    memmove(&r->peers[slot], &r->peers[slot + 1], (last - slot) * sizeof *r->peers);
    r->peers[last].flight = flight;
}

static void free_flight(struct raft *r, struct raft_peer *peer, raft_index index)
{
    while (peer->flight_count > 0 && peer->flight[peer->flight_head].last <= index) {
        peer->ack_delay = r->now - peer->flight[peer->flight_head].sent;
        peer->ack_bytes = peer->flight[peer->flight_head].bytes;
        peer->flight_bytes -= peer->flight[peer->flight_head].bytes;
        peer->flight_head = (peer->flight_head + 1) % r->limits.inflight_max;
        peer->flight_count--;
    }
}

static void forget_flight(struct raft_peer *peer)
{
    peer->flight_head = 0;
    peer->flight_count = 0;
    peer->flight_bytes = 0;
}
