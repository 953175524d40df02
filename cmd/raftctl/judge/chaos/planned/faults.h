/* SPDX-License-Identifier: MIT
 *
 * Makes and ends the faults of a planned situation. It has at most one fault of links at a time.
 * The functions that return bool are steps (steps.h).
 */
#ifndef RAFTCTL_CHAOS_PLANNED_FAULTS_H
#define RAFTCTL_CHAOS_PLANNED_FAULTS_H

#include "chaos/planned/steps.h"

/* Kills, pauses or cuts off a node. 0 kills or pauses all nodes. */
bool chaos_stage_hit(struct chaos_stage *stage, enum raft_fault_kind kind, raft_id id);
/* Kills these nodes with one command. */
bool chaos_stage_kill(struct chaos_stage *stage, uint64_t nodes);
/* Delays the links among these nodes. */
bool chaos_stage_delay(struct chaos_stage *stage, uint64_t nodes, uint64_t ms);
/* Cuts off this node, and then ends the present cut. */
bool chaos_stage_move_cut(struct chaos_stage *stage, raft_id id);
/* Moves the cut to the node that has replaced stage->leader, and makes it stage->leader. */
bool chaos_stage_cut_successor(struct chaos_stage *stage);

/* Starts this killed node. The other halted nodes stay so. */
bool chaos_stage_start(struct chaos_stage *stage, raft_id id);
/* Resumes these paused nodes with one command. */
bool chaos_stage_resume(struct chaos_stage *stage, uint64_t nodes);
/* Resumes the paused leader. Before that, the requests that wait for it reach its server, as those
 * of a real client do during a pause. */
bool chaos_stage_resume_with_requests(struct chaos_stage *stage);
/* Stops and continues Raft in the embedded node stage->leader. Its program keeps running. */
bool chaos_stage_freeze_leader(struct chaos_stage *stage);
bool chaos_stage_thaw_leader(struct chaos_stage *stage);
/* Starts or resumes the nodes that the situation has halted. */
bool chaos_stage_revive(struct chaos_stage *stage);
/* Ends all faults of the situation. */
bool chaos_stage_heal(struct chaos_stage *stage);

bool chaos_stage_has_fault(const struct chaos_stage *stage);

#endif
