/* SPDX-License-Identifier: MIT
 *
 * The timers of a node. Each is a deadline somewhere in the state; the host learns the next one and
 * returns with a time event. A test can pause them by name: a paused timer keeps its deadline, but
 * does not fire.
 */
#include <sys/param.h>

#include "raft/state.h"

static void list_timers(const struct raft *r, raft_time at[RAFT_TIMER_COUNT]);

bool raft_timer_is_due(const struct raft *r, enum raft_timer timer)
{
    raft_time at[RAFT_TIMER_COUNT];
    list_timers(r, at);
    return (r->paused_timers >> timer & 1) == 0 && r->now >= at[timer];
}

/* Returns when the next timer fires. */
raft_time raft_timers_next(const struct raft *r)
{
    raft_time at[RAFT_TIMER_COUNT];
    raft_time next = RAFT_NEVER;
    list_timers(r, at);

    for (uint32_t i = 0; i < RAFT_TIMER_COUNT; i++) {
        if ((r->paused_timers >> i & 1) == 0 && at[i] < next) {
            next = at[i];
        }
    }

    return next;
}

/* Sets the mask of paused timers. An election timeout that has passed during the pause begins anew,
 * so that a pause alone causes no election. */
void raft_timers_pause(struct raft *r, uint32_t paused)
{
    r->paused_timers = paused;
    if (raft_timer_is_due(r, RAFT_TIMER_ELECTION)) {
        raft_members_reset_timer(r);
    }
}

/* Returns a deadline whose remaining time has grown as the election timeout is about to. */
static raft_time stretch(const struct raft *r, raft_time deadline, raft_time election_timeout)
{
    if (deadline == RAFT_NEVER || deadline <= r->now) {
        return deadline;
    }

    double factor = (double)election_timeout / (double)r->options.election_timeout;
    return r->now + (raft_time)((double)(deadline - r->now) * factor);
}

/* A node with a wrong clock behaves like one with other durations, from this moment on. */
void raft_timers_retime(struct raft *r, raft_time election_timeout, raft_time heartbeat_interval)
{
    ASSERT(election_timeout > 1 && heartbeat_interval > 0);
    r->election_deadline = stretch(r, r->election_deadline, election_timeout);
    r->granted_until = stretch(r, r->granted_until, election_timeout);

    if (r->role == RAFT_ROLE_LEADER) {
        r->as_leader.heartbeat_at = stretch(r, r->as_leader.heartbeat_at, election_timeout);
        r->as_leader.transfer_at = stretch(r, r->as_leader.transfer_at, election_timeout);
    } else if (r->role == RAFT_ROLE_CANDIDATE) {
        r->candidate.resend_at = stretch(r, r->candidate.resend_at, election_timeout);
    }

    r->options.election_timeout = election_timeout;
    r->options.heartbeat_interval = heartbeat_interval;
}

void raft_timers(const struct raft *r, struct raft_timers *timers)
{
    timers->paused = r->paused_timers;
    list_timers(r, timers->at);
}

static void list_timers(const struct raft *r, raft_time at[RAFT_TIMER_COUNT])
{
    for (uint32_t i = 0; i < RAFT_TIMER_COUNT; i++) {
        at[i] = RAFT_NEVER;
    }

    switch (r->role) {
    case RAFT_ROLE_FOLLOWER:
        at[RAFT_TIMER_ELECTION] = r->election_deadline;
        at[RAFT_TIMER_READ] = raft_read_deadline(r, 0);
        break;
    case RAFT_ROLE_CANDIDATE:
        at[RAFT_TIMER_ELECTION] = r->election_deadline;
        if (!raft_election_is_alone(r)) {
            at[RAFT_TIMER_VOTE] = r->candidate.resend_at;
        }
        break;
    case RAFT_ROLE_LEADER:
        if (r->as_leader.peers_count > 0) {
            at[RAFT_TIMER_HEARTBEAT] = r->as_leader.heartbeat_at;
        }
        if (r->as_leader.transferee != 0) {
            at[RAFT_TIMER_TRANSFER] = MAX(r->as_leader.transfer_at, r->as_leader.transfer_held_at);
        }
        break;
    }
}
