/* SPDX-License-Identifier: MIT
 *
 * Every command line that a message of the sources suggests is accepted by the parser.
 *
 * The test reads the string literals of cmd/ and lib/. A command line begins with "raftctl" and a
 * command, and ends at punctuation or where the sentence goes on. If it has a part that is filled
 * in later, such as %s or NODE, only its options and its subcommand are checked.
 */
#include <ctype.h>
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "advice/accept.h"
#include "advice/lookup.h"
#include "base/input.h"
#include "checkout.h"
#include "test/cmd_test.h"

enum { SOURCE_BYTES = 1 << 20 };

static struct {
    uint32_t checked;
    uint32_t rejected;
} lines;

static bool is_plain_word(const char *word)
{
    return word[0] != '-' && word[strspn(word, "abcdefghijklmnopqrstuvwxyz'-")] == '\0';
}

static bool is_open(const char *word)
{
    bool is_placeholder = word[0] != '-' && strpbrk(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != nullptr;
    return is_placeholder || strpbrk(word, "%[./<$'") != nullptr;
}

/* Reads the words up to the first punctuation. Returns whether a part is filled in later. */
static bool read_words(const char *text, struct draft *draft)
{
    char line[DRAFT_TEXT];
    snprintf(line, sizeof line, "%.*s", (int)strcspn(text, ";()`\"\n#&|"), text);

    static const char *const ends[] = {", ", ". ", ": ", "  ", " > "};
    append(line, sizeof line, " ");
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        char *end = strstr(line, ends[i]);
        if (end != nullptr) {
            end[0] = ' ';
            end[1] = '\0';
        }
    }

    *draft = (struct draft){.count = 0};
    draft_replace(draft, 0, 0, line);
    draft->cluster[0] = '\0';

    bool has_open_part = text[strcspn(text, "\"\n")] == '"'; /* A quoted argument follows. */
    for (int i = 0; i < draft->count; i++) {
        has_open_part |= is_open(draft->words[i]);
    }
    return has_open_part;
}

static bool has_known_options(struct draft *draft)
{
    const struct command *command = draft_command(draft);
    if (draft->count > 1 && command_find_verb(command, draft->words[1]) != nullptr) {
        command = command_find_verb(command, draft->words[1]);
    }

    bool are_known = true;
    for (int i = 1; i < draft_end(draft); i++) {
        char *word = draft->words[i];
        char why[256];
        struct options options = {.count = 0};
        options_add(&options, global_options);
        options_add(&options, command->options);
        options_add(&options, command_further_options(command));
        word[strcspn(word, "%")] = '\0';
        (void)options_parse(&options, 1, &word, false, why, sizeof why);
        options_free(&options);
        are_known &= !options.has_unknown;
    }
    return are_known;
}

static bool has_subcommands(const struct command *command)
{
    return command->completes != nullptr && strchr(command->completes, '|') != nullptr;
}

/* Is the line valid if the sentence goes on after so many words? */
static bool is_valid_up_to(struct draft draft, int count, bool has_open_part)
{
    const struct command *command = draft_command(&draft);
    if (count < draft.count) {
        const char *next = draft.words[count];
        if (!is_plain_word(next) || lookup_is_target(&draft, next)) {
            return false;
        }
    }

    /* In "raftctl export writes", the second word is the verb of the sentence. */
    const char *second = draft.count > 1 ? draft.words[1] : "-";
    bool is_subcommand =
        has_subcommands(command) && is_plain_word(second) && second[strlen(second) - 1] != 's';
    if (is_subcommand && !draft_is_listed(command->completes, second)) {
        return false;
    }

    /* A sentence may name a command or a subcommand without its arguments. */
    draft.count = count;
    bool is_name = count <= (has_subcommands(command) ? 2 : 1);
    bool ends_with_option = draft.words[count - 1][0] == '-';
    return is_name || has_open_part || ends_with_option ? has_known_options(&draft)
                                                        : accept_draft(&draft);
}

