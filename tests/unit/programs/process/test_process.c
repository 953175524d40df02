/* SPDX-License-Identifier: MIT
 *
 * Starts and ends programs as a user's node, each in real time and with a clock that is controlled.
 */
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "base/file.h"
#include "base/process.h"
#include "unit/programs/process/program_fixture.h"
#include "unit/skip.h"

static void start(struct run *run, const char *script, bool has_clock)
{
    char *argv[] = {"sh", "-c", (char *)script, nullptr};
    open_pipes(run);
    if (launch(run, argv, has_clock, REAL_TIME) != RAFT_OK) {
        fail_msg("%s", run->message);
    }
}

/* *state: whether the clock is controlled. */
static bool has_clock(void **state)
{
    return *state != nullptr;
}

static void a_program_reads_and_writes(void **state)
{
    struct run run;
    int code;
    int signal;
    start(&run, "read line; echo got $line; read line; exit 7", has_clock(state));
    assert_false(raft_program_has_ended(run.program, &code, &signal));
    assert_int_equal(write(run.in[1], "one\n", 4), 4);
    expect_line(&run, "got one");
    assert_true(raft_program_set_time(run.program, &run.time));
    write_line(&run);
    expect_end(&run, 7, 0);
    expect_end(&run, 7, 0); /* It says so again. */
    assert_false(raft_program_set_time(run.program, &run.time));
    stop_program(&run);
}

static void a_killed_program_names_its_signal(void **state)
{
    struct run run;
    start(&run, "kill -KILL $$", has_clock(state));
    expect_end(&run, -1, SIGKILL);
    stop_program(&run);
}

static void a_program_that_cannot_start_is_named(void **state)
{
    struct run run;
    char *missing[] = {"no-such-program", nullptr};
    char *folder[] = {"/tmp", nullptr};
    open_pipes(&run);
    assert_int_equal(launch(&run, missing, has_clock(state), REAL_TIME), RAFT_NOT_FOUND);
    assert_non_null(strstr(run.message, "no-such-program"));
    stop_program(&run);
    open_pipes(&run);
    assert_int_equal(launch(&run, folder, has_clock(state), REAL_TIME), RAFT_PERMISSION);
    assert_non_null(strstr(run.message, "/tmp"));
    stop_program(&run);
}

static void it_has_three_descriptors(void **state)
{
    struct run run;
    int other = fcntl(STDERR_FILENO, F_DUPFD, 200);
    start(&run,
          "for fd in 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 200; do\n"
          "[ ! -e /proc/$$/fd/$fd ] || printf '%s ' $fd\ndone",
          has_clock(state));
    expect_line(&run, "0 1 2 ");
    stop_program(&run);
    close(other);
}

static void it_gets_its_signals(void **state)
{
    struct run run;
    sigset_t all;
    sigset_t former;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &former);
    start(&run, "trap 'echo caught' TERM; echo ready; while :; do read line; done",
          has_clock(state));
    sigprocmask(SIG_SETMASK, &former, nullptr);
    expect_line(&run, "ready");
    kill((pid_t)raft_program_pid(run.program), SIGTERM);
    write_line(&run);
    expect_line(&run, "caught");
    kill((pid_t)raft_program_pid(run.program), SIGINT);
    expect_end(&run, -1, SIGINT);
    stop_program(&run);
}

static void its_user_can_stop_it(void **state)
{
    struct run run;
    start(&run, "while read line; do echo $line; done", has_clock(state));
    kill((pid_t)raft_program_pid(run.program), SIGSTOP);
    assert_true(raft_program_set_time(run.program, &run.time));
    assert_int_equal(write(run.in[1], "one\n", 4), 4);
    assert_true(raft_program_set_time(run.program, &run.time));
    kill((pid_t)raft_program_pid(run.program), SIGCONT);
    expect_line(&run, "one");
    close(run.in[1]);
    expect_end(&run, 0, 0);
    raft_program_end(&run.program);
    close(run.out[0]);
}

