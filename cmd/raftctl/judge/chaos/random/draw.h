/* SPDX-License-Identifier: MIT
 *
 * The faults of `raftctl chaos`, drawn from a seed.
 *
 * The draws depend on the seed, the chosen faults, the number of nodes and the election timeout,
 * not on what the cluster does. Only "the leader" means another node in another run.
 */
#ifndef RAFTCTL_CHAOS_RANDOM_DRAW_H
#define RAFTCTL_CHAOS_RANDOM_DRAW_H

#include <stdint.h>

#include "base/random.h"
#include "faults/kinds.h"
#include "raft/types.h"

/* The faults that a plan can draw. CHAOS_ALL are those that every cluster has. */
#define CHAOS_NAMES                                                                                \
    "crash|pause|partition|loss|duplicate|reorder|corrupt|power|hold|delay|torn|full|clock"
#define CHAOS_CUTS (RAFT_FAULT_BIT(POWER) | RAFT_FAULT_BIT(TORN))
#define CHAOS_DISKS                                                                                \
    (CHAOS_CUTS | RAFT_FAULT_BIT(HOLD) | RAFT_FAULT_BIT(DELAY) | RAFT_FAULT_BIT(FULL))
#define CHAOS_LINKS                                                                                \
    (RAFT_FAULT_BIT(LOSS) | RAFT_FAULT_BIT(DUPLICATE) | RAFT_FAULT_BIT(REORDER) |                  \
     RAFT_FAULT_BIT(CORRUPT))
#define CHAOS_ALL                                                                                  \
    (RAFT_FAULT_BIT(CRASH) | RAFT_FAULT_BIT(PAUSE) | RAFT_FAULT_BIT(PARTITION) | CHAOS_LINKS)

enum { CHAOS_WORDS_BYTES = 160 };

struct chaos_fault {
    uint64_t at_ms;  /* since the beginning */
    uint64_t for_ms; /* how long it lasts */
    enum raft_fault_kind kind;
    uint64_t nodes;                /* unless it has links: bit i is the node ids[i] */
    bool is_leader;                /* hit or isolate the leader instead, if there is one */
    uint64_t needed;               /* the nodes of needed clusters that it hits, by their slots */
    bool is_site;                  /* it hits a node of an application together with its site */
    char words[CHAOS_WORDS_BYTES]; /* the arguments of partition or link */
    uint32_t delay_ms;             /* of a slow disk */
    struct raft_clock_fault clock;
};

struct chaos_plan {
    struct raft_random random;
    uint32_t count;
    raft_id ids[RAFT_NODES_MAX];
    uint64_t needed;     /* the slots of an application's needed nodes that may be hit */
    uint64_t timeout_ms; /* the election timeout: the unit of all times */
    uint64_t at_ms;      /* of the last draw */
    uint64_t isolate_ms; /* how long the leader of a program is cut off; 0 = no program */
    uint32_t drawn;      /* counts the draws that could have isolated the leader */
    uint64_t disks;      /* the allowed ones of CHAOS_DISKS */
    bool has_clocks;     /* clock faults are allowed */
    bool has_dates;      /* .. and may shift the date */
    bool is_stream;      /* the links can only delay; that counts as the fault reorder */
};

/* The caller sets count and ids: the nodes that may be hit. */
void chaos_plan_begin(struct chaos_plan *plan, uint64_t seed, uint64_t timeout_ms);

/* For a user's program, call this after chaos_plan_begin(). It shortens the unit of time, so that a
 * program with long timeouts still gets enough faults. It writes the first fault, which duplicates
 * and reorders messages for half of the run. Returns false if this fault does not apply. */
bool chaos_plan_begin_program(struct chaos_plan *plan, uint64_t faults, uint64_t for_ms,
                              struct chaos_fault *fault);

/* Draws the next fault, one of the mask `faults`. If none is possible, its time is UINT64_MAX. */
void chaos_plan_next(struct chaos_plan *plan, uint64_t faults, struct chaos_fault *fault);

#endif
