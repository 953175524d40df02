/* SPDX-License-Identifier: MIT
 *
 * Runs the two sequences of a recipe: `setup` once for the cluster, and `after_start` in each
 * process. They run side by side, because one may need the other: a Vault is unsealed with a key
 * from the first step of `setup`, and the next step needs it unsealed.
 *
 * After a restart an unfinished `setup` begins again, without the steps whose values are kept.
 *
 * Each step of `setup` goes to the first node, but often only the leader accepts it. So a step that
 * is refused moves to the node that is known to lead. It stays where it is once an attempt may have
 * run, because a step such as Vault's `init` must not run at two nodes.
 */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "probe/caller.h"

enum { PATIENCE_MS = 10000 }; /* then a warning says why a step has not succeeded */

static bool is_setup(const struct raft_probe_sequence *run)
{
    return run == &run->caller->setup;
}

static bool is_kept_by_step(const struct raft_probe_sequence *run, uint32_t index)
{
    return is_setup(run) && run->caller->words.recipe->kept[index].step == run->done;
}

/* Whether the present step keeps values, and an earlier process has stored them all. */
static bool has_kept_all(const struct raft_probe_sequence *run)
{
    bool keeps = false;
    for (uint32_t i = 0; i < run->caller->words.recipe->kept_count; i++) {
        if (is_kept_by_step(run, i) && !run->caller->host->has_kept(run->caller, i)) {
            return false;
        }
        keeps |= is_kept_by_step(run, i);
    }

    return keeps;
}

/* The answer has secrets, so the failure does not quote it. */
static bool keep_value(struct raft_probe_sequence *run, uint32_t index,
                       struct raft_probe_text *text)
{
    struct raft_probe_caller *caller = run->caller;
    const char *name = caller->words.recipe->kept[index].name;
    char *value = raft_probe_field_read(caller->kept[index], text);
    bool fits = value != nullptr && value[0] != 0 && strlen(value) < RAFT_RECIPE_VALUE_BYTES;
    const char *error = fits ? caller->host->keep(caller, index, value) : nullptr;
    free(value);

    if (!fits) {
        raft_text_format(run->failure, sizeof run->failure,
                         "setup: keep finds no %s of 1 to %d bytes", name,
                         RAFT_RECIPE_VALUE_BYTES - 1);
    } else if (error != nullptr) {
        raft_text_format(run->failure, sizeof run->failure, "setup: cannot keep %s: %s", name,
                         error);
    }
    return fits && error == nullptr;
}

static void report_failure(struct raft_probe_sequence *run, bool is_urgent)
{
    if (!run->has_complained && (is_urgent || run->caller->now_ms >= run->complain_ms)) {
        run->has_complained = true;
        run->caller->warn(run->caller, run->failure);
    }
}

static void finish_step(struct raft_probe_sequence *run)
{
    run->done++;
    run->has_complained = false;
    run->complain_ms = 0;
    run->turn = 0;
    run->tries_all = false;
    run->may_have_run = false;
    run->failure[0] = 0;
    *run->caller->is_set_up |= is_setup(run) && run->done == run->steps->count;

    if (run->caller->trace != nullptr) {
        char text[64];
        raft_text_format(text, sizeof text, "has finished step %u of %s", run->done, run->name);
        run->caller->trace(run->caller, text);
    }
}

static raft_id find_asked_node(const struct raft_probe_sequence *run)
{
    const struct raft_recipe_words *words = &run->caller->words;
    return is_setup(run) ? words->spec->nodes[run->turn].id : words->node->id;
}

/* HTTP 307 and 308 mean that the request was not carried out. Their body is often empty, like that
 * of a success, so they count only if the rule `ok` names their status. */
static bool is_redirected(const struct raft_recipe_step *step, long status)
{
    uint64_t expected = 0;
    if (status != 307 && status != 308) {
        return false;
    }

    return !raft_text_number(step->rules[RAFT_RECIPE_OK], &expected) || (long)expected != status;
}

/* Returns whether the request may have run although no response confirms it. */
static bool is_outcome_unknown(const struct raft_probe_answer *answer)
{
    if (answer->failure != nullptr || answer->text.has_hit_limit) {
        return answer->is_sent;
    }

    /* A server or its proxy may report a timeout itself. */
    return answer->text.status == 504 ||
           answer->text.grpc_status == raft_grpc_status_named("DEADLINE_EXCEEDED");
}

