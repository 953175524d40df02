/* SPDX-License-Identifier: MIT */
/* Decides which variables of the environment a server and its steps get. */
#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/text.h"
#include "spec/command.h"
#include "spec/confine.h"
#include "spec/recipe_placeholders.h"

static bool is_listed(const char *patterns, const char *variable)
{
    char name[RAFT_RECIPE_RULE_BYTES];
    raft_text_format(name, sizeof name, "%.*s", (int)strcspn(variable, "="), variable);

    for (const char *at = patterns; *at != 0; at += strspn(at, " \n")) {
        char pattern[RAFT_RECIPE_RULE_BYTES];
        size_t bytes = strcspn(at, " \n");
        raft_text_format(pattern, sizeof pattern, "%.*s", (int)bytes, at);
        if (fnmatch(pattern, name, 0) == 0) {
            return true;
        }
        at += bytes;
    }
    return false;
}

/* etcd takes each flag also from the environment, which may be that of the user's own etcd. These
 * settings lead out of the node's folder, or to another cluster. */
bool raft_recipe_is_of_other_etcd(const struct raft_recipe *recipe, const char *variable)
{
    static const char paths[] = "ETCD_DATA_DIR ETCD_WAL_DIR ETCD_CONFIG_FILE ETCD_LOG_OUTPUT*";
    static const char others[] =
        "ETCD_FORCE_NEW_CLUSTER ETCD_DISCOVERY* ETCD_LISTEN_CLIENT_HTTP_URLS";
    if (!recipe->is_etcd) {
        return false;
    }

    const char *equals = strchr(variable, '=');
    if (equals != nullptr && is_listed(paths, variable)) {
        return raft_confine_leaves_folder(equals + 1);
    }
    return is_listed(others, variable);
}

bool raft_recipe_drops_variable(const struct raft_recipe *recipe, const char *variable)
{
    for (const char *prefix = recipe->ignore_env; *prefix != 0; prefix += strspn(prefix, " ")) {
        size_t bytes = strcspn(prefix, " ");
        if (bytes > 0 && bytes <= strcspn(variable, "=") && strncmp(variable, prefix, bytes) == 0) {
            return true;
        }
        prefix += bytes;
    }

    return raft_recipe_is_of_other_etcd(recipe, variable);
}

/* A client and its forks read many variables that name another server, and each release may add
 * one. So `step_env` lists what passes, and not what is dropped. */
bool raft_recipe_passes_to_step(const struct raft_recipe *recipe, const char *variable)
{
    /* These find a program and its libraries, also behind a version manager, and name no server. */
    static const char basic[] = "PATH HOME USER LOGNAME LANG LC_* TZ TMPDIR LD_LIBRARY_PATH "
                                "CONDA_PREFIX ASDF_* MISE_* PYENV_*";
    if (raft_recipe_drops_variable(recipe, variable)) {
        return false;
    }

    return !recipe->has_step_env || is_listed(basic, variable) ||
           is_listed(recipe->step_env, variable);
}

static bool is_client_variable(const struct raft_recipe *recipe, const char *variable)
{
    for (uint32_t i = 0; i < recipe->client_env.count; i++) {
        const char *name = recipe->client_env.list[i].name;
        if (raft_text_starts_with(variable, name) && variable[strlen(name)] == '=') {
            return true;
        }
    }
    return false;
}

char **raft_recipe_add_client_env(const struct raft_recipe_words *words, char *const *variables)
{
    const struct raft_recipe_pairs *env = &words->recipe->client_env;
    size_t count = 0;
    while (variables[count] != nullptr) {
        count++;
    }

    char **copy = raft_calloc(count + env->count + 1, sizeof *copy);
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        if (!is_client_variable(words->recipe, variables[i])) {
            copy[kept++] = raft_strdup(variables[i]);
        }
    }

    for (uint32_t i = 0; i < env->count; i++) {
        char *value = raft_recipe_text(words, env->list[i].text);
        size_t bytes = strlen(env->list[i].name) + strlen(value) + sizeof "=";
        copy[kept] = raft_malloc(bytes);
        raft_text_format(copy[kept++], bytes, "%s=%s", env->list[i].name, value);
        free(value);
    }
    return copy;
}

