/* SPDX-License-Identifier: MIT
 *
 * What the clusters that an application needs (spec/needs.h) can do for each of its nodes.
 *
 * The application's supervisor reads the needed clusters, and publishes a "standing" for each of
 * their nodes in its own status table. A node of the application "lacks" nothing if its links to a
 * node that serves work in both directions, in each needed cluster.
 */
#ifndef RAFT_VIEW_NEEDS_H
#define RAFT_VIEW_NEEDS_H

#include "shm/clients.h"
#include "view/view.h"

/* Judges a node in the view of a needed cluster. */
enum raft_shm_standing raft_view_find_standing(const struct raft_view *view, raft_id id);

/* Returns the slots that the nodes of the need with this name have in the application's table. */
uint64_t raft_view_find_need_slots(const struct raft_fault_clients *needed, const char *need);

/* Fills `needed`, `has_needed_trouble` and each node's `lack`, after the faults and the clients. */
void raft_view_read_needs(const struct raft_shm *shm, struct raft_view *view);

/* Writes "etcd has no majority" or "n1 is cut off from etcd", or with is_past the past tense. */
void raft_view_describe_lack(const struct raft_lack *lack, raft_id id, bool is_past, char *text,
                             size_t bytes);

#endif
