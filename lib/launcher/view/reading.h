/* SPDX-License-Identifier: MIT
 *
 * What the events of a run say about each node: its process, role, term and vote, why it campaigns
 * or steps down, the members, and the cut links. This is the only place that decides them from
 * events, and the only one that says what a split vote is.
 *
 * After each event, every node has its `state` and the one `before`. The timeline, the failovers,
 * the elections and the conditions of `wait` collect these changes.
 *
 * A reading has a fixed size and no pointers. It is all 0 before the first event.
 */
#ifndef RAFT_VIEW_READING_H
#define RAFT_VIEW_READING_H

#include "shm/reach.h"
#include "view/view.h"

enum raft_reading_role {
    RAFT_READING_UNKNOWN,
    RAFT_READING_FOLLOWER,
    RAFT_READING_INSTALLING, /* a follower that installs a snapshot */
    RAFT_READING_PRE_VOTE,   /* a candidate whose term has not risen */
    RAFT_READING_CANDIDATE,
    RAFT_READING_LEADER
};

/* A candidate counts as asking for pre-votes unless its substate is VOTING. */
enum raft_reading_role raft_reading_role_of(uint64_t role, uint64_t substate);

/* Why a node asks for votes or pre-votes. */
struct raft_trigger {
    enum raft_trigger_kind {
        RAFT_TRIGGER_UNSEEN,
        RAFT_TRIGGER_COMMAND,
        RAFT_TRIGGER_TIMEOUT,
        RAFT_TRIGGER_TRANSFER,
        RAFT_TRIGGER_PORT_CLOSED
    } kind;
    raft_id leader;      /* the leader that handed over, or whose port was closed */
    uint64_t silence_ms; /* since it had heard a leader; 0 = it never had */
    raft_id next;        /* the node whose timeout would have ended next; 0 = unknown */
    uint64_t next_ms;    /* the time that `next` had left */
};

/* Replaces RAFT_STEP_DOWN_QUORUM if the leader was stopped or its clock has jumped. The others may
 * then have answered all of its heartbeats. */
enum { RAFT_READING_OWN_TIME = 64 };

struct raft_reading_state {
    enum raft_shm_process process; /* NONE = not known, so it may run; BACKOFF is DOWN */
    enum raft_reading_role role;   /* a pause keeps it; UNKNOWN while the node is down */
    raft_term term;                /* 0 = not known */
    raft_term traced_term; /* the last one in a trace of this process; `term` follows soon */
    raft_id vote;          /* its last one in this process; 0 = none was seen */
    raft_term vote_term;
    raft_id leader;      /* the one that it names; 0 = none */
    bool is_frozen;      /* alone, while the cluster's clock runs */
    bool is_silent;      /* UNKNOWN, but no leader: a restarted program has not shown its role */
    bool is_replaced;    /* a leader, but another one has a better claim */
    bool lacks_majority; /* a leader, and an event has said that no majority follows it */
    bool is_unsure;      /* a leader, and an event has said that this is not known */
    struct raft_trigger trigger; /* of its next request; after that, `before` has it */
    raft_time commanded_until;   /* an earlier timeout is the effect of `campaign` */
    bool was_stopped;            /* it was paused or frozen since it last won */
    uint32_t
        step_down; /* 1 + the reason for its next role; after that, `before` has it. 0 = none */
    bool needs_no_votes; /* a leader of an application: it leads even if it is replaced */
};

struct raft_reading_node {
    raft_id id;
    struct raft_reading_state state;
    struct raft_reading_state before; /* the last event */
    bool is_corrected;                /* that event has shown that `before` had another role */
    bool is_assumed;                  /* it counts as a follower only because it has started */
    bool is_undecided; /* a new candidate; its next substate tells whether it asks for pre-votes */
    bool lacks_role;   /* an event of this process has said that its role is unknown */
    bool has_shown_role;        /* since its start */
    bool has_other_voters;      /* it has shown voters that are no nodes of the cluster */
    struct raft_config members; /* as it has shown them; count 0 = it has not */
    struct raft_lack lack;      /* of a node of an application */
    uint64_t
        claimed_seq; /* of the event in which such a node last became a leader; 0 = it is none */
};

