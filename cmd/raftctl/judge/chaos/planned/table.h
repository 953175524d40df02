/* SPDX-License-Identifier: MIT
 *
 * The planned situations of `chaos`: those that every Raft must survive, and that drawn faults meet
 * only by chance. Each is a row of one table, and ends with an enum chaos_result.
 *
 * A situation draws nothing from the seed. It needs all voters up and no fault of the user, and it
 * repairs only its own faults.
 */
#ifndef RAFTCTL_CHAOS_PLANNED_TABLE_H
#define RAFTCTL_CHAOS_PLANNED_TABLE_H

#include "chaos/run.h"

/* Plays them, and fills and prints chaos->rows. One is left out unless a few election timeouts
 * remain before limit_ms of the run. Returns the exit code of the checks and commands. A stall
 * is recorded only in its row. */
int chaos_situations_play(struct chaos *chaos, uint64_t limit_ms);

#endif
