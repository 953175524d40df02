/* SPDX-License-Identifier: MIT
 *
 * Timers with descriptors (timerfd). The kernel runs them in real time, so they are set again when
 * the program's clock changes.
 */
#ifndef RAFT_PROGRAM_TIMERS_H
#define RAFT_PROGRAM_TIMERS_H

#include "process/inside.h"
#include "process/tracee.h"

enum { RAFT_TIMERS_MAX = 256 };

/* Longer than any program runs. */
#define RAFT_TIMERS_NEVER UINT64_C(100000000000000000)

/* A timer as the program has set it: when its clock shows `next`, and then after each interval. */
struct raft_timer_fd {
    pid_t pid; /* 0: none */
    int fd;
    uint64_t next;
    uint64_t interval; /* 0: it fires once */
    bool is_of_date;   /* it was set to a date, so it moves when the date is shifted */
};

struct raft_timer_fds {
    struct raft_timer_fd all[RAFT_TIMERS_MAX];
};

/* Unlike raft_clock_read() it may fail, and then returns 0: the program chooses the clock. */
uint64_t raft_timers_read_clock(int id);

/* Returns the real ns until the program's clock shows this. RAFT_TIMERS_NEVER: it is stopped. */
uint64_t raft_timers_left(const struct raft_inside *clock, uint64_t real, uint64_t shown);

/* Remembers a timer that a program sets, and returns what the kernel must get for it.
 * absolute_clock: the kernel's clock of an absolute timer; -1: it is relative. */
struct itimerspec raft_timers_set(struct raft_timer_fds *timers, const struct raft_timer_fd *timer,
                                  const struct raft_inside *clock, int absolute_clock);
void raft_timers_forget(struct raft_timer_fds *timers, pid_t pid);

/* Sets timers->all[number] again after the clock has changed from `former` to `clock`. `thread`
 * belongs to the timer's process, and is stopped outside a system call. place: the index of its
 * timeout in inside.h. */
void raft_timers_change(struct raft_timer_fds *timers, int number, struct raft_tracee *thread,
                        size_t place, const struct raft_inside *former,
                        const struct raft_inside *clock);

#endif
