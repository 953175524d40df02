/* SPDX-License-Identifier: MIT */
/* Judges the paths and addresses in a server's command, and in the files that it loads. */
#include "spec/confine.h"

#include <ctype.h>
#include <fnmatch.h>
#include <libgen.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/process.h"
#include "base/text.h"
#include "spec/command.h"
#include "spec/program.h"
#include "spec/recipe_fields.h"

#define BLANKS      " \t\r\n"
#define PUNCTUATION BLANKS ":={}[](),;"

struct inspection {
    struct raft_recipe_words words;
    const struct raft_recipe_confine *lists;
    bool is_inherited; /* the lists come from a bundled recipe */
    const char *only;  /* the one flag to check; nullptr = all */
    char *message;
    size_t message_bytes;
};

bool raft_confine_leaves_folder(const char *path)
{
    /* A server may expand a variable or a home directory. */
    if (strspn(path, "/$~") > 0 || strstr(path, "..") != nullptr) {
        return true;
    }

    /* It may also take a list or a URL, such as "stderr,/var/log/a" or "file:///var/log/a". */
    return strstr(path, ",/") != nullptr || strstr(path, ":/") != nullptr;
}

static bool is_own_path(const struct inspection *inspection, const char *path)
{
    /* Such a path was made for this cluster before it was refused, and holds the node's data. */
    if (inspection->is_inherited && strstr(path, "{id}") != nullptr) {
        return true;
    }

    if (raft_confine_leaves_folder(path)) {
        return false;
    }

    char name[RAFT_PROJECT_NAMES_BYTES];
    return !raft_project_links_clean(path, name) ||
           !raft_project_links_cover(&inspection->words.spec->project_links, name);
}

/* Accepts a list such as "n1=http://{host}:{port},{peers}". */
static bool is_own_address(const char *address)
{
    regex_t own;
    int error = regcomp(&own,
                        "^(([^,=]+=)?([a-z]+://)?(([{]host[}]|127[.]0[.]0[.]1|localhost):)?"
                        "[{](host|port[2-6]?|all|peers)[}](,|$))+$",
                        REG_EXTENDED | REG_NOSUB);
    ASSERT(error == 0);

    bool is_own = regexec(&own, address, 0, nullptr, 0) == 0;
    regfree(&own);
    return is_own;
}

/* Returns why a flag or a key is refused, or nullptr. `value` is nullptr if it has none. */
static const char *find_reason(const struct inspection *inspection, const char *name,
                               const char *value)
{
    const struct raft_recipe_confine *lists = inspection->lists;
    if (raft_command_lists(lists->unchecked, name)) {
        return "it loads settings that can replace the cluster's directories and addresses; "
               "instead, pass the settings that you need as flags after --";
    }

    if (raft_command_lists(lists->paths, name) &&
        (value == nullptr || !is_own_path(inspection, value))) {
        return "the server would change or delete files outside the node's directory; omit it, or "
               "give a log an unused relative name (RAFTCTL_HOME moves the whole cluster)";
    }

    if (raft_command_lists(lists->addresses, name) &&
        (value == nullptr || !is_own_address(value))) {
        return "it can lead outside the cluster; omit it, because raftctl chooses the addresses "
               "and the storage";
    }
    return nullptr;
}

/* Copies the next word or quoted string of a line, and moves *at behind it. False: the rest of the
 * line is empty or a comment. */
static bool read_token(const char *line, const char **at, char token[PATH_MAX])
{
    const char *start = *at + strspn(*at, PUNCTUATION);
    bool follows_blank = start == line || isspace((unsigned char)start[-1]);
    if (*start == 0 || (follows_blank && (*start == '#' || raft_text_starts_with(start, "//")))) {
        return false;
    }

    if (*start != '"' && *start != '\'') {
        *at = start + strcspn(start, PUNCTUATION);
        raft_text_format(token, PATH_MAX, "%.*s", (int)(*at - start), start);
        return true;
    }

    const char *end = start + 1;
    while (*end != 0 && *end != *start) {
        end += end[0] == '\\' && end[1] != 0 ? 2 : 1;
    }
    raft_text_format(token, PATH_MAX, "%.*s", (int)(end - start - 1), start + 1);
    *at = *end != 0 ? end + 1 : end;
    return true;
}

