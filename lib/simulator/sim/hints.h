/* SPDX-License-Identifier: MIT
 *
 * The hints that the simulated network gives to nodes with fast_failover (node/leader_watch.h).
 *
 * The port of a crashed node refuses packets, and that of a running node does so by mistake with
 * options.false_hint_permille. A hint travels like a packet, so its node may run again by then.
 */
#ifndef RAFT_SIM_HINTS_H
#define RAFT_SIM_HINTS_H

#include "sim/sim.h"

/* A packet has reached the port of its receiver, which may refuse it. */
void raft_sim_hints_note_packet(struct raft_sim *sim, const struct raft_packet *packet);

/* A node has crashed, which ends its connections. */
void raft_sim_hints_note_crash(struct raft_sim *sim, raft_id id);

/* Gives a node a hint about a peer now. It is lost if the node does not run. */
void raft_sim_hints_give(struct raft_sim *sim, raft_id id, raft_id peer, enum raft_hint hint);

#endif
