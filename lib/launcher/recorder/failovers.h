/* SPDX-License-Identifier: MIT
 *
 * The failovers of a run, for the dashboard, the report and `timeline`.
 *
 * A failover begins with the event that takes the leader out, and ends when a node is elected. A
 * leader that comes back and goes on in its term makes none. If no event shows the beginning, as
 * with lossy links, the failover is listed without a duration. Connected clusters have no list.
 *
 * Durations are in cluster time, like the election timeout, so a freeze does not count.
 */
#ifndef RAFT_RECORDER_FAILOVERS_H
#define RAFT_RECORDER_FAILOVERS_H

#include "shm/event.h"
#include "json/json.h"

struct raft_timeline;
struct raft_view;

/* What happened to the old leader: its name in JSON, and its words. */
#define RAFT_FAILOVER_CAUSES(X)                                                                    \
    X(UNKNOWN, "unknown", "lost role")                                                             \
    X(DOWN, "down", "down")                                                                        \
    X(PAUSED, "paused", "paused")                                                                  \
    X(FROZEN, "frozen", "frozen")                                                                  \
    X(CUT_OFF, "cut_off", "cut off")                                                               \
    X(NO_QUORUM, "no_quorum", "lost quorum")                                                       \
    X(DISK, "disk", "disk hung")                                                                   \
    X(TRANSFER, "transfer", "handed over")

enum raft_failover_cause {
#define X(name, text, words) RAFT_FAILOVER_##name,
    RAFT_FAILOVER_CAUSES(X)
#undef X
};
const char *raft_failover_cause_words(enum raft_failover_cause cause);

struct raft_failover {
    enum raft_failover_cause cause; /* UNKNOWN: it has no beginning and no durations */
    raft_id old_leader;
    raft_id new_leader;
    raft_term old_term; /* 0 = unknown */
    raft_term new_term;
    uint64_t begin; /* in the time of the timeline */
    uint64_t end;
    bool has_candidate;
    uint64_t candidate_us; /* until the first node became a candidate */
    uint64_t duration_us;
    uint64_t no_majority_us; /* of the duration: too few nodes ran or reached each other */
};

struct raft_failovers {
    size_t count;
    size_t room;
    struct raft_failover *list; /* the oldest first; owned. A full list loses its older half */
    struct raft_failover_watch {
        struct raft_failover next; /* its old leader is the one that was elected last; 0 = none */
        raft_time begin_us;        /* of `next`, in cluster time */
        bool has_left;             /* no later event can begin or cancel `next` */
        raft_time counted_us;      /* no_majority_us is counted up to this time */
        bool lacks_majority;       /* since then */
        bool is_frozen;
        bool is_transferring;
        raft_time hung_us; /* for which its disk had hung when it began to hand over */
    } watch;
    struct raft_sides network;
    uint32_t voters; /* as a leader has counted them; 0 = none has */
    uint64_t seq;    /* of the last event */
    uint64_t gaps;   /* that of the timeline at the last event */
};

/* Updates timeline->failovers. raft_timeline_event() calls it after each event. */
void raft_failovers_event(struct raft_timeline *timeline, const struct raft_shm_event *event);

/* Goes on with this state after a gap. raft_timeline_resume() calls it. */
void raft_failovers_resume(struct raft_timeline *timeline, const struct raft_view *view);

/* Returns the failover that made the present leader; NULL = none, or the next one has begun. */
const struct raft_failover *raft_failovers_present(const struct raft_failovers *failovers);

/* The durations of failovers. Transfers and those without a duration are not counted. */
struct raft_failover_summary {
    size_t count;
    size_t no_majority_count; /* of these */
    uint64_t median_us;
    uint64_t worst_us;
};
/* Sums up the failovers that have ended at `from` or later. */
struct raft_failover_summary raft_failovers_summarize(const struct raft_failovers *failovers,
                                                      uint64_t from);

/* Adds "failovers" and "failover_summary" to an object, from the beginning of the timeline on. Its
 * times must be in ns. */
void raft_failovers_add_json(const struct raft_timeline *timeline, struct raft_json *json);

#endif
