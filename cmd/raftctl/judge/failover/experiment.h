/* SPDX-License-Identifier: MIT
 *
 * The experiment of `raftctl bench failover`. A round waits until the cluster has settled, begins
 * to write, injects the fault, waits for the next leader and the next write, and undoes the
 * fault. Several clusters take their rounds in turn, so that a change of the machine's load
 * affects all of them.
 *
 * Faults and repairs are raftctl commands in child processes. The times count from the event of
 * such a command, so the start of its process is not included. The guard of `chaos` repairs the
 * cluster if this process is killed.
 */
#ifndef RAFTCTL_FAILOVER_EXPERIMENT_H
#define RAFTCTL_FAILOVER_EXPERIMENT_H

#include "children/script_child.h"
#include "failover/fault.h"

enum { FAILOVER_VOTERS_MIN = 3 };

struct failover_plan {
    struct failover_fault by;   /* unless --vary gives it */
    const char *leader;         /* of --leader; nullptr = any node may lead */
    const char *const *command; /* the user's client, ended by nullptr; nullptr = none */
    uint32_t times;
    uint64_t timeout_ms; /* of a round, with keep_ms */
    uint64_t keep_ms;    /* the repair waits this long after the election */
};

/* A cluster that is measured. The caller sets the first four fields. */
struct failover_subject {
    struct call *call;
    struct failover_result *result;
    struct failover_fault by;
    const struct raft_process *scratch_guard; /* nullptr = it is a cluster of the user */
    raft_id leader;                           /* before each round; 0 = any node */
    bool can_write;
    bool can_read;
    bool has_stale_reads;
    bool has_late_roles;     /* a probe asks for them from time to time */
    bool may_hide_followers; /* roles show only in what a server prints or sends */
};

/* Opens and checks the cluster, fills in the other fields, and notes in the result what runs.
 * Returns an exit code (subject.c). */
int failover_subject_open(struct failover_subject *subject, const struct failover_plan *plan);

/* Runs the rounds, and adds them to the results. An error or a signal ends those of all clusters.
 * Returns the exit code. */
int failover_run(const struct failover_plan *plan, const struct failover_subject *subjects,
                 uint32_t count, struct script_child *child);

#endif
