/* SPDX-License-Identifier: MIT
 *
 * Runs a command as if the user had started it in place of this process, but with the filter for
 * clients (sockets.h). It has our descriptors, terminal and process group, and gets each of our
 * signals once (sentinel.h). SIGTSTP and SIGCONT also reach its descendants.
 *
 * A guard process is its parent (guard.h). When the command or this process has ended, also by
 * kill -9, the guard kills all that the command has started. If the guard is killed, this process
 * does that.
 */
#ifndef RAFT_PROGRAM_FOREGROUND_H
#define RAFT_PROGRAM_FOREGROUND_H

#include <stddef.h>
#include <sys/types.h>

#include "process/family.h"
#include "process/sentinel.h"

struct raft_foreground {
    pid_t guard;
    struct raft_sentinel sentinel;
    int socket;  /* to the guard */
    int signals; /* a signalfd */
    int calls;   /* of sockets.h; the caller closes it */
};

enum raft_foreground_state {
    RAFT_FOREGROUND_RUNS,
    RAFT_FOREGROUND_PAUSED, /* call raft_foreground_pause() */
    RAFT_FOREGROUND_ENDED   /* call raft_foreground_finish() */
};

struct raft_foreground_end {
    int start_error;                  /* the errno if the command was not started, else 0 */
    int status;                       /* as waitpid() tells it */
    struct raft_family_killed killed; /* the processes that it has left */
};

/* Starts argv, which ends with nullptr. Signals stay blocked in this process. Without sets_filter,
 * `calls` is -1. False: nothing was started, and `why` has the reason.
 *
 * If the command succeeds, the guard calls before_kill before it kills what is left. The function
 * may be nullptr, and has no stdout or stderr. */
[[nodiscard]] bool raft_foreground_start(char *const *argv, bool sets_filter,
                                         void (*before_kill)(void), struct raft_foreground *command,
                                         char *why, size_t why_bytes);

/* Passes the signals on that have arrived. Call it when `socket` or `signals` is readable. */
enum raft_foreground_state raft_foreground_follow(const struct raft_foreground *command);

/* Whether a SIGTSTP is pending, which no SIGCONT has cancelled. */
bool raft_foreground_is_pausing(void);

/* Stops this process until it gets SIGCONT. A shell sees only this process as its job. */
void raft_foreground_pause(void);

/* Waits until no process of the command is left. Closes `socket` and `signals`. */
struct raft_foreground_end raft_foreground_finish(struct raft_foreground *command);

/* Ends this process by the signal that has ended the command. A shell stops a loop only then. */
void raft_foreground_raise(int number);

#endif
