/* SPDX-License-Identifier: MIT
 *
 * What happens in a world (sim.h): clients that send commands, and faults. Some faults are injected
 * again and again (inject.c); others are options of the network.
 */
#ifndef RAFT_SIM_WORKLOAD_H
#define RAFT_SIM_WORKLOAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "raft/types.h"

/* The faults by name, as in `raftctl sim --faults`. */
#define RAFT_SIM_FAULTS(X)                                                                         \
    X(LOSS, "loss", "packets are lost")                                                            \
    X(DUPLICATE, "duplicate", "packets arrive twice")                                              \
    X(REORDER, "reorder", "delays differ, so packets overtake each other")                         \
    X(TAIL, "tail", "some packets arrive very late")                                               \
    X(CORRUPT, "corrupt", "bits flip in packets")                                                  \
    X(STALE, "stale", "old packets are redelivered, even after restarts")                          \
    X(MTU, "mtu", "large packets are lost")                                                        \
    X(CLOG, "clog", "a link holds back all packets for a while")                                   \
    X(PARTITION, "partition", "random links are cut in one or both directions")                    \
    X(CRASH, "crash", "a process dies, and may lose its unsynced writes")                          \
    X(EFFECT, "effect", "a process dies partway through handling an input")                        \
    X(LEADERS, "leaders", "leaders die soon after their election")                                 \
    X(PAUSE, "pause", "a process stops while its clock keeps running")                             \
    X(FREEZE, "freeze", "a process stops, and so does its clock")                                  \
    X(CLOCK, "clock", "clocks jump, and run at 0.5 to 2 times the normal rate")                    \
    X(SLOW, "slow", "a disk is slow")                                                              \
    X(FULL, "full", "a disk is full")                                                              \
    X(IO, "io", "a write or sync fails; for a PROGRAM, all does not include it")                   \
    X(ROT, "rot", "a bit flips on a disk, and its node stays down")                                \
    X(WIPE, "wipe", "a disk is lost; its node restarts empty or stays down")                       \
    X(TRANSFER, "transfer", "leadership is handed over")                                           \
    X(CAMPAIGN, "campaign", "a node is forced to start an election")                               \
    X(SNAPSHOT, "snapshot", "nodes take snapshots, keeping few or many entries")                   \
    X(TAKEOVER, "usurp", "a leader is cut off or stopped while others restart or campaign")        \
    X(CLIENT, "client", "clients send duplicates, time out early and retry late")                  \
    X(MEMBER, "member", "members are added, promoted, demoted, removed and replaced")              \
    X(SPLIT, "schism", "a partitioned new leader starts a membership change")                      \
    X(START, "start", "some nodes start with existing log entries")                                \
    X(DECAY, "decay", "a disk loses the end of a log, which the leader sends again")               \
    X(HANG, "hang", "a disk stalls for a while")                                                   \
    X(COPY, "copy", "nodes restart from outdated or exact copies of their disks")

enum raft_sim_fault {
#define X(name, text, what) RAFT_SIM_FAULT_##name,
    RAFT_SIM_FAULTS(X)
#undef X
        RAFT_SIM_FAULT_COUNT
};

const char *raft_sim_fault_name(enum raft_sim_fault fault);

/* Whether a period in the workload injects this fault. The others are settings of a world. */
bool raft_sim_fault_has_period(enum raft_sim_fault fault);

/* Writes "all", "none", or the names joined by commas. */
void raft_sim_faults_text(uint64_t mask, char *text, size_t bytes);
/* Reads a list like "loss,crash", "none" or "all,-clock" into a mask of 1 << fault. Returns false,
 * with the reason in message, if it is no such list. */
bool raft_sim_faults_parse(const char *text, uint64_t *mask, char *message, size_t message_bytes);

/* How a cluster is founded (node/founding/folders.h). Except with NONE, a vote belongs to a disk
 * with an id: a node whose disk is lost comes back empty, and the leader gives its new disk the
 * vote. */
#define RAFT_SIM_FOUNDINGS(X)                                                                      \
    X(NONE, "none")         /* as before version 0.3: disks have no ids */                         \
    X(GIVEN, "given")       /* as under raftctl up */                                              \
    X(MAJORITY, "majority") /* these two: see enum raft_founding */                                \
    X(ALL, "all")                                                                                  \
    X(UPGRADE, "upgrade") /* as none; a node with entries gets an id when it restarts */

enum raft_sim_founding {
#define X(name, text) RAFT_SIM_FOUNDING_##name,
    RAFT_SIM_FOUNDINGS(X)
#undef X
        RAFT_SIM_FOUNDING_COUNT
};

const char *raft_sim_founding_name(enum raft_sim_founding founding);

struct raft_sim_workload {
    uint32_t clients;
    raft_time client_timeout;  /* then a command is sent again; 0 = two election timeouts */
    raft_time client_pause;    /* the longest between two operations; 0 = 20 ms */
    uint32_t unruly_permille;  /* operations given up, sent twice, or followed by a long pause */
    uint32_t roaming_permille; /* operations sent to any node instead of the known leader */
    uint32_t reads_permille;   /* extra share of reads; some other operations read too */
    uint32_t bursts_permille;  /* faults that cause another one */
    uint32_t aim_permille;     /* faults that hit the leader */
    raft_time periods[RAFT_SIM_FAULT_COUNT]; /* mean time between two injections; 0 = never */
    uint32_t short_leaders_permille;         /* leaders that crash soon after their election */
    uint32_t splits_permille; /* leaders that are cut off from some at their election */
    bool is_connected;        /* no fault keeps running nodes from hearing each other in time */
};

#endif
