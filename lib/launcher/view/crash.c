/* SPDX-License-Identifier: MIT */
/* Decides from the data of an event, which may be that of an older release. */
#include "view/crash.h"

#include <signal.h>

bool raft_view_is_crash(const struct raft_shm_event *event)
{
    if (event->type != RAFT_SHM_EVENT_PROCESS || event->process.state != RAFT_SHM_PROCESS_DOWN) {
        return false;
    }

    /* The supervisor has refused this start, as it does until a restored node is up. */
    if (event->process.pid == 0) {
        return false;
    }

    if (event->data.down == RAFT_SHM_DOWN_BY_DISK || event->data.down == RAFT_SHM_DOWN_BY_KILL) {
        return false;
    }
    if (event->data.down == RAFT_SHM_DOWN_BY_SIGNAL) {
        return true;
    }

    /* Commands and breakpoints send these signals, and so do users to a built-in node. */
    uint64_t signal = event->process.exit_signal;
    if (signal != 0) {
        return signal != SIGKILL && signal != SIGTERM && signal != SIGINT;
    }

    return event->data.down == RAFT_SHM_DOWN_UNASKED && event->process.exit_code > 0 &&
           event->process.exit_code != RAFT_SHM_EXIT_REMOVED;
}
