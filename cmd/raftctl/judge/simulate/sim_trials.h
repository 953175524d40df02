/* SPDX-License-Identifier: MIT
 *
 * Runs trials of the built-in Raft for `raftctl sim`: one seed, a range of seeds, or a choice log
 * (the recorded random choices of a run). Both functions complain, and return an exit code.
 */
#ifndef RAFTCTL_SIM_TRIALS_H
#define RAFTCTL_SIM_TRIALS_H

#include "command/command.h"
#include "sim/trial.h"

enum { SIM_PATH_BYTES = 512 };

/* The options that describe the world of a seed, and those that record its run. */
#define WORLD_OPTIONS  "nodes faults churn fast-failover without "
#define RECORD_OPTIONS "choices minimise "

/* Fills the trial from the call's options. */
int sim_trials_read(struct call *call, struct raft_sim_trial *trial);

/* Runs the choice log `replay`, or else the range `seeds`, or else the trial's seed. A failed
 * assertion of the code under test ends the program, which then says how to repeat the run. */
int sim_trials_run(struct call *call, struct raft_sim_trial *trial, const char *replay,
                   const char *seeds);

#endif
