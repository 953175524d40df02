/* SPDX-License-Identifier: MIT
 *
 * Asks restarted voters for a second vote in one term. A voter that has not restored its vote
 * grants it, and the checks of the run see two votes or two leaders.
 */
#ifndef RAFTCTL_CHAOS_PLANNED_VOTES_H
#define RAFTCTL_CHAOS_PLANNED_VOTES_H

#include "chaos/planned/steps.h"

/* The last part of a situation whose row is ok. It can fail the row, but adds no claim to it: a
 * pre-vote, or an empty entry of the new leader, hides a forgotten vote. */
void chaos_play_second_vote(struct chaos_stage *stage);

#endif
