/* SPDX-License-Identifier: MIT */
/* The host of a recipe in real time: ask.c sends its requests, and kept values are files. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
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

static const char *send_request(struct raft_probe_caller *caller,
                                struct raft_probe_request *request)
{
    const struct raft_recipe *recipe = caller->words.recipe;
    request->folder = choose(caller->words.spec->program_folder, caller->words.folder);

    /* The program curl reads these variables, but its library does not. */
    request->ca = choose(
        recipe->tls_ca, choose(getenv("CURL_CA_BUNDLE"), choose(getenv("SSL_CERT_FILE"), nullptr)));
    request->cert = choose(recipe->tls_cert, nullptr);
    request->key = choose(recipe->tls_key, nullptr);

    bool is_limited = request->argv != nullptr && recipe->has_step_env;
    char **environment = is_limited ? select_variables(recipe) : nullptr;
    request->environment = environment;

    caller->words.request_number++;
    raft_probe_ask(caller->context, request);
    free(environment);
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
