/* SPDX-License-Identifier: MIT
 *
 * The inside of the core: one instance, and the functions that its files share.
 *
 * Each part of the state has one writer: role.c writes role, term, vote, leader and substate,
 * persist.c what is issued and durable, terms.c the shape of the log, commit.c the commit index.
 * The data of a role lies in a union that role.c clears at each change, so that no vote and no
 * progress outlives its role. Calls go one way: no two files depend on each other.
 *
 * A step changes the state in memory and marks what must be written. raft_persist_flush() issues
 * one persist for all of it, before any message that depends on it.
 *
 * Each request has an id. Its "number" is the id minus the first id of this leadership. Most
 * functions have their comment at their definition.
 */
#ifndef RAFT_RAFT_STATE_H
#define RAFT_RAFT_STATE_H

#include "base/assert.h"
#include "base/rto.h"
#include "raft/config.h"
#include "raft/members.h"
#include "raft/persist.h"
#include "raft/raft.h"
#include "raft/read.h"
#include "raft/receive.h"
#include "raft/terms.h"

#define RAFT_NEVER UINT64_MAX

/* Effects of one step: some for each peer, a few more, and one for each waiting read. */
enum { RAFT_EFFECTS_MAX = 4 * RAFT_NODES_MAX + 32 + RAFT_READS_MAX };

/* An append in flight. */
struct raft_flight {
    raft_index last; /* its last entry */
    raft_time sent;
    uint32_t bytes; /* payload of its entries */
};

/* What a leader knows of one other member. */
struct raft_peer {
    raft_id id;
    uint32_t flags; /* of the member; 0 = removed, kept until it knows */
    enum raft_progress_state state;
    bool waiting;            /* send no entries before the next reply or heartbeat */
    raft_index match;        /* its log equals ours up to here, on its disk */
    uint64_t matched;        /* number of the first request after match was known */
    raft_index next;         /* next entry to send; above match */
    raft_index known_commit; /* highest commit index that it may know */
    raft_index probed;       /* probe: last entry of the append */
    raft_index last;         /* of its log, by its newest reply */
    raft_index compared;     /* the entry that was compared before a snapshot; 0 = none */
    uint64_t probe;          /* probe: number of its request */
    uint64_t batch;          /* id of the batch that the host is sending; 0 = none */
    raft_index batch_prev;   /* the entry before it */
    raft_index batch_last;   /* its last entry */
    raft_index batch_commit; /* the commit index that it carries */
    raft_time batch_at;      /* when it was requested */
    uint64_t heartbeat;      /* id of the newest heartbeat */
    bool heartbeat_has_news; /* it carries a new commit index */
    raft_time heard;         /* its last reply in this term; at first when it was added */
    bool replied;            /* it has replied in this term */
    uint64_t answered;       /* newest request that it answered, as number + 1 */
    uint64_t timed;          /* request whose round trip is measured, as number + 1; 0 = none */
    raft_time timed_at;      /* when it was sent */
    struct raft_rto rto;     /* its round trips; an append includes the peer's write */
    raft_time lease_from;    /* it has granted a lease that began then; 0 = none */
    raft_index round_last;   /* joining: the round ends when it has this entry */
    raft_time round_began;
    bool caught_up;             /* joining: its last round was short enough */
    bool behind;                /* it had to fetch a snapshot, and needs the entries after it */
    raft_time moved;            /* last progress of match, or first append in flight */
    raft_time ack_delay;        /* of its newest acknowledged append, which includes its write */
    uint32_t ack_bytes;         /* of that append */
    raft_time base_trip;        /* its round trip without a queue; 0 = unknown */
    raft_time congested_until;  /* see raft_peer_note_loss() */
    uint32_t probe_bytes;       /* of the entries in the probe that is under way */
    struct raft_flight *flight; /* appends in flight: a ring of inflight_max */
    uint32_t flight_head;       /* the oldest */
    uint32_t flight_count;
    uint64_t flight_bytes;
    bool full;    /* it reported a full disk */
    bool differs; /* its state is not that of the majority */
};

