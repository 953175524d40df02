/* SPDX-License-Identifier: MIT
 *
 * The situation in which two candidates campaign in one term. Random timeouts make that rare, and
 * only then does it matter that a node votes once. The checks of the run judge the votes.
 */
#ifndef RAFTCTL_CHAOS_PLANNED_CANDIDATES_H
#define RAFTCTL_CHAOS_PLANNED_CANDIDATES_H

#include "chaos/planned/steps.h"

/* As the functions of situations.h. */
bool chaos_play_two_candidates(struct chaos_stage *stage, enum raft_fault_kind kind);

#endif
