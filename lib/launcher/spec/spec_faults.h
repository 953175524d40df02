/* SPDX-License-Identifier: MIT
 *
 * The faults in a cluster's description: links that are bad whenever the cluster starts.
 *
 * They are given in a cluster file and stored in cluster.json. The supervisor creates these faults
 * whenever it starts the cluster, before the first node runs. Afterwards they are like all other
 * faults: they have ids, and heal removes them until the next start. Nodes are given by id or name;
 * "leader" is not possible, because there is no leader yet.
 *
 * The field `network` has the same form, and describes the normal links (faults/topology.h).
 */
#ifndef RAFT_CLUSTER_SPEC_FAULTS_H
#define RAFT_CLUSTER_SPEC_FAULTS_H

#include "faults/faults.h"
#include "faults/kinds.h"
#include "spec/spec.h"

/* Checks how links are written: n1>n2, n1-n2, n2, all; a side may be a list of nodes (n1,n3). */
bool raft_spec_links_are_fine(const char *text);

/* Adds the links of a fault in the file to `made`; false if it has no link between two nodes of
 * this cluster. missing is a node of the fault that the cluster does not have, or "". */
bool raft_spec_fault_links(const struct raft_spec *spec, const struct raft_spec_fault *fault,
                           struct raft_fault *made, char missing[RAFT_SPEC_LINKS_BYTES]);

/* Whether an active fault has the links and the qualities of this item. */
bool raft_spec_fault_has_made(const struct raft_spec_fault *item, const struct raft_fault *fault);

/* Makes the topology of the present nodes. */
void raft_spec_topology(const struct raft_spec *spec, struct raft_topology *topology);

/* Lets both lists treat a new node as they treat the node that it replaces. */
void raft_spec_inherit_links(struct raft_spec *spec, raft_id heir, raft_id replaced);

/* Checks that each item of both lists has a link in this cluster, and that the nodes support its
 * qualities: TCP streams, for example, have no loss. */
enum raft_error raft_spec_check_faults(const struct raft_spec *spec, char *message,
                                       size_t message_bytes);

/* Do both have the same faults in the same order? */
bool raft_spec_faults_are_equal(const struct raft_spec *a, const struct raft_spec *b);
bool raft_spec_networks_are_equal(const struct raft_spec *a, const struct raft_spec *b);

/* Copies both lists. */
void raft_spec_copy_links(struct raft_spec *to, const struct raft_spec *from);

/* lacks is the mask of the nodes' missing abilities (shm/node_kinds.h). */
enum raft_fault_place raft_spec_fault_place(uint32_t lacks);

#endif
