/* SPDX-License-Identifier: MIT
 *
 * Lets a world run another kind of node than our Raft, such as a user's program (guest/guest.h).
 *
 * Such a node has its own log, and tells only a part of what it does. So the checkers of the audit
 * do not run: the guest judges its nodes itself, and stops the world with raft_audit_fail().
 */
#ifndef RAFT_SIM_GUEST_H
#define RAFT_SIM_GUEST_H

#include "faults/file_calls.h"
#include "faults/kinds.h"
#include "faults/topology.h"
#include "node/kind.h"

struct raft_sim;

/* How far the nodes are, by id - 1. */
struct raft_sim_progress {
    bool has_reports;    /* `applied` is known */
    bool has_acks;       /* `stored` is known */
    bool has_probes;     /* the probes of servers show `applied`, with a delay */
    uint64_t unprobed;   /* mask of the nodes whose probe does not show it at present */
    bool awaits_digests; /* the probes have yet to confirm the newest state of each node */
    raft_index applied[RAFT_NODES_MAX];
    raft_index stored[RAFT_NODES_MAX]; /* at most so much was acknowledged to the present leader */
    char
        disagreement[300]; /* how the running nodes differ about term and leader; "" = not at all */
};

/* What is known about the voters of a program whose nodes need not all vote. */
struct raft_sim_voters {
    uint64_t certain; /* mask of the nodes that certainly vote, by id - 1 */
    uint32_t count;   /* there are at most so many voters */
};

/* A crash that comes when a program is about to make a call. */
struct raft_sim_file_crash {
    enum raft_file_call before;
    uint64_t skip;             /* so many of these calls pass first */
    enum raft_fault_kind kind; /* CRASH, POWER or TORN */
    bool restarts;
};

/* What the first line of a story says about a program. */
struct raft_sim_guest_options {
    bool has_slow_service; /* a lab's service sometimes takes time for a message of applyCh */
    uint32_t flood;        /* so many messages in a second without progress fail; 0 = the default */
};

struct raft_sim_guest {
    struct raft_node_maker maker;
    /* Called with maker.context when a world begins. The previous world has ended by then. */
    void (*begin)(void *context, struct raft_sim *sim);
    void (*progress)(void *context, struct raft_sim_progress *progress); /* with maker.context */
    /* The next five may be nullptr. Takes from the disk of a node that is down what it has not
     * synced.
     */
    void (*cut_power)(void *context, raft_id id, bool is_torn);
    /* Replaces the node's planned crash for this call. nullptr cancels those for all calls. */
    void (*plan_crash)(void *context, raft_id id, const struct raft_sim_file_crash *crash);
    /* Called before each crash. Writes between which changes of files it comes, if it does. */
    void (*note_crash)(void *context, raft_id id, char *moment, size_t bytes);
    /* Called after the crash of a node that was killed during an event. */
    void (*finish_crash)(void *context, raft_id id);
    /* Plans that the node's next write or sync fails, after `skip` others. It replaces the former
     * plan, which RAFT_FILE_NO_CALL only cancels. The error sets has_failed of the node's disk. */
    void (*plan_error)(void *context, raft_id id, enum raft_file_call call, uint64_t skip);
    /* If probes show a server's role, the observers of its node get no messages. Those of the
     * returned node get them instead, and it supports nothing but observing. The function and its
     * result may be nullptr. */
    struct raft_node *(*messages)(void *context, raft_id id);
    /* May be nullptr: then all nodes vote. */
    struct raft_sim_voters (*voters)(void *context);
    /* Gets each line that a node prints for people, as printable text. May be nullptr. */
    void (*printed)(void *context, raft_id id, const char *text);
    /* Gets a sentence about each write or sync that a story has made fail. May be nullptr. */
    void (*call_failed)(void *context, raft_id id, const char *text);
    void *viewer; /* the context of these two */
    /* The nodes are socket servers. Their timers depend on the faults of the links, and they may
     * wait long before they connect again. */
    bool has_sockets;
    bool is_probed;       /* their state comes from the probes of a recipe, not from messages */
    bool lacks_requests;  /* no client can write or read */
    bool lacks_reads;     /* clients can only write */
    bool has_stale_reads; /* a correct node may answer a read with an old value */
    /* For socket servers: why the recipe's step of this name cannot run; "" = it can. */
    const char *no_snapshot;
    const char *no_transfer;
    const struct raft_topology *topology; /* of the cluster file; nullptr = perfect links */
};

/* Call it before the first node starts. The guest must outlive the world. */
void raft_sim_host(struct raft_sim *sim, const struct raft_sim_guest *guest);

#endif
