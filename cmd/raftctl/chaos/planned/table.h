/* SPDX-License-Identifier: MIT
 *
 * The planned situations of `chaos`: those that every Raft must survive, and that drawn faults meet
 * only by chance. Each is a row of one table, and ends as ok, FAILED or "not tried".
 *
 * A situation draws nothing from the seed. It needs all voters up and no fault of the user, and it
 * repairs only its own faults.
 */
#ifndef RAFTCTL_CHAOS_PLANNED_TABLE_H
#define RAFTCTL_CHAOS_PLANNED_TABLE_H

#include "chaos/run.h"

/* Plays them, and fills chaos->rows. None begins that would end after limit_ms of the run. Returns
 * the exit code of the checks, or EXIT_NOT_LIVE if a leader or follower was missing. */
int chaos_situations_play(struct chaos *chaos, uint64_t limit_ms);

/* Returns how many rows have this result. */
uint32_t chaos_situations_count(const struct chaos *chaos, enum chaos_result result);

/* Adds the rows to the JSON of the run, keeps them for `report`, and prints them unless --json. */
void chaos_situations_report(const struct chaos *chaos, struct raft_json *json);

/* Prints the last line of a run with --situations, or of one in which a situation has failed. */
void chaos_situations_conclude(const struct chaos *chaos, int code);

#endif
