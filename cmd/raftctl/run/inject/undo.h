/* SPDX-License-Identifier: MIT
 *
 * Undoes what `raftctl chaos` or `bench failover` did: the nodes that it has halted run again, and
 * its faults are healed.
 *
 * A second process, the guard, waits for the end of chaos and does the same. So the cluster is
 * restored even after `kill -9` of chaos.
 */
#ifndef RAFTCTL_INJECT_UNDO_H
#define RAFTCTL_INJECT_UNDO_H

#include "children/script_child.h"
#include "command/command.h"
#include "supervisor/spawn.h"

/* What a run has to undo. */
struct undo_baseline {
    struct raft_target nodes; /* that must run */
    uint64_t needed;          /* the slots of an application's needed nodes that must run */
    uint64_t fault;           /* all faults from this id on are the run's; 0 = none is */
    pid_t maker;              /* `fault` covers only the faults of this command; 0 = of any */
    uint64_t faults[RAFT_FAULTS_MAX]; /* the ids of its other faults; 0 = a free place */
    bool must_thaw;                   /* the run may have left one of these nodes frozen */
};

/* Runs a raftctl command, given as one text, for the cluster of this call. Complains with its
 * output if it fails. */
int undo_run_command(struct call *call, struct script_child *child, const char *text);

bool undo_has_fault(const struct call *call, const struct undo_baseline *before,
                    const struct raft_fault *fault);

/* Resumes, starts, thaws and heals what differs from before. */
int undo_faults(struct call *call, struct script_child *child, const struct undo_baseline *before);

/* Writes names like "n1,n3". Bit i of nodes is before->nodes.ids[i]. */
void undo_write_nodes(const struct undo_baseline *before, uint64_t nodes, char *text, size_t bytes);

/* Starts the guard. Returns the file from which it will read what to undo, which the caller closes.
 * A pid at the start of that file replaces before->maker (script_child.pid_file).
 * undo_guard_end() kills the guard, so that it restores nothing. */
int undo_guard_start(struct call *call, const struct undo_baseline *before,
                     struct raft_process *guard);
void undo_guard_update(int file, const struct undo_baseline *before);
void undo_guard_end(struct raft_process *guard);

#endif
