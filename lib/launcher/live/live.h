/* SPDX-License-Identifier: MIT
 *
 * Judges a running cluster by what its nodes publish.
 *
 * A simulated world reports every event to the checkers of audit.h. A real cluster publishes less:
 * changes of roles, votes, the state of each node, and marks. A mark describes one entry of a log
 * (index, term, hash), or the digest of an app's state after one entry. These checks need no order
 * between nodes and no complete history, so events that were overwritten before they were read make
 * a result weaker, never wrong: election_safety is then "unknown". A check compares only fields
 * that are known, and is "not checked" while a node lacks a field that the check needs.
 *
 * Memory is fixed: the newest terms and marks are remembered.
 */
#ifndef RAFT_CHECK_LIVE_H
#define RAFT_CHECK_LIVE_H

#include "raft/known.h"
#include "raft/types.h"

/* The invariants, in the words of Raft paper figure 3 where it has them. */
#define RAFT_LIVE_CHECKS(X)                                                                        \
    X(ELECTION, "election_safety", "at most one leader in a term")                                 \
    X(VOTES, "one_vote", "each node votes for at most one candidate in a term")                    \
    X(APPEND_ONLY, "leader_append_only", "a leader never removes entries of its log")              \
    X(LOG_MATCHING, "log_matching", "entries with the same index and term are equal")              \
    X(COMPLETENESS, "leader_completeness", "a leader has every committed entry")                   \
    X(STATE_MACHINE, "state_machine_safety", "all nodes apply the same entries and get one state") \
    X(MONOTONE, "monotone", "terms and commit indexes never go back while a node runs")            \
    X(PROMISES, "promises", "a node loses no vote and no acknowledged entry")                      \
    X(SELF, "self_checks", "no node has found an error in its own Raft state")

enum raft_live_check {
#define X(name, text, what) RAFT_LIVE_##name,
    RAFT_LIVE_CHECKS(X)
#undef X
        RAFT_LIVE_COUNT
};

/* The result of several checks is the highest of their states. */
enum raft_live_state {
    RAFT_LIVE_UNCHECKED, /* a field that it needs is unknown */
    RAFT_LIVE_OK,
    RAFT_LIVE_UNKNOWN, /* events were lost, or a node was edited by hand */
    RAFT_LIVE_BROKEN
};

enum { RAFT_LIVE_WHY_BYTES = 320 }; /* of the reason why an adapter cannot make a check */

struct raft_live_result {
    enum raft_live_state state;
    uint64_t judged; /* facts that were compared */
    char text[512];  /* broken: what was found; unchecked, unknown: why */
    /* Broken: the place of the two entries that differ; index 0 = it is not about entries. */
    raft_index index;
    raft_term terms[2];
};

/* Returns whether a broken result is about this entry or, with index 0, about a leader of this
 * term. */
bool raft_live_is_about(const struct raft_live_result *result, raft_index index, raft_term term);

/* The state of one node, as it published it. */
struct raft_live_node {
    raft_id id;
    uint64_t incarnation; /* of its process */
    enum raft_role role;
    raft_term term;
    raft_index commit;
    raft_index last;
    raft_term promised_term; /* its newest promise, also of an earlier process */
    raft_id promised_vote;
    raft_index promised_index;
    raft_id vote;
    uint32_t unknown;           /* mask of fields (raft/known.h) */
    bool is_repairing;          /* the leader sends again what its disk has lost */
    bool is_read_from_messages; /* of a program: its term may be that of a pre-vote */
    uint64_t boots;             /* starts on its present store; 0 = not known */
};

struct raft_live;

struct raft_live *raft_live_create(void);
void raft_live_destroy(struct raft_live **live); /* *live becomes nullptr; nullptr is fine */

/* A node became leader of a term, so it has voted for itself. */
void raft_live_leader(struct raft_live *live, raft_id id, raft_term term);
/* Says that the nodes may be restarted or restored without notice. Then their states are not
 * compared, and a second leader of a term makes that check "not checked" instead of broken. */
void raft_live_set_connected(struct raft_live *live);
/* Says that the Raft group may be created again. A node's state does not show which group it
 * belongs to, so states are not compared, and only raft_live_leader() reports leaders. */
