/* SPDX-License-Identifier: MIT
 *
 * Waits until a condition is true: for `wait`, `up`, `transfer` and `snapshot`.
 *
 * The command sleeps on the futex of the status table (the bell), and reads new events when it
 * wakes. Some things change with time alone, such as the end of a fault or of hold_ms. They have a
 * deadline, and the sleep ends there. A second thread watches the processes (exit_watcher.h),
 * because the supervisor may be dead.
 */
#ifndef RAFTCTL_WAITING_H
#define RAFTCTL_WAITING_H

#include "command/command.h"
#include "view/condition.h"

struct waiting {
    struct raft_condition *condition; /* borrowed */
    struct raft_condition *or_fail;   /* borrowed; the wait fails if it is true; nullptr = none */
    uint64_t after;                   /* only deaths with a higher event seq count */
    uint64_t timeout_ms;
    uint64_t hold_ms;   /* the condition must stay true this long */
    bool deaths_matter; /* an unexpected death ends the wait with EXIT_NODE_DIED */
    /* For `up`: also waits until no node is starting. Fails if so many nodes die that no majority
     * is left. */
    bool quorum_matters;
    bool needs_all; /* it then fails as soon as one node has died and stays down */
    /* If set, the condition counts only after an event for which this is true. It gets the events
     * after `after`, up to that one. */
    bool (*is_awaited)(const struct raft_shm_event *event, const struct waiting *waiting);
    raft_id node;     /* for is_awaited; the wait ends if this node ends; 0 = none */
    raft_index index; /* for is_awaited */
    bool needs_vote;  /* also waits until `node` has its vote */
    uint32_t voters;  /* also waits until a committed configuration has this many; 0 = any */
    const char
        *late; /* what to print after the timeout; nullptr = that the condition is not true */
    /* If set, it is asked whenever the condition would end the wait. It returns why the wait must
     * go on, or nullptr. is_new: the condition has become true since the last call. */
    const char *(*find_obstacle)(struct call *call, const struct waiting *waiting, bool is_new);
};

/* Returns EXIT_DONE if the condition became true. Any other exit code is explained on stderr. The
 * cluster must be open. The last view is left in call->view. */
int waiting_run(struct call *call, struct waiting *waiting);

/* The same with the condition as a person types it. */
int waiting_for(struct call *call, struct waiting *waiting, const char *condition);

/* Parses a condition of the user, and checks its nodes if the cluster is open. An error is fatal;
 * its message begins with prefix. */
void waiting_parse(const struct call *call, int argc, const char *const *argv, uint64_t after,
                   const char *prefix, struct raft_condition **condition);

/* Gives the condition the events after the cursor, refreshes the view, and tests the condition. */
bool waiting_test(struct call *call, struct raft_condition *condition,
                  struct raft_shm_cursor *cursor);

/* Tests the condition like waiting_test(), and again at each change, for this long. Returns
 * EXIT_FALSE as soon as it is false, and EXIT_NOT_RUNNING if the cluster goes down. At the end it
 * returns EXIT_INCONCLUSIVE if the condition was unknown at any test, else EXIT_DONE. It prints
 * nothing. */
int waiting_watch(struct call *call, struct raft_condition *condition,
                  struct raft_shm_cursor *cursor, uint64_t duration_ms);

/* After a leader was found, gives other servers or programs a second to show that they follow it.
 * A server that has shown no role yet gets up to an election timeout. Waits again if the leader is
 * lost meanwhile. Takes and returns the exit code of the wait. */
int waiting_settle(struct call *call, struct waiting *waiting, int code);

#endif
