/* SPDX-License-Identifier: MIT
 *
 * Future events of a world, ordered by time and then by the order in which they were scheduled.
 */
#ifndef RAFT_SIM_QUEUE_H
#define RAFT_SIM_QUEUE_H

#include "sim/datagram.h"

enum raft_sim_event_kind {
    RAFT_SIM_EVENT_DATAGRAM,  /* arrives */
    RAFT_SIM_EVENT_DISK,      /* the first operation of a disk may be finished */
    RAFT_SIM_EVENT_RELEASE,   /* the time for which a disk is held may be over */
    RAFT_SIM_EVENT_CLIENT,    /* wakes */
    RAFT_SIM_EVENT_FAULT,     /* a fault of kind number is injected */
    RAFT_SIM_EVENT_FAULT_END, /* ended_fault ends for node number */
    RAFT_SIM_EVENT_REFUSAL,   /* node number gets this hint (hints.h) about peer */
    RAFT_SIM_EVENT_DISCONNECT /* the same */
};

/* The time of a datagram that a story holds back. */
#define RAFT_SIM_NEVER UINT64_MAX

struct raft_sim_event {
    raft_time at;
    enum raft_sim_event_kind kind;
    uint32_t number; /* node id, client or kind of fault */
    /* DISK: the life of the process. CLIENT: its turn. An event with an older value is ignored.
     * FAULT: 0 = periodic, 1 = single, more = a later step of a fault, in its own encoding. */
    uint64_t epoch;
    raft_id peer;                       /* REFUSAL, DISCONNECT */
    uint32_t ended_fault;               /* FAULT_END: enum raft_sim_fault */
    struct raft_sim_datagram *datagram; /* owned */
};

/* An event stays at one index ("place") of `events`. Only these small keys are sorted. */
struct raft_sim_key {
    raft_time at;
    uint64_t order; /* of scheduling, with the event's place in the low bits: breaks ties */
};

struct raft_sim_queue {
    struct raft_sim_key *keys;     /* sorted; the key of the next event is the last */
    struct raft_sim_event *events; /* by place */
    uint32_t *places;              /* a stack: free places are those from count on */
    size_t count;
    size_t capacity; /* of all three */
    uint64_t seq;    /* counts the pushed events */
};

void raft_sim_queue_push(struct raft_sim_queue *queue, const struct raft_sim_event *event);
bool raft_sim_queue_pop(struct raft_sim_queue *queue, raft_time until,
                        struct raft_sim_event *event);
/* The event that is due after `after` others; nullptr = there are not so many. */
const struct raft_sim_event *raft_sim_queue_at(const struct raft_sim_queue *queue, size_t after);
/* Removes the event that raft_sim_queue_at() returns for `after`, and copies it to `event`. */
void raft_sim_queue_take(struct raft_sim_queue *queue, size_t after, struct raft_sim_event *event);
/* The time of the next event; UINT64_MAX = there is none. */
raft_time raft_sim_queue_next(const struct raft_sim_queue *queue);
void raft_sim_queue_finish(struct raft_sim_queue *queue);

#endif
