/* SPDX-License-Identifier: MIT
 *
 * Runs a trial (trial.h) event by event: the world of one seed, the faults, and the healing at the
 * end. raft_sim_trial_run() runs all events; the dashboard's player stops after any of them.
 */
#ifndef RAFT_SIM_PLAY_H
#define RAFT_SIM_PLAY_H

#include "sim/trial.h"

struct raft_sim_play;

/* Draws the world and starts its nodes. Copies the trial, but borrows trial->replay and
 * trial->record. */
struct raft_sim_play *raft_sim_play_create(const struct raft_sim_trial *trial);
void raft_sim_play_destroy(struct raft_sim_play **play); /* nullptr is fine */

/* Runs the next event that is due by `until`: an event of the world, or an action of the trial such
 * as healing a quorum. If there is none, advances the time to `until` and returns false. Also
 * returns false after the end of the trial or a failure. */
bool raft_sim_play_step(struct raft_sim_play *play, raft_time until);

/* When the next event is due; UINT64_MAX = never. */
raft_time raft_sim_play_due(struct raft_sim_play *play);

/* Borrowed. */
struct raft_sim *raft_sim_play_world(struct raft_sim_play *play);
const struct raft_sim_swarm *raft_sim_play_swarm(const struct raft_sim_play *play);

#endif
