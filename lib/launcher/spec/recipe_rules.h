/* SPDX-License-Identifier: MIT
 *
 * Words in the rules of a step. The rules of a client's request may have {key}, {value} and {old},
 * and their Base64 forms. They are replaced for each request, and match literally.
 *
 * Braces that belong to a regular expression are no words: \{key}, \k{key} and \Q{key}\E.
 */
#ifndef RAFT_SPEC_RECIPE_RULES_H
#define RAFT_SPEC_RECIPE_RULES_H

#include "spec/recipe.h"

/* Bits for the words that a rule may have. */
enum {
    RAFT_RECIPE_RULE_KEY = 1,
    RAFT_RECIPE_RULE_VALUE = 2,
    RAFT_RECIPE_RULE_OLD = 4,
    RAFT_RECIPE_RULE_NODE = 8 /* the words of a node, and {setup.NAME} */
};

/* Returns the first word in a rule that these bits do not allow; nullptr = none. */
const char *raft_recipe_find_stray_word(const char *rule, unsigned allowed);

/* Returns the allocated rule with each byte of a client's text as \xHH; nullptr = the rule has no
 * such word. *is_path tells whether it is a JSON path, such as .data.{key}. */
char *raft_recipe_fill_rule(const struct raft_recipe_words *words, const char *rule, bool *is_path);

#endif
