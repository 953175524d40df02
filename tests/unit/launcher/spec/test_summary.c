/* SPDX-License-Identifier: MIT
 *
 * How a page names the program of the nodes.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "spec/summary.h"

static void a_program_is_named_without_its_arguments(void **state)
{
    static const struct {
        const char *words[4];
        const char *name;
    } rows[] = {
        {{"/usr/bin/etcd", "secret", "--token", "secret"}, "etcd"},
        {{"python3.11", "-u", "/home/me/node.py", "secret"}, "python3.11 node.py"},
        {{"java", "-cp", "a.jar:b.jar", "org.Main"}, "java org.Main"},
        {{"sh", "-c", "server secret", "secret"}, "sh"},
    };
    char text[RAFT_SUMMARY_TEXT];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        raft_summary_program(rows[i].words, 4, text);
        assert_string_equal(text, rows[i].name);
    }
    raft_summary_program(nullptr, 0, text);
    assert_string_equal(text, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_program_is_named_without_its_arguments)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
