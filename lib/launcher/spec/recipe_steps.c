/* SPDX-License-Identifier: MIT */
/* Lists the steps of a recipe, and fills them with sample values. */
#include "spec/recipe_steps.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/text.h"

static void add_steps(struct raft_recipe_steps *steps, const struct raft_recipe_step *first,
                      size_t count, enum raft_recipe_source source)
{
    for (size_t i = 0; i < count; i++) {
        if (first[i].source == source) {
            ASSERT(steps->count < sizeof steps->list / sizeof steps->list[0]);
            steps->list[steps->count++] = &first[i];
        }
    }
}

struct raft_recipe_steps raft_recipe_find_steps(const struct raft_recipe *recipe,
                                                enum raft_recipe_source source)
{
    struct raft_recipe_steps steps = {.count = 0};
    add_steps(&steps, &recipe->put, 1, source);
    add_steps(&steps, &recipe->get, 1, source);
    add_steps(&steps, &recipe->cas, 1, source);
    add_steps(&steps, &recipe->list, 1, source);
    add_steps(&steps, &recipe->snapshot, 1, source);
    add_steps(&steps, &recipe->transfer, 1, source);
    add_steps(&steps, &recipe->hash, 1, source);
    add_steps(&steps, &recipe->position, 1, source);
    add_steps(&steps, &recipe->login, 1, source);
    add_steps(&steps, recipe->members, RAFT_RECIPE_MEMBER_STEPS_COUNT, source);
    add_steps(&steps, recipe->probes, recipe->probes_count, source);
    add_steps(&steps, recipe->setup.steps, recipe->setup.count, source);
    add_steps(&steps, recipe->after_start.steps, recipe->after_start.count, source);
    return steps;
}

bool raft_recipe_sample_request(const struct raft_spec *spec, const struct raft_recipe *recipe,
                                const struct raft_recipe_step *step,
                                struct raft_recipe_request *request, char *why, size_t why_bytes)
{
    struct raft_recipe_words words = {.recipe = recipe, .spec = spec, .node = spec->nodes};

    /* "1" fits a string or a number but is not base64, so {key} is refused where base64 is needed.
     * A kept value may be base64 already. */
    words.key = words.value = words.old = (struct raft_span){"1", 1};
    words.kept = raft_calloc(RAFT_RECIPE_KEPT_MAX, sizeof *words.kept);
    for (size_t i = 0; i < RAFT_RECIPE_KEPT_MAX; i++) {
        raft_text_format(words.kept[i], sizeof words.kept[i], "1234");
    }

    bool is_valid = raft_recipe_request(&words, step, request, why, why_bytes) == RAFT_OK;
    free(words.kept);
    return is_valid;
}
