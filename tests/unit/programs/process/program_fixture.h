/* SPDX-License-Identifier: MIT
 *
 * A user's program with pipes at its stdin and stdout.
 */
#ifndef PROGRAM_FIXTURE_H
#define PROGRAM_FIXTURE_H

#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "process/process.h"

#define SECOND    UINT64_C(1000000000)
#define REAL_TIME (UINT64_C(1) << 32)

struct run {
    struct raft_program *program;
    struct raft_program_time time;
    int in[2];
    int out[2];
    char message[256];
};

static uint64_t read_real(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (uint64_t)now.tv_sec * SECOND + (uint64_t)now.tv_nsec;
}

static void open_pipes(struct run *run)
{
    assert_int_equal(pipe2(run->in, O_CLOEXEC), 0);
    assert_int_equal(pipe2(run->out, O_CLOEXEC), 0);
}

static bool is_server; /* what launch() starts */
static struct raft_program_time (*read_time)(void);

/* rate: of its clock, which begins with 0. */
static enum raft_error launch(struct run *run, char *const *argv, bool has_clock, uint64_t rate)
{
    run->time = (struct raft_program_time){.real = read_real(), .rate = rate};
    struct raft_program_options options = {.argv = argv,
                                           .environment = environ,
                                           .folder = ".",
                                           .input = run->in[0],
                                           .output = run->out[1],
                                           .errors = STDERR_FILENO,
                                           .has_clock = has_clock,
                                           .is_server = is_server,
                                           .time = run->time,
                                           .read_time = read_time,
                                           .date = 1000 * SECOND};
    enum raft_error error =
        raft_program_start(&options, &run->program, run->message, sizeof run->message);
    close(run->in[0]);
    close(run->out[1]);
    return error;
}

/* Reads a line without its end; "" at the end of the output. */
static void read_line(const struct run *run, char *line, size_t bytes)
{
    size_t got = 0;
    while (got + 1 < bytes && read(run->out[0], line + got, 1) == 1 && line[got] != '\n') {
        got++;
    }
    line[got] = 0;
}

static void expect_line(const struct run *run, const char *wanted)
{
    char line[256];
    read_line(run, line, sizeof line);
    assert_string_equal(line, wanted);
}

static void write_line(const struct run *run)
{
    assert_int_equal(write(run->in[1], "\n", 1), 1);
}

static void expect_end(const struct run *run, int code, int signal)
{
    struct pollfd ended = {.fd = raft_program_fd(run->program), .events = POLLIN};
    int its_code;
    int its_signal;
    assert_int_equal(poll(&ended, 1, -1), 1);
    assert_true(raft_program_has_ended(run->program, &its_code, &its_signal));
    assert_int_equal(its_code, code);
    assert_int_equal(its_signal, signal);
}

static void stop_program(struct run *run)
{
    raft_program_end(&run->program);
    assert_null(run->program);
    close(run->in[1]);
    close(run->out[0]);
}

#endif
