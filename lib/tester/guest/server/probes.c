/* SPDX-License-Identifier: MIT
 *
 * Runs the probes of a recipe, and reports the role, the term and the leader that they show
 * (probe/reading.h). For etcd they only complete what its messages show.
 */
#include <string.h>
#include <sys/param.h>

#include "base/units.h"
#include "etcd/etcd.h"
#include "guest/server/internal.h"
#include "raft/known.h"
#include "shm/cause.h"

/* The pause between two requests of a probe: without a leader, with one, and before the second
 * answer that must confirm a new leader. */
enum { QUICK_US = 50 * US_PER_MS, CALM_US = 250 * US_PER_MS, AGAIN_US = US_PER_MS };

static bool reads_log(const struct raft_guest_server *server, uint32_t index)
{
    return server->runs_probe[index] && server->recipe.probes[index].source == RAFT_RECIPE_FILE;
}

void raft_guest_probes_start(struct raft_guest_node *node)
{
    const struct raft_guest_server *server = node->guest->server;
    struct raft_guest_host *host = raft_guest_host_of(node);
    struct raft_probe_reading *reading = &host->reading;

    host->told = (struct raft_status){.role = RAFT_ROLE_FOLLOWER};
    reading->recipe = &server->recipe;
    reading->spec = &node->guest->servers->cluster->spec;
    reading->id = node->adapter.id;

    for (uint32_t i = 0; i < RAFT_RECIPE_STEPS_MAX; i++) {
        bool is_polled = server->runs_probe[i] && !reads_log(server, i);
        reading->sources[i] = (struct raft_probe_source){.rules = server->probes[i]};
        host->probes_due[i] = is_polled ? node->adapter.now + QUICK_US : UINT64_MAX;
    }
}

void raft_guest_probes_status(const struct raft_guest_node *node, struct raft_node_status *status)
{
    const struct raft_probe_reading *reading = &raft_guest_host_of(node)->reading;
    *status = (struct raft_node_status){
        .core = {.id = node->adapter.id, .config = node->adapter.options.config},
        .unknown = RAFT_KNOWN_ALL};

    /* Until `setup` has succeeded, the role counts as unknown. */
    if (reading->recipe != NULL && raft_guest_is_set_up(node->guest->servers)) {
        raft_probe_conclude(reading, status);
    }
}

/* A role or a leader that becomes unknown is no change. */
static void tell_observers(struct raft_guest_node *node, const struct raft_node_status *status)
{
    struct raft_status *told = &raft_guest_host_of(node)->told;
    const struct raft_status *now = &status->core;
    raft_term term =
        (status->unknown & (RAFT_KNOWN_TERM | RAFT_SHM_LOOSE_TERM)) == 0 ? now->term : 0;

    bool knows_role = (status->unknown & RAFT_KNOWN_ROLE) == 0;
    bool has_new_role =
        knows_role && (now->role != told->role || (term != 0 && term != told->term));
    bool has_new_leader = (status->unknown & RAFT_KNOWN_LEADER) == 0 && now->leader != told->leader;

    for (struct raft_node_observer *o = node->adapter.base.observers; o != NULL; o = o->next) {
        if (o->role != NULL && has_new_role) {
            o->role(o->context, told->role, now->role, term);
        }
        if (o->leader != NULL && has_new_leader) {
            o->leader(o->context, now->leader, term);
        }
    }

    if (has_new_role) {
        told->role = now->role;
        told->term = term;
    }
    if (has_new_leader) {
        told->leader = now->leader;
    }
    if (has_new_role && now->role == RAFT_ROLE_LEADER && term != 0) {
        raft_guest_claim_term(node, term);
    }
}

/* is_prompt: the probe has read the state at this very moment. */
static void take_reading(struct raft_guest_node *node, bool is_prompt)
{
    struct raft_node_status status;
    raft_guest_probes_status(node, &status);

    if (node->guest->servers->source == RAFT_GUEST_PROBES) {
        tell_observers(node, &status);
    } else if ((status.unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM)) == 0) {
        (void)raft_etcd_follow(node->adapter.facts, status.core.role, status.core.term, is_prompt);
    }
}

void raft_guest_probes_take_line(struct raft_guest_node *node, struct raft_span line)
{
    const struct raft_guest_server *server = node->guest->server;
    for (uint32_t i = 0; i < server->recipe.probes_count; i++) {
        struct raft_probe_text text = {.bytes = line};
        if (reads_log(server, i) && raft_probe_take(&raft_guest_host_of(node)->reading, i, &text)) {
            take_reading(node, true);
        }
        raft_json_free(&text.json);
    }
}

/* Tells all nodes how this one names itself. */
static void share_self(const struct raft_guest_node *node, const struct raft_probe_source *source)
{
    if ((source->has >> RAFT_RECIPE_SELF & 1) == 0) {
        return;
    }

    for (uint32_t i = 0; i < raft_sim_nodes(node->guest->sim); i++) {
        memcpy(node->guest->servers->hosts[i].reading.selves[node->adapter.id - 1],
               source->values[RAFT_RECIPE_SELF], RAFT_PROBE_VALUE_BYTES);
    }
}

static void take_answer(struct raft_guest_node *node, void *context,
                        struct raft_probe_answer *answer)
{
    struct raft_guest_host *host = raft_guest_host_of(node);
    struct raft_probe_source *source = context;
    uint32_t index = (uint32_t)(source - host->reading.sources);
    raft_time pause = host->told.leader != 0 ? CALM_US : QUICK_US;
    if (!host->is_up) {
        return;
    }

    source->is_error = !answer->is_success;
    if (answer->failure != NULL) {
        source->has_failed = true;
    } else if (!raft_probe_take(&host->reading, index, &answer->text)) {
        pause = AGAIN_US;
    }

    host->probes_due[index] = node->adapter.now + pause;
    share_self(node, source);
    take_reading(node, false);
}

raft_time raft_guest_probes_due(const struct raft_guest_node *node)
{
    raft_time due = UINT64_MAX;
    for (uint32_t i = 0; i < raft_guest_recipe_of(node)->probes_count; i++) {
        due = MIN(due, raft_guest_host_of(node)->probes_due[i]);
    }
    return due;
}

void raft_guest_probes_run(struct raft_guest_node *node)
{
    const struct raft_recipe *recipe = raft_guest_recipe_of(node);
    struct raft_guest_host *host = raft_guest_host_of(node);

    /* A story takes a leader's appends as the sign that it still leads. Probes see none. */
    if (node->guest->servers->source == RAFT_GUEST_PROBES && host->told.role == RAFT_ROLE_LEADER) {
        node->process->appended = node->guest->sim->now;
    }

    for (uint32_t i = 0; i < recipe->probes_count; i++) {
        struct raft_probe_source *source = &host->reading.sources[i];
        const struct raft_guest_question question = {.step = &recipe->probes[i],
                                                     .rules = &source->rules,
                                                     .timeout_ms = RAFT_PROBE_STATE_MS,
                                                     .done = take_answer,
                                                     .context = source};
        char why[256];
        if (host->probes_due[i] > node->adapter.now) {
            continue;
        }

        /* It may need a value that `setup` has not kept yet. */
        bool is_sent = raft_guest_call(node, &question, why, sizeof why);
        host->probes_due[i] = is_sent ? UINT64_MAX : node->adapter.now + CALM_US;
    }
}
