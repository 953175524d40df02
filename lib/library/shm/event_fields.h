/* SPDX-License-Identifier: MIT
 *
 * Names for the numbers a to d of an event. Each comment lists the types and traces that have it.
 */
#ifndef RAFT_SHM_EVENT_FIELDS_H
#define RAFT_SHM_EVENT_FIELDS_H

#include "shm/shm.h"

/* ROLE, SUBSTATE, LEADER, a verdict, and the traces of terms, elections and granted votes */
static inline raft_term raft_shm_term_of(const struct raft_shm_event *event)
{
    return event->c;
}

/* ROLE, SUBSTATE: the new enum raft_role */
static inline uint64_t raft_shm_role_of(const struct raft_shm_event *event)
{
    return event->b;
}

/* PROCESS: enum raft_shm_process */
static inline uint64_t raft_shm_process_of(const struct raft_shm_event *event)
{
    return event->a;
}

/* PROCESS, if the node is DOWN: has it ended while no supervisor ran? Then the event has no pid,
 * exit code or signal, and its time is not that of the end. */
static inline bool raft_shm_is_found_dead(const struct raft_shm_event *event)
{
    return event->b == 0 && event->c == UINT64_MAX && event->d == 0;
}

/* SUBSTATE: does the substate in a come with every write? */
static inline bool raft_shm_is_routine(uint64_t substate)
{
    return substate == RAFT_SUBSTATE_SYNCED || substate == RAFT_SUBSTATE_PREPARED ||
           substate == RAFT_SUBSTATE_COMMITTED || substate == RAFT_SUBSTATE_SENT_HEARTBEAT ||
           substate == RAFT_SUBSTATE_SENT_ENTRIES || substate == RAFT_SUBSTATE_SENT_COMMIT;
}

/* TRACE: enum raft_trace_code */
static inline uint64_t raft_shm_trace_of(const struct raft_shm_event *event)
{
    return event->a;
}

/* TRACE: the other node, such as the voter or the candidate; 0 = none */
static inline raft_id raft_shm_peer_of(const struct raft_shm_event *event)
{
    return (raft_id)event->b;
}

/* The traces of votes */
static inline bool raft_shm_is_pre_vote(const struct raft_shm_event *event)
{
    return event->d != 0;
}

/* The traces of entries and of members */
static inline raft_index raft_shm_index_of(const struct raft_shm_event *event)
{
    return event->c;
}

#endif
