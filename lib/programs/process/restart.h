/* SPDX-License-Identifier: MIT
 *
 * Hides the tracer's stops from the program. A stop interrupts the system call in which a thread
 * waits. The kernel repeats most calls afterwards, but some fail with EINTR (signal(7)), and others
 * continue as restart_syscall, which keeps a deadline in real time.
 *
 * So the tracer replaces the result of such a call by ERESTARTNOHAND, which makes the kernel repeat
 * the original call unless a signal handler runs. waits.c then converts its timeout again. With
 * RAFT_PROCESSOR_FORGETS_CALLS, the result can be replaced only at the exit of the call, so the
 * thread must stop there (calls.h).
 */
#ifndef RAFT_PROGRAM_RESTART_H
#define RAFT_PROGRAM_RESTART_H

#include "process/tracee.h"

/* Makes a stopped thread repeat its call, if that was interrupted. A wait of Go ends with EINTR
 * instead: its deadline may be unknown, and Go computes a new timeout. */
void raft_restart_call(struct raft_tracee *thread);

/* The thread is about to get a signal. If the program has a handler for it, the call ends as it
 * would without the tracer. Otherwise, the thread repeats the call. */
void raft_restart_before_signal(struct raft_tracee *thread, int signal);

/* Returns whether the thread is at the end of an interrupted call. */
bool raft_restart_is_interrupted(const struct raft_registers *registers);

#endif