struct raft_candidate {
    bool forced;       /* made by a start state */
    bool pre;          /* pre-vote phase */
    bool transfer;     /* started by the leader's TimeoutNow */
    bool needs_all;    /* a step of this campaign had RAFT_STANDING_UNANIMOUS */
    uint64_t first_id; /* first request id of this campaign */
    struct raft_ids granted;
    struct raft_ids answered; /* granted or refused */
    uint64_t vote_seq;        /* the persist of our own vote; 0 = durable and counted */
    raft_time resend_at;      /* when missing votes are requested again */
};

struct raft_leader {
    bool forced;                /* made by a start state */
    raft_index term_start;      /* first entry of this term; forced: possibly yet to come */
    raft_index own_first;       /* proposals, whose sizes are known, begin here */
    uint64_t first_id;          /* first request id of this leadership */
    struct raft_ids granted;    /* the votes that elected it */
    raft_time heartbeat_at;     /* next heartbeat */
    raft_id transferee;         /* 0 = no transfer */
    bool for_disk;              /* the transfer was started because our disk is full or hangs */
    raft_time transfer_at;      /* when the transfer is given up */
    raft_time transfer_held_at; /* nor is it given up before this time: see raft_transfer_hold() */
    bool timeout_now_sent;      /* to the transferee */
    bool timeout_now_ever;      /* to any node in this term */
    uint64_t round;             /* number of the first request of the newest heartbeats */
    uint64_t uncommitted_bytes; /* payload of uncommitted proposals */
    uint32_t peers_count;       /* in raft->peers */
    raft_time marked;           /* newest lease mark */
    uint32_t marks_count;       /* marks ever made */
    struct raft_lease_mark marks[RAFT_LEASE_MARKS]; /* a ring */
};

/* A series of hints that the port of the leader is closed (hint.c). */
struct raft_hints {
    raft_id leader;
    raft_term term; /* 0 = there was none */
    raft_time first_at;
    raft_time last_at;
    raft_time
        usual_deadline; /* of the election timer without a hint; 0 = a leader was heard since */
};

/* See backoff.h. */
enum raft_backoff {
    RAFT_BACKOFF_OFF,
    RAFT_BACKOFF_READY,    /* no election since the last known leader */
    RAFT_BACKOFF_ELECTING, /* the first one is under way */
    RAFT_BACKOFF_WIDE      /* it had no winner */
};

struct raft {
    struct raft_limits limits;
    struct raft_options options;
    struct raft_configs configs;
    bool started;

    raft_term term;
    raft_id vote;
    raft_id leader;          /* 0 = unknown */
    raft_term reported_term; /* as in the last leader effect */
    raft_id reported_leader;
    enum raft_role role;
    enum raft_substate substate;          /* of the role */
    enum raft_substate reported_substate; /* the one that people see */
    enum raft_space space;
    bool differs;        /* our state is not that of the majority */
    bool had_leader;     /* a leader was known since the start */
    bool vote_requested; /* a candidate with an older log has asked; see request_vote.c */
    uint32_t late_count; /* own elections since the last leader in which a vote came too late */
    raft_term late_term; /* the one that was counted last */
    enum raft_backoff backoff;

    struct raft_terms log_terms;
    struct raft_persists persists;
    raft_index commit;
    raft_index first;              /* where the log begins */
    struct raft_snapshot snapshot; /* the stored one */
    struct raft_last lost; /* end of the log before the disk lost a part; index 0 = it did not */

    raft_time now;               /* of this step */
    uint64_t entropy;            /* of this step */
    enum raft_standing standing; /* of this step */
    uint64_t next_id;            /* of the next request */
    raft_time heard;             /* last message of a leader; 0 = never */
    raft_time granted_until;     /* lease_reads: no vote for another leader before */
    raft_time election_deadline;
    raft_time reported_deadline;
    uint32_t paused_timers; /* mask of 1 << enum raft_timer */
    struct raft_hints hints;

    union {
        struct raft_candidate candidate;
        struct raft_leader as_leader;
    };
    struct raft_reads reads; /* leader, follower */
    struct raft_peer *peers; /* leader: the other members, ascending by id */
    uint32_t *sizes;         /* leader: payload bytes of proposals, by index % proposals_max */

