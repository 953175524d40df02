/* SPDX-License-Identifier: MIT
 *
 * The command line of a user's program, as it is stored.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "spec/program.h"
#include "unit/files_fixture.h"
#include "unit/skip.h"

static char folder[PATH_MAX]; /* has the file v1.py, the link current.py and the folder sub */
static char line[RAFT_SPEC_PROGRAM_BYTES];
static char message[256];

static int make_folder(void **state)
{
    char name[TEMP_PATH_BYTES];
    (void)state;
    return realpath(temp_folder(name), folder) == nullptr || chdir(folder) != 0 ||
           close(creat("v1.py", 0700)) != 0 || symlink("v1.py", "current.py") != 0 ||
           mkdir("sub", 0700) != 0;
}

static int remove_folder(void **state)
{
    (void)state;
    return unlink("v1.py") | unlink("current.py") | rmdir("sub") | rmdir(folder);
}

static enum raft_error settle(const char *from, const char *typed)
{
    snprintf(line, sizeof line, "%.*s", (int)sizeof line - 1, typed);
    static const struct raft_recipe none;
    return raft_spec_program_settle(from, &none, line, message, sizeof message);
}

static const char *in_folder(const char *before, const char *name)
{
    static char text[2 * PATH_MAX];
    snprintf(text, sizeof text, "%s%s/%s", before, folder, name);
    return text;
}

static void a_path_becomes_absolute_and_keeps_its_links(void **state)
{
    (void)state;
    assert_int_equal(settle(".", "./current.py"), RAFT_OK);
    assert_string_equal(line, in_folder("", "current.py"));
    assert_int_equal(settle("sub/", "sh .././current.py"), RAFT_OK);
    assert_string_equal(line, in_folder("sh ", "current.py"));
    assert_int_equal(settle("sub/", in_folder("", "current.py")), RAFT_OK);
    assert_string_equal(line, in_folder("", "current.py"));
    assert_int_equal(settle(".", "sh . sub '' other.py"), RAFT_OK);
    assert_string_equal(line, "sh . sub '' other.py");
}

static void a_stored_line_may_have_the_target_of_a_link(void **state)
{
    (void)state;
    assert_int_equal(settle(".", "sh current.py"), RAFT_OK);
    assert_true(raft_spec_program_is_same(line, in_folder("sh ", "current.py")));
    assert_true(raft_spec_program_is_same(line, in_folder("sh ", "v1.py")));
    assert_true(raft_spec_program_is_same(line, in_folder("sh '", "v1.py'")));
    assert_false(raft_spec_program_is_same(line, in_folder("sh ", "v2.py")));
    assert_false(raft_spec_program_is_same(line, in_folder("sh ", "v1.py -x")));
    assert_false(raft_spec_program_is_same(line, ""));
}

static void words_for_a_shell_get_a_hint(void **state)
{
    static const char *const hinted[] = {"sh a 2>log", "sh a > log", "sh ~/a",
                                         "sh $PWD/a",  "sh a | tee", "sh a --at=$HOME"};
    (void)state;
    for (size_t i = 0; i < sizeof hinted / sizeof hinted[0]; i++) {
        assert_int_equal(settle(".", hinted[i]), RAFT_OK);
        assert_non_null(strstr(message, "not run by a shell"));
    }
    assert_int_equal(settle(".", "sh -c '$PWD/a 2>log' 2 ''"), RAFT_OK);
    assert_string_equal(message, "");
    assert_int_equal(settle(".", "sh -c 'a\nb'"), RAFT_INVALID);
    assert_int_equal(settle(".", "DEBUG=1 sh"), RAFT_NOT_FOUND);
    assert_non_null(strstr(message, "not run by a shell"));
}

