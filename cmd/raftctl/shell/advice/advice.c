/* SPDX-License-Identifier: MIT */
#include "advice/advice.h"

#include <stdlib.h>
#include <string.h>

#include "advice/accept.h"
#include "advice/harm.h"
#include "advice/lookup.h"
#include "advice/phrases.h"
#include "advice/rewrite.h"
#include "base/array.h"
#include "run_commands.h"

enum { COST_MAX = 8 }; /* A draft that needs more corrections is no longer what was meant. */
enum { DRAFTS_MAX = 200, REHEARSALS_MAX = 32 }; /* These bound the time of a search. */
enum { NEAREST_COST_MAX = 3 }; /* for naming a command whose arguments do not fit */
enum { EXAMPLES_MAX = 2 };

/* The command line of this program, and the advice for it once it was needed. */
static struct {
    const struct call *call;
    int argc;
    char *const *argv;
    bool is_found;
    struct advice advice;
} typed;

/* All drafts so far, in the order in which they were made. */
struct draft_search {
    struct draft *drafts;
    size_t count;
    size_t room;
    enum harm asked;
    int rehearsals;
};

void advice_prepare(const struct call *call, int argc, char *const *argv)
{
    typed.call = call;
    typed.argc = argc;
    typed.argv = argv;
    typed.is_found = false;
}

static void add_draft(void *context, const struct draft *draft)
{
    struct draft_search *search = context;
    bool is_empty = draft->count == 0 && draft->notes.count == 0;
    if (draft->is_cut || is_empty || draft->cost > COST_MAX) {
        return;
    }

    for (size_t i = 0; i < search->count; i++) {
        if (draft_is_same(&search->drafts[i], draft)) {
            if (draft->cost < search->drafts[i].cost) {
                search->drafts[i] = *draft;
            }
            return;
        }
    }

    if (search->count < DRAFTS_MAX) {
        search->drafts =
            raft_array_reserve(search->drafts, &search->room, search->count + 1, sizeof *draft);
        search->drafts[search->count++] = *draft;
    }
}

static void note_other_command(void *context, const struct draft *draft)
{
    bool *is_found = context;
    *is_found |= draft_command(draft) != &command_get && draft_command(draft) != &command_del;
}

