/* SPDX-License-Identifier: MIT
 *
 * Why a node has refused a vote: the facts that its event carries, and the words for them. Steps,
 * events, the dashboard and the report all take the reason from here.
 */
#ifndef RAFT_SHM_REFUSALS_H
#define RAFT_SHM_REFUSALS_H

#include "raft/effect.h"
#include "shm/event.h"

enum { RAFT_REFUSED_VOTE_TEXT = 200 };

/* What the voter has compared. It is all 0 in runs that were recorded before version 0.10. */
struct raft_vote_facts {
    raft_term term; /* of the request */
    struct raft_last candidate_log;
    struct raft_last voter_log;
    raft_id voted_for; /* 0 = none */
    uint32_t leads;    /* 1 = the voter is a leader */
};

struct raft_refused_vote {
    raft_id candidate;
    raft_id voter;
    bool is_pre;
    enum raft_vote_reason reason;
    uint32_t heard; /* 1 + the ms since the voter has heard its leader; 0 = unknown */
    struct raft_vote_facts facts;
};

/* Adds the facts to a VOTE_REFUSED event that names its node, and writes the event's text. */
void raft_shm_set_vote_facts(struct raft_shm_event *event, const struct raft_vote_facts *facts);

/* Returns false unless the event is a refused vote whose reason is known. */
[[nodiscard]] bool raft_shm_read_refusal(const struct raft_shm_event *event,
                                         struct raft_refused_vote *refusal);

/* Is the candidate's log less up-to-date than the voter's, whatever the voter has refused it for?
 */
bool raft_refusals_is_log_behind(const struct raft_refused_vote *refusal);

/* Writes the reason, in which "it" is the voter: "it heard from its leader 29 ms ago". */
void raft_refusals_reason(const struct raft_refused_vote *refusal, char *text, size_t bytes);

/* Writes what follows the voter's name: "refuses to vote for n1: " and the reason. */
void raft_refusals_sentence(const struct raft_refused_vote *refusal, char *text, size_t bytes);

#endif
