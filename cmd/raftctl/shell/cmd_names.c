/* SPDX-License-Identifier: MIT
 *
 * names (internal): prints names for the completion scripts, one per line. `names line -- WORD..`
 * completes the last word of a command line, `names KIND` prints one kind of names. It prints no
 * errors, because they would appear in the middle of a line.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/apps.h"
#include "check/audit.h"
#include "help/cmd_help.h"
#include "lab/cmd_lab.h"
#include "project/clusters.h"
#include "project/recipes.h"
#include "sim/workload.h"
#include "simulate/sim_stories.h"
#include "test/cmd_test.h"
#include "view/fields.h"

static int run_names(struct call *call);

const struct command command_names = {
    .name = "names",
    .summary = "print names for the completion scripts",
    .usage = "KIND|line -- WORD...",
    .flags = COMMAND_HIDDEN | COMMAND_NO_CLUSTER,
    .args_min = 1,
    .args_max = -1,
    .run = run_names,
};

/* Prints the commands, and the other topics of `help`. */
static void print_commands(struct call *)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        if (!command_has(commands[i], COMMAND_HIDDEN)) {
            printf("%s\n", commands[i]->name);
        }
    }
    printf("exit-codes\noptions\ntargets\ntime\n");
}

static void print_clusters(struct call *call)
{
    struct clusters clusters;
    if (clusters_list(call, &clusters) == EXIT_DONE) {
        for (uint32_t i = 0; i < clusters.count; i++) {
            printf("%s\n", clusters.names[i]);
        }
    }
    clusters_free(&clusters);
}

/* Opens the table of the chosen cluster, if it runs. */
static const struct raft_view *open_view(struct call *call)
{
    char name[RAFT_CLUSTER_NAME_MAX + 1];
    char message[160];
    if (raft_paths_choose(options_text(&call->options, "cluster", nullptr), name, sizeof name,
                          message, sizeof message) != RAFT_OK ||
        raft_paths_for(name, &call->paths, message, sizeof message) != RAFT_OK ||
        !call_exists(call) || call_open(call, true) != EXIT_DONE) {
        return nullptr;
    }
    return call->view;
}

static void print_nodes(struct call *call)
{
    const struct raft_view *view = open_view(call);
    for (uint32_t i = 0; view != nullptr && i < view->nodes_count; i++) {
        printf("n%u\n", view->nodes[i].id);
        if (view->nodes[i].service.name[0] != 0) {
            printf("%s\n", view->nodes[i].service.name);
        }
    }
}

static void print_clients(struct call *call)
{
    const struct raft_view *view = open_view(call);
    for (uint64_t left = view != nullptr ? view->clients.slots : 0; left != 0; left &= left - 1) {
        printf("%s\n", view->clients.names[__builtin_ctzll(left)]);
    }
}

static void print_faults(struct call *call)
{
    const struct raft_view *view = open_view(call);
    for (uint32_t i = 0; view != nullptr && i < RAFT_FAULTS_MAX; i++) {
        if (view->faults.list[i].id != 0) {
            printf("f%" PRIu64 "\n", view->faults.list[i].id);
        }
    }
}

#define X(name, text) text,
const char *const target_words[] = {RAFT_TARGET_WORDS(X)};
#undef X
const uint32_t target_words_count = sizeof target_words / sizeof target_words[0];

static void print_targets(struct call *call)
{
    for (uint32_t i = 0; i < target_words_count; i++) {
        printf("%s\n", target_words[i]);
    }
    print_nodes(call);
}

static void print_ends(struct call *call)
{
    print_targets(call);
    print_clients(call);
}

static void print_message_types(struct call *)
{
    for (uint32_t type = 0; type < 64; type++) { /* The numbers of the types have gaps. */
        const char *name = raft_break_type_name(type);
        if (strcmp(name, "unknown") != 0) {
            printf("%s\n", name);
        }
    }
}

static void print_break_actions(struct call *)
{
    for (uint32_t i = 0; i < RAFT_BREAK_ACTION_COUNT; i++) {
        printf(i == RAFT_BREAK_DELAY ? "%s=\n" : "%s\n", raft_break_action_name(i));
    }
}

/* Prints the points for `break add`, and the ids for `break rm`. */
static void print_breakpoints(struct call *call)
{
    struct raft_breaks breaks;
    uint64_t epoch = 0;
    for (uint32_t i = 0; i < RAFT_POINT_COUNT; i++) {
        printf("%s\n", raft_point_name(i));
    }

    raft_breaks_init(&breaks);
    if (open_view(call) == nullptr || call->shm == nullptr ||
        !raft_shm_breaks_read(call->shm, &epoch, &breaks)) {
        return;
    }

    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        if (breaks.list[i].id != 0) {
            printf("b%" PRIu64 "\n", breaks.list[i].id);
        }
    }
}

