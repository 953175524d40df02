/* SPDX-License-Identifier: MIT
 *
 * The plan of an election's script: its campaigns, and the steps of its messages. election.c
 * selects and orders the messages, and election_steps.c describes each step.
 *
 * A message takes at least one step, and each node sends and receives in its own order (Lamport's
 * logical clock). A timer that expires gets a step of its own. A step in which several candidates
 * act is then divided among them.
 */
#ifndef RAFT_NARRATOR_ELECTION_PLAN_H
#define RAFT_NARRATOR_ELECTION_PLAN_H

#include "narrator/election.h"

enum { RAFT_PLAN_NODES_MAX = 32 }; /* the bits of a mask */

enum raft_plan_kind { RAFT_PLAN_REQUEST, RAFT_PLAN_YES, RAFT_PLAN_NO, RAFT_PLAN_APPEND };

struct raft_plan_message {
    enum raft_plan_kind kind;
    enum raft_script_fate fate;
    bool is_pre;
    bool is_late;      /* an answer that arrived after its round was decided */
    uint32_t campaign; /* to which it belongs */
    uint32_t from;     /* places */
    uint32_t to;
    raft_term term;  /* in the message */
    uint32_t leaves; /* the step at whose beginning it leaves */
    uint32_t ends;   /* the step at whose end it arrives, or is last drawn */
    uint64_t sent_order;
    uint64_t received_order;
};

struct raft_plan_campaign {
    struct raft_candidacy candidacy;
    uint32_t place;
    uint32_t voters;     /* 0 = unknown */
    uint32_t timer_step; /* in which it begins */
    bool hides_pre_vote; /* it has passed, and its messages are left out */
    uint8_t tone;        /* tells it from its rivals */
};

/* The lists are owned. */
struct raft_plan {
    raft_term term;  /* that was won; 0 = the election goes on */
    uint32_t winner; /* its campaign */
    uint32_t nodes_count;
    const raft_id *ids;
    size_t campaigns_count;
    size_t campaigns_room;
    struct raft_plan_campaign *campaigns; /* by their first request */
    size_t messages_count;
    size_t messages_room;
    struct raft_plan_message *messages; /* in the order of sending */
    uint32_t steps_count;
};

/* Returns the failover that the election has ended; nullptr = none. */
const struct raft_failover *raft_election_failover(const struct raft_election_record *record);

/* Adds the steps to the script, and finds the late answers. */
void raft_election_plan_narrate(struct raft_plan *plan, const struct raft_election_record *record,
                                struct raft_script *script);

#endif
