/* SPDX-License-Identifier: MIT
 *
 * Draws the kind of world that a seed gives: which faults there are and how hard, the speed of the
 * network and the disks, the limits, the clients, and the clock. A world with every fault at once
 * makes no progress; many worlds with a few faults each reach more states (swarm testing). The
 * draws come from the streams "swarm", where 0 is the plainest choice.
 */
#ifndef RAFT_SIM_SWARM_H
#define RAFT_SIM_SWARM_H

#include "sim/sim.h"

struct raft_sim_swarm {
    struct raft_sim_options options;
    struct raft_limits limits; /* options.limits points here */
    struct raft_sim_workload workload;
    uint64_t faults; /* drawn ones: mask of 1 << enum raft_sim_fault */
};

/* Draws a world with this number of nodes and faults from the mask. churn: members must change. */
void raft_sim_swarm_draw(struct raft_sim_swarm *swarm, struct raft_sim_choices *choices,
                         uint32_t nodes, uint64_t faults, bool churn);

/* Turns fast_failover on in a drawn world. Most worlds with faults also get false hints. */
void raft_sim_swarm_add_hints(struct raft_sim_swarm *swarm);

/* Writes the world in one line: "T 200 ms, .., 3 clients, founding none: loss crash clock". */
void raft_sim_swarm_text(const struct raft_sim_swarm *swarm, char *text, size_t bytes);

#endif