static void print_fields(struct call *)
{
    const struct raft_field *field;
    for (uint32_t i = 1; (field = raft_field_column(i)) != nullptr; i++) {
        printf("%s\n", field->name);
    }
}

static void print_signals(struct call *)
{
    for (int i = 1; i < 32; i++) {
        const char *name = signal_name(i);
        if (name != nullptr) {
            printf("%s\n", name);
        }
    }
}

static void print_apps(struct call *)
{
    for (size_t i = 0; raft_app_name(i) != nullptr; i++) {
        printf("%s\n", raft_app_name(i));
    }
}

static void print_checkers(struct call *)
{
    char word[64];
    for (uint32_t i = 0; raft_check_list[i] != nullptr; i++) {
        raft_check_text(1U << i, word, sizeof word);
        puts(word);
    }
}

static void print_recipes(struct call *)
{
    char names[RECIPES_TEXT];
    recipes_list("\n", names);
    printf("%s\n", names);
}

static void print_stories(struct call *call)
{
    (void)sim_stories_list(call, true); /* It does not fail for a shell. */
}

#define X(name, text) text "\n"
static const char partitions[] = RAFT_PARTITIONS(X) "leader\nfollowers\n";
static const char roles[] = RAFT_ROLES(X);
static const char substates[] = RAFT_SUBSTATES(X);
static const char event_types[] = RAFT_SHM_EVENTS(X);
#undef X
#define X(name, text, kind) text "=\n" /* The value is typed after the sign. */
static const char qualities[] = RAFT_LINK_QUALITIES(X);
#undef X

static void print_faults_and_targets(struct call *call)
{
    print_faults(call);
    print_ends(call);
}

static const struct {
    const char *kind;
    void (*print)(struct call *call); /* nullptr = only the words */
    const char *words;                /* lines that come first */
} kinds[] = {
    {"files", nullptr, ":files\n"},
    {"folders", nullptr, ":files\n"},
    {"program", nullptr, ":files\n"}, /* only after -- */
    {"stories", print_stories, ":files\n"},
    {"recipes", print_recipes, ""},
    {"exercises", lab_print_names, ""},
    {"commands", print_commands, ""},
    {"topics", help_print_names, ""},
    {"clusters", print_clusters, ""},
    {"partitions", print_nodes, partitions},
    {"targets", print_targets, ""},
    {"clients", print_clients, ""},
    {"ends", print_ends, ""}, /* of links, and what signals reach */
    {"sup-and-targets", print_targets, "sup\n"},
    {"roles", nullptr, roles},
    {"substates", nullptr, substates},
    {"checkers", print_checkers, ""},
    {"qualities", nullptr, qualities},
    {"conditions", print_nodes,
     "leader\nno-"
     "leader\nquorum\nconverged\nstable\nhealthy\nhealed\nup\ndown\npaused\nfrozen\nbreak\n"
     "new-leader\nstate\nsubstate\nlast\nevent\nnot\nterm>=\ncommit>=\noutage<\nfailovers=\n"},
    {"nodes", print_nodes, ""},
    {"faults", print_faults, ""},
    {"faults-and-targets", print_faults_and_targets, ""},
    {"fields", print_fields, "wide\njson\n"},
    {"event-types", nullptr, event_types},
    {"signals", print_signals, ""},
    {"apps", print_apps, ""},
    {"message-types", print_message_types, ""},
#define X(name, number, text) text "\n"
    {"trace-types", nullptr, RAFT_MESSAGES(X) "heartbeat\n"},
#undef X
#define X(name, text, what) text "\n"
    {"sim-faults", nullptr, "all\nnone\n" RAFT_SIM_FAULTS(X) "power\ntorn\n"},
#undef X
    {"break-actions", print_break_actions, ""},
    {"breakpoints", print_breakpoints, ""},
    {"held", print_targets, "deliver\ndrop\ncopy\n"},
    {"failover", nullptr, "failover\n"},
    {"poke-fields", nullptr, "term=\nvote=\nlog=\n"},
};

/* Prints the names of a kind ("nodes", "conditions", ..). False if there is no such kind. */
static bool print_names(struct call *call, const char *kind)
{
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (strcmp(kinds[i].kind, kind) == 0) {
            fputs(kinds[i].words, stdout);
            if (kinds[i].print != nullptr) {
                kinds[i].print(call);
            }
            return true;
        }
    }
    return false;
}

/* -- completing a command line ------------------------------------------------------------------*/

