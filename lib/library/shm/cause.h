/* SPDX-License-Identifier: MIT
 *
 * Finds out why a node makes no progress, from what it measures of its disk and network.
 *
 * raft_shm_cause() decides this, and writes the sentence; lib/launcher/view adds two more causes.
 * Events, `status`, the dashboard, /health and the messages of commands show it, so all say the
 * same. The time of a write is stored before the write begins: a reader sees that a disk hangs even
 * if the whole node waits for it.
 */
#ifndef RAFT_SHM_CAUSE_H
#define RAFT_SHM_CAUSE_H

#include "raft/known.h"
#include "shm/shm.h"

/* Worst first. */
enum raft_shm_cause_kind {
    RAFT_SHM_CAUSE_NONE,
    RAFT_SHM_CAUSE_DISK_HANGS, /* a write does not finish */
    RAFT_SHM_CAUSE_DISK_FULL,
    RAFT_SHM_CAUSE_NETWORK,   /* the kernel refuses to send */
    RAFT_SHM_CAUSE_WAITS,     /* it leads, and has committed nothing for long */
    RAFT_SHM_CAUSE_REPAIRS,   /* it has lost entries, and waits for them */
    RAFT_SHM_CAUSE_DISK_SLOW, /* each write takes so long that elections may fail */
    RAFT_SHM_CAUSE_NO_VOTE,   /* it came back without its data, or with a copy */
    RAFT_SHM_CAUSE_FOREIGN,   /* it hears only another founding, or its leader lacks commits */
    RAFT_SHM_CAUSE_SILENT,    /* a server does not answer its probe */
    RAFT_SHM_CAUSE_TOLD,      /* the answer to its probe names a cause; set by lib/launcher/view */
    RAFT_SHM_CAUSE_APART, /* a server or program is not seen to follow; set by lib/launcher/view */
    RAFT_SHM_CAUSE_JOINS, /* it is empty, is no founder, and knows no leader */
    RAFT_SHM_CAUSE_OVERLOAD, /* it has lately refused writes, because more come than it commits */
    RAFT_SHM_CAUSE_COUNT
};

/* Special values of the field `waiting` of a node's record, which is otherwise a time. Earlier
 * versions read them as times in the far future. FOR_VOTE: the data folder has no vote yet. */
#define RAFT_SHM_WAITS_FOR_VOTE (UINT64_C(1) << 62)
#define RAFT_SHM_WAITS_FOREIGN  (RAFT_SHM_WAITS_FOR_VOTE + 1) /* it hears another founding */
#define RAFT_SHM_WAITS_AS_COPY  (RAFT_SHM_WAITS_FOR_VOTE + 2) /* it votes only if all members do */
#define RAFT_SHM_WAITS_AHEAD    (RAFT_SHM_WAITS_FOR_VOTE + 3) /* the leader lacks its commits */

static inline bool raft_shm_lacks_vote(const struct raft_shm_node *record)
{
    return record->waiting == RAFT_SHM_WAITS_FOR_VOTE || record->waiting == RAFT_SHM_WAITS_AS_COPY;
}

/* Whether the node is empty, is no founder, and knows no leader. */
static inline bool raft_shm_awaits_log(const struct raft_shm_node *record)
{
    return raft_is_native(record->unknown) && record->election_timeout != 0 && record->last == 0 &&
           record->config.count == 0 && record->leader == 0;
}

/* The next bits of the mask `unknown` stand for no field; they describe a probed server. SILENT:
 * the server does not answer, so its record is old. */
#define RAFT_SHM_SILENT (UINT32_C(1) << 31)
/* The role is read from time to time, and may be unknown between two reads. */
#define RAFT_SHM_POLLED (UINT32_C(1) << 30)
/* This leader's term may be an earlier one. It is shown, but proves nothing. */
#define RAFT_SHM_LOOSE_TERM (UINT32_C(1) << 29)
/* The server has voters that are no nodes, so majorities are unknown. */
#define RAFT_SHM_OTHER_VOTERS (UINT32_C(1) << 28)
/* A probe has read a value, even if that makes no field known. */
#define RAFT_SHM_ANSWERED (UINT32_C(1) << 27)
/* Nodes of another founding answer, and may have the data that counts. */
#define RAFT_SHM_OTHER_FOUNDING (UINT32_C(1) << 26)
/* The rule `voters` gives no usable list. The configuration has all nodes. */
#define RAFT_SHM_NO_VOTERS (UINT32_C(1) << 25)
/* The term is from a log that has never shown a follower's change to a new term. */
#define RAFT_SHM_SKIPS_TERMS (UINT32_C(1) << 24)
/* The recipe says that the server gives each node a vote. */
#define RAFT_SHM_ALL_VOTE (UINT32_C(1) << 23)

/* Special value of the field exit_reason: a breakpoint has killed the node with SIGKILL. */
enum { RAFT_SHM_KILLED_BY_BREAK = 128 + 9 };

enum { RAFT_SHM_CAUSE_TEXT = 1024, RAFT_SHM_CAUSE_MORE = 192 };

struct raft_shm_cause {
    enum raft_shm_cause_kind kind;
    char text[RAFT_SHM_CAUSE_TEXT]; /* about the node, without its name; "" = none */
    char more[RAFT_SHM_CAUSE_MORE]; /* what it means or what helps; "" = none */
};

/* Whether the node is healthy despite this cause. */
static inline bool raft_shm_cause_is_mild(const struct raft_shm_cause *cause)
{
    return cause->kind == RAFT_SHM_CAUSE_DISK_SLOW || cause->kind == RAFT_SHM_CAUSE_OVERLOAD;
}

/* Finds what keeps the node in this slot from its work; `record` is its last one. */
void raft_shm_cause(const struct raft_shm *shm, uint32_t slot, const struct raft_shm_node *record,
                    struct raft_shm_cause *cause);
/* Whether this cause is a wait, for which the node has advice (node/advice.h). */
bool raft_shm_cause_has_advice(const struct raft_shm_cause *cause,
                               const struct raft_shm_node *record);

/* Has a user changed any node, by `poke`, by --accept-loss or in its folder? */
bool raft_shm_is_edited(const struct raft_shm *shm);

/* The writes of a node to its log; times in microseconds of real time. */
enum { RAFT_SHM_WRITES = 3 };

struct raft_shm_disk {
    uint64_t present; /* how long the present write takes already; 0 = there is none */
    uint64_t last;    /* how long the last one took; 0 = there was none */
    uint64_t least;   /* the shortest of the last RAFT_SHM_WRITES; 0 = there were fewer */
    uint64_t age;     /* since the last one has finished */
};

void raft_shm_disk_read(const struct raft_shm *shm, uint32_t slot, struct raft_shm_disk *disk);

/* Call them before and after each write of the node; one write at a time, from any thread. */
void raft_shm_disk_begin(struct raft_shm *shm, uint32_t slot);
void raft_shm_disk_end(struct raft_shm *shm, uint32_t slot);

/* Call it when the node refuses a write as busy. */
void raft_shm_note_overload(struct raft_shm *shm, uint32_t slot);

/* When a process starts: forgets the writes of its predecessor, which may have been killed. */
void raft_shm_disk_clear(struct raft_shm *shm, uint32_t slot);

#endif