static struct raft_program_time read_stopped_time(void)
{
    return (struct raft_program_time){.rate = 0};
}

static void a_pause_ends_with_the_present_clock(void **state)
{
    struct run run;
    char line[256];
    char process = 0;
    uint64_t ticks;
    (void)state;
    if (!raft_program_test(line, sizeof line)) {
        SKIP(line);
    }
    read_time = read_stopped_time;
    start(&run, "echo ready; while read line; do date +%s%N; done", true);
    read_time = nullptr;
    expect_line(&run, "ready");
    pid_t pid = (pid_t)raft_program_pid(run.program);
    kill(pid, SIGSTOP);
    while (raft_process_read_state(pid, &process, &ticks) && process != 't') {
    }
    assert_true(raft_program_set_time(run.program, &run.time)); /* The keeper sees the pause. */
    uint64_t date_max = 1000 * SECOND + read_real() - run.time.real;
    kill(pid, SIGCONT);
    write_line(&run);
    read_line(&run, line, sizeof line);
    assert_in_range(strtoull(line, nullptr, 10), 1000 * SECOND, date_max);
    write_line(&run);
    expect_line(&run, line);
    stop_program(&run);
}

static char family[] =
    "sleep 1000 & setsid sh -c 'echo ready; sleep 1000 & sleep 1000' & read line";

/* All writers of the pipe are dead when its end is read. */
static void all_that_it_starts_ends_with_it(void **state)
{
    struct run run;
    start(&run, family, has_clock(state));
    expect_line(&run, "ready");
    write_line(&run);
    expect_line(&run, "");
    expect_end(&run, 0, 0);
    stop_program(&run);
    start(&run, family, has_clock(state));
    expect_line(&run, "ready");
    raft_program_end(&run.program);
    expect_line(&run, "");
    stop_program(&run);
}

static void it_ends_when_its_host_is_killed(void **state)
{
    char *argv[] = {"sh", "-c", family, nullptr};
    struct run run;
    open_pipes(&run);
    pid_t host = fork();
    if (host == 0) {
        setpgid(0, 0);
        if (launch(&run, argv, has_clock(state), REAL_TIME) == RAFT_OK) {
            pause();
        }
        _exit(1);
    }
    close(run.out[1]);
    expect_line(&run, "ready");
    kill(-host, SIGKILL);
    expect_line(&run, "");
    assert_int_equal(waitpid(host, nullptr, 0), host);
    close(run.in[0]);
    close(run.in[1]);
    close(run.out[0]);
}

static void its_group_ends_when_the_keeper_is_killed(void **state)
{
    struct run run;
    char keeper[16];
    start(&run, "sleep 1000 & echo $PPID; wait", has_clock(state));
    read_line(&run, keeper, sizeof keeper);
    pid_t pid = (pid_t)strtol(keeper, nullptr, 10);
    assert_true(pid > 1);
    kill(pid, SIGKILL);
    expect_end(&run, -1, SIGKILL);
    raft_program_end(&run.program);
    expect_line(&run, "");
    stop_program(&run);
}

/* The outer shell ends at once. The inner one is paused, and needs time that does not pass. */
static void a_program_below_a_wrapper_can_clean_up(void **state)
{
    struct run run;
    int unused;
    start(&run,
          "sh -c 'trap \"sleep 0.01; echo cleaning; read a; echo clean; exit 0\" TERM\n"
          "echo ready; while :; do read a; done'; echo never",
          has_clock(state));
    expect_line(&run, "ready");
    assert_true(raft_program_set_time(run.program, &(struct raft_program_time){.rate = 0}));
    assert_true(raft_program_rest(run.program, 60000));
    kill(-(pid_t)raft_program_pid(run.program), SIGSTOP);
    raft_program_terminate(run.program, 3600 * SECOND);
    expect_line(&run, "cleaning");
    assert_false(raft_program_has_ended(run.program, &unused, &unused));
    write_line(&run);
    expect_line(&run, "clean");
    expect_end(&run, -1, SIGTERM);
    stop_program(&run);
}

