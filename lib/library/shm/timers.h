/* SPDX-License-Identifier: MIT
 *
 * Adds information about election timers to the fields of two trace events:
 *
 * RAFT_TRACE_TIMEOUT, unless a command caused it or another voter is a candidate already: `peer` is
 * the voter whose election timeout would have ended next, and `peer_left_ms` its time left.
 *
 * RAFT_TRACE_VOTE_REFUSED with RAFT_VOTE_REASON_LEADER: the upper half of `refusal` is 1 + the ms
 * since this node heard its leader, or 0 = unknown. Use it only through the functions below.
 *
 * An event by which a node may leave its leader also says when they were last in contact.
 */
#ifndef RAFT_SHM_TIMERS_H
#define RAFT_SHM_TIMERS_H

#include "shm/shm.h"

/* Adds the next timer to the TIMEOUT event of the node in this slot, as described above. */
void raft_shm_add_next_timer(const struct raft_shm *shm, uint32_t slot,
                             struct raft_shm_event *event);

/* Adds to a VOTE_REFUSED event how long ago the node heard its leader. `now` and `heard` are
 * microseconds of one clock; heard 0 = never. */
void raft_shm_add_heard(struct raft_shm_event *event, raft_time now, raft_time heard);

/* Two times of a last contact that stand for no moment. NEVER is earlier than any real one. */
enum { RAFT_SHM_CONTACT_UNKNOWN = 0, RAFT_SHM_CONTACT_NEVER = 1 };

/* Returns when a follower has last heard its leader, or a leader a majority. */
raft_time raft_shm_last_contact(const struct raft_shm_node *record);

#define RAFT_SHM_NEVER_HEARD UINT32_MAX /* in heard_ago_us */

/* Sets heard_ago_us, if the event has that field. `contact` is from before the event. */
void raft_shm_add_contact(struct raft_shm_event *event, raft_time now, raft_time contact);

static inline uint32_t raft_shm_vote_reason(const struct raft_shm_event *event)
{
    return (uint32_t)event->trace.refusal; /* enum raft_vote_reason */
}

static inline uint32_t raft_shm_leader_heard(const struct raft_shm_event *event)
{
    return (uint32_t)(event->trace.refusal >> 32);
}

#endif
