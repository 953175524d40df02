/* SPDX-License-Identifier: MIT */
/* Converts the command line of a user's program to the form that a cluster stores: quoted words,
 * with absolute paths for files. Also compares a command line with a stored one. */
#include "spec/program.h"

#include <dirent.h>
#include <fnmatch.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/lookalike.h"
#include "base/text.h"
#include "base/words.h"

#define NO_SHELL "this command line is not run by a shell (to use ~, $, > or |, write sh -c '...')"

/* Makes the absolute path of a name relative to base_dir. Only base_dir and leading ./ and ../ are
 * resolved. Symbolic links in the rest stay: the link of a virtualenv selects its packages, and
 * other links may change before the next start. */
static bool make_absolute(const char *base_dir, const char *name, char path[PATH_MAX])
{
    char dots_path[PATH_MAX];
    char directory[PATH_MAX] = "";
    int dots = 0; /* the bytes of ./ and ../ at its beginning */
    while (strncmp(name + dots, "./", 2) == 0 || strncmp(name + dots, "../", 3) == 0) {
        dots += (int)strcspn(name + dots, "/") + 1;
    }

    (void)snprintf(dots_path, sizeof dots_path, "%s/%.*s", base_dir, dots, name);
    if (name[0] != '/' && realpath(dots_path, directory) == nullptr) {
        return false;
    }

    bool has_slash = name[0] == '/' || strcmp(directory, "/") == 0;
    return snprintf(path, PATH_MAX, "%s%s%s", directory, has_slash ? "" : "/", name + dots) <
           PATH_MAX;
}

bool raft_spec_find_file(const char *base_dir, const char *name, char path[PATH_MAX])
{
    struct stat status;
    return make_absolute(base_dir, name, path) && stat(path, &status) == 0 &&
           S_ISREG(status.st_mode);
}

/* A relative or empty entry of PATH begins in base_dir. */
static bool find_in_path(const char *base_dir, const char *name, char path[PATH_MAX])
{
    for (const char *at = getenv("PATH"); at != nullptr && *at != 0;) {
        char candidate[PATH_MAX];
        size_t bytes = strcspn(at, ":");
        raft_text_format(candidate, sizeof candidate, "%.*s%s%s", (int)bytes, at,
                         bytes > 0 ? "/" : "", name);
        if (raft_spec_find_file(base_dir, candidate, path) && access(path, X_OK) == 0) {
            return true;
        }
        at += bytes + (at[bytes] == ':' ? 1 : 0);
    }
    return false;
}

bool raft_spec_program_is_installed(const char *name)
{
    char path[PATH_MAX];
    return find_in_path(".", name, path);
}

bool raft_spec_program_append(char *line, size_t room, const char *word)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "%+,-./:=@_";
    size_t used = strlen(line);

    bool is_plain = word[0] != 0 && strspn(word, plain) == strlen(word);
    size_t bytes = is_plain ? 0 : strlen("''");
    for (const char *letter = word; *letter != 0; letter++) {
        bytes += *letter == '\'' ? strlen("'\\''") : 1;
    }

    if (used + (used > 0) + bytes >= room) {
        return false;
    }

    char *at = line + used;
    if (used > 0) {
        *at++ = ' ';
    }

    if (is_plain) {
        memcpy(at, word, strlen(word) + 1);
        return true;
    }

    *at++ = '\'';
    for (; *word != 0; word++) {
        if (*word == '\'') { /* A quote is written as '\'' */
            *at++ = '\'';
            *at++ = '\\';
            *at++ = '\'';
        }
        *at++ = *word;
    }

    *at++ = '\'';
    *at = 0;
    return true;
}

enum raft_error raft_spec_program_make(char *const *words, size_t count, const char *base_dir,
                                       char line[RAFT_SPEC_PROGRAM_BYTES], char *message,
                                       size_t message_bytes)
{
    line[0] = 0;
    return raft_spec_program_extend(words, count, base_dir, line, message, message_bytes);
}

/* What a word of a command line names. */
struct found_word {
    bool is_file;      /* a regular file, at `path` */
    bool is_installed; /* a program that PATH has */
    char path[PATH_MAX];
};