void raft_live_allow_new_groups(struct raft_live *live);
/* Says that the states come from the traffic of servers, and may be those of several Raft groups.
 * Then only raft_live_found() breaks a check; any other finding makes it "not checked". */
void raft_live_demand_proofs(struct raft_live *live);
/* The cluster may be another one from now on: forgets who led and voted in each term. */
void raft_live_forget_terms(struct raft_live *live);
/* The data of the nodes was replaced: forgets all that they have reported. The checks that have
 * failed stay broken if `keeps_failures` is set. */
void raft_live_begin_anew(struct raft_live *live, bool keeps_failures);
/* A node has told a candidate of its vote. */
void raft_live_vote(struct raft_live *live, raft_id id, raft_id candidate, raft_term term);
void raft_live_node(struct raft_live *live, const struct raft_live_node *node);
/* An entry that a node has appended. leading: the term that this node leads; 0 = it is no leader.
 */
void raft_live_entry(struct raft_live *live, raft_id id, raft_index index, raft_term term,
                     uint64_t hash, raft_term leading);
/* A committed entry that a node has applied, the digest of its state afterwards, and the node's
 * present term: leaders of later terms must have the entry. */
struct raft_live_applied {
    raft_id id;
    raft_index index;
    raft_term term;
    uint64_t digest; /* 0 = the app does not compare its state */
    raft_term present;
};
void raft_live_apply(struct raft_live *live, const struct raft_live_applied *applied);
/* Marks a check as broken, for a finding of another process. Replaces an earlier failure's text. */
void raft_live_found(struct raft_live *live, enum raft_live_check check, const char *text);
/* Forgets the failure of a check, so that its next one shows. */
void raft_live_clear(struct raft_live *live, enum raft_live_check check);
/* An adapter cannot make its part of this check, for this reason; nullptr = it can. */
void raft_live_set_unchecked(struct raft_live *live, enum raft_live_check check, const char *why);
/* Says that the digests do not cover the app's state. A pass of that check then shows this text,
 * which must outlive `live`. */
void raft_live_limit_states(struct raft_live *live, const char *text);
/* Says that a node is a user's program. Then a check that has compared nothing is "not checked".
 * has_applied: its adapter has compared the commands that it applies with another node's. */
void raft_live_program(struct raft_live *live, bool has_applied);
/* Notes that the last `raftctl chaos` has made `judged` comparisons without a failure. A check that
 * cannot be made now mentions this in its text, but stays "not checked". */
void raft_live_chaos_passed(struct raft_live *live, enum raft_live_check check, uint64_t judged);
/* A node found a violated invariant in itself and ended. */
void raft_live_stopped(struct raft_live *live, raft_id id);
/* Events were overwritten before they were read. */
void raft_live_gap(struct raft_live *live, uint64_t lost);

/* A user has changed the state of a node. What then breaks an invariant may be the user's work, so
 * all results are unknown, except for the mask of the checks that have `failed` before. */
void raft_live_edited(struct raft_live *live, uint32_t failed);

/* The files of a node were changed, which may break the checks of this mask. They are "not checked"
 * from now on, or unknown if a violation is seen. */
void raft_live_suspend(struct raft_live *live, uint32_t checks);
/* Exempts a check from both, because its failure stands in spite of the edit. */
void raft_live_uphold(struct raft_live *live, enum raft_live_check check);
/* Returns the violation that was seen of a suspended check, or nullptr. */
const char *raft_live_suspended_violation(const struct raft_live *live, enum raft_live_check check);

void raft_live_result(const struct raft_live *live, enum raft_live_check check,
                      struct raft_live_result *result);
const char *raft_live_name(enum raft_live_check check);    /* "election_safety" */
const char *raft_live_meaning(enum raft_live_check check); /* a sentence for people */

/* Appends the usual causes in a program. has_restart: a node may have started with stored data. */
void raft_live_add_causes(enum raft_live_check check, bool has_restart, char *text, size_t bytes);

/* A further cause of a verdict that rests on a probe. */
#define RAFT_LIVE_PROBE_CAUSE                                                                      \
    "the recipe's probe matches text that does not state the node's own role and term"

/* The usual causes of different states in a program that embeds our Raft. */
const char *raft_live_app_causes(bool is_after_restore);

#endif
