/* SPDX-License-Identifier: MIT
 *
 * The inside of a world, for the files of lib/simulator/sim, lib/simulator/story and their tests.
 *
 * world.c advances time and runs one event after the other (queue.h). network.c carries datagrams,
 * process.h and disk.h are the nodes, clients.c sends commands, inject.c injects faults, trace.c
 * writes the trace. observe.c reports everything to the audit, whose checkers judge it.
 */
#ifndef RAFT_SIM_INTERNAL_H
#define RAFT_SIM_INTERNAL_H

#include "faults/topology.h"
#include "gate/gate.h"
#include "sim/clues.h"
#include "sim/guest.h"
#include "sim/pause.h"
#include "sim/plans.h"
#include "sim/process.h"
#include "sim/queue.h"
#include "sim/sim.h"

enum { RAFT_SIM_ARCHIVE = 32 };       /* old datagrams that a world keeps */
#define RAFT_SIM_UNCHECKED UINT32_MAX /* as audit->without: no checker runs */

struct raft_sim_link {
    raft_time delay; /* 0 = the world's */
    raft_time clog;  /* no packet arrives before this time */
    struct raft_link_queue queue;
    uint32_t hold;     /* mask of message types, bit 0 = all */
    uint32_t lose[16]; /* how many to lose, by message type, 0 = any */
    raft_sim_plan_id lose_plans[16];
};

struct raft_sim_client;
struct raft_sim_call;

/* The user's callback of a breakpoint, and the number of its hits. */
struct raft_sim_looker {
    raft_sim_look look; /* may be nullptr */
    void *context;
    uint64_t hits;
    raft_sim_plan_id plan; /* if its action is a fault */
};

struct raft_sim {
    struct raft_sim_options options;    /* voters is not 0 */
    const struct raft_sim_guest *guest; /* nullptr = the nodes are our Raft */
    struct raft_sim_guest_options guest_options;
    const char *rule; /* the rule that a guest has broken, as a sentence; may be nullptr */
    struct raft_sim_clues clues;
    struct raft_sim_plans *plans; /* borrowed; may be nullptr */
    uint64_t deliveries;          /* of packets to nodes; see `delivery` of a process */
    uint64_t file_writes;         /* of all nodes; see the same field of a process */
    struct raft_limits limits;
    raft_time now;
    raft_time elapsed;                /* since the world began: what the trace shows */
    uint64_t hash;                    /* of everything that has happened */
    struct raft_sim_choices *choices; /* owned, unless they are options.choices */
    struct raft_sim_queue queue;
    struct raft_faults faults;
    struct raft_topology topology;
    size_t line_head_bytes;   /* of each line of a guest, which do not count against a bandwidth */
    struct raft_link quality; /* of all links, besides the faults */
    struct raft_sim_process *processes;                  /* by id - 1 */
    struct raft_sim_link *links;                         /* from * (nodes + 1) + to; 0 = clients */
    uint64_t datagrams;                                  /* the last number given to one */
    struct raft_sim_datagram *archive[RAFT_SIM_ARCHIVE]; /* old ones that may arrive again */
    bool has_dead;                                       /* a process died within this step */
    bool has_forgotten;    /* a wipe or an edit has broken promises: safety is not judged */
    bool has_new_commit;   /* with lease reads: a leader committed in this step */
    bool is_in_lease_read; /* lease_reads.c queries a node */
    struct raft_sim_client *clients;
    struct raft_sim_call *calls; /* list of the calls of raft_sim_call() */
    struct raft_entry found;     /* the result of raft_sim_entry() */
    void *found_data;            /* owned: its payload */
    bool clients_rest;
    struct raft_sim_workload workload;
    bool healed;              /* no more faults are injected */
    raft_time healed_at;      /* when nodes were last healed */
    bool has_demanded;        /* raft_sim_demand() has run */
    raft_id started_max;      /* the highest id that was ever started */
    raft_index folders_index; /* of the newest committed configuration with disk ids; 0 = none */
    struct raft_audit *audit;
    struct raft_sim_counts counts;
    struct raft_breaks breaks;
    struct raft_sim_looker looks[RAFT_BREAKS_MAX]; /* by place in breaks */
    bool has_breaks;                               /* a breakpoint was added at some time */
    bool is_frozen;                                /* all nodes */
    bool has_hit;                                  /* a breakpoint has frozen the cluster */
    struct raft_hit hit;                           /* of that breakpoint */
    void (*dropped)(void *context, const struct raft_hit *hit); /* gets each drop; may be nullptr */
    void *dropped_context;
    uint64_t *acted; /* owned: ids of the breakpoints that have acted since the last thaw */
    size_t acted_count;
    size_t acted_capacity;
    bool must_stop;    /* after a hit: the next raft_sim_step() returns false */
    bool is_looking;   /* inside the function of a breakpoint, which must not run or change nodes */
    uint64_t arrivals; /* counts the inputs that had to wait at a gate */
    raft_time stuck_at;     /* the time of the last step */
    uint64_t stuck_steps;   /* steps at that time; too many are a livelock */
    raft_time storm_at;     /* start of the interval in which packets are counted */
    uint64_t storm_packets; /* counts.packets at that start, or at a guest's last progress */
};

