/* SPDX-License-Identifier: MIT
 *
 * A simulated cluster in the records of a real one, for conditions and for the dashboard.
 */
#ifndef RAFT_STORY_VIEW_H
#define RAFT_STORY_VIEW_H

#include "sim/internal.h"
#include "view/view.h"

/* Returns the record that the node would publish, without a pid. */
struct raft_shm_node raft_story_record(struct raft_sim_process *process);

/* Corrects a view that was judged like that of a real cluster: the kernel does not know these
 * nodes, and the winner of the last election leads before any node has answered it. */
void raft_story_correct_view(struct raft_sim *sim, struct raft_view *view);

/* Fills what conditions read of a view. */
void raft_story_view(struct raft_sim *sim, struct raft_view *view);

#endif
