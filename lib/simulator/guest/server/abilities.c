/* SPDX-License-Identifier: MIT */
/* Decides which steps of a recipe can run in virtual time, and says why the others cannot. */
#include <string.h>

#include "base/processor.h"
#include "base/text.h"
#include "guest/server/internal.h"

const char *raft_guest_find_obstacle(const struct raft_recipe_step *step)
{
    if (raft_recipe_runs_program(step)) {
        return "runs a command";
    }
    if (step->source == RAFT_RECIPE_HTTP && strstr(step->target, " https://") != nullptr) {
        return "uses TLS";
    }
    if (step->source == RAFT_RECIPE_FILE && strcmp(step->target, "log") != 0) {
        return "reads a file other than log";
    }
    return nullptr;
}

/* Writes why the step cannot run, unless `reason` has a text already. */
static void note_obstacle(const char *name, const struct raft_recipe_step *step,
                          char reason[RAFT_GUEST_REASON_BYTES])
{
    const char *obstacle = raft_guest_find_obstacle(step);
    if (obstacle != nullptr && reason[0] == '\0') {
        raft_text_format(reason, RAFT_GUEST_REASON_BYTES,
                         "the %s step in line %u of the recipe %s, which is not possible in "
                         "virtual time",
                         name, step->line, obstacle);
    }
}

/* Returns whether the recipe has this step and it can run. Otherwise writes why not. */
static bool find_step(const char *name, const struct raft_recipe_step *step,
                      char reason[RAFT_GUEST_REASON_BYTES])
{
    note_obstacle(name, step, reason);
    if (step->source == RAFT_RECIPE_NONE) {
        raft_text_format(reason, RAFT_GUEST_REASON_BYTES, "the recipe has no %s step", name);
    }
    return reason[0] == '\0';
}

static void find_requests(const struct raft_recipe *recipe, struct raft_guest_abilities *abilities)
{
    char *reason = abilities->no_requests;
    for (uint32_t i = 0; i < recipe->setup.count; i++) {
        note_obstacle("setup", &recipe->setup.steps[i], reason);
    }
    for (uint32_t i = 0; i < recipe->after_start.count; i++) {
        note_obstacle("after_start", &recipe->after_start.steps[i], reason);
    }
    abilities->has_setup = reason[0] == '\0' && recipe->setup.count + recipe->after_start.count > 0;

    note_obstacle("put", &recipe->put, reason);
    note_obstacle("get", &recipe->get, reason);
    abilities->skips_requests = reason[0] != '\0';

    if (recipe->put.source == RAFT_RECIPE_NONE && !abilities->skips_requests) {
        raft_text_format(reason, RAFT_GUEST_REASON_BYTES,
                         "that needs a recipe with put and get; see raftctl help recipes");
    }
    abilities->lacks_reads = reason[0] == '\0' && recipe->get.source == RAFT_RECIPE_NONE;

    /* Only reads show whether the recipe's rules fit, so the results of cas prove nothing alone. */
    if (find_step("cas", &recipe->cas, abilities->no_cas) && abilities->lacks_reads) {
        (void)find_step("get", &recipe->get, abilities->no_cas); /* The reason says it all. */
    }

    abilities->has_snapshot = find_step("snapshot", &recipe->snapshot, abilities->no_snapshot);
    abilities->has_transfer = find_step("transfer", &recipe->transfer, abilities->no_transfer);
}

/* If no probe is left that shows the leader, the traffic may still do that. */
static void find_source(const struct raft_recipe *recipe, struct raft_guest_abilities *abilities)
{
    abilities->source = RAFT_GUEST_TRAFFIC;
    for (uint32_t i = 0; i < recipe->probes_count; i++) {
        const struct raft_recipe_step *step = &recipe->probes[i];
        bool shows_leader =
            step->rules[RAFT_RECIPE_ROLE][0] != '\0' || step->rules[RAFT_RECIPE_LEADER][0] != '\0';

        abilities->has_voters |= step->rules[RAFT_RECIPE_VOTERS][0] != '\0';
        note_obstacle("probe", step, abilities->no_probe);
        if (raft_guest_find_obstacle(step) != nullptr) {
            continue;
        }

        if (shows_leader) {
            abilities->source = RAFT_GUEST_PROBES;
        }
        abilities->has_applied |= step->rules[RAFT_RECIPE_APPLIED][0] != '\0';
        abilities->has_digest |= step->rules[RAFT_RECIPE_DIGEST][0] != '\0';
    }

    if (recipe->wire == RAFT_RECIPE_BYTES) {
        abilities->source = RAFT_GUEST_PROBES;
    } else if (recipe->is_etcd) {
        abilities->source = RAFT_GUEST_ETCD;
    }

    /* Only probes that show the roles are repeated. No simulation runs the steps that change the
     * members, so all nodes of a server with such steps remain voters. */
    if (abilities->source != RAFT_GUEST_PROBES && raft_recipe_changes_members(recipe)) {
        abilities->has_voters = false;
    }
}

void raft_guest_find_abilities(const struct raft_spec *spec, const struct raft_recipe *recipe,
                               struct raft_guest_abilities *abilities)
{
    *abilities = (struct raft_guest_abilities){.has_stale_reads = !recipe->is_linearizable,
                                               .is_embedded = spec->is_embedded,
                                               .nodes_max = raft_recipe_nodes_max(recipe)};
    find_requests(recipe, abilities);
    find_source(recipe, abilities);

    if (spec->program[0] == '\0') {
        raft_text_format(abilities->no_start, sizeof abilities->no_start,
                         "the recipe has no run line, so its servers run elsewhere");
    } else if (raft_spec_kind(spec) == RAFT_KIND_EMBEDDED &&
               (recipe->put.source == RAFT_RECIPE_NONE || recipe->get.source == RAFT_RECIPE_NONE)) {
        raft_text_format(abilities->no_start, sizeof abilities->no_start,
                         "the program embeds a node, and in virtual time it gets commands only "
                         "through the put and get steps of its cluster file");
    } else if (recipe->helper[0] != '\0') {
        raft_text_format(abilities->no_start, sizeof abilities->no_start,
                         "the recipe has a helper, but only nodes can run in virtual time; use "
                         "raftctl up and raftctl chaos instead");
    } else if (strstr(spec->program, "{shared_folder}") != nullptr ||
               strstr(spec->recipe, "{shared_folder}") != nullptr) {
        raft_text_format(abilities->no_start, sizeof abilities->no_start,
                         "the recipe uses {shared_folder}, but in virtual time each node can write "
                         "only to its own directory");
    }
}

bool raft_guest_suits_recipe(const struct raft_spec *spec, const struct raft_recipe *recipe)
{
    struct raft_guest_abilities abilities;
    raft_guest_find_abilities(spec, recipe, &abilities);

    return RAFT_PROCESSOR_IS_SUPPORTED && abilities.no_start[0] == '\0' &&
           !abilities.skips_requests;
}
