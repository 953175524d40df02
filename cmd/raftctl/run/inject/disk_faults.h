/* SPDX-License-Identifier: MIT
 *
 * What commands need for a cluster with disk faults (disk/model.h).
 */
#ifndef RAFTCTL_DISK_FAULTS_H
#define RAFTCTL_DISK_FAULTS_H

#include "command/command.h"
#include "faults/kinds.h"

bool disk_faults_are_on(const struct call *call);

/* Ends the program unless the cluster has disk faults. */
void disk_faults_require(const struct call *call);

/* Ends the program with the reason if this kind of fault does not work in the open cluster. */
void fault_require(const struct call *call, enum raft_fault_kind kind);

/* Returns RAFT_INVALID if the cluster has disk faults, but it or this machine is unfit for them. */
enum raft_error disk_faults_check(const struct raft_spec *spec, char *message,
                                  size_t message_bytes);

/* Counts all files of the nodes as synced. An error ends the program. */
void disk_faults_drop_records(const struct call *call, const struct raft_spec *spec);

/* Waits until the tracer of a node that is down has ended. Only then is an edit noticed. */
void disk_faults_await_tracer(const struct call *call, raft_id id);

#endif
