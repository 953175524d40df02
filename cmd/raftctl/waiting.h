/* SPDX-License-Identifier: MIT
 *
 * Waits until a condition is true: for `wait`, `up`, `transfer` and `snapshot`.
 *
 * It sleeps on the table's bell and follows the event rings; nothing is polled. What changes with
 * time alone (a hold, the end of a fault, a leader that is no longer heard) has a deadline in the
 * view or in the condition, and the sleep ends there. A second thread watches the processes
 * (exit_watcher.h), because the supervisor may be dead.
 */
#ifndef RAFTCTL_WAITING_H
#define RAFTCTL_WAITING_H

#include "command.h"
#include "view/condition.h"

struct waiting {
    struct raft_condition *condition; /* borrowed */
    struct raft_condition *or_fail;   /* borrowed; NULL = none: true ends it with 1 */
    uint64_t after;                   /* deaths with a higher seq are news */
    uint64_t timeout_ms;
    uint64_t hold_ms;   /* the condition must stay true this long */
    bool deaths_matter; /* an unexpected death ends it with 20 */
    /* For `up`: no node may be starting still, and so many deaths that no majority is left end it
     * with 1 and their cause. */
    bool quorum_matters;
    /* If set, the condition counts only after an event for which this is true. It gets the events
     * after `after`. */
    bool (*is_awaited)(const struct raft_shm_event *event, const struct waiting *waiting);
    raft_id node; /* for is_awaited */
    raft_index index;
    const char *late; /* what to print after the timeout; NULL = that the condition is not true */
};

/* The exit code: 0 true, 1 or_fail, 3 the cluster went down, 20, 124 (explained on stderr). The
 * cluster must be open. The last view is left in call->view. */
int waiting_run(struct call *call, struct waiting *waiting);

/* The same with the condition as a person types it. */
int waiting_for(struct call *call, struct waiting *waiting, const char *condition);

/* Parses a condition of the user, and checks its nodes if the cluster is open. An error is fatal;
 * its message begins with prefix. */
void waiting_parse(const struct call *call, int argc, const char *const *argv, uint64_t after,
                   const char *prefix, struct raft_condition **condition);

/* Gives the condition the events after the cursor, looks again, and returns whether it is true. */
bool waiting_test(struct call *call, struct raft_condition *condition,
                  struct raft_shm_cursor *cursor);

/* After a leader was found, gives the other servers a second to show that they follow it.
 * Waits again if the leader is lost meanwhile. Takes and returns the exit code of the wait. */
int waiting_settle(struct call *call, struct waiting *waiting, int code);

#endif
