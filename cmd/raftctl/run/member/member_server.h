/* SPDX-License-Identifier: MIT
 *
 * Changes the members of socket servers that run here, with the steps of their recipe.
 *
 * A change is a state, such as "n4 is a voter". Its step is sent to the leader of the moment until
 * that leader's own list of members shows the state, so a change can be repeated at any point.
 */
#ifndef RAFTCTL_MEMBER_SERVER_H
#define RAFTCTL_MEMBER_SERVER_H

#include "member/member_change.h"
#include "spec/recipe.h"

/* Ends the program unless the recipe has this step. `auto_join` stands for the step `add`. */
void member_server_require(struct call *call, enum raft_recipe_member_step step);

/* Waits until no other command changes the members, and keeps those out until this one ends. */
void member_server_lock(struct call *call, uint64_t deadline);

/* These take a change with one goal, and return the exit code as member_change_run() does. */

/* Makes the servers accept a new node, and starts it. It may be a learner afterwards. */
int member_server_admit(struct member_change *change);
/* Waits until a member votes, and promotes it if the recipe has that step. */
int member_server_promote(struct member_change *change);
/* Removes a node from the servers' list. The caller then removes it from the cluster. */
int member_server_remove(struct member_change *change);

#endif
