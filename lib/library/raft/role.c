/* SPDX-License-Identifier: MIT
 *
 * Changes role, term, vote, leader and substate (Raft paper figure 4). No other file writes them.
 *
 *     follower --timeout--> candidate --majority--> leader
 *        ^                   |  ^  |                  |
 *        |                   |  +--+ timeout          |
 *        +-- leader or higher term, no quorum --------+
 *
 * Only a start state makes a follower a leader without an election, and only in the first step.
 */
#include <string.h>

#include "raft/backoff.h"
#include "raft/state.h"

enum edge { NEVER, ALWAYS, AT_START };

/* Follower to follower is a new term, candidate to candidate a new election. */
static const enum edge edges[3][3] = {
    [RAFT_ROLE_FOLLOWER] = {[RAFT_ROLE_FOLLOWER] = ALWAYS,
                            [RAFT_ROLE_CANDIDATE] = ALWAYS,
                            [RAFT_ROLE_LEADER] = AT_START},
    [RAFT_ROLE_CANDIDATE] = {[RAFT_ROLE_FOLLOWER] = ALWAYS,
                             [RAFT_ROLE_CANDIDATE] = ALWAYS,
                             [RAFT_ROLE_LEADER] = ALWAYS},
    [RAFT_ROLE_LEADER] = {[RAFT_ROLE_FOLLOWER] = ALWAYS},
};

static void change_role(struct raft *r, enum raft_role to);
static void raise_term(struct raft *r, raft_term term);

/* Raft paper 5.1: a node that sees a higher term adopts it and becomes a follower. Its vote is
 * cleared only with the term. */
void raft_role_follower(struct raft *r, raft_term term)
{
    ASSERT(term >= r->term);
    if (term > r->term) {
        raise_term(r, term);
    }

    r->leader = 0;
    change_role(r, RAFT_ROLE_FOLLOWER);
    raft_role_set_substate(r, r->had_leader ? RAFT_SUBSTATE_LEADER_LOST : RAFT_SUBSTATE_STARTING);
}

void raft_role_candidate(struct raft *r)
{
    r->leader = 0;
    raft_backoff_note_election(r);
    change_role(r, RAFT_ROLE_CANDIDATE);
    raft_role_set_substate(r, RAFT_SUBSTATE_STARTING_ELECTION);
}

void raft_role_leader(struct raft *r)
{
    ASSERT(r->vote == r->options.id);
    r->leader = r->options.id;
    r->had_leader = true;
    r->late_count = 0;
    raft_backoff_note_leader(r);

    change_role(r, RAFT_ROLE_LEADER);
    raft_role_set_substate(r, RAFT_SUBSTATE_BECAME_LEADER);
}

void raft_role_step_down(struct raft *r, raft_term term, enum raft_step_down_reason reason)
{
    bool led = r->role == RAFT_ROLE_LEADER;
    raft_effect_trace(r, RAFT_TRACE_STEPPED_DOWN, 0, (uint64_t)reason, 0);
    raft_role_follower(r, term);

    /* A leader has no election timer. That of a candidate goes on. */
    if (led) {
        raft_members_reset_timer(r);
    }
}

void raft_role_claim_term(struct raft *r)
{
    ASSERT(r->role == RAFT_ROLE_CANDIDATE);
    raise_term(r, r->term + 1);
    r->vote = r->options.id;
}

/* Raft paper 5.2: a node votes for at most one candidate in a term. */
void raft_role_vote(struct raft *r, raft_id id)
{
    ASSERT(r->vote == 0 || r->vote == id);
    if (r->vote == id) {
        return;
    }

    r->vote = id;
    r->persists.hard_dirty = true;

    /* A late request may arrive after the winner's first message. */
    if (r->leader == 0) {
        raft_backoff_note_election(r);
    }
}

/* Sets term and vote by hand. The term may be lower than before. */
void raft_role_edit(struct raft *r, raft_term term, raft_id vote)
{
    r->term = term;
    r->vote = vote;
    r->persists.hard_dirty = true;
    r->persists.edited = true;
    r->hints.usual_deadline = 0;
}

void raft_role_set_leader(struct raft *r, raft_id leader)
{
    ASSERT(r->role == RAFT_ROLE_FOLLOWER && r->leader == 0);
    r->leader = leader;
    r->had_leader = true;
    r->late_count = 0;
    raft_backoff_note_leader(r);
    raft_role_set_substate(r, RAFT_SUBSTATE_JOINED);
}

void raft_role_set_substate(struct raft *r, enum raft_substate substate)
{
    r->substate = substate;
    raft_role_report_substate(r);
}

/* Reports the substate that people see. disk_full, repairing and transferring replace that of the
 * role. */
void raft_role_report_substate(struct raft *r)
{
    enum raft_substate shown = r->substate;
    if (r->space != RAFT_SPACE_ENOUGH) {
        shown = RAFT_SUBSTATE_DISK_FULL;
    } else if (raft_repair_is_needed(r)) {
        shown = RAFT_SUBSTATE_REPAIRING;
    } else if (r->role == RAFT_ROLE_LEADER && r->as_leader.transferee != 0) {
        shown = RAFT_SUBSTATE_TRANSFERRING;
    }

    if (shown != r->reported_substate) {
        r->reported_substate = shown;
        raft_effect_add(r, RAFT_EFFECT_SUBSTATE)->substate.substate = shown;
    }
}

void raft_role_report_leader(struct raft *r)
{
    if (r->leader == r->reported_leader && r->term == r->reported_term) {
        return;
    }

    r->reported_leader = r->leader;
    r->reported_term = r->term;

    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_LEADER);
    effect->leader.leader = r->leader;
    effect->leader.term = r->term;
}

static void change_role(struct raft *r, enum raft_role to)
{
    enum raft_role from = r->role;
    ASSERT(edges[from][to] == ALWAYS || (edges[from][to] == AT_START && !r->started));

    /* Reads, votes and progress belong to one role in one term. */
    raft_read_drop(r);
    memset(&r->candidate, 0, sizeof r->candidate);
    memset(&r->as_leader, 0, sizeof r->as_leader);
    r->role = to;

    if (from == to) {
        return;
    }

    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_ROLE);
    effect->role.from = from;
    effect->role.to = to;
    effect->role.term = r->term;
}

static void raise_term(struct raft *r, raft_term term)
{
    ASSERT(term > r->term && term <= RAFT_TERM_MAX);
    r->term = term;
    r->vote = 0;
    r->persists.hard_dirty = true;
}
