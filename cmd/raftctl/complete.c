/* SPDX-License-Identifier: MIT */
#include "complete.h"

#include <stdio.h>
#include <string.h>

/* What was read of the line so far. */
struct line {
    const struct command *command;    /* NULL = none yet */
    const struct option_row *pending; /* an option whose value comes next */
    bool is_unknown;                  /* the command: nothing fits */
    int arguments;                    /* of the command */
    bool only_arguments;              /* after -- */
    const char *cluster;              /* of -c; NULL = none */
};

static void read_word(struct line *line, const char *word);
static const struct option_row *find_option(const struct line *line, const char *word,
                                            const char **value);
static void choose_cluster(struct call *call, const char *name);
static void print_kind(struct call *call, const char *kind);
static void print_commands(void);
static void print_options(const struct option_row *rows);

void complete_line(struct call *call, int argc, const char *const *argv)
{
    struct line line = {.command = NULL};
    const char *current = argc > 0 ? argv[argc - 1] : "";
    for (int i = 0; i + 1 < argc; i++) {
        read_word(&line, argv[i]);
    }
    choose_cluster(call, line.cluster);
    const char *value = NULL;
    const struct option_row *row = line.pending;
    bool is_option = row == NULL && !line.only_arguments && current[0] == '-';
    if (is_option && strncmp(current, "--", 2) == 0 && strchr(current, '=') != NULL) {
        row = find_option(&line, current, &value);
    }
    if (line.is_unknown) {
        return;
    }
    if (row != NULL) {
        print_kind(call, row->choices != NULL ? row->choices : row->completes);
    } else if (is_option) {
        print_options(line.command != NULL ? line.command->options : NULL);
        print_options(global_options);
    } else if (line.command == NULL) {
        print_commands();
    } else {
        print_kind(call,
                   line.arguments == 0 ? line.command->completes : line.command->completes_rest);
    }
}

static void read_word(struct line *line, const char *word)
{
    const char *value = NULL;
    if (strcmp(word, "=") == 0 && line->pending != NULL) {
        return; /* bash splits --timing=fast into three words */
    }
    const struct option_row *row = line->pending;
    line->pending = NULL;
    if (row != NULL) {
        value = word;
    } else if (!line->only_arguments && strcmp(word, "--") == 0) {
        line->only_arguments = true;
        return;
    } else if (!line->only_arguments && word[0] == '-' && word[1] != 0) {
        row = find_option(line, word, &value);
    } else if (line->command == NULL) {
        line->command = command_find(word);
        line->is_unknown = line->command == NULL;
        return;
    } else {
        line->arguments++;
        return;
    }
    if (row != NULL && row->kind != OPTION_FLAG && value == NULL) {
        line->pending = row;
    } else if (row != NULL && strcmp(row->name, "cluster") == 0) {
        line->cluster = value;
    }
}

static bool is_called(const struct option_row *row, const char *name, size_t bytes)
{
    return (strlen(row->name) == bytes && strncmp(row->name, name, bytes) == 0) ||
           (row->also != NULL && strlen(row->also) == bytes &&
            strncmp(row->also, name, bytes) == 0);
}

/* Returns the last option in a word: -c for "-vc". value gets its attached value, or NULL. */
static const struct option_row *find_option(const struct line *line, const char *word,
                                            const char **value)
{
    const struct option_row *tables[] = {line->command != NULL ? line->command->options : NULL,
                                         global_options};
    bool is_long = word[1] == '-';
    const char *name = word + (is_long ? 2 : 1);
    size_t bytes = is_long ? strcspn(name, "=") : 1;
    while (*name != 0) {
        const struct option_row *found = NULL;
        for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
            for (const struct option_row *row = tables[i];
                 found == NULL && row != NULL && row->kind != OPTION_END; row++) {
                found = (is_long ? is_called(row, name, bytes) : row->letter == *name) ? row : NULL;
            }
        }
        bool has_value = found != NULL && found->kind != OPTION_FLAG;
        if (is_long || found == NULL || has_value || name[1] == 0) {
            const char *rest = name + bytes + (is_long && name[bytes] == '=' ? 1 : 0);
            *value = name[bytes] != 0 ? rest : NULL;
            return found;
        }
        name++;
    }
    return NULL;
}

/* The names of nodes and faults are those of this cluster. */
static void choose_cluster(struct call *call, const char *name)
{
    for (uint32_t i = 0; name != NULL && i < call->options.count; i++) {
        struct option_value *value = &call->options.values[i];
        if (strcmp(value->row->name, "cluster") == 0) {
            value->given = true;
            value->text = name;
        }
    }
}

/* The names of a kind, or the words of a list "a|b". */
static void print_kind(struct call *call, const char *kind)
{
    if (kind == NULL) {
        return;
    }
    if (strcmp(kind, "files") == 0) {
        printf(":files\n");
        return;
    }
    if (strchr(kind, '|') == NULL) {
        (void)names_print(call, kind); /* every kind of the tables is there */
        return;
    }
    while (*kind != 0) {
        size_t bytes = strcspn(kind, "|");
        printf("%.*s\n", (int)bytes, kind);
        kind += bytes + (kind[bytes] == '|' ? 1 : 0);
    }
}

static void print_commands(void)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        const struct command *command = commands[i];
        if ((command->flags & COMMAND_HIDDEN) != 0) {
            continue;
        }
        printf("%s\t%s\n", command->name, command->summary);
        if (command->alias != NULL) {
            printf("%s\t%s\n", command->alias, command->summary);
        }
    }
}

static void print_options(const struct option_row *rows)
{
    for (; rows != NULL && rows->kind != OPTION_END; rows++) {
        printf("--%s\t%s\n", rows->name, rows->help);
        if (rows->letter != 0) {
            printf("-%c\t%s\n", rows->letter, rows->help);
        }
    }
}