struct raft_reading {
    bool is_complete;  /* no event is missing, so a node that starts is a follower */
    bool is_inferred;  /* the nodes are programs or servers; set it before the first event */
    bool is_connected; /* the nodes run elsewhere, and may be of different clusters */
    bool lacks_votes;  /* they are an application (spec/needs.h) */
    raft_time election_timeout; /* 0 = not known */
    raft_term term;             /* of the newest leader */
    struct raft_config members; /* as the supervisor has shown them; count 0 = it has not */
    struct raft_cuts cuts;
    uint64_t restored; /* the seq of the last restore, after which terms repeat; 0 = none */
    struct {
        uint64_t total_us; /* in cluster time */
        uint64_t last_id;
        uint64_t last_us;  /* its part of the total */
        raft_time last_at; /* in waking time; 0 = there was none */
    } suspends;            /* of the machine */
    uint32_t nodes_count;
    struct raft_reading_node nodes[RAFT_NODES_MAX]; /* a node keeps its place */
};

/* Prepares a reading for all events of the cluster that this view shows. */
void raft_reading_begin(struct raft_reading *reading, const struct raft_view *view);

/* Events come in the order of seq. */
void raft_reading_event(struct raft_reading *reading, const struct raft_shm_event *event);

/* The node is frozen, although no event says so. */
void raft_reading_note_freeze(struct raft_reading *reading, raft_id id);

/* Converts a cluster time to "waking time", which stands still while the machine is suspended. The
 * time must not precede the last suspend but one. */
raft_time raft_reading_waking_time(const struct raft_reading *reading, raft_time time);

/* Events are missing: all nodes become unknown. */
void raft_reading_gap(struct raft_reading *reading);

/* After a gap: takes the members from this view, and the states that are still unknown. */
void raft_reading_resume(struct raft_reading *reading, const struct raft_view *view,
                         const struct raft_cuts *cuts);

/* Takes from this view only the roles that are unknown. */
void raft_reading_sample(struct raft_reading *reading, const struct raft_view *view);

/* Returns nullptr if there is no such node. */
const struct raft_reading_node *raft_reading_find(const struct raft_reading *reading, raft_id id);

/* Returns the state that a view shows. */
struct raft_reading_state raft_reading_state_of(const struct raft_view_node *seen);

/* Is its process not ready, or has its probe not shown a role yet? */
bool raft_reading_is_starting(const struct raft_reading_node *node);

bool raft_reading_has_changed(const struct raft_reading_node *node);

/* Has the last event changed a known role to another one of follower, candidate and leader? */
bool raft_reading_has_new_role(const struct raft_reading_node *node);

/* Has the last event made it a candidate? */
bool raft_reading_begins_campaign(const struct raft_reading_node *node);

/* Is the node neither down nor paused? */
bool raft_reading_runs(const struct raft_reading_state *state);

bool raft_reading_is_candidate(const struct raft_reading_state *state);

/* Does it run as a leader that is neither stale nor in doubt? */
bool raft_reading_leads(const struct raft_reading_state *state);

/* Fills the members as this node has them, and the cuts. No node is able yet. Returns false if the
 * node has voters that are no nodes of the cluster, or needs none, so that no majority is known. */
bool raft_reading_reach(const struct raft_reading *reading, const struct raft_reading_node *node,
                        struct raft_reach *reach);

/* Would the cuts keep this node from a majority, even if all nodes ran? */
bool raft_reading_is_cut_off(const struct raft_reading *reading,
                             const struct raft_reading_node *node);

/* The votes of one term. */
struct raft_reading_tally {
    uint32_t candidates; /* that have asked for votes at the same time */
    uint32_t given;      /* votes for all of them */
    uint32_t most;       /* for one of them */
    uint32_t open;       /* voters that may still vote */
    uint32_t quorum;
};

/* Is it a split vote: are there enough votes for a leader, but divided so that none can win? */
bool raft_reading_is_split(const struct raft_reading_tally *tally);

/* Counts the terms after `first` and up to `last` that got no leader, if no leader was elected
 * between the two. Most are split votes; the terms are known also where the votes are not seen. */
uint64_t raft_reading_count_lost_terms(raft_term first, raft_term last, bool last_has_leader);

#endif
