/* SPDX-License-Identifier: MIT
 *
 * Which hints a finding gets. cli/simulator/sim_program.bats checks that real runs give the clues.
 */
#include "unit/output_fixture.h"

#include "simulate/sim_hints.h"

#define TORN   "\nrestart n1 --before write --power --torn\n"
#define BEFORE "\nrestart n1 --before write --power\n"

static const struct {
    struct sim_clues clues;
    const char *story;
    const char *hints[2]; /* their first words */
} rows[] = {
    {{.is_silent = true, .missing_step = "no leader"}, "", {"a node must send request_vote"}},
    {{.missing_step = "no leader"}, "", {"no leader; see raftctl help own-nodes\n"}},
    {{.lacks_input_file = true}, "", {"each node runs in its own empty directory"}},

    {{.has_file = false}, "\nrestart n1\n", {"if the program stores nothing"}},
    {{.has_file = false}, "\nkill n1\nstart all\n", {"if the program stores nothing"}},
    {{.has_file = false}, "\nstart all\nkill n1\n", {nullptr}},
    {{.has_wrong_answer = true}, "\nkill n1\n", {"if the program stores nothing"}},
    {{.has_lost_state = true}, "\nkill n1\n", {"if the program stores nothing"}},
    {{.has_lost_state = true}, "\nheal\n", {nullptr}},

    {{.has_file = true, .has_crashed_in_save = true, .has_lost_data = true}, TORN, {nullptr}},
    {{.has_file = true, .has_lost_state = true, .has_crashed_in_save = true, .has_lost_data = true},
     TORN,
     {"a torn write"}},
    {{.has_file = true, .has_lost_state = true, .has_crashed_in_save = true, .has_lost_data = true},
     BEFORE,
     {"a node can crash", "flush and fsync"}},
    {{.has_file = true, .has_ended_in_restart = true, .has_crashed_in_save = true},
     BEFORE,
     {"a node can crash"}},
    {{.has_file = true, .has_ended_in_restart = true, .has_disk_error = true},
     "",
     {"a node can crash"}},
    {{.has_file = true, .has_lost_state = true, .has_disk_error = true, .has_lost_data = true},
     "",
     {"after a failed write"}},
    {{.has_file = true, .has_lost_state = true}, BEFORE, {nullptr}},
    {{.has_file = true, .has_lost_state = true, .has_crashed_in_save = true},
     "\nkill n1\n",
     {nullptr}},
    {{.has_file = true, .has_wrong_answer = true, .has_lost_data = true},
     TORN,
     {"flush and fsync"}},

    {{.has_wrong_answer = true},
     "\nelect n1\nlink all dup=20%\n",
     {"if reads rely", "if the program does not deduplicate"}},
    {{.has_wrong_answer = true},
     "\nclock n1 +1s\nbreak then=duplicate",
     {"if reads", "if the program does not deduplicate"}},
    {{.has_wrong_answer = true, .has_logged_read = true}, "\nelect n1\n", {nullptr}},
    {{.has_wrong_answer = false}, "\nelect n1\nlink all dup=20%\n", {nullptr}},
};

static void a_finding_gets_only_the_hints_that_fit(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        output_begin();
        sim_print_hints(&rows[i].clues, rows[i].story);
        output_end();

        const char *line = output;
        for (size_t k = 0; k < 2 && rows[i].hints[k] != nullptr; k++) {
            char expected[100];
            int bytes = snprintf(expected, sizeof expected, "  hint:    %s", rows[i].hints[k]);
            if (strncmp(line, expected, (size_t)bytes) != 0) {
                fail_msg("row %zu lacks \"%s\":\n%s", i, expected, output);
            }
            line += strcspn(line, "\n") + 1;
        }

        assert_string_equal(line, "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_finding_gets_only_the_hints_that_fit)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