void raft_recipe_free_variables(char **variables)
{
    for (size_t i = 0; variables != nullptr && variables[i] != nullptr; i++) {
        free(variables[i]);
    }
    free(variables);
}

static const char *find_refused_variable(const struct raft_recipe *recipe)
{
    for (char **variable = environ; *variable != nullptr; variable++) {
        const char *equals = strchr(*variable, '=');
        bool is_set = equals != nullptr && equals[1] != 0;
        if (is_set && is_listed(recipe->refused_names, *variable)) {
            return *variable;
        }
    }
    return nullptr;
}

enum raft_error raft_recipe_check_variables(const struct raft_spec *spec, char *message,
                                            size_t message_bytes)
{
    if (!raft_spec_has_servers(spec)) {
        return RAFT_OK;
    }

    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    enum raft_error error = raft_recipe_read(spec, "recipe", recipe, message, message_bytes);
    const char *variable = error == RAFT_OK ? find_refused_variable(recipe) : nullptr;
    if (variable != nullptr) {
        error = raft_text_fail(message, message_bytes, RAFT_INVALID,
                               "the recipe refuses the variable %.*s: %s",
                               (int)strcspn(variable, "="), variable, recipe->refusal);
    }

    free(recipe);
    return error;
}

/* Returns whether a command has a flag of Go's flag package, with one or two dashes. */
static bool has_flag(const char *command, const char *flag)
{
    size_t bytes = strlen(flag);
    for (const char *at = strstr(command, flag); at != nullptr; at = strstr(at + 1, flag)) {
        const char *first = at > command && at[-1] == '-' ? at - 1 : at;
        if (first > command && strchr(" '", first[-1]) != nullptr &&
            strchr(" ='", at[bytes]) != nullptr) {
            return true;
        }
    }
    return false;
}

/* etcd reads the flag --a-b also from ETCD_A_B, and refuses to start if it gets both. With a
 * configuration file it ignores both. */
static bool is_shadowed_in_etcd(const char *command, const char *name)
{
    if (!raft_text_starts_with(name, "ETCD_")) {
        return false;
    }

    char flag[RAFT_RECIPE_RULE_BYTES];
    raft_text_format(flag, sizeof flag, "%s", name + strlen("ETCD"));
    for (char *at = flag; *at != 0; at++) {
        *at = (char)(*at == '_' ? '-' : tolower((unsigned char)*at));
    }
    return has_flag(command, flag) || has_flag(command, "-config-file");
}

static bool is_overridden(const struct raft_recipe *recipe, const char *command, const char *name)
{
    bool is_inherited = getenv(name) != nullptr && !raft_recipe_drops_variable(recipe, name);
    return is_inherited || is_shadowed_in_etcd(command, name);
}

uint32_t raft_recipe_select_variables(const struct raft_recipe_words *words)
{
    const struct raft_recipe *recipe = words->recipe;
    const struct raft_command_line command = raft_command_of(words->spec, words->node);
    const struct raft_recipe_pairs *env = &recipe->env;
    uint32_t selected = 0;
    uint32_t heartbeats = 0;
    bool has_own_timeout = false;

    for (uint32_t i = 0; i < env->count; i++) {
        if (raft_recipe_placeholder_is_in(env->list[i].text, RAFT_WORD_HEARTBEAT)) {
            heartbeats |= 1U << i;
        }

        if (!is_overridden(recipe, command.line, env->list[i].name)) {
            selected |= 1U << i;
        } else if (raft_recipe_placeholder_is_in(env->list[i].text, RAFT_WORD_ELECTION_TIMEOUT)) {
            has_own_timeout = true;
        }
    }

    /* The cluster's heartbeat may be too long for the user's election timeout. */
    return has_own_timeout ? selected & ~heartbeats : selected;
}

void raft_recipe_set_variables(const struct raft_recipe_words *words)
{
    const struct raft_recipe_pairs *env = &words->recipe->env;
    uint32_t selected = raft_recipe_select_variables(words);
    for (uint32_t i = 0; i < env->count; i++) {
        if ((selected >> i & 1) != 0) {
            char *value = raft_recipe_text(words, env->list[i].text);
            (void)setenv(env->list[i].name, value, 0); /* The name is valid. */
            free(value);
        }
    }
}
