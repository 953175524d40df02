/* SPDX-License-Identifier: MIT
 *
 * Targets: the nodes that a command, a story or a cluster file names ("leader", "1-3", "!n2").
 *
 * A target is a list of items with commas between them. An item is an id (n1 or 1), a range (1-3),
 * a node's name, or one of the words below. "follower", "minority" and "majority" are random
 * choices. An item with a leading ! removes its nodes from those before it, or from all nodes if it
 * is the first.
 */
#ifndef RAFT_FAULTS_TARGETS_H
#define RAFT_FAULTS_TARGETS_H

#include "base/random.h"
#include "raft/types.h"

/* Words that select nodes by their role or state. No node can have one of them as its name. */
#define RAFT_TARGET_WORDS(X)                                                                       \
    X(ALL, "all")                                                                                  \
    X(LEADER, "leader")                                                                            \
    X(FOLLOWERS, "followers")                                                                      \
    X(FOLLOWER, "follower")                                                                        \
    X(CANDIDATE, "candidate")                                                                      \
    X(MINORITY, "minority")                                                                        \
    X(MAJORITY, "majority")                                                                        \
    X(UP, "up")                                                                                    \
    X(DOWN, "down")                                                                                \
    X(PAUSED, "paused")                                                                            \
    X(VOTERS, "voters")                                                                            \
    X(LEARNERS, "learners")

enum raft_target_word {
#define X(name, text) RAFT_TARGET_##name,
    RAFT_TARGET_WORDS(X)
#undef X
        RAFT_TARGET_IDS /* no word: an id, a range or a name */
};

/* The id for a valid name that no node has, and for a number that is too large. */
#define RAFT_TARGET_ABSENT UINT32_MAX

/* The nodes to choose from. Bit i of a set of nodes stands for ids[i]. */
struct raft_roster {
    uint32_t count;
    raft_id ids[RAFT_NODES_MAX];
    /* Returns the id for a name; 0 = the text is no name. */
    raft_id (*find_name)(const void *context, const char *name);
    /* Returns the nodes of a word; for a random choice, those to choose from. nullptr = the nodes
     * have no state yet, so the only word is "all". */
    uint64_t (*find_word)(const void *context, enum raft_target_word word);
    /* Returns the bit of a client's slot (clients.h); 0 = the text names none. May be nullptr. */
    uint64_t (*find_client)(const void *context, const char *name);
    const void *context;
    struct raft_random *random; /* nullptr = random choices are refused */
    bool lacks_roles;           /* some roles are not known */
    /* Stories also allow "*", names in a range, a comma at the end, and words without nodes. */
    bool is_story;
};

enum raft_target_problem {
    RAFT_TARGET_FINE, /* The set may still be empty: "n1,!n1". */
    RAFT_TARGET_MALFORMED,
    RAFT_TARGET_BACKWARDS, /* a range such as 3-1 */
    RAFT_TARGET_NO_NODE,
    RAFT_TARGET_NO_MATCH, /* a word has no nodes */
    RAFT_TARGET_NO_ROLES, /* it is not known whether it has any */
    RAFT_TARGET_NO_RANDOM
};

enum { RAFT_TARGET_ITEM_BYTES = 64 };

struct raft_target_item {
    char text[RAFT_TARGET_ITEM_BYTES]; /* without the !; with NO_NODE, the missing node */
    enum raft_target_word word;
    raft_id first; /* of a range; with NO_NODE, the id that is missing */
    raft_id last;
};

struct raft_target_set {
    uint64_t nodes;                   /* after NO_NODE, those that exist */
    uint64_t clients;                 /* their slots; only its name selects a client */
    bool later;                       /* nodes that are added later belong to it: "all", "!n2" */
    bool picked;                      /* the choice was random */
    enum raft_target_problem problem; /* the first one; wrong syntax comes before all others */
    struct raft_target_item wrong;    /* the item with this problem */
};

struct raft_target_set raft_target_read(const char *text, const struct raft_roster *roster);

/* Joins targets with commas: "n3 n4" means "n3,n4". A comma at the end of an argument is dropped.
 * False: too long. */
bool raft_target_join(int argc, const char *const *argv, char *text, size_t bytes);

/* Words NO_MATCH and NO_ROLES: "there is no leader". */
const char *raft_target_explain_empty(const struct raft_target_set *set);

#endif
