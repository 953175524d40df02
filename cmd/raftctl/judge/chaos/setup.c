/* SPDX-License-Identifier: MIT
 *
 * Leaves out the faults of `chaos` that cannot be made, or that correct nodes need not survive.
 *
 * A "recipe" says how to run and ask a server such as etcd (spec/recipe.h). An embedding program
 * has one if it describes its port. Other nodes have none.
 */
#include "chaos/setup.h"

#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "base/quote.h"
#include "command/test_warnings.h"
#include "data/ask.h"
#include "guest/server/server.h"
#include "inject/fault_make.h"

static struct raft_spec spec; /* of the cluster, if chaos->recipe is set */

void chaos_suggest_sim(const struct chaos *chaos)
{
    int code = chaos->verdict.code;
    bool is_accused = code == EXIT_VIOLATED || code == EXIT_NOT_LIVE || code == EXIT_NODE_DIED;

    /* The simulator would not repeat an edit, which may be the cause. */
    if (chaos->recipe == nullptr || !is_accused || !chaos_has_votes(chaos) ||
        chaos->call->view->edited || !raft_guest_suits_recipe(&spec, chaos->recipe)) {
        return;
    }

    /* The end of a test deletes the cluster's file. */
    if (test_is_running()) {
        return;
    }

    char path[PATH_MAX];
    raft_paths_spec(&chaos->call->paths, path, sizeof path);
    printf("to find a failure that replays exactly: raftctl sim -f %s\n",
           raft_quote_word(path).text);
}

void chaos_choose(struct chaos *chaos)
{
    const struct call *call = chaos->call;
    const char *given = options_text(&call->options, "faults", nullptr);
    char message[512];
    if (!raft_view_has_servers(call->view) && !ask_has_service(call->view)) {
        return;
    }

    must(call_spec(call, &spec));
    chaos->recipe = raft_malloc(sizeof *chaos->recipe);
    if (raft_recipe_read(&spec, "the recipe", chaos->recipe, message, sizeof message) != RAFT_OK) {
        fatal(call, EXIT_FALSE, "%s", message);
    }

    /* All faults apply to our Raft. */
    if (chaos_is_native(chaos)) {
        return;
    }

    /* These two are off by default. TCP prevents them, so a correct server need not survive them:
     * etcd runs a duplicated put twice. */
    uint64_t excluded = given == nullptr ? RAFT_FAULT_BIT(DUPLICATE) | RAFT_FAULT_BIT(CORRUPT) : 0;

    /* On plain TCP streams the only fault of a link is a delay, which counts as REORDER. */
    chaos->plan.is_stream = !raft_view_can(call->view, RAFT_CAN_LOSE);
    if (chaos->plan.is_stream) {
        excluded |= CHAOS_LINKS & ~RAFT_FAULT_BIT(REORDER);
    }

    /* "all" means all that apply. Only a fault that is named is an error. */
    if (given != nullptr && strstr(given, "all") == nullptr && (chaos->faults & excluded) != 0) {
        fatal(call, EXIT_USAGE,
              "--faults: loss, duplicate and corrupt do not apply to TCP (if the server uses UDP, "
              "set udp: true in its recipe)");
    }
    chaos->faults &= ~excluded;

    const uint64_t network_faults = RAFT_FAULT_BIT(PARTITION) | CHAOS_LINKS;

    /* If links cannot be cut, that is an error with --faults. The default goes on without them. */
    if ((chaos->faults & network_faults) != 0 && !fault_test_links(call, message, sizeof message)) {
        if (given != nullptr) {
            fatal(call, EXIT_REFUSED, "%s (use --faults crash,pause to run without network faults)",
                  message);
        }
        say(call, "injecting only crash and pause faults: %s", message);
        chaos->faults &= ~network_faults;
        chaos->lacks_links = true;
    }
}

/* Does this text of a recipe, such as ./n{id}.conf, name the file with this whole path? */
static bool names_file(const struct raft_recipe_words *words, const char *text, const char *path)
{
    char *name = raft_recipe_text(words, text + (strncmp(text, "./", 2) == 0 ? 2 : 0));
    const char *path_in_folder = path + strlen(words->folder) + 1;
    bool is_same = strcmp(name, name[0] == '/' ? path : path_in_folder) == 0;
    free(name);
    return is_same;
}

