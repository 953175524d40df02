/* SPDX-License-Identifier: MIT
 *
 * Names the states of a node, and tells routine events from notable ones (history.h).
 */
#include "narrator/history.h"

const struct raft_narrator_state raft_narrator_states[RAFT_TIMELINE_STATES_COUNT] = {
    [RAFT_TIMELINE_UNKNOWN] = {"-", ' '},
    [RAFT_TIMELINE_FOLLOWER] = {"follower", '.'},
    [RAFT_TIMELINE_INSTALLING] = {"gets snapshot", '>'},
    [RAFT_TIMELINE_PAUSED] = {"paused", ':'},
    [RAFT_TIMELINE_DOWN] = {"down", '_'},
    [RAFT_TIMELINE_PRE_VOTE] = {"pre-vote", '~'},
    [RAFT_TIMELINE_CANDIDATE] = {"candidate", '^'},
    [RAFT_TIMELINE_STALE] = {"stale leader", '-'},
    [RAFT_TIMELINE_LEADER] = {"leader", '='},
};

bool raft_narrator_is_routine(const struct raft_shm_event *event)
{
    if (event->data.change == RAFT_SHM_CHANGE_READY) {
        return true;
    }

    if (event->type == RAFT_SHM_EVENT_ROLE) {
        return event->role.to != RAFT_ROLE_LEADER;
    }

    if (event->type == RAFT_SHM_EVENT_PROCESS) { /* UP or DOWN follows. */
        return event->process.state == RAFT_SHM_PROCESS_STARTING ||
               event->process.state == RAFT_SHM_PROCESS_STOPPING;
    }

    if (event->type != RAFT_SHM_EVENT_TRACE) {
        return event->type == RAFT_SHM_EVENT_SUBSTATE || event->type == RAFT_SHM_EVENT_LEADER;
    }

    static const uint64_t notable[] = {
        RAFT_TRACE_TIMEOUT,          RAFT_TRACE_WON,
        RAFT_TRACE_STEPPED_DOWN,     RAFT_TRACE_TRUNCATED,
        RAFT_TRACE_TRANSFER_STARTED, RAFT_TRACE_TRANSFER_ABORTED,
        RAFT_TRACE_SPACE_GONE,       RAFT_TRACE_SPACE_BACK,
        RAFT_TRACE_SNAPSHOT_TAKEN,   RAFT_TRACE_SNAPSHOT_INSTALLED,
        RAFT_TRACE_REPAIRING,        RAFT_TRACE_REPAIRED,
        RAFT_TRACE_DISK_HANGS,       RAFT_TRACE_EARLY_ELECTION,
        RAFT_TRACE_SNAPSHOT_OFFERED,
    };

    for (size_t i = 0; i < sizeof notable / sizeof notable[0]; i++) {
        if (event->trace.code == notable[i]) {
            return false;
        }
    }

    return true;
}
