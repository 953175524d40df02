/* SPDX-License-Identifier: MIT
 *
 * Shows the results of the planned situations (chaos->rows), as text and as JSON.
 */
#ifndef RAFTCTL_CHAOS_PLANNED_ROWS_H
#define RAFTCTL_CHAOS_PLANNED_ROWS_H

#include "chaos/run.h"

/* Returns how many rows have this result. */
uint32_t chaos_rows_count(const struct chaos *chaos, enum chaos_result result);

/* Prints one row, unless the output is JSON. */
void chaos_rows_print(const struct chaos *chaos, const struct chaos_row *row);

/* For the end of the run. Adds the rows to its JSON and keeps them for `report`. Without --json it
 * prints how to play the failed and inconclusive ones by hand. */
void chaos_rows_report(const struct chaos *chaos, struct raft_json *json);

#endif