/* What was read of the line so far. */
struct line {
    const struct command *command;    /* nullptr = none yet */
    const struct option_row *pending; /* an option whose value comes next */
    bool is_unknown;                  /* no command has the typed name */
    int arguments;                    /* how many the command has so far */
    bool only_arguments;              /* after -- */
    const char *cluster;              /* of -c; nullptr = none */
};

static void read_word(struct line *line, const char *word);
static const struct option_row *find_option(const struct line *line, const char *word,
                                            const char **value);
static const char *find_value_kind(const char *kind, const char *previous, const char *word);
static void choose_cluster(struct call *call, const char *name);
static void print_kind(struct call *call, const char *kind);
static void print_summaries(void);
static void print_options(const struct option_row *rows);

/* The word under the cursor, and the word before it. A missing word is "". */
struct typed_words {
    const char *previous;
    const char *current;
};

static void complete_value(struct call *call, const struct option_row *row,
                           struct typed_words typed)
{
    const char *kind = row->choices != nullptr ? row->choices : row->completes;
    print_kind(call, find_value_kind(kind, typed.previous, typed.current));
}

static void complete_option(struct call *call, const struct line *line, struct typed_words typed)
{
    /* In "--timing=f" the name is complete, and its value is being typed. */
    if (strncmp(typed.current, "--", 2) == 0) {
        struct typed_words value = typed;
        const struct option_row *row = find_option(line, typed.current, &value.current);
        if (row != nullptr && value.current != nullptr) {
            complete_value(call, row, value);
            return;
        }
    }

    if (line->command != nullptr) {
        print_options(line->command->options);
        print_options(command_further_options(line->command));
    }
    print_options(global_options);
}

static void complete_argument(struct call *call, const struct line *line, struct typed_words typed)
{
    const char *kind =
        line->arguments == 0 ? line->command->completes : line->command->completes_rest;
    if (kind == nullptr) {
        return;
    }

    /* The command line of a program follows only after --. */
    if (strcmp(kind, "program") == 0 && !line->only_arguments) {
        return;
    }

    print_kind(call, find_value_kind(kind, typed.previous, typed.current));
}

/* Prints the candidates for the last word of argv, one per line. A description may follow a tab.
 * The shell picks those that fit the typed text. The line ":files" asks the shell for file names.
 * For a word like "--timing=" or "role=", the candidates are the values after the sign. */
static void complete_line(struct call *call, int argc, const char *const *argv)
{
    struct line line = {.command = nullptr};
    for (int i = 0; i + 1 < argc; i++) {
        read_word(&line, argv[i]);
    }
    if (line.is_unknown) {
        return;
    }

    choose_cluster(call, line.cluster);

    const struct typed_words typed = {.previous = argc > 1 ? argv[argc - 2] : "",
                                      .current = argc > 0 ? argv[argc - 1] : ""};
    if (line.pending != nullptr) {
        complete_value(call, line.pending, typed);
    } else if (typed.current[0] == '-' && !line.only_arguments) {
        complete_option(call, &line, typed);
    } else if (line.command == nullptr) {
        print_summaries();
    } else {
        complete_argument(call, &line, typed);
    }
}

/* Returns the kind of the VALUE in a word KEY=VALUE of this kind; nullptr = nothing to offer. Other
 * words keep their kind. */
static const char *find_value_kind(const char *kind, const char *previous, const char *word)
{
    static const struct {
        const char *kind;
        const char *previous; /* the word before; nullptr = any */
        const char *key;      /* how the word begins */
        const char *values;
    } rows[] = {
        {"conditions", "state", "", "roles"},
        {"conditions", "substate", "", "substates"},
        {"conditions", nullptr, "leader", "nodes"},
        {"breakpoints", nullptr, "role=", "roles"},
        {"breakpoints", nullptr, "substate=", "substates"},
        {"poke-fields", nullptr, "vote=", "nodes"},
        {"files", nullptr, "", "files"},
        {"folders", nullptr, "", "files"},
        {"program", nullptr, "", "files"},
        {"stories", nullptr, "", "files"},
    };

    if (kind == nullptr || strchr(word, '=') == nullptr) {
        return kind;
    }

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(rows[i].kind, kind) == 0 &&
            (rows[i].previous == nullptr || strcmp(rows[i].previous, previous) == 0) &&
            strncmp(rows[i].key, word, strlen(rows[i].key)) == 0) {
            return rows[i].values;
        }
    }
    return nullptr;
}

