/* SPDX-License-Identifier: MIT
 *
 * The fault plan: a list of network faults as plain data. A slot is a node's position in `ids`.
 *
 * A fault has links (a matrix by slot: a row sends to a column), which it cuts or makes worse
 * (link.h). Each fault can be healed on its own. A link is cut while any active fault cuts it; the
 * effects of all other faults on it add up. comms_fault.c applies the plan. The simulator writes it
 * directly; the supervisor publishes it in shared memory (shm.h). Each reader compares a fault's
 * deadline with the cluster's clock, so a fault ends without the supervisor too.
 *
 * A fault also says what holds for nodes that are added later. The matrix has one more row and
 * column for them, RAFT_FAULT_LATER. A node that gets a slot gets a copy of both
 * (raft_faults_follow). Rings and chains depend on the order of the nodes, and are made again.
 */
#ifndef RAFT_FAULTS_FAULTS_H
#define RAFT_FAULTS_FAULTS_H

#include "base/error.h"
#include "base/random.h"
#include "faults/link.h"
#include "raft/types.h"

enum { RAFT_FAULTS_MAX = 64, RAFT_FAULT_TEXT = 128, RAFT_FAULT_KIND = 16 };

/* The row and the column of all nodes that are added later. */
enum { RAFT_FAULT_LATER = RAFT_NODES_MAX };
#define RAFT_FAULT_LATER_BIT (UINT64_C(1) << RAFT_FAULT_LATER)

/* What a fault does to the clocks of its nodes. */
struct raft_clock_fault {
    uint64_t rate_permille; /* of the cluster's clock; 0 = the speed is right */
    int64_t offset_us;      /* added to the date */
};

/* How far the clocks of a node had drifted from the cluster's clock at the time `at`. */
struct raft_clock_drift {
    raft_time at;
    int64_t monotonic_us; /* it outlasts the faults, because such a clock cannot be set */
    int64_t date_us;      /* it ends with the last wrong rate */
};

/* Bit d of row[s]: the fault affects the link from slot s to slot d. */
struct raft_fault {
    uint64_t id;                  /* 1, 2, ..: printed as f1, f2; 0 = free */
    uint64_t since;               /* seq of the event that started it */
    raft_time made;               /* on the cluster clock */
    raft_time until;              /* deadline on the cluster clock; 0 = none */
    char kind[RAFT_FAULT_KIND];   /* "halves", "isolate", "cut", .. */
    char target[RAFT_FAULT_TEXT]; /* a text: "n1 n2 | n3 n4 n5" */
    char rule[RAFT_FAULT_TEXT];   /* the command that makes it: "partition n1,n2"; "" = unknown */
    uint64_t row[RAFT_NODES_MAX + 1];
    struct raft_link link; /* quality of the links; all 0 = they are cut */
    struct raft_clock_fault clock;
};

struct raft_faults {
    uint64_t next_id;
    uint64_t used;    /* bit i: list[i] contains a fault; 0 makes lookups fast */
    uint64_t shaping; /* bit i: this fault does not cut its links, but makes them worse */
    raft_id ids[RAFT_NODES_MAX]; /* node in each slot; 0 = free */
    struct raft_fault list[RAFT_FAULTS_MAX];
    struct raft_clock_drift drifts[RAFT_NODES_MAX]; /* by slot */
};

/* Groups of nodes. Each link between two sides is cut in both directions, and no other link is. */
struct raft_sides {
    uint32_t count; /* of sides; 0 = the cut links make no such groups */
    uint32_t nodes_count;
    raft_id ids[RAFT_NODES_MAX];   /* ascending */
    uint8_t sides[RAFT_NODES_MAX]; /* of each of these nodes, from 0 */
};

void raft_faults_init(struct raft_faults *faults);

/* True if the link between two known nodes is cut at this time. */
bool raft_faults_is_cut(const struct raft_faults *faults, raft_time now, raft_id from, raft_id to);

/* Combines the quality of a link from all active faults, except those that cut it. False: no fault
 * affects it, and *link is all 0. */
bool raft_faults_link(const struct raft_faults *faults, raft_time now, raft_id from, raft_id to,
                      struct raft_link *link);

/* Writes the links and the effect of a fault: "n1>n2 loss=20%", "n1 | n2 n3". */
enum { RAFT_FAULT_LINE = RAFT_FAULT_TEXT + RAFT_LINK_TEXT };
void raft_fault_text(const struct raft_fault *fault, char *text, size_t bytes);

