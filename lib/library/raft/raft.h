/* SPDX-License-Identifier: MIT
 *
 * The core of Raft as a function: raft_step() takes one event and returns an ordered list of
 * effects. It does no I/O, reads no clock, draws no random numbers and allocates no memory. Time
 * and entropy arrive with each event, timers leave as effects, and raft_init() gets all memory. The
 * core knows the terms and sizes of entries, never their bytes: these stay with the host
 * (lib/library/node).
 *
 * Durability: a persist effect has a sequence number. A message that promises something (a vote, an
 * acknowledgement) names the persist that it depends on (`after`). The host must not send it before
 * that persist and all earlier ones are on disk. Persists complete in order.
 *
 * Limits: when persists_max writes are open, the core issues no further one. Proposals are then
 * refused as busy, appends are accepted only as far as they need no write, and votes and higher
 * terms are ignored like lost messages.
 *
 * Messages may be lost, repeated, delayed or reordered. Impossible ones are traced and dropped. The
 * asserts concern the core's own state and the host's events.
 *
 * Reads (thesis 6.4): a read event is answered by a read effect with an index. Any state machine
 * that has applied this index gives a linearizable answer. The leader first confirms by a round of
 * heartbeats that it still leads. With lease_reads it can skip this round, but only if all of this
 * holds for every node, the CLOCK CONTRACT:
 *
 *     - lease_reads is on everywhere
 *     - event.now never goes back, and goes on while the node is paused, stopped or cut off
 *     - over one election timeout, no two clocks differ by more than clock_drift_permille of it
 *     - event.now was read after the event's message or request was received, and before the
 *       messages of this step are sent
 *
 * Ownership: what an event points to is borrowed during the call. Effects are valid until the next
 * call on the same instance. Use an instance from one thread at a time.
 */
#ifndef RAFT_RAFT_RAFT_H
#define RAFT_RAFT_RAFT_H

#include "raft/effect.h"
#include "raft/event.h"
#include "raft/types.h"

struct raft;

enum { RAFT_READS_MAX = 128 };

/* All capacities, fixed at raft_init(). Beyond a limit, requests are refused as busy. */
struct raft_limits {
    uint32_t trail_runs_max;        /* runs of equal terms in the log, at least 4 */
    uint32_t persists_max;          /* open writes */
    uint32_t proposals_max;         /* uncommitted proposals */
    uint32_t inflight_max;          /* appends in flight to one peer */
    uint64_t inflight_bytes_max;    /* their payload; one append may exceed it */
    uint64_t uncommitted_bytes_max; /* payload of uncommitted proposals */
    uint32_t configs_max;           /* the committed configuration and later ones, at least 2 */
    uint32_t batch_max;             /* entries taken from one append; the rest is ignored */
    uint32_t reads_max;             /* waiting reads, at most RAFT_READS_MAX */
};

struct raft_options {
    raft_id id;
    raft_time election_timeout;    /* T: each timeout is drawn from [T, 2T) (paper 5.2) */
    raft_time heartbeat_interval;  /* usually T / 10 */
    bool pre_vote;                 /* thesis 9.6 */
    bool check_quorum;             /* a leader without a majority for T steps down (thesis 6.2), and
                                      followers of a live leader ignore votes (4.2.3) */
    bool forgetful;                /* has no effect: a leader always sends lost entries again */
    bool lease_reads;              /* thesis 6.4.1: needs check_quorum and the clock contract */
    uint32_t clock_drift_permille; /* lease_reads: see the clock contract; below 1000 */
    bool fast_failover; /* a follower whose leader is unreachable campaigns early; needs pre_vote */
};

enum raft_progress_state { RAFT_PROGRESS_PROBE, RAFT_PROGRESS_REPLICATE, RAFT_PROGRESS_SNAPSHOT };

/* What a leader knows of one peer. */
struct raft_peer_status {
    raft_id id;
    enum raft_progress_state state;
    raft_index match; /* highest entry known to be on its disk */
    raft_index next;  /* next entry to send */
    uint32_t inflight;
    uint64_t inflight_bytes;
    bool full;       /* its disk is full */
    raft_time heard; /* last reply of this term; 0 = never */
    uint32_t flags;  /* of its member; 0 = removed, but it may not know yet */
    bool caught_up;  /* joining: ready to become a voter */
    bool differs;    /* its state is not that of the majority */
};

