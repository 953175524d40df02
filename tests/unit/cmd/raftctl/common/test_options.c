/* SPDX-License-Identifier: MIT
 *
 * The parser of options: their position, their values, and negative numbers as arguments.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "command/options.h"
#include "faults/targets.h"

static const struct option_row rows[] = {
    {.kind = OPTION_FLAG, .letter = 'd', .name = "detach", .help = ""},
    {.kind = OPTION_TEXT,
     .letter = 'c',
     .name = "cluster",
     .metavar = "NAME",
     .help = "",
     .env = "TEST_OPTIONS_CLUSTER"},
    {.kind = OPTION_TEXT,
     .name = "color",
     .metavar = "WHEN",
     .help = "",
     .choices = "auto|always|never"},
    {.kind = OPTION_COUNT,
     .letter = 'n',
     .name = "lines",
     .metavar = "N",
     .help = "",
     .min = 1,
     .max = 63,
     .env = "TEST_OPTIONS_LINES"},
    {.kind = OPTION_COUNT, .name = "seed", .metavar = "S", .help = ""},
    {.kind = OPTION_SECONDS, .letter = 't', .name = "timeout", .metavar = "T", .help = ""},
    {.kind = OPTION_TIME, .name = "hold", .metavar = "TIME", .help = ""},
    LIST_OPTION(0, "type", "T", nullptr, ""),
    ONCE_OPTION('f', "file", "FILE", nullptr, ""),
    {.kind = OPTION_END},
};

/* Splits at spaces and parses. */
static bool parse(struct options *options, const char *line, bool stop, char *message, size_t bytes)
{
    static char copy[256];
    static char *words[16];
    int count = 0;
    snprintf(copy, sizeof copy, "%s", line);
    for (char *at = copy; at != nullptr;) {
        char *end = strchr(at, ' ');
        words[count++] = at;
        if (end != nullptr) {
            *end++ = 0;
        }
        at = end;
    }
    memset(options, 0, sizeof *options);
    options_add(options, rows);
    return options_parse(options, count, words, stop, message, bytes);
}

static void options_may_have_any_position(void **state)
{
    (void)state;
    static const char *const lines[] = {"-d -c demo one two", "one -d two -c demo",
                                        "one two --detach --cluster=demo", "-dc demo one two",
                                        "one --cluster demo -d -- two"};
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        struct options options;
        char message[200] = "";
        assert_true(parse(&options, lines[i], false, message, sizeof message));
        assert_true(options_given(&options, "detach"));
        assert_string_equal(options_text(&options, "cluster", ""), "demo");
        assert_int_equal(options.argc, 2);
        assert_string_equal(options.argv[0], "one");
        assert_string_equal(options.argv[1], "two");
        assert_false(options_given(&options, "lines"));
        options_free(&options);
    }
}

static void negative_numbers_are_arguments_and_values(void **state)
{
    (void)state;
    struct options options;
    char message[200] = "";
    assert_true(parse(&options, "-3 -d -10.. x", false, message, sizeof message));
    assert_int_equal(options.argc, 3);
    assert_string_equal(options.argv[0], "-3");
    assert_string_equal(options.argv[1], "-10..");
    assert_true(options_given(&options, "detach"));
    options_free(&options);
    assert_false(parse(&options, "-n -3", false, message, sizeof message));
    assert_string_equal(message, "--lines: \"-3\" is not a number from 1 to 63");
    options_free(&options);
    assert_true(parse(&options, "-- -d -3", false, message, sizeof message));
    assert_int_equal(options.argc, 2);
    assert_string_equal(options.argv[0], "-d");
    assert_string_equal(options.argv[1], "-3");
    options_free(&options);
}

static void after_the_first_argument_nothing_is_parsed_if_wanted(void **state)
{
    (void)state;
    struct options options;
    char message[200] = "";
    assert_true(parse(&options, "-c demo up -x -d 5", true, message, sizeof message));
    assert_int_equal(options.argc, 4);
    assert_string_equal(options.argv[0], "up");
    assert_string_equal(options.argv[1], "-x");
    assert_string_equal(options.argv[3], "5");
    assert_false(options_given(&options, "detach"));
    options_free(&options);
}

static void errors_explain_the_wrong_option(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        const char *part;
    } cases[] = {
        {"-x", "unknown option -x"},
        {"--bogus", "option --bogus"},
        {"--bogus=3", "option --bogus"},
        {"-c", "--cluster needs a value (NAME)"},
        {"one --cluster", "--cluster needs a value"},
        {"--detahc", "unknown option --detahc"},
        {"-f a --file b", "--file is given twice: \"a\" and \"b\""},
        {"--detach=3", "--detach takes no value"},
        {"--color=blue", "not one of auto|always|never"},
        {"--color=auto|always", "not one of"},
        {"--color=", "not one of"},
        {"--color=neve", "not one of"},
        {"-n 0", "from 1 to 63"},
        {"-n 64", "from 1 to 63"},
        {"-n five", "from 1 to 63"},
        {"-n 5x", "from 1 to 63"},
        {"-n 99999999999999999999", "from 1 to 63"},
        {"--seed x", "is not a number"},
        {"--seed 99999999999999999999", "too large"},
        {"--timeout 99999999999", "is too long"},
        {"--timeout soon", "is not a duration"},
        {"--timeout 5parsecs", "is not a duration"},
        {"--timeout -5", "is not a duration"},
        {"--timeout inf", "is not a duration"},
        {"--timeout 0x10", "is not a duration"},
        {"--timeout 1e300", "is not a duration"},
        {"--timeout 0X10", "is not a duration"},
        {"--timeout 1e3", "is not a duration"},
        {"--hold x", "is not a duration"},
        {"--hold 120", "needs a unit"},
        {"--c=x", "ambiguous option --c"},
        {"--all", "unknown option --all"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct options options;
        char message[200] = "";
        if (parse(&options, cases[i].line, false, message, sizeof message) ||
            strstr(message, cases[i].part) == nullptr) {
            fail_msg("\"%s\": \"%s\" has no %s", cases[i].line, message, cases[i].part);
        }
        options_free(&options);
    }
}

