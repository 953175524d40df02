/* SPDX-License-Identifier: MIT
 *
 * Handles the replies to RequestVote on a candidate.
 */
#include "raft/state.h"

static bool is_of_this_campaign(const struct raft *r, const struct raft_message *message);

/* Counts a reply only if it belongs to this campaign and its present phase. */
void raft_receive_vote_reply(struct raft *r, const struct raft_message *message)
{
    bool pre = message->vote_reply.pre;
    struct raft_ids granted;

    if (!is_of_this_campaign(r, message)) {
        raft_receive_late_vote(r, message);
        raft_effect_stale(r, message);
        return;
    }

    if (!message->vote_reply.granted) {
        if (!raft_hint_is_early(r)) { /* Else it is asked again: it may get its own hint soon. */
            raft_ids_add(&r->candidate.answered, message->from);
        }
        raft_effect_trace(r, RAFT_TRACE_VOTE_DENIED, message->from, message->term, pre);
        return;
    }

    granted = r->candidate.granted;
    raft_ids_add(&granted, message->from);
    raft_effect_trace(r, RAFT_TRACE_VOTE_RECEIVED, message->from,
                      raft_quorum_count(raft_members(r), &granted), pre);

    raft_election_count(r, message->from);
}

/* Late votes make the next elections longer; see raft_members_reset_timer(). */
void raft_receive_late_vote(struct raft *r, const struct raft_message *message)
{
    /* Only a real vote waits for the voter's disk. Each election counts once, however many of its
     * votes are late. */
    if (r->role == RAFT_ROLE_CANDIDATE && message->vote_reply.granted && !message->vote_reply.pre &&
        message->term != r->late_term) {
        r->late_term = message->term;
        r->late_count++;
    }
}

static bool is_of_this_campaign(const struct raft *r, const struct raft_message *message)
{
    const struct raft_vote_reply *reply = &message->vote_reply;

    /* A granted pre-vote carries the term that was asked for. */
    raft_term term = reply->pre && reply->granted ? r->term + 1 : r->term;

    /* The id must be in [first_id, next_id), also if the ids have wrapped around: repeated
     * pre-votes have the same term. */
    return r->role == RAFT_ROLE_CANDIDATE && r->candidate.pre == reply->pre &&
           message->term == term &&
           message->id - r->candidate.first_id < r->next_id - r->candidate.first_id;
}
