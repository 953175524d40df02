/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/stderr.h"

enum { LINE_BYTES = 100, MANY_LINES = 3 * RAFT_STDERR_BUFFER_BYTES / LINE_BYTES };

/* Starts a child that prints numbered lines to ends[1], and then stops itself. */
static pid_t print_and_stop(const int ends[2], unsigned count)
{
    assert_int_equal(fflush(nullptr), 0);
    pid_t child = fork();
    if (child == 0) {
        (void)dup2(ends[1], STDERR_FILENO);
        for (unsigned i = 0; i < count; i++) {
            raft_stderr_print("%0*u\n", LINE_BYTES - 1, i);
        }

        (void)raise(SIGSTOP);
        for (;;) {
            (void)pause();
        }
    }

    int status = 0;
    assert_int_equal(waitpid(child, &status, WUNTRACED), child);
    assert_true(WIFSTOPPED(status));
    assert_int_equal(fcntl(ends[1], F_GETFL) & O_NONBLOCK, 0);
    assert_int_equal(close(ends[1]), 0);
    return child;
}

static void end_child(pid_t child)
{
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_int_equal(waitpid(child, nullptr, 0), child);
}

/* Reads until `count` lines have arrived in order or were reported as dropped. Returns the number
 * of those that have arrived. */
static unsigned read_lines(int fd, unsigned count)
{
    static const char notice[] = "warning: dropped ";
    FILE *file = fdopen(fd, "r");
    char line[2 * LINE_BYTES];
    unsigned next = 0;
    unsigned arrived = 0;
    while (next < count) {
        assert_non_null(fgets(line, sizeof line, file));
        if (strncmp(line, notice, strlen(notice)) == 0) {
            next += (unsigned)strtoul(line + strlen(notice), nullptr, 10);
        } else {
            assert_int_equal(strlen(line), LINE_BYTES);
            assert_int_equal(strtoul(line, nullptr, 10), next++);
            arrived++;
        }
    }

    assert_int_equal(next, count);
    assert_int_equal(fclose(file), 0);
    return arrived;
}

static void a_killed_process_has_written_all_lines_that_fit(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(pipe(ends), 0);
    end_child(print_and_stop(ends, 20));
    assert_int_equal(read_lines(ends[0], 20), 20);
}

static void check_unread(const int ends[2])
{
    pid_t child = print_and_stop(ends, MANY_LINES);
    assert_int_equal(kill(child, SIGCONT), 0);
    assert_in_range(read_lines(ends[0], MANY_LINES), RAFT_STDERR_BUFFER_BYTES / LINE_BYTES,
                    MANY_LINES - 1);
    end_child(child);
}

static void only_lines_beyond_the_buffer_are_dropped_and_counted(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(pipe(ends), 0);
    check_unread(ends);

    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0); /* as under systemd */
    check_unread(ends);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_killed_process_has_written_all_lines_that_fit),
        cmocka_unit_test(only_lines_beyond_the_buffer_are_dropped_and_counted),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