/* `wrapper` runs the command in $program, whose handler for SIGTERM is `handler`. */
static void expect_end_of_stop(void **state, const char *wrapper, const char *handler, int code,
                               int signal)
{
    char script[512];
    snprintf(
        script, sizeof script,
        "ulimit -c 0; export program='trap \"%s\" TERM; echo ready; while :; do read a; done'\n%s",
        handler, wrapper);

    struct run run;
    start(&run, script, has_clock(state));
    expect_line(&run, "ready");
    raft_program_terminate(run.program, 0);

    /* If the signal arrives just before read(2), dash runs the trap only when that returns. */
    raft_file_close(&run.in[1]);
    expect_end(&run, code, signal);
    stop_program(&run);
}

static void a_wrapper_does_not_hide_a_failed_shutdown(void **state)
{
    const char *plain = "sh -c \"$program\"; exit $?";
    const char *nested = "bash -c 'sh -c \"$program\"; exit $?'; exit $?";
    expect_end_of_stop(state, plain, "kill -SEGV $$", -1, SIGSEGV);
    expect_end_of_stop(state, nested, "kill -ABRT $$", -1, SIGABRT);
    expect_end_of_stop(state, plain, "exit 3", 3, 0);

    /* The program answers for its own children. */
    expect_end_of_stop(state, plain, "sh -c \\\"kill -ABRT \\\\\\$\\\\\\$\\\" 2>&-; exit 0", -1,
                       SIGTERM);
}

static void it_rests_when_it_waits(void **state)
{
    struct run run;
    start(&run, "read line; while :; do :; done", has_clock(state));
    assert_true(raft_program_rest(run.program, 60000));
    write_line(&run);
    assert_false(raft_program_rest(run.program, 20));
    stop_program(&run);
}

static int rounds;
static int requests; /* that serve() has yet to answer */

static bool serve(void)
{
    rounds++;
    return requests-- > 0;
}

static struct run busy;

static bool stop_in_third_round(void)
{
    if (++rounds == 3) {
        write_line(&busy);
    }
    return false;
}

static void it_is_served_until_it_is_idle_and_has_no_request(void **state)
{
    /* The child computes until the shell has read a line. */
    start(&busy, "while :; do :; done & echo ready; read line; kill $!; read line",
          has_clock(state));
    expect_line(&busy, "ready");
    rounds = 0;
    requests = 5;
    raft_program_serve(busy.program, 0, serve);
    assert_int_equal(rounds, 1);
    rounds = 0;
    raft_program_serve(busy.program, 60000, stop_in_third_round);
    assert_true(rounds > 3);
    requests = 5;
    raft_program_serve(busy.program, 60000, serve);
    assert_true(requests < 0);
    stop_program(&busy);
}

#define BOTH(test)                                                                                 \
    {#test ", real time", test, nullptr, nullptr, nullptr},                                        \
        {#test ", its own clock", test, nullptr, nullptr, "yes"}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH(a_program_reads_and_writes),
        BOTH(a_killed_program_names_its_signal),
        BOTH(a_program_that_cannot_start_is_named),
        BOTH(it_has_three_descriptors),
        BOTH(it_gets_its_signals),
        BOTH(its_user_can_stop_it),
        cmocka_unit_test(a_pause_ends_with_the_present_clock),
        BOTH(all_that_it_starts_ends_with_it),
        BOTH(it_ends_when_its_host_is_killed),
        BOTH(its_group_ends_when_the_keeper_is_killed),
        BOTH(a_program_below_a_wrapper_can_clean_up),
        BOTH(a_wrapper_does_not_hide_a_failed_shutdown),
        BOTH(it_rests_when_it_waits),
        BOTH(it_is_served_until_it_is_idle_and_has_no_request),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
