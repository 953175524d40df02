/* SPDX-License-Identifier: MIT
 *
 * Looks a word up among the things that the user has: clusters, their nodes, recipes and files.
 * Nothing here prints an error or changes anything.
 */
#ifndef RAFTCTL_LOOKUP_H
#define RAFTCTL_LOOKUP_H

#include "advice/draft.h"

/* Forgets the cluster that was read last. A draft without -c means the cluster of this call. */
void lookup_prepare(const struct call *call);

/* Returns the nodes of the draft's cluster as if all ran and the first one led, because a
 * suggestion must not depend on the roles of the moment. A cluster that does not exist gets five
 * nodes. The view is valid until the next call. */
struct raft_view *lookup_nodes(const struct draft *draft);

bool lookup_is_cluster(const char *word);
const char *lookup_clusters(void); /* as a list: "default|shop" */

bool lookup_is_recipe(const char *word);
const char *lookup_recipes(void); /* as a list */

/* Returns the values of an option as a list; nullptr = it has no fixed ones. */
const char *lookup_values(const struct option_row *row);

bool lookup_is_file(const char *word);

/* Does the word select existing nodes of the draft's cluster? */
bool lookup_is_target(const struct draft *draft, const char *word);

/* Translates what other tools call a node, such as "node-2", "pod/n2" or "master", into a target.
 * False: the word is no such name. */
bool lookup_respell_target(const char *word, char target[DRAFT_WORD_BYTES]);

bool lookup_is_number(const char *word);
bool lookup_is_duration(const char *word); /* with a unit */

#endif
