/* SPDX-License-Identifier: MIT
 *
 * Undoes what `raftctl chaos` did: nodes that ran before it run again, and its faults are healed.
 *
 * A second process, the guard, waits for the end of chaos and does the same. So the cluster is
 * restored even after `kill -9` of chaos.
 */
#ifndef RAFTCTL_INJECT_UNDO_H
#define RAFTCTL_INJECT_UNDO_H

#include "children/script_child.h"
#include "command/command.h"
#include "supervisor/spawn.h"

/* The state of the cluster before the run. */
struct undo_baseline {
    struct raft_target nodes; /* that were up */
    uint64_t fault;           /* id of the first new fault */
    bool must_thaw;           /* the run may have left one of these nodes frozen */
};

/* Runs a raftctl command, given as one text, for the cluster of this call. Complains with its
 * output if it fails. */
int undo_run_command(struct call *call, struct script_child *child, const char *text);

/* Resumes, starts, thaws and heals what differs from before. */
int undo_faults(struct call *call, struct script_child *child, const struct undo_baseline *before);

/* Writes names like "n1,n3". Bit i of nodes is before->nodes.ids[i]. */
void undo_write_nodes(const struct undo_baseline *before, uint64_t nodes, char *text, size_t bytes);

/* Starts the guard. undo_guard_end() kills it, so that it restores nothing. */
void undo_guard_start(struct call *call, const struct undo_baseline *before,
                      struct raft_process *guard);
void undo_guard_end(struct raft_process *guard);

#endif
