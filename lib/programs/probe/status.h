/* SPDX-License-Identifier: MIT
 *
 * The state of a server, as the answers to its probes show it. No I/O and no clock.
 *
 * A recipe (spec/recipe.h) lists the probes: requests to the server, or files to read line by line.
 * A probe has a rule (field.h) for each field that it can give: role, term, leader and so on. The
 * field `self` is the server's own name for itself.
 *
 * Each field comes from the first probe that has a rule for it, but the term from the probe of the
 * role if that has one. An answer replaces all values of its probe. A line of a file replaces those
 * that it has.
 *
 * A leader or candidate has a term only if one answer or line gave both. Otherwise an old role and
 * a new term could show a second leader that never existed. If a probe fails, its role and leader
 * are unknown, and its numbers stay.
 *
 * The numbers of a file never fall, because a line may be about another node. The exception is a
 * probe with the rule `new_group`. A line that matches it discards the earlier values. The other
 * nodes of the new group need not print that line, so a line with a role may also lower a number.
 */
#ifndef RAFT_PROBE_STATUS_H
#define RAFT_PROBE_STATUS_H

#include "node/node.h"
#include "probe/field.h"
#include "spec/recipe.h"

enum { RAFT_PROBE_VALUE_BYTES = 128 };

/* The rules of one step of a recipe. nullptr = it has none. */
struct raft_probe_rules {
    struct raft_probe_field *fields[RAFT_RECIPE_RULES];
    struct raft_probe_field *until;
    enum raft_recipe_numbers numbers;
};

/* False: a rule is wrong, and `why` names it. Call raft_probe_rules_finish in any case. */
[[nodiscard]] bool raft_probe_rules_init(struct raft_probe_rules *rules,
                                         const struct raft_recipe_step *step, char *why,
                                         size_t why_bytes);
void raft_probe_rules_finish(struct raft_probe_rules *rules);

/* What the rule `voters` has found last. */
struct raft_probe_voters {
    uint32_t count;             /* 0 = it has found none */
    struct raft_config nodes;   /* those that are nodes */
    struct raft_config members; /* `nodes`, and the nodes that the rule `learners` has found */
    bool may_be_nodes;          /* the others may be nodes that have not shown their `self` yet */
};

/* What the rules `applied` and `digest` have found in the last answer (states.h). */
struct raft_probe_pair {
    raft_index applied; /* 0 = there is no pair */
    uint64_t hash;      /* of the digest, which may be longer than a value */
    bool is_repeated;   /* the answer before had the same pair */
};

/* One probe and its latest values. */
struct raft_probe_source {
    struct raft_probe_rules rules;
    uint32_t has;      /* a bit for each rule that has a value at present */
    uint32_t had;      /* the same, since the start */
    bool has_failed;   /* its last request has failed */
    bool is_error;     /* its last answer had an HTTP status or an exit code of an error */
    bool is_paired;    /* the term came with the role */
    uint64_t led_term; /* of the last answer with the role leader */
    struct raft_probe_voters voters;
    struct raft_probe_pair pair;
    char values[RAFT_RECIPE_SELF + 1][RAFT_PROBE_VALUE_BYTES];
};

/* The caller sets the first three members and the rules; all else begins as zeros. */
struct raft_probe_reading {
    const struct raft_recipe *recipe;
    const struct raft_spec *spec;
    raft_id id;
    struct raft_probe_source sources[RAFT_RECIPE_STEPS_MAX];
    char selves[RAFT_NODES_MAX][RAFT_PROBE_VALUE_BYTES]; /* `self` of spec->nodes; "" = unknown */
    bool is_term_old;   /* the term may be from before the last change of the role or the leader */
    bool has_new_group; /* a line has matched `new_group`; the owner clears this */
    bool logs_terms;    /* a line has shown a new term of a node that stayed a follower */
};

/* Takes an answer to the probe with this index, or a line of its file. Returns false if nothing was
 * taken: the line has no value, or the answer is the first one of a leader in a term. A server may
 * read its role and its term at different moments, so a second answer must confirm them. */
bool raft_probe_take(struct raft_probe_reading *reading, uint32_t index,
                     struct raft_probe_text *text);

/* Does this answer have a value, and another role than candidate? */
bool raft_probe_has_state(const struct raft_probe_reading *reading, uint32_t index,
                          struct raft_probe_text *text);

/* Returns a hash of the role, the term, the leader and `self` in this answer; 0 = it would change
 * none of them. */
uint64_t raft_probe_hash_change(const struct raft_probe_reading *reading, uint32_t index,
                                struct raft_probe_text *text);

/* Returns the index of the probe that gives this field; RAFT_RECIPE_STEPS_MAX = none does. */
uint32_t raft_probe_find(const struct raft_probe_reading *reading, enum raft_recipe_rule rule);

/* Returns the name of the leader if it is certainly none of the nodes, else nullptr. */
const char *raft_probe_other_leader(const struct raft_probe_reading *reading);

/* Returns why the server calls itself unhealthy in its latest answer; nullptr = it does not.
 * Silence is no recovery. */
const char *raft_probe_read_ailment(const struct raft_probe_reading *reading);

/* Returns the version that the server has shown last; "" = unknown. */
const char *raft_probe_read_version(const struct raft_probe_reading *reading);

/* Returns false unless the latest request of its probe has shown the applied index. */
[[nodiscard]] bool raft_probe_read_applied(const struct raft_probe_reading *reading,
                                           raft_index *applied);

/* Sets role, term, leader, commit, applied and unknown. */
void raft_probe_conclude(const struct raft_probe_reading *reading, struct raft_node_status *status);

#endif