/* Returns whether the kernel could execute this file: a binary, or a script with a #! line. */
static bool has_executable_format(const char *path)
{
    char start[sizeof "\177ELF"] = "";
    (void)raft_file_read(path, start, sizeof start); /* An unreadable file matches neither. */
    return strcmp(start, "\177ELF") == 0 || raft_text_starts_with(start, "#!");
}

/* Returns a suffix for the message about a program that does not exist. */
static const char *advise_on_missing(const char *word)
{
    /* A word such as ~/raft or DEBUG=1 was meant for a shell. */
    if (strpbrk(word, "~$=>|") != nullptr) {
        return "; " NO_SHELL;
    }

    return strchr(word, ' ') != nullptr ? "; do not quote a program together with its arguments"
                                        : "";
}

/* Looks further for a program that PATH does not have. */
static enum raft_error find_outside_path(const char *word, struct found_word *found, char *message,
                                         size_t message_bytes)
{
    /* Debian has some servers in a folder that only the PATH of root lists. */
    if (strchr(word, '/') == nullptr && !found->is_file) {
        found->is_file = raft_spec_find_file("/usr/sbin", word, found->path);
    }

    if (!found->is_file) {
        return raft_text_fail(message, message_bytes, RAFT_NOT_FOUND,
                              "cannot find the program \"%s\"%s", word, advise_on_missing(word));
    }

    if (access(found->path, X_OK) != 0) {
        const char *advice = has_executable_format(found->path)
                                 ? "run chmod +x on it"
                                 : "put its interpreter first, such as python3 or go run";
        return raft_text_fail(message, message_bytes, RAFT_PERMISSION, "%s is not executable: %s",
                              word, advice);
    }
    return RAFT_OK;
}

/* Only the nodes can look up a program whose name has a placeholder, such as ./etcd{id}. */
static bool defer_program(const char *word, const char *base_dir, struct found_word *found)
{
    if (found->is_file || raft_recipe_find_node_word(word) == nullptr) {
        return false;
    }

    found->is_file = strchr(word, '/') != nullptr && !raft_recipe_begins_with_word(word) &&
                     make_absolute(base_dir, word, found->path);
    return true;
}

enum raft_error raft_spec_program_locate(const char *name, const char *base_dir,
                                         char path[PATH_MAX], char *message, size_t message_bytes)
{
    if (strchr(name, '/') == nullptr && find_in_path(base_dir, name, path)) {
        return RAFT_OK;
    }

    struct found_word found = {.is_installed = false};
    found.is_file = raft_spec_find_file(base_dir, name, found.path);
    enum raft_error error = find_outside_path(name, &found, message, message_bytes);
    if (error == RAFT_OK) {
        memcpy(path, found.path, sizeof found.path);
    }
    return error;
}

static bool has_wrong_character(const char *word, const struct found_word *found)
{
    if (strpbrk(word, "\n\r\t") != nullptr) {
        return true;
    }

    /* A typographic dash or quote is taken for a mistake, unless a file really has this name. */
    return !found->is_file && raft_text_find_lookalike(word) != nullptr;
}

enum raft_error raft_spec_program_extend(char *const *words, size_t count, const char *base_dir,
                                         char line[RAFT_SPEC_PROGRAM_BYTES], char *message,
                                         size_t message_bytes)
{
    for (size_t i = 0; i < count; i++) {
        struct found_word found = {.is_installed = false};
        found.is_file = raft_spec_find_file(base_dir, words[i], found.path);

        /* As in a shell, only a name without a slash is looked up. */
        bool is_program = line[0] == 0;
        found.is_installed = is_program && strchr(words[i], '/') == nullptr &&
                             raft_spec_program_is_installed(words[i]);
        if (is_program && !found.is_installed && !defer_program(words[i], base_dir, &found)) {
            enum raft_error error = find_outside_path(words[i], &found, message, message_bytes);
            if (error != RAFT_OK) {
                return error;
            }
        }

        if (has_wrong_character(words[i], &found)) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID,
                                  "argument %zu contains a line break, a tab or a typographic "
                                  "character: use a script",
                                  i + 1);
        }

        /* Each node runs in another folder, so a file needs its absolute path. */
        const char *stored = found.is_file && !found.is_installed ? found.path : words[i];
        if (!raft_spec_program_append(line, RAFT_SPEC_PROGRAM_BYTES, stored)) {
            return raft_text_fail(
                message, message_bytes, RAFT_TOO_LARGE,
                "the command line of the program is too long (at most %d bytes): use a script",
                RAFT_SPEC_PROGRAM_BYTES - 1);
        }
    }
    return RAFT_OK;
}

