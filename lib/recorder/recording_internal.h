/* SPDX-License-Identifier: MIT
 *
 * The inside of a recording, for the files of lib/recorder only.
 *
 * A change is one edit of the scene. One or more facts (fact.h) make a step. A step is
 * "told" when its sentence has been written.
 */
#ifndef RAFT_RECORDER_RECORDING_INTERNAL_H
#define RAFT_RECORDER_RECORDING_INTERNAL_H

#include "recorder/recording.h"

#include "recorder/fact.h"
#include "recorder/flows.h"

/* The numbers a, b and c of each change are explained behind it. */
enum raft_recording_kind {
    RAFT_RECORDING_NODE,     /* a: role, b: term, c: vote, count: 1 = it asks for pre-votes */
    RAFT_RECORDING_VOTES,    /* a: id of a voter; it is counted */
    RAFT_RECORDING_LOG,      /* a: first index, b: term, c: count */
    RAFT_RECORDING_CUT,      /* a: first removed index */
    RAFT_RECORDING_SNAPSHOT, /* a: index, b: term, c: 1 = what follows stays */
    RAFT_RECORDING_COMMIT,   /* a: index */
    RAFT_RECORDING_TIMER,    /* a: ns until it ends; 0 = none */
    RAFT_RECORDING_SEND,     /* a: number, b: to, term; text, or c: first index and count */
    RAFT_RECORDING_GOT,      /* a: number */
    RAFT_RECORDING_WAITS,    /* a: number; it is held back */
    RAFT_RECORDING_GONE,     /* a: number; it is lost. b: 1 = that is not known */
    RAFT_RECORDING_SIDE,     /* a: side */
    RAFT_RECORDING_MEMBER,   /* a: enum raft_recording_member */
    RAFT_RECORDING_FROZEN,   /* a: 1 = it is frozen */
    RAFT_RECORDING_JOINT,    /* a: 1 = majorities of two halves are needed; node: any */
    RAFT_RECORDING_OLD,      /* its entries are from before the recording */
    RAFT_RECORDING_UNKNOWN,  /* a: mask of fields */
    RAFT_RECORDING_LATE,     /* a: 1 = its log may be longer than shown */
    RAFT_RECORDING_PART,     /* text */
    RAFT_RECORDING_SAY /* text, why; the entry that it is about: a: index, b: term, c: 1 = it is or
                     will be deleted. BROKEN has its time or 0 in b; PROCESS has 1 in c after an
                     error. node, term, count: node, term and kind + 1 of its first fact
                   */
};

enum raft_recording_member {
    RAFT_RECORDING_NO_MEMBER,
    RAFT_RECORDING_VOTER,
    RAFT_RECORDING_LEARNER
};

struct raft_recording_change {
    uint64_t time;
    enum raft_recording_kind kind;
    raft_id node;
    uint64_t a, b, c;
    uint64_t term;
    uint32_t count;
    char *text; /* owned */
    char *why;  /* owned */
};

enum { RAFT_FACTS_MAX = 2 * RAFT_NODES_MAX };

struct raft_recording_facts {
    uint32_t count;
    struct raft_fact list[RAFT_FACTS_MAX];
};

struct raft_recording_flight {
    struct raft_message message;
    struct raft_flows_wait wait;
    uint64_t number;
    bool is_held;
};

/* What is remembered of a node besides the scene. It has the same index as in the present scene. */
struct raft_recording_seat {
    raft_id id;
    size_t input;                /* where its present input begins, as a place in `changes` */
    uint64_t timer;              /* when it ends; 0 = none */
    uint64_t timer_told;         /* the same, as the last step showed it */
    struct raft_fact timeout;    /* why it will ask for votes next */
    struct raft_fact answer;     /* its last one to a candidate */
    bool lacks_role;             /* an event has said that it is not known */
    bool has_role;               /* an event has shown it */
    bool has_traces;             /* it tells why it acts */
    bool is_probed;              /* probes have taken the place of its messages */
    bool is_asking;              /* for pre-votes, which always come before the votes */
    enum raft_scene_role paused; /* its role before a pause */
    raft_term voted;             /* the last term in which a step has told its vote */
    raft_term won;               /* the last term that it was seen to win */
    raft_id unelected;           /* its append went to this node with no election seen; or 0 */
    raft_index deleted;          /* the first entry that it was last seen to delete */
    raft_index config;           /* the last entry that has changed its members */
    uint64_t commanded;          /* when a person last told it to campaign; 0 = never */
    uint64_t record;             /* the number of the last one from its ring of messages */
    raft_index acked;            /* it has acknowledged this entry, which the scene lacked; or 0 */
    uint64_t leave;              /* reason + 1 of the last step down */
    struct raft_recording_peer {
        raft_id id;        /* 0 = the place is free */
        raft_index commit; /* the last one that it has sent */
        raft_index first;  /* of the entries that it has sent last .. */
        raft_index last;
        uint64_t asked;          /* 2 * term + pre of the last request for a vote */
        struct raft_fact answer; /* the last one, if that peer has not asked anew since */
        uint64_t processed;      /* id of the last request from there that is shown */
    } peers[RAFT_NODES_MAX];     /* see raft_recording_peer() */
};

/* What a step says: its fact, and the reason for it or what follows from it. */
struct raft_describe {
    char text[2 * RAFT_SCENE_TEXT];
    struct raft_scene_sentence why;
};

enum { RAFT_RECORDING_PRINTS = 2000 };

