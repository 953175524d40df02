/* SPDX-License-Identifier: MIT
 *
 * Runs the two sequences of a recipe: `setup` once for the cluster, and `after_start` in each
 * process. They run side by side, because one may need the other: a Vault is unsealed with a key
 * from the first step of `setup`, and the next step needs it unsealed.
 *
 * After a restart an unfinished `setup` begins again, without the steps whose values are kept.
 * Another node may lead by then, so a step that the first node redirects is tried at each in turn.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "probes.h"

enum { PATIENCE_MS = 10000 }; /* then an event says why a step has not succeeded */
enum { TEXT_BYTES = 256 };

struct sequence_run {
    const char *name;
    const struct raft_recipe_sequence *sequence;
    struct raft_probe_rules rules[RAFT_RECIPE_STEPS_MAX];
    uint32_t done; /* steps */
    bool is_asking;
    bool has_complained;      /* of the present step */
    uint64_t begun_ms;        /* its first try; 0 = there was none */
    uint32_t turn;            /* for `setup`: the index of the node to ask */
    char failure[TEXT_BYTES]; /* of the present step; "" = none */
};

static struct sequence_run setup = {.name = "setup", .sequence = &probes.recipe.setup};
static struct sequence_run after_start = {.name = "after_start",
                                          .sequence = &probes.recipe.after_start};
static struct raft_probe_field *kept_rules[RAFT_RECIPE_KEPT_MAX];

static bool read_rules(struct sequence_run *run, struct parts *parts)
{
    const struct raft_recipe_words words = {&probes.recipe, &parts->spec, parts->self,
                                            .folder = adapter.common.folder};
    for (uint32_t i = 0; i < run->sequence->count; i++) {
        if (!raft_probe_rules_init_setup(&run->rules[i], &words, &run->sequence->steps[i],
                                         parts->message, sizeof parts->message)) {
            return false;
        }
    }

    return true;
}

enum raft_error setup_open(struct parts *parts)
{
    char why[400];
    for (uint32_t i = 0; i < probes.recipe.kept_count; i++) {
        const struct raft_recipe_kept *kept = &probes.recipe.kept[i];
        kept_rules[i] = raft_probe_field_make(kept->rule, why, sizeof why);
        if (kept_rules[i] == NULL) {
            return raft_text_fail(parts->message, sizeof parts->message, RAFT_INVALID,
                                  "line %u of the recipe: %s",
                                  probes.recipe.setup.steps[kept->step].line, why);
        }
    }

    if (!raft_spec_runs_program(&parts->spec)) { /* The server runs elsewhere. */
        after_start.done = after_start.sequence->count;
    }

    return read_rules(&setup, parts) && read_rules(&after_start, parts) ? RAFT_OK : RAFT_INVALID;
}

void setup_close(void)
{
    for (uint32_t i = 0; i < RAFT_RECIPE_STEPS_MAX; i++) {
        raft_probe_rules_finish(&setup.rules[i]);
        raft_probe_rules_finish(&after_start.rules[i]);
    }

    for (uint32_t i = 0; i < RAFT_RECIPE_KEPT_MAX; i++) {
        raft_probe_field_free(&kept_rules[i]);
    }
}

static bool is_kept_by_step(const struct sequence_run *run, const struct raft_recipe_kept *kept)
{
    return run == &setup && kept->step == run->done;
}

/* Whether the present step keeps values, and an earlier process has stored them all. */
static bool has_kept_all(const struct sequence_run *run)
{
    bool keeps = false;
    for (uint32_t i = 0; i < probes.recipe.kept_count; i++) {
        char path[PATH_MAX];
        if (!is_kept_by_step(run, &probes.recipe.kept[i])) {
            continue;
        }

        raft_recipe_shared_path(adapter.common.folder, probes.recipe.kept[i].name, path);
        if (access(path, F_OK) != 0) {
            return false;
        }

        keeps = true;
    }

    return keeps;
}

/* The answer has secrets, so `why` does not quote it. */
static bool keep_values(const struct sequence_run *run, struct raft_probe_text *text,
                        char why[TEXT_BYTES])
{
    bool is_fine = true;
    for (uint32_t i = 0; is_fine && i < probes.recipe.kept_count; i++) {
        const struct raft_recipe_kept *kept = &probes.recipe.kept[i];
        char path[PATH_MAX];
        if (!is_kept_by_step(run, kept)) {
            continue;
        }

        char *value = raft_probe_field_read(kept_rules[i], text);
        struct raft_span content = {value, value != NULL ? strlen(value) : 0};
        raft_recipe_shared_path(adapter.common.folder, kept->name, path);
        if (content.bytes == 0 || content.bytes >= RAFT_RECIPE_VALUE_BYTES) {
            raft_text_format(why, TEXT_BYTES, "setup: keep finds no %s of 1 to %d bytes",
                             kept->name, RAFT_RECIPE_VALUE_BYTES - 1);
            is_fine = false;
        } else if (!raft_file_replace(path, content, RAFT_FILE_DURABLE | RAFT_FILE_SECRET)) {
            raft_text_format(why, TEXT_BYTES, "setup: cannot keep %s: %s", kept->name,
                             strerror(errno));
            is_fine = false;
        }

        free(value);
    }

    return is_fine;
}

