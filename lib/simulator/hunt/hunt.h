/* SPDX-License-Identifier: MIT
 *
 * Writes stories (raftctl-story(7)) that search for bugs, and shrinks one that has found a bug.
 *
 * A written story begins with a head, `nodes ..` and `start all`. Each later line is a step. Every
 * step is valid in every state of the cluster, so any step can be left out. The steps do not depend
 * on the kind of node: the same story runs our Raft and a user's program.
 *
 * These functions only take and return text, and use no clock and no I/O. The caller plays the
 * stories.
 */
#ifndef RAFT_HUNT_HUNT_H
#define RAFT_HUNT_HUNT_H

#include "sim/workload.h"

/* The generators. Up to LATE, later ones need more kinds of faults, and the rounds of situations.c
 * follow each. */
enum raft_hunt_kind {
    RAFT_HUNT_MIXED,   /* the seed chooses one of the others */
    RAFT_HUNT_BLIND,   /* faults at random times, with requests */
    RAFT_HUNT_AIMED,   /* each fault follows a message and hits its sender */
    RAFT_HUNT_LAGGING, /* a node falls behind; faults follow snapshots */
    RAFT_HUNT_REIGNS,  /* short terms with chosen leaders and voters; rival candidates */
    RAFT_HUNT_SEESAW,  /* two nodes lead in turn, as in figure 8 of the Raft paper */
    RAFT_HUNT_LATE,    /* messages arrive terms late; a node leads twice */
    RAFT_HUNT_WALK,    /* a short story without a plan (walk.h) */
    RAFT_HUNT_TERMS,   /* changes of leader, each drawn from one template (terms.c) */
    RAFT_HUNT_KIND_COUNT
};

/* The faults that the generators use. A correct Raft survives all of them. Without `clock` they
 * make no node time out early, which a node with leases needs; without `crash` none restarts. */
#define RAFT_HUNT_FAULTS                                                                           \
    (1 << RAFT_SIM_FAULT_LOSS | 1 << RAFT_SIM_FAULT_DUPLICATE | 1 << RAFT_SIM_FAULT_REORDER |      \
     1 << RAFT_SIM_FAULT_PARTITION | 1 << RAFT_SIM_FAULT_CRASH | 1 << RAFT_SIM_FAULT_PAUSE |       \
     1 << RAFT_SIM_FAULT_CLOCK | 1 << RAFT_SIM_FAULT_SLOW | 1 << RAFT_SIM_FAULT_TRANSFER)

struct raft_hunt_plan {
    uint64_t seed;
    uint32_t nodes; /* 1..RAFT_NODES_MAX */
    enum raft_hunt_kind kind;
    uint64_t faults;            /* allowed ones: mask of 1 << enum raft_sim_fault */
    raft_time election_timeout; /* the shortest one of the nodes: T= of the story */
    raft_time heartbeat;        /* beat= of the story */
    raft_time duration;         /* the player adds sequels until a run is this long */
    uint32_t snapshot_every;    /* snapshot= of the story; 0 = none */
    uint32_t snapshot_stagger;  /* stagger= of the story; 0 = all nodes have one interval */
    char without[256];          /* without= of the story; "" = all checkers run */
    bool is_builtin_raft;       /* not a user's program: the seed also chooses its options */
    bool cuts_power;            /* restarts also lose what was not synced */
    bool tears_writes;          /* .. but most of them keep some sectors of it */
    bool has_files;             /* of a program: some stories crash it inside a save */
    bool has_syncs;             /* .. and it syncs them, so a slow disk delays it */
    bool fails_disks;           /* some of its writes and syncs fail */
    bool has_cas;               /* the nodes know cas */
    bool has_sockets;           /* the program is a socket server */
    bool has_setup;             /* .. which must be set up before the first fault */
    bool has_snapshot;          /* .. whose recipe has a snapshot step */
    bool has_transfer;          /* .. or a transfer step */
    bool lacks_requests;        /* no client can write or read, so the story has no `ask` */
    bool lacks_reads;           /* clients can only write */
    bool hides_messages;        /* `until` sees no confirmation or no commit of these nodes */
    bool shows_writes;          /* the nodes write a file for each entry, which a story can see */
    bool is_probed;             /* their roles come from probes, which show a change late */
    bool has_slow_service;      /* service=slow of the story */
    uint32_t flood_per_peer;    /* flood= of the story, for each node but one; 0 = none */
    bool is_sequel;             /* it goes on in the cluster of another story, and adds no key */
    bool draws_one;             /* some walks have a single node */
    bool draws_four;            /* some seeds have four nodes */
    bool draws_five;            /* some seeds have five nodes */
    bool draws_service;         /* some seeds have a slow service */
    bool draws_snapshots;       /* the seed chooses snapshot_every and snapshot_stagger */
    bool draws_faults;          /* some seeds leave out faults */
};

/* Returns those of RAFT_HUNT_FAULTS that can affect the nodes of the plan. */
uint64_t raft_hunt_possible_faults(const struct raft_hunt_plan *plan);

/* Returns the plan of one seed of a search, with the settings that it draws. */
struct raft_hunt_plan raft_hunt_draw(const struct raft_hunt_plan *plan, uint64_t seed);

/* Returns the story of a plan; the caller frees it. Equal plans give equal stories. */
char *raft_hunt_write(const struct raft_hunt_plan *plan);

struct raft_hunt_shrink {
    /* Plays a story. Returns true if it breaks the same rule as the first one. */
    bool (*fails)(void *context, const char *story);
    void *context;
    uint32_t runs_max; /* calls of fails; 0 = 1000 */
    uint32_t played;   /* the line at which the given story has failed; 0 = unknown */
    /* Results. */
    uint32_t runs;
    uint32_t steps_before;
    uint32_t steps;    /* of the returned story */
    bool is_exhausted; /* runs_max has ended the shrinking */
};

/* Returns a story without its comments, trace and blank lines, and with this seed in its head. The
 * caller frees it. nullptr: it does not begin with `nodes` and a further command. */
char *raft_hunt_strip(const char *story, uint64_t seed);

/* Returns a story with fewer and plainer steps that still fails; the caller frees it. */
char *raft_hunt_shrink(struct raft_hunt_shrink *shrink, const char *story);

#endif
