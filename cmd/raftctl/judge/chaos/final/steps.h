/* SPDX-License-Identifier: MIT
 *
 * The last tests that a socket server allows through its recipe: the steps `transfer` and
 * `snapshot`, and the comparison of its replicas.
 */
#ifndef RAFTCTL_CHAOS_FINAL_STEPS_H
#define RAFTCTL_CHAOS_FINAL_STEPS_H

#include "chaos/run.h"

/* Transfers the leadership of the healed cluster, and makes a node restart from a snapshot, as far
 * as the recipe has these steps. Returns an exit code. After an error or a signal, a node may be
 * left down. */
int chaos_test_steps(struct chaos *chaos);

/* Pauses the clients for good, and gives the probes time to compare the replicas. Returns an exit
 * code. */
int chaos_compare_replicas(struct chaos *chaos);

/* Return why the run has not tested a server's snapshots or transfers, or nullptr. */
const char *chaos_explain_no_snapshot(const struct chaos *chaos);
const char *chaos_explain_no_transfer(const struct chaos *chaos);

#endif
