/* SPDX-License-Identifier: MIT
 *
 * Leadership transfer (Raft thesis 3.10): the leader accepts no proposals, brings the target's log
 * up to date and sends it TimeoutNow. After an election timeout it gives up and accepts proposals
 * again. That timeout restarts when the target has caught up, and is longer for a slow target.
 */
#include <sys/param.h>

#include "raft/state.h"

enum { ALL_DISKS_HANG = 4 * RAFT_DISK_HANGS }; /* election timeouts, see raft_is_disk_blocking() */
enum { TAKEOVER_US_MAX = 4000000 };            /* see find_takeover_time() */

static void begin(struct raft *r, raft_id target);
static enum raft_refusal check_transfer(struct raft *r, raft_id to);
static raft_id choose_target(const struct raft *r);
static raft_time find_takeover_time(struct raft *r, raft_time least);
static void send_timeout_now(struct raft *r, raft_id to);
static bool is_voter(const struct raft_peer *peer);

/* Starts a transfer. to 0 chooses the target. */
void raft_transfer_start(struct raft *r, raft_id to)
{
    raft_id target = to == 0 && r->role == RAFT_ROLE_LEADER ? choose_target(r) : to;
    enum raft_refusal refusal = check_transfer(r, target);

    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_TRANSFER);
    effect->transfer.refusal = refusal;
    effect->transfer.to = target;

    if (refusal == RAFT_REFUSAL_NONE) {
        begin(r, target);
    }
}

/* A leader that cannot write hands over if a majority of the others can. Otherwise it keeps serving
 * reads and checks again with each heartbeat. */
void raft_transfer_for_disk(struct raft *r)
{
    if (!raft_is_disk_blocking(r) || r->as_leader.transferee != 0) {
        return;
    }

    raft_id target = choose_target(r);
    if (target == 0) {
        return;
    }

    if (r->space == RAFT_SPACE_ENOUGH) {
        raft_effect_trace(r, RAFT_TRACE_DISK_HANGS, 0, (r->now - r->persists.moved) / 1000, 0);
    }

    r->as_leader.for_disk = true;
    begin(r, target);
}

/* A leader whose state machine differs from the majority's accepts no proposals. It hands over when
 * it hears a voter that may lead. Until then it stays, so that the members can be changed. */
void raft_transfer_for_state(struct raft *r)
{
    if (r->role != RAFT_ROLE_LEADER || !r->differs || r->as_leader.transferee != 0) {
        return;
    }

    const struct raft_peer *peer = raft_peer_find(r, choose_target(r));
    if (peer != nullptr && r->now - peer->heard < r->options.election_timeout) {
        begin(r, peer->id);
    }
}

/* Notes which nodes have another state machine than the majority. If this node is one of them and a
 * candidate, it goes on, and hands over if it wins. */
void raft_transfer_note_differs(struct raft *r, const struct raft_event *event)
{
    r->differs = event->differs.self;
    for (uint32_t i = 0; r->role == RAFT_ROLE_LEADER && i < r->as_leader.peers_count; i++) {
        r->peers[i].differs = (event->differs.peers >> i & 1) != 0;
        if (r->peers[i].differs && r->peers[i].id == r->as_leader.transferee) {
            raft_transfer_abort(r);
        }
    }

    raft_transfer_for_state(r);
}

/* A hanging disk blocks the cluster: commits stop when persists_max writes wait, and old entries
 * cannot be read for peers. If no peer has stored an entry that our disk lacks, all disks may be
 * slow, so we wait longer. */
bool raft_is_disk_blocking(const struct raft *r)
{
    if (r->role != RAFT_ROLE_LEADER) {
        return false;
    }

    bool other_disk_works = raft_quorum_acks(r, r->persists.durable + 1) > 0;
    bool hangs = raft_persist_hangs(r, other_disk_works ? RAFT_DISK_HANGS : ALL_DISKS_HANG);
    return (r->space != RAFT_SPACE_ENOUGH || hangs) && raft_quorum_has_room(r);
}

/* The target did not take over in time. If the disk hangs, the leader steps down all the same: the
 * others then elect one of themselves. */
void raft_transfer_expire(struct raft *r)
{
    /* A transfer for a disk that is not full was started because the disk hangs. */
    bool hangs = r->as_leader.for_disk && r->space == RAFT_SPACE_ENOUGH && raft_is_disk_blocking(r);
    raft_transfer_abort(r);
    if (hangs) {
        raft_role_step_down(r, r->term, RAFT_STEP_DOWN_DISK_HANGS);
    }
}

static void begin(struct raft *r, raft_id target)
{
    raft_effect_trace(r, RAFT_TRACE_TRANSFER_STARTED, target, 0, 0);

    r->as_leader.transferee = target;
    r->as_leader.transfer_at = r->now + find_takeover_time(r, r->options.election_timeout);
    r->as_leader.transfer_held_at = 0;
    r->as_leader.timeout_now_sent = false;

    raft_role_report_substate(r);
    raft_replicate_peer(r, raft_peer_find(r, target));
    raft_transfer_proceed(r);
}

