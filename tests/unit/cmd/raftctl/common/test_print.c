/* SPDX-License-Identifier: MIT
 *
 * How tables and text are printed, when they have colours, and where a new file is.
 */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <cmocka.h>

#include "output/new_file.h"
#include "output/print.h"
#include "unit/output_fixture.h"

static void set_variable(const char *name, const char *value)
{
    assert_int_equal(value != nullptr ? setenv(name, value, 1) : unsetenv(name), 0);
}

static void the_option_and_the_variables_decide_on_colour(void **state)
{
    static const struct {
        const char *when;
        const char *force;
        const char *refuse;
        bool has_colour;
    } cases[] = {{"auto", nullptr, nullptr, false}, {"auto", "1", nullptr, true},
                 {"auto", "0", nullptr, false},     {"auto", "", nullptr, false},
                 {"auto", "1", "", true},           {"auto", "1", "0", false},
                 {"always", "0", "1", true},        {"never", "1", nullptr, false}};
    FILE *file = fopen("/dev/null", "we");
    (void)state;
    assert_non_null(file);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        set_variable("CLICOLOR_FORCE", cases[i].force);
        set_variable("NO_COLOR", cases[i].refuse);
        assert_int_equal(print_wants_colour(cases[i].when, file), cases[i].has_colour);
    }
    assert_int_equal(fclose(file), 0);
}

/* Returns what the table prints on a terminal of this width. The inner columns are optional. */
static const char *print_on_terminal(unsigned short width, bool has_colour)
{
    static char text[256];
    struct table table;
    struct termios modes;
    int terminal = posix_openpt(O_RDWR | O_NOCTTY);
    assert_true(terminal >= 0 && unlockpt(terminal) == 0);
    FILE *file = fdopen(open(ptsname(terminal), O_RDWR | O_NOCTTY), "w");
    assert_true(file != nullptr && tcgetattr(fileno(file), &modes) == 0);
    cfmakeraw(&modes);
    assert_int_equal(tcsetattr(fileno(file), TCSANOW, &modes), 0);
    assert_int_equal(ioctl(terminal, TIOCSWINSZ, &(struct winsize){.ws_col = width}), 0);
    set_variable("CLICOLOR_FORCE", nullptr);
    set_variable("NO_COLOR", nullptr);
    set_variable("TERM", has_colour ? "xterm" : "dumb");
    table_init(&table, 4);
    table.right = 1 << 1;
    table.spare = 1 << 1 | 1 << 2;
    for (const char *cell = "a 1 bb c aa 22 b cc "; *cell != '\0'; cell = strchr(cell, ' ') + 1) {
        table_add(&table, cell[0] == '1' ? RED : PLAIN, "%.*s", (int)strcspn(cell, " "), cell);
    }
    table_print(&table, file, print_wants_colour("auto", file));
    assert_true(fputc('$', file) == '$' && fflush(file) == 0);
    memset(text, 0, sizeof text);
    while (strchr(text, '$') == nullptr) {
        assert_true(read(terminal, text + strlen(text), sizeof text - 1 - strlen(text)) > 0);
    }
    assert_true(fclose(file) == 0 && close(terminal) == 0);
    return text;
}

static void a_table_hides_no_more_columns_than_it_must(void **state)
{
    (void)state;
    assert_string_equal(print_on_terminal(14, false), "a    1  bb  c\naa  22  b   cc\n$");
    assert_string_equal(print_on_terminal(13, false), "a    1  c\naa  22  cc\n$");
    assert_string_equal(print_on_terminal(10, true),
                        "a    \033[38;5;196m1\033[0m  c\naa  22  cc\n$");
    assert_string_equal(print_on_terminal(9, false), "a   c\naa  cc\n$");
}

static void a_line_has_80_columns_with_its_indent(void **state)
{
    (void)state;
    output_begin();
    print_wrapped("1234 6789 bc def g", 71);
    output_end();
    assert_int_equal(strlen(output), strlen("1234 6789\nbc def g\n") + 71);
    expect_output("1234 6789\n   ");
    expect_output("   bc def g\n");
}

static void a_new_file_may_be_in_the_home_folder(void **state)
{
    char long_name[PATH_MAX] = "~/";
    (void)state;
    set_variable("HOME", "/dev");
    assert_true(new_file("~/null") == nullptr && errno == EEXIST);
    assert_true(new_file("~null/null") == nullptr && errno == ENOENT);
    memset(long_name + 2, '/', sizeof long_name - 3);
    assert_true(new_file(long_name) == nullptr && errno == ENAMETOOLONG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_option_and_the_variables_decide_on_colour),
        cmocka_unit_test(a_table_hides_no_more_columns_than_it_must),
        cmocka_unit_test(a_line_has_80_columns_with_its_indent),
        cmocka_unit_test(a_new_file_may_be_in_the_home_folder),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
