/* SPDX-License-Identifier: MIT
 *
 * Controls the clock of a user's program and of all that it starts, with ptrace. All functions are
 * called by one thread, the parent of the program.
 *
 * The clock changes in three steps: all threads stop, they get the new clock, and each interrupted
 * wait is restarted with its remaining time. The program notices nothing.
 */
#ifndef RAFT_PROGRAM_TRACER_H
#define RAFT_PROGRAM_TRACER_H

#include <sys/types.h>

#include "process/process.h"

struct raft_tracer;

/* Attaches to a child before its execve(). It is killed when this process ends. The tracer adds
 * each enum raft_real_timer that it sees to *real_timers. nullptr: see errno. */
struct raft_tracer *raft_tracer_begin(pid_t child, const struct raft_program_options *program,
                                      _Atomic unsigned *real_timers);

/* Handles a thread's status from waitpid(), and resumes the thread. */
void raft_tracer_handle(struct raft_tracer *tracer, pid_t thread, int status);

/* Interrupts all threads. Each counts as stopped once raft_tracer_handle() has got its status. */
void raft_tracer_stop(struct raft_tracer *tracer);
bool raft_tracer_has_stopped(const struct raft_tracer *tracer);

/* True: a pause has ended, and read_time() of the options has changed. The threads stay stopped
 * until the clock is set. */
bool raft_tracer_needs_time(const struct raft_tracer *tracer);

/* Sets the clock, and lets all threads go on. */
void raft_tracer_set(struct raft_tracer *tracer, const struct raft_program_time *time);

#endif