static void a_stored_path_may_have_any_character(void **state)
{
    static struct raft_spec spec;
    static struct raft_spec stored;
    struct raft_spec_options options = {
        .name = "x", .nodes = 1, .program = "sh '/a \u2013 b'", .program_folder = "/a\u2019s\tb"};
    (void)state;
    assert_int_equal(raft_spec_make(&options, &spec, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_spec_write("c.json", &spec, message, sizeof message), RAFT_OK);
    enum raft_error error = raft_spec_read("c.json", &stored, message, sizeof message);
    assert_int_equal(rename("c.json", "a\u2013b"), 0);
    enum raft_error typed = settle(".", "sh 'a\u2013b'");
    assert_int_equal(unlink("a\u2013b"), 0);
    assert_int_equal(error, RAFT_OK);
    assert_string_equal(stored.program, options.program);
    assert_string_equal(stored.program_folder, options.program_folder);
    assert_int_equal(typed, RAFT_OK);
    assert_int_equal(settle(".", "sh 'a\u2013b'"), RAFT_INVALID);
    spec.program_folder[1] = '\xe9';
    assert_int_equal(raft_spec_write("c.json", &spec, message, sizeof message), RAFT_INVALID);
    assert_int_not_equal(access("c.json", F_OK), 0);
}

static void a_stored_word_is_split_into_the_same_word(void **state)
{
    static const char *const typed[] = {"it's", "a b", "", "\\", "\"", "$a", "''"};
    struct raft_words words;
    (void)state;
    line[0] = 0;
    for (size_t i = 0; i < sizeof typed / sizeof typed[0]; i++) {
        assert_true(raft_spec_program_append(line, sizeof line, typed[i]));
    }
    assert_true(raft_words_split(line, &(struct raft_words_rules){0}, &words, message, 256));
    assert_int_equal(words.count, sizeof typed / sizeof typed[0]);
    for (size_t i = 0; i < words.count; i++) {
        assert_string_equal(words.words[i], typed[i]);
    }
    raft_words_finish(&words);
    char small[10] = "a"; /* a ''\''' and NUL */
    assert_false(raft_spec_program_append(small, 8, "'"));
    assert_true(raft_spec_program_append(small, 9, "'"));
}

static void a_program_in_the_path_comes_before_a_file_that_cannot_run(void **state)
{
    (void)state;
    assert_int_equal(close(creat("sh", 0600)), 0);
    enum raft_error as_file = settle(".", "./sh");
    enum raft_error by_name = settle(".", "sh sh");
    assert_int_equal(unlink("sh"), 0);
    assert_true(as_file == RAFT_PERMISSION && by_name == RAFT_OK);
    assert_string_equal(line, in_folder("sh ", "sh"));
    assert_int_equal(settle(".", "v1.py"), RAFT_OK);
    assert_string_equal(line, in_folder("", "v1.py"));
}

static void a_word_with_a_line_break_or_a_typographic_dash_is_refused(void **state)
{
    static char *const words[] = {"a\nb", "a\rb", "a\tb", "\u2013id"};
    (void)state;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        assert_int_equal(raft_spec_program_make((char *[]){"sh", words[i]}, 2, ".", line, message,
                                                sizeof message),
                         RAFT_INVALID);
        assert_non_null(strstr(message, "argument 2 contains"));
    }
}

static void a_folder_in_the_path_is_no_program(void **state)
{
    static char former[65536];
    (void)state;
    snprintf(former, sizeof former, "%s", getenv("PATH"));
    assert_int_equal(setenv("PATH", folder, 1), 0);
    enum raft_error of_folder = settle("/", "sub");
    enum raft_error of_link = settle("/", "current.py");
    assert_int_equal(setenv("PATH", former, 1), 0);
    assert_int_equal(of_folder, RAFT_NOT_FOUND);
    assert_int_equal(of_link, RAFT_OK);
}

static void a_program_in_sbin_is_found_without_the_path(void **state)
{
    static char former[65536];
    (void)state;
    if (access("/usr/sbin/nologin", X_OK) != 0) {
        SKIP("/usr/sbin/nologin does not exist");
    }

    snprintf(former, sizeof former, "%s", getenv("PATH"));
    assert_int_equal(setenv("PATH", folder, 1), 0);
    enum raft_error error = settle(".", "nologin nologin");
    assert_int_equal(setenv("PATH", former, 1), 0);
    assert_int_equal(error, RAFT_OK);
    assert_non_null(strstr(line, "bin/nologin nologin")); /* /usr/sbin may be a link to bin */
    assert_int_equal(line[0], '/');
}

static void one_word_may_fill_the_line(void **state)
{
    (void)state;
    for (int is_quoted = 0; is_quoted < 2; is_quoted++) {
        char word[sizeof line] = "";
        char *const words[] = {"sh", word};
        size_t fitting = sizeof line - 1 - strlen(is_quoted ? "sh ''" : "sh ");
        memset(word, is_quoted ? '*' : 'a', fitting);
        assert_int_equal(raft_spec_program_make(words, 2, ".", line, message, sizeof message),
                         RAFT_OK);
        assert_int_equal(strlen(line), sizeof line - 1);
        word[fitting] = 'a';
        assert_int_equal(raft_spec_program_make(words, 2, ".", line, message, sizeof message),
                         RAFT_TOO_LARGE);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_path_becomes_absolute_and_keeps_its_links),
        cmocka_unit_test(a_stored_line_may_have_the_target_of_a_link),
        cmocka_unit_test(words_for_a_shell_get_a_hint),
        cmocka_unit_test(a_stored_path_may_have_any_character),
        cmocka_unit_test(a_stored_word_is_split_into_the_same_word),
        cmocka_unit_test(a_program_in_the_path_comes_before_a_file_that_cannot_run),
        cmocka_unit_test(a_word_with_a_line_break_or_a_typographic_dash_is_refused),
        cmocka_unit_test(a_folder_in_the_path_is_no_program),
        cmocka_unit_test(a_program_in_sbin_is_found_without_the_path),
        cmocka_unit_test(one_word_may_fill_the_line),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