static void durations_have_units(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        const char *name;
        uint64_t ms;
    } cases[] = {
        {"-t 30", "timeout", 30000},   {"-t 1.5", "timeout", 1500},   {"-t 500ms", "timeout", 500},
        {"-t 2m", "timeout", 120000},  {"-t 1h", "timeout", 3600000}, {"-t 0", "timeout", 0},
        {"--hold 250ms", "hold", 250}, {"--hold 2s", "hold", 2000},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct options options;
        char message[200] = "";
        assert_true(parse(&options, cases[i].line, false, message, sizeof message));
        assert_int_equal(options_number(&options, cases[i].name, 1), cases[i].ms);
        options_free(&options);
    }
}

static void options_override_the_environment_and_defaults(void **state)
{
    (void)state;
    struct options options;
    char message[200] = "";
    assert_true(parse(&options, "x", false, message, sizeof message));
    assert_true(options_environment(&options, message, sizeof message));
    assert_string_equal(options_text(&options, "cluster", "fallback"), "fallback");
    options_free(&options);
    setenv("TEST_OPTIONS_CLUSTER", "fromenv", 1);
    assert_true(parse(&options, "x", false, message, sizeof message));
    assert_true(options_environment(&options, message, sizeof message));
    assert_string_equal(options_text(&options, "cluster", "fallback"), "fromenv");
    options_free(&options);
    assert_true(parse(&options, "-c flag", false, message, sizeof message));
    assert_true(options_environment(&options, message, sizeof message));
    assert_string_equal(options_text(&options, "cluster", "fallback"), "flag");
    options_free(&options);
    setenv("TEST_OPTIONS_LINES", "many", 1);
    assert_true(parse(&options, "x", false, message, sizeof message));
    assert_false(options_environment(&options, message, sizeof message));
    assert_non_null(strstr(message, "TEST_OPTIONS_LINES"));
    options_free(&options);
    unsetenv("TEST_OPTIONS_LINES");
    unsetenv("TEST_OPTIONS_CLUSTER");
}

static void a_repeated_option_replaces_the_first_or_joins_a_list(void **state)
{
    (void)state;
    struct options options;
    char message[200] = "";
    assert_true(parse(&options, "-c a --type role -c b --type leader -f x -f x --type fault", false,
                      message, sizeof message));
    assert_string_equal(options_text(&options, "cluster", ""), "b");
    assert_string_equal(options_text(&options, "type", ""), "role,leader,fault");
    assert_string_equal(options_text(&options, "file", ""), "x");
    options_free(&options);
}

static void a_very_long_duration_fits_in_nanoseconds(void **state)
{
    uint64_t ms = 0;
    (void)state;
    assert_true(options_duration("999999999h", 1, &ms));
    assert_int_equal(ms, UINT64_C(1000000000000));
}

static void both_limits_of_a_count_are_allowed(void **state)
{
    struct options options;
    char message[200] = "";
    (void)state;
    assert_true(
        parse(&options, "-n 1 -n 63 --seed 0 --color never", false, message, sizeof message));
    assert_int_equal(options_number(&options, "lines", 0), 63);
    assert_int_equal(options_number(&options, "seed", 9), 0);
    options_free(&options);
}

static void an_empty_variable_is_not_given_and_no_variable_is_typed(void **state)
{
    struct options options;
    char message[200] = "";
    (void)state;
    setenv("TEST_OPTIONS_LINES", "", 1);
    setenv("TEST_OPTIONS_CLUSTER", "demo", 1);
    assert_true(parse(&options, "-d a -- b", false, message, sizeof message));
    assert_true(options_environment(&options, message, sizeof message));
    assert_false(options_given(&options, "lines"));
    assert_true(options_given(&options, "cluster") && !options_typed(&options, "cluster"));
    assert_true(options_typed(&options, "detach"));
    assert_true(options.argc == 2 && options.plain == 1);
    options_free(&options);
    unsetenv("TEST_OPTIONS_LINES");
    unsetenv("TEST_OPTIONS_CLUSTER");
}

/* A cut list would name other nodes. */
static void targets_are_joined_if_they_fit(void **state)
{
    static const char *const targets[] = {"n1,", "n2", "n12,"};
    char text[sizeof "n1,n2,n12,"];
    (void)state;
    assert_true(raft_target_join(3, targets, text, sizeof text));
    assert_string_equal(text, "n1,n2,n12,");
    assert_false(raft_target_join(3, targets, text, sizeof text - 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(options_may_have_any_position),
        cmocka_unit_test(a_very_long_duration_fits_in_nanoseconds),
        cmocka_unit_test(negative_numbers_are_arguments_and_values),
        cmocka_unit_test(after_the_first_argument_nothing_is_parsed_if_wanted),
        cmocka_unit_test(errors_explain_the_wrong_option),
        cmocka_unit_test(a_repeated_option_replaces_the_first_or_joins_a_list),
        cmocka_unit_test(durations_have_units),
        cmocka_unit_test(options_override_the_environment_and_defaults),
        cmocka_unit_test(both_limits_of_a_count_are_allowed),
        cmocka_unit_test(an_empty_variable_is_not_given_and_no_variable_is_typed),
        cmocka_unit_test(targets_are_joined_if_they_fit),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
