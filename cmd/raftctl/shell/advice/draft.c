/* SPDX-License-Identifier: MIT */
#include "advice/draft.h"

#include <string.h>

#include "base/quote.h"
#include "test/cmd_test.h"

static void set_cluster(struct draft *draft, const char *name)
{
    draft->is_cut |= strlen(name) >= sizeof draft->cluster;
    raft_text_format(draft->cluster, sizeof draft->cluster, "%s", name);
}

/* Moves "-c NAME" out of the words. */
static void take_cluster(struct draft *draft)
{
    for (int i = 0; i + 1 < draft_end(draft); i++) {
        if (draft_is_listed("-c|--cluster", draft->words[i])) {
            set_cluster(draft, draft->words[i + 1]);
            draft_remove(draft, i, 2);
            return;
        }
    }
}

static void add_typed_word(struct draft *draft, const char *word)
{
    size_t name_bytes = strcspn(word, "=");
    bool is_own = draft_end(draft) == draft->count;
    if (!is_own || !raft_text_starts_with(word, "--") || word[name_bytes] == '\0') {
        draft_insert(draft, draft->count, word);
        return;
    }

    char name[DRAFT_WORD_BYTES];
    raft_text_format(name, sizeof name, "%.*s", (int)name_bytes, word);
    draft_insert(draft, draft->count, name);
    draft_insert(draft, draft->count, word + name_bytes + 1);
}

/* Returns the number of words that a global option at the start takes; 0 = there is none. */
static int count_global_words(const struct draft *draft)
{
    if (draft_is_listed("--json|--quiet|-q|--verbose|-v", draft->words[0])) {
        return 1;
    }
    return strcmp(draft->words[0], "--color") == 0 ? 2 : 0;
}

void draft_read(struct draft *draft, int argc, char *const *argv)
{
    *draft = (struct draft){.count = 0};
    for (int i = 0; i < argc; i++) {
        add_typed_word(draft, argv[i]);
    }
    take_cluster(draft);

    int moved = 0;
    for (int count; (count = count_global_words(draft)) > 0 && moved + count < draft_end(draft);) {
        for (; count > 0; count--, moved++) {
            char word[DRAFT_WORD_BYTES];
            memcpy(word, draft->words[0], sizeof word);
            draft_remove(draft, 0, 1);
            draft_insert(draft, draft_end(draft), word);
        }
    }
}

int draft_end(const struct draft *draft)
{
    int end = 0;
    while (end < draft->count && strcmp(draft->words[end], "--") != 0) {
        end++;
    }
    return end;
}

const struct command *draft_command(const struct draft *draft)
{
    const struct command *command = draft->count > 0 ? command_find(draft->words[0]) : nullptr;
    return command != nullptr && !command_has(command, COMMAND_HIDDEN) ? command : nullptr;
}

bool draft_parse(const struct draft *draft, struct draft_parsed *parsed)
{
    *parsed = (struct draft_parsed){.command = draft_command(draft)};
    if (parsed->command == nullptr || draft->is_cut) {
        return false;
    }

    int first = 1;
    if (draft->count > 1 && command_find_verb(parsed->command, draft->words[1]) != nullptr) {
        parsed->command = command_find_verb(parsed->command, draft->words[first++]);
    }

    struct draft copy = *draft; /* The parser takes words that are not const. */
    char *argv[DRAFT_WORDS];
    int argc = draft->count - first;
    for (int i = 0; i < argc; i++) {
        argv[i] = copy.words[first + i];
    }
    if (command_has(parsed->command, COMMAND_SIGNALS)) {
        translate_signal(argc, argv);
    }

    char why[256];
    struct options *options = &parsed->options;
    options_add(options, global_options);
    options_add(options, parsed->command->options);
    options_add(options, command_further_options(parsed->command));
    bool is_parsed = options_parse(options, argc, argv, false, why, sizeof why);

    for (int i = 0; i < options->argc; i++) {
        draft_insert(&parsed->arguments, i, options->argv[i]);
    }
    options_free(options);
    return is_parsed;
}

void draft_add_note(struct draft *draft, const char *note)
{
    struct draft_notes *notes = &draft->notes;
    bool is_new = note != nullptr;
    for (int i = 0; i < notes->count; i++) {
        is_new &= notes->texts[i] != note;
    }

    /* Without one of its notes, the draft would mislead. */
    if (is_new && notes->count == DRAFT_NOTES) {
        draft->is_cut = true;
    } else if (is_new) {
        notes->texts[notes->count++] = note;
    }
}

void draft_insert(struct draft *draft, int at, const char *word)
{
    if (draft->count == DRAFT_WORDS || at > draft->count || strlen(word) >= DRAFT_WORD_BYTES) {
        draft->is_cut = true;
        return;
    }

    memmove(draft->words + at + 1, draft->words + at,
            (size_t)(draft->count - at) * sizeof draft->words[0]);
    raft_text_format(draft->words[at], sizeof draft->words[at], "%s", word);
    draft->count++;
}

void draft_remove(struct draft *draft, int at, int count)
{
    draft->count -= count;
    memmove(draft->words + at, draft->words + at + count,
            (size_t)(draft->count - at) * sizeof draft->words[0]);
}

void draft_replace(struct draft *draft, int at, int count, const char *text)
{
    draft_remove(draft, at, count);

    for (text += strspn(text, " "); *text != '\0'; text += strspn(text, " ")) {
        char word[DRAFT_WORD_BYTES + 1];
        size_t bytes = strcspn(text, " ");
        snprintf(word, sizeof word, "%.*s", (int)bytes, text);
        draft_insert(draft, at++, strcmp(word, "''") == 0 ? "" : word);
        text += bytes;
    }

    take_cluster(draft);
}

void draft_offer(const struct draft_sink *sink, const struct draft *draft, int at, int count,
                 const char *text, int cost)
{
    struct draft changed = *draft;
    draft_replace(&changed, at, count, text);
    changed.cost += cost;
    sink->take(sink->context, &changed);
}

bool draft_is_same(const struct draft *one, const struct draft *other)
{
    if (one->count == 0 || one->count != other->count) {
        return false;
    }

    bool is_same = strcmp(one->cluster, other->cluster) == 0;
    for (int i = 0; i < one->count && is_same; i++) {
        is_same = strcmp(one->words[i], other->words[i]) == 0;
    }
    return is_same;
}

void draft_text(const struct draft *draft, char text[DRAFT_TEXT])
{
    text[0] = '\0';
    if (draft->cluster[0] != '\0') {
        append(text, DRAFT_TEXT, "-c %s", raft_quote_word(draft->cluster).text);
    }

    for (int i = 0; i < draft->count; i++) {
        raft_text_join(text, DRAFT_TEXT, " ", "%s", raft_quote_word(draft->words[i]).text);
    }
}

bool draft_is_listed(const char *list, const char *word)
{
    size_t length = strlen(word);
    for (const char *at = list; at != nullptr && *at != '\0'; at += strspn(at, "|")) {
        size_t bytes = strcspn(at, "|");
        if (bytes == length && memcmp(at, word, bytes) == 0) {
            return true;
        }
        at += bytes;
    }
    return false;
}

bool draft_next_listed(const char **list, char word[DRAFT_WORD_BYTES])
{
    if (*list == nullptr || **list == '\0') {
        return false;
    }

    size_t bytes = strcspn(*list, "|");
    snprintf(word, DRAFT_WORD_BYTES, "%.*s", (int)bytes, *list);
    *list += bytes;
    *list += strspn(*list, "|");
    return true;
}
