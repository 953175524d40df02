/* SPDX-License-Identifier: MIT */
#include "advice/accept.h"

#include <stdlib.h>
#include <string.h>

#include "advice/lookup.h"
#include "app/apps.h"
#include "faults/line.h"
#include "spec/timing.h"
#include "status/since.h"
#include "test/cmd_test.h"
#include "view/condition.h"
#include "view/fields.h"

enum { MESSAGE_BYTES = 256, SIGNALS_END = 32 };

/* A draft whose options are parsed. */
struct parsed {
    const struct draft *draft;
    const struct command *command;
    struct options options;
    int argc;
    const char *const *argv;
};

static bool is_placeholder(const char *word)
{
    return draft_is_listed("FILE|DIR|NAME|NODE|KEY|VALUE|COMMAND|PROGRAM", word);
}

static bool is_file(const char *word)
{
    return is_placeholder(word) || lookup_is_file(word);
}

static bool is_node(const struct parsed *parsed, const char *word)
{
    bool is_several = strchr(word, ',') != NULL || draft_is_listed("all|followers|voters", word);
    return is_placeholder(word) || (!is_several && lookup_is_target(parsed->draft, word, false));
}

static bool is_condition(const struct parsed *parsed, int argc, const char *const *argv)
{
    struct raft_condition *condition = NULL;
    char why[MESSAGE_BYTES];
    if (raft_condition_parse(argc, argv, 0, &condition, why, sizeof why) != RAFT_OK) {
        return false;
    }

    const struct raft_view *view = lookup_nodes(parsed->draft);
    bool is_valid = raft_condition_check(condition, view, why, sizeof why) == RAFT_OK;
    raft_condition_free(&condition);
    return is_valid;
}

/* -- options ------------------------------------------------------------------------------------*/

static bool is_signal(const char *word)
{
    const char *name = raft_text_starts_with(word, "SIG") ? word + strlen("SIG") : word;
    for (int signal = 1; signal < SIGNALS_END; signal++) {
        if (signal_name(signal) != NULL && strcasecmp(signal_name(signal), name) == 0) {
            return true;
        }
    }

    uint64_t number;
    return raft_text_number(word, &number) && number > 0 && number < SIGNALS_END;
}

static bool is_field(const char *word)
{
    return draft_is_listed("wide|json", word) || raft_field_find(word, strlen(word)) != NULL;
}

static bool is_event_type(const char *word)
{
#define X(name, text) text "|"
    return draft_is_listed(RAFT_SHM_EVENTS(X), word);
#undef X
}

static bool is_message_type(const char *word)
{
#define X(name, number, text) text "|"
    return draft_is_listed(RAFT_MESSAGES(X) "heartbeat|other", word);
#undef X
}

typedef bool word_test(const char *word);

/* Returns the test for the values of a kind; NULL = any text may be one. */
static word_test *find_value_test(const char *kind)
{
    static const struct {
        const char *kind;
        word_test *test;
    } tests[] = {{"apps", raft_app_exists},
                 {"signals", is_signal},
                 {"fields", is_field},
                 {"event-types", is_event_type},
                 {"trace-types", is_message_type}};

    for (size_t i = 0; kind != NULL && i < sizeof tests / sizeof tests[0]; i++) {
        if (strcmp(tests[i].kind, kind) == 0) {
            return tests[i].test;
        }
    }
    return NULL;
}

static bool are_all(word_test *test, const char *list)
{
    for (const char *at = list; *at != '\0'; at += strspn(at, ",")) {
        char item[DRAFT_WORD_BYTES];
        size_t bytes = strcspn(at, ",");
        snprintf(item, sizeof item, "%.*s", (int)bytes, at);
        if (!test(item)) {
            return false;
        }
        at += bytes;
    }
    return list[0] != '\0';
}

bool accept_is_known_value(const struct option_row *row, const char *word)
{
    word_test *test = find_value_test(row->completes);
    if (test != NULL) {
        return are_all(test, word);
    }

    return draft_is_listed(lookup_values(row), word);
}

