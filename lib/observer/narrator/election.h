/* SPDX-License-Identifier: MIT
 *
 * The script of one change of leader. The first step shows the former leader, and the last one who
 * voted for whom. Each step between them is about one candidate, or about timers that expire.
 *
 * The messages are those of timeline/election_flows.h. Of repeated requests and answers only one is
 * kept, and of a node's repeated pre-votes for one term only the last attempt. Where several
 * campaigns ask for votes, the pre-votes that they have passed are only mentioned. Whether a vote
 * was counted is what the candidate has reported (timeline/elections.h).
 */
#ifndef RAFT_NARRATOR_ELECTION_H
#define RAFT_NARRATOR_ELECTION_H

#include "narrator/script.h"
#include "timeline/election_flows.h"
#include "timeline/elections.h"

/* What is recorded about an election. */
struct raft_election_record {
    struct raft_timeline_election election; /* it may still go on */
    const struct raft_view *view;
    const struct raft_timeline *timeline;
    const struct raft_elections *elections;
    size_t flows_count;
    const struct raft_message_flow *flows; /* in the order of sending */
};

/* Replaces the script. It stays empty if the record does not show how the winner got its votes, or
 * if there are more than 32 nodes. */
void raft_election_narrate(struct raft_script *script, const struct raft_election_record *record);

/* Returns how a request for a vote or its answer looks. Other messages look like appends. */
struct raft_script_look raft_election_look(enum raft_message_type type, bool is_pre,
                                           bool is_granted);

#endif
