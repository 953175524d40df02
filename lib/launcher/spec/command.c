/* SPDX-License-Identifier: MIT */
/* Composes the command line of a node, finds its program, and guards the recipe's flags. */
#include "spec/command.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/text.h"
#include "spec/confine.h"
#include "spec/program.h"

enum { WHY_BYTES = 256 };

size_t raft_command_flags_offset(const char *line)
{
    return raft_text_starts_with(line, "java ") ? strlen("java") : strlen(line);
}

/* A stored line has only the quotes of raft_spec_program_append(). */
static size_t measure_first_word(const char *line)
{
    bool is_quoted = false;
    size_t bytes = 0;
    for (; line[bytes] != 0 && (is_quoted || line[bytes] != ' '); bytes++) {
        if (line[bytes] == '\'') {
            is_quoted = !is_quoted;
        } else if (!is_quoted && line[bytes] == '\\' && line[bytes + 1] != 0) {
            bytes++;
        }
    }
    return bytes;
}

struct raft_command_line raft_command_of(const struct raft_spec *spec,
                                         const struct raft_spec_node *node)
{
    struct raft_command_line command = {""};
    const char *rest = spec->program;
    if (node->program[0] != 0) {
        bool fits = raft_spec_program_append(command.line, sizeof command.line, node->program);
        ASSERT(fits);
        rest += measure_first_word(rest);
    }

    const char *tail = MAX(rest, spec->program + raft_command_flags_offset(spec->program));
    raft_text_append(command.line, sizeof command.line, "%.*s%s%s%s", (int)(tail - rest), rest,
                     node->arguments[0] != 0 ? " " : "", node->arguments, tail);
    return command;
}

