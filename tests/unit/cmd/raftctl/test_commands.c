/* SPDX-License-Identifier: MIT
 *
 * The table of commands: it is complete and unambiguous, and it finds the command for a mistyped
 * name.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "command/command.h"
#include "judge_commands.h"
#include "shell_commands.h"
#include "unit/output_fixture.h"

static void every_row_is_complete(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < commands_count; i++) {
        const struct command *command = commands[i];
        assert_non_null(command->name);
        assert_non_null(command->summary);
        assert_non_null(command->usage);
        assert_non_null(command->run);
        assert_in_range(strlen(command->summary), 6, 60); /* for `help all` in 80 columns */
        assert_true(command->summary[strlen(command->summary) - 1] != '.');
        assert_true(command->args_max < 0 || command->args_min <= command->args_max);
        assert_ptr_equal(command_find(command->name), command);
        if (command->alias != nullptr) {
            assert_ptr_equal(command_find(command->alias), command);
        }
    }
    assert_null(command_find("bogus"));
    assert_null(command_find(""));
}

/* A command's own options and the global ones have different letters and names. */
static void options_do_not_clash(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < commands_count; i++) {
        struct options options = {.count = 0};
        options_add(&options, commands[i]->options);
        options_add(&options, global_options);
        for (uint32_t a = 0; a < options.count; a++) {
            const struct option_row *one = options.values[a].row;
            assert_true((one->kind == OPTION_FLAG) == (one->metavar == nullptr));
            assert_true(strlen(one->help) > 3);
            for (uint32_t b = a + 1; b < options.count; b++) {
                const struct option_row *two = options.values[b].row;
                if (strcmp(one->name, two->name) == 0 ||
                    (one->letter != 0 && one->letter == two->letter)) {
                    fail_msg("%s: --%s and --%s clash", commands[i]->name, one->name, two->name);
                }
            }
        }
    }
}

static void scripts_find_every_published_command(void **state)
{
    (void)state;
    static const char *const published[] = {
        "up",       "down", "ls",    "use",     "status",    "ps",         "top",     "attach",
        "events",   "logs", "log",   "inspect", "wait",      "assert",     "start",   "stop",
        "restart",  "kill", "pause", "resume",  "partition", "heal",       "faults",  "transfer",
        "campaign", "put",  "get",   "del",     "cas",       "completion", "version", "help"};
    for (size_t i = 0; i < sizeof published / sizeof published[0]; i++) {
        const struct command *command = command_find(published[i]);
        if (command == nullptr || command_has(command, COMMAND_HIDDEN)) {
            fail_msg("the command %s does not exist", published[i]);
        }
    }
}

static void a_mistyped_command_finds_the_nearest_name(void **state)
{
    (void)state;
    static const struct {
        const char *typed;
        const char *meant;
    } rows[] = {{"stats", "status"},       {"staus", "status"},     {"kil", "kill"},
                {"parition", "partition"}, {"resmue", "resume"},    {"wiat", "wait"},
                {"dwon", "down"},          {"lgos", "logs"},        {"xyzzy", nullptr},
                {"supervis", nullptr},     {"compl", "completion"}, {"fr", nullptr},
                {"atach", "attach"},       {"qqt", nullptr},        {"tmelne", "timeline"},
                {"tmlne", nullptr},        {"write", "put"}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *nearest = command_nearest(rows[i].typed);
        if (rows[i].meant == nullptr) {
            assert_null(nearest);
        } else {
            assert_non_null(nearest);
            assert_string_equal(nearest, rows[i].meant);
        }
    }
    assert_null(command_nearest("a-word-that-is-longer-than-every-command"));
}

static void each_error_has_its_exit_code(void **state)
{
    (void)state;
    assert_int_equal(exit_of(RAFT_OK), 0);
    assert_int_equal(exit_of(RAFT_INVALID), 2);
    assert_int_equal(exit_of(RAFT_TOO_LARGE), 2);
    assert_int_equal(exit_of(RAFT_NOT_FOUND), 4);
    assert_int_equal(exit_of(RAFT_TIMEOUT), 124);
    assert_int_equal(exit_of(RAFT_PERMISSION), 126);
    assert_int_equal(exit_of(RAFT_IO), 1);
}

static void an_exit_code_outside_the_table_is_a_signal_or_unknown(void **state)
{
    (void)state;
    assert_string_equal(exit_text(128 + 9), "ended by a signal");
    assert_string_equal(exit_text(99), "unknown");
}

/* Checks that a shell is offered something for this kind of value. */
static void expect_names(const char *kind)
{
    static struct call call;
    if (kind == nullptr || strchr(kind, '|') != nullptr) {
        return;
    }
    call = (struct call){.command = &command_names, .argc = 1, .argv = &kind};
    options_add(&call.options, global_options);
    output_begin();
    int code = command_names.run(&call);
    output_end();
    if (code != EXIT_DONE) {
        fail_msg("there are no names of the kind %s", kind);
    }
}

static void each_kind_of_completion_exists(void **state)
{
    (void)state;
    assert_int_equal(setenv("RAFTCTL_HOME", "/nonexistent", 1), 0);
    for (uint32_t i = 0; i < commands_count; i++) {
        expect_names(commands[i]->completes);
        expect_names(commands[i]->completes_rest);
        for (const struct option_row *row = commands[i]->options;
             row != nullptr && row->kind != OPTION_END; row++) {
            expect_names(row->completes);
        }
    }
}

static void a_timeout_fits_its_request(void **state)
{
    static const uint64_t rows[][3] = {/* typed, for a node, for the supervisor */
                                       {0, 0, 1},
                                       {86399999, 86399999, 86399999},
                                       {UINT64_C(1) << 32, UINT32_MAX, 86400000}};
    static struct call call;
    (void)state;
    options_add(&call.options, command_wait.options);
    assert_string_equal(call.options.values[0].row->name, "timeout");
    assert_int_equal(request_timeout(&call, 7), 7);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        call.options.values[0].given = true;
        call.options.values[0].number = rows[i][0];
        assert_int_equal(call_timeout(&call, 7), rows[i][1]);
        assert_int_equal(request_timeout(&call, 7), rows[i][2]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_row_is_complete),
        cmocka_unit_test(an_exit_code_outside_the_table_is_a_signal_or_unknown),
        cmocka_unit_test(options_do_not_clash),
        cmocka_unit_test(scripts_find_every_published_command),
        cmocka_unit_test(a_mistyped_command_finds_the_nearest_name),
        cmocka_unit_test(each_error_has_its_exit_code),
        cmocka_unit_test(each_kind_of_completion_exists),
        cmocka_unit_test(a_timeout_fits_its_request),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
