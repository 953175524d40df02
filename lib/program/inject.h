/* SPDX-License-Identifier: MIT
 *
 * Copies our clock code into a program that has just been loaded, and redirects its vDSO there.
 */
#ifndef RAFT_PROGRAM_INJECT_H
#define RAFT_PROGRAM_INJECT_H

#include "program/inside.h"
#include "program/tracee.h"

#ifdef __x86_64__

/* thread is stopped in execve(). Other kinds of program, such as 32-bit ones, keep real time.
 * is_light: it has the light filter of calls.h. */
void raft_inject(struct raft_tracee *thread, const struct raft_inside *clock, size_t timeouts,
                 bool is_light);

#endif
#endif