/* An older version may have stored the word with its symbolic links resolved. */
static bool is_same_word(const char *word, const char *stored)
{
    char path[PATH_MAX];
    return strcmp(word, stored) == 0 ||
           (realpath(word, path) != nullptr && strcmp(path, stored) == 0);
}

static size_t count_all(const struct raft_words *words)
{
    return words->count;
}

static size_t count_start(const struct raft_words *words)
{
    size_t count = 1;
    while (count < words->count && words->words[count][0] != '-' &&
           strchr(words->words[count], '{') == nullptr) {
        count++;
    }
    return MIN(count, words->count);
}

static bool has_same_words(const char *line, const char *stored,
                           size_t (*count)(const struct raft_words *words))
{
    const struct raft_words_rules rules = {0};
    struct raft_words words = {0};
    struct raft_words stored_words = {0};
    char message[256];
    bool is_same = raft_words_split(line, &rules, &words, message, sizeof message) &&
                   raft_words_split(stored, &rules, &stored_words, message, sizeof message) &&
                   count(&words) == count(&stored_words);

    for (size_t i = 0; is_same && i < count(&words); i++) {
        is_same = is_same_word(words.words[i], stored_words.words[i]);
    }

    raft_words_finish(&words);
    raft_words_finish(&stored_words);
    return is_same;
}

bool raft_spec_program_is_same(const char *line, const char *stored)
{
    return strcmp(line, stored) == 0 || has_same_words(line, stored, count_all);
}

bool raft_spec_program_has_same_start(const char *line, const char *stored)
{
    return has_same_words(line, stored, count_start);
}

/* Replaces a word that names one of the recipe's files by {folder}/NAME. When a node starts, the
 * placeholder {folder} becomes its folder. */
static void expand_recipe_file(const struct raft_recipe_pairs *files, char **word)
{
    const char *name = *word + (strncmp(*word, "./", 2) == 0 ? 2 : 0);
    char path[sizeof files->list[0].name + 16];
    for (uint32_t i = 0; i < files->count; i++) {
        if (strcmp(name, files->list[i].name) == 0) {
            snprintf(path, sizeof path, "{folder}/%s", files->list[i].name);
            free(*word);
            *word = raft_strdup(path);
            return;
        }
    }
}

enum raft_error raft_spec_program_settle(const char *base_dir, const struct raft_recipe *recipe,
                                         char line[RAFT_SPEC_PROGRAM_BYTES], char *message,
                                         size_t message_bytes)
{
    const struct raft_words_rules rules = {.is_folded = true};
    struct raft_words words;
    enum raft_error error = RAFT_INVALID;
    message[0] = 0;

    if (raft_words_split(line, &rules, &words, message, message_bytes)) {
        for (size_t i = 1; i < words.count; i++) {
            expand_recipe_file(&recipe->files, &words.words[i]);
        }
        error = raft_spec_program_make(words.words, words.count, base_dir, line, message,
                                       message_bytes);
    }

    /* Two kinds of arguments are checked: missing files of a package, and words such as 2>log or
     * $HOME that only a shell would understand. */
    for (size_t i = 1; error == RAFT_OK && i < words.count; i++) {
        char *word = words.words[i];
        /* An argument in /usr, such as a jar, is a file of the recipe's package: it is missing if
         * the package is not installed. Of a class path A:B, only A is checked. */
        if (recipe->package[0] != 0 && strncmp(word, "/usr/", 5) == 0 &&
            strchr(word, '{') == nullptr) {
            word[strcspn(word, ":")] = 0;
            if (access(word, F_OK) != 0) {
                error = raft_text_fail(message, message_bytes, RAFT_NOT_FOUND,
                                       "file %s does not exist", word);
            }
        }

        bool needs_shell = strspn(word, "~$<>|&") > 0 || strncmp(word, "2>", 2) == 0 ||
                           strstr(word, "=$") != nullptr;
        if (needs_shell && strcmp(words.words[i - 1], "-c") != 0) { /* only a warning */
            snprintf(message, message_bytes, "the program receives \"%.60s\" literally: " NO_SHELL,
                     word);
        }
    }

    raft_words_finish(&words);
    return error;
}

