/* SPDX-License-Identifier: MIT
 *
 * Copies our clock code into a program that has just been loaded, and redirects its vDSO there.
 */
#ifndef RAFT_PROGRAM_INJECT_H
#define RAFT_PROGRAM_INJECT_H

#include "process/inside.h"
#include "process/tracee.h"

/* `thread` is stopped in execve(). A 32-bit program keeps real time. timeouts: the
 * number of threads that need a place for a timeout (inside.h). is_light: the program has the light
 * filter of calls.h. */
void raft_inject(struct raft_tracee *thread, const struct raft_inside *clock, size_t timeouts,
                 bool is_light);

#endif
