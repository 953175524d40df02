/* SPDX-License-Identifier: MIT
 *
 * The part of the reading that says which role, term and vote follow from one act of a node.
 *
 * A node reports an act in a trace, and its new role in another event. The reading mostly waits for
 * that event, which dates the change. A report shows the role beside the act, so it applies these
 * rules to the state that it shows.
 */
#ifndef RAFT_VIEW_READING_ACTS_H
#define RAFT_VIEW_READING_ACTS_H

#include "view/reading.h"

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
