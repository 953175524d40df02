/* SPDX-License-Identifier: MIT
 *
 * The inside of a recording, for the files of lib/observer/recording only.
 *
 * The module uses these terms:
 * - A scene (scene.h) is the state of all nodes at one moment.
 * - A change is one edit of the scene. A `place` is an index into the array of changes.
 * - A fact (fact.h) is one action of a node, such as a vote.
 * - A step is one or more facts that a single sentence describes. It is open while it collects
 *   facts, and finished once its sentence has been stored, which is a change too.
 * - A flight is a message that was sent and has not yet been received or lost.
 */
#ifndef RAFT_RECORDING_INTERNAL_H
#define RAFT_RECORDING_INTERNAL_H

#include "faults/kinds.h"
#include "recording/recording.h"
#include "view/reading.h"

#include "archive/archive.h"
#include "recording/fact.h"
#include "timeline/elections.h"
#include "timeline/flows.h"

/* Each kind names its member of the union in struct raft_recording_change. */
enum raft_recording_kind {
    RAFT_RECORDING_NODE,            /* state */
    RAFT_RECORDING_VOTES,           /* voter: the node has counted its vote */
    RAFT_RECORDING_LOG,             /* entries */
    RAFT_RECORDING_TRUNCATE,        /* index: the first one that is removed */
    RAFT_RECORDING_SNAPSHOT,        /* snapshot */
    RAFT_RECORDING_COMMIT,          /* index */
    RAFT_RECORDING_TIMER,           /* left_ns: 0 = it has none */
    RAFT_RECORDING_SEND,            /* send */
    RAFT_RECORDING_GOT,             /* flight */
    RAFT_RECORDING_WAITS,           /* flight: it is held back */
    RAFT_RECORDING_OVERDUE,         /* flight: nothing shows that it is lost */
    RAFT_RECORDING_GONE,            /* flight: it is lost */
    RAFT_RECORDING_SIDE,            /* side */
    RAFT_RECORDING_MEMBER,          /* member: enum raft_recording_member */
    RAFT_RECORDING_FROZEN,          /* is_frozen */
    RAFT_RECORDING_HIDE_MAJORITIES, /* hides_majorities: of the scene; the node is any */
    RAFT_RECORDING_FORGET_TERMS,    /* Its entries are from before the recording. */
    RAFT_RECORDING_UNKNOWN,         /* unknown: mask of fields */
    RAFT_RECORDING_LATE,            /* is_late: its log may be longer than shown */
    RAFT_RECORDING_HEADING,         /* The text is a heading for the steps that follow. */
    RAFT_RECORDING_SENTENCE         /* sentence: text and why are the sentence that ends a step */
};

/* What a message without entries is, as far as the page draws it differently. */
enum raft_recording_load {
    RAFT_RECORDING_OTHER,
    RAFT_RECORDING_HEARTBEAT,
    RAFT_RECORDING_REPLY,
    RAFT_RECORDING_GRANT /* a reply that gives a vote, but no pre-vote */
};

enum raft_recording_member {
    RAFT_RECORDING_NO_MEMBER,
    RAFT_RECORDING_VOTER,
    RAFT_RECORDING_LEARNER
};

/* A node that cannot win goes on campaigning, which a page tells only twice. */
enum raft_recording_repetition {
    RAFT_RECORDING_NEWS,
    RAFT_RECORDING_SECOND_ATTEMPT,
    RAFT_RECORDING_FURTHER_ATTEMPT
};

/* What a sentence is about: the first fact of its step. */
struct raft_recording_sentence {
    bool is_comment; /* of a story; it has no fact */
    bool has_client; /* WRITE: it is that of a client */
    bool has_error;  /* PROCESS: one has ended with an error */
    bool is_pre;     /* ASK, ANSWER: of a pre-vote, for which `term` is 0 */
    enum raft_fact_kind fact;
    raft_id peer;
    uint64_t nodes; /* of all its facts: bit id % 64 */
    uint64_t begun; /* time of the first fact */
    raft_term term;
    uint64_t failed_at; /* BROKEN: the time, or 0 */
    struct raft_scene_focus focus;
    enum raft_recording_repetition repetition;
};

