/* SPDX-License-Identifier: MIT
 *
 * Effects: the output of the core. The host must execute them in order.
 *
 * Persist: one step issues at most one. Its entries are those of the received append or of the
 * propose event, found by index. With `noop` or `config` the host makes the only entry itself:
 * RAFT_ENTRY_NOOP without bytes, or RAFT_ENTRY_CONFIG with the bytes of raft_config_encode(). The
 * entries of an edit are RAFT_ENTRY_NOOP too, with the terms of the event.
 *
 * Replicate: the host sends as many of the entries as fit into one datagram and answers with one
 * sent event. If it sent none (last == prev_index), the core tries again with the next heartbeat.
 *
 * Fetch: the host fetches the snapshot and delivers it in a snapshot_received event. The effect is
 * repeated with each offer, so that the host can go on after a loss. If the core accepts the
 * snapshot, it issues a persist with `install` and a restore effect.
 *
 * Effects are valid until the next call on the same instance.
 */
#ifndef RAFT_RAFT_EFFECT_H
#define RAFT_RAFT_EFFECT_H

#include "raft/types.h"

/* Why a request was refused. */
#define RAFT_REFUSALS(X)                                                                           \
    X(NONE, "accepted")                                                                            \
    X(NOT_LEADER, "not the leader")                                                                \
    X(NO_LEADER, "no leader")                                                                      \
    X(BUSY, "busy")                                                                                \
    X(DISK_FULL, "disk full")                                                                      \
    X(TRANSFERRING, "leadership is being transferred")                                             \
    X(TOO_LARGE, "too large")                                                                      \
    X(NO_SUCH_PEER, "no such voter")                                                               \
    X(ALREADY, "nothing would change")                                                             \
    X(CHANGING, "a change of the members is under way")                                            \
    X(CHANGED, "the members have changed meanwhile")                                               \
    X(NOT_READY, "the leader has not yet committed in its term")                                   \
    X(NO_VOTER, "no voter would be left")                                                          \
    X(IMPOSSIBLE, "not a possible configuration")                                                  \
    X(NO_QUORUM, "the leader does not hear a majority of the voters that would be left")           \
    X(NOT_HEARD_YET, "the leader has not yet heard a majority of the voters that would be left")   \
    X(DIFFERS, "the next leader would have another state than the majority")                       \
    X(UNSUPPORTED, "this kind of node cannot do it")

enum raft_refusal {
#define X(name, text) RAFT_REFUSAL_##name,
    RAFT_REFUSALS(X)
#undef X
};

#define RAFT_EFFECTS(X)                                                                            \
    X(PERSIST, "persist")                                                                          \
    X(SEND, "send")                                                                                \
    X(REPLICATE, "replicate")                                                                      \
    X(APPLY, "apply")                                                                              \
    X(FETCH, "fetch")                                                                              \
    X(RESTORE, "restore")                                                                          \
    X(PROPOSED, "proposed")                                                                        \
    X(CHANGED, "changed")                                                                          \
    X(CONFIG, "config")                                                                            \
    X(READ, "read")                                                                                \
    X(TRANSFER, "transfer")                                                                        \
    X(ROLE, "role")                                                                                \
    X(SUBSTATE, "substate")                                                                        \
    X(LEADER, "leader")                                                                            \
    X(DEADLINE, "deadline")                                                                        \
    X(TRACE, "trace")                                                                              \
    X(EDITED, "edited")

enum raft_effect_type {
#define X(name, text) RAFT_EFFECT_##name,
    RAFT_EFFECTS(X)
#undef X
};

/* What happened. Hosts word it for people, and some act on it: node/drain.c follows a transfer by
 * its traces. The comment after each code explains peer, a and b. MALFORMED_DROPPED with b above 0:
 * the message proves that a leader lacks the committed entry b. */
