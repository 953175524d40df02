/* SPDX-License-Identifier: MIT
 *
 * Turns the traffic of one process of a server into findings: broken rules of Raft, each with the
 * messages that prove it and with its cause. An "examiner" sees each message after state.h, and
 * keeps the node's record (claims.h).
 *
 * rules/rules.h judges the votes and terms of the node. Bytes may wait in a buffer, and several
 * connections have no order, so only those of its verdicts count that need no order. This file adds
 * what needs the records of the other nodes: two leaders of a term, and a leader that lacks
 * committed entries. It also finds a former leader that accepts an append which does not fit its
 * own entries; the logs of other followers are not known.
 */
#ifndef RAFT_TRAFFIC_EXAMINER_H
#define RAFT_TRAFFIC_EXAMINER_H

#include "live/live.h"
#include "traffic/claims.h"
#include "traffic/state.h"

enum { RAFT_TRAFFIC_LINES_MAX = 6 };

struct raft_traffic_finding {
    enum raft_program_rule rule;
    raft_term term;
    char text[160];
    const char *lines[RAFT_TRAFFIC_LINES_MAX]; /* nullptr follows the last one, if there is room */
    uint32_t clues;                            /* about its cause (rules/causes.h) */
    const char *doubt; /* why the messages prove nothing after all; nullptr = they do */
    char guess[256];   /* a further cause, if it rests on a key with an unusual name; "" = none */
};

/* How a request has reached its receiver. */
struct raft_traffic_way {
    uint16_t port;      /* that was dialled */
    uint32_t port_kind; /* which of the assigned ports of its node, from 1; 0 = none of them */
    raft_id port_owner;
    const struct raft_traffic_marks
        *greeting; /* of the first message of its connection, or nullptr */
};

struct raft_traffic_examiner_options {
    struct raft_traffic_record *record; /* as the former process has left it; borrowed */
    struct raft_traffic_state *state;   /* that has taken no message yet; borrowed */
    /* Gets a finding, whose texts are valid during the call. */
    void (*find)(void *context, const struct raft_traffic_finding *finding);
    /* The record has changed, and must be shared. */
    void (*share)(void *context);
    /* Reads the shared record in this slot. Returns false if no other node has one there. */
    bool (*read)(void *context, uint32_t slot, struct raft_traffic_record *other);
    void *context;
};

struct raft_traffic_examiner;

struct raft_traffic_examiner *
raft_traffic_examiner_create(const struct raft_traffic_examiner_options *options);
void raft_traffic_examiner_destroy(struct raft_traffic_examiner **examiner); /* nullptr is fine */

/* Says that not all nodes need be voters. A candidate's voters are then the nodes that it has
 * asked. */
void raft_traffic_examiner_doubt_voters(struct raft_traffic_examiner *examiner);

/* Takes each result of raft_traffic_state_take(), also one that is no message of Raft. */
void raft_traffic_examiner_take(struct raft_traffic_examiner *examiner,
                                const struct raft_traffic_reading *reading,
                                const struct raft_traffic_message *message,
                                const struct raft_traffic_way *way, raft_time now);

/* Returns why the traffic cannot show that this check holds; nullptr = it can. */
const char *raft_traffic_explain_limit(enum raft_live_check check);

#endif
