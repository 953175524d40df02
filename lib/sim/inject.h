/* SPDX-License-Identifier: MIT
 *
 * The fault injector, for its own files: inject.c has the table of faults and those of nodes and
 * disks, inject_links.c those of links, inject_members.c changes of the members, and
 * inject_takeover.c combines several of them. heal.c ends them all.
 */
#ifndef RAFT_SIM_INJECT_H
#define RAFT_SIM_INJECT_H

#include "sim/internal.h"

enum { RAFT_SIM_UNPLANNED = 1 }; /* the epoch of a fault that plans no next one */

/* Returns the stream of choices of a kind of fault. */
uint32_t raft_sim_inject_stream(enum raft_sim_fault fault);
/* Draws how long a fault lasts. */
raft_time raft_sim_inject_duration(struct raft_sim *sim, enum raft_sim_fault fault);
/* Draws the node that a fault hits: any of them, often the leader. */
raft_id raft_sim_inject_target(struct raft_sim *sim, enum raft_sim_fault fault);

/* Cuts off what a node sends, what it receives, or both, for some time. */
void raft_sim_inject_cut_off(struct raft_sim *sim, raft_id id, raft_time duration);
/* Pauses or freezes a node for some time. */
void raft_sim_inject_pause(struct raft_sim *sim, enum raft_sim_fault fault, raft_id id,
                           raft_time duration);
void raft_sim_inject_takeover(struct raft_sim *sim);
void raft_sim_inject_takeover_step(struct raft_sim *sim, uint64_t epoch);
void raft_sim_inject_split(struct raft_sim *sim);
void raft_sim_inject_split_step(struct raft_sim *sim, uint64_t epoch);
void raft_sim_inject_split_elected(struct raft_sim *sim, raft_id id);
void raft_sim_inject_member(struct raft_sim *sim);
void raft_sim_inject_growth(struct raft_sim *sim); /* adds a joining member */
/* Asks a leader for a configuration, unless it could not go on without the lost disks. */
void raft_sim_inject_change(struct raft_sim *sim, raft_id leader, const struct raft_config *target);
/* Separates the nodes in set from all others for some time. */
void raft_sim_inject_divide(struct raft_sim *sim, uint64_t set, raft_time duration);
void raft_sim_inject_clog(struct raft_sim *sim);
void raft_sim_inject_tail(struct raft_sim *sim);
void raft_sim_inject_partition(struct raft_sim *sim);
void raft_sim_inject_repair_disk(struct raft_sim *sim, raft_id id);

/* Whether the nodes that have lost nothing can still go on without this one. */
bool raft_sim_inject_may_lose(const struct raft_sim *sim, raft_id id);

/* inject_copy.c */
void raft_sim_inject_copy(struct raft_sim *sim, raft_id id);

/* inject_empty.c */
void raft_sim_inject_empty(struct raft_sim *sim, raft_id id);
void raft_sim_inject_empty_elected(struct raft_sim *sim, raft_id leader);

#endif