/* Returns whether sh or bash has reported a command that PATH lacks, as in "start.sh: 2: pyhton3:
 * not found". A name with a slash is a file instead. */
static bool lacks_command(const char *errors)
{
    regex_t report;
    if (regcomp(&report, "[0-9]: [^ /]+: (command )?not found", REG_EXTENDED | REG_NOSUB) != 0) {
        return false;
    }

    bool is_reported = regexec(&report, errors, 0, nullptr, 0) == 0;
    regfree(&report);
    return is_reported;
}

const char *raft_spec_module_hint(const char *errors, bool is_server, const char *for_file)
{
    if (lacks_command(errors)) {
        return "check that command's name, and the script's #! line";
    }

    /* `python3 -m` prints only the sentence, and an import prints it after the exception's name. */
    bool lacks_module = strstr(errors, "ModuleNotFoundError: ") != nullptr ||
                        strstr(errors, ": No module named ") != nullptr ||
                        strstr(errors, "Error: Cannot find module '") != nullptr;

    /* A server has no data_dir, so in a shared folder its nodes would store the same files. */
    if (lacks_module && is_server) {
        return "install the module, or if it is yours, name its file or directory with --link";
    }
    if (lacks_module) {
        return "install the module, or if it is yours, add --folder .";
    }

    static const char *const signs[] = {"no such file", "ENOENT",      "not found",
                                        "NotFound",     "NoSuchFile",  "not exist",
                                        "not find",     "cannot open", "can't open"};
    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
        if (strcasestr(errors, signs[i]) != nullptr) {
            return for_file;
        }
    }
    return "";
}

/* A directory, which is stored as it was typed, seldom has an extension. */
static bool is_missing_file(const char *word)
{
    const char *name = strrchr(word, '/') != nullptr ? strrchr(word, '/') + 1 : word;
    bool has_extension = name[0] != '\0' && name[0] != '.' && strchr(name, '.') != nullptr;
    return word[0] != '-' && has_extension && access(word, F_OK) != 0;
}

bool raft_spec_missing_file_hint(const char *line, const char *errors, char *hint, size_t bytes)
{
    static const struct raft_words_rules rules = {.value = nullptr};
    struct raft_words words;
    char message[256];
    if (strcasestr(errors, "no such file") == nullptr &&
        strstr(errors, "Cannot find module") == nullptr) {
        return false;
    }

    bool is_found = false;
    bool is_split = raft_words_split(line, &rules, &words, message, sizeof message);
    for (size_t i = 1; is_split && !is_found && i < words.count; i++) {
        const char *word = words.words[i];
        const char *path = strncmp(word, "./", 2) == 0 ? word + 2 : word;
        is_found = is_missing_file(word) && strstr(errors, path) != nullptr;
        if (is_found) {
            raft_text_format(hint, bytes, "%.60s does not exist; check its name", word);
        }
    }

    raft_words_finish(&words);
    return is_found;
}

/* Counts the .proto files of a folder that are not `path`, and writes the last one there. */
static uint32_t count_protos(const char *folder, char path[PATH_MAX])
{
    DIR *files = opendir(folder);
    uint32_t count = 0;
    for (const char *name; (name = raft_file_next(&files)) != nullptr;) {
        char found[PATH_MAX];
        raft_text_format(found, sizeof found, "%s/%s", folder, name);
        if (fnmatch("*.proto", name, FNM_PERIOD) == 0 && !raft_file_is_same(found, path)) {
            memcpy(path, found, sizeof found);
            count++;
        }
    }

    return count;
}

bool raft_spec_find_only_proto(const struct raft_spec *spec, char path[PATH_MAX])
{
    struct raft_words words;
    char why[128];
    path[0] = 0;
    uint32_t count = count_protos(spec->program_folder, path);

    bool is_split =
        raft_words_split(spec->program, &(struct raft_words_rules){0}, &words, why, sizeof why);
    for (size_t i = 0; is_split && i < words.count; i++) {
        if (words.words[i][0] == '/') {
            *strrchr(words.words[i], '/') = 0;
            count += count_protos(words.words[i], path);
        }
    }

    raft_words_finish(&words);
    return count == 1;
}
