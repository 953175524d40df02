/* SPDX-License-Identifier: MIT
 *
 * Events: the input of the core, one at a time.
 *
 * What an event points to is borrowed during raft_step(). The core trusts its host, but not the
 * message of a receive event.
 */
#ifndef RAFT_RAFT_EVENT_H
#define RAFT_RAFT_EVENT_H

#include "raft/types.h"

/* A run of equal terms: it ends where the next run begins. */
struct raft_run {
    raft_index first;
    raft_term term;
};

/* A configuration and the index of its entry. */
struct raft_config_at {
    raft_index index;
    struct raft_config config;
};

/* What a leader from a start state knows of another member. */
struct raft_known_peer {
    raft_id id;
    raft_index next;  /* above match, at most last + 1 */
    raft_index match; /* at most last; the peer really has these entries */
};

/* A change of the state by hand, between two inputs. */
struct raft_edit {
    raft_term term;          /* 0 = as it is; may be lower, but not below the last entry's */
    bool has_vote;           /* vote is set. Without it, the vote ends with its term */
    raft_id vote;            /* a member; 0 = none */
    raft_index truncate;     /* remove entries from here on, above the commit index; 0 = none */
    const raft_term *append; /* terms of new entries without content, at the end of the log */
    uint32_t append_count;
};

#define RAFT_EVENTS(X)                                                                             \
    X(START, "start")                                                                              \
    X(RECEIVE, "receive")                                                                          \
    X(PERSISTED, "persisted")                                                                      \
    X(TIME, "time")                                                                                \
    X(PROPOSE, "propose")                                                                          \
    X(CHANGE, "change")                                                                            \
    X(READ, "read")                                                                                \
    X(TRANSFER, "transfer")                                                                        \
    X(CAMPAIGN, "campaign")                                                                        \
    X(SENT, "sent")                                                                                \
    X(UNREACHABLE, "unreachable")                                                                  \
    X(SPACE_GONE, "space_gone")                                                                    \
    X(SPACE_BACK, "space_back")                                                                    \
    X(SNAPSHOT_TAKEN, "snapshot_taken")                                                            \
    X(SNAPSHOT_RECEIVED, "snapshot_received")                                                      \
    X(EDIT, "edit")                                                                                \
    X(TIMERS, "timers")                                                                            \
    X(REPLACED, "replaced")                                                                        \
    X(DIFFERS, "differs")                                                                          \
    X(SPACE_LOW, "space_low")                                                                      \
    X(TIMING, "timing")                                                                            \
    X(TRANSFER_HELD, "transfer_held")

enum raft_event_type {
#define X(name, text) RAFT_EVENT_##name,
    RAFT_EVENTS(X)
#undef X
};

/* The space on a node's disk, as the events SPACE_BACK, SPACE_LOW and SPACE_GONE report it. */
enum raft_space {
    RAFT_SPACE_ENOUGH,
    RAFT_SPACE_LOW, /* the disk is full, but writes succeed: the log has a reserve */
    RAFT_SPACE_GONE /* a write waits for space */
};

/* What a node may do in an election. The host decides it for each event, because only the host
 * knows whether this node's disk is the one that the configuration counts as a voter. */
enum raft_standing {
    RAFT_STANDING_NORMAL,
    RAFT_STANDING_ABSTAINS, /* it does not campaign */
    RAFT_STANDING_FOUNDS,   /* if it wins, its first entry repeats the configuration, so that the
                               host can write notes (config.h) */
    RAFT_STANDING_UNANIMOUS /* as FOUNDS, but it needs all members' votes; a leader steps down */
};

struct raft_event {
    enum raft_event_type type;
    raft_time now;    /* never decreases */
    uint64_t entropy; /* random: an election timeout becomes T + entropy % T */
    union {
        struct { /* the state that was on disk: the first event, exactly once */
            raft_term term;
            raft_id vote;
            raft_index commit;             /* as stored; at most last */
            raft_index last;               /* of the log; if that is empty, the snapshot's or 0 */
            raft_index first;              /* of the log; at most snapshot.index + 1; 0 = 1 */
            struct raft_snapshot snapshot; /* at most commit */
            const struct raft_run *runs;   /* terms from commit to last, ascending */
            uint32_t runs_count;           /* beyond trail_runs_max, the oldest are ignored */
            const struct raft_config *config;     /* at config_index; empty: not yet a member */
            raft_index config_index;              /* 0 = the cluster's first configuration */
            const struct raft_config_at *configs; /* later ones in the log: the newest committed one
                                                     and all after it, ascending */
            uint32_t configs_count;
            uint64_t nonce;      /* random for each start: the first request id */
            bool fresh;          /* a new cluster: the first timeout is entropy % (T / 2) */
            enum raft_role role; /* FOLLOWER, or the role of a start state; it needs its own vote in
                                    this term */
            const struct raft_known_peer *peers; /* LEADER: progress of some members */
            uint32_t peers_count;
            struct raft_last lost; /* where the log ended before the disk lost a part of it; index
                                      0 = it did not */
        } start;
        const struct raft_message *receive; /* decoded, from a known peer */
        struct {
            uint64_t seq; /* this persist and all earlier ones are on disk */
        } persisted;
        struct { /* new entries: all are appended in this order, or none */
            const struct raft_entry *entries; /* only type and bytes are read */
            uint32_t count;
            bool frees_space; /* each of them shrinks the state, so they may use the reserve */
        } propose;
        struct {                              /* a change of the members */
            const struct raft_config *target; /* voters, learners and joining members */
            raft_index base; /* the present configuration must have this index; 0 = any */
            bool has_notes;  /* the host has new notes (config.h); target may be unchanged */
            uint32_t heard_within_ms; /* if the voters change, a majority of the new ones must have
                                         replied within this time and an election timeout; 0 = the
                                         change is forced */
        } change;
        struct {         /* a linearizable read */
            uint64_t id; /* chosen by the host; the read effect has it too */
        } read;
        struct {
            raft_id to; /* 0 = the most up-to-date voter */
        } transfer;
        struct { /* the host's answer to a replicate effect */
            raft_id peer;
            uint64_t id;     /* of the effect */
            raft_index last; /* last entry that was sent; prev_index if none was */
            uint32_t bytes;  /* payload that was sent */
        } sent;
        struct { /* its port is closed. This is only a hint, and may be false */
            raft_id peer;
        } unreachable;
        struct { /* a snapshot of our own state is stored */
            struct raft_snapshot snapshot;
            raft_index first; /* where the log now begins */
        } taken;
        struct { /* a fetched snapshot is complete and checked */
            struct raft_snapshot snapshot;
            raft_index config_index;          /* of the configuration's entry; 0 = none */
            const struct raft_config *config; /* in force at snapshot.index */
        } received;
        const struct raft_edit *edit;
        struct {             /* by hand: these timers do not fire, and all others do */
            uint32_t paused; /* mask of 1 << enum raft_timer */
        } timers;
        struct { /* replaces these two options; running timers are stretched in proportion */
            raft_time election_timeout;
            raft_time heartbeat_interval;
        } timing;
        struct { /* another disk answers for this member: it has none of its acknowledged entries,
                    and a voter must join again */
            raft_id peer;
        } replaced;
        struct { /* the nodes whose state differs from the majority's: they must not lead */
            bool self;
            uint64_t peers; /* leader: bit i = peer i of raft_status_peers() */
        } differs;
        struct { /* the host holds TimeoutNow back, so the transfer must not time out meanwhile */
            raft_time until; /* at the latest; replaces the time of an earlier event */
        } held;
    };
    enum raft_standing standing;
};

#endif
