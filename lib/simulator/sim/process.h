/* SPDX-License-Identifier: MIT
 *
 * A simulated process: a node with its ports, its disk and its own clock. A life is the time from
 * one start to the next crash.
 */
#ifndef RAFT_SIM_PROCESS_H
#define RAFT_SIM_PROCESS_H

#include "app/watched.h"
#include "check/audit.h"
#include "node/kind.h"
#include "sim/datagram.h"
#include "sim/disk.h"

enum { RAFT_SIM_INBOX = 256 }; /* The buffer of a real socket is bounded too. */

/* A node's own clock, which may run at another rate than the world's. */
struct raft_sim_clock {
    raft_time world; /* a time of the world */
    raft_time local; /* what this clock showed at that time */
    int64_t jumps;   /* the sum of its jumps */
    uint32_t rate_permille;
    bool stopped;
};

/* A copy of a node's disk, and what the audit knew of that disk then. */
struct raft_sim_copy {
    struct raft_log *log; /* owned; nullptr = no copy was taken */
    raft_index snapshot;
    struct raft_audit_disk facts;
};

struct raft_sim_process {
    struct raft_sim *sim;
    raft_id id;
    struct raft_node_maker maker; /* of its node, at each start */
    struct raft_node *node;       /* nullptr = down */
    struct raft_comms *wire;      /* memory comms, inside comms */
    struct raft_comms *comms;
    struct raft_sim_addresses *addresses; /* of the nodes that it knows in this life */
    struct raft_gate *gate;               /* between the node and its ports */
    struct raft_watched_app app;          /* app.inner is owned */
    struct raft_node_observer observer;
    struct raft_sim_disk disk;
    struct raft_sim_copy copy;
    raft_id listed;       /* its cluster file lists the first members and all ids up to this one */
    raft_time timeout;    /* a fixed election timeout, 0 = drawn */
    bool draws_timeouts;  /* the node draws them itself, from the default ranges */
    enum raft_role given; /* start state: the role in its first life */
    uint32_t given_peers_count;
    struct raft_known_peer *given_peers;
    uint64_t lives;          /* starts so far */
    uint64_t delivery;       /* the world's `deliveries` after the newest one to this node */
    uint64_t file_writes;    /* the world's count of these, after its newest one */
    uint64_t timeout_seed;   /* for the election timeouts of this life */
    uint64_t entropy;        /* the random part of its next election timeout */
    raft_time entropy_until; /* entropy is computed again from this time on */
    struct raft_sim_clock clock;
    bool is_due_valid;  /* due is valid: neither the node nor its clock has changed since */
    raft_time due;      /* when its timer fires, in the world's time; UINT64_MAX = never */
    bool lacks_power;   /* until its next start: others get no hint that it is down */
    bool has_committed; /* its answers or messages have shown a commit since role_changed */
    bool is_frozen;     /* by raft_sim_freeze, alone */
    bool suspended;     /* paused, with a stopped clock */
    bool paused;        /* by raft_sim_pause(): packets wait in the inbox */
    bool has_old_time;  /* just resumed: at resumed_at it uses the time from before its pause */
    raft_time resumed_at;
    raft_time role_changed;
    raft_time appended;                              /* when it last sent an append */
    struct raft_sim_datagram *inbox[RAFT_SIM_INBOX]; /* arrived while it was paused; owned */
    uint32_t inbox_count;
    uint32_t crash_in;     /* effects until it dies; 0 = it does not */
    bool dead;             /* it died within the present step: no effect leaves it any more */
    bool killed;           /* by a breakpoint: it does not restart by itself */
    bool gone;             /* its disk is lost: it never comes back */
    uint64_t voter_folder; /* id of the disk that has its vote, as last committed */
    bool was_member;       /* a committed configuration has listed it */
    raft_index joined;     /* index of the first such configuration */
    uint32_t unknown;      /* while it is down: status.unknown at its crash */
    uint32_t seen;         /* substates since the story's last command, one bit each */
    struct raft_audit_node *facts; /* what the audit knows of it; borrowed */
};

/* inject_copy.c */
void raft_sim_copy_take(const struct raft_sim_process *process, struct raft_sim_copy *copy);
void raft_sim_copy_put_back(struct raft_sim_process *process, const struct raft_sim_copy *copy);
void raft_sim_copy_finish(struct raft_sim_copy *copy);

/* clock.c */
/* Returns the world's time at which the clock shows local; at least now. */
raft_time raft_sim_clock_when(const struct raft_sim_clock *clock, raft_time local, raft_time now);
raft_time raft_sim_process_time(void *process);
/* Gives the node the present time of its clock, as a host does before each input. */
void raft_sim_process_give_time(struct raft_sim_process *process);

/* process.c: returns the digest of its node, or 0 if the app of a test has none. */
uint64_t raft_sim_process_digest(const struct raft_sim_process *process, uint64_t digest);
/* Counts the events that its core has stepped in this life. */
uint64_t raft_sim_events(const struct raft_sim_process *process);
/* Counts one effect that leaves the process; false if the process is dead by then. */
bool raft_sim_process_count_effect(struct raft_sim_process *process);
/* Ends the process within the present step. */
void raft_sim_process_die(struct raft_sim_process *process);
/* Is it paused or frozen? Then it gets no input. */
bool raft_sim_process_is_stopped(const struct raft_sim_process *process);

/* observe.c: reports what its node does to the checkers, the trace and the hash. */
void raft_sim_observe(struct raft_sim_process *process);
/* Sends an event about the process to the checkers. */
void raft_sim_report(struct raft_sim_process *process, struct raft_check_event *event);

/* addresses.c: create them after the node, and release them with free(). */
struct raft_sim_addresses *raft_sim_addresses_create(struct raft_sim_process *process);
/* Adds the nodes up to process->listed, as if a running process read its cluster file again. */
void raft_sim_addresses_reload(struct raft_sim_process *process);
/* Whether the process can send to a node. */
bool raft_sim_addresses_has(struct raft_sim_process *process, raft_id to);
/* A packet of a node has arrived. Returns whether the process accepts it. */
bool raft_sim_addresses_hear(struct raft_sim_process *process, raft_id from);

/* network.c */
void raft_sim_network_send(void *process, const struct raft_packet *packet,
                           const struct raft_address *address);
void raft_sim_network_carry(void *process, const struct raft_packet *packet, raft_time wait,
                            uint64_t dice);
/* Empties the inbox. If `arrives`, its packets arrive now, in order; else they are lost. */
void raft_sim_network_empty_inbox(struct raft_sim_process *process, bool arrives);

#endif