#define RAFT_TRACES(X)                                                                             \
    X(TIMEOUT, "election timeout")          /* a: ms since the leader was last heard */            \
    X(PRE_VOTE_STARTED, "pre-vote started") /* a: term asked for */                                \
    X(ELECTION_STARTED, "election started") /* a: new term */                                      \
    X(VOTE_GRANTED, "vote granted")         /* peer: candidate, a: term, b: pre */                 \
    X(VOTE_REFUSED, "vote refused")   /* peer: candidate, a: enum raft_vote_reason, b: pre */      \
    X(VOTE_RECEIVED, "vote received") /* peer: voter, a: votes so far, b: pre */                   \
    X(VOTE_DENIED, "vote denied")     /* peer: voter, a: its term, b: pre */                       \
    X(WON, "election won")            /* a: votes, b: voters */                                    \
    X(TERM_SEEN, "higher term seen")  /* peer: sender, a: the term */                              \
    X(STEPPED_DOWN, "stepped down")   /* a: enum raft_step_down_reason */                          \
    X(STALE_DROPPED, "stale message dropped")          /* peer, a: message type, b: its term */    \
    X(MALFORMED_DROPPED, "impossible message dropped") /* peer, a: message type, b: see above */   \
    X(APPEND_REFUSED, "append refused")           /* peer: leader, a: prev index, b: hint index */ \
    X(APPEND_DENIED, "append denied by follower") /* peer, a: prev index, b: hint index */         \
    X(TRUNCATED, "log truncated")                 /* a: first removed index, b: former last */     \
    X(COMMITTED, "commit index moved")            /* a: new commit, b: acks counted */             \
    X(PROBING, "peer is probed")                  /* peer, a: next index */                        \
    X(REPLICATING, "peer is replicated to")       /* peer, a: match index */                       \
    X(TRANSFER_STARTED, "leadership transfer started") /* peer */                                  \
    X(TRANSFER_ABORTED, "leadership transfer aborted") /* peer */                                  \
    X(TRANSFER_ASKED, "asked to take over")            /* peer: leader */                          \
    X(CONFIG_ADOPTED, "members changed")               /* a: index, b: voters */                   \
    X(CONFIG_DROPPED, "change of members undone")      /* a: index in force again, b: voters */    \
    X(CONFIG_COMMITTED, "change of members committed") /* a: index */                              \
    X(CAUGHT_UP, "learner caught up")                  /* peer, a: ms of its last round */         \
    X(SPACE_GONE, "no space left")                                                                 \
    X(SPACE_BACK, "space is back")                                                                 \
    X(SNAPSHOT_TAKEN, "snapshot taken")         /* a: index, b: first entry kept */                \
    X(SNAPSHOT_INSTALLED, "snapshot installed") /* a: index, b: former last index */               \
    X(SNAPSHOT_OFFERED, "snapshot offered")     /* peer, a: its index, b: index the peer wants */  \
    X(FORCED, "forced by the start state")      /* a: enum raft_role, b: term */                   \
    X(FORGOTTEN, "peer has lost entries")       /* peer, a: match index now, b: before */          \
    X(EDITED, "edited by hand")                 /* a: term now, b: last index now */               \
    X(REPAIRING, "entries are lost")            /* a: last index now, b: before */                 \
    X(REPAIRED, "lost entries received")        /* a: last index now */                            \
    X(SNAPSHOT_ABANDONED, "snapshot abandoned") /* a: its index, b: its bytes so far */            \
    X(DISK_HANGS, "the disk does not answer")   /* a: ms since a write was finished */             \
    X(REPLACED, "a voter has another data folder")        /* peer */                               \
    X(SNAPSHOT_DAMAGED, "the stored snapshot is damaged") /* a: its index */                       \
    X(PORT_CLOSED, "leader seems down")                   /* peer: leader */                       \
    X(EARLY_ELECTION, "early election")                   /* peer: former leader */

enum raft_trace_code {
#define X(name, text) RAFT_TRACE_##name,
    RAFT_TRACES(X)
#undef X
};

#define RAFT_VOTE_REASONS(X)                                                                       \
    X(TERM, "its term is lower")                                                                   \
    X(VOTED, "voted for another")                                                                  \
    X(LOG, "its log is behind")                                                                    \
    X(LEADER, "a leader is alive")                                                                 \
    X(REPAIRING, "this node has lost newer entries")

