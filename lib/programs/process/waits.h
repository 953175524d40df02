/* SPDX-License-Identifier: MIT
 *
 * Waits with a timeout, and reads of the clock by system call. A wait ends by the program's clock:
 * its deadline is remembered, and it is entered again after each change of the clock.
 */
#ifndef RAFT_PROGRAM_WAITS_H
#define RAFT_PROGRAM_WAITS_H

#include "process/inside.h"
#include "process/process.h"
#include "process/timers.h"
#include "process/tracee.h"

/* For a thread at the entry of a call: is it a wait that the light filter lets pass? */
bool raft_waits_is_light(const struct raft_tracee *thread);

/* For a thread that the filter has stopped: returns the timer that its call starts, if that timer
 * counts real time, and otherwise 0. */
enum raft_real_timer raft_waits_find_real_timer(const struct raft_tracee *thread,
                                                const struct raft_inside *clock);

/* Handles the entry of a light wait, or of a call that the filter has stopped. place: the index of
 * the thread's timeout in inside.h. Returns whether the thread must stop at the call's exit. */
bool raft_waits_enter(struct raft_tracee *thread, const struct raft_inside *clock,
                      struct raft_timer_fds *timers, size_t place);

/* Handles the exit of a call: restores its argument and corrects the remaining time. */
void raft_waits_leave(struct raft_tracee *thread, const struct raft_inside *clock);

#endif
