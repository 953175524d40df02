/* SPDX-License-Identifier: MIT
 *
 * The end of each planned situation: its faults end, and all nodes must follow one leader and get
 * its entries. The results of all repairs go into one row, stage->rejoin.
 */
#ifndef RAFTCTL_CHAOS_PLANNED_REPAIR_H
#define RAFTCTL_CHAOS_PLANNED_REPAIR_H

#include "chaos/planned/steps.h"

/* Returns whether the nodes were seen to follow. It sets the present row only for a failed check,
 * a death or a signal. */
bool chaos_stage_repair(struct chaos_stage *stage);

#endif
