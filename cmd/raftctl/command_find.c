/* SPDX-License-Identifier: MIT
 *
 * Finds a command by its name, and suggests one for an unknown word.
 */
#include "command_find.h"

#include <string.h>

#include "base/text.h"
#include "common/command.h"

const struct command *command_find(const char *name)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        const struct command *command = commands[i];
        if (strcmp(command->name, name) == 0 ||
            (command->alias != NULL && strcmp(command->alias, name) == 0)) {
            return command;
        }
    }
    return NULL;
}

const struct command *command_find_verb(const struct command *command, const char *verb)
{
    char name[64];
    snprintf(name, sizeof name, "%s %s", command->name, verb);
    return command_find(name);
}

/* Synonyms, also from docker, docker compose, kubectl, systemctl, redis-cli and etcdctl. */
static const struct {
    const char *word;
    const char *command;
} synonyms[] = {
    {"add", "member add"},
    {"apply", "up -f FILE"},
    {"bats", "help bats"},
    {"boot", "start"},
    {"breakpoint", "break add"},
    {"breakpoints", "break ls"},
    {"cat", "get"},
    {"clean", "down --wipe"},
    {"clusters", "ls"},
    {"compact", "snapshot"},
    {"cont", "continue"},
    {"crash", "kill"},
    {"create", "up"},
    {"credit", "bank credit"},
    {"cut", "partition cut"},
    {"dashboard", "top"},
    {"debit", "bank debit"},
    {"delay", "link all delay=80ms"},
    {"delete", "del"},
    {"demote", "member demote"},
    {"describe", "inspect"},
    {"destroy", "down --wipe"},
    {"disconnect", "partition isolate"},
    {"drain", "transfer"},
    {"edit", "poke"},
    {"elect", "campaign"},
    {"election", "campaign"},
    {"endpoint", "port"},
    {"exit", "down"},
    {"expect", "assert"},
    {"failover", "bench failover"},
    {"fetch", "get"},
    {"halt", "down"},
    {"health", "status"},
    {"history", "events"},
    {"info", "status"},
    {"init", "up"},
    {"is-active", "assert up"},
    {"isolate", "partition isolate"},
    {"journal", "logs"},
    {"journalctl", "logs"},
    {"keys", "get --prefix '' --keys-only"},
    {"latency", "link all delay=80ms"},
    {"launch", "up"},
    {"leader", "status leader"},
    {"list", "ls"},
    {"loss", "link all loss=20%"},
    {"members", "member ls"},
    {"monitor", "top"},
    {"move-leader", "transfer"},
    {"network", "link"},
    {"next", "step"},
    {"nodes", "status"},
    {"partitions", "faults"},
    {"play", "run"},
    {"poweroff", "down"},
    {"promote", "member promote"},
    {"prune", "down --wipe"},
    {"purge", "down --wipe"},
    {"quit", "down"},
    {"read", "get"},
    {"reboot", "restart"},
    {"recover", "heal"},
    {"remove", "member remove"},
    {"repair", "heal"},
    {"replace", "member replace"},
    {"rest", "restart"},
    {"rm", "down --wipe, member remove or del"},
    {"save", "snapshot"},
    {"scale", "member add"},
    {"script", "run"},
    {"select", "use"},
    {"set", "put"},
    {"show", "status"},
    {"shutdown", "down"},
    {"signal", "kill -s"},
    {"simulate", "sim"},
    {"speed", "rate"},
    {"start-all", "start all"},
    {"step-down", "transfer"},
    {"stepdown", "transfer"},
    {"stop-all", "stop all"},
    {"store", "put"},
    {"suspend", "pause"},
    {"switch", "use"},
    {"tail", "logs -f"},
    {"terminate", "stop"},
    {"ui", "top"},
    {"unfreeze", "thaw"},
    {"unpause", "resume"},
    {"unset", "del"},
    {"watch", "status -w"},
    {"write", "put"},
};

static const char *find_by_prefix(const char *name);
static const char *find_nearest(const char *name);

const char *command_synonym(const char *word)
{
    for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
        if (strcmp(synonyms[i].word, word) == 0) {
            return synonyms[i].command;
        }
    }
    return NULL;
}

const char *command_nearest(const char *word)
{
    if (command_synonym(word) != NULL) {
        return command_synonym(word);
    }

    const char *command = find_by_prefix(word);
    return command != NULL ? command : find_nearest(word);
}

void command_describe_unknown(const char *word, char *text, size_t bytes)
{
    const char *nearest = command_nearest(word);
    snprintf(text, bytes, nearest != NULL ? "; did you mean %s?" : " (see raftctl help)", nearest);
}

/* Returns the only command that begins with name, or NULL. name needs three characters or more. */
static const char *find_by_prefix(const char *name)
{
    const char *found = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < commands_count; i++) {
        bool is_shown = (commands[i]->flags & COMMAND_HIDDEN) == 0;
        if (is_shown && strncmp(commands[i]->name, name, strlen(name)) == 0) {
            found = commands[i]->name;
            count++;
        }
    }
    return count == 1 && strlen(name) > 2 ? found : NULL;
}

/* Returns the command or alias with the smallest edit distance, or NULL if none is close. */
static const char *find_nearest(const char *name)
{
    const char *nearest = NULL;
    size_t limit = strlen(name) > 3 ? 3 : 2; /* A match must have fewer mistakes. */
    for (uint32_t i = 0; i < commands_count; i++) {
        const struct command *command = commands[i];
        if ((command->flags & COMMAND_HIDDEN) != 0) {
            continue;
        }

        size_t mistakes = raft_text_mistakes(name, command->name);
        if (mistakes < limit) {
            limit = mistakes;
            nearest = command->name;
        }

        if (command->alias != NULL && raft_text_mistakes(name, command->alias) < limit) {
            limit = raft_text_mistakes(name, command->alias);
            nearest = command->alias;
        }
    }
    return nearest;
}
