/* SPDX-License-Identifier: MIT
 *
 * Runs the recipe of a node in virtual time: it gives the interpreter (probe/caller.h) the time,
 * the server's output and the requests of a story. For etcd, probes only complete what its messages
 * show.
 */
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "base/units.h"
#include "etcd/etcd.h"
#include "guest/server/embedded.h"
#include "raft/known.h"
#include "spec/recipe_order.h"

static const char *keep(struct raft_probe_caller *caller, uint32_t index, const char *value)
{
    raft_text_format(caller->words.kept[index], RAFT_RECIPE_VALUE_BYTES, "%s", value);
    return nullptr;
}

static bool has_kept(const struct raft_probe_caller *caller, uint32_t index)
{
    return caller->words.kept[index][0] != '\0';
}

/* A role from the traffic may be outdated. */
static bool leads(const struct raft_probe_caller *caller)
{
    const struct raft_guest_node *node = caller->context;
    return node->guest->servers->source != RAFT_GUEST_TRAFFIC &&
           node->process->facts->role == RAFT_ROLE_LEADER;
}

/* Returns the status of a node with the role that `setup` hides. */
static struct raft_node_status read_hidden_status(const struct raft_guest_node *node)
{
    struct raft_node_status status = {.unknown = RAFT_KNOWN_ALL};
    if (node->guest->servers->source == RAFT_GUEST_PROBES) {
        raft_probe_conclude(&raft_guest_host_of(node)->reading, &status);
    } else {
        raft_node_status(&node->adapter.base, &status);
    }
    return status;
}

/* A deposed leader may not know it yet, so the highest term counts. */
static raft_id find_hidden_leader(const struct raft_probe_caller *caller)
{
    const struct raft_guest *guest = ((const struct raft_guest_node *)caller->context)->guest;
    raft_id leader = 0;
    raft_term term = 0;

    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        if (!guest->servers->hosts[i].is_up) {
            continue;
        }

        const struct raft_node_status status = read_hidden_status(&guest->list[i]);
        bool is_leader =
            status.core.role == RAFT_ROLE_LEADER && (status.unknown & RAFT_KNOWN_ROLE) == 0;
        if (is_leader && (leader == 0 || status.core.term > term)) {
            leader = i + 1;
            term = status.core.term;
        }
    }

    return leader;
}

static void trace(const struct raft_probe_caller *caller, const char *text)
{
    const struct raft_guest_node *node = caller->context;
    char safe[2 * RAFT_PROBE_TEXT_BYTES];
    raft_text_escape((struct raft_span){text, strlen(text)}, safe, sizeof safe);
    raft_sim_trace(node->guest->sim, RAFT_SIM_WORLD, node->adapter.id, "%s", safe);
}

static void add_notice(const struct raft_probe_caller *caller, const char *text)
{
    char *notices = ((const struct raft_guest_node *)caller->context)->guest->report.notices;
    if (strstr(notices, text) == nullptr) {
        raft_text_append(notices, RAFT_GUEST_TEXT, "%s\n", text);
    }
    trace(caller, text);
}

static bool reads_log(const struct raft_guest_server *server, uint32_t index)
{
    return server->uses[index] != RAFT_GUEST_UNUSED &&
           server->recipe.probes[index].source == RAFT_RECIPE_FILE;
}

static bool is_polled(const struct raft_guest_node *node, uint32_t index)
{
    const struct raft_guest_servers *servers = node->guest->servers;
    enum raft_guest_probe_use use = servers->server->uses[index];
    if (use == RAFT_GUEST_UNUSED || reads_log(servers->server, index)) {
        return false;
    }

    const char *self = raft_guest_host_of(node)->reading.selves[node->adapter.id - 1];
    if (servers->server->names_successor[index] && self[0] == '\0') {
        return true;
    }
    return use == RAFT_GUEST_FOR_CATCH_UP ? servers->needs_applied : use != RAFT_GUEST_FOR_SELF;
}