/* The parser has checked numbers, durations and choices. The command itself checks these. */
static bool is_valid_text(const struct parsed *parsed, const struct option_row *row,
                          const char *text)
{
    static struct raft_spec spec;
    char why[MESSAGE_BYTES];
    int64_t us;

    if (strcmp(row->name, "timing") == 0) {
        return raft_timing_read(text, &spec, why, sizeof why) == RAFT_OK;
    }
    if (strcmp(row->name, "since") == 0) {
        return since_read(text, since_now_us(), &us);
    }
    if (strcmp(row->name, "file") == 0) {
        return is_file(text);
    }
    if (strcmp(row->name, "like") == 0 || find_value_test(row->completes) != NULL) {
        return accept_is_known_value(row, text);
    }

    const char *kind = row->completes != NULL ? row->completes : "";
    if (draft_is_listed("nodes|targets", kind) && strcmp(row->name, "link") != 0) {
        return lookup_is_target(parsed->draft, text, false);
    }
    return strcmp(kind, "conditions") != 0 || is_condition(parsed, 1, &text);
}

static bool has_option(const struct parsed *parsed, const char *name)
{
    for (uint32_t i = 0; i < parsed->options.count; i++) {
        const struct option_value *value = &parsed->options.values[i];
        if (value->given && strcmp(value->row->name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool accept_options(const struct parsed *parsed)
{
    if (has_option(parsed, "json") && (parsed->command->flags & COMMAND_NO_JSON) != 0) {
        return false;
    }

    for (uint32_t i = 0; i < parsed->options.count; i++) {
        const struct option_value *value = &parsed->options.values[i];
        bool is_text = value->given && value->row->kind == OPTION_TEXT;
        if (is_text && !is_valid_text(parsed, value->row, value->text)) {
            return false;
        }
    }
    return true;
}

/* -- arguments ----------------------------------------------------------------------------------*/

static bool are_targets(const struct parsed *parsed, int count, const char *const *words)
{
    bool may_be_client = (parsed->command->flags & COMMAND_CLIENTS) != 0;
    for (int i = 0; i < count; i++) {
        if (!is_placeholder(words[i]) &&
            !lookup_is_target(parsed->draft, words[i], may_be_client)) {
            return false;
        }
    }
    return true;
}

static bool accept_targets(const struct parsed *parsed)
{
    bool is_supervisor = parsed->command == &command_logs && parsed->argc == 1 &&
                         strcmp(parsed->argv[0], "sup") == 0;
    return is_supervisor || are_targets(parsed, parsed->argc, parsed->argv);
}

static bool accept_node(const struct parsed *parsed)
{
    if (parsed->argc > 0 && !is_node(parsed, parsed->argv[0])) {
        return false;
    }

    /* `poke` takes FIELD=VALUE after its node, and `log` a range of entries. */
    for (int i = 1; i < parsed->argc; i++) {
        const char *word = parsed->argv[i];
        bool is_range = word[strspn(word, "0123456789.-")] == '\0';
        if (parsed->command == &command_poke ? strchr(word, '=') == NULL : !is_range) {
            return false;
        }
    }
    return true;
}

static bool accept_up(const struct parsed *parsed)
{
    if (has_option(parsed, "force") && !has_option(parsed, "fresh")) {
        return false;
    }
    if (parsed->options.plain == 0) {
        return true;
    }

    uint64_t nodes = 0;
    return parsed->options.plain == 1 && !has_option(parsed, "nodes") &&
           raft_text_number(parsed->argv[0], &nodes) && nodes > 0 && nodes <= RAFT_NODES_MAX;
}

static bool accept_test(const struct parsed *parsed)
{
    return parsed->options.plain <= 1 && parsed->options.plain < parsed->argc;
}

static bool accept_exec(const struct parsed *parsed)
{
    return parsed->options.plain == 1 && parsed->argc > 1 &&
           !lookup_is_target(parsed->draft, parsed->argv[0], false);
}

static bool accept_sim(const struct parsed *parsed)
{
    return parsed->options.plain == 0 || is_file(parsed->argv[0]);
}

static bool accept_file(const struct parsed *parsed)
{
    return parsed->argc == 0 || is_file(parsed->argv[0]);
}

static bool accept_cluster(const struct parsed *parsed)
{
    return is_placeholder(parsed->argv[0]) || lookup_is_cluster(parsed->argv[0]);
}

static bool accept_number(const struct parsed *parsed)
{
    return parsed->argc == 0 || (parsed->argc == 1 && strtod(parsed->argv[0], NULL) > 0);
}

static bool accept_condition(const struct parsed *parsed)
{
    return is_condition(parsed, parsed->argc, parsed->argv);
}

static bool accept_held(const struct parsed *parsed)
{
    bool has_verb = parsed->argc > 1 && draft_is_listed("deliver|drop|copy", parsed->argv[0]);
    return has_verb || accept_targets(parsed);
}

static bool accept_heal(const struct parsed *parsed)
{
    for (int i = 0; i < parsed->argc; i++) {
        const char *word = parsed->argv[i];
        bool is_fault = word[0] == 'f' && lookup_is_number(word + 1);
        if (!is_fault && !are_targets(parsed, 1, &word)) {
            return false;
        }
    }
    return parsed->argc == 0 || !has_option(parsed, "all");
}

static bool find_slots(void *context, const char *text, uint64_t *slots)
{
    const struct raft_view *view = lookup_nodes(context);
    struct raft_random random;
    struct raft_target target;
    char why[MESSAGE_BYTES];
    raft_random_seed(&random, 1);
    if (raft_target_parse_end(text, view, &random, &target, why, sizeof why) != RAFT_OK) {
        return false;
    }

    *slots = target.clients | (target.later ? RAFT_FAULT_LATER_BIT : 0);
    for (uint32_t i = 0; i < target.count; i++) {
        *slots |= UINT64_C(1) << raft_view_find(view, target.ids[i])->slot;
    }
    return true;
}

static bool accept_fault(const struct parsed *parsed)
{
    static struct raft_fault_line line;
    struct draft draft = *parsed->draft;
    const struct raft_view *view = lookup_nodes(&draft);
    struct raft_fault_site site = {RAFT_FAULT_IN_NODES, .find = find_slots, .context = &draft,
                                   .clients = view->clients};
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        site.ids[view->nodes[i].slot] = view->nodes[i].id;
    }

    memset(&line, 0, sizeof line);
    if (!raft_fault_line_read(&site, parsed->command->name, (uint32_t)parsed->argc, parsed->argv,
                              &line)) {
        return false;
    }

    /* Whether disks and clocks can have a fault depends on the cluster, not on the line. */
    if (line.kind != RAFT_FAULT_PARTITION && line.kind != RAFT_FAULT_LINK) {
        return are_targets(parsed, (int)line.count, line.words);
    }

    struct raft_fault fault;
    return raft_fault_line_make(&site, &line, &fault);
}

static bool accept_partition(const struct parsed *parsed)
{
    /* "n1-n2" alone is refused, because it may be a range or a link. */
    enum raft_partition shape;
    bool is_ambiguous = parsed->argc == 1 && strchr(parsed->argv[0], '-') != NULL &&
                        !raft_partition_parse(parsed->argv[0], &shape);
    return !is_ambiguous && accept_fault(parsed);
}

static bool fits_parameter(const struct parsed *parsed, const char *parameter, const char *word)
{
    if (strcmp(parameter, "NODE") == 0) {
        return is_node(parsed, word);
    }
    if (strcmp(parameter, "POINT") == 0) {
        struct raft_break breakpoint;
        char why[MESSAGE_BYTES];
        return raft_break_read_point(&breakpoint, word, why, sizeof why) == RAFT_OK;
    }
    if (strcmp(parameter, "ID...") == 0) {
        return lookup_is_number(word + strspn(word, "b"));
    }
    if (strcmp(parameter, "N") == 0) {
        return lookup_is_number(word);
    }

    bool is_literal = parameter[0] >= 'a' && parameter[0] <= 'z';
    return !is_literal || strcmp(parameter, word) == 0;
}

/* Compares the arguments with one form of a usage, such as "remove NODE". */
static bool fits_form(const struct parsed *parsed, const char *form)
{
    struct draft parameters = {.count = 0};
    draft_replace(&parameters, 0, 0, form);

    int count = 0;
    while (count < parameters.count && parameters.words[count][0] != '-') {
        count++;
    }

    bool repeats = strstr(form, "...") != NULL;
    if (count == 0 || parsed->argc < count || (parsed->argc > count && !repeats)) {
        return false;
    }

    for (int i = 0; i < parsed->argc; i++) {
        if (!fits_parameter(parsed, parameters.words[i < count ? i : count - 1], parsed->argv[i])) {
            return false;
        }
    }
    return true;
}

static bool accept_subcommand(const struct parsed *parsed)
{
    char form[DRAFT_WORD_BYTES];
    for (const char *forms = parsed->command->usage; draft_next_listed(&forms, form);) {
        if (fits_form(parsed, form)) {
            return parsed->command != &command_export || has_option(parsed, "output");
        }
    }
    return false;
}

static bool accept_arguments(const struct parsed *parsed)
{
    /* A row applies to the command of this name, or else to this kind of first argument. */
    static const struct {
        const char *names;
        bool (*accept)(const struct parsed *parsed);
    } kinds[] = {
        {"up", accept_up},
        {"exec", accept_exec},
        {"test", accept_test},
        {"sim", accept_sim},
        {"held", accept_held},
        {"heal", accept_heal},
        {"partition", accept_partition},
        {"link|disk|clock", accept_fault},
        {"rate|lab", accept_number},
        {"run|connect|config", accept_file},
        {"targets|sup-and-targets", accept_targets},
        {"nodes", accept_node},
        {"clusters", accept_cluster},
        {"conditions", accept_condition},
    };

    const struct command *command = parsed->command;
    const char *kind = command->completes != NULL ? command->completes : "";
    if (command->usage[0] == '\0') {
        return parsed->argc == 0;
    }
    if (parsed->argc < command->args_min ||
        (command->args_max >= 0 && parsed->argc > command->args_max)) {
        return false;
    }

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (draft_is_listed(kinds[i].names, command->name) ||
            draft_is_listed(kinds[i].names, kind)) {
            return kinds[i].accept(parsed);
        }
    }
    return strchr(kind, '|') == NULL || accept_subcommand(parsed);
}

static bool accept_chosen_cluster(const struct parsed *parsed)
{
    const char *name = parsed->draft->cluster;
    if (name[0] == '\0' || is_placeholder(name)) {
        return true;
    }

    /* Such a command would ignore the name. */
    if ((parsed->command->flags & COMMAND_NO_CLUSTER) != 0) {
        return false;
    }

    bool creates = parsed->command == &command_up || parsed->command == &command_connect;
    return creates ? raft_paths_is_name(name) : lookup_is_cluster(name);
}

bool accept_draft(const struct draft *draft)
{
    struct parsed parsed = {.draft = draft, .command = draft_command(draft)};
    if (parsed.command == NULL || draft->is_cut) {
        return false;
    }

    int first = 1;
    if (draft->count > 1 && command_find_verb(parsed.command, draft->words[1]) != NULL) {
        parsed.command = command_find_verb(parsed.command, draft->words[first++]);
    }

    struct draft copy = *draft; /* The parser takes words that are not const. */
    char *argv[DRAFT_WORDS];
    int argc = draft->count - first;
    for (int i = 0; i < argc; i++) {
        argv[i] = copy.words[first + i];
    }
    if ((parsed.command->flags & COMMAND_SIGNALS) != 0) {
        translate_signal(argc, argv);
    }

    char why[MESSAGE_BYTES];
    options_add(&parsed.options, global_options);
    options_add(&parsed.options, parsed.command->options);
    options_add(&parsed.options, command_further_options(parsed.command));
    bool is_parsed = options_parse(&parsed.options, argc, argv, false, why, sizeof why);
    parsed.argc = parsed.options.argc;
    parsed.argv = parsed.options.argv;

    bool is_accepted = is_parsed && accept_chosen_cluster(&parsed) && accept_options(&parsed) &&
                       accept_arguments(&parsed);
    options_free(&parsed.options);
    return is_accepted;
}
