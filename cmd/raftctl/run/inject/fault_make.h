/* SPDX-License-Identifier: MIT
 *
 * What partition, link, disk and clock share: they read one fault (faults/line.h) and send it to
 * the supervisor. An error ends the program.
 */
#ifndef RAFTCTL_INJECT_FAULT_MAKE_H
#define RAFTCTL_INJECT_FAULT_MAKE_H

#include "command/command.h"
#include "faults/line.h"
#include "notes/missed.h"

/* Reads the arguments and --for. It needs no cluster. */
void fault_read(struct call *call, struct raft_fault_line *line);

/* The `check` of these commands. */
void fault_check(struct call *call);

/* Adds the links of a text like "n1:n2" to the fault, and to its target and rule. */
void fault_add_links(struct call *call, const char *text, struct raft_fault *fault);

/* Makes the fault in the open cluster, and prints the result; with -v the matrix too. Returns the
 * exit code of --wait. */
int fault_make(struct call *call, const struct raft_fault_line *line);

/* Waits until the running nodes in these slots have the clocks that their faults give them. */
void fault_await_clocks(struct call *call, uint64_t slots);

/* A server may have traffic that faults do not reach. Gives one report for each
 * kind of such traffic: that of the first node that has seen it. */
void fault_find_missed(const struct call *call, struct raft_note_missed *all);

/* Can the links of all nodes be cut? False: `why` says why not. */
bool fault_test_links(const struct call *call, char *why, size_t why_bytes);

#endif