void raft_guest_start_idle_probes(const struct raft_guest *guest)
{
    struct raft_guest_servers *servers = guest->servers;
    if (servers->needs_applied) {
        return;
    }
    servers->needs_applied = true;

    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        for (uint32_t k = 0; k < RAFT_RECIPE_STEPS_MAX; k++) {
            if (guest->server->uses[k] == RAFT_GUEST_FOR_CATCH_UP &&
                is_polled(&guest->list[i], k)) {
                raft_time now = raft_sim_process_time(guest->list[i].process);
                servers->hosts[i].poller.runs[k].due_ms = now / US_PER_MS + RAFT_PROBE_QUICK_MS;
                guest->list[i].process->is_due_valid = false;
            }
        }
    }
}

void raft_guest_steps_start(struct raft_guest_node *node)
{
    static const struct raft_probe_host virtual_time = {.send = raft_guest_call,
                                                        .keep = keep,
                                                        .has_kept = has_kept,
                                                        .warn_of_recipe = add_notice,
                                                        .wants_raw_quotes = true};
    const struct raft_guest_server *server = node->guest->server;
    struct raft_guest_servers *servers = node->guest->servers;
    struct raft_guest_host *host = raft_guest_host_of(node);
    const struct raft_spec *spec = &servers->cluster->spec;
    uint64_t now_ms = node->adapter.now / US_PER_MS;

    host->caller = (struct raft_probe_caller){
        .words = {&server->recipe, spec, &spec->nodes[node->adapter.id - 1], RAFT_VIRTUAL_FOLDER,
                  .kept = servers->kept, .random = ++servers->count},
        .proto = server->proto,
        .host = &virtual_time,
        .context = node,
        .is_set_up = &servers->is_set_up,
        .reading = &host->reading,
        .leads = leads,
        .find_leader = find_hidden_leader,
        .warn = trace,
        .trace = trace};
    host->caller.words.request_number = servers->count;

    char why[RAFT_PROBE_TEXT_BYTES];
    if (!raft_probe_caller_init(&host->caller, why, sizeof why)) {
        trace(&host->caller, why); /* server.c has checked the rules, but only for n1. */
    }
    host->setup_ms = server->abilities.has_setup ? now_ms + RAFT_PROBE_SETUP_MS : UINT64_MAX;

    host->poller = (struct raft_probe_poller){.caller = &host->caller, .reading = &host->reading};
    if (servers->source == RAFT_GUEST_TRAFFIC) {
        host->poller.told.unknown = RAFT_KNOWN_LEADER; /* It need not hurry to find a leader. */
    }

    host->reading.recipe = &server->recipe;
    host->reading.spec = spec;
    host->reading.id = node->adapter.id;
    for (uint32_t i = 0; i < RAFT_RECIPE_STEPS_MAX; i++) {
        host->reading.sources[i] = (struct raft_probe_source){.rules = server->probes[i]};
        host->poller.runs[i].due_ms =
            is_polled(node, i) ? now_ms + RAFT_PROBE_QUICK_MS : UINT64_MAX;
    }
}

/* -- probes ------------------------------------------------------------------------------------ */

void raft_guest_probes_status(const struct raft_guest_node *node, struct raft_node_status *status)
{
    const struct raft_guest_host *host = raft_guest_host_of(node);
    if (host->reading.recipe != nullptr) {
        raft_probe_conclude(&host->reading, status);
        raft_probe_hide_unprepared(&host->poller, status);
    }
}

bool raft_guest_has_left_raft(const struct raft_guest_host *host)
{
    return (host->poller.told.unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM)) == RAFT_KNOWN_ROLE;
}

