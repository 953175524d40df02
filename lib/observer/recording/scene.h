/* SPDX-License-Identifier: MIT
 *
 * What is true in a cluster at one moment: the role, term, vote and log of each node; and sentences
 * that follow from it.
 *
 * Logs are known as terms without contents (raft/terms.h). A long log keeps only its newest runs of
 * equal terms. All sentences end with a full stop. The place of a node is its index in the scene,
 * and `places` is a mask with one bit for each place.
 */
#ifndef RAFT_RECORDING_SCENE_H
#define RAFT_RECORDING_SCENE_H

#include "raft/known.h"
#include "raft/terms.h"

enum { RAFT_SCENE_RUNS = 24, RAFT_SCENE_TEXT = 400 };

enum raft_scene_role {
    RAFT_SCENE_DOWN,
    RAFT_SCENE_PAUSED,
    RAFT_SCENE_FOLLOWER,
    RAFT_SCENE_CANDIDATE,
    RAFT_SCENE_LEADER
};
const char *raft_scene_role_name(enum raft_scene_role role); /* "leader" */

struct raft_scene_node {
    raft_id id;
    enum raft_scene_role role;
    bool is_pre;      /* a candidate that asks for pre-votes: it has begun no term */
    bool votes;       /* it is a voter .. */
    bool learns;      /* .. or a learner; else it is no member */
    bool is_frozen;   /* it processes nothing, and its timer stands still */
    bool is_late;     /* its log and its commit index may have grown since they were reported */
    uint32_t unknown; /* mask of the unknown fields; see raft_scene_knows() */
    raft_term term;
    raft_id vote;  /* in this term; 0 = none */
    uint32_t side; /* of a partition; nodes with different numbers do not reach each other */
    uint64_t counted_votes; /* of a candidate: places of the nodes whose votes it has counted */
    raft_index commit;      /* as far as this node knows */
    struct raft_terms log;
    struct raft_terms stored_in; /* the node's term when it stored each entry, if known */
    struct raft_run runs[2][RAFT_SCENE_RUNS]; /* storage of the two tables above */
};

struct raft_scene {
    bool
        hides_majorities; /* majorities are not counted: a joint configuration, or unknown voters */
    bool assumes_voters;  /* a server does not show its voters, so all nodes count */
    bool has_bad_links;   /* a fault that the sides do not show may lose, hold or delay messages */
    raft_index lost; /* copies of entries up to here may be lost, so a count excludes no commit */
    uint32_t count;
    struct raft_scene_node nodes[RAFT_NODES_MAX]; /* ascending by id */
};

/* An entry that a sentence is about. */
struct raft_scene_focus {
    raft_index index; /* 0 = none */
    raft_term term;
    bool is_doomed; /* the leader will overwrite it */
};

/* What a sentence states about the cluster, as data. */
enum raft_scene_claim {
    RAFT_CLAIM_NONE,
    RAFT_CLAIM_MAJORITY,    /* `places` run on one side of the network, and are a majority */
    RAFT_CLAIM_NO_MAJORITY, /* no such nodes exist */
    RAFT_CLAIM_COMMITTED,   /* the entry of `focus` is committed */
    RAFT_CLAIM_UNCOMMITTED,
    RAFT_CLAIM_CONFLICT, /* `places` are all nodes with entries that conflict with the leader's */
    RAFT_CLAIM_RACE      /* the node in `places` waited for a leader too */
};

struct raft_scene_sentence {
    char text[2 * RAFT_SCENE_TEXT]; /* "" = there is nothing to say */
    struct raft_scene_focus focus;
    enum raft_scene_claim claim;
    uint64_t places;
};

/* After a scene was copied: points the term tables of its nodes to their own runs. */
void raft_scene_repoint_runs(struct raft_scene *scene);

/* Returns the node, which is added if it is new: down, with an empty log. nullptr: there is no
 * room.
 */
struct raft_scene_node *raft_scene_take(struct raft_scene *scene, raft_id id);
/* Returns nullptr if there is none. */
struct raft_scene_node *raft_scene_find(const struct raft_scene *scene, raft_id id);
uint32_t raft_scene_place(const struct raft_scene *scene, const struct raft_scene_node *node);

/* Are these fields known? A term, log or commit index that the run has shown is known, even if the
 * present record of the node lacks it. */
bool raft_scene_knows(const struct raft_scene_node *node, uint32_t fields);