enum raft_error raft_command_set_program(struct raft_spec_node *node, const char *name,
                                         const char *base_dir, char *message, size_t message_bytes)
{
    char path[PATH_MAX];
    enum raft_error error = raft_spec_program_locate(name, base_dir, path, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    if (strlen(path) >= sizeof node->program) {
        return raft_text_fail(message, message_bytes, RAFT_TOO_LARGE,
                              "the path of a node's program can have at most %zu bytes",
                              sizeof node->program - 1);
    }

    memcpy(node->program, path, strlen(path) + 1);
    return RAFT_OK;
}

enum raft_error raft_command_set_arguments(struct raft_spec_node *node, char *const *words,
                                           size_t count, const char *base_dir, char *message,
                                           size_t message_bytes)
{
    /* The first word of a line would be looked up as a program, so a stand-in takes its place. */
    char line[RAFT_SPEC_PROGRAM_BYTES] = "-";
    enum raft_error error =
        raft_spec_program_extend(words, count, base_dir, line, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    const char *arguments = count > 0 ? line + strlen("- ") : "";
    if (strlen(arguments) >= sizeof node->arguments) {
        return raft_text_fail(message, message_bytes, RAFT_TOO_LARGE,
                              "the arguments of a node can have at most %zu bytes; use a script",
                              sizeof node->arguments - 1);
    }

    if (!raft_recipe_check_words(arguments, RAFT_RECIPE_IN_NODE, message, message_bytes)) {
        return RAFT_INVALID;
    }

    memcpy(node->arguments, arguments, strlen(arguments) + 1);
    return RAFT_OK;
}

/* Call raft_words_finish() in any case. */
static bool split_command(const struct raft_spec *spec, const struct raft_spec_node *node,
                          const char *folder, struct raft_words *command, char *why,
                          size_t why_bytes)
{
    if (!raft_spec_has_recipe(spec)) {
        return raft_words_split(raft_command_of(spec, node).line, &(struct raft_words_rules){0},
                                command, why, why_bytes);
    }

    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    const struct raft_recipe_words words = {recipe, spec, node, .folder = folder};
    bool is_split = raft_recipe_read(spec, "recipe", recipe, why, why_bytes) == RAFT_OK &&
                    raft_recipe_command(&words, command, why, why_bytes);
    free(recipe);
    return is_split;
}

enum raft_error raft_command_find_program(const struct raft_spec *spec,
                                          const struct raft_spec_node *node, const char *folder,
                                          char path[PATH_MAX], char *message, size_t message_bytes)
{
    const char *working = spec->program_folder[0] != 0 ? spec->program_folder : folder;
    struct raft_words command = {.count = 0};
    char found[PATH_MAX];

    enum raft_error error = RAFT_INVALID;
    if (split_command(spec, node, folder, &command, message, message_bytes)) {
        const char *name = command.count > 0 ? command.words[0] : "";
        error = raft_spec_program_locate(name, working, found, message, message_bytes);
    }
    raft_words_finish(&command);

    if (error == RAFT_OK && realpath(found, path) == nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_NOT_FOUND, "cannot use %s: %s", found,
                              strerror(errno));
    }
    return error;
}

static bool lacks_port(const struct raft_spec *spec, const char *line)
{
    uint32_t ports = raft_recipe_count_ports(line);
    return ports > MAX(1, MAX(raft_recipe_count_ports(spec->program),
                              raft_recipe_count_ports(spec->recipe)));
}

const char *raft_command_find_problem(const struct raft_spec *spec,
                                      const struct raft_spec_node *node)
{
    if (node->program[0] != 0 && !raft_spec_runs_program(spec)) {
        return "program: only stdio nodes, embedded nodes and socket servers run a program";
    }

    if (node->arguments[0] == 0) {
        return nullptr;
    }

    if (!raft_spec_runs_program(spec) || !raft_spec_has_recipe(spec)) {
        return "arguments: only socket servers and embedded nodes can have their own";
    }

    if (lacks_port(spec, node->arguments)) {
        return "arguments: a node has only the ports that the cluster's command or recipe uses";
    }
    return nullptr;
}

/* -- fixed flags --------------------------------------------------------------------------------*/

/* As in Go's flag package, the number of dashes does not matter. */
static bool is_flag(const char *word, const char *flag)
{
    const char *name = flag + strspn(flag, "-");
    const char *given = word + strspn(word, "-");
    size_t bytes = strcspn(given, "=");
    return given > word && bytes == strlen(name) && strncmp(given, name, bytes) == 0;
}

bool raft_command_lists(const char *list, const char *word)
{
    char name[RAFT_RECIPE_RULE_BYTES];
    bool has_dash = word[0] == '-';
    word += strspn(word, "-");
    raft_text_format(name, sizeof name, "%.*s", (int)strcspn(word, "="), word);

    for (const char *at = list; *at != 0; at += strspn(at, " \n")) {
        char pattern[RAFT_RECIPE_RULE_BYTES];
        size_t bytes = strcspn(at, " \n");
        raft_text_format(pattern, sizeof pattern, "%.*s", (int)bytes, at);
        at += bytes;

        if ((pattern[0] == '-') == has_dash &&
            fnmatch(pattern + strspn(pattern, "-"), name, has_dash ? 0 : FNM_CASEFOLD) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns whether the word after the flag at this index is its value. */
static bool has_separate_value(const struct raft_words *command, size_t index)
{
    return strchr(command->words[index], '=') == nullptr && index + 1 < command->count &&
           command->words[index + 1][0] != '-';
}

const char *raft_command_value_at(const struct raft_words *command, size_t index)
{
    const char *equals = strchr(command->words[index], '=');
    if (equals != nullptr) {
        return equals + 1;
    }
    return has_separate_value(command, index) ? command->words[index + 1] : nullptr;
}

/* Returns the last value of a flag: "" if it has none, and nullptr if the command lacks the flag.
 */
static const char *find_value(const struct raft_words *command, const char *flag)
{
    const char *value = nullptr;
    for (size_t i = 1; i < command->count; i++) {
        if (is_flag(command->words[i], flag)) {
            const char *given = raft_command_value_at(command, i);
            value = given != nullptr ? given : "";
        }
    }
    return value;
}

bool raft_command_read_flag(const char *line, const char *flag, char *value, size_t value_bytes)
{
    struct raft_words words;
    char why[WHY_BYTES];

    /* A line that cannot be split is refused when it is run. */
    (void)raft_words_split(line, &(struct raft_words_rules){.is_folded = true}, &words, why,
                           sizeof why);
    const char *found = find_value(&words, flag);
    bool has_flag = found != nullptr;
    raft_text_format(value, value_bytes, "%s", has_flag ? found : "");

    raft_words_finish(&words);
    return has_flag;
}

static bool is_conflict(const char *value, const char *other)
{
    return value != nullptr && other != nullptr && strcmp(value, other) != 0;
}

static bool is_change(const char *value, const char *other)
{
    return (value == nullptr) != (other == nullptr) || is_conflict(value, other);
}

static struct raft_fixed_flag find_flag(const char *fixed, const char *line, const char *other,
                                        bool (*differs)(const char *value, const char *other))
{
    static const struct raft_words_rules rules = {.is_folded = true};
    struct raft_words flags;
    struct raft_words words;
    struct raft_words other_words;
    char why[WHY_BYTES];

    /* A line that cannot be split is refused when it is run. */
    (void)raft_words_split(fixed, &rules, &flags, why, sizeof why);
    (void)raft_words_split(line, &rules, &words, why, sizeof why);
    (void)raft_words_split(other, &rules, &other_words, why, sizeof why);

    struct raft_fixed_flag found = {""};
    for (size_t i = 0; found.name[0] == 0 && i < flags.count; i++) {
        const char *value = find_value(&words, flags.words[i]);
        const char *other_value = find_value(&other_words, flags.words[i]);
        if (differs(value, other_value)) {
            raft_text_format(found.name, sizeof found.name, "%s", flags.words[i]);
        }
    }

    raft_words_finish(&flags);
    raft_words_finish(&words);
    raft_words_finish(&other_words);
    return found;
}

struct raft_fixed_flag raft_command_find_conflict(const char *fixed, const char *line,
                                                  const char *other)
{
    return find_flag(fixed, line, other, is_conflict);
}

static void add_fixed_flags(const struct raft_spec *spec, char *flags, size_t bytes)
{
    struct raft_recipe *recipe = raft_recipe_peek(spec);
    if (recipe != nullptr) {
        raft_text_append(flags, bytes, " %s", recipe->fixed);
    }
    free(recipe);
}

/* A flag that leads outside the cluster keeps the node from starting, so it must be correctable. */
static struct raft_fixed_flag find_changed_flag(const char *fixed, const struct raft_spec *former,
                                                const struct raft_spec_node *node,
                                                const char *after)
{
    const struct raft_command_line before = raft_command_of(former, node);
    for (const char *at = fixed; *at != 0; at += strspn(at, " \n")) {
        struct raft_fixed_flag flag;
        size_t bytes = strcspn(at, " \n");
        raft_text_format(flag.name, sizeof flag.name, "%.*s", (int)bytes, at);
        at += bytes;

        if (find_flag(flag.name, before.line, after, is_change).name[0] != 0 &&
            !raft_confine_refuses_flag(former, node, flag.name)) {
            return flag;
        }
    }
    return (struct raft_fixed_flag){""};
}

enum raft_error raft_command_check_change(const struct raft_spec *former,
                                          const struct raft_spec *wanted, char *message,
                                          size_t message_bytes)
{
    char fixed[2 * RAFT_RECIPE_TEXT_BYTES + 2] = "";
    add_fixed_flags(former, fixed, sizeof fixed);
    add_fixed_flags(wanted, fixed, sizeof fixed);

    for (uint32_t i = 0; i < wanted->nodes_count; i++) {
        const struct raft_spec_node *node = raft_spec_find(former, wanted->nodes[i].id);
        if (node == nullptr) {
            continue;
        }

        const struct raft_command_line after = raft_command_of(wanted, &wanted->nodes[i]);
        struct raft_fixed_flag flag = find_changed_flag(fixed, former, node, after.line);
        if (flag.name[0] != 0) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID,
                                  "the recipe marks %s as fixed, because the data of n%u depends "
                                  "on it; keep that argument as it is",
                                  flag.name, node->id);
        }
    }
    return RAFT_OK;
}

enum raft_error raft_command_check_refused(const struct raft_spec *spec, const char *arguments,
                                           char *message, size_t message_bytes)
{
    /* Each reader of cluster.json gets here, and most recipes need not be parsed. */
    if (arguments[0] == 0 || strstr(spec->recipe, "\"refuse\"") == nullptr) {
        return RAFT_OK;
    }

    /* The first word of a line is no flag. */
    struct raft_command_line command;
    raft_text_format(command.line, sizeof command.line, "- %s", arguments);

    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    enum raft_error error = raft_recipe_read(spec, "recipe", recipe, message, message_bytes);
    struct raft_fixed_flag flag = find_flag(recipe->refused_names, command.line, "", is_change);
    if (error == RAFT_OK && flag.name[0] != 0) {
        error = raft_text_fail(message, message_bytes, RAFT_INVALID, "the recipe refuses %s: %s",
                               flag.name, recipe->refusal);
    }

    free(recipe);
    return error;
}

/* -- flags for one start ------------------------------------------------------------------------*/

static void read_once_flags(const struct raft_spec *spec, char flags[RAFT_RECIPE_RULE_BYTES])
{
    flags[0] = 0;
    struct raft_recipe *recipe = raft_recipe_peek(spec);
    if (recipe != nullptr) {
        /* A recipe of etcd may be older than the field. */
        bool is_implied = recipe->is_etcd && recipe->once[0] == 0;
        raft_text_format(flags, RAFT_RECIPE_RULE_BYTES, "%s",
                         is_implied ? "--force-new-cluster" : recipe->once);
    }
    free(recipe);
}

static bool is_any_flag(const char *word, const struct raft_words *flags)
{
    for (size_t i = 0; i < flags->count; i++) {
        if (is_flag(word, flags->words[i])) {
            return true;
        }
    }
    return false;
}

void raft_command_take_once(const struct raft_spec *spec, char *line, char *once, size_t bytes)
{
    static const struct raft_words_rules rules = {.is_folded = true};
    char list[RAFT_RECIPE_RULE_BYTES];
    char why[WHY_BYTES];
    struct raft_words flags;
    struct raft_words words;
    read_once_flags(spec, list);

    /* A line that cannot be split is refused when it is run. */
    (void)raft_words_split(list, &rules, &flags, why, sizeof why);
    (void)raft_words_split(line, &(struct raft_words_rules){0}, &words, why, sizeof why);

    char *lasting = raft_calloc(1, bytes);
    bool is_value = false; /* of a flag for one start */
    once[0] = 0;
    for (size_t i = 0; i < words.count; i++) {
        bool is_once = is_any_flag(words.words[i], &flags);
        (void)raft_spec_program_append(is_once || is_value ? once : lasting, bytes,
                                       words.words[i]); /* The whole line has fitted. */
        is_value = is_once && has_separate_value(&words, i);
    }

    if (once[0] != 0) {
        memcpy(line, lasting, bytes);
    }

    free(lasting);
    raft_words_finish(&flags);
    raft_words_finish(&words);
}

enum raft_error raft_command_check_once(const struct raft_spec *spec, char *message,
                                        size_t message_bytes)
{
    char flags[RAFT_RECIPE_RULE_BYTES];
    read_once_flags(spec, flags);

    for (uint32_t i = 0; flags[0] != 0 && i < spec->nodes_count; i++) {
        const struct raft_command_line command = raft_command_of(spec, &spec->nodes[i]);
        struct raft_fixed_flag flag = find_flag(flags, command.line, "", is_change);
        if (flag.name[0] != 0) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID,
                                  "%s applies to one start only, so n%u cannot keep it; omit it, "
                                  "and run: raftctl restart n%u -- %s",
                                  flag.name, spec->nodes[i].id, spec->nodes[i].id, flag.name);
        }
    }
    return RAFT_OK;
}
