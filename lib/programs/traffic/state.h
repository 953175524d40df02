/* SPDX-License-Identifier: MIT
 *
 * The state of one process of a server, as its messages show it. rules/facts.h derives role, term,
 * vote and leader, as for a program on stdin. But it gets no log. This file pairs replies with
 * requests, and adds pre-votes and the commit index. It tells the rules which votes may have been
 * missed or paired wrongly, so that their verdicts on votes and terms are certain (examiner.h).
 *
 * The facts assume that a node takes the term of a request that it accepts, and never goes back. If
 * the node itself says otherwise, and no late message explains it, its own word is shown.
 *
 * If the messages alternate between two leaders or terms, several Raft groups may share the
 * traffic. The state is unknown as long as this goes on.
 */
#ifndef RAFT_TRAFFIC_STATE_H
#define RAFT_TRAFFIC_STATE_H

#include "rules/facts.h"
#include "traffic/meaning.h"

/* How a value has travelled. */
struct raft_traffic_route {
    raft_id from;
    raft_id to;
    uint64_t connection; /* the same id at both ends; each datagram has its own */
};

struct raft_traffic_state;

/* The observers get role, leader, term, commit, trace and message. options->broken is not used. */
struct raft_traffic_state *raft_traffic_state_create(const struct raft_facts_options *options);
void raft_traffic_state_destroy(struct raft_traffic_state **state); /* nullptr is fine */

/* Takes a value that the node has sent or received. Returns its meaning; the type is 0 if it has
 * none, or does not count. */
struct raft_traffic_message raft_traffic_state_take(struct raft_traffic_state *state,
                                                    const struct raft_traffic_reading *reading,
                                                    struct raft_traffic_route route, raft_time now);

/* Sets the nodes whose messages count, after one has joined or left. */
void raft_traffic_set_nodes(struct raft_traffic_state *state, const struct raft_config *nodes);

/* Gives a new state what the former processes of the node have promised. */
void raft_traffic_recall(struct raft_traffic_state *state,
                         const struct raft_program_promise *promise);
struct raft_program_promise raft_traffic_promise(const struct raft_traffic_state *state);

/* Returns whether the last message has broken a rule on votes or terms, and sets the verdict. */
bool raft_traffic_take_verdict(struct raft_traffic_state *state,
                               struct raft_program_verdict *verdict);

/* Notes that some traffic of this process is not read. Its votes are not counted from now on. */
void raft_traffic_miss(struct raft_traffic_state *state);
bool raft_traffic_has_missed(const struct raft_traffic_state *state);

/* Returns the votes that the node has got in its term, with its own. */
uint32_t raft_traffic_count_votes(const struct raft_traffic_state *state);
/* Returns the highest commit index that the log of this process is seen to reach. */
raft_index raft_traffic_commit(const struct raft_traffic_state *state);
/* Whether it leads this term, and has received no append of a later one. */
bool raft_traffic_leads(const struct raft_traffic_state *state, raft_term term);

/* Whether the newest request for votes of this process had this term. */
bool raft_traffic_has_campaigned(const struct raft_traffic_state *state, raft_term term);
/* Whether the messages alternate as those of several groups would. */
bool raft_traffic_is_mixed(const struct raft_traffic_state *state);
/* For a server that is proved to have two leaders in a term: that explains such messages. */
void raft_traffic_assume_one_group(struct raft_traffic_state *state);

/* The role may change unseen, for example while the node waits for a greeting across a cut. If it
 * sends nothing for an election timeout, it is "overdue" and its state unknown, unless it leads. */
void raft_traffic_expect_message(struct raft_traffic_state *state, raft_time now);
bool raft_traffic_is_overdue(const struct raft_traffic_state *state, raft_time now);

/* Counts the changes of role, term and leader. */
uint64_t raft_traffic_count_changes(const struct raft_traffic_state *state);

void raft_traffic_status(const struct raft_traffic_state *state, raft_time now,
                         struct raft_node_status *status);
/* As raft_facts_timeout(). */
raft_time raft_traffic_timeout(const struct raft_traffic_state *state);

#endif
