/* SPDX-License-Identifier: MIT
 *
 * Questions about an event that take more than one field.
 */
#ifndef RAFT_SHM_EVENT_FIELDS_H
#define RAFT_SHM_EVENT_FIELDS_H

#include "raft/config.h"
#include "shm/shm.h"

/* ROLE, SUBSTATE and LEADER have their term in the same place. */
static inline raft_term raft_shm_term_of(const struct raft_shm_event *event)
{
    return event->role.term;
}

/* Is it one of these three or a TRACE, which show that the node runs? */
static inline bool raft_shm_is_own_act(const struct raft_shm_event *event)
{
    return event->type <= RAFT_SHM_EVENT_TRACE;
}

/* A breakpoint freezes the whole cluster without an event FREEZE. */
static inline bool raft_shm_is_freezing_hit(const struct raft_shm_event *event)
{
    return event->data.change == RAFT_SHM_CHANGE_HIT && event->data.action == RAFT_BREAK_FREEZE;
}

/* Has the machine slept while the cluster's clock ran? */
static inline bool raft_shm_is_suspend(const struct raft_shm_event *event)
{
    return event->data.change == RAFT_SHM_CHANGE_SUSPENDED && event->suspend.cluster_us != 0;
}

/* PROCESS */
static inline bool raft_shm_has_ended(const struct raft_shm_event *event)
{
    return event->process.state == RAFT_SHM_PROCESS_DOWN ||
           event->process.state == RAFT_SHM_PROCESS_BACKOFF;
}

/* PROCESS, if the node is DOWN: has it ended while no supervisor ran? Then the event has no pid,
 * exit code or signal, and its time is not that of the end. */
static inline bool raft_shm_is_found_dead(const struct raft_shm_event *event)
{
    return event->process.pid == 0 && event->process.exit_code == -1 &&
           event->process.exit_signal == 0;
}

/* SUBSTATE: does this substate come with every write? */
static inline bool raft_shm_is_routine(uint64_t substate)
{
    return substate == RAFT_SUBSTATE_SYNCED || substate == RAFT_SUBSTATE_PREPARED ||
           substate == RAFT_SUBSTATE_COMMITTED || substate == RAFT_SUBSTATE_SENT_HEARTBEAT ||
           substate == RAFT_SUBSTATE_SENT_ENTRIES || substate == RAFT_SUBSTATE_SENT_COMMIT;
}

static inline void raft_shm_set_members(struct raft_shm_event *event,
                                        const struct raft_config *config)
{
    event->data.members.count = config->count;
    for (uint32_t i = 0; i < config->count; i++) {
        event->data.members.ids[i] = config->members[i].id;
        event->data.members.flags[i] = (uint8_t)config->members[i].flags;
    }
}

static inline struct raft_config raft_shm_members_of(const struct raft_shm_event *event)
{
    struct raft_config config = {.count = 0};
    for (uint32_t i = 0; i < event->data.members.count; i++) { /* All fit. */
        (void)raft_config_set(&config, event->data.members.ids[i], event->data.members.flags[i]);
    }
    return config;
}

#endif
