/* SPDX-License-Identifier: MIT
 *
 * An adapter exits with RAFT_SHM_EXIT_PROGRAM when its program ends by itself. If the program has
 * exited with 0, it may have obeyed a signal of `kill`, which only the supervisor knows about. The
 * adapter then uses another code, which the supervisor replaces before anyone else sees it.
 */
#ifndef RAFT_SUPERVISOR_CLEAN_END_H
#define RAFT_SUPERVISOR_CLEAN_END_H

#include "shm/shm.h"

enum { RAFT_EXIT_CLEAN_END = 99 };

/* Returns the exit code of an adapter whose program has ended with this code or signal. */
static inline int raft_exit_after_program(int code, int signal)
{
    return code == 0 && signal == 0 ? RAFT_EXIT_CLEAN_END : RAFT_SHM_EXIT_PROGRAM;
}

#endif
