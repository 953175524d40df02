/* SPDX-License-Identifier: MIT
 *
 * The states of a node's process, as a table of states and events.
 *
 * Actual state (the process) and desired state (the last request) are two fields. The requests
 * start, restart and up set the desired state to up; stop, kill and down set it to down. For each
 * state and event the table has the next state and an action. A missing cell is an illegal event
 * and is never delivered.
 *
 *          ask_start         ready           paused
 *   DOWN -------------> STARTING ----> UP <-----------> PAUSED
 *    ^ |                 |    ^        |     resumed      |
 *    | | crashed         |    |        |                  |
 *    | v     backoff_over|    |        | ask_stop         | ask_stop
 *   BACKOFF -------------+----+        v                  |
 *    (restart_crash)     +--------> STOPPING <------------+
 *                        ask_stop
 *
 * exited leads from every state with a process to DOWN; spawn_failed from STARTING. Killing is not
 * a state: after SIGKILL the state stays until the exit. A pause while the node starts changes
 * nothing: the node is up only after it has reported that it is ready. A node that waits for
 * the helper of its recipe is STARTING without a process, and "exits" at once if it is told to end.
 */
#ifndef RAFT_SUPERVISOR_SERVICE_H
#define RAFT_SUPERVISOR_SERVICE_H

#include "shm/shm.h"

enum { RAFT_SERVICE_STATES = RAFT_SHM_PROCESS_BACKOFF + 1 };

#define RAFT_SERVICE_EVENTS(X)                                                                     \
    X(ASK_START, "ask_start")                                                                      \
    X(ASK_STOP, "ask_stop")                                                                        \
    X(ASK_KILL, "ask_kill")                                                                        \
    X(SPAWN_FAILED, "spawn_failed")                                                                \
    X(READY, "ready")                                                                              \
    X(OVERDUE, "overdue")                                                                          \
    X(PAUSED, "paused")                                                                            \
    X(RESUMED, "resumed")                                                                          \
    X(EXITED, "exited")                                                                            \
    X(CRASHED, "crashed")                                                                          \
    X(BACKOFF_OVER, "backoff_over")

/* overdue: a start or a stop took too long. crashed: after exited, when it is to be started again.
 */
enum raft_service_event {
#define X(name, text) RAFT_SERVICE_##name,
    RAFT_SERVICE_EVENTS(X)
#undef X
        RAFT_SERVICE_EVENT_COUNT
};

#define RAFT_SERVICE_ACTIONS(X)                                                                    \
    X(NOTHING, "-")                                                                                \
    X(SPAWN, "spawn")                                                                              \
    X(TERMINATE, "terminate") /* SIGCONT, because a paused process cannot end, and SIGTERM */      \
    X(KILL, "kill")                                                                                \
    X(NOTE, "note")           /* write an event */                                                 \
    X(NOTE_EXIT, "note_exit") /* write an event, then decide whether it starts again */            \
    X(ARM, "arm")             /* set the deadline of the next start */

enum raft_service_action {
#define X(name, text) RAFT_SERVICE_DO_##name,
    RAFT_SERVICE_ACTIONS(X)
#undef X
};

struct raft_service_edge {
    bool legal;
    enum raft_shm_process next;
    enum raft_service_action action;
};

/* Returns the cell of the table; legal is false for a missing one. */
struct raft_service_edge raft_service_edge(enum raft_shm_process state,
                                           enum raft_service_event event);

#endif
