/* SPDX-License-Identifier: MIT
 *
 * A server's handled errors, and the exit codes of the others.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "server/errors.h"
#include "server/internal.h"

static void the_newest_errors_are_kept_and_the_oldest_comes_first(void **state)
{
    static struct raft_server server;
    static struct raft_server_error list[RAFT_ERRORS_KEPT];
    const struct raft_server_lines lines = {.write = nullptr};
    char text[16];
    (void)state;
    server.errors = raft_errors_create(nullptr, 1, &lines);
    for (uint32_t count = 1; count <= 2 * RAFT_ERRORS_KEPT + 1; count++) {
        uint32_t kept = count < RAFT_ERRORS_KEPT ? count : (uint32_t)RAFT_ERRORS_KEPT;
        snprintf(text, sizeof text, "%u", count);
        raft_errors_handled(server.errors, RAFT_TROUBLE_CALLBACK_BLOCKED, text);
        assert_int_equal(raft_server_errors(&server, false, list), kept);
        for (uint32_t i = 0; i < kept; i++) {
            snprintf(text, sizeof text, "%u", count - kept + 1 + i);
            assert_string_equal(list[i].text, text);
        }
    }
    assert_int_equal(raft_server_errors(&server, true, nullptr), RAFT_ERRORS_KEPT);
    raft_errors_handled(server.errors, RAFT_TROUBLE_DISK_FULL, "new");
    assert_int_equal(raft_server_errors(&server, false, list), 1);
    assert_string_equal(list[0].text, "new");
    assert_string_equal(raft_server_trouble_name(list[0].trouble), "disk_full");
    raft_errors_free(&server.errors);
}

static void note_level(void *context, enum raft_line_level level, raft_id node, const char *text)
{
    (void)node, (void)text;
    *(enum raft_line_level *)context = level;
}

static void troubles_that_need_an_operator_are_errors(void **state)
{
    static const enum raft_server_trouble troubles[] = {
        RAFT_TROUBLE_STATE_DIFFERS, RAFT_TROUBLE_DATA_LOST, RAFT_TROUBLE_REMOVED,
        RAFT_TROUBLE_CALLBACK_BLOCKED};
    enum raft_line_level level = RAFT_LINE_EVENT;
    const struct raft_server_lines lines = {note_level, &level};
    struct raft_server_errors *errors = raft_errors_create(nullptr, 1, &lines);
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        level = RAFT_LINE_EVENT;
        raft_errors_handled(errors, troubles[i], "text");
        assert_int_equal(level, i < 3 ? RAFT_LINE_ERROR : RAFT_LINE_NOTICE);
    }
    raft_errors_free(&errors);
}

static uint64_t read_clock(void *context)
{
    return *(const uint64_t *)context;
}

static void a_callback_is_reported_only_above_its_bound(void **state)
{
    static struct raft_server server;
    struct raft_server_watchdog watchdog;
    uint64_t now = 0;
    (void)state;
    server.errors = raft_errors_create(nullptr, 1, &(struct raft_server_lines){.write = nullptr});
    for (uint32_t given = 0; given <= 7; given += 7) {
        const struct raft_server_patience patience = {given, {read_clock, &now}};
        raft_watchdog_init(&watchdog, &patience, server.errors);
        for (uint64_t more = 0; more < 2; more++) {
            uint64_t begin = raft_watchdog_begin(&watchdog);
            now += ((given != 0 ? given : 50) + more) * 1000000;
            raft_watchdog_end(&watchdog, begin, "apply");
            assert_int_equal(raft_server_errors(&server, true, nullptr), more);
        }
    }
    raft_errors_free(&server.errors);
}

/* The exit code decides whether a node is started again (raftnode(8)). */
static void each_error_has_its_exit_code(void **state)
{
    static const int rows[][2] = {{RAFT_OK, 0},          {RAFT_INVALID, 64},   {RAFT_NOT_FOUND, 64},
                                  {RAFT_PERMISSION, 64}, {RAFT_TOO_LARGE, 64}, {RAFT_CORRUPT, 65},
                                  {RAFT_FOREIGN, 65},    {RAFT_VERSION, 64},   {RAFT_MALFORMED, 65},
                                  {RAFT_FULL, 74},       {RAFT_IO, 74},        {RAFT_CLOSED, 74},
                                  {RAFT_BUSY, 75},       {RAFT_EXISTS, 75},    {RAFT_TIMEOUT, 75},
                                  {RAFT_MEMORY, 75},     {RAFT_LIMIT, 75}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(raft_server_exit_code((enum raft_error)rows[i][0]), rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_newest_errors_are_kept_and_the_oldest_comes_first),
        cmocka_unit_test(troubles_that_need_an_operator_are_errors),
        cmocka_unit_test(a_callback_is_reported_only_above_its_bound),
        cmocka_unit_test(each_error_has_its_exit_code),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
