/* SPDX-License-Identifier: MIT */
/* Decides which variables of the environment a server gets. */
#include <stdlib.h>
#include <string.h>

#include "spec/recipe.h"

/* etcd takes each flag also from the environment, which may be that of the user's own etcd. These
 * settings lead out of the node's folder, or to another cluster. */
bool raft_recipe_is_of_other_etcd(const struct raft_recipe *recipe, const char *variable)
{
    static const struct {
        const char *start;
        bool is_path;
    } settings[] = {{"ETCD_DATA_DIR=", true},
                    {"ETCD_WAL_DIR=", true},
                    {"ETCD_CONFIG_FILE=", true},
                    {"ETCD_LOG_OUTPUTS=", true},
                    {"ETCD_DISCOVERY=", false},
                    {"ETCD_DISCOVERY_SRV=", false},
                    {"ETCD_DISCOVERY_ENDPOINTS=", false},
                    {"ETCD_DISCOVERY_TOKEN=", false}};

    for (size_t i = 0; recipe->is_etcd && i < sizeof settings / sizeof settings[0]; i++) {
        size_t bytes = strlen(settings[i].start);
        if (strncmp(variable, settings[i].start, bytes) != 0) {
            continue;
        }

        /* A relative path without ".." stays in the working directory. The value may be a list,
         * such as "stderr,/var/log/etcd.log". */
        const char *value = variable + bytes;
        return !settings[i].is_path || value[0] == '/' || strstr(value, ",/") != NULL ||
               strstr(value, "..") != NULL;
    }
    return false;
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

void raft_recipe_set_variables(const struct raft_recipe_words *words)
{
    const struct raft_recipe_pairs *env = &words->recipe->env;
    for (uint32_t i = 0; i < env->count; i++) {
        char *value = raft_recipe_text(words, env->list[i].text);
        (void)setenv(env->list[i].name, value, 0); /* The name is valid. */
        free(value);
    }
}
