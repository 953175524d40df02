/* SPDX-License-Identifier: MIT
 *
 * Runs an election: pre-vote, vote, and the first entry of a new leader.
 *
 * A candidate writes its own vote to disk before it counts. r->candidate.vote_seq is the number of
 * this write while it is under way, and else 0. A "slot" is here room for one more write.
 *
 * r->standing is what the host allows in this step (event.h). ABSTAINS forbids a campaign.
 * UNANIMOUS requires the votes of all members, also of learners (candidate.needs_all). With that
 * one and with FOUNDS, the new leader's first entry repeats the configuration.
 */
#include "raft/state.h"

static void start_pre_vote(struct raft *r);
static void start_vote(struct raft *r, bool transfer);
static void count_votes(struct raft *r);
static void win_election(struct raft *r);

/* Whether a campaign could succeed: the disk works and has room for the vote and the first entry,
 * no former vote or snapshot is still being written, and the disk has lost nothing. A node whose
 * state machine differs from the majority's must not lead. */
bool raft_election_can_start(const struct raft *r)
{
    if (!raft_members_may_campaign(r) || r->space == RAFT_SPACE_GONE || !raft_persist_has_slot(r) ||
        raft_persist_hangs(r, RAFT_DISK_HANGS) || raft_repair_is_needed(r)) {
        return false;
    }

    /* With UNANIMOUS the first entry is a configuration, which needs room in the list. */
    if (r->role == RAFT_ROLE_LEADER || r->standing == RAFT_STANDING_ABSTAINS ||
        (r->standing == RAFT_STANDING_UNANIMOUS && !raft_members_has_room(r)) ||
        raft_persist_is_installing(r) ||
        (r->role == RAFT_ROLE_CANDIDATE && r->candidate.vote_seq != 0)) {
        return false;
    }

    /* The campaign takes one more term, and a winner's first entry takes one more index and one
     * more run of the term table. */
    return !r->differs && r->term < RAFT_TERM_MAX && r->log_terms.last < RAFT_INDEX_MAX &&
           raft_terms_has_room(&r->log_terms, r->commit);
}

/* Whether this node's own vote is a majority. */
bool raft_election_is_alone(const struct raft *r)
{
    struct raft_ids self = {1, {r->options.id}};
    return raft_quorum_has(raft_members(r), &self);
}

/* Whether the candidate has enough votes: a majority, or those of all members if it needs them. */
bool raft_election_has_votes(const struct raft *r)
{
    const struct raft_config *config = raft_members(r);
    for (uint32_t i = 0; r->candidate.needs_all && i < config->count; i++) {
        if (!raft_ids_has(&r->candidate.granted, config->members[i].id)) {
            return false;
        }
    }

    return raft_quorum_has(config, &r->candidate.granted);
}

/* Raft paper 5.2: a follower that hears no leader for an election timeout starts an election; a
 * candidate whose election failed starts another one. */
void raft_election_timeout(struct raft *r)
{
    bool has_no_vote = r->standing == RAFT_STANDING_ABSTAINS || !raft_members_may_campaign(r);
    if (has_no_vote && r->leader != 0 && !raft_quorum_leader_alive(r)) {
        raft_role_follower(r, r->term); /* It cannot campaign, but it forgets a silent leader. */
    }

    /* A node that has granted a lease must not campaign before the lease ends (lease.c). */
    if (!raft_election_can_start(r) || raft_lease_is_granted(r)) {
        raft_members_reset_timer(r);
        return;
    }

    if (raft_hint_is_early(r) && r->now >= r->election_deadline) {
        raft_effect_trace(r, RAFT_TRACE_EARLY_ELECTION, r->hints.leader, 0, 0);
    } else {
        raft_time silence = r->had_leader ? r->now - r->heard : 0;
        raft_effect_trace(r, RAFT_TRACE_TIMEOUT, 0, silence / 1000, 0);
    }

    if (r->role == RAFT_ROLE_FOLLOWER) {
        raft_role_set_substate(r, RAFT_SUBSTATE_LEADER_LOST);
    }

    raft_election_campaign(r, false);
}

/* Starts a campaign. transfer: the leader has asked for it, so there is no pre-vote. */
void raft_election_campaign(struct raft *r, bool transfer)
{
    raft_role_candidate(r);

    /* A node whose own vote is a majority needs no pre-vote. */
    if (r->options.pre_vote && !transfer && !raft_election_is_alone(r)) {
        start_pre_vote(r);
    } else {
        start_vote(r, transfer);
    }
}

/* Counts a granted vote; the same voter counts once. */
void raft_election_count(struct raft *r, raft_id voter)
{
    raft_ids_add(&r->candidate.granted, voter);
    raft_ids_add(&r->candidate.answered, voter);
    count_votes(r);
}

/* Continues after a completed write: our own vote counts once it is durable, and a won pre-vote may
 * have waited for room to write the vote. */
void raft_election_persisted(struct raft *r)
{
    if (r->role != RAFT_ROLE_CANDIDATE) {
        return;
    }

    if (r->candidate.pre) {
        count_votes(r);
        return;
    }

    if (r->candidate.vote_seq == 0 || r->candidate.vote_seq > r->persists.completed) {
        return;
    }

    r->candidate.vote_seq = 0;
    if (raft_persist_is_slow(r)) {
        raft_members_reset_timer(r); /* The others need as long for their votes. */
    }

    raft_election_count(r, r->options.id);
}

