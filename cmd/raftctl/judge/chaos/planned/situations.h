/* SPDX-License-Identifier: MIT
 *
 * The steps of the planned situations. Each begins with a steady leader (chaos_stage_settle()), and
 * returns whether all has held. Otherwise it has set its row. It may leave its faults to
 * chaos_stage_repair().
 */
#ifndef RAFTCTL_CHAOS_PLANNED_SITUATIONS_H
#define RAFTCTL_CHAOS_PLANNED_SITUATIONS_H

#include "chaos/planned/steps.h"

/* kind: the fault that the situation needs. */
bool chaos_play_replace_leader(struct chaos_stage *stage, enum raft_fault_kind kind);
bool chaos_play_lone_follower(struct chaos_stage *stage, enum raft_fault_kind kind);
bool chaos_play_crash_of_all(struct chaos_stage *stage, enum raft_fault_kind kind);
bool chaos_play_different_logs(struct chaos_stage *stage, enum raft_fault_kind kind);
bool chaos_play_short_log(struct chaos_stage *stage, enum raft_fault_kind kind);
bool chaos_play_long_log(struct chaos_stage *stage, enum raft_fault_kind kind);
bool chaos_play_late_read(struct chaos_stage *stage, enum raft_fault_kind kind);

#endif