/* `text` follows "raftctl ". is_order: the sentence says to run it, so it cannot be prose. */
static bool is_valid(const char *text, bool is_order)
{
    struct draft draft;
    bool has_open_part = read_words(text, &draft);
    if (draft_command(&draft) == nullptr) {
        bool is_hidden = command_find(draft.words[0]) != nullptr;
        return !is_order || is_hidden || draft.count == 0 || !is_plain_word(draft.words[0]);
    }

    lines.checked++;
    for (int count = draft.count; count > 0; count--) {
        if (is_valid_up_to(draft, count, has_open_part)) {
            return true;
        }
    }
    return false;
}

static bool follows(const char *start, const char *at, const char *words)
{
    size_t bytes = strlen(words);
    return (size_t)(at - start) >= bytes && strncmp(at - bytes, words, bytes) == 0;
}

static void check_message(const char *path, const char *message)
{
    for (const char *at = message; (at = strstr(at, "raftctl ")) != nullptr; at++) {
        bool is_order = follows(message, at, "with: ") || follows(message, at, "run: ");
        if (!is_valid(at + strlen("raftctl "), is_order)) {
            print_error("%s: not accepted: %.*s\n", path, (int)strcspn(at, "\n"), at);
            lines.rejected++;
        }
    }
}

/* Joins adjacent string literals as the compiler does, and returns what follows them. */
static const char *read_literals(const char *at, char *message)
{
    while (*at == '"') {
        for (at++; *at != '"' && *at != '\0'; at++) {
            bool is_escape = *at == '\\';
            if (is_escape) {
                at++;
            }
            *message++ = is_escape && *at == 'n' ? '\n' : *at;
        }
        at += *at != '\0' ? 1 : 0;
        at += strspn(at, " \n\\");
    }

    /* A macro such as PRIu64 continues the text. */
    if (isupper((unsigned char)*at)) {
        *message++ = '%';
    }
    *message = '\0';
    return at;
}

static int check_file(const char *path, const struct stat *about, int type)
{
    (void)about;
    const char *suffix = strrchr(path, '.');
    if (type != FTW_F || suffix == nullptr || !draft_is_listed(".c|.h", suffix)) {
        return 0;
    }

    static char message[SOURCE_BYTES + 2];
    char why[256];
    char *source = nullptr;
    size_t bytes = 0;
    assert_int_equal(raft_input_read(path, SOURCE_BYTES, &source, &bytes, why, sizeof why),
                     RAFT_OK);

    for (const char *at = source; at != nullptr && *at != '\0';) {
        if (raft_text_starts_with(at, "/*")) {
            at = strstr(at, "*/");
        } else if (*at == '\'') {
            at += at[1] == '\\' ? 3 : 2;
            at += strcspn(at, "'") + 1;
        } else if (*at == '"') {
            at = read_literals(at, message);
            check_message(path, message);
        } else {
            at++;
        }
    }

    free(source);
    return 0;
}

static void the_sources_suggest_only_accepted_lines(void **state)
{
    (void)state;
    assert_int_equal(ftw(CHECKOUT "/cmd", check_file, 8), 0);
    assert_int_equal(ftw(CHECKOUT "/lib", check_file, 8), 0);
    assert_int_equal(lines.rejected, 0);
    assert_true(lines.checked > 300);
}

static void wrong_lines_are_noticed(void **state)
{
    (void)state;
    assert_true(is_valid("-c %s down --wipe, and try again", true));
    assert_true(is_valid("freeze first", true));
    assert_false(is_valid("-c %s down --volumes", true));
    assert_false(is_valid("status leader --format json", true));
    assert_false(is_valid("member list", true));
    assert_false(is_valid("link all latency=5ms", true));
    assert_false(is_valid("destroy", true));
}

int main(void)
{
    static struct call call;
    if (setenv("RAFTCTL_HOME", "/nonexistent/raftctl", 1) != 0) {
        return 1;
    }
    lookup_prepare(&call);

    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_sources_suggest_only_accepted_lines),
        cmocka_unit_test(wrong_lines_are_noticed),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
