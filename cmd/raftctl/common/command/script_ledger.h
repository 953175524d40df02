/* SPDX-License-Identifier: MIT
 *
 * The ledger (ledger/ledger.h) in which the commands of a script, and their descendants, report to
 * `raftctl run`. It is a file in the memory of that process, which they find in their environment.
 */
#ifndef RAFTCTL_SCRIPT_LEDGER_H
#define RAFTCTL_SCRIPT_LEDGER_H

#include "command/command.h"
#include "ledger/ledger.h"

/* Creates the ledger for the children of this process, and returns it for raft_ledger_follow(). An
 * error ends the program. */
FILE *script_ledger_create(const struct call *call);

/* Returns whether a script runs this command, and has no line with the name of its cluster yet. */
bool script_ledger_lacks_cluster(const struct call *call);

/* Appends a line. Outside a script it does nothing. */
void script_ledger_write(const struct raft_ledger_line *line);

#endif
