/* SPDX-License-Identifier: MIT */
/* The host of a recipe in real time: ask.c sends its requests, and kept values are files. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "probe/caller.h"

static const char *choose(const char *text, const char *otherwise)
{
    return text != nullptr && text[0] != 0 ? text : otherwise;
}

/* The caller frees the list, but not its texts. */
static char **select_variables(const struct raft_recipe *recipe)
{
    size_t count = 0;
    while (environ[count] != nullptr) {
        count++;
    }

    char **selected = raft_calloc(count + 1, sizeof *selected);
    for (size_t i = 0, kept = 0; i < count; i++) {
        if (raft_recipe_passes_to_step(recipe, environ[i])) {
            selected[kept++] = environ[i];
        }
    }
    return selected;
}

static char **make_environment(const struct raft_probe_caller *caller, raft_id node)
{
    struct raft_recipe_words words = caller->words;
    words.node = raft_spec_find(words.spec, node);

    char **selected = words.recipe->has_step_env ? select_variables(words.recipe) : nullptr;
    char **environment =
        raft_recipe_add_client_env(&words, selected != nullptr ? selected : environ);
    free(selected);
    return environment;
}

/* Returns the path of a file of `tls`, or nullptr. It may lie in `path`. */
static const char *find_tls_file(const struct raft_probe_caller *caller, const char *given,
                                 char path[PATH_MAX])
{
    if (!raft_text_starts_with(given, RAFT_RECIPE_IN_SHARED)) {
        return choose(given, nullptr);
    }

    raft_recipe_shared_path(caller->words.folder, given + strlen(RAFT_RECIPE_IN_SHARED), path);
    return path;
}

static const char *send_request(struct raft_probe_caller *caller,
                                struct raft_probe_request *request)
{
    const struct raft_recipe *recipe = caller->words.recipe;
    request->folder = choose(caller->words.spec->program_folder, caller->words.folder);

    char ca[PATH_MAX];
    char cert[PATH_MAX];
    char key[PATH_MAX];
    request->cert = find_tls_file(caller, recipe->tls_cert, cert);
    request->key = find_tls_file(caller, recipe->tls_key, key);

    /* The program curl reads these variables, but its library does not. */
    request->ca =
        choose(find_tls_file(caller, recipe->tls_ca, ca),
               choose(getenv("CURL_CA_BUNDLE"), choose(getenv("SSL_CERT_FILE"), nullptr)));

    char **environment =
        request->argv != nullptr ? make_environment(caller, request->node) : nullptr;
    request->environment = environment;

    caller->words.request_number++;
    raft_probe_ask(caller->context, request);
    raft_recipe_free_variables(environment);
    return nullptr;
}

static const char *keep(struct raft_probe_caller *caller, uint32_t index, const char *value)
{
    char path[PATH_MAX];
    raft_recipe_shared_path(caller->words.folder, caller->words.recipe->kept[index].name, path);

    const struct raft_span content = {value, strlen(value)};
    bool is_stored = raft_file_replace(path, content, RAFT_FILE_DURABLE | RAFT_FILE_SECRET);
    return is_stored ? nullptr : strerror(errno);
}

static bool has_kept(const struct raft_probe_caller *caller, uint32_t index)
{
    char path[PATH_MAX];
    raft_recipe_shared_path(caller->words.folder, caller->words.recipe->kept[index].name, path);
    return access(path, F_OK) == 0;
}

const struct raft_probe_host raft_probe_real_time = {
    .send = send_request, .keep = keep, .has_kept = has_kept};