/* `place` names the file or the flag that holds this line of settings. */
static bool check_line(const struct inspection *inspection, const char *line, const char *place)
{
    char key[PATH_MAX];
    char value[PATH_MAX];
    bool is_value = false;

    for (const char *at = line; read_token(line, &at, key);) {
        const char *next = at + strspn(at, BLANKS);
        const char *rest = at;
        bool has_value = read_token(line, &rest, value);

        /* A word before a comma or a closing bracket is an item of a list. */
        bool is_key = !is_value && strspn(next, ",]") == 0 && key[0] != '-';
        const char *reason = nullptr;
        if (is_key) {
            reason = find_reason(inspection, key, has_value ? value : nullptr);
        }

        if (reason != nullptr) {
            raft_text_format(inspection->message, inspection->message_bytes,
                             "the recipe refuses %.40s in %s: %s", key, place, reason);
            return false;
        }

        /* A bracket after the separator opens a block, which begins with a key. */
        is_value = strspn(next, ":=") > 0 && strspn(next + strspn(next, BLANKS ":="), "{[") == 0;
    }
    return true;
}

/* A file that cannot be read is left to the server, which reports it. */
static bool check_file(const struct inspection *inspection, const char *base, const char *name)
{
    char path[PATH_MAX];
    FILE *file = raft_spec_find_file(base, name, path) ? fopen(path, "re") : nullptr;
    if (file == nullptr) {
        return true;
    }

    char *line = nullptr;
    size_t room = 0;
    bool is_fine = true;
    for (size_t number = 1; is_fine && getline(&line, &room, file) > 0; number++) {
        char place[PATH_MAX + 32];
        raft_text_format(place, sizeof place, "%s:%zu", path, number);
        const char *text = raft_text_starts_with(line, "\xef\xbb\xbf") ? line + 3 : line;
        is_fine = check_line(inspection, text, place);
    }

    free(line);
    (void)fclose(file); /* It was only read. */
    return is_fine;
}

/* The value of such a flag is a file, a directory of files, or the settings themselves. */
static bool check_settings(const struct inspection *inspection, const char *flag, const char *value)
{
    const struct raft_spec *spec = inspection->words.spec;
    if (!check_line(inspection, value, flag)) {
        return false;
    }

    /* A relative name reaches the user's files only through the working directory or a link. */
    const char *base =
        spec->program_folder[0] != 0 ? spec->program_folder : spec->project_links.folder;
    if (value[0] != '/' && base[0] == 0) {
        return true;
    }

    char *name = raft_recipe_text(&inspection->words, value);
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/%s", name[0] == '/' ? "" : base, name);
    bool is_fine = check_file(inspection, base, name);
    free(name);

    /* Servers skip the other files of a directory, such as old copies and certificates. */
    DIR *files = opendir(path);
    for (const char *file; (file = raft_file_next(&files)) != nullptr;) {
        if (is_fine && fnmatch("*.@(hcl|json)", file, FNM_EXTMATCH) == 0) {
            is_fine = check_file(inspection, path, file);
        }
    }
    return is_fine;
}

static bool check_command(const struct inspection *inspection, const struct raft_words *command)
{
    char flag[RAFT_RECIPE_RULE_BYTES] = "";
    for (size_t i = 1; i < command->count; i++) {
        const char *value = command->words[i];
        bool is_flag = value[0] == '-';
        if (is_flag) {
            raft_text_format(flag, sizeof flag, "%.*s", (int)strcspn(value, "="), value);
            value = raft_command_value_at(command, i);
        }

        if (inspection->only != nullptr && !raft_command_lists(inspection->only, flag)) {
            continue;
        }

        const char *reason = is_flag ? find_reason(inspection, flag, value) : nullptr;
        if (reason != nullptr) {
            raft_text_format(inspection->message, inspection->message_bytes,
                             "the recipe refuses %s: %s", flag, reason);
            return false;
        }

        bool has_settings =
            value != nullptr && raft_command_lists(inspection->lists->settings, flag);
        if (has_settings && !check_settings(inspection, flag, value)) {
            return false;
        }
    }
    return true;
}

