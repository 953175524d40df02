/* SPDX-License-Identifier: MIT
 *
 * Which node claims to lead, and when the voters were last in contact with it. view.c finds the
 * leader of a view by this.
 */
#ifndef RAFT_VIEW_CONTACT_H
#define RAFT_VIEW_CONTACT_H

#include "view/view.h"

/* Returns the latest time since which a majority of the voters in one half was in contact with the
 * leader. */
raft_time raft_view_majority_heard(const struct raft_view *view,
                                   const struct raft_view_node *leader, uint32_t half);

/* Is there evidence that this node follows the leader? */
bool raft_view_follows(const struct raft_view_node *leader, const struct raft_view_node *node);

/* Does a server lead a majority of other voters than the view has? */
bool raft_view_has_second_group(const struct raft_view *view);

/* Sets has_quorum and has_seen_quorum. The leader must be found first. */
void raft_view_judge_quorum(struct raft_view *view);

/* Do nodes of another founding answer that may have the data that counts? */
bool raft_view_has_other_founding(const struct raft_view_node *node);

/* Is it open which node leads? That is so if the probes show several leaders and no term decides,
 * if the nodes have two foundings, or if a member is no node of this cluster. */
bool raft_view_is_contested(const struct raft_view *view);

/* Returns the node in the role leader with the highest term; NULL if there is none. If a term is
 * unknown, the later contact with a majority decides. */
const struct raft_view_node *raft_view_claimant(const struct raft_view *view);

/* Adds to the cause of a server what its probes have noted. */
void raft_view_read_told(const struct raft_shm *shm, struct raft_view_node *node);

#endif
