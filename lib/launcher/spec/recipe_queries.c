/* SPDX-License-Identifier: MIT */
/* Answers what a parsed recipe has, and what its nodes can do. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "spec/recipe.h"

const char *raft_recipe_member_step_name(enum raft_recipe_member_step step)
{
#define X(name, text, purpose) text,
    static const char *const names[] = { RAFT_RECIPE_MEMBER_STEPS(X) };
#undef X
    return names[step];
}

const struct raft_recipe_step *raft_recipe_find_action(const struct raft_recipe *recipe,
                                                       const char *name)
{
    if (strcmp(name, "snapshot") == 0) {
        return &recipe->snapshot;
    }
    return strcmp(name, "transfer") == 0 ? &recipe->transfer : nullptr;
}

struct raft_recipe *raft_recipe_peek(const struct raft_spec *spec)
{
    char unused[256];
    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    if (raft_recipe_read(spec, "recipe", recipe, unused, sizeof unused) != RAFT_OK) {
        free(recipe);
        return nullptr;
    }
    return recipe;
}

const struct raft_recipe_step *raft_recipe_find_probe(const struct raft_recipe *recipe,
                                                      enum raft_recipe_rule rule)
{
    for (uint32_t i = 0; i < recipe->probes_count; i++) {
        if (recipe->probes[i].rules[rule][0] != 0) {
            return &recipe->probes[i];
        }
    }
    return nullptr;
}

bool raft_recipe_has_rule(const struct raft_recipe *recipe, enum raft_recipe_rule rule)
{
    return raft_recipe_find_probe(recipe, rule) != nullptr;
}

bool raft_recipe_has_new_group(const struct raft_recipe *recipe)
{
    return raft_recipe_has_rule(recipe, RAFT_RECIPE_NEW_GROUP);
}

bool raft_recipe_has_digest(const struct raft_recipe *recipe)
{
    return raft_recipe_has_rule(recipe, RAFT_RECIPE_DIGEST);
}

bool raft_recipe_changes_members(const struct raft_recipe *recipe)
{
    return recipe->auto_join || recipe->members[RAFT_RECIPE_ADD].source != RAFT_RECIPE_NONE ||
           recipe->members[RAFT_RECIPE_REMOVE].source != RAFT_RECIPE_NONE;
}

bool raft_recipe_has_tls(const struct raft_spec *spec)
{
    struct raft_recipe *recipe = raft_recipe_peek(spec);
    bool has_tls = recipe != nullptr && (recipe->tls_ca[0] != 0 || recipe->tls_cert[0] != 0);
    free(recipe);
    return has_tls;
}

bool raft_recipe_is_etcd(const struct raft_spec *spec)
{
    struct raft_recipe *recipe = raft_recipe_peek(spec);
    bool is_etcd = recipe != nullptr && recipe->is_etcd;
    free(recipe);
    return is_etcd;
}

bool raft_recipe_shows_etcd(const struct raft_recipe *recipe)
{
    /* `each` has the URLs of the peers. The field `tls` concerns only the clients. */
    return recipe->is_etcd && strstr(recipe->each, "https://") == nullptr;
}

uint32_t raft_recipe_lacks(const struct raft_spec *spec)
{
    uint32_t abilities = RAFT_CAN_ALL & ~raft_kinds[raft_spec_kind(spec)].lacks;
    if (!raft_spec_has_recipe(spec)) {
        return RAFT_CAN_ALL & ~abilities;
    }

    struct raft_recipe *recipe = raft_recipe_peek(spec);
    if (recipe != nullptr) {
        if (spec->is_embedded && recipe->put.source != RAFT_RECIPE_NONE) {
            abilities &= ~(uint32_t)(RAFT_CAN_TAKE_COMMANDS | RAFT_CAN_DEDUPLICATE |
                                     RAFT_CAN_SHOW_VALUE | RAFT_CAN_REDIRECT);
        }

        if (recipe->has_udp || raft_recipe_shows_etcd(recipe)) {
            abilities |= RAFT_CAN_LOSE;
        }
        if ((recipe->probes_count > 0 && !recipe->reads_traffic) || recipe->is_etcd) {
            abilities |= RAFT_CAN_SHOW_ROLE;
        }
        if (recipe->reads_traffic) { /* The view adds SHOW_ROLE when a leader was seen. */
            abilities |= RAFT_CAN_SHOW_AT_ONCE;
        }
        if (recipe->has_rest) {
            abilities |= RAFT_CAN_ASK_LEADER;
        }
        if (recipe->has_rest || raft_recipe_has_rule(recipe, RAFT_RECIPE_VOTERS)) {
            abilities |= RAFT_CAN_SHOW_VOTERS;
        }
    }

    free(recipe);
    return RAFT_CAN_ALL & ~abilities;
}