/* is_prompt: the probe has read the state at this very moment. */
static void take_reading(struct raft_guest_node *node, bool is_prompt)
{
    struct raft_node_status status = {.unknown = RAFT_KNOWN_ALL};
    raft_guest_probes_status(node, &status);

    if (node->guest->servers->source == RAFT_GUEST_PROBES) {
        status.core.commit = 0; /* A probe shows it late, which could mislead the checks. */
        raft_term led = raft_probe_report(&raft_guest_host_of(node)->poller, &status,
                                          node->adapter.base.observers);
        if (led != 0) {
            raft_guest_claim_term(node, led);
        }
    } else if ((status.unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM)) == 0) {
        (void)raft_etcd_follow(node->adapter.facts, status.core.role, status.core.term, is_prompt);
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

void raft_guest_probes_take_line(struct raft_guest_node *node, struct raft_span line)
{
    if (node->guest->server->spec.is_embedded) {
        raft_guest_take_report(node, line);
    }

    struct raft_probe_poller *poller = &raft_guest_host_of(node)->poller;
    for (uint32_t i = 0; i < raft_guest_recipe_of(node)->probes_count; i++) {
        if (!reads_log(node->guest->server, i) || !raft_probe_take_line(poller, i, line)) {
            continue;
        }

        share_self(node, &poller->reading->sources[i]);
        if (node->guest->server->uses[i] == RAFT_GUEST_FOR_ALL) {
            take_reading(node, true);
        }
    }
}

static void take_answer(void *context, struct raft_probe_answer *answer)
{
    struct raft_probe_run *run = context;
    struct raft_guest_node *node = run->poller->caller->context;
    ptrdiff_t index = run - run->poller->runs;
    if (!raft_guest_host_of(node)->is_up) {
        return;
    }

    raft_probe_take_answer(run, answer, node->adapter.now / US_PER_MS, RAFT_PROBE_CALM_MS);
    share_self(node, &run->poller->reading->sources[index]);
    if (!is_polled(node, (uint32_t)index)) {
        run->due_ms = UINT64_MAX;
    }

    if (node->guest->server->uses[index] == RAFT_GUEST_FOR_ALL) {
        take_reading(node, false);
    }
    raft_guest_compare_state(node);
}

/* -- timers and requests ----------------------------------------------------------------------- */

static bool are_all_up(const struct raft_guest *guest)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        if (!guest->servers->hosts[i].is_up) {
            return false;
        }
    }
    return true;
}

bool raft_guest_awaits_setup(const struct raft_guest *guest, char *why, size_t why_bytes)
{
    if (guest->servers == nullptr || guest->servers->is_set_up) {
        return false;
    }

    const struct raft_probe_caller *first = &guest->servers->hosts[0].caller;
    raft_text_format(why, why_bytes, "the recipe's setup is waiting for n1 to start");
    if (first->host != nullptr) {
        raft_probe_describe_setup(first, are_all_up(guest), why, why_bytes);
    }
    return true;
}

raft_time raft_guest_steps_due(const struct raft_guest_node *node)
{
    const struct raft_guest_host *host = raft_guest_host_of(node);
    uint64_t due_ms = host->setup_ms;
    for (uint32_t i = 0; i < raft_guest_recipe_of(node)->probes_count; i++) {
        if (!host->poller.runs[i].is_asking) {
            due_ms = MIN(due_ms, host->poller.runs[i].due_ms);
        }
    }
    return due_ms != UINT64_MAX ? due_ms * US_PER_MS : UINT64_MAX;
}

void raft_guest_steps_run(struct raft_guest_node *node)
{
    struct raft_guest_host *host = raft_guest_host_of(node);
    uint64_t now_ms = node->adapter.now / US_PER_MS;

    if (now_ms >= host->setup_ms) {
        bool is_prepared = raft_probe_is_prepared(&host->caller);
        host->setup_ms = is_prepared ? UINT64_MAX : now_ms + RAFT_PROBE_SETUP_MS;
        raft_probe_run_setup(&host->caller, are_all_up(node->guest), now_ms);

        /* A log may have shown the role while it was hidden. */
        if (node->guest->servers->source == RAFT_GUEST_PROBES) {
            take_reading(node, false);
        }
    }

    /* A story takes a leader's appends as the sign that it still leads. Probes see none. */
    if (host->poller.told.core.role == RAFT_ROLE_LEADER && !raft_guest_has_left_raft(host)) {
        node->process->appended = node->guest->sim->now;
    }

    for (uint32_t i = 0; i < raft_guest_recipe_of(node)->probes_count; i++) {
        raft_probe_repeat(&host->poller, i, now_ms, take_answer);
    }
}

/* Servers have no sessions. */
void raft_guest_submit(struct raft_node *base, const struct raft_session_name *,
                       struct raft_span command, raft_node_done done, void *context)
{
    struct raft_guest_node *node = (struct raft_guest_node *)base;
    const struct raft_guest_abilities *abilities = &node->guest->server->abilities;
    struct raft_kv_command kv;

    const char *refusal = "";
    if (abilities->no_requests[0] != '\0') {
        refusal = abilities->no_requests;
    } else if (!raft_guest_can_run(node)) {
        refusal = "the request was not sent: the server is not running";
    } else if (raft_kv_decode(command, &kv) && kv.op == RAFT_KV_CAS) {
        refusal = abilities->no_cas;
    }

