/* SPDX-License-Identifier: MIT
 *
 * What the last rounds of a story share. Each round builds one situation that random faults seldom
 * reach. It begins without faults and with equal logs, and order[0] leads. `verify all` follows it.
 */
#ifndef RAFT_HUNT_ROUNDS_H
#define RAFT_HUNT_ROUNDS_H

#include "hunt/steps.h"

struct raft_hunt_round {
    enum raft_hunt_situation situation;
    void (*write)(struct story_writer *writer);
    enum raft_sim_fault needs; /* besides the faults of `elect` */
};

/* Writes nothing if the plan lacks the fault that the round needs. */
void raft_hunt_write_round(struct story_writer *writer, const struct raft_hunt_round *round);

/* The situation of the present round takes place only if the newest `elect` or `until` succeeds. */
void raft_hunt_require(struct story_writer *writer);

void raft_hunt_run_beats(struct story_writer *writer, uint32_t beats);
/* Writes `until EVENT`, for up to two heartbeats, and requires it. */
void raft_hunt_await(struct story_writer *writer, const char *event);
void raft_hunt_write_entries(struct story_writer *writer, raft_id leader, uint32_t count);
/* Writes an election in which all nodes but one vote, and requires it. */
void raft_hunt_elect_without(struct story_writer *writer, raft_id candidate, raft_id absent);
/* The leader is cut off and gets entries that no other node has. Then order[1] leads the others. */
void raft_hunt_leave_stale_tail(struct story_writer *writer);

/* servers.c */
void raft_hunt_server_rounds(struct story_writer *writer);

#endif