struct raft_recording_change {
    uint64_t time;
    enum raft_recording_kind kind;
    raft_id node;
    union {
        uint64_t value; /* any of the next line, for raft_recording_set() */
        uint64_t voter, index, left_ns, flight, side, member, is_frozen, hides_majorities, unknown,
            is_late;
        struct {
            enum raft_scene_role role;
            raft_term term;
            raft_id vote;
            bool is_pre; /* it asks for pre-votes */
        } state;
        struct {
            uint64_t first, term, count;
        } entries;
        struct {
            uint64_t index, term;
            bool keeps_suffix;
        } snapshot;
        struct {
            uint64_t flight, term;
            raft_id to;
            enum raft_recording_load load; /* without entries; then the text is its label */
            raft_index first;              /* of its entries */
            uint32_t count;
            enum raft_message_type type;
            bool is_pre, is_granted; /* of a request for a vote, or its answer */
        } send;
        struct raft_recording_sentence sentence;
    };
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

/* What the recording knows about a node beyond the scene. The array `infos` has the same order as
 * the nodes of the present scene. */
struct raft_recording_info {
    raft_id id;
    size_t input;              /* place of the last input that it got */
    uint64_t timer;            /* when its election timer ends; 0 = none */
    uint64_t timer_told;       /* the same, as the last step showed it */
    raft_id earlier_candidate; /* the last node that has asked since its timeout; or 0 */
    struct raft_fact answer;   /* its last answer to a candidate */
    bool lacks_role;           /* an event has said that its role is not known */
    bool was_role_seen;        /* an event has shown its role */
    bool has_traces;           /* it reports why it acts */
    bool is_probed;            /* probes have taken the place of its messages */
    bool is_pre_voting;        /* it asks for pre-votes */
    bool has_member_event;     /* of a server: only such events change its membership from now on */
    bool may_lack_vote;        /* it has lost its data, and has not been seen to vote since */
    const char *disk;          /* see raft_recording_disk() */
    struct raft_last committed; /* the last entry that it has ever known as committed */
    raft_term voted;            /* the last term in which a step has told its vote */
    raft_term won;              /* the last term that it was seen to win */
    bool is_unelected;          /* its next role as a leader follows no election */
    raft_index deleted;         /* the first entry that it was last seen to delete */
    raft_index config_index;    /* the last entry that has changed its members */
    struct raft_config config;  /* its members; count 0 = not known */
    uint64_t record;            /* number of the last record from its ring of messages */
    raft_index acked;           /* it has acknowledged this entry, which the scene lacked; or 0 */
    struct raft_recording_peer {
        raft_id id;        /* 0 = this element is unused */
        raft_index commit; /* the last commit index sent to the peer */
        raft_index first;  /* the last entries sent to the peer are first to last */
        raft_index last;
        uint64_t asked;          /* 2 * term + pre of the last request for a vote */
        struct raft_fact answer; /* the last answer, until the peer asks again */
        uint64_t processed;      /* id of the peer's last message that is shown */
        uint64_t drops_until[2]; /* a breakpoint's drop gets no step before; [0 = from, 1 = to] */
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
    /* For tests. Gets each step when it is finished: `facts` and `past` are those of the step.
     * nullptr = none. */
    void (*watch)(const struct raft_recording *recording, const struct raft_describe *out);
    char *about;                     /* owned; nullptr = nothing */
    bool is_whole;                   /* it has the first event of the cluster */
    struct raft_config members;      /* at the beginning; count 0 = all nodes vote */
    char gap[RAFT_ARCHIVE_GAP_TEXT]; /* the sentence about the last one */
    bool has_other_voters;           /* a server has shown other voters, at an inexact time */
    bool infers_logs;                /* the nodes lack RAFT_CAN_SHOW_LOG */
    bool is_of_servers;              /* the nodes are servers; messages are those of etcd */
    bool lacks_beginning;            /* the beginning was left out */
    bool lacks_nodes;                /* the scene had no room for a node */
    bool lacks_records;              /* records of the nodes' rings were overwritten or are gone */
    uint64_t begin;
    uint64_t now;
    raft_index config_index;      /* index of the members of the present scene */
    uint64_t hit;                 /* the breakpoint that has stopped time; 0 = none */
    struct raft_describe verdict; /* of the fact BROKEN */
    /* The newest lines of simulated programs, a ring: time, node and text. */
    struct raft_recording_change prints[RAFT_RECORDING_PRINTS];
    size_t prints_count;
    size_t count;
    size_t room;
    struct raft_recording_change *changes;
    uint64_t dropped;    /* number of old changes that were removed */
    size_t finished_end; /* number of changes that belong to finished steps */
    size_t steps;
    struct raft_scene base; /* before changes[0] */
    struct raft_scene past; /* after changes[finished_end - 1] */
    struct raft_scene present;
    struct raft_reading reading; /* decides which role an event shows; steps decide when */
    struct raft_elections elections;
    struct raft_recording_info infos[RAFT_NODES_MAX];
    struct raft_recording_facts facts; /* of the open step */
    uint64_t facts_begin;              /* time of the first one */
    uint64_t facts_last;               /* .. and of the last one */
    size_t facts_end;                  /* place after the last change that belongs to them */
    uint32_t routine_left; /* steps of steady replication that may still be told one by one */
    size_t flights_count;
    size_t flights_room;
    struct raft_recording_flight *flights;
    uint64_t flights_last; /* number of the newest flight */
    struct raft_recording_attempts {
        uint64_t in_vain;    /* the nodes that have asked without a chance; bit id % 64 */
        uint64_t tried[2];   /* those that have asked over bad links; [0 = votes, 1 = pre-votes] */
        bool is_retrying;    /* the last request was among those */
        bool is_repeating;   /* a second attempt has been told */
    } attempts;              /* since the last change of the cluster */
    raft_term split;         /* a split vote was told for this term */
    struct raft_sides sides; /* of the network, after its last change */
    uint32_t sides_nodes;    /* nodes of the present scene when they were given their sides */
    bool has_hidden_cuts;    /* a link is cut within a side */
    bool has_holds;          /* see raft_recording_holds() */
    struct raft_recording_fault {
        uint64_t id; /* 0 = this element is unused */
        enum raft_fault_kind kind;
    } sideless[RAFT_FAULTS_MAX]; /* the present faults that make no sides */
};

/* recording.c */
/* Moves `now` forward to this time. May end an old step, and drop the older half of the changes. */
void raft_recording_advance(struct raft_recording *recording, uint64_t time);
/* Adds a change, and applies it to the present scene. */
void raft_recording_change(struct raft_recording *recording,
                           const struct raft_recording_change *change);
/* The same for a change that has a single value. */
void raft_recording_set(struct raft_recording *recording, enum raft_recording_kind kind, raft_id id,
                        uint64_t value);
void raft_recording_apply(struct raft_scene *scene, const struct raft_recording_change *change);
/* Inserts a change at a place that no step contains yet. */
void raft_recording_insert(struct raft_recording *recording, size_t place,
                           const struct raft_recording_change *change);
/* Adds the changes that give `from` the log and the commit index of `to`. is_applied: the present
 * scene has them already. */
void raft_recording_add_log_diff(struct raft_recording *recording,
                                 const struct raft_scene_node *from,
                                 const struct raft_scene_node *to, bool is_applied);
/* Adds the node to the scenes if it is missing. Returns nullptr if they have no room. */
struct raft_recording_info *raft_recording_info(struct raft_recording *recording, raft_id id);
/* Returns what is known about a peer of the node. If there is no room, forgets another peer. */
struct raft_recording_peer *raft_recording_peer(struct raft_recording_info *info, raft_id id);

/* events.c */
/* Changes role, term and vote of a node, if they differ. */
void raft_recording_set_node(struct raft_recording *recording, raft_id id,
                             enum raft_scene_role role, raft_term term, raft_id vote);
/* Returns the role of a node that runs. The scene has no role "unknown": it shows a follower. */
enum raft_scene_role raft_recording_role_of(enum raft_reading_role role);
/* Shows the state that follows from a trace of a request, a vote or a win. */
void raft_recording_show_act(struct raft_recording *recording, const struct raft_shm_event *event);
/* Shows the state of a node that has seen this term. A leader that steps down gets a step. */
void raft_recording_set_term(struct raft_recording *recording, raft_id id, raft_term term);
/* Records the end of the nodes that have died while no supervisor runs. */
void raft_recording_vanished(struct raft_recording *recording, const struct raft_view *view,
                             uint64_t now);

/* gap.c */
/* Adds the step of a gap, which replaces the scene by this state. */
void raft_recording_resume(struct raft_recording *recording, const struct raft_archive_state *state,
                           uint64_t time);
/* Adds the step of a restore, after which nothing is known of the nodes' data. */
void raft_recording_restore(struct raft_recording *recording);

/* logs.c */
/* Records that a node has started without its entries from `first` on. Skips a user's program. */
void raft_recording_loss(struct raft_recording *recording, const struct raft_scene_node *node,
                         raft_index first);

/* attempts.c */
/* Decides whether the step that is being finished only repeats a campaign that cannot succeed. */
enum raft_recording_repetition raft_recording_note_attempt(struct raft_recording *recording,
                                                           uint64_t actors);
/* Writes what a page says in place of the sentence of a second attempt. */
void raft_recording_describe_attempt(const struct raft_scene *scene, raft_id id,
                                     struct raft_describe *out);

/* traces.c */
void raft_recording_trace(struct raft_recording *recording, const struct raft_shm_event *event);

/* rings.c */
/* Adds a record from the ring of a node: a message, a change of its log, or what it has loaded. */
void raft_recording_ring_record(struct raft_recording *recording,
                                const struct raft_shm_message *record);
/* Ends the overdue flights. is_edge: this is the first or the last read of the table. */
void raft_recording_update_flights(struct raft_recording *recording, const struct raft_view *view,
                                   uint64_t now, bool is_edge);

/* time.c: records the event if it freezes or thaws nodes, or drops a held message. */
void raft_recording_time_event(struct raft_recording *recording,
                               const struct raft_shm_event *event);

/* faults.c */
/* Puts each node on its side of the network. */
void raft_recording_update_sides(struct raft_recording *recording);
/* Notes that a fault that makes no sides is present, or has ended. */
void raft_recording_sideless(struct raft_recording *recording, const struct raft_shm_event *fault,
                             bool is_present);
/* Records the event if it changes a link or a disk. */
void raft_recording_fault_event(struct raft_recording *recording,
                                const struct raft_shm_event *event);

/* members.c */
enum raft_recording_member raft_recording_member(const struct raft_config *config, raft_id id);
/* Records the event if it is MEMBER or VOTERS. */
void raft_recording_member_event(struct raft_recording *recording,
                                 const struct raft_shm_event *event);
/* Records the trace event of a real node that has changed its members. */
/* Shows the members that a server lists, where no event has told them. */
void raft_recording_listed_members(struct raft_recording *recording,
                                   const struct raft_config *config, uint64_t time);
void raft_recording_config_event(struct raft_recording *recording,
                                 const struct raft_shm_event *event);
/* Does a node that is not down use other voters than this scene shows? */
bool raft_recording_voters_differ(const struct raft_recording *recording,
                                  const struct raft_scene *scene);
/* Shows the members of a node that has won. It may lack the last change of the former leader. */
void raft_recording_use_config_of(struct raft_recording *recording, raft_id id);

/* steps.c */
/* To record a fact, call raft_steps_add(), add the changes of the fact, and call
 * raft_steps_mark_end(). A fact that does not fit the open step ends that step. */
void raft_steps_add(struct raft_recording *recording, const struct raft_fact *fact);
void raft_steps_mark_end(struct raft_recording *recording);
/* Does all three for a fact with one change, or with none (nullptr). */
void raft_steps_record(struct raft_recording *recording, const struct raft_fact *fact,
                       const struct raft_recording_change *change);
/* Call it before a node's role, term or log changes without a fact. Ends the open step if that step
 * must show the former state of the node. */
void raft_steps_end_of(struct raft_recording *recording, raft_id id);
/* Ends the open step of a real run if it is too old for more facts. So it keeps its time. */
void raft_steps_expire(struct raft_recording *recording, uint64_t time);
/* Ends the open step, and inserts its sentence at this place. */
void raft_steps_end(struct raft_recording *recording, size_t place);
/* Is the cluster too busy to tell each message? */
bool raft_steps_are_busy(const struct raft_recording *recording);
/* Is the open step the one in which the first nodes start? */
bool raft_steps_are_starts(const struct raft_recording *recording);

/* describe.c: writes the sentences of a step, from the facts and the state after it. Returns false
 * if there is nothing to tell. */
bool raft_describe_step(const struct raft_recording *recording, struct raft_describe *out);

#endif