/* Chooses the node for the next attempt at a step of `setup`, after this one has failed. */
static void choose_node(struct raft_probe_sequence *run, const struct raft_probe_answer *answer,
                        bool was_redirected)
{
    const struct raft_probe_caller *caller = run->caller;
    const struct raft_spec *spec = caller->words.spec;
    run->may_have_run |= is_outcome_unknown(answer);

    /* With a redirect, the server itself asks for another node. */
    if (run->may_have_run && !was_redirected) {
        return;
    }

    /* The first node has refused nothing if it cannot be reached, as while it starts. */
    if (answer->failure != nullptr && run->turn == 0) {
        return;
    }

    raft_id id = caller->find_leader != nullptr ? caller->find_leader(caller) : 0;
    const struct raft_spec_node *leader = id != 0 ? raft_spec_find(spec, id) : nullptr;
    run->tries_all |= was_redirected && (leader == nullptr || id == find_asked_node(run));

    if (run->tries_all) {
        run->turn = (run->turn + 1) % spec->nodes_count;
    } else if (leader != nullptr) {
        run->turn = (uint32_t)(leader - spec->nodes);
    }
}

static void take_answer(void *context, struct raft_probe_answer *answer)
{
    struct raft_probe_sequence *run = context;
    struct raft_probe_caller *caller = run->caller;
    bool was_redirected =
        is_setup(run) && is_redirected(&run->steps->steps[run->done], answer->text.status);
    bool is_grpc_error = answer->text.grpc_status != nullptr && !answer->is_success;
    bool is_ok =
        answer->failure == nullptr && !is_grpc_error && !was_redirected &&
        raft_probe_field_holds(run->rules[run->done].fields[RAFT_RECIPE_OK], &answer->text);

    run->is_asking = false;
    raft_probe_describe(caller, find_asked_node(run), run->name, answer, false, run->failure);
    if (!is_ok && is_setup(run)) {
        choose_node(run, answer, was_redirected);
    }

    if (!is_ok) {
        report_failure(run, false);
        return;
    }

    for (uint32_t i = 0; i < caller->words.recipe->kept_count; i++) {
        if (is_kept_by_step(run, i) && !keep_value(run, i, &answer->text)) {
            run->may_have_run = true;
            report_failure(run, true); /* The server may not give the value again. */
            return;
        }
    }

    if (!answer->is_success) { /* An error may say "already exists". */
        char text[2 * RAFT_PROBE_TEXT_BYTES];
        raft_text_format(text, sizeof text,
                         "%s has failed, but counts as done because ok matches: %s", run->name,
                         run->failure);
        caller->warn(caller, text);
    }
    finish_step(run);
}

static void send_step(struct raft_probe_sequence *run)
{
    while (!run->is_asking && run->done < run->steps->count && has_kept_all(run)) {
        finish_step(run);
    }

    if (run->is_asking || run->done == run->steps->count) {
        return;
    }

    if (run->complain_ms == 0) {
        run->complain_ms = run->caller->now_ms + PATIENCE_MS;
    }

    const struct raft_probe_request request = {.is_write = true,
                                               .until = run->rules[run->done].until,
                                               .node = find_asked_node(run),
                                               .done = take_answer,
                                               .context = run};
    char why[RAFT_PROBE_TEXT_BYTES];
    run->is_asking =
        raft_probe_call(run->caller, &run->steps->steps[run->done], nullptr, request, why);
    if (!run->is_asking) {
        raft_text_format(run->failure, sizeof run->failure, "%s", why);
        report_failure(run, false);
    }
}

void raft_probe_run_setup(struct raft_probe_caller *caller, bool are_all_up, uint64_t now_ms)
{
    caller->now_ms = now_ms;
    if (raft_probe_is_prepared(caller)) {
        return;
    }

    /* `setup` runs once for the whole cluster, so only the first node sends it. */
    if (!*caller->is_set_up && caller->words.node == caller->words.spec->nodes && are_all_up) {
        send_step(&caller->setup);
    }

    send_step(&caller->after_start);
}

bool raft_probe_is_prepared(const struct raft_probe_caller *caller)
{
    return raft_spec_is_connected(caller->words.spec) ||
           (*caller->is_set_up && caller->after_start.done == caller->after_start.steps->count);
}

void raft_probe_describe_setup(const struct raft_probe_caller *caller, bool are_all_up, char *text,
                               size_t bytes)
{
    const struct raft_spec_node *first = caller->words.spec->nodes;
    const struct raft_probe_sequence *setup = &caller->setup;
    if (caller->words.node != first) {
        raft_text_format(text, bytes, "waiting for n%u to finish the recipe's setup", first->id);
    } else if (!are_all_up) {
        raft_text_format(text, bytes, "the recipe's setup is waiting until all nodes are up");
    } else {
        raft_text_format(text, bytes, "setup step %u is unfinished: %s", setup->done + 1,
                         setup->failure[0] != 0 ? setup->failure : "no response yet");
        if (setup->may_have_run) {
            raft_text_append(text, bytes, "; it may have run, so no other node is asked");
        }
    }
}