/* Returns how long to wait for the target. It stores its vote before anybody learns of its
 * campaign, which takes about as long as storing entries. A leader that cannot write must not wait
 * longer, because it may have to step down. */
static raft_time find_takeover_time(struct raft *r, raft_time least)
{
    const struct raft_peer *target = raft_peer_find(r, r->as_leader.transferee);
    if (target == nullptr || r->as_leader.for_disk) {
        return least;
    }

    raft_time time = MIN(2 * target->ack_delay, TAKEOVER_US_MAX);
    return MAX(time, least);
}

/* The target has at least half an election timeout from when the host lets TimeoutNow go. */
void raft_transfer_hold(struct raft *r, raft_time until)
{
    if (r->role == RAFT_ROLE_LEADER && r->as_leader.transferee != 0) {
        r->as_leader.transfer_held_at =
            until + find_takeover_time(r, r->options.election_timeout / 2);
    }
}

/* Sends TimeoutNow once the target has all entries. Heartbeats repeat it, as it may be lost. */
void raft_transfer_proceed(struct raft *r)
{
    const struct raft_peer *peer = raft_peer_find(r, r->as_leader.transferee);
    if (peer == nullptr || peer->match < r->log_terms.last) {
        return;
    }

    /* TimeoutNow cannot be recalled. If we gave up while it is in flight, the target would depose
     * us just after we had accepted new proposals, and their outcome would be unknown. */
    if (!r->as_leader.timeout_now_sent) {
        r->as_leader.transfer_at = r->now + find_takeover_time(r, r->options.election_timeout);
    }

    r->as_leader.timeout_now_sent = true;
    send_timeout_now(r, peer->id);
}

/* A leader that is no longer a voter asks the best voter to campaign at once. */
void raft_transfer_resign(struct raft *r)
{
    raft_id target = choose_target(r);
    if (target != 0) {
        send_timeout_now(r, target);
    }
}

void raft_transfer_abort(struct raft *r)
{
    raft_effect_trace(r, RAFT_TRACE_TRANSFER_ABORTED, r->as_leader.transferee, 0, 0);
    r->as_leader.transferee = 0;
    r->as_leader.timeout_now_sent = false;
    r->as_leader.for_disk = false;
    raft_role_report_substate(r);
}

static enum raft_refusal check_transfer(struct raft *r, raft_id to)
{
    if (r->role != RAFT_ROLE_LEADER) {
        return r->leader != 0 ? RAFT_REFUSAL_NOT_LEADER : RAFT_REFUSAL_NO_LEADER;
    }

    if (to == r->options.id || (to != 0 && r->as_leader.transferee == to)) {
        return RAFT_REFUSAL_ALREADY;
    }

    if (!is_voter(raft_peer_find(r, to))) {
        return RAFT_REFUSAL_NO_SUCH_PEER;
    }

    if (raft_peer_find(r, to)->differs) {
        return RAFT_REFUSAL_DIFFERS;
    }

    if (r->as_leader.transferee != 0) {
        return RAFT_REFUSAL_TRANSFERRING;
    }

    return RAFT_REFUSAL_NONE;
}

static void send_timeout_now(struct raft *r, raft_id to)
{
    struct raft_message message = {.type = RAFT_MESSAGE_TIMEOUT_NOW, .term = r->term};

    /* The target may be elected before our lease ends, so this term has no more leases
     * (lease.c). */
    r->as_leader.timeout_now_ever = true;
    message.id = r->next_id++;
    raft_send(r, to, &message);
}

/* Whether a peer will be a voter after the change that may be open. */
static bool is_voter(const struct raft_peer *peer)
{
    return peer != nullptr && (peer->flags & RAFT_MEMBER_VOTER) != 0;
}

static raft_id choose_target(const struct raft *r)
{
    struct raft_peer_status peers[RAFT_NODES_MAX];
    uint32_t count = raft_status_peers(r, peers);
    return raft_choose_successor(peers, count, r->now, r->options.election_timeout);
}

/* A peer that was heard recently comes first, then one with space, then the newer log. */
static bool is_better(const struct raft_peer_status *one, const struct raft_peer_status *other,
                      raft_time now, raft_time silence)
{
    bool is_one_alive = one->heard + silence > now;
    bool is_other_alive = other->heard + silence > now;

    if (is_one_alive != is_other_alive) {
        return is_one_alive;
    }

    if (one->full != other->full) {
        return other->full;
    }

    return one->match > other->match;
}

raft_id raft_choose_successor(const struct raft_peer_status *peers, uint32_t count, raft_time now,
                              raft_time silence)
{
    const struct raft_peer_status *best = nullptr;
    for (uint32_t i = 0; i < count; i++) {
        bool may_lead = (peers[i].flags & RAFT_MEMBER_VOTER) != 0 && !peers[i].differs;
        if (may_lead && (best == nullptr || is_better(&peers[i], best, now, silence))) {
            best = &peers[i];
        }
    }

    return best == nullptr ? 0 : best->id;
}
