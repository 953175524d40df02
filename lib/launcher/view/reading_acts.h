/* SPDX-License-Identifier: MIT
 *
 * The part of the reading that says which role, term and vote follow from one act of a node, and
 * what a voter has answered.
 *
 * A node reports an act in a trace, and its new role in another event. The reading mostly waits for
 * that event, which dates the change. A report shows the role beside the act, so it applies these
 * rules to the state that it shows.
 */
#ifndef RAFT_VIEW_READING_ACTS_H
#define RAFT_VIEW_READING_ACTS_H

#include "shm/refusals.h"
#include "view/reading.h"

/* An answer to a request for votes or pre-votes. The voter reports it, and then the candidate. */
struct raft_reading_answer {
    raft_id voter;
    raft_id candidate;
    raft_term term; /* of the request; 0 = not known. A user's program gives its lower 32 bits */
    bool is_pre;
    bool is_granted;
    bool has_arrived; /* this is the candidate's report */
    bool has_reason;  /* the voter has said why it refuses, which fills the fields below */
    enum raft_vote_reason reason;
    bool leads;                 /* the voter is a leader itself */
    uint32_t heard;             /* 1 + the ms since it has heard its leader; 0 = not known */
    struct raft_last voter_log; /* the ends of the logs; index 0 = not known */
    struct raft_last candidate_log;
};

/* Decodes a trace VOTE_GRANTED, VOTE_REFUSED, VOTE_RECEIVED or VOTE_DENIED that the reading has
 * just taken. */
struct raft_reading_answer raft_reading_answer_of(const struct raft_reading *reading,
                                                  const struct raft_shm_event *event);

/* Applies a trace of a request for votes or pre-votes, a vote, or a win. Returns false, and changes
 * nothing, for any other trace and for a vote of an earlier term. */
bool raft_reading_apply_act(struct raft_reading_state *state, const struct raft_shm_event *event);

/* Notes why the node will ask for votes next, or forgets that when it has asked. */
void raft_reading_apply_trigger(struct raft_reading_state *state,
                                const struct raft_shm_event *event);

/* The node has seen this term. Returns false, and changes nothing, unless it is a higher one. */
bool raft_reading_apply_term(struct raft_reading_state *state, raft_term term);

/* A user's program names a leader of this term, and may go back to a lower term for it
 * (rules/rules.h). Returns false, and changes nothing, unless it does. */
bool raft_reading_apply_lower_term(struct raft_reading_state *state, raft_term term);

/* A server in this state shows itself as a candidate of `term`, and no timeout was seen. Has it
 * begun to ask for pre-votes? */
bool raft_reading_begins_pre_vote(const struct raft_reading_state *state, raft_term term);

#endif
