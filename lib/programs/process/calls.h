/* SPDX-License-Identifier: MIT
 *
 * The system calls that read a clock or wait with a timeout, and the seccomp filter that stops a
 * traced program at them.
 *
 * The runtime of Go waits hundreds of times a second, and each stop costs more than the wait. But
 * these waits are relative, may end early, and are followed by a read of the clock. So they need no
 * tracer while the clock has real speed. Only the "light" filter lets them pass. It knows them by
 * their call and their address: Go links programs below 4 GiB, and the C library is above.
 *
 * The filter also stops at the calls that start a timer which keeps real time, so that the user can
 * be warned. With RAFT_PROCESSOR_FORGETS_CALLS, it stops at the waits that would fail if they were
 * interrupted, even if they have no timeout (restart.h).
 */
#ifndef RAFT_PROGRAM_CALLS_H
#define RAFT_PROGRAM_CALLS_H

#include "process/tracee.h"

enum raft_calls_kind {
    RAFT_CALLS_READ,         /* reads a clock */
    RAFT_CALLS_MS,           /* waits; the timeout is an int of ms */
    RAFT_CALLS_TIMESPEC,     /* waits; the timeout is a struct timespec */
    RAFT_CALLS_TIMEVAL,      /* waits; the timeout is a struct timeval */
    RAFT_CALLS_NANOSLEEP_AT, /* clock_nanosleep() */
    RAFT_CALLS_FUTEX,
    RAFT_CALLS_DEADLINE,    /* waits until a date; futex_waitv() names its clock */
    RAFT_CALLS_POSIX_TIMER, /* timer_settime() counts real time, but its deadline is converted */
    RAFT_CALLS_TIMER,   /* timerfd_settime() does not wait, but its descriptor becomes readable */
    RAFT_CALLS_UNTIMED, /* waits without a timeout */
    RAFT_CALLS_REAL     /* starts a timer that counts real time */
};

enum { RAFT_CALLS_EPOLL_PWAIT2 = 441, RAFT_CALLS_FUTEX_WAITV = 449 }; /* Older headers lack them. */

struct raft_calls {
    int number;
    enum raft_calls_kind kind;
    int timeout; /* index of the argument with the timeout; for a read, with the result */
};

/* Returns nullptr if the call has nothing to do with time. */
const struct raft_calls *raft_calls_find(long number);

/* Returns whether the thread is in a wait that has a timeout. It may be at the exit of the call. */
bool raft_calls_has_timeout(struct raft_registers *registers);

/* Sets the filter for this process and all that it starts. Returns false if the kernel refuses. */
bool raft_calls_filter(bool is_light);

/* Returns whether the light filter lets this call pass as a wait of Go. */
bool raft_calls_is_light(const struct raft_registers *registers);

/* Adds the full filter to a program that has just been loaded. */
void raft_calls_add_filter(struct raft_tracee *thread);

#endif