/* Requests the missing votes again, at heartbeat pace: a datagram may be lost. */
void raft_election_resend(struct raft *r)
{
    r->candidate.resend_at = r->now + r->options.heartbeat_interval;
    if (r->candidate.vote_seq == 0) {
        raft_election_request_votes(r);
    }
}

/* Appends an entry without content in the present term. The host makes its bytes. */
void raft_election_append_noop(struct raft *r)
{
    bool appended = raft_terms_append(&r->log_terms, r->term, r->commit);
    ASSERT(appended);
    r->sizes[r->log_terms.last % r->limits.proposals_max] = 0;

    raft_persist_append(r, r->log_terms.last, r->log_terms.last);
    r->persists.noop = true;
    raft_persist_flush(r);

    raft_replicate_all(r);
}

/* Raft thesis 9.6: a candidate first asks whether a majority would vote for it. The term stays as
 * it is. */
static void start_pre_vote(struct raft *r)
{
    r->candidate.pre = true;
    r->candidate.needs_all = r->standing == RAFT_STANDING_UNANIMOUS;
    r->candidate.first_id = r->next_id;

    raft_effect_trace(r, RAFT_TRACE_PRE_VOTE_STARTED, 0, r->term + 1, 0);
    raft_role_set_substate(r, RAFT_SUBSTATE_PRE_VOTE);
    raft_members_reset_timer(r);

    raft_election_request_votes(r);
    raft_election_count(r, r->options.id);
}

/* Raft paper figure 2: increments the term, votes for itself, resets the timer and requests votes.
 * Term and vote are durable before the first request leaves. */
static void start_vote(struct raft *r, bool transfer)
{
    raft_role_claim_term(r);
    raft_effect_trace(r, RAFT_TRACE_ELECTION_STARTED, 0, r->term, 0);
    r->candidate = (struct raft_candidate){.transfer = transfer,
                                           .needs_all = r->standing == RAFT_STANDING_UNANIMOUS,
                                           .first_id = r->next_id};

    raft_role_set_substate(r, RAFT_SUBSTATE_VOTING);
    raft_members_reset_timer(r);

    raft_persist_flush(r);
    r->candidate.vote_seq = r->persists.issued;

    /* The requests wait for this write, and so does the count of our own vote. */
    raft_election_request_votes(r);
}

/* Requests the votes that are missing. */
void raft_election_request_votes(struct raft *r)
{
    const struct raft_config *config = raft_members(r);
    struct raft_message request = {
        .type = RAFT_MESSAGE_VOTE,
        .term = r->candidate.pre ? r->term + 1 : r->term,
        .vote = {.pre = r->candidate.pre,
                 .transfer = r->candidate.transfer,
                 .last_index = r->log_terms.last,
                 .last_term = raft_terms_last(&r->log_terms)},
    };

    r->candidate.resend_at = r->now + raft_hint_resend_time(r);
    for (uint32_t i = 0; i < config->count; i++) {
        const struct raft_member *member = &config->members[i];
        bool is_asked = (member->flags & ANY_VOTER) != 0 || r->candidate.needs_all;
        if (member->id == r->options.id || !is_asked ||
            raft_ids_has(&r->candidate.answered, member->id)) {
            continue;
        }

        request.id = r->next_id++;

        /* A pre-vote promises nothing, so it need not wait for the disk. */
        raft_send_after(r, member->id, &request, r->candidate.pre ? 0 : raft_persist_hard(r));
    }
}

/* Raft paper 5.2: a majority of the votes of one term wins the election. */
static void count_votes(struct raft *r)
{
    if (r->candidate.vote_seq != 0 || !raft_election_has_votes(r)) {
        return;
    }

    /* The vote must be written. Without a slot for that, raft_election_persisted() tries again. */
    if (!r->candidate.pre) {
        win_election(r);
    } else if (raft_persist_has_slot(r)) {
        start_vote(r, false);
    }
}

/* Raft thesis 6.4: a new leader appends an empty entry at once, because it cannot commit entries of
 * older terms by counting. All writes are complete here: its own vote was the last one. */
static void win_election(struct raft *r)
{
    const struct raft_config *config = raft_members(r);
    struct raft_ids granted = r->candidate.granted;
    raft_effect_trace(r, RAFT_TRACE_WON, 0, raft_quorum_count(config, &granted),
                      raft_config_count(config, ANY_VOTER));

    raft_role_leader(r);
    raft_election_init_leader(r, &granted);

    r->as_leader.term_start = r->log_terms.last + 1;
    r->as_leader.own_first = r->log_terms.last + 2; /* Proposals follow the term's first entry. */

    /* With these standings the first entry is a configuration, in which the host writes its ids. */
    bool needs_config =
        r->standing == RAFT_STANDING_FOUNDS || r->standing == RAFT_STANDING_UNANIMOUS;
    if (needs_config && raft_members_has_room(r)) {
        raft_change_append_same(r);
    } else {
        raft_election_append_noop(r);
    }
}

/* Sets up the state of a new leader, which these votes have elected. */
void raft_election_init_leader(struct raft *r, const struct raft_ids *granted)
{
    r->heard = r->now;
    r->election_deadline = RAFT_NEVER;
    r->vote_requested = false;
    r->as_leader.granted = *granted;
    r->as_leader.first_id = r->next_id;
    r->as_leader.heartbeat_at = r->now + r->options.heartbeat_interval;

    raft_peer_update_all(r);
    raft_lease_mark(r);
}
