/* SPDX-License-Identifier: MIT */
/* Tab completion for the dashboard's command line. offer_word() gets each possible word. The common
 * beginning of those that match is then added to the line. */
#include <stdio.h>
#include <string.h>

#include "command/command.h"
#include "top/edit.h"

/* The common beginning of all words that start with the typed text. */
struct completion {
    const char *typed;
    size_t typed_bytes;
    size_t common_bytes;
    uint32_t matches;
    char common[64];
};

static void offer_word(struct completion *completion, const char *word, size_t bytes)
{
    if (bytes < completion->typed_bytes || bytes >= sizeof completion->common ||
        strncmp(word, completion->typed, completion->typed_bytes) != 0) {
        return;
    }

    if (completion->matches++ == 0) {
        memcpy(completion->common, word, bytes);
        completion->common_bytes = bytes;
    }

    size_t same = 0;
    while (same < completion->common_bytes && same < bytes &&
           completion->common[same] == word[same]) {
        same++;
    }
    completion->common_bytes = same;
}

static void offer_commands(struct completion *completion)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        if (!(commands[i]->flags & COMMAND_HIDDEN)) {
            offer_word(completion, commands[i]->name, strlen(commands[i]->name));
        }
    }
}

/* Offers kinds of partitions or targets, if the command of the line takes them. */
static void offer_arguments(struct completion *completion, const char *line, bool is_first_argument)
{
    char name[64];
    snprintf(name, sizeof name, "%.*s", (int)strcspn(line, " "), line);
    const struct command *command = command_find(name);

    const char *kind;
    if (command == nullptr) {
        kind = nullptr;
    } else if (is_first_argument) {
        kind = command->completes;
    } else {
        kind = command->completes_rest;
    }

    if (kind == nullptr) {
        return;
    }

    if (strstr(kind, "targets") != nullptr || strcmp(kind, "ends") == 0) {
        for (uint32_t i = 0; i < target_words_count; i++) {
            offer_word(completion, target_words[i], strlen(target_words[i]));
        }
    }

    for (int i = 0; strcmp(kind, "partitions") == 0 && i < RAFT_PARTITION_COUNT; i++) {
        const char *shape = raft_partition_name((enum raft_partition)i);
        offer_word(completion, shape, strlen(shape));
    }
}

void top_complete(struct top_edit *edit)
{
    if (edit->cursor != edit->length) { /* It completes only at the end of the line. */
        return;
    }

    const char *space = strrchr(edit->text, ' ');
    struct completion completion = {.typed = space ? space + 1 : edit->text};
    completion.typed_bytes = strlen(completion.typed);
    if (space) {
        offer_arguments(&completion, edit->text, strchr(edit->text, ' ') == space);
    } else {
        offer_commands(&completion);
    }

    for (size_t i = completion.typed_bytes; i < completion.common_bytes; i++) {
        top_edit_key(edit, (unsigned char)completion.common[i]);
    }

    if (completion.matches == 1) {
        top_edit_key(edit, ' ');
    }
}
