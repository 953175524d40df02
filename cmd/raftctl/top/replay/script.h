/* SPDX-License-Identifier: MIT
 *
 * The script of a replay: one change of leader, as a list of steps that a person can follow.
 *
 * A real election takes a few milliseconds, so the script ignores the recorded times and keeps only
 * the recorded order. A message takes at least one step, and each node sends and receives in its
 * own order (Lamport's logical clock). A timer that expires gets a step of its own. The first step
 * shows the former leader, and the last one shows who voted for whom.
 *
 * The messages are those of timeline/election_flows.h. Of repeated requests and answers only one is
 * kept, and of a node's repeated pre-votes for one term only the last attempt. Whether a vote was
 * counted is what the candidate has reported (timeline/elections.h).
 *
 * script.c selects and orders the messages, and narrate.c describes each step. Neither does I/O. A
 * "place" is an index into `ids`, and a mask has one bit for each place.
 */
#ifndef RAFTCTL_TOP_SCRIPT_H
#define RAFTCTL_TOP_SCRIPT_H

#include "narrator/reasons.h"
#include "timeline/election_flows.h"
#include "top/replay/ring.h"

enum top_script_kind { TOP_SCRIPT_REQUEST, TOP_SCRIPT_YES, TOP_SCRIPT_NO, TOP_SCRIPT_APPEND };

enum top_script_fate { TOP_SCRIPT_ARRIVES, TOP_SCRIPT_LOST, TOP_SCRIPT_NOT_SEEN };

struct top_script_message {
    enum top_script_kind kind;
    enum top_script_fate fate;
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

struct top_script_campaign {
    struct raft_candidacy candidacy;
    uint32_t place;
    uint32_t voters;     /* 0 = unknown */
    uint32_t timer_step; /* in which it begins */
    uint8_t colour;      /* tells it from its rivals */
};

struct top_script_step {
    raft_term term;                                  /* that is contested; 0 = none yet */
    bool is_before_term;                             /* no candidate has begun that term yet */
    struct top_ring_node before[TOP_RING_NODES_MAX]; /* while the messages travel */
    struct top_ring_node after[TOP_RING_NODES_MAX];
    char text[RAFT_REASONS_TEXT];   /* what the nodes do */
    char result[RAFT_REASONS_TEXT]; /* what follows when the messages have arrived */
};

/* All 0 is an empty script. The lists are owned. */
struct top_script {
    raft_term term;   /* that was won */
    uint32_t winner;  /* its campaign */
    bool is_failover; /* the duration counts from the loss of the former leader */
    bool is_approximate;
    uint64_t duration_us;
    uint32_t nodes_count;
    raft_id ids[TOP_RING_NODES_MAX];
    size_t campaigns_count;
    size_t campaigns_room;
    struct top_script_campaign *campaigns; /* by their first request */
    size_t messages_count;
    size_t messages_room;
    struct top_script_message *messages; /* in the order of sending */
    uint32_t steps_count;
    struct top_script_step *steps;
};

/* What is recorded about the last election that was won. */
struct top_script_record {
    const struct raft_view *view;
    const struct raft_timeline *timeline;
    const struct raft_elections *elections;
    size_t flows_count;
    const struct raft_message_flow *flows; /* in the order of sending */
};

/* Replaces the script. It stays empty if the record does not show how the winner got its votes, or
 * if the nodes are too many for a ring. */
void top_script_make(struct top_script *script, const struct top_script_record *record);
void top_script_free(struct top_script *script); /* leaves it empty */

/* Returns the picture of a step, when its messages have covered this share of their way. */
void top_script_picture(const struct top_script *script, uint32_t step, double share,
                        struct top_ring *ring);

/* Returns how a message of this kind looks. The caller sets the places and the share. */
struct top_ring_arrow top_script_arrow(enum top_script_kind kind, bool is_pre);

/* For script.c: fills the steps, and finds the late answers. */
void top_script_narrate(struct top_script *script, const struct top_script_record *record);

#endif