struct raft_recording {
    bool is_simulated;
    /* For tests. Gets each step when it is told: `facts` and `past` are those of the step. NULL =
     * none. */
    void (*watch)(const struct raft_recording *recording, const struct raft_describe *tell);
    char *about;                /* owned; NULL = nothing */
    bool is_whole;              /* it has the first event of the cluster */
    struct raft_config members; /* at the beginning; count 0 = all nodes vote */
    bool has_other_voters;      /* a server has shown some, at a time that is not exact */
    bool has_servers; /* the nodes are servers with ports, so messages are those of etcd */
    bool is_cut;      /* the beginning was left out */
    bool lacks_nodes; /* the scene had no room for a node */
    uint64_t begin;
    uint64_t now;
    raft_index config;            /* of the members in the present scene */
    uint64_t hit;                 /* the breakpoint that has stopped time; 0 = none */
    struct raft_describe verdict; /* of the fact BROKEN */
    /* The newest lines of simulated programs, a ring: time, node and text. */
    struct raft_recording_change prints[RAFT_RECORDING_PRINTS];
    size_t prints_count;
    size_t count;
    size_t room;
    struct raft_recording_change *changes;
    uint64_t dropped; /* changes before the present first one */
    size_t told;      /* changes that the steps so far contain */
    size_t steps;
    struct raft_scene base; /* before changes[0] */
    struct raft_scene past; /* after changes[told - 1] */
    struct raft_scene present;
    struct raft_recording_seat seats[RAFT_NODES_MAX];
    struct raft_recording_facts facts; /* of the step that is not told yet */
    uint64_t facts_begin;              /* time of the first one */
    uint64_t facts_last;               /* .. and of the last one */
    size_t facts_end;                  /* place after the last change that belongs to them */
    uint32_t routine; /* steps of steady replication that may still be told one by one */
    size_t flights_count;
    size_t flights_room;
    struct raft_recording_flight *flights;
    uint64_t flights_last;   /* number of the newest one */
    raft_term split;         /* a split vote was told for this term */
    struct raft_sides sides; /* of the network, after its last change */
    uint32_t sides_nodes;    /* nodes of the present scene when they were given their sides */
    bool has_hidden_cuts;    /* a link is cut within a side */
};

/* recording.c */
void raft_recording_advance(struct raft_recording *recording, uint64_t time);
/* Adds a change, and applies it to the present scene. */
void raft_recording_change(struct raft_recording *recording,
                           const struct raft_recording_change *change);
/* The same for a change that has no other number than a. */
void raft_recording_set(struct raft_recording *recording, enum raft_recording_kind kind, raft_id id,
                        uint64_t a);
void raft_recording_apply(struct raft_scene *scene, const struct raft_recording_change *change);
/* Inserts a change at a place that no step contains yet. */
void raft_recording_insert(struct raft_recording *recording, size_t place,
                           const struct raft_recording_change *change);
/* Adds the changes that make `from` the same as `to`, apart from its role. is_applied: the present
 * scene has them already. */
void raft_recording_match(struct raft_recording *recording, const struct raft_scene_node *from,
                          const struct raft_scene_node *to, bool is_applied);
struct raft_recording_seat *raft_recording_seat(struct raft_recording *recording, raft_id id);
/* Returns what a seat remembers of a peer. If there is no room, another peer is forgotten. */
struct raft_recording_peer *raft_recording_peer(struct raft_recording_seat *seat, raft_id id);

/* recording_events.c */
/* Changes role, term and vote of a node, if they differ. */
void raft_recording_set_node(struct raft_recording *recording, raft_id id,
                             enum raft_scene_role role, raft_term term, raft_id vote);
/* A node that learns of a higher term becomes a follower. */
void raft_recording_set_term(struct raft_recording *recording, raft_id id, raft_term term);

/* recording_traces.c */
void raft_recording_trace(struct raft_recording *recording, const struct raft_shm_event *event);

/* recording_cluster.c */
enum raft_recording_member raft_recording_member(const struct raft_config *config, raft_id id);
/* Puts each node on its side of the network. */
void raft_recording_take_sides(struct raft_recording *recording);
/* Takes faults and frozen nodes. */
void raft_recording_cluster_event(struct raft_recording *recording,
                                  const struct raft_shm_event *event);
/* Takes the event of a real node that uses other members. */
void raft_recording_adopt(struct raft_recording *recording, const struct raft_shm_event *event);

/* facts.c */
/* Adds a fact. One of another kind ends the step before it. Call it before the changes that the
 * fact is about, and raft_facts_more() after them. */
void raft_facts_add(struct raft_recording *recording, const struct raft_fact *fact);
void raft_facts_more(struct raft_recording *recording);
/* Does all three for a fact with one change, or with none (NULL). */
void raft_facts_record(struct raft_recording *recording, const struct raft_fact *fact,
                       const struct raft_recording_change *change);
/* Role, term or log of a node change without a fact: ends a step whose picture needs the former
 * ones. */
void raft_facts_outdate(struct raft_recording *recording, raft_id id);
/* Ends a step of a real run that no fact at this time could join, so that it keeps its own time. */
void raft_facts_expire(struct raft_recording *recording, uint64_t time);
/* Ends the present step before this place. */
void raft_facts_describe(struct raft_recording *recording, size_t place);
/* Is the cluster too busy to tell each message? */
bool raft_facts_are_busy(const struct raft_recording *recording);

/* describe.c: writes the sentences of a step, from the facts and the state after it. Returns false
 * if there is nothing to tell. */
bool raft_describe_step(const struct raft_recording *recording, struct raft_describe *tell);

#endif
