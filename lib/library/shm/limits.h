/* SPDX-License-Identifier: MIT
 *
 * Timeouts on which a node and its supervisor must agree.
 */
#ifndef RAFT_SHM_LIMITS_H
#define RAFT_SHM_LIMITS_H

enum {
    RAFT_HANDOVER_MS = 1000, /* that a leader may take to hand over after SIGTERM */
    RAFT_STOP_MS = 10000     /* from SIGTERM to SIGKILL, unless the request gives another time */
};

static_assert(RAFT_HANDOVER_MS * 2 <= RAFT_STOP_MS, "a slow leader ends by itself, too");

#endif
