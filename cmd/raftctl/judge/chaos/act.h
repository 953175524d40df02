/* SPDX-License-Identifier: MIT
 *
 * Runs the commands of `chaos`. Keeps the list of what they leave to undo in chaos->own, and gives
 * each version of it to the guard (inject/undo.h). A fault is listed before its command starts, and
 * until the command that ends it has succeeded. The user's faults are never listed.
 */
#ifndef RAFTCTL_CHAOS_ACT_H
#define RAFTCTL_CHAOS_ACT_H

#include "chaos/run.h"

/* Runs a command and prints it. */
[[gnu::format(printf, 2, 3)]]
int chaos_act(struct chaos *chaos, const char *format, ...);
/* Its two parts. */
void chaos_print_step(const struct chaos *chaos, const char *text);
int chaos_run_step(struct chaos *chaos, const char *text);
/* The same for a command that makes a fault. Counts the fault if the command succeeds. */
int chaos_make(struct chaos *chaos, const struct raft_fault_line *line);

/* Lists only the nodes that the run has halted at present. */
void chaos_own_keep_halted(struct chaos *chaos);

/* Call these around the command that makes a fault. The second one returns the id of that fault, or
 * 0. is_done: the command has run to its end, and succeeded. */
void chaos_own_begin_fault(struct chaos *chaos);
uint64_t chaos_own_end_fault(struct chaos *chaos, bool is_done);

/* Is the node with this position in before.nodes paused or down because of another's command? */
bool chaos_is_halted_by_user(const struct chaos *chaos, uint32_t position);

/* Undoes the list, and starts the nodes that have died under its faults. Returns an exit code. If
 * nothing is left, it sets chaos->is_undone. */
int chaos_own_undo(struct chaos *chaos);

#endif