/* world.c */
void raft_sim_schedule(struct raft_sim *sim, raft_time at, enum raft_sim_event_kind kind,
                       uint32_t number, uint64_t epoch);
/* Schedules the end of a fault of this node. */
void raft_sim_schedule_end(struct raft_sim *sim, raft_time at, raft_id id,
                           enum raft_sim_fault fault);
struct raft_sim_process *raft_sim_process(struct raft_sim *sim, raft_id id);
/* Delivers a datagram as an event of its own. */
void raft_sim_deliver(struct raft_sim *sim, struct raft_sim_datagram *datagram);
/* Stops the world with a finding of this checker, unless it has failed already or the checker is
 * in options.without. The checker must outlive the world. */
[[gnu::format(printf, 3, 4)]]
void raft_sim_fail(struct raft_sim *sim, const struct raft_check *checker, const char *format, ...);
/* Adds a value to the hash of the run. */
void raft_sim_hash_add(struct raft_sim *sim, uint64_t value);
/* Draws a time in [min, max]; choice 0 is min. */
raft_time raft_sim_draw(struct raft_sim *sim, uint32_t stream, raft_time min, raft_time max);
/* Returns true with this probability; choice 0 is false. */
bool raft_sim_chance(struct raft_sim *sim, uint32_t stream, uint32_t permille);
/* Draws a number in [0, n). */
uint64_t raft_sim_below(struct raft_sim *sim, uint32_t stream, uint64_t n);

/* freeze.c */
/* Ends a series of inputs: removes dead processes, and freezes the cluster after a hit. */
void raft_sim_end_inputs(struct raft_sim *sim);
/* Stops or restarts the clock and the gate of a process, according to what is frozen now. */
void raft_sim_apply_freeze(struct raft_sim_process *process);

/* input.c: lets writes finish and messages arrive in a frozen cluster. Returns whether an input
 * that is no timer then waits for this node, or with RAFT_SIM_ALL for any. */
bool raft_sim_await_input(struct raft_sim *sim, raft_id id);

/* breaks.c */
struct raft_gate *raft_sim_gate_create(struct raft_sim_process *process);
/* Has this breakpoint acted since the last thaw? 0 = any. It may have been removed since. */
bool raft_sim_has_acted(const struct raft_sim *sim, uint64_t number);

/* network.c */
void raft_sim_network_post(struct raft_sim *sim, const struct raft_packet *packet,
                           const struct raft_address *address, raft_time extra_delay);
void raft_sim_network_arrive(struct raft_sim *sim, struct raft_sim_datagram *datagram);

/* clients.c */
void raft_sim_clients_finish(struct raft_sim *sim);
void raft_sim_client_wake(struct raft_sim *sim, uint32_t number, uint64_t turn);
void raft_sim_client_reply(struct raft_sim *sim, uint32_t number, raft_id from,
                           const struct raft_reply *reply);