    struct raft_effect *effects; /* of this step */
    uint32_t effects_count;
};

/* effects.c */
/* Adds an effect. The caller sets all fields of its type: what a former effect left is not cleared,
 * because that would take a fifth of a step. */
struct raft_effect *raft_effect_add(struct raft *r, enum raft_effect_type type);
void raft_effect_trace(struct raft *r, enum raft_trace_code code, raft_id peer, uint64_t a,
                       uint64_t b);
/* Both trace a message that is dropped: it is outdated, or no correct peer sends it. */
void raft_effect_stale(struct raft *r, const struct raft_message *message);
void raft_effect_malformed(struct raft *r, const struct raft_message *message);
/* The same for one that contradicts a committed entry. */
void raft_effect_contradicted(struct raft *r, const struct raft_message *message, raft_index index);

/* send.c */
/* Sends a message that shows our term: it leaves when term and vote are durable. */
void raft_send(struct raft *r, raft_id to, struct raft_message *message);
/* Sends a message that leaves when persist `after` is durable; 0 = at once. */
void raft_send_after(struct raft *r, raft_id to, struct raft_message *message, uint64_t after);
/* Answers an append or an offer of a snapshot. ok: our log matches up to index, on disk. */
void raft_send_append_reply(struct raft *r, const struct raft_message *request, bool ok,
                            raft_index index, raft_index hint);

/* role.c */
void raft_role_follower(struct raft *r, raft_term term);
void raft_role_candidate(struct raft *r);
void raft_role_leader(struct raft *r);
void raft_role_claim_term(struct raft *r); /* a new term, with our own vote */
void raft_role_vote(struct raft *r, raft_id id);
void raft_role_edit(struct raft *r, raft_term term, raft_id vote);
void raft_role_set_leader(struct raft *r, raft_id leader);
void raft_role_set_substate(struct raft *r, enum raft_substate substate);
void raft_role_step_down(struct raft *r, raft_term term, enum raft_step_down_reason reason);
void raft_role_report_leader(struct raft *r);
void raft_role_report_substate(struct raft *r);

/* quorum.c */
uint32_t raft_quorum_count(const struct raft_config *config, const struct raft_ids *ids);
raft_index raft_quorum_match(const struct raft *r);
uint32_t raft_quorum_acks(const struct raft *r, raft_index index);
bool raft_quorum_is_heard(const struct raft *r);
bool raft_quorum_leader_alive(const struct raft *r);
bool raft_quorum_answered(const struct raft *r, uint64_t number);
bool raft_quorum_has_room(const struct raft *r);
bool raft_quorum_lacks_room(const struct raft *r);
bool raft_quorum_needs_peer(const struct raft *r, const struct raft_peer *peer);
bool raft_quorum_grants_lease(const struct raft *r, raft_time length);

/* progress.c */
struct raft_peer *raft_peer_find(struct raft *r, raft_id id);
void raft_peer_update_all(struct raft *r);
void raft_peer_load(struct raft *r, const struct raft_known_peer *known);
void raft_peer_remove_old(struct raft *r);
void raft_peer_reset(struct raft *r, struct raft_peer *peer);
void raft_peer_probe(struct raft *r, struct raft_peer *peer, raft_index next);
void raft_peer_forget(struct raft *r, struct raft_peer *peer, raft_index rest);
void raft_peer_note_loss(const struct raft *r, struct raft_peer *peer);
bool raft_peer_has_large_flight(const struct raft_peer *peer);
bool raft_peer_has_large_probe(const struct raft *r, const struct raft_peer *peer);
void raft_peer_replicate(struct raft *r, struct raft_peer *peer);
void raft_peer_snapshot(struct raft *r, struct raft_peer *peer);
bool raft_peer_acked(struct raft *r, struct raft_peer *peer, raft_index index, uint64_t number);
void raft_peer_sent(struct raft *r, struct raft_peer *peer, raft_index last, uint32_t bytes);
bool raft_peer_has_room(const struct raft *r, const struct raft_peer *peer);
bool raft_peer_can_append(const struct raft *r, raft_index next);
bool raft_peer_needs_snapshot(const struct raft *r, const struct raft_peer *peer, raft_index next);
void raft_peer_start_timing(const struct raft *r, struct raft_peer *peer, uint64_t number);
void raft_peer_answered(const struct raft *r, struct raft_peer *peer, uint64_t number);
bool raft_peer_is_stuck(const struct raft *r, const struct raft_peer *peer);
raft_time raft_peer_timeout(const struct raft *r, const struct raft_peer *peer);

