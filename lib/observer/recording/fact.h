/* SPDX-License-Identifier: MIT
 *
 * A fact is one act of a node. One or more facts make a step of a recording.
 */
#ifndef RAFT_RECORDING_FACT_H
#define RAFT_RECORDING_FACT_H

#include "narrator/say.h"
#include "recording/scene.h"
#include "view/reading.h"

/* The kinds of facts, with their names in JSON. All facts of one step have the same kind. The order
 * matters: some code tests for a range of kinds. */
#define RAFT_FACT_KINDS(X)                                                                         \
    X(START, "start")                                                                              \
    X(PROCESS, "process")                                                                          \
    X(NETWORK, "network") /* a fault; without a text, the sides have changed */                    \
    X(ASK, "ask")         /* a candidate asks for votes */                                         \
    X(ANSWER, "answer")   /* to the candidate `peer` */                                            \
    X(SPLIT, "split")     /* one for each candidate `peer` */                                      \
    X(WON, "won")                                                                                  \
    X(LEAVE, "leave")   /* a leader steps down */                                                  \
    X(WRITE, "write")   /* a leader appends entries */                                             \
    X(MISFIT, "reject") /* a follower lacks the entry before the new ones */                       \
    X(DELETE, "delete")                                                                            \
    X(LOSS, "loss")   /* a node has started without entries that it had */                         \
    X(STORE, "store") /* a follower appends entries */                                             \
    X(COMMIT, "commit")                                                                            \
    X(LEARN, "learn") /* a follower learns what is committed */                                    \
    X(MEMBERS, "members")                                                                          \
    X(TIME, "time") /* a node is frozen or thawed */                                               \
    X(SNAPSHOT, "snapshot")                                                                        \
    X(BROKEN, "broken")     /* a check has failed; the recording has its words */                  \
    X(BUSY, "busy")         /* much replication, shown as one step */                              \
    X(ROLE, "role")         /* only the state was seen */                                          \
    X(DROP, "drop")         /* a message from `peer` to `node`; 0 = a client */                    \
    X(EDIT, "edit")         /* by `poke` */                                                        \
    X(PROBED, "probed")     /* probes take the place of a node's messages */                       \
    X(CLOCK, "clock")       /* a simulated clock jumps or changes its speed */                     \
    X(GAP, "gap")           /* the state after missing events */                                   \
    X(HANDOVER, "handover") /* a server is asked to pass its leadership to `peer`; 0 = any */      \
    X(RESTORE, "restore")

enum raft_fact_kind {
#define X(name, text) RAFT_FACT_##name,
    RAFT_FACT_KINDS(X)
#undef X
};

enum raft_fact_process {
    RAFT_FACT_STARTS,
    RAFT_FACT_RESTARTS,
    RAFT_FACT_REBOOTS,
    RAFT_FACT_RESUMES,
    RAFT_FACT_PAUSED,
    RAFT_FACT_DOWN,
    RAFT_FACT_KILLED,
    RAFT_FACT_FOUND_DOWN
};

/* Faults of disks, clocks and needed clusters are told in the same steps as the network's. */
enum raft_fact_device {
    RAFT_FACT_LINKS,
    RAFT_FACT_DISK_FAULT,
    RAFT_FACT_DISK_LOSS,
    RAFT_FACT_CLOCK_FAULT,
    RAFT_FACT_NEEDED_CLUSTER
};

/* The `refusal` of a program that does not say why it refuses. */
constexpr uint64_t RAFT_FACT_NO_REASON = UINT64_C(1) << 32;

/* The meaning of each union depends on the kind. Code for all kinds uses the first member. */
struct raft_fact {
    enum raft_fact_kind kind;
    bool is_pre;            /* ASK, ANSWER: of a pre-vote */
    bool has_other_members; /* ASK: the node may use other members than the scene has */
    bool follows_pre_vote;  /* ASK: its pre-vote has succeeded, and there is no other cause */
    bool is_unelected;      /* WON: it acts as the leader, but its election was not seen */
    bool is_recorded;       /* ANSWER that a node's info stores: false = it is held back */
    bool is_late;           /* in the first fact: the step may have been reported with a delay */
    raft_id node;
    raft_id peer;
    raft_term term;
    raft_index last; /* the fact is about the entries from `first` to `last` */
    union {
        uint32_t way;           /* the variant of its kind */
        uint32_t process;       /* PROCESS: enum raft_fact_process */
        uint32_t device;        /* NETWORK: enum raft_fact_device */
        uint32_t cause;         /* ASK: enum raft_trigger_kind */
        uint32_t voted_for;     /* ANSWER, if it has voted already; 0 = not known */
        uint32_t logs;          /* other ANSWERs: enum raft_said_logs */
        uint32_t was_committed; /* DELETE: enum raft_scene_answer */
        uint32_t dropped_by;    /* DROP: id of a breakpoint; 0 = it was held, and a user did it */
        uint32_t role;          /* ROLE: enum raft_scene_role; 0 = not known */
    };
    union {
        raft_index first;
        uint64_t earlier_candidate; /* ASK: a node that has asked since this one timed out */
        uint64_t refusing_leader;   /* ANSWER: the voter, if it refuses because it leads; or 0 */
        uint64_t failed_at;         /* BROKEN: the time, or 0 */
    };
    union {
        uint64_t number;
        uint64_t is_connected;    /* START: the nodes run elsewhere */
        uint64_t has_hidden_cuts; /* NETWORK: the sides do not show all cuts */
        uint64_t silence_ms;      /* ASK: since it heard a leader */
        uint64_t refusal;         /* ANSWER: 1 + enum raft_vote_reason; 0 = it says yes */
        uint64_t votes;           /* SPLIT, WON: 0 = they were not read */
        uint64_t step_down;       /* LEAVE: 1 + enum raft_step_down_reason; 0 = not known */
        uint64_t entry_type;      /* WRITE: 1 + enum raft_entry_type; 0 = not known */
        uint64_t copies;          /* DELETE: of the first entry */
        uint64_t member;    /* MEMBERS: 1 + enum raft_recording_member of `node`; 0 = the whole
                               configuration of index `first` */
        uint64_t is_frozen; /* TIME */
    };
    union {
        uint64_t limit;
        uint64_t has_led;       /* PROCESS */
        uint64_t has_ended;     /* NETWORK: the fault ends */
        uint64_t rival_left_ms; /* ASK: of the timer of `peer` */
        uint64_t leader_heard;  /* ANSWER: 1 + the ms since it heard its leader; 0 = not known */
        uint64_t voters;        /* WON */
        uint64_t breakpoint;    /* TIME: id of the breakpoint that was hit, or 0 */
    };
    char text[RAFT_SCENE_ENTRIES]; /* NETWORK: a fault; PROCESS: an error; DELETE, LOSS: entries;
                                      CLOCK: what it does */
};

#endif