/* Adds a fault and sets its id; the caller has set `made` and `since`. replace: first removes all
 * faults that cut links. */
enum raft_error raft_faults_add(struct raft_faults *faults, const struct raft_fault *fault,
                                bool replace, uint64_t *id);

/* Removes the fault `id`. If id is 0, removes the faults whose links all begin or end at a slot in
 * `mask`, or all faults if mask is 0 too. Returns the number of removed faults. */
uint32_t raft_faults_heal(struct raft_faults *faults, uint64_t id, uint64_t mask);

/* Updates all faults after the members have changed; ids has the node in each slot (0 = free). An
 * added node gets the links of RAFT_FAULT_LATER. The links of a node that has left are cleared. */
void raft_faults_follow(struct raft_faults *faults, const raft_id ids[RAFT_NODES_MAX]);

/* The same for one fault, which was made when the slots had the nodes `seen`. */
void raft_fault_follow(struct raft_fault *fault, const raft_id seen[RAFT_NODES_MAX],
                       const raft_id ids[RAFT_NODES_MAX]);

/* Returns true if the nodes of the fault have left, so that it cannot affect a link again. */
bool raft_fault_is_over(const struct raft_fault *fault);

/* The slots whose links the fault affects, as bits. */
uint64_t raft_fault_slots(const struct raft_fault *fault);

/* Adds the links from each slot in `from` to each slot in `to`; both may contain
 * RAFT_FAULT_LATER_BIT. Returns false if that includes no link between two present nodes. */
bool raft_fault_add_links(struct raft_fault *fault, uint64_t from, uint64_t to);

/* The same for links as they are written; the ends may contain RAFT_FAULT_LATER_BIT, too. */
bool raft_fault_add_ends(struct raft_fault *fault, const struct raft_link_ends *ends);

/* Writes which nodes still reach each other, directly or through others: "n1 n2 | n3 n4 n5". */
void raft_fault_sides(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX], char *text,
                      size_t bytes);

/* Removes the faults whose deadline has passed; returns their number. */
uint32_t raft_faults_expire(struct raft_faults *faults, raft_time now);

/* The kinds of partitions (partition.c). raftctl-faults(7) shows them as matrices. */
#define RAFT_PARTITIONS(X)                                                                         \
    X(HALVES, "halves")               /* the first floor(n/2) against the rest */                  \
    X(RANDOM, "random")               /* as halves, shuffled by the seed */                        \
    X(ISOLATE, "isolate")             /* each target alone */                                      \
    X(GROUPS, "groups")               /* listed groups; unnamed nodes form one more */             \
    X(CUT, "cut")                     /* A-B both ways */                                          \
    X(ONE_WAY, "one-way")             /* messages from A to B are lost */                          \
    X(BRIDGE, "bridge")               /* two halves and one node that reaches both */              \
    X(RING, "ring")                   /* each node reaches only its two neighbours */              \
    X(MAJORITY_RING, "majority-ring") /* each receives from a different majority */                \
    X(STAR, "star")                   /* all nodes reach only the hub */                           \
    X(CHAIN, "chain")                 /* each reaches the one before and the one after */

enum raft_partition {
#define X(name, text) RAFT_PARTITION_##name,
    RAFT_PARTITIONS(X)
#undef X
        RAFT_PARTITION_COUNT
};

struct raft_partition_spec {
    enum raft_partition kind;
    uint32_t slots[RAFT_NODES_MAX]; /* slots that exist, ascending by node id */
    uint32_t slots_count;
    uint64_t groups[RAFT_NODES_MAX]; /* groups: masks; isolate, bridge, star: groups[0] = targets;
                                        cut, one-way: groups[0] = A, groups[1] = B */
    uint32_t groups_count;
    struct raft_random *random; /* random: the shuffle */
};

/* Adds the links to the fault that a partition cuts, and what it means for nodes that are added
 * later; groups may contain RAFT_FAULT_LATER_BIT. RAFT_INVALID: the arguments do not fit the kind,
 * or no link would be cut. */
enum raft_error raft_partition_make(const struct raft_partition_spec *spec,
                                    struct raft_fault *fault, char *message, size_t message_bytes);

/* The same for the present nodes alone: fills `rows`. */
enum raft_error raft_partition_rows(const struct raft_partition_spec *spec,
                                    uint64_t rows[RAFT_NODES_MAX], char *message,
                                    size_t message_bytes);

const char *raft_partition_name(enum raft_partition kind);

/* False: no such kind. */
bool raft_partition_parse(const char *text, enum raft_partition *kind);

#endif