enum raft_vote_reason {
#define X(name, text) RAFT_VOTE_REASON_##name,
    RAFT_VOTE_REASONS(X)
#undef X
};

#define RAFT_STEP_DOWN_REASONS(X)                                                                  \
    X(TERM, "higher term")                                                                         \
    X(LEADER, "another leader of this term")                                                       \
    X(QUORUM, "no quorum heard")                                                                   \
    X(DISK, "disk full")                                                                           \
    X(REMOVED, "no longer a voter")                                                                \
    X(DISK_HANGS, "the disk does not answer")                                                      \
    X(ABSTAINS, "this node must not lead")

enum raft_step_down_reason {
#define X(name, text) RAFT_STEP_DOWN_##name,
    RAFT_STEP_DOWN_REASONS(X)
#undef X
};

struct raft_effect {
    enum raft_effect_type type;
    union {
        struct { /* write all of this atomically: truncate first, then append */
            uint64_t seq;
            raft_term term;
            raft_id vote;            /* 0 = none */
            raft_index commit;       /* may be stored: this write makes all up to it durable */
            raft_index truncate;     /* remove entries from here on; 0 = none */
            raft_index append_first; /* 0 = no entries */
            raft_index append_last;  /* the bytes are in the event */
            bool noop;               /* the entry is empty, like the first one of a new leader */
            const struct raft_config *config; /* the entry's configuration; NULL = none */
            raft_index install;               /* the received snapshot's index; 0 = none */
            bool keep_suffix;                 /* install: keep the entries after it */
            bool edited; /* by hand: the term may be lower, and the vote another one */
        } persist;
        struct {
            struct raft_message message;
            uint64_t after; /* send when this persist is on disk; 0 = at once */
        } send;
        struct { /* send entries after prev_index up to last_max; none of them: a heartbeat */
            raft_id peer;
            raft_term term;
            raft_index prev_index;
            raft_term prev_term; /* 0 with prev_index > 0: the host reads it from the log */
            raft_index last_max;
            raft_index commit;
            uint64_t id;
            uint64_t after; /* as in send */
        } replicate;
        struct { /* newly committed entries: each index once, in order */
            raft_index first;
            raft_index last;
        } apply;
        struct { /* fetch this snapshot from that node */
            raft_id from;
            struct raft_snapshot snapshot;
        } fetch;
        struct { /* load the received snapshot into the state machine */
            raft_index index;
            raft_term term;
        } restore;
        struct { /* the answer to a propose event */
            enum raft_refusal refusal;
            raft_index first; /* index of the first entry */
            raft_term term;
            raft_id leader; /* 0 = unknown */
        } proposed;
        struct { /* the answer to a change event */
            enum raft_refusal refusal;
            raft_index index; /* of the entry; after a joint configuration the final one follows */
        } changed;
        struct { /* the configuration in force: at start, when it changes, when it is committed */
            raft_index index;
            const struct raft_config *config;
            bool committed;
        } config;
        struct {         /* the answer to a read event, in this step or a later one */
            uint64_t id; /* of the event */
            enum raft_refusal refusal;
            raft_index index; /* answer the read when this is applied */
            raft_id leader;   /* 0 = unknown */
        } read;
        struct { /* the answer to a transfer event */
            enum raft_refusal refusal;
            raft_id to; /* the target */
        } transfer;
        struct {
            enum raft_role from;
            enum raft_role to;
            raft_term term;
        } role;
        struct {
            enum raft_substate substate;
        } substate;
        struct {            /* once for each change of leader or term */
            raft_id leader; /* 0 = unknown */
            raft_term term;
        } leader;
        struct {
            raft_time at; /* of the next time event; replaces the former; UINT64_MAX = never */
        } deadline;
        struct {                 /* the answer to an edit event */
            const char *refusal; /* why nothing was changed; NULL = it was */
        } edited;
        struct {
            enum raft_trace_code code;
            raft_id peer;
            uint64_t a;
            uint64_t b;
        } trace;
    };
};

struct raft_effects {
    const struct raft_effect *list; /* owned by the core */
    uint32_t count;
};

#endif