/* call.c */
void raft_sim_calls_finish(struct raft_sim *sim);

/* inject.c */
void raft_sim_inject_begin(struct raft_sim *sim);
/* Handles an event RAFT_SIM_EVENT_FAULT; queue.h explains its epoch. */
void raft_sim_inject_act(struct raft_sim *sim, enum raft_sim_fault fault, uint64_t epoch);
void raft_sim_inject_end(struct raft_sim *sim, raft_id id, enum raft_sim_fault fault);
/* With some probability another fault follows the present event soon. */
void raft_sim_inject_follow_up(struct raft_sim *sim);
void raft_sim_inject_elected(struct raft_sim *sim, raft_id id);
/* Crashes a node and schedules its restart. */
void raft_sim_inject_crash(struct raft_sim *sim, raft_id id);

/* process.c */
/* Returns an up node that is not paused, or nullptr. */
struct raft_node *raft_sim_awake(struct raft_sim *sim, raft_id id);
/* Like raft_sim_awake(), but also returns a frozen node, which then processes one request. */
struct raft_node *raft_sim_node_for_request(struct raft_sim *sim, raft_id id);
/* Destroys the node's disk. The node crashes and never starts again. */
void raft_sim_lose_disk(struct raft_sim *sim, raft_id id);
/* The disk of a node that is down loses entries after its snapshot, but not the term and vote. */
void raft_sim_lose_entries(struct raft_sim *sim, raft_id id, raft_index first);
/* Kills, within the present step, the programs that run on after a disk error. Call it in place of
 * a finding that their failure would explain. Returns whether any such program runs. */
bool raft_sim_kill_failed(struct raft_sim *sim);
/* Crashes the processes that died within the present step. */
void raft_sim_remove_dead(struct raft_sim *sim);

/* folders.c: sets the options about the founding for a node's next life. */
void raft_sim_folders_fill(struct raft_sim_process *process, struct raft_node_options *options);
/* Notes a configuration that a node has applied. */
void raft_sim_folders_applied(struct raft_sim *sim, const struct raft_entry *entry);
/* Whether the cluster has a founding. Only then can a node come back after losing its disk. */
bool raft_sim_is_founded(const struct raft_sim *sim);
/* In a founded cluster, crashes a node of an older version (its disk has no id): it cannot join. */
void raft_sim_stop_old_version(struct raft_sim *sim, raft_id id);
/* Whether the disks have no ids yet, although there are several members, which all run this
 * version and are in the set. A learner may also be down. */
bool raft_sim_can_end_upgrade(struct raft_sim *sim, uint64_t set);
/* Returns the nodes whose disks have no vote yet, although they may be voters by their ids. */
uint64_t raft_sim_unregistered(const struct raft_sim *sim);
/* Whether the node's disk is a copy of one that has its vote. */
bool raft_sim_is_copy(const struct raft_sim *sim, raft_id id);
/* Returns the started nodes that know no founding. */
uint64_t raft_sim_without_founding(const struct raft_sim *sim);
/* Whether the empty founders could found a second cluster, if this node were empty too. */
bool raft_sim_could_found_again(const struct raft_sim *sim, raft_id id);

/* lease_reads.c */
void raft_sim_read_by_lease(struct raft_sim *sim);

/* trace.c */
bool raft_sim_traces(const struct raft_sim *sim, enum raft_sim_topic topic);
[[gnu::format(printf, 4, 5)]]
void raft_sim_trace(struct raft_sim *sim, enum raft_sim_topic topic, raft_id id, const char *format,
                    ...);
void raft_sim_trace_message(struct raft_sim *sim, raft_id id, const char *verb, bool is_input,
                            const struct raft_message *message);

/* Returns what the network and the faults make of the link between two nodes at present. */
struct raft_link raft_sim_link_quality(const struct raft_sim *sim, raft_id from, raft_id to);

#endif
