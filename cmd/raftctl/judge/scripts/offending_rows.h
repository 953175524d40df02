/* SPDX-License-Identifier: MIT
 *
 * Shows why `outage` or `failovers` has decided a wait or an assertion, in the table of `timeline`.
 */
#ifndef RAFTCTL_OFFENDING_ROWS_H
#define RAFTCTL_OFFENDING_ROWS_H

#include "command/command.h"
#include "view/condition.h"

/* Prints the rows for the known terms whose last value was `holds` to stderr, if there are any. */
void offending_rows_print(const struct call *call, const struct raft_condition *condition,
                          bool holds);

#endif