static void complain_once(struct sequence_run *run, const char *why)
{
    if (!run->has_complained) {
        run->has_complained = true;
        adapter_tell(&adapter.common, 0, why);
    }
}

static void note_failure(struct sequence_run *run, const char *why)
{
    raft_text_format(run->failure, sizeof run->failure, "%s", why);
    if (raft_clock_ms() >= run->begun_ms + PATIENCE_MS) {
        complain_once(run, why);
    }
}

static void finish_step(struct sequence_run *run)
{
    run->done++;
    run->has_complained = false;
    run->begun_ms = 0;
    run->turn = 0;
    run->failure[0] = 0;
    probes.is_set_up |= setup.done == setup.sequence->count;
}

static const struct raft_spec_node *find_asked_node(const struct sequence_run *run)
{
    return run == &setup ? &server.parts->spec.nodes[run->turn] : server.parts->self;
}

static void on_answer(void *context, struct raft_probe_answer *answer)
{
    struct sequence_run *run = context;
    char why[TEXT_BYTES];
    char text[2 * TEXT_BYTES];

    bool was_redirected =
        run == &setup &&
        raft_probe_is_redirected(&run->sequence->steps[run->done], answer->text.status);
    bool is_ok =
        answer->failure == NULL && !was_redirected &&
        raft_probe_field_holds(run->rules[run->done].fields[RAFT_RECIPE_OK], &answer->text);

    run->is_asking = false;
    clients_describe(find_asked_node(run)->id, run->name, answer, false, why);
    if (was_redirected || run->turn != 0) {
        run->turn = (run->turn + 1) % server.parts->spec.nodes_count;
    }

    if (!is_ok) {
        note_failure(run, why);
    } else if (!keep_values(run, &answer->text, why)) {
        note_failure(run, why);
        complain_once(run, why); /* The server may not give the value again. */
    } else {
        if (!answer->is_success) { /* An error may say "already exists". */
            raft_text_format(text, sizeof text,
                             "%s has failed, but counts as done because ok matches: %s", run->name,
                             why);
            adapter_tell(&adapter.common, 0, text);
        }

        finish_step(run);
    }
}

static void send_step(struct sequence_run *run)
{
    char why[TEXT_BYTES];
    while (!run->is_asking && run->done < run->sequence->count && has_kept_all(run)) {
        finish_step(run);
    }

    if (run->is_asking || run->done == run->sequence->count) {
        return;
    }

    const struct raft_probe_request request = {
        .is_write = true, .until = run->rules[run->done].until, .done = on_answer, .context = run};
    if (run->begun_ms == 0) {
        run->begun_ms = raft_clock_ms();
    }

    const struct raft_recipe_words words = {.node = find_asked_node(run)};
    run->is_asking = clients_ask(&run->sequence->steps[run->done], words, request, why);
    if (!run->is_asking) {
        note_failure(run, why);
    }
}

static bool are_all_up(const struct raft_spec *spec)
{
    struct raft_shm_service service;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (!raft_shm_service_read(adapter.shm, spec->nodes[i].slot, &service) ||
            service.process != RAFT_SHM_PROCESS_UP) {
            return false;
        }
    }

    return true;
}

void setup_poll(void)
{
    const struct raft_spec *spec = &server.parts->spec;

    /* `setup` runs once for the whole cluster, so only the process of the first node sends it. */
    if (!probes.is_set_up && server.parts->self == spec->nodes && are_all_up(spec)) {
        send_step(&setup);
    }

    send_step(&after_start);
}

void setup_describe(char *text, size_t bytes)
{
    const struct raft_spec *spec = &server.parts->spec;
    if (server.parts->self != spec->nodes) {
        raft_text_format(text, bytes, "waiting for n%u to finish the recipe's setup",
                         spec->nodes[0].id);
    } else if (!are_all_up(spec)) {
        raft_text_format(text, bytes, "the recipe's setup is waiting until all nodes are up");
    } else {
        raft_text_format(text, bytes, "setup step %u is unfinished: %s", setup.done + 1,
                         setup.failure[0] != 0 ? setup.failure : "no response yet");
    }
}

bool setup_is_done(void)
{
    return probes.is_set_up && after_start.done == after_start.sequence->count;
}