/* Is it a file that the recipe has made, or one that a probe reads? */
static bool is_recipe_file(const struct raft_recipe_words *words, const char *path)
{
    const struct raft_recipe *recipe = words->node != nullptr ? words->recipe : nullptr;
    bool is_found = false;
    for (uint32_t i = 0; recipe != nullptr && i < recipe->files.count; i++) {
        is_found |= names_file(words, recipe->files.list[i].name, path);
    }
    for (uint32_t i = 0; recipe != nullptr && i < recipe->probes_count; i++) {
        is_found |= names_file(words, recipe->probes[i].target, path);
    }
    return is_found;
}

/* Has a node written a file into its folder? The files of raftctl begin with .raftctl. */
static bool has_written_file(const struct call *call, const struct raft_recipe *recipe, raft_id id)
{
    char folder[PATH_MAX];
    char *roots[] = {folder, nullptr};
    bool is_found = false;
    raft_paths_node_data(&call->paths, id, folder, sizeof folder);
    const struct raft_recipe_words words = {recipe, &spec, raft_spec_find(&spec, id),
                                            .folder = folder};

    /* Empty files, and those of raftctl or of the recipe, do not show that the node stores data. */
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, nullptr);
    for (FTSENT *entry = nullptr;
         walk != nullptr && !is_found && (entry = fts_read(walk)) != nullptr;) {
        is_found = entry->fts_info == FTS_F && entry->fts_statp->st_size > 0 &&
                   strncmp(entry->fts_name, ".raftctl", strlen(".raftctl")) != 0 &&
                   !is_recipe_file(&words, entry->fts_path);
    }
    if (walk != nullptr) {
        fts_close(walk);
    }
    return is_found;
}

bool chaos_has_files(const struct call *call, const struct raft_target *nodes)
{
    static struct raft_recipe recipe;
    char message[512];
    bool is_found = false;
    must(call_spec(call, &spec));
    bool has_recipe =
        raft_spec_has_servers(&spec) &&
        raft_recipe_read(&spec, "the recipe", &recipe, message, sizeof message) == RAFT_OK;

    for (uint32_t i = 0; i < nodes->count && !is_found; i++) {
        is_found = has_written_file(call, has_recipe ? &recipe : nullptr, nodes->ids[i]);
    }
    return is_found;
}

/* Raft does not survive a crash without a disk. So crashes are left out until a node has written a
 * file. With --faults, lacks_files is false from the start. */
uint64_t chaos_choose_faults(struct chaos *chaos)
{
    for (uint32_t i = 0; i < chaos->before.nodes.count && chaos->lacks_files; i++) {
        chaos->lacks_files =
            !has_written_file(chaos->call, chaos->recipe, chaos->before.nodes.ids[i]);
    }
    return chaos->faults & ~(chaos->lacks_files ? RAFT_FAULT_BIT(CRASH) : 0);
}

bool chaos_has_data(const struct raft_recipe *recipe)
{
    return recipe->put.source != RAFT_RECIPE_NONE && recipe->get.source != RAFT_RECIPE_NONE;
}

bool chaos_has_roles_from_log(const struct raft_recipe *recipe)
{
    const struct raft_recipe_step *probe = raft_recipe_find_probe(recipe, RAFT_RECIPE_ROLE);
    return probe != nullptr && probe->source == RAFT_RECIPE_FILE;
}

bool chaos_can_put(const struct chaos *chaos)
{
    if (chaos->recipe != nullptr) {
        return chaos->recipe->put.source != RAFT_RECIPE_NONE;
    }
    return !chaos_is_native(chaos) || strcmp(chaos->call->view->cluster.app, "kv") == 0;
}

bool chaos_can_get(const struct chaos *chaos)
{
    return chaos->recipe != nullptr ? chaos_has_data(chaos->recipe) : chaos_can_put(chaos);
}
