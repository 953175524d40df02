/* SPDX-License-Identifier: MIT
 *
 * Interprets the words in a server's answers as numbers, roles and nodes. It is internal to
 * status.h, whose two stages share it.
 */
#ifndef RAFT_PROBE_WORDS_H
#define RAFT_PROBE_WORDS_H

#include "probe/status.h"

#define BIT(rule) (1U << RAFT_RECIPE_##rule)
#define NO_PROBE  RAFT_RECIPE_STEPS_MAX /* from raft_probe_find() */

static inline bool reads_file(const struct raft_probe_reading *reading, uint32_t index)
{
    return reading->recipe->probes[index].source == RAFT_RECIPE_FILE;
}

bool raft_probe_to_number(const struct raft_recipe *recipe, const char *text, uint64_t *number);

/* Translates the word by the `roles` of the recipe. Then it drops the usual prefixes, so that
 * LEADER, StateLeader and pre-candidate are understood too. Returns false for an unknown word. */
bool raft_probe_to_role(const struct raft_recipe *recipe, const char *word, enum raft_role *role);

/* Finds the node that a server means by `name`: by its `self`, its name, its address, or the number
 * in a name such as node-2. Returns false if the name is not understood. A name for "no leader"
 * returns true and leaves *id at 0. */
bool raft_probe_to_node(const struct raft_probe_reading *reading, const char *name, raft_id *id);

/* Is the `self` of some node still unknown? Then any name may be the name of that node. */
bool raft_probe_lacks_self(const struct raft_probe_reading *reading);

/* Applies the rule `voters` or `learners`, which may be nullptr, and writes the names to `shown`.
 */
struct raft_probe_voters raft_probe_read_voters(const struct raft_probe_reading *reading,
                                                const struct raft_probe_field *field,
                                                struct raft_probe_text *text,
                                                char shown[RAFT_PROBE_VALUE_BYTES]);

#endif
