/* SPDX-License-Identifier: MIT
 *
 * A node's disk: the writer port over a memory log, with latency and faults (disk.c).
 */
#ifndef RAFT_SIM_DISK_H
#define RAFT_SIM_DISK_H

#include "gate/operation.h"
#include "sim/plans.h"

struct raft_sim;

struct raft_sim_disk {
    struct raft_operation_writer port; /* must be the first field */
    struct raft_sim *sim;
    raft_id id;
    struct raft_log *log;                /* survives crashes */
    struct raft_operations operations;   /* that have not finished */
    struct raft_operation_sink outcomes; /* callbacks that give results to the node */
    raft_time busy_until;                /* when the last queued operation finishes */
    raft_time latency_min;
    raft_time latency_max;
    raft_time held_until; /* if it is held; UINT64_MAX = until it is released */
    raft_sim_plan_id slow_once_plan;
    bool held;          /* no operation finishes */
    bool is_slow_once;  /* only the next access of a program has the latency */
    bool has_been_slow; /* .. and that access has begun */
    bool has_failed;    /* in a program's last life, which therefore need not work any more */
    bool full;
    uint32_t finishes; /* a program's next turn ends so many accesses, even if the disk is held */
    bool broken;       /* the next write fails */
    bool rotten;       /* a bit has flipped: the next read finds it */
    bool full_told;    /* the node knows that it is full */
    uint64_t image_bytes_max; /* a larger snapshot finds no room; 0 = no limit */
    uint64_t entry_bytes_max; /* a write with a larger entry waits for space; 0 = no limit */
    raft_index snapshot;      /* index of the stored snapshot, 0 = none */
};

void raft_sim_disk_init(struct raft_sim_disk *disk, struct raft_sim *sim, raft_id id);
void raft_sim_disk_finish(struct raft_sim_disk *disk);
/* Finishes the oldest operation, if disk and process can, and gives the node its outcome. */
void raft_sim_disk_due(struct raft_sim_disk *disk);
/* For the disk of a program, whose accesses the guest keeps. Returns when an access that began at
 * this time ends, or an earlier time at which a fault expires; UINT64_MAX = the disk is held. */
raft_time raft_sim_disk_end(const struct raft_sim_disk *disk, raft_time began);
/* Holds the disk at least until this time. */
void raft_sim_disk_hold_until(struct raft_sim_disk *disk, raft_time until);
/* Schedules the end of every pending operation after a delay. */
void raft_sim_disk_wake(struct raft_sim_disk *disk, raft_time delay);
/* Makes the first `finished` pending writes durable and drops all other operations. */
void raft_sim_disk_crash(struct raft_sim_disk *disk, uint32_t finished);

#endif
