/* SPDX-License-Identifier: MIT
 *
 * Follows the leader of a reading, and times each change of the leader.
 *
 * A leader "works" while it runs, and reaches a majority of voters that have not left it. A voter
 * leaves by a timeout or for a higher term. A leader whose disk hangs works until it hands over.
 * An "interruption" begins when the leader stops working:
 * - If an act has caused that, such as a kill or a cut, it begins at this act.
 * - Else it begins at the leader's last contact with a majority, and is approximate.
 * It ends with an election, which makes it a failover, or when the same leader works again. But a
 * leader that is replaced after a repair, before a majority has heard it, has not worked again.
 *
 * A voter that campaigns without a higher term, as for pre-votes, still accepts the leader's
 * entries. An interruption that only such voters cause is "unproven". It dates an election that
 * follows, but is no evidence that the leader cannot commit.
 *
 * The leader of an application needs no voters. Its interruption begins when it lacks a cluster
 * that it needs (needs.h), and is unproven for as long as it says that it leads. It also works
 * while it stops, until it gives up its role.
 *
 * outages.h adds what this does not see: whether a working leader commits.
 *
 * Durations are in cluster time, like the election timeout, so a freeze does not count. Neither
 * does a suspend of the machine: every cluster_us is a waking time (reading.h).
 */
#ifndef RAFT_VIEW_SUCCESSION_H
#define RAFT_VIEW_SUCCESSION_H

#include "view/absence.h"
#include "view/reading.h"

/* What happened to the old leader: its name in JSON, and its words. */
#define RAFT_FAILOVER_CAUSES(X)                                                                    \
    X(UNKNOWN, "unknown", "lost role")                                                             \
    X(DOWN, "down", "down")                                                                        \
    X(PAUSED, "paused", "paused")                                                                  \
    X(FROZEN, "frozen", "frozen")                                                                  \
    X(CUT_OFF, "cut_off", "cut off")                                                               \
    X(NO_QUORUM, "no_quorum", "lost quorum")                                                       \
    X(DISK, "disk", "stalled disk")                                                                \
    X(TRANSFER, "transfer", "handed over")                                                         \
    X(SUSPEND, "suspend", "suspended")                                                             \
    X(NEEDED, "needed_cluster", "lost role")                                                       \
    X(REPLACED, "replaced", "replaced") /* before it was seen to give up its role */               \
    X(RESTORE, "restore", "restored")   /* only of an outage: no failover has this cause */

enum raft_failover_cause {
#define X(name, text, words) RAFT_FAILOVER_##name,
    RAFT_FAILOVER_CAUSES(X)
#undef X
};

enum raft_failover_timing {
    RAFT_FAILOVER_UNTIMED, /* events are missing, so it has no beginning and no durations */
    RAFT_FAILOVER_EXACT,
    RAFT_FAILOVER_APPROXIMATE
};

struct raft_instant {
    raft_time cluster_us;
    uint64_t ns; /* by the caller's clock */
};

/* Returns the instant that was this cluster time before the reading's last event, which was at
 * `now`, if the clock has had its normal rate. */
struct raft_instant raft_succession_go_back(const struct raft_reading *reading,
                                            struct raft_instant now, uint64_t us);

struct raft_leadership {
    raft_id id;     /* 0 = none */
    raft_term term; /* 0 = not known */
};

/* Why a leader has lost its role although no act has stopped it. All 0 = it is not known. */
struct raft_deposal {
    struct raft_leadership by; /* the node whose higher term has deposed it, and that term */
    uint32_t step_down;        /* else 1 + the enum raft_step_down_reason that it has reported */
};

struct raft_failover {
    enum raft_failover_cause cause;
    enum raft_failover_timing timing;
    bool is_unproven; /* an interruption, while only campaigns keep the leader from a majority */
    bool
        was_frozen; /* the cluster was, during some of it, so a user may have staged the election */
    struct raft_leadership old_leader;
    struct raft_leadership new_leader;
    uint64_t restored; /* that of the reading: terms repeat after a restore */
    struct raft_instant begin;
    struct raft_instant end;
    uint64_t duration_us;
    bool has_candidate;
    uint64_t candidate_us;       /* until the first node became a candidate */
    uint64_t no_majority_us;     /* of the duration: too few nodes ran or reached each other */
    struct raft_absence absence; /* the longest one within that time */
    struct raft_deposal deposal; /* if the cause is UNKNOWN */
    struct raft_lack lack;       /* of an application's leader, if that is the cause */
    struct raft_instant proved;  /* then: when the leader gave up its role */
    uint64_t split_votes;        /* terms in which the votes were seen to be split */
    uint64_t failed_elections;   /* other terms that began meanwhile and got no leader */
};