/* Only raftctl's own nodes report their timers. The others are seen through messages or probes. */
static inline bool raft_scene_is_own(const struct raft_scene_node *node)
{
    return raft_scene_knows(node, RAFT_KNOWN_TIMER);
}

static inline bool raft_scene_runs(const struct raft_scene_node *node)
{
    return node->role != RAFT_SCENE_DOWN && node->role != RAFT_SCENE_PAUSED;
}

/* Does the node itself report its log and its timer? A user's program does not: only its messages
 * are seen, its log may have changed since, and it may break any rule. */
bool raft_scene_reports_log(const struct raft_scene_node *node);

/* Forgets in which terms the node stored its entries, because they are older than the recording. */
void raft_scene_forget_terms(struct raft_scene_node *node);

/* Adds entries of one term at this index, which the node stores in its present term. What was there
 * or after it is removed. What is before a gap becomes unknown. */
void raft_scene_append(struct raft_scene_node *node, raft_index first, raft_term term,
                       uint64_t count);
void raft_scene_truncate(struct raft_scene_node *node, raft_index first);
void raft_scene_install(struct raft_scene_node *node, const struct raft_snapshot *snapshot,
                        bool keep_suffix);

/* Returns the last index up to `index` at which two logs have the same entry. An entry with an
 * unknown term counts as equal. */
raft_index raft_scene_common(const struct raft_terms *one, const struct raft_terms *other,
                             raft_index index);

/* Returns the mask of the nodes on the same side of the network as this node. Returns 0 unless the
 * node is the first of its side, so a loop over all nodes gets each side once. */
uint64_t raft_scene_side(const struct raft_scene *scene, uint32_t place);
/* Is the receiver of a message down, or on another side than its sender? */
bool raft_scene_is_blocked(const struct raft_scene *scene, raft_id from, raft_id to);
uint32_t raft_scene_voters(const struct raft_scene *scene);
uint32_t raft_scene_quorum(const struct raft_scene *scene);
/* The node that leads the highest term and runs; nullptr = none. */
const struct raft_scene_node *raft_scene_leader(const struct raft_scene *scene);
/* Returns the places of the voters whose logs have this entry, down or not. */
uint64_t raft_scene_holders(const struct raft_scene *scene, raft_index index, raft_term term);
/* Is it known who votes, and which entry each voter has at this index? */
bool raft_scene_can_count(const struct raft_scene *scene, raft_index index);

/* Is this entry of a node's log committed? It is if a majority has stored it, or a later entry, in
 * that entry's own term (Raft paper 5.3 and 5.4.2). The leader may not know that yet. */
enum raft_scene_answer { RAFT_SCENE_NO, RAFT_SCENE_UNKNOWN, RAFT_SCENE_YES };
enum raft_scene_answer raft_scene_is_committed(const struct raft_scene *scene,
                                               const struct raft_scene_node *node,
                                               raft_index index);

/* Explains the logs under the present leader, the first of these that is true: an entry of an older
 * term is on a majority and not committed; entries conflict with the leader's; an entry waits for a
 * majority; some nodes do not know yet what is committed. Without a leader: why there is none, as
 * far as roles and sides tell. */
void raft_scene_explain(const struct raft_scene *scene, struct raft_scene_sentence *sentence);

/* Parts of raft_scene_explain(). Each appends to the sentence; false = it does not apply. */
bool raft_scene_explain_entry(const struct raft_scene *scene, const struct raft_scene_node *leader,
                              raft_index index, struct raft_scene_sentence *sentence);
bool raft_scene_explain_conflict(const struct raft_scene *scene,
                                 const struct raft_scene_node *leader,
                                 struct raft_scene_sentence *sentence);
/* Says which running voters are a majority, or that none are. */
void raft_scene_explain_majority(const struct raft_scene *scene,
                                 struct raft_scene_sentence *sentence);

/* Some nodes, as a sentence needs them. */
struct raft_scene_group {
    uint64_t places;
    uint32_t count;
    char names[RAFT_SCENE_TEXT]; /* "n1", "n1 and n2" or "n1, n2 and n4" */
};
struct raft_scene_group raft_scene_group(const struct raft_scene *scene, uint64_t places);

/* Writes "entry 3 of term 5" or "entries 2 to 3 of terms 2 and 4", and returns it. Terms that are
 * not known are left out. */
enum { RAFT_SCENE_ENTRIES = 128 };
const char *raft_scene_entries(const struct raft_terms *log, raft_index first, raft_index last,
                               char text[RAFT_SCENE_ENTRIES]);

#endif
