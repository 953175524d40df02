/* SPDX-License-Identifier: MIT
 *
 * The log file of a process has a limited size, and new kinds of lines are always written.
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
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisor/process_log.h"
#include "unit/clock_fixture.h"
#include "unit/files_fixture.h"

struct place {
    char folder[64];
    char log[80];
    char former[80];
};

static int enter_place(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    assert_non_null(place);
    temp_folder(place->folder);
    snprintf(place->log, sizeof place->log, "%s/log", place->folder);
    snprintf(place->former, sizeof place->former, "%s/log.1", place->folder);
    *state = place;
    return 0;
}

static int leave_place(void **state)
{
    struct place *place = *state;
    (void)unlink(place->log);
    (void)unlink(place->former);
    assert_int_equal(rmdir(place->folder), 0);
    free(place);
    return 0;
}

/* Runs a function in a process whose stderr is the log file. */
static void run_logged(const struct place *place, void (*function)(void))
{
    int status = 0;
    pid_t pid = fork();
    if (pid == 0) {
        int fd = open(place->log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
        if (fd < 0 || dup2(fd, STDERR_FILENO) < 0) {
            _exit(1);
        }
        raft_process_log_start();
        function();
        _exit(0);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

static char *read_file(const char *path)
{
    struct stat about;
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    assert_int_equal(fstat(fileno(file), &about), 0);
    char *text = calloc((size_t)about.st_size + 1, 1);
    assert_non_null(text);
    assert_int_equal(fread(text, 1, (size_t)about.st_size, file), about.st_size);
    fclose(file);
    return text;
}

static void repeat_a_line(void)
{
    for (int i = 0; i < 1000; i++) {
        fprintf(stderr, "attempt %d\n", i);
    }
    fprintf(stderr, "something else\n");
}

static void repeated_lines_are_left_out(void **state)
{
    struct place *place = *state;
    run_logged(place, repeat_a_line);
    char *text = read_file(place->log);
    assert_non_null(strstr(text, "attempt 0\nattempt 1\n"));
    assert_non_null(strstr(text, "attempt 19\nsomething else\n"));
    assert_null(strstr(text, "attempt 20"));
    free(text);
}

/* Lines that differ in letters count as different kinds of lines. */
static void write_much(void)
{
    char line[1024];
    memset(line, 'x', sizeof line);
    line[sizeof line - 1] = 0;
    for (int i = 0; i < 3 * RAFT_PROCESS_LOG_BYTES / (int)sizeof line; i++) {
        for (int at = 0, left = i; at < 8; at++, left /= 10) {
            line[at] = (char)('a' + left % 10);
        }
        fprintf(stderr, "%s\n", line);
    }
    fprintf(stderr, "the end\n");
}

static void a_full_file_is_replaced_by_a_new_one(void **state)
{
    struct place *place = *state;
    struct stat log;
    struct stat former;
    run_logged(place, write_much);
    assert_int_equal(stat(place->log, &log), 0);
    assert_int_equal(stat(place->former, &former), 0);
    assert_true(log.st_size <= RAFT_PROCESS_LOG_BYTES + 1024);
    assert_true(former.st_size <= RAFT_PROCESS_LOG_BYTES + 1024);
    char *text = read_file(place->log);
    assert_non_null(strstr(text, "the end\n"));
    free(text);
}

enum { PIECE_BYTES = 4096 };

static void write_as_a_program(void)
{
    char piece[PIECE_BYTES];
    memset(piece, 'x', sizeof piece);
    piece[PIECE_BYTES - 1] = '\n';
    for (int i = 0; i < 5 * RAFT_PROCESS_LOG_BYTES / 2 / PIECE_BYTES; i++) {
        raft_process_log_write(piece, sizeof piece);
    }
}

static void output_of_a_program_is_bounded_but_not_thinned_out(void **state)
{
    struct place *place = *state;
    run_logged(place, write_as_a_program);
    char *former = read_file(place->former);
    char *log = read_file(place->log);
    assert_int_equal(strlen(former), RAFT_PROCESS_LOG_BYTES);
    assert_int_equal(strlen(log), RAFT_PROCESS_LOG_BYTES / 2);
    free(former);
    free(log);
}

static void repeat_slowly(void)
{
    static const time_t seconds[] = {29, 30, 59, 60, 90};
    standing = 1000;
    for (int i = 0; i < 22; i++) {
        fprintf(stderr, "%d\n", i);
    }
    for (size_t i = 0; i < sizeof seconds / sizeof seconds[0]; i++) {
        standing = 1000 + seconds[i];
        fprintf(stderr, "%d\n", (int)seconds[i]);
    }
}

static void a_later_line_counts_those_that_were_left_out(void **state)
{
    struct place *place = *state;
    int fd = open(place->log, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(ftruncate(fd, RAFT_PROCESS_LOG_BYTES) | close(fd),
                     0); /* of a former process */
    run_logged(place, repeat_slowly);
    char *text = read_file(place->log);
    assert_non_null(strstr(text, "\n19\n30 (3 more such lines were left out)\n"
                                 "60 (1 more such lines were left out)\n90\n"));
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(repeated_lines_are_left_out, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(output_of_a_program_is_bounded_but_not_thinned_out,
                                        enter_place, leave_place),
        cmocka_unit_test_setup_teardown(a_full_file_is_replaced_by_a_new_one, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(a_later_line_counts_those_that_were_left_out, enter_place,
                                        leave_place),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
