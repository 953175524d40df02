/* SPDX-License-Identifier: MIT */
/* Adds the state of election timers to trace events. */
#include "shm/timers.h"

#include "raft/config.h"

enum { US_PER_MS = 1000 };

/* Reads the record of another voter that runs and may become a candidate. */
static bool read_other_voter(const struct raft_shm *shm, uint32_t slot,
                             const struct raft_config *config, struct raft_shm_node *record)
{
    struct raft_shm_service service;
    return raft_shm_service_read(shm, slot, &service) && service.id != 0 &&
           service.process == RAFT_SHM_PROCESS_UP && raft_shm_node_read(shm, slot, record) &&
           record->incarnation == service.incarnation && record->role != RAFT_ROLE_LEADER &&
           (raft_config_flags(config, service.id) & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) !=
               0;
}

void raft_shm_add_next_timer(const struct raft_shm *shm, uint32_t slot,
                             struct raft_shm_event *event)
{
    raft_time now = raft_shm_now(shm);
    raft_time first = UINT64_MAX;
    raft_id id = 0;
    struct raft_shm_node own;
    struct raft_shm_node other;
    if (!raft_shm_node_read(shm, slot, &own)) {
        return;
    }
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (i == slot || !read_other_voter(shm, i, &own.config, &other)) {
            continue;
        }
        if (other.role == RAFT_ROLE_CANDIDATE || other.election_deadline <= now) {
            return; /* This node's timeout is not the first. */
        }
        if (other.election_deadline < first) {
            id = other.id;
            first = other.election_deadline;
        }
    }
    event->trace.peer = id;
    event->trace.peer_left_ms = id != 0 ? (first - now) / US_PER_MS : 0;
}

void raft_shm_add_heard(struct raft_shm_event *event, raft_time now, raft_time heard)
{
    uint64_t ago = heard != 0 && now >= heard ? (now - heard) / US_PER_MS + 1 : 0;
    /* The lower half keeps the reason of the refusal. */
    event->trace.refusal |= (ago < UINT32_MAX ? ago : UINT32_MAX) << 32;
}
