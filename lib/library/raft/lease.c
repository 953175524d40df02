/* SPDX-License-Identifier: MIT
 *
 * Leases for reads (Raft thesis 6.4.1), off by default. raft.h has the conditions on clocks.
 *
 * A leader that a majority answered recently may answer reads at once: this majority elects no
 * other leader before an election timeout has passed. The lease counts from the time of the
 * request, not of its answer. It ends with a transfer, and for the rest of the term once a
 * TimeoutNow was sent.
 *
 * So after a voter has heard a leader, or has just started, it neither votes nor campaigns for an
 * election timeout, in any term.
 *
 * The leader does not store the time of each request. It keeps a ring of marks (read.h), each with
 * a request number and a time. The newest mark up to a request is a lower bound of its time.
 */
#include "raft/state.h"

enum { MARKS_PER_TIMEOUT = 16 }; /* at most */

static raft_time find_time(const struct raft_leader *leader, uint64_t number);

/* Adds a mark: all requests from the next one on are made now or later. */
void raft_lease_mark(struct raft *r)
{
    struct raft_leader *leader = &r->as_leader;
    struct raft_lease_mark *newest = &leader->marks[leader->marks_count % RAFT_LEASE_MARKS];
    if (leader->marks_count > 0 &&
        r->now - leader->marked < r->options.election_timeout / MARKS_PER_TIMEOUT) {
        return;
    }

    newest->number = r->next_id - leader->first_id;
    newest->at = r->now;
    leader->marked = r->now;
    leader->marks_count++;
}

/* The peer has answered request `number`: its lease begins when that request was made. */
void raft_lease_extend(const struct raft *r, struct raft_peer *peer, uint64_t number)
{
    if (!r->options.lease_reads) {
        return;
    }

    raft_time at = find_time(&r->as_leader, number);
    if (at > peer->lease_from) {
        peer->lease_from = at;
    }
}

/* Whether the leader may answer a read now without a round of heartbeats. */
bool raft_lease_holds(const struct raft *r)
{
    raft_time length = r->options.election_timeout;
    if (!r->options.lease_reads || r->as_leader.transferee != 0 || r->as_leader.timeout_now_ever) {
        return false;
    }

    /* The clocks of the voters may be faster than ours, and their promise then ends earlier. */
    length -= length * r->options.clock_drift_permille / 1000;
    return raft_quorum_grants_lease(r, length);
}

/* Grants the present leader a lease from now on. */
void raft_lease_grant(struct raft *r)
{
    r->granted_until = r->now + r->options.election_timeout;
}

/* Whether this node must still refuse to vote and to campaign. */
bool raft_lease_is_granted(const struct raft *r)
{
    return r->options.lease_reads && r->now < r->granted_until;
}

/* Returns the time of the newest mark up to a request; 0 if the mark is gone. */
static raft_time find_time(const struct raft_leader *leader, uint64_t number)
{
    uint32_t count =
        leader->marks_count < RAFT_LEASE_MARKS ? leader->marks_count : RAFT_LEASE_MARKS;

    raft_time at = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (leader->marks[i].number <= number && leader->marks[i].at > at) {
            at = leader->marks[i].at;
        }
    }
    return at;
}
