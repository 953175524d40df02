/* SPDX-License-Identifier: MIT
 *
 * Decides what a server's answer to a step of its recipe means. It has no I/O, so real clusters and
 * simulated ones judge an answer in the same way.
 */
#ifndef RAFT_PROBE_OUTCOME_H
#define RAFT_PROBE_OUTCOME_H

#include "probe/ask.h"
#include "probe/reading.h"

/* The time limits for an answer. */
enum { RAFT_PROBE_STATE_MS = 2000, RAFT_PROBE_CLIENT_MS = 10000 };

enum raft_probe_outcome {
    RAFT_PROBE_REFUSED,  /* it has had no effect, and may work later or at another node */
    RAFT_PROBE_MISSING,  /* there is no such key */
    RAFT_PROBE_DIFFERS,  /* a cas has found another value */
    RAFT_PROBE_DONE,     /* a write was carried out */
    RAFT_PROBE_REJECTED, /* the server does not accept the request itself */
    RAFT_PROBE_UNDECIDED /* a write may have been carried out; a get may have a value */
};

/* Judges the answer to the put, get or cas of a recipe. `step` is one of these three. */
enum raft_probe_outcome raft_probe_judge(const struct raft_recipe *recipe,
                                         const struct raft_recipe_step *step,
                                         const struct raft_probe_rules *rules,
                                         struct raft_probe_answer *answer);

/* Returns the value in the answer to a get, which the caller frees. NULL: it has none. */
char *raft_probe_read_value(const struct raft_recipe *recipe, const struct raft_probe_rules *rules,
                            struct raft_probe_answer *answer, size_t *bytes);

/* Returns whether the rule `until` says that the answer so far is whole. */
bool raft_probe_meets_until(const struct raft_probe_field *until, struct raft_probe_text *text);

/* As raft_probe_rules_init(), for a step of `setup` or `after_start`. Its rule `ok` may have words
 * of the node, so that it can count to {count}. */
bool raft_probe_rules_init_setup(struct raft_probe_rules *rules,
                                 const struct raft_recipe_words *words,
                                 const struct raft_recipe_step *step, char *why, size_t why_bytes);

/* Returns whether this HTTP status says that a step of `setup` must go to another node. */
bool raft_probe_is_redirected(const struct raft_recipe_step *step, long status);

/* Describes an answer for the user. `said` is the beginning of its text. */
void raft_probe_describe(raft_id node, const char *verb, const struct raft_probe_answer *answer,
                         const char *said, char *text, size_t bytes);

#endif
