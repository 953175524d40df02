/* SPDX-License-Identifier: MIT */
/* Adds the state of election timers to trace events. */
#include "shm/timers.h"

#include <sys/param.h>

#include "base/units.h"
#include "raft/config.h"
#include "raft/effect.h"
#include "raft/known.h"
#include "shm/reach.h"

/* Reads the record of another voter that runs and may become a candidate. */
static bool read_other_voter(const struct raft_shm *shm, uint32_t slot,
                             const struct raft_config *config, struct raft_shm_node *record)
{
    struct raft_shm_service service;

    /* The record must be of the process that runs now: one that has ended leaves its record
     * behind. */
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

static bool has_heard_majority(const struct raft_shm_node *leader, raft_time since)
{
    struct raft_reach reach = {.members = leader->config};
    raft_reach_enable(&reach, leader->id);

    for (uint32_t i = 0; i < leader->peers_count; i++) {
        if (leader->peers[i].heard >= since) {
            raft_reach_enable(&reach, leader->peers[i].id);
        }
    }

    return raft_reach_has_majority(&reach, leader->id);
}

/* Some messages of a program may not be read. So their absence does not prove "never". */
raft_time raft_shm_last_contact(const struct raft_shm_node *record)
{
    bool is_own = raft_is_native(record->unknown);
    if (record->role != RAFT_ROLE_LEADER) {
        return is_own ? MAX(record->heard, RAFT_SHM_CONTACT_NEVER) : record->heard;
    }

    if (!is_own) {
        return RAFT_SHM_CONTACT_UNKNOWN;
    }

    /* A lone voter needs no reply. A leader's `heard` is the time of its last step. */
    if (has_heard_majority(record, UINT64_MAX)) {
        return record->heard;
    }

    /* Finds the latest time since which a majority has replied. */
    raft_time last = RAFT_SHM_CONTACT_NEVER;
    for (uint32_t i = 0; i < record->peers_count; i++) {
        if (record->peers[i].heard > last && has_heard_majority(record, record->peers[i].heard)) {
            last = record->peers[i].heard;
        }
    }

    return last;
}

void raft_shm_add_contact(struct raft_shm_event *event, raft_time now, raft_time contact)
{
    bool has_field =
        event->type == RAFT_SHM_EVENT_ROLE || event->type == RAFT_SHM_EVENT_LEADER ||
        (event->type == RAFT_SHM_EVENT_TRACE && event->trace.code == RAFT_TRACE_TERM_SEEN);

    if (has_field && contact != RAFT_SHM_CONTACT_UNKNOWN) {
        raft_time ago = now > contact ? now - contact : 1;
        event->data.heard_ago_us = contact == RAFT_SHM_CONTACT_NEVER
                                       ? RAFT_SHM_NEVER_HEARD
                                       : (uint32_t)MIN(ago, RAFT_SHM_NEVER_HEARD - 1);
    }
}
