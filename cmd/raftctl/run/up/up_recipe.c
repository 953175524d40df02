/* SPDX-License-Identifier: MIT */
/* The recipe of `up`: makes it of options, and compares it with that of a stored cluster. */
#include "up/up.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/quote.h"
#include "inject/disk_faults.h"
#include "project/recipes.h"
#include "spec/recipe.h"

enum { SYNC_MS = 30000 };

/* Copies an option into the field of the same name, which has `bytes` with its NUL. */
static void add_option(const struct up *up, struct raft_json *recipe, const char *name,
                       size_t bytes)
{
    const char *text = options_text(&up->call->options, name, nullptr);
    if (text == nullptr) {
        return;
    }

    if (up->file != nullptr && raft_spec_has_recipe(&up->file->spec)) {
        fatal(up->call, EXIT_USAGE,
              "%s contains a recipe; omit --%s, and set the field %s in the file instead", up->path,
              name, name);
    }

    if (up->program[0] == 0) {
        fatal(up->call, EXIT_USAGE,
              "--%s requires a server command, as in: raftctl up 3 --%s %s -- PROGRAM {peers}",
              name, name, raft_quote_word(text).text);
    }

    if (strlen(text) >= bytes) {
        fatal(up->call, EXIT_USAGE, "--%s requires a value of at most %zu bytes", name, bytes - 1);
    }

    raft_json_add_string(recipe, name, text);
}

void up_read_recipe(struct up *up)
{
    const struct options *options = &up->call->options;
    char why[256];
    if (!options_given(options, "each") && !options_given(options, "join")) {
        return;
    }

    if (options_text(options, "each", "{port}")[0] == 0) {
        fatal(up->call, EXIT_USAGE, "--each requires a value, such as '{host}:{port}'");
    }
    if (!raft_recipe_check_words(options_text(options, "each", ""), 0, why, sizeof why)) {
        fatal(up->call, EXIT_USAGE, "--each: %s", why);
    }
    if (!raft_recipe_check_words(up->program, RAFT_RECIPE_IN_NODE, why, sizeof why)) {
        fatal(up->call, EXIT_USAGE, "%s", why);
    }

    struct raft_json *recipe = raft_json_object();
    add_option(up, recipe, "each", RAFT_RECIPE_TEXT_BYTES);
    add_option(up, recipe, "join", RAFT_RECIPE_RULE_BYTES);

    char *text = raft_json_text(recipe);
    (void)snprintf(up->recipe, sizeof up->recipe, "%s", text);
    free(text);
    raft_json_free(&recipe);
}

static bool option_differs(const struct up *up, const char *name, const char *stored, char *text,
                           size_t bytes)
{
    const char *wanted = options_text(&up->call->options, name, stored);
    if (strcmp(wanted, stored) == 0) {
        return false;
    }
    (void)snprintf(text, bytes, "--%s %.90s, not %.90s", name, raft_quote_word(stored).text,
                   raft_quote_word(wanted).text);
    return true;
}

bool up_recipe_differs(const struct up *up, const struct raft_spec *stored, char *text,
                       size_t bytes)
{
    if (up->recipe[0] == 0) {
        return false;
    }

    if (!raft_spec_has_recipe(stored)) {
        (void)snprintf(text, bytes, "stdio nodes, not socket servers");
        return true;
    }

    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    bool differs = raft_recipe_read(stored, "recipe", recipe, text, bytes) != RAFT_OK ||
                   option_differs(up, "each", recipe->each, text, bytes) ||
                   option_differs(up, "join", recipe->join, text, bytes);
    free(recipe);
    return differs;
}

static bool has_same_setup(const struct raft_recipe *a, const struct raft_recipe *b)
{
    bool is_same =
        a->setup.count == b->setup.count && memcmp(a->kept, b->kept, sizeof a->kept) == 0;
    for (uint32_t i = 0; i < a->setup.count; i++) {
        const struct raft_recipe_step *one = &a->setup.steps[i];
        const struct raft_recipe_step *other = &b->setup.steps[i];
        is_same &= strcmp(one->target, other->target) == 0 && strcmp(one->body, other->body) == 0 &&
                   strcmp(one->send, other->send) == 0;
    }
    return is_same;
}

/* Like an argument, a file may be added. The data may depend on the existing ones. */
static bool keeps_files(const struct raft_recipe_pairs *wanted,
                        const struct raft_recipe_pairs *stored)
{
    return wanted->count >= stored->count &&
           memcmp(wanted->list, stored->list, stored->count * sizeof stored->list[0]) == 0;
}

static bool has_same_needs(const struct raft_recipe *a, const struct raft_recipe *b)
{
    bool is_same = a->needs_count == b->needs_count;
    for (uint32_t i = 0; i < a->needs_count && is_same; i++) {
        const struct raft_recipe_need *x = &a->needs[i];
        const struct raft_recipe_need *y = &b->needs[i];
        is_same = strcmp(x->name, y->name) == 0 && strcmp(x->like, y->like) == 0 &&
                  strcmp(x->file, y->file) == 0 && x->nodes == y->nodes;
    }

    return is_same;
}

/* `a` is the new recipe, and `b` the stored one. */
static bool starts_same_servers(const struct raft_recipe *a, const struct raft_recipe *b)
{
    return strcmp(a->each, b->each) == 0 && strcmp(a->join, b->join) == 0 &&
           strcmp(a->helper, b->helper) == 0 && keeps_files(&a->files, &b->files) &&
           memcmp(a->base_ports, b->base_ports, sizeof a->base_ports) == 0 &&
           a->is_etcd == b->is_etcd && a->has_udp == b->has_udp && has_same_needs(a, b) &&
           has_same_setup(a, b);
}

void up_say_notices(const struct call *call)
{
    const struct raft_recipe *recipe = recipes_read_stored(call);

    if (recipe->tuning[0] != 0) {
        say(call, "%s", recipe->tuning);
    }
    if (recipe->notice[0] != 0) {
        say(call, "%s", recipe->notice);
    }
}

void up_sync_disks(struct call *call)
{
    struct raft_target nodes;
    if (recipes_read_stored(call)->sync_at_up && disk_faults_are_on(call)) {
        struct raft_json *request = request_new(call, "sync");
        must(call_target(call, "all", &nodes));
        request_add_nodes(request, &nodes);
        (void)must_send_to_supervisor(call, request,
                                      SYNC_MS); /* It ends the program on an error. */
    }
}

bool up_recipe_fits(const struct raft_spec *wanted, const struct raft_spec *stored)
{
    char why[256];
    uint32_t ports = raft_recipe_count_ports(wanted->recipe);

    /* The servers keep their ports, so the new recipe cannot use more ports than they have. */
    if (!raft_spec_has_recipe(wanted) || !raft_spec_has_recipe(stored) ||
        (ports > 0 && stored->nodes[0].server.ports[ports - 1] == 0)) {
        return false;
    }

    struct raft_recipe *both = raft_calloc(2, sizeof *both);
    bool fits = raft_recipe_read(wanted, "recipe", &both[0], why, sizeof why) == RAFT_OK &&
                raft_recipe_read(stored, "recipe", &both[1], why, sizeof why) == RAFT_OK &&
                starts_same_servers(&both[0], &both[1]);

    free(both);
    return fits;
}