/* A new leader may be the first sign that the old one has stopped, as between two probes. The
 * failover has then taken an unknown time. Only in frozen time can it take none. */
static inline bool raft_failover_has_duration(const struct raft_failover *failover)
{
    return failover->timing != RAFT_FAILOVER_UNTIMED &&
           (failover->duration_us > 0 || failover->was_frozen);
}

enum { RAFT_REPAIRS_MAX = 8 };
enum { RAFT_VIEW_PROBES_RENEWED_US = 1000000 }; /* by then every probe has been read again */

/* It is all 0 before the first event. */
struct raft_succession {
    struct raft_leadership leader; /* the one that was elected last */
    struct raft_instant elected;
    bool is_out;      /* it does not work */
    bool has_left;    /* it was seen down or in another role */
    bool is_stopping; /* a command has asked it to stop */
    bool is_transferring;
    raft_id transferee;    /* the node that it has asked to take over; 0 = none was seen */
    raft_time asked_us;    /* when that node has reported the request; 0 = it has not */
    struct raft_handover { /* that raftctl has requested of a server */
        bool is_open;      /* the recipe's step still runs */
        raft_time sent_us; /* when it has ended; 0 = it has not, or was refused */
        raft_id to;        /* 0 = the server chooses */
    } handover;
    bool has_hung_disk;                /* that is why it hands over */
    bool is_stalled;                   /* it has reported that it commits nothing */
    struct raft_instant stall;         /* since then */
    struct raft_failover interruption; /* while is_out */
    struct raft_leadership challenger; /* the first candidate of the highest term */
    struct raft_deposal deposal;
    raft_term working_term; /* the highest one of any node while the leader still worked */
    raft_term tallied_term; /* the last one whose votes were examined for a split */
    uint64_t split_votes;   /* since the leader last worked */
    uint32_t repairs_count;
    struct raft_repair { /* an interruption that an act has ended; the leader may not be heard since
                          */
        struct raft_failover interruption;
        raft_time at_us;
    } repairs[RAFT_REPAIRS_MAX]; /* the oldest first */
    enum { RAFT_MAJORITY_UP, RAFT_MAJORITY_STARTING, RAFT_MAJORITY_MISSING } majority;
    struct raft_absence absence; /* while the majority is missing */
    raft_time counted_us;        /* the time without a majority is counted up to here */
    uint64_t starting_us;        /* it will count once the nodes are seen to have started */
    struct raft_succession_voter {
        bool supports;
        bool may_support; /* it does, or would if it did not campaign */
        bool has_lost;    /* it has lost to the leader, and has shown no other state since */
        bool has_contact; /* `until` is a fact that the node has reported */
        struct raft_instant until; /* when it last supported the leader */
        raft_time campaigned_us;   /* when it first became a candidate after that; 0 = it has not */
    } voters[RAFT_NODES_MAX];      /* by the places of the reading */
    struct raft_failover last;     /* the last failover */
    bool is_new;                   /* the last event has shown a new leader */
    bool has_recovered; /* the last event has ended an interruption without an election */
    struct raft_failover recovery; /* that one: its cause, timing and beginning */
    struct raft_leadership hit;    /* the last leader that was killed, stopped, paused or cut off */
    struct raft_leadership at_command; /* the leader at the last command of a user */
    bool is_restoring;                 /* the nodes are being stopped for a restore */
    bool is_frozen;                    /* the whole cluster is */
    raft_time thawed_us;               /* when it last was; 0 = never */
    uint64_t group_seq; /* of the event that has created the Raft group again; 0 = none has */
};

/* Call it after the reading has got the event; ns is its time. Returns whether the event has ended
 * a failover, which is then in `last`. */
bool raft_succession_event(struct raft_succession *succession, const struct raft_reading *reading,
                           const struct raft_shm_event *event, uint64_t ns);

/* Returns whether the leader is known to be unable to commit. */
static inline bool raft_succession_is_stopped(const struct raft_succession *succession)
{
    return succession->is_out && !succession->interruption.is_unproven;
}

/* Returns the present interruption up to `now`. Call it while is_out. */
struct raft_failover raft_succession_interruption(const struct raft_succession *succession,
                                                  const struct raft_reading *reading,
                                                  struct raft_instant now);

/* Events are missing. If the leader is another one afterwards, that failover has no time. */
void raft_succession_gap(struct raft_succession *succession);

/* Call it after raft_reading_resume(). Returns the same as raft_succession_event(). */
bool raft_succession_resume(struct raft_succession *succession, const struct raft_reading *reading,
                            struct raft_instant now);

/* For the condition `new-leader`: has the view a leader that was elected after the last one that
 * was hit? The view shows a hit while the fault lasts, also if there are no events. */
bool raft_succession_is_done(struct raft_succession *succession, const struct raft_view *view);

#endif