/* Returns whether a cluster has the package of this recipe, and each argument of its command. */
static bool runs_recipe(const struct raft_recipe_words *words, const struct raft_tree *bundled)
{
    const struct raft_tree *package = raft_tree_find(bundled, "package");
    const struct raft_tree *run = raft_tree_find(bundled, "run");
    if (package == nullptr || run == nullptr ||
        strcmp(package->text, words->recipe->package) != 0) {
        return false;
    }

    struct raft_words arguments;
    char why[128];
    bool has_all =
        raft_words_split(run->text, &(struct raft_words_rules){}, &arguments, why, sizeof why);
    for (size_t i = 1; has_all && i < arguments.count; i++) {
        has_all = strstr(words->spec->program, arguments.words[i]) != nullptr;
    }

    raft_words_finish(&arguments);
    return has_all;
}

static void inherit_lists(const struct raft_recipe_words *words, struct raft_recipe *recipe)
{
    char program[PATH_MAX];
    char folder[PATH_MAX];
    if (recipe->package[0] == 0 || !raft_process_program(program, sizeof program)) {
        return;
    }

    raft_text_format(folder, sizeof folder, "%s/" RAFT_RECIPE_BUNDLED, dirname(program));
    DIR *files = opendir(folder);
    for (const char *file; (file = raft_file_next(&files)) != nullptr;) {
        char path[PATH_MAX];
        char why[128];
        struct raft_tree *root = nullptr;
        raft_text_format(path, sizeof path, "%s/%s", folder, file);

        if (raft_tree_read(path, &root, why, sizeof why) == RAFT_OK && runs_recipe(words, root) &&
            raft_tree_find(root, "confine") != nullptr) {
            struct raft_fields fields = {
                .message = why, .message_bytes = sizeof why, .form = IN_FILE, .into = recipe};
            raft_recipe_take_confine(&fields, raft_tree_find(root, "confine"));
        }
        raft_tree_free(&root);
    }
}

static enum raft_error check_node(const struct raft_spec *spec, const struct raft_spec_node *node,
                                  const char *only, char *message, size_t message_bytes)
{
    if (!raft_spec_has_recipe(spec) || !raft_spec_runs_program(spec)) {
        return RAFT_OK;
    }

    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    if (raft_recipe_read(spec, "recipe", recipe, message, message_bytes) != RAFT_OK) {
        free(recipe);
        return RAFT_INVALID;
    }

    /* The files in the node's directory are the recipe's own, so {folder} leads nowhere. */
    const struct inspection inspection = {.words = {recipe, spec, node, .folder = "/dev/null"},
                                          .only = only,
                                          .lists = &recipe->confine,
                                          .is_inherited = !recipe->confine.is_given,
                                          .message = message,
                                          .message_bytes = message_bytes};
    if (inspection.is_inherited) {
        inherit_lists(&inspection.words, recipe);
    }

    struct raft_words command;
    bool is_fine = raft_words_split(raft_command_of(spec, node).line,
                                    &(struct raft_words_rules){.is_folded = true}, &command,
                                    message, message_bytes) &&
                   check_command(&inspection, &command);

    raft_words_finish(&command);
    free(recipe);
    return is_fine ? RAFT_OK : RAFT_INVALID;
}

enum raft_error raft_confine_check(const struct raft_spec *spec, const struct raft_spec_node *node,
                                   char *message, size_t message_bytes)
{
    return check_node(spec, node, nullptr, message, message_bytes);
}

bool raft_confine_refuses_flag(const struct raft_spec *spec, const struct raft_spec_node *node,
                               const char *flag)
{
    char why[128];
    return check_node(spec, node, flag, why, sizeof why) != RAFT_OK;
}

enum raft_error raft_confine_check_all(const struct raft_spec *spec, char *message,
                                       size_t message_bytes)
{
    enum raft_error error = RAFT_OK;
    for (uint32_t i = 0; error == RAFT_OK && i < spec->nodes_count; i++) {
        error = raft_confine_check(spec, &spec->nodes[i], message, message_bytes);
    }
    return error;
}
