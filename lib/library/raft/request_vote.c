/* SPDX-License-Identifier: MIT
 *
 * Handles RequestVote and pre-vote on a voter.
 */
#include "raft/state.h"

static bool is_refused(const struct raft *r, const struct raft_message *message,
                       enum raft_vote_reason *reason);
static void note_vote_request(struct raft *r);
static bool is_log_behind(const struct raft *r, const struct raft_vote *vote);
static void reply_vote(struct raft *r, const struct raft_message *message, bool granted);

void raft_receive_vote(struct raft *r, const struct raft_message *message)
{
    bool pre = message->vote.pre;
    enum raft_vote_reason reason;
    if (is_refused(r, message, &reason)) {
        raft_effect_trace(r, RAFT_TRACE_VOTE_REFUSED, message->from, (uint64_t)reason, pre);
        reply_vote(r, message, false);

        /* Only this reason says that our log is newer, so that the cluster may need this node as
         * its leader. */
        if (reason == RAFT_VOTE_REASON_LOG) {
            note_vote_request(r);
        }
        return;
    }

    /* A first vote in this term must be written. It needs a free slot, unless this step writes the
     * term anyway. */
    if (!pre && r->vote == 0 && !r->persists.hard_dirty && !raft_persist_has_slot(r)) {
        return; /* Treated as lost: there is no room to write the vote. */
    }

    raft_effect_trace(r, RAFT_TRACE_VOTE_GRANTED, message->from, message->term, pre);

    /* Raft paper figure 2: granting a vote resets the timer. A pre-vote does not. Nor does a
     * request that is repeated after our reply has left: a candidate that receives nothing asks
     * again with each heartbeat, and would keep the others from starting an election. While a slow
     * disk holds the reply back, a repeated request still resets the timer. */
    bool has_replied = r->vote != 0 && r->persists.hard <= r->persists.completed;
    if (!pre && !has_replied) {
        raft_role_vote(r, message->from);
        raft_members_reset_timer(r);
    }

    reply_vote(r, message, true);
    if (pre) {
        raft_hint_yield(r, message);
    }
}

/* The candidate counts this node as a voter, and its log is older than ours. If no leader appears,
 * this node must campaign, even if its own log does not yet list it as a voter. */
static void note_vote_request(struct raft *r)
{
    if (r->role == RAFT_ROLE_FOLLOWER && !raft_members_may_campaign(r)) {
        r->vote_requested = true;
        raft_members_reset_timer(r);
    }
}

static bool is_refused(const struct raft *r, const struct raft_message *message,
                       enum raft_vote_reason *reason)
{
    const struct raft_vote *vote = &message->vote;

    /* Raft paper figure 2, RequestVote 1. */
    if (message->term < r->term) {
        *reason = RAFT_VOTE_REASON_TERM;
        return true;
    }

    /* Raft thesis 4.2.3: no vote while a leader is alive. This holds for pre-votes always (9.6) and
     * for votes with check_quorum. After a transfer (3.10) the terms are already equal. */
    if ((vote->pre || r->options.check_quorum) && message->term > r->term &&
        raft_quorum_leader_alive(r)) {
        *reason = RAFT_VOTE_REASON_LEADER;
        return true;
    }

    /* Raft thesis 6.4.1: no vote while another leader may hold a lease, in any term. */
    if (!vote->transfer && raft_lease_is_granted(r)) {
        *reason = RAFT_VOTE_REASON_LEADER;
        return true;
    }

    /* RequestVote 2. The same candidate gets its vote again: the first reply may be lost. */
    if (message->term == r->term && r->vote != message->from && r->vote != 0) {
        *reason = RAFT_VOTE_REASON_VOTED;
        return true;
    }

    /* This term has its leader, so no other candidate can win it. */
    if (message->term == r->term && r->vote != message->from && r->leader != 0) {
        *reason = RAFT_VOTE_REASON_LEADER;
        return true;
    }

    if (is_log_behind(r, vote)) {
        *reason = raft_repair_is_needed(r) ? RAFT_VOTE_REASON_REPAIRING : RAFT_VOTE_REASON_LOG;
        return true;
    }

    return false;
}

/* Whether the candidate's log is older than ours. Raft paper 5.4.1: the log with the later last
 * term is newer; with equal last terms, the longer one. Entries that our disk has lost count as if
 * they were there (repair.c). */
static bool is_log_behind(const struct raft *r, const struct raft_vote *vote)
{
    const struct raft_last last = {vote->last_index, vote->last_term};
    const struct raft_last own = {r->log_terms.last, raft_terms_last(&r->log_terms)};
    return raft_last_is_older(last, raft_repair_is_needed(r) ? r->lost : own);
}

/* A granted pre-vote carries the requested term, any other reply our own. */
static void reply_vote(struct raft *r, const struct raft_message *message, bool granted)
{
    bool grants_pre_vote = message->vote.pre && granted;
    struct raft_message reply = {
        .type = RAFT_MESSAGE_VOTE_REPLY,
        .term = grants_pre_vote ? message->term : r->term,
        .id = message->id,
        .vote_reply = {.pre = message->vote.pre, .granted = granted},
    };

    /* Raft paper figure 2: the term and the vote are on disk before the reply leaves. A granted
     * pre-vote promises nothing, so it does not wait. */
    raft_persist_flush(r);
    raft_send_after(r, message->from, &reply, grants_pre_vote ? 0 : raft_persist_hard(r));
}