/* replicate.c */
void raft_replicate_peer(struct raft *r, struct raft_peer *peer);
void raft_replicate_verify_flight(struct raft *r, struct raft_peer *peer);
void raft_replicate_all(struct raft *r);
void raft_replicate_tick(struct raft *r);
void raft_replicate_pass_full_peer(struct raft *r);
void raft_replicate_heartbeats(struct raft *r);
void raft_replicate_sent(struct raft *r, const struct raft_event *event);
void raft_replicate_unreachable(struct raft *r, raft_id id);

/* propose.c */
bool raft_propose_has_room(const struct raft *r, uint64_t count);
void raft_propose(struct raft *r, const struct raft_event *event);
void raft_propose_committed(struct raft *r, raft_index first, raft_index last);

/* commit.c */
void raft_commit_to(struct raft *r, raft_index index, uint32_t acks);
void raft_commit_count(struct raft *r);
bool raft_commit_contradicts(const struct raft *r, raft_index index, raft_term term);

/* election.c */
void raft_election_campaign(struct raft *r, bool transfer);
void raft_election_timeout(struct raft *r);
void raft_election_resend(struct raft *r);
void raft_election_count(struct raft *r, raft_id voter);
void raft_election_persisted(struct raft *r);
bool raft_election_can_start(const struct raft *r);
bool raft_election_is_alone(const struct raft *r);
bool raft_election_has_votes(const struct raft *r);
void raft_election_request_votes(struct raft *r);
void raft_election_init_leader(struct raft *r, const struct raft_ids *granted);
void raft_election_append_noop(struct raft *r);

/* hint.c */
void raft_hint_take(struct raft *r, raft_id peer);
bool raft_hint_is_early(const struct raft *r);
raft_time raft_hint_resend_time(const struct raft *r);
void raft_hint_yield(struct raft *r, const struct raft_message *request);

/* force.c */
void raft_force_candidate(struct raft *r);
void raft_force_leader(struct raft *r, const struct raft_event *event);
void raft_force_restart_leader(struct raft *r);

/* transfer.c */
void raft_transfer_start(struct raft *r, raft_id to);
void raft_transfer_hold(struct raft *r, raft_time until);
void raft_transfer_proceed(struct raft *r);
void raft_transfer_resign(struct raft *r);
void raft_transfer_abort(struct raft *r);
void raft_transfer_expire(struct raft *r);
void raft_transfer_for_disk(struct raft *r);
void raft_transfer_for_state(struct raft *r);
void raft_transfer_note_differs(struct raft *r, const struct raft_event *event);

/* timers.c */
bool raft_timer_is_due(const struct raft *r, enum raft_timer timer);
raft_time raft_timers_next(const struct raft *r);
void raft_timers_pause(struct raft *r, uint32_t paused);
void raft_timers_retime(struct raft *r, raft_time election_timeout, raft_time heartbeat_interval);

/* change.c, edit.c, install_snapshot.c, repair.c, start.c: events */
void raft_change(struct raft *r, const struct raft_event *event);
void raft_change_replaced(struct raft *r, raft_id id);
void raft_change_append_same(struct raft *r);
void raft_change_acked(struct raft *r, struct raft_peer *peer);
void raft_change_proceed(struct raft *r); /* the leader's own changes, after each event */
void raft_edit(struct raft *r, const struct raft_edit *edit);
void raft_snapshot_taken(struct raft *r, const struct raft_event *event);
void raft_snapshot_received(struct raft *r, const struct raft_event *event);
bool raft_repair_is_needed(const struct raft *r);
void raft_repair_proceed(struct raft *r); /* after each event */
void raft_start(struct raft *r, const struct raft_event *event);

#endif
