/* SPDX-License-Identifier: MIT
 *
 * Finds a command by its name, and suggests one for an unknown word.
 */
#include <string.h>

#include "advice/phrases.h"
#include "base/text.h"
#include "command/command.h"

const struct command *command_find(const char *name)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        const struct command *command = commands[i];
        if (strcmp(command->name, name) == 0 ||
            (command->alias != nullptr && strcmp(command->alias, name) == 0)) {
            return command;
        }
    }
    return nullptr;
}

int command_find_word(int argc, char *const *argv)
{
    char message[8];
    struct options options = {0};
    options_add(&options, global_options);
    bool is_valid = options_parse(&options, argc, argv, true, message, sizeof message);
    int at = is_valid ? argc - options.argc : 0;

    options_free(&options);
    return at;
}

const struct command *command_find_verb(const struct command *command, const char *verb)
{
    char name[64];
    snprintf(name, sizeof name, "%s %s", command->name, verb);
    return command_find(name);
}

static const char *find_by_prefix(const char *name);
static const char *find_nearest(const char *name);

const char *command_nearest(const char *word)
{
    const char *synonym = phrases_synonym(word);
    if (synonym != nullptr) {
        return synonym;
    }

    const char *command = find_by_prefix(word);
    return command != nullptr ? command : find_nearest(word);
}

void command_describe_unknown(const char *word, char *text, size_t bytes)
{
    const char *nearest = command_nearest(word);
    snprintf(text, bytes, nearest != nullptr ? "; did you mean %s?" : " (see raftctl help)",
             nearest);
}

/* Returns the only command that begins with name, or nullptr. name needs three characters or more.
 */
static const char *find_by_prefix(const char *name)
{
    const char *found = nullptr;
    uint32_t count = 0;
    for (uint32_t i = 0; i < commands_count; i++) {
        bool is_shown = !command_has(commands[i], COMMAND_HIDDEN);
        if (is_shown && strncmp(commands[i]->name, name, strlen(name)) == 0) {
            found = commands[i]->name;
            count++;
        }
    }
    return count == 1 && strlen(name) > 2 ? found : nullptr;
}

/* Returns the command or alias with the smallest edit distance, or nullptr if none is close. */
static const char *find_nearest(const char *name)
{
    const char *nearest = nullptr;
    size_t limit = strlen(name) > 3 ? 3 : 2; /* A match must have fewer mistakes. */
    for (uint32_t i = 0; i < commands_count; i++) {
        const struct command *command = commands[i];
        if (command_has(command, COMMAND_HIDDEN)) {
            continue;
        }

        size_t mistakes = raft_text_mistakes(name, command->name);
        if (mistakes < limit) {
            limit = mistakes;
            nearest = command->name;
        }

        if (command->alias != nullptr && raft_text_mistakes(name, command->alias) < limit) {
            limit = raft_text_mistakes(name, command->alias);
            nearest = command->alias;
        }
    }
    return nearest;
}
