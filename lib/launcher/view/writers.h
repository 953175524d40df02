/* SPDX-License-Identifier: MIT
 *
 * Follows when clients were writing to a socket server, and what happened while none was.
 *
 * Such a server does not report that writes wait, so `load` and `chaos` do (supervisor/writers.h),
 * and outages.h lists their waits. That list bounds the outages only if they were writing during
 * every "disturbance": a fault, an ailment, or a change of a process, the leader or the members.
 */
#ifndef RAFT_VIEW_WRITERS_H
#define RAFT_VIEW_WRITERS_H

#include "view/succession.h"

enum {
    RAFT_WRITERS_WAIT_US = 250000, /* a shorter wait has no event */
    RAFT_WRITERS_LEASE_MS = 600    /* the end of the clients has its event only after this time */
};

/* It is all 0 before the first event. */
struct raft_writers {
    enum { RAFT_WRITERS_NONE, RAFT_WRITERS_TRYING, RAFT_WRITERS_WRITING } state;
    raft_time begun;               /* when they began to try */
    raft_time ended;               /* when they were last seen, after they had written */
    uint64_t pause_us;             /* the longest one between two writes */
    uint32_t faults_count;         /* that are active, and affect nodes */
    struct raft_instant disturbed; /* the last disturbance */
    raft_time missed;              /* the last one that no client has seen; 0 = none */
};

/* Call it after the reading has got the event. */
void raft_writers_event(struct raft_writers *writers, const struct raft_reading *reading,
                        const struct raft_shm_event *event, struct raft_instant now);

/* Notes a disturbance that the events alone do not show. */
void raft_writers_disturb(struct raft_writers *writers, struct raft_instant now);

/* Notes that nothing is known of the clients after this time. */
void raft_writers_stop(struct raft_writers *writers, raft_time last_seen, raft_time now);

static inline bool raft_writers_are_writing(const struct raft_writers *writers)
{
    return writers->state == RAFT_WRITERS_WRITING;
}

static inline bool raft_writers_have_written(const struct raft_writers *writers)
{
    return raft_writers_are_writing(writers) || writers->ended != 0;
}

/* Returns whether a client has written after this time, and has seen every disturbance since. */
bool raft_writers_have_seen_all(const struct raft_writers *writers, raft_time from);

#endif
