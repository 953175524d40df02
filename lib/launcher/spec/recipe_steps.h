/* SPDX-License-Identifier: MIT
 *
 * Helps to check all steps of a recipe before any server starts.
 */
#ifndef RAFT_SPEC_RECIPE_STEPS_H
#define RAFT_SPEC_RECIPE_STEPS_H

#include "spec/recipe.h"

struct raft_recipe_steps {
    size_t count;
    const struct raft_recipe_step
        *list[3 * RAFT_RECIPE_STEPS_MAX + RAFT_RECIPE_MEMBER_STEPS_COUNT + 9];
};

/* Lists the steps that have this source. */
struct raft_recipe_steps raft_recipe_find_steps(const struct raft_recipe *recipe,
                                                enum raft_recipe_source source);

/* As raft_recipe_request(), for the first node and with sample values. False: see `why`. */
bool raft_recipe_sample_request(const struct raft_spec *spec, const struct raft_recipe *recipe,
                                const struct raft_recipe_step *step,
                                struct raft_recipe_request *request, char *why, size_t why_bytes);

#endif
