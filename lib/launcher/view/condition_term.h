/* SPDX-License-Identifier: MIT
 *
 * The data of a condition: its terms in the order in which they were written. Here a "term" is one
 * part of a condition, such as `leader=n3`. A "look" is a call of raft_condition_holds().
 *
 * Each term has the word that joins it to the one before: a new clause (the next argument), `&` or
 * `|`. All clauses must be true. Within a clause, `&` binds more tightly than `|`.
 * condition_parse.c fills the list, condition.c evaluates it.
 */
#ifndef RAFT_VIEW_CONDITION_TERM_H
#define RAFT_VIEW_CONDITION_TERM_H

#include <regex.h>

#include "faults/compare.h"
#include "view/condition.h"
#include "view/run_figures.h"
#include "view/stability.h"
#include "view/succession.h"

/* EXTENDED_MAX is the limit with an extension (see below): each word of a line may be a term. */
enum {
    RAFT_CONDITION_TERMS_MAX = 32,
    RAFT_CONDITION_EXTENDED_MAX = 128,
    RAFT_CONDITION_TEXT = 512
};

/* Kind, name, and what follows the name. */
#define RAFT_CONDITION_TERMS(X)                                                                    \
    X(LEADER, "leader", NODE_COMPARISON)                                                           \
    X(NO_LEADER, "no-leader", NOTHING)                                                             \
    X(NEW_LEADER, "new-leader", NOTHING)                                                           \
    X(QUORUM, "quorum", NOTHING)                                                                   \
    X(TERM, "term", COMPARISON)                                                                    \
    X(COMMIT, "commit", COMPARISON)                                                                \
    X(CONVERGED, "converged", NOTHING)                                                             \
    X(STABLE, "stable", NOTHING)                                                                   \
    X(HEALTHY, "healthy", NOTHING)                                                                 \
    X(HEALED, "healed", NOTHING)                                                                   \
    X(UP, "up", NODE)                                                                              \
    X(DOWN, "down", NODE)                                                                          \
    X(PAUSED, "paused", NODE)                                                                      \
    X(FROZEN, "frozen", NODE_OR_NOTHING)                                                           \
    X(BREAK, "break", BREAKPOINT)                                                                  \
    X(STATE, "state", NODE_VALUE)                                                                  \
    X(SUBSTATE, "substate", NODE_VALUE)                                                            \
    X(LAST, "last", NODE_NUMBER)                                                                   \
    X(EVENT, "event", REGEX)                                                                       \
    X(OUTAGE, "outage", DURATION_COMPARISON)                                                       \
    X(OVERLAP, "overlap", DURATION_COMPARISON)                                                     \
    X(FAILOVERS, "failovers", COMPARISON)                                                          \
    X(VERSION, "version", TEXT)                                                                    \
    X(EXTENSION, " ", NOTHING) /* no word has this name */

enum raft_condition_kind {
#define X(name, text, follows) RAFT_CONDITION_##name,
    RAFT_CONDITION_TERMS(X)
#undef X
        RAFT_CONDITION_KINDS
};

enum raft_condition_join { RAFT_CONDITION_CLAUSE, RAFT_CONDITION_AND, RAFT_CONDITION_OR };

struct raft_condition_term {
    enum raft_condition_kind kind;
    enum raft_condition_join join;
    enum raft_break_test test;
    bool is_relative; /* commit+N */
    bool negated;
    char text[RAFT_CONDITION_TEXT];   /* as written, for a person */
    char target[RAFT_CONDITION_TEXT]; /* NODE; leader=NAME */
    raft_id id;                       /* leader=n3; 0 = by its name */
    uint64_t number; /* term, commit, failovers; the microseconds of outage; the role
                        of state, the substate; the id of a breakpoint, 0 = any */
    uint64_t base; /* commit+N: commit index when it was first known; converged: the one to pass */
    uint64_t acked_base; /* commit+N: view->acked_writes at the first look */
    bool counts_writes;  /* commit+N: no commit index was known at the last look */
    uint64_t next_base;  /* converged: the index that replaces `base`; 0 = none yet */
    raft_time base_at;   /* converged: when to take or replace `base` */
    int first;           /* EXTENSION: its arguments are [first, end) */
    int end;
    bool holds;      /* at the last look, with its negation */
    bool is_unknown; /* at the last look */
    bool has_regex;
    regex_t regex;
    bool seen; /* event: one has matched; break: it has acted since the last thaw; commit+N: base is
                  set */
    uint32_t seen_count; /* substate: nodes that were in it */
    raft_id seen_ids[RAFT_NODES_MAX];
};