static bool repeats_option(const struct draft *draft)
{
    for (int i = 0; i < draft_end(draft); i++) {
        for (int k = 0; k < i && draft->words[i][0] == '-'; k++) {
            if (strcmp(draft->words[i], draft->words[k]) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Refuses a draft that does more harm than was asked for, and gives any other the note on its harm.
 */
static bool weigh_harm(const struct draft_search *search, struct draft *draft)
{
    const char *note;
    enum harm harm = harm_done(draft, &note);
    draft_add_note(draft, note);

    /* After "test2" has been deleted, the same command must not lead to "test1". */
    return harm <= (draft->is_cluster_guessed ? HARM_NONE : search->asked) && !draft->is_cut;
}

static bool is_useful(struct draft_search *search, struct draft *draft)
{
    if (draft->count == 0) {
        return true; /* It has a note. */
    }
    if (repeats_option(draft) || !accept_form(draft) || !weigh_harm(search, draft)) {
        return false;
    }

    /* "get pods" would be accepted as a request for a key, but is no better than what was typed. */
    bool is_foreign = false;
    if (draft_command(draft) == &command_get || draft_command(draft) == &command_del) {
        phrases_translate(draft, &(struct draft_sink){note_other_command, &is_foreign});
    }
    return !is_foreign && search->rehearsals++ < REHEARSALS_MAX && accept_draft(draft);
}

/* Takes the first useful draft of this cost, and those that are as likely. */
static void collect(struct draft_search *search, int cost, struct advice *advice)
{
    const struct draft *first = nullptr;
    struct draft noted = {.count = 0};
    for (size_t i = 0; i < search->count && advice->count < ADVICE_LINES_MAX; i++) {
        struct draft draft = search->drafts[i];
        bool is_wanted =
            first == nullptr || (first->choice != nullptr && draft.choice == first->choice);
        if (draft.cost != cost || !is_wanted || !is_useful(search, &draft)) {
            continue;
        }

        if (first == nullptr) {
            first = &search->drafts[i];
        }
        for (int k = 0; k < draft.notes.count; k++) {
            draft_add_note(&noted, draft.notes.texts[k]);
        }
        if (draft.count > 0 && !noted.is_cut) {
            draft_text(&draft, advice->lines[advice->count++]);
        }
    }
    advice->notes = noted.notes;
}

static void expand(struct draft_search *search, int cost)
{
    const struct draft_sink sink = {add_draft, search};
    for (size_t i = 0; i < search->count && search->count < DRAFTS_MAX; i++) {
        if (search->drafts[i].cost == cost && search->drafts[i].count > 0) {
            const struct draft draft = search->drafts[i]; /* The array may move. */

            /* A translation would build a second guess on the first: "deal", "del", "kill". */
            if (!draft.is_respelled) {
                phrases_translate(&draft, &sink);
            }
            rewrite_draft(&draft, &sink);
        }
    }
}

/* Names the command of the cheapest draft, whose arguments are wrong or missing. */
static void name_nearest(const struct draft_search *search, struct advice *advice)
{
    for (int cost = 1; cost <= NEAREST_COST_MAX; cost++) {
        for (size_t i = 0; i < search->count; i++) {
            struct draft draft = search->drafts[i];
            if (draft.cost == cost && draft_command(&draft) != nullptr &&
                weigh_harm(search, &draft)) {
                advice->nearest = draft_command(&draft);
                advice->notes = draft.notes;
                return;
            }
        }
    }
}

static void search_advice(struct draft_search *search, const struct draft *original,
                          struct advice *advice)
{
    add_draft(search, original);

    /* "get nodes" is a valid request for a key, but a phrase of kubectl if it fails. */
    const struct command *command = draft_command(original);
    if (accept_draft(original)) {
        if (command == &command_get || command == &command_del) {
            phrases_translate(original, &(struct draft_sink){add_draft, search});
            collect(search, 1, advice);
        }
        return;
    }

    for (int cost = 1;
         cost <= COST_MAX && advice_is_empty(advice) && search->rehearsals < REHEARSALS_MAX;
         cost++) {
        expand(search, cost - 1);
        collect(search, cost, advice);
    }

    bool is_command_unknown = typed.call->command == nullptr && !typed.call->options.has_unknown;
    if (advice_is_empty(advice) && is_command_unknown) {
        name_nearest(search, advice);
    }
}

static bool needs_advice(const struct call *call)
{
    /* Only `test` itself has the line that was typed. */
    if (call->starts_test || call->is_rehearsal) {
        return false;
    }

    const struct command *command = call->command;
    if (command == nullptr) {
        return true;
    }

    /* Without a check, the line may be valid. Internal commands have none. */
    if (command->check == nullptr) {
        return false;
    }

    /* The error says to omit --json. */
    bool lacks_json =
        command_has(command, COMMAND_NO_JSON) || options_given(&call->options, "help");
    return !call->json || !lacks_json;
}

const struct advice *advice_find(void)
{
    if (typed.is_found) {
        return &typed.advice;
    }

    typed.is_found = true;
    typed.advice = (struct advice){.count = 0};
    if (typed.call != nullptr && needs_advice(typed.call)) {
        struct draft original;
        draft_read(&original, typed.argc, typed.argv);
        lookup_prepare(typed.call);

        struct draft_search search = {.asked = harm_asked(&original)};
        search_advice(&search, &original, &typed.advice);
        free(search.drafts);
    }
    return &typed.advice;
}

bool advice_is_empty(const struct advice *advice)
{
    return advice->count == 0 && advice->notes.count == 0 && advice->nearest == nullptr;
}

bool advice_is_shown(void)
{
    return getenv("RAFTCTL_IN_RUN") == nullptr && getenv("RAFTCTL_IN_TOP") == nullptr;
}

static void print_options(const struct command *command)
{
    if (command->options == nullptr) {
        fprintf(stderr, "  %s has no options of its own; usage: raftctl %s%s%s\n", command->name,
                command->name, command->usage[0] != '\0' ? " " : "", command->usage);
        return;
    }

    fprintf(stderr, "  options of %s:", command->name);
    for (const struct option_row *row = command->options; row->kind != OPTION_END; row++) {
        fprintf(stderr, " --%s", row->name);
    }
    fputc('\n', stderr);
}

/* Prints the first examples of the command's help that use this command. */
static void print_examples(const struct command *command)
{
    char start[64];
    raft_text_format(start, sizeof start, "\n  raftctl %s", command->name);

    const char *at = command->details;
    for (int i = 0; i < EXAMPLES_MAX && at != nullptr && (at = strstr(at, start)) != nullptr; i++) {
        at += strlen("\n  ");
        fprintf(stderr, "  example: %.*s\n", (int)strcspn(at, "\n"), at);
    }
}

/* Without a suggestion, shows what the command takes in place of the part that was wrong. */
static void print_command_help(const struct call *call)
{
    const struct command *command = call->command;
    bool is_parsed = call->argv != nullptr;
    bool has_surplus = command->args_max >= 0 && call->argc > command->args_max;

    if (call->options.has_unknown) {
        print_options(command);
    } else if (is_parsed && (call->argc < command->args_min || has_surplus)) {
        print_examples(command);
    }
}

static bool is_mistake(int code)
{
    if (code == EXIT_FALSE) { /* A key is missing. */
        return typed.call->command == &command_get || typed.call->command == &command_del;
    }
    return code == EXIT_USAGE || code == EXIT_NO_SUCH || code == EXIT_NOT_RUNNING;
}

static bool repeats(const struct advice *advice, const char *complaint)
{
    char line[DRAFT_TEXT + sizeof "raftctl "];
    snprintf(line, sizeof line, "raftctl %s", advice->lines[0]);

    /* A bare command at the end of the message is part of its usage, and no advice. */
    if (strchr(advice->lines[0], ' ') == nullptr) {
        return false;
    }

    size_t bytes = strlen(line);
    size_t length = strlen(complaint);
    return advice->count == 1 && advice->notes.count == 0 && length >= bytes &&
           strcmp(complaint + length - bytes, line) == 0;
}

void advice_print(int code, const char *complaint)
{
    if (typed.call == nullptr || !advice_is_shown() || !is_mistake(code)) {
        return;
    }

    const struct advice *advice = advice_find();
    if (repeats(advice, complaint)) {
        return;
    }

    for (int i = 0; i < advice->notes.count; i++) {
        fprintf(stderr, "  %s\n", advice->notes.texts[i]);
    }
    for (int i = 0; i < advice->count; i++) {
        fprintf(stderr, "  %12s: raftctl %s\n", i == 0 ? "did you mean" : "or", advice->lines[i]);
    }

    const struct command *nearest = advice->nearest;
    if (nearest != nullptr) {
        fprintf(stderr, "  did you mean %s? It takes %s (raftctl help %s)\n", nearest->name,
                nearest->usage[0] != '\0' ? nearest->usage : "no argument", nearest->name);
    } else if (advice_is_empty(advice) && typed.call->command != nullptr) {
        print_command_help(typed.call);
    }
}

static bool has_suggestion(void)
{
    return advice_is_shown() && !advice_is_empty(advice_find());
}

const struct advisor advice_advisor = {
    .prepare = advice_prepare, .print = advice_print, .has_suggestion = has_suggestion};
