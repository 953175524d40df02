/* SPDX-License-Identifier: MIT
 *
 * The view as a table with one line for each node, for `status` and the end of `up`.
 */
#ifndef RAFTCTL_STATUS_TABLE_H
#define RAFTCTL_STATUS_TABLE_H

#include "command/command.h"

/* Whether a node is among those that were asked for. only: nullptr = all. */
bool status_is_wanted(const struct raft_target *only, raft_id id);

/* Prints the headline and the table. only: nullptr = all nodes. is_unsafe: a check has failed.
 * On a terminal, a line names the columns that are omitted (blind_spots.h). */
void status_print(const struct call *call, const struct raft_target *only, bool wide,
                  bool is_unsafe);

/* Returns the exit code of `status`: 0 = there is a leader, 1 = there is none, 3 = nothing runs. */
int status_exit(const struct raft_view *view);

#endif
