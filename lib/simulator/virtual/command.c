/* SPDX-License-Identifier: MIT
 *
 * The command of a node: its arguments, its environment, and the files that it finds at its start.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "base/words.h"
#include "spec/program.h"
#include "virtual/parts.h"

static size_t count_texts(char *const *list)
{
    size_t count = 0;
    while (list[count] != nullptr) {
        count++;
    }
    return count;
}

static char **copy_list(char *const *from, size_t count)
{
    char **list = (char **)raft_calloc(count + 1, sizeof *list);
    for (size_t i = 0; i < count; i++) {
        list[i] = raft_strdup(from[i]);
    }
    return list;
}

char **raft_command_copy_list(char *const *list)
{
    return copy_list(list, count_texts(list));
}

void raft_command_free_list(char **list)
{
    for (char **text = list; text != nullptr && *text != nullptr; text++) {
        free(*text);
    }
    free((void *)list);
}

char *raft_command_replace_text(const char *text, const char *old, const char *new)
{
    size_t room = strlen(text) + strlen(text) / strlen(old) * strlen(new) + 1;
    char *result = raft_calloc(room, 1);
    char *to = result;
    for (const char *found; (found = strstr(text, old)) != nullptr; text = found + strlen(old)) {
        to = mempcpy(to, text, (size_t)(found - text));
        to = mempcpy(to, new, strlen(new));
    }

    memcpy(to, text, strlen(text) + 1);
    return result;
}

char **raft_command_replace(char *const *list, const char *old, const char *new)
{
    char **copy = (char **)raft_calloc(count_texts(list) + 1, sizeof *copy);
    for (size_t i = 0; list[i] != nullptr; i++) {
        copy[i] = raft_command_replace_text(list[i], old, new);
    }
    return copy;
}

/* Even a variable that the program never reads can change a run, through the use of its heap. So
 * those are dropped that depend on how and where raftctl was called. */
static bool is_dropped(const char *variable)
{
    static const char *const names[] = {
        "_=", "SHLVL=", "PWD=", "OLDPWD=", "GOMAXPROCS=", "PYTHONFAULTHANDLER=", "TMPDIR="};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strncmp(variable, names[i], strlen(names[i])) == 0) {
            return true;
        }
    }
    return false;
}

char **raft_command_environment(char *const *from, const char *folder)
{
    char **list = (char **)raft_calloc(count_texts(from) + 3, sizeof *list);
    char **to = list;
    for (; *from != nullptr; from++) {
        if (!is_dropped(*from)) {
            *to++ = raft_strdup(*from);
        }
    }

    *to++ = raft_strdup("PYTHONFAULTHANDLER=1"); /* for raft_virtual_quit() */
    *to = raft_calloc(PATH_MAX, 1);
    raft_text_append(*to, PATH_MAX, "TMPDIR=%s", folder);
    return list;
}

/* Returns the words with absolute paths for the files of a folder. nullptr: end->text says why. */
static char **settle_words(char *const *argv, const char *folder, struct raft_virtual_end *end)
{
    const struct raft_words_rules rules = {.value = nullptr};
    struct raft_words words = {.count = 0};
    char line[RAFT_SPEC_PROGRAM_BYTES];
    char **list = nullptr;

    if (raft_spec_program_make(argv, count_texts(argv), folder, line, end->text,
                               sizeof end->text) == RAFT_OK &&
        raft_words_split(line, &rules, &words, end->text, sizeof end->text)) {
        list = copy_list(words.words, words.count);
    }

    raft_words_finish(&words);
    return list;
}

bool raft_command_set(struct raft_command *command, char *const *argv, char *const *environment,
                      const char *folder, struct raft_virtual_end *end)
{
    size_t count = count_texts(argv);
    if (count == 0) {
        return raft_virtual_fail(end, RAFT_VIRTUAL_NO_PROGRAM, "no program was specified");
    }
    if (count > RAFT_WORDS_MAX && folder == nullptr) {
        return raft_virtual_fail(end, RAFT_VIRTUAL_NO_PROGRAM, "the command has more than %d words",
                                 RAFT_WORDS_MAX);
    }

    *end = (struct raft_virtual_end){.cause = RAFT_VIRTUAL_NO_PROGRAM};
    char **words = folder != nullptr ? settle_words(argv, folder, end) : copy_list(argv, count);
    if (words == nullptr) {
        return false;
    }

    raft_command_free_list(command->argv);
    raft_command_free_list(command->environment);
    command->argv = words;
    command->environment = raft_command_environment(environment, RAFT_VIRTUAL_FOLDER);
    return true;
}

void raft_command_set_files(struct raft_command *command, const struct raft_virtual_command *from)
{
    command->files = (char **)raft_calloc(2 * from->files_count + 1, sizeof *command->files);
    for (size_t i = 0; i < from->files_count; i++) {
        command->files[2 * i] = raft_strdup(from->files[i].name);
        command->files[2 * i + 1] = raft_strdup(from->files[i].text);
    }
}

void raft_command_find_executable(struct raft_command *command)
{
    const char *name = command->argv[0];
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s", name);
    for (const char *at = strchr(name, '/') == nullptr ? getenv("PATH") : nullptr;
         at != nullptr && *at != 0;) {
        size_t bytes = strcspn(at, ":");
        (void)snprintf(path, sizeof path, "%.*s/%s", (int)bytes, at, name);
        at = access(path, X_OK) == 0 ? nullptr : at + bytes + (at[bytes] == ':');
    }

    if (realpath(path, command->path) == nullptr) {
        command->path[0] = 0;
    }
}

bool raft_command_write_files(const struct raft_command *command, const char *folder,
                              struct raft_virtual_end *end)
{
    char path[PATH_MAX];
    if (command->working[0] == '.') {
        raft_text_format(path, sizeof path, "%s/%s/", folder, command->working);
        raft_file_make_parents(path, 0700);
    }

    for (char *const *file = command->files; file != nullptr && *file != nullptr; file += 2) {
        raft_text_format(path, sizeof path, "%s/%s", folder, file[0]);
        if (access(path, F_OK) == 0) {
            continue;
        }

        raft_file_make_parents(path, 0700);
        if (!raft_file_replace(path, (struct raft_span){file[1], strlen(file[1])}, 0)) {
            return raft_virtual_fail(end, RAFT_VIRTUAL_SYSTEM, "cannot write %s: %s", file[0],
                                     strerror(errno));
        }
    }
    return true;
}

bool raft_virtual_make_links(const struct raft_virtual_program *program, const char *folder,
                             struct raft_virtual_end *end)
{
    char why[RAFT_VIRTUAL_TEXT];
    return raft_project_links_make(&program->links, folder, why, sizeof why) ||
           raft_virtual_fail(end, RAFT_VIRTUAL_SYSTEM, "%s", why);
}

static void free_command(struct raft_command *command)
{
    raft_command_free_list(command->argv);
    raft_command_free_list(command->environment);
    raft_command_free_list(command->files);
    free(command->input.data);
    free(command);
}

void raft_command_destroy(struct raft_command **command)
{
    for (struct raft_command *choice; (choice = (*command)->choices) != nullptr;
         free_command(choice)) {
        (*command)->choices = choice->next;
    }

    free_command(*command);
    *command = nullptr;
}