    if (refusal[0] != '\0') {
        done(context, RAFT_REPLY_BUSY, 0, (struct raft_span){refusal, strlen(refusal)});
    } else {
        (void)raft_probe_submit(&raft_guest_host_of(node)->caller, command, done, context);
    }
}

/* -- snapshots and transfers ------------------------------------------------------------------- */

/* Shows the outcome of such a step in the trace. Returns whether it has succeeded. */
static bool trace_outcome(const struct raft_guest_node *node, const char *name,
                          enum raft_reply_status status, struct raft_span result)
{
    struct raft_sim *sim = node->guest->sim;
    const uint8_t *bytes = result.data;
    if (status == RAFT_REPLY_OK && bytes[0] == RAFT_KV_OK) {
        raft_sim_trace(sim, RAFT_SIM_ANSWERS, node->adapter.id, "completes the %s step", name);
        return true;
    }

    if (status == RAFT_REPLY_OK) {
        result = (struct raft_span){bytes + 1, result.bytes - 1};
    }

    char safe[2 * RAFT_PROBE_TEXT_BYTES];
    raft_text_escape(result, safe, sizeof safe);
    raft_sim_trace(sim, RAFT_SIM_ANSWERS, node->adapter.id, "fails the %s step: %s", name, safe);
    return false;
}

static void finish_snapshot(void *context, enum raft_reply_status status, raft_index,
                            struct raft_span result)
{
    struct raft_guest_node *node = context;
    if (trace_outcome(node, "snapshot", status, result)) {
        node->adapter.has_snapshot = true;
        node->guest->report.situations[RAFT_SITUATION_SNAPSHOT_TAKEN]++;
    }
}

static void finish_transfer(void *context, enum raft_reply_status status, raft_index,
                            struct raft_span result)
{
    struct raft_guest_node *node = context;
    (void)trace_outcome(node, "transfer", status, result); /* Only the trace shows it. */
}

/* The step is only sent. The server decides when it takes the snapshot, and what it keeps. */
enum raft_error raft_guest_snapshot(struct raft_node *base, uint32_t, raft_index *index)
{
    struct raft_guest_node *node = (struct raft_guest_node *)base;
    uint8_t bytes[RAFT_RECIPE_ORDER_BYTES];
    const struct raft_recipe_order order = {.step = RAFT_RECIPE_ORDER_SNAPSHOT};
    *index = 0;

    if (raft_guest_can_run(node)) {
        (void)raft_probe_submit(&raft_guest_host_of(node)->caller,
                                raft_recipe_order_encode(order, bytes), finish_snapshot, node);
    }
    return RAFT_OK;
}

/* Returns the next running node after this one; 0 = there is none. */
static raft_id choose_successor(const struct raft_guest_node *node)
{
    uint32_t nodes = raft_sim_nodes(node->guest->sim);
    for (uint32_t step = 1; step < nodes; step++) {
        uint32_t index = (node->adapter.id - 1 + step) % nodes;
        if (node->guest->servers->hosts[index].is_up) {
            return index + 1;
        }
    }
    return 0;
}

enum raft_refusal raft_guest_transfer(struct raft_node *base, raft_id to, raft_id *chosen)
{
    struct raft_guest_node *node = (struct raft_guest_node *)base;
    *chosen = to != 0 ? to : choose_successor(node);
    if (*chosen == 0 || *chosen == node->adapter.id || !raft_guest_can_run(node)) {
        return RAFT_REFUSAL_NONE;
    }

    if (to != 0 && !raft_recipe_names_successor(raft_guest_recipe_of(node))) {
        raft_sim_trace(node->guest->sim, RAFT_SIM_ANSWERS, node->adapter.id,
                       "chooses its successor itself, because the transfer step names none");
    }

    uint8_t bytes[RAFT_RECIPE_ORDER_BYTES];
    const struct raft_recipe_order order = {.step = RAFT_RECIPE_ORDER_TRANSFER, .to = *chosen};
    node->guest->report.transfers++;
    (void)raft_probe_submit(&raft_guest_host_of(node)->caller,
                            raft_recipe_order_encode(order, bytes), finish_transfer, node);
    return RAFT_REFUSAL_NONE;
}
