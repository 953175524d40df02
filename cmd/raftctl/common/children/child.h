/* SPDX-License-Identifier: MIT
 *
 * Runs a child process and waits for its end. Meanwhile it can pass the child's output and this
 * process's signals to the caller.
 */
#ifndef RAFTCTL_CHILD_H
#define RAFTCTL_CHILD_H

#include <sys/types.h>

#include "base/span.h"

enum child_kind {
    CHILD_PLAIN,    /* shares our process group and our descriptors */
    CHILD_ATTACHED, /* the same, but it is killed when this process dies */
    CHILD_SELF      /* raftctl again, as raft_spawn_self() starts it */
};

/* Each descriptor is given by a pointer, and nullptr means none. */
struct child {
    enum child_kind kind;
    const char *const *argv; /* ends with nullptr */
    const char *program;     /* its path; nullptr = argv[0], which is looked up in PATH */
    const int *input;        /* its stdin; not for CHILD_ATTACHED */
    const int *output;       /* its stdout, unless there is take_output() */
    bool joins_errors;       /* CHILD_SELF: its stderr goes where its stdout goes */
    const int *inherited;    /* CHILD_SELF: it stays open, as number 3 */
    const int *pid_file;     /* CHILD_SELF: see struct raft_spawn_self */
    bool outlives_us;        /* CHILD_SELF: it gets no signal when this process dies */

    /* Gets its stdout in pieces. What its own children write after its end is not awaited. */
    void (*take_output)(void *context, struct raft_span piece);

    /* take_signal() gets each signal from this non-blocking signalfd. It returns the signal to send
     * to the child, or 0. */
    const int *signals;
    int (*take_signal)(void *context, int signal);
    void *context;
};

struct child_end {
    int error;  /* errno if it could not be run; else 0 */
    int signal; /* that has ended it; 0 = none */
    int code;   /* its exit code; 128 + signal after a signal; -1 after an error */
    pid_t pid;  /* that it had */
};

struct child_end child_run(const struct child *child);

#endif