struct raft_condition {
    uint64_t after;         /* events with a higher seq count */
    raft_time hold;         /* of stable; 0 = twice the election timeout */
    bool counts_from_fault; /* for stable, the time before the latest fault does not count */
    raft_time deadline;     /* when `stable` becomes true; UINT64_MAX = never */
    bool has_looked;
    raft_time looked_at;         /* the time of the last look */
    struct raft_reading reading; /* for stable and new-leader */
    struct raft_stability stability;
    struct raft_succession succession;
    bool gets_figures; /* the caller sets `figures` before each look; else no term may need them */
    uint64_t figures_after;  /* they count from this seq */
    bool has_different_data; /* the caller has compared the replicas, so `converged` is false */
    struct raft_run_figures figures;
    uint32_t terms_count;
    struct raft_condition_term terms[RAFT_CONDITION_EXTENDED_MAX];
};

/* Terms that only the caller can evaluate, for example from the inside of a simulator. Each is a
 * row of whole arguments and has the kind EXTENSION. The caller sets its `seen` before each call of
 * raft_condition_holds(). The function returns the number of arguments of such a term that begins
 * at argv[0]; 0 = there is none. The number is negative for an incomplete term, whose first word
 * may be the node of `frozen`. */
typedef int raft_condition_extension(int argc, const char *const *argv);

/* As raft_condition_parse(). The terms of the extension have precedence; it may be nullptr. */
enum raft_error raft_condition_parse_with(raft_condition_extension *extension, int argc,
                                          const char *const *argv,
                                          struct raft_condition **condition, char *message,
                                          size_t message_bytes);

/* Can the messages of a program or a server show this substate (rules/facts_status.c)? */
static inline bool raft_condition_can_infer(uint64_t substate)
{
    return substate == RAFT_SUBSTATE_STARTING || substate == RAFT_SUBSTATE_JOINED ||
           substate == RAFT_SUBSTATE_SYNCED || substate == RAFT_SUBSTATE_OUT_OF_SYNC ||
           substate == RAFT_SUBSTATE_PRE_VOTE || substate == RAFT_SUBSTATE_VOTING ||
           substate == RAFT_SUBSTATE_SENT_HEARTBEAT;
}

/* Returns the value of `version=3.5.30`. */
static inline const char *raft_condition_version(const struct raft_condition_term *term)
{
    return term->text + sizeof "version=" - 1;
}

/* Returns the figure that a term compares; nullptr = it is not about the whole run. */
const struct raft_run_figure *raft_condition_find_figure(const struct raft_condition *condition,
                                                         const struct raft_condition_term *term);

/* The first reason why a node keeps the cluster from being converged. */
enum raft_lag {
    RAFT_LAG_NONE,
    RAFT_LAG_VOTE, /* it waits for its vote */
    RAFT_LAG_STARTING,
    RAFT_LAG_ROLE, /* it is not seen to follow */
    RAFT_LAG_TERM,
    RAFT_LAG_LEADER,
    RAFT_LAG_COMMIT,
    RAFT_LAG_LAST, /* it has an entry of this term that the leader's record lacks */
    RAFT_LAG_APPLIED,
    RAFT_LAG_DIGEST
};

/* The node may be the leader itself. */
enum raft_lag raft_condition_find_lag(const struct raft_view *view,
                                      const struct raft_view_node *node,
                                      const struct raft_view_node *leader);

/* Evaluates `converged`. The term keeps the index that sampled nodes must pass. */
bool raft_condition_converges(struct raft_condition_term *term, const struct raft_view *view);

/* Prints the value of one term: "1 of 3 up, needs 2". */
void raft_condition_print_value(const struct raft_condition *condition,
                                const struct raft_condition_term *term,
                                const struct raft_view *view, FILE *file);

#endif
