/* SPDX-License-Identifier: MIT */
/* Stores the variables of a script and splits its lines into words. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "scripts/script.h"

static const char *find_value(const void *context, const char *name)
{
    const struct script_variables *variables = context;
    for (size_t i = 0; i < variables->count; i++) {
        if (strcmp(variables->list[i].name, name) == 0) {
            return variables->list[i].value;
        }
    }
    return nullptr;
}

bool script_split(const char *line, const struct script_variables *variables,
                  struct raft_words *words, char *message, size_t message_bytes)
{
    struct raft_words_rules rules = {
        .value = find_value, .context = variables, .has_comments = true};
    return raft_words_split(line, &rules, words, message, message_bytes);
}

void script_set(struct script_variables *variables, const char *name, const char *value)
{
    for (size_t i = 0; i < variables->count; i++) {
        if (strcmp(variables->list[i].name, name) == 0) {
            free(variables->list[i].value);
            variables->list[i].value = raft_strdup(value);
            return;
        }
    }
    variables->list = raft_array_reserve(variables->list, &variables->room, variables->count + 1,
                                         sizeof *variables->list);
    variables->list[variables->count++] =
        (struct script_variable){.name = raft_strdup(name), .value = raft_strdup(value)};
}

void script_set_number(struct script_variables *variables, const char *name, uint64_t value)
{
    char text[24];
    snprintf(text, sizeof text, "%" PRIu64, value);
    script_set(variables, name, text);
}

void script_variables_finish(struct script_variables *variables)
{
    for (size_t i = 0; i < variables->count; i++) {
        free(variables->list[i].name);
        free(variables->list[i].value);
    }
    free(variables->list);
    *variables = (struct script_variables){0};
}