/* Reads a complete word before the one that is being typed. */
static void read_word(struct line *line, const char *word)
{
    const char *value = nullptr;
    if (strcmp(word, "=") == 0 && line->pending != nullptr) {
        return; /* A saved script for bash may pass --timing=fast as three words. */
    }

    const struct option_row *row = line->pending;
    line->pending = nullptr;
    if (row != nullptr) {
        value = word;
    } else if (!line->only_arguments && strcmp(word, "--") == 0) {
        line->only_arguments = true;
        return;
    } else if (!line->only_arguments && word[0] == '-' && word[1] != 0) {
        row = find_option(line, word, &value);
    } else if (line->command == nullptr) {
        line->command = command_find(word);
        line->is_unknown = line->command == nullptr;
        return;
    } else if (line->arguments == 0 && command_find_verb(line->command, word) != nullptr) {
        line->command = command_find_verb(line->command, word);
        return;
    } else {
        line->arguments++;
        return;
    }

    if (row != nullptr && row->kind != OPTION_FLAG && value == nullptr) {
        line->pending = row;
    } else if (row != nullptr && strcmp(row->name, "cluster") == 0) {
        line->cluster = value;
    }
}

static bool has_long_name(const struct option_row *row, const char *name, size_t bytes)
{
    return (strlen(row->name) == bytes && strncmp(row->name, name, bytes) == 0) ||
           (row->also != nullptr && strlen(row->also) == bytes &&
            strncmp(row->also, name, bytes) == 0);
}

/* The name of an option as it was typed, without its dashes. */
struct option_name {
    const char *text;
    size_t bytes;
    bool is_long;
};

static const struct option_row *find_in_rows(const struct option_row *rows, struct option_name name)
{
    for (; rows != nullptr && rows->kind != OPTION_END; rows++) {
        bool matches = name.is_long ? has_long_name(rows, name.text, name.bytes)
                                    : rows->letter == name.text[0];
        if (matches) {
            return rows;
        }
    }

    return nullptr;
}

/* Searches the options of the command, and then the global ones. nullptr = it is unknown. */
static const struct option_row *find_row(const struct line *line, struct option_name name)
{
    if (line->command == nullptr) {
        return find_in_rows(global_options, name);
    }

    const struct option_row *own = find_in_rows(line->command->options, name);
    if (own == nullptr) {
        own = find_in_rows(command_further_options(line->command), name);
    }
    return own != nullptr ? own : find_in_rows(global_options, name);
}

/* Returns the last option in a word: -c for "-vc". value gets its attached value, or nullptr:
 * "demo" for "-vcdemo" and for "--cluster=demo". The word is more than "-" or "--". */
static const struct option_row *find_option(const struct line *line, const char *word,
                                            const char **value)
{
    if (word[1] == '-') {
        const char *sign = strchr(word, '=');
        *value = sign != nullptr ? sign + 1 : nullptr;
        return find_row(line, (struct option_name){word + 2, strcspn(word + 2, "="), true});
    }

    /* Only a flag can be followed by another letter. After any other option the rest is a value. */
    for (const char *letter = word + 1;; letter++) {
        const struct option_row *row = find_row(line, (struct option_name){letter, 1, false});
        if (letter[1] == 0) {
            *value = nullptr;
            return row;
        }
        if (row == nullptr || row->kind != OPTION_FLAG) {
            *value = letter + 1;
            return row;
        }
    }
}

/* Sets --cluster to the name from the typed line, so that its nodes and faults are offered. */
static void choose_cluster(struct call *call, const char *name)
{
    for (uint32_t i = 0; name != nullptr && i < call->options.count; i++) {
        struct option_value *value = &call->options.values[i];
        if (strcmp(value->row->name, "cluster") == 0) {
            value->given = true;
            value->text = name;
        }
    }
}

/* Prints the names of a kind, or the words of a list "a|b". */
static void print_kind(struct call *call, const char *kind)
{
    if (kind == nullptr) {
        return;
    }
    if (strchr(kind, '|') == nullptr) {
        (void)print_names(call, kind); /* commands and options name only known kinds */
        return;
    }
    for (; *kind != 0; kind++) {
        putchar(*kind == '|' ? '\n' : *kind);
    }
    putchar('\n');
}

static void print_summaries(void)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        const struct command *command = commands[i];
        if (command_has(command, COMMAND_HIDDEN)) {
            continue;
        }
        printf("%s\t%s\n", command->name, command->summary);
        if (command->alias != nullptr) {
            printf("%s\t%s\n", command->alias, command->summary);
        }
    }
}

static void print_options(const struct option_row *rows)
{
    for (; rows != nullptr && rows->kind != OPTION_END; rows++) {
        printf("--%s\t%s\n", rows->name, rows->help);
        if (rows->letter != 0) {
            printf("-%c\t%s\n", rows->letter, rows->help);
        }
    }
}

static int run_names(struct call *call)
{
    if (strcmp(call->argv[0], "line") == 0) {
        complete_line(call, call->argc - 1, call->argv + 1);
        return EXIT_DONE;
    }
    return print_names(call, call->argv[0]) ? EXIT_DONE : EXIT_USAGE;
}