/* A copy of the state, for people and tests. */
struct raft_status {
    raft_id id;
    enum raft_role role;
    enum raft_substate substate;
    raft_term term;
    raft_id vote;
    raft_id leader;     /* 0 = unknown */
    raft_id transferee; /* 0 = no transfer */
    raft_index commit;
    raft_index last;
    raft_index durable; /* last entry on our own disk */
    raft_index first;   /* where the log begins; last + 1 if it is empty */
    struct raft_snapshot snapshot;
    raft_term last_term;
    raft_time heard; /* last message of the leader; 0 = never; on the leader: now */
    raft_time deadline;
    raft_time election_deadline; /* follower, candidate: end of the election timeout */
    uint32_t votes;              /* granted to this candidate or leader */
    uint64_t votes_granted;      /* bit i = member i of the configuration granted its vote */
    bool forced;                 /* a start state gave it this role */
    bool disk_full;
    bool lacks_space; /* leader: it would refuse a write, because its disk or too many are full */
    uint64_t uncommitted_bytes;
    struct raft_config config; /* the one in force */
    raft_index config_index;   /* of its entry; 0 = the cluster's first one */
    bool config_committed;     /* as far as this node knows */
    uint32_t reads;            /* waiting reads */
    bool lease;                /* leader: a read now needs no round of heartbeats */
    struct raft_last lost;     /* the log's end before a loss on disk; index 0 = none */
    uint32_t peers_count;      /* leader */
    struct raft_peer_status peers[RAFT_NODES_MAX];
};

struct raft_limits raft_limits_default(void);

/* Returns the bytes that raft_init() needs for these limits. */
size_t raft_layout(const struct raft_limits *limits);

/* Makes an instance in memory that the caller owns, aligned as by malloc(). */
struct raft *raft_init(void *memory, size_t bytes, const struct raft_limits *limits,
                       const struct raft_options *options);

/* Processes one event. The first one is RAFT_EVENT_START. */
void raft_step(struct raft *raft, const struct raft_event *event, struct raft_effects *effects);

void raft_status(const struct raft *raft, struct raft_status *status);

/* Copies a leader's peers only, which is faster. Returns their number; 0 on other nodes. */
uint32_t raft_status_peers(const struct raft *raft, struct raft_peer_status peers[RAFT_NODES_MAX]);

struct raft_timers {
    raft_time at[RAFT_TIMER_COUNT]; /* when each fires; UINT64_MAX = it does not run */
    uint32_t paused;                /* mask of 1 << enum raft_timer: these do not fire */
};
void raft_timers(const struct raft *raft, struct raft_timers *timers);

/* Returns the term of an entry, or 0 if the core no longer knows it. */
raft_term raft_term_at(const struct raft *raft, raft_index index);

/* Returns the last entry that is on our own disk. */
raft_index raft_durable(const struct raft *raft);

/* Whether a fetched snapshot would be installed now. */
bool raft_can_install(const struct raft *raft, const struct raft_snapshot *snapshot);

/* Whether a peer of this leader fetches a snapshot, or has not yet got all entries after it. Peers
 * that were silent for so long do not count. */
bool raft_has_peer_behind(const struct raft *raft, raft_time silence);

/* Whether this leader's disk is full or hangs, and the other voters could go on without it. */
bool raft_is_disk_blocking(const struct raft *raft);

/* Returns the best of these peers to become the next leader; 0 = none of them may lead. A peer is
 * silent if it was last heard `silence` or longer before `now`. */
raft_id raft_choose_successor(const struct raft_peer_status *peers, uint32_t count, raft_time now,
                              raft_time silence);

/* Finds the configuration in force at an index. Returns false if the core no longer knows it. */
bool raft_config_at(const struct raft *raft, raft_index index, struct raft_config_at *found);

/* Checks all invariants of one instance. Returns NULL, or a sentence about the broken one. */
const char *raft_check(const struct raft *raft);

const char *raft_event_name(enum raft_event_type type);
const char *raft_effect_name(enum raft_effect_type type);
const char *raft_refusal_text(enum raft_refusal refusal);
const char *raft_refusal_name(enum raft_refusal refusal); /* lower case: "not_leader" */
const char *raft_trace_text(enum raft_trace_code code);
const char *raft_vote_reason_text(enum raft_vote_reason reason);
const char *raft_step_down_reason_text(enum raft_step_down_reason reason);
const char *raft_progress_state_name(enum raft_progress_state state);

#endif
