/* SPDX-License-Identifier: MIT
 *
 * Controls the clock of programs. Most tests need no real time: the clock stands, and moves by an
 * hour when all threads wait.
 */
#include <errno.h>
#include <grp.h>
#include <inttypes.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/file.h"
#include "base/process.h"
#include "checkout.h"
#include "unit/programs/process/program_fixture.h"
#include "unit/skip.h"

enum { WAYS = 27, REST_MS = 60000, HOUR = 3600, NAPS = 200 };

static char folder[512]; /* of the programs of tests/programs/clock */

static void skip_without_clock(void)
{
    char why[256];
    if (!raft_program_test(why, sizeof why)) {
        SKIP(why);
    }
}

static void start(struct run *run, char *const *argv, uint64_t rate)
{
    open_pipes(run);
    if (launch(run, argv, true, rate) != RAFT_OK) {
        fail_msg("%s", run->message);
    }
}

static void start_waits(struct run *run, const char *name, char *what, uint64_t rate)
{
    char path[600];
    char *argv[] = {path, what, nullptr};
    snprintf(path, sizeof path, "%s/%s", folder, name);
    start(run, argv, rate);
}

/* Returns false if the program has ended. */
static bool try_to_set(struct run *run, uint64_t shown, uint64_t rate)
{
    run->time = (struct raft_program_time){.real = read_real(), .shown = shown, .rate = rate};
    return raft_program_set_time(run->program, &run->time);
}

static void set(struct run *run, uint64_t shown, uint64_t rate)
{
    assert_true(try_to_set(run, shown, rate));
}

/* Stops the clock, or lets it go on. */
static void change_rate(struct run *run, uint64_t rate)
{
    uint64_t passed = (read_real() - run->time.real) >> 16;
    try_to_set(run, run->time.shown + (passed * (run->time.rate >> 16)), rate);
}

static void expect_silence(const struct run *run)
{
    struct pollfd output = {.fd = run->out[0], .events = POLLIN};
    assert_true(raft_program_rest(run->program, REST_MS));
    assert_int_equal(poll(&output, 1, 0), 0);
}

/* Each line names a wait that has ended. One that was early says so. */
static void expect_names(const struct run *run, int count)
{
    char line[256];
    for (int i = 0; i < count; i++) {
        read_line(run, line, sizeof line);
        assert_true(line[0] != 0);
        assert_null(strchr(line, ' '));
    }
}

static void waits_end_by_its_clock(void **state)
{
    struct run run;
    skip_without_clock();
    start_waits(&run, *state, "3600", 0);
    expect_silence(&run);
    set(&run, (HOUR - 1) * SECOND, 0);
    expect_silence(&run);
    set(&run, HOUR * SECOND - 1, 0);
    expect_silence(&run);
    set(&run, HOUR * SECOND, 0);
    expect_names(&run, WAYS);
    expect_end(&run, 0, 0);
    stop_program(&run);
}

/* The timeouts of these threads need more than one page of memory. */
static void many_threads_wait_by_its_clock(void **state)
{
    struct run run;
    skip_without_clock();
    start_waits(&run, *state, "many", 0);
    expect_silence(&run);
    set(&run, (HOUR - 1) * SECOND, 0);
    expect_silence(&run);
    set(&run, HOUR * SECOND, 0);
    expect_names(&run, 300);
    expect_end(&run, 0, 0);
    stop_program(&run);
}

static int begin_servers(void **state)
{
    (void)state;
    is_server = true;
    return 0;
}

static int end_servers(void **state)
{
    (void)state;
    is_server = false;
    return 0;
}

/* How often the keeper has slept. A stop of the program wakes it. */
static long count_stops(const struct run *run)
{
    static const char name[] = "\nvoluntary_ctxt_switches:";
    char path[64];
    char status[4096];
    snprintf(path, sizeof path, "/proc/%d/status",
             (int)raft_process_parent((pid_t)raft_program_pid(run->program)));
    assert_true(raft_file_read(path, status, sizeof status));
    return strtol(strstr(status, name) + strlen(name), nullptr, 10);
}

/* Returns the stops during the short waits of naps.go. */
static long count_naps(const struct run *run)
{
    long before = count_stops(run);
    write_line(run);
    expect_line(run, "naps");
    return count_stops(run) - before;
}

static void a_server_in_go_stops_only_at_other_speeds(void **state)
{
    char program[600];
    char command[2000];
    struct run run;
    (void)state;
    skip_without_clock();
    if (system("go version >/dev/null 2>&1") != 0) {
        SKIP("Go is not installed");
    }
    snprintf(program, sizeof program, "%s/clock_naps", folder);
    snprintf(command, sizeof command, "go build -o '%s' '%s/naps.go'", program,
             CHECKOUT "/tests/programs/clock");
    assert_int_equal(system(command), 0);
    char *argv[] = {"env", program, nullptr};
    start(&run, argv, REAL_TIME);
    expect_line(&run, "ready");

    /* This Go looks for clock_gettime under a wrong hash, and so misses it in the vDSO of Linux
     * 6.12. The tracer then has to answer each read of the clock. */
    long stops = count_naps(&run);
    if (stops >= NAPS && system("go version | grep -q 'go1[.]19.* linux/arm64'") == 0) {
        stop_program(&run);
        SKIP("Go 1.19 reads the clock with system calls on this kernel");
    }

    assert_true(stops < NAPS);

    /* On a slow machine, a shorter nap is over before Go's scheduler begins to wait for it. */
    change_rate(&run, REAL_TIME / 10);
    assert_true(count_naps(&run) >= NAPS);
    change_rate(&run, REAL_TIME);
    assert_true(count_naps(&run) < NAPS);
    set(&run, (HOUR - 1) * SECOND, 0); /* Its long wait has begun unseen. */
    expect_silence(&run);
    set(&run, 2 * HOUR * SECOND, REAL_TIME);
    expect_line(&run, "hour");
    change_rate(&run, 10000 * REAL_TIME);
    expect_line(&run, "hour");
    stop_program(&run);
}

/* Its code lies where that of Go does. Its waits must still be seen at real speed. */
static void a_static_server_keeps_its_deadlines(void **state)
{
    struct run run;
    (void)state;
    skip_without_clock();
    start_waits(&run, "clock_waits_static", "3600", REAL_TIME);
    expect_silence(&run);
    set(&run, (HOUR - 1) * SECOND, 0);
    expect_silence(&run);
    set(&run, (HOUR + 300) * SECOND, 0);
    expect_names(&run, WAYS);
    expect_end(&run, 0, 0);
    stop_program(&run);
}

/* "monotonic 1 date date date": the 1 says that all other ways agree. */
static void read_clocks(const struct run *run, uint64_t clocks[5])
{
    char line[256];
    write_line(run);
    read_line(run, line, sizeof line);
    char *at = line;
    for (int i = 0; i < 5; i++) {
        clocks[i] = strtoull(at, &at, 10);
    }
    assert_string_equal(at, "");
}

static void all_ways_to_read_it_show_the_same(void **state)
{
    struct run run;
    struct run other;
    uint64_t clocks[5];
    uint64_t others[5];
    skip_without_clock();
    start_waits(&run, *state, "clock", 0);
    start_waits(&other, *state, "clock", 0);
    for (uint64_t shown = 0; shown < HOUR * SECOND; shown += 1234567890123) {
        set(&run, shown, 0);
        set(&other, shown, 0);
        read_clocks(&run, clocks);
        read_clocks(&other, others);
        assert_memory_equal(clocks, others, sizeof clocks);
        assert_int_equal(clocks[0], shown + 24 * HOUR * SECOND);
        assert_int_equal(clocks[1], 1);
        assert_int_equal(clocks[2], shown + 1000 * SECOND);
        assert_int_equal(clocks[3], clocks[2] / 1000);
        assert_int_equal(clocks[4], clocks[2] / SECOND);
    }
    stop_program(&run);
    stop_program(&other);
}

static void it_never_goes_back(void **state)
{
    struct run run;
    uint64_t before[5];
    uint64_t after[5];
    (void)state;
    skip_without_clock();
    start_waits(&run, "clock_waits", "clock", REAL_TIME);
    read_clocks(&run, before);
    set(&run, 0, 0); /* The order to stop comes after the time at which it stops. */
    read_clocks(&run, after);
    assert_true(after[0] >= before[0]);
    read_clocks(&run, before);
    assert_memory_equal(after, before, sizeof before);
    set(&run, 0, REAL_TIME);
    read_clocks(&run, before);
    assert_true(before[0] >= after[0]);
    stop_program(&run);
}

/* The program works, and then prints clock(). */
static uint64_t read_used(const struct run *run)
{
    char line[64];
    write_line(run);
    read_line(run, line, sizeof line);
    return strtoull(line, nullptr, 10);
}

static void processor_time_stops_with_it(void **state)
{
    struct run run;
    skip_without_clock();
    start_waits(&run, *state, "used", REAL_TIME);
    uint64_t running = read_used(&run);
    set(&run, HOUR * SECOND, 0);
    uint64_t stopped = read_used(&run);
    assert_true(running > 0 && stopped >= running);
    assert_int_equal(read_used(&run), stopped);
    set(&run, (HOUR + 1) * SECOND, 0);
    assert_int_equal(read_used(&run), stopped + CLOCKS_PER_SEC);
    set(&run, (HOUR + 1) * SECOND, REAL_TIME);
    assert_true(read_used(&run) > stopped + CLOCKS_PER_SEC);
    stop_program(&run);
}

/* Waits of one second with many short freezes, one long one, and other rates. */
static void waits_are_never_early(void **state)
{
    struct run run;
    struct pollfd ended;
    (void)state;
    skip_without_clock();
    start_waits(&run, "clock_waits", "1", REAL_TIME);
    ended = (struct pollfd){.fd = raft_program_fd(run.program), .events = POLLIN};
    for (int i = 0; i < 50 && poll(&ended, 1, i % 7) == 0; i++) {
        change_rate(&run, i % 2 == 0 ? 0 : REAL_TIME);
    }
    change_rate(&run, 0);
    poll(&ended, 1, 100);
    change_rate(&run, REAL_TIME / 2);
    poll(&ended, 1, 20);
    change_rate(&run, REAL_TIME * 5);
    expect_names(&run, WAYS);
    expect_end(&run, 0, 0);
    stop_program(&run);
}

static void programs_that_it_starts_have_its_clock(void **state)
{
    /* The sleep of coreutils 9.7 waits slightly longer than its argument. */
    static const char script[] =
        "env sh -c '\"$0\" 3600 poll & sleep 3599; wait; echo done' \"$0\"";
    char path[600];
    char *argv[] = {"sh", "-c", (char *)script, path, nullptr};
    struct run run;
    (void)state;
    skip_without_clock();
    snprintf(path, sizeof path, "%s/clock_waits", folder);
    start(&run, argv, 0);
    expect_silence(&run);
    set(&run, HOUR * SECOND, 0);
    expect_line(&run, "poll");
    expect_line(&run, "done");
    expect_end(&run, 0, 0);
    stop_program(&run);
}

static void python_has_its_clock(void **state)
{
    static const char script[] =
        "import asyncio, select, threading, time\n"
        "start = time.monotonic()\n"
        "def late(wait):\n"
        "    wait()\n"
        "    print('early' if time.monotonic() < start + 3600 else 'ended\\n', end='', "
        "flush=True)\n"
        "ways = [lambda: time.sleep(3600), lambda: threading.Event().wait(3600),\n"
        "        lambda: select.select([], [], [], 3600), lambda: "
        "asyncio.run(asyncio.sleep(3600))]\n"
        "for way in ways: threading.Thread(target=late, args=[way]).start()\n"
        "print('ready', flush=True)\n";
    char *argv[] = {"python3", "-c", (char *)script, nullptr};
    struct run run;
    (void)state;
    skip_without_clock();
    if (system("python3 -c 'import asyncio' 2>/dev/null") != 0) {
        SKIP("Python is not installed");
    }
    start(&run, argv, 0);
    expect_line(&run, "ready");
    expect_silence(&run);
    set(&run, HOUR * SECOND, 0);
    for (int i = 0; i < 4; i++) {
        expect_line(&run, "ended");
    }
    expect_end(&run, 0, 0);
    stop_program(&run);
}

/* A handler ends a wait, also if the clock has changed before. */
static void a_signal_ends_a_wait(void **state)
{
    char *argv[] = {"sh", "-c", "trap 'echo caught; exit 3' TERM; echo ready; sleep 3600 & wait",
                    nullptr};
    struct run run;
    (void)state;
    skip_without_clock();
    start(&run, argv, 0);
    expect_line(&run, "ready");
    expect_silence(&run);
    set(&run, SECOND, 0);
    kill((pid_t)raft_program_pid(run.program), SIGTERM);
    raft_program_set_time(run.program, &run.time); /* It may have ended. */
    expect_line(&run, "caught");
    expect_end(&run, 3, 0);
    stop_program(&run);
}

static void start_way(struct run *run, char *what, char *way)
{
    char path[600];
    char *argv[] = {path, what, way, nullptr};
    snprintf(path, sizeof path, "%s/clock_waits", folder);
    start(run, argv, REAL_TIME);
}

static void only_a_handler_makes_a_call_fail(void **state)
{
    skip_without_clock();
    for (int has_handler = 0; has_handler < 2; has_handler++) {
        struct run run;
        start_way(&run, "input", *state);
        pid_t pid = (pid_t)raft_program_pid(run.program);
        for (uint64_t speed = 0; speed < 3; speed++) {
            expect_silence(&run);
            change_rate(&run, speed * REAL_TIME);
        }

        /* A traced thread wakes up even for a signal that it ignores. */
        expect_silence(&run);
        assert_int_equal(tgkill(pid, pid, has_handler ? SIGUSR1 : SIGWINCH), 0);
        if (!has_handler) {
            expect_silence(&run);
            write_line(&run);
        }

        expect_line(&run, has_handler ? strerror(EINTR) : "input");
        stop_program(&run);
    }
}

static void timers_that_keep_real_time_are_named(void **state)
{
    char *const kinds[] = {"socket", "alarm", "setitimer", "timer_create", "none"};
    (void)state;
    skip_without_clock();
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct run run;
        start_way(&run, "timer", kinds[i]);
        expect_line(&run, "started");

        const char *name = raft_program_real_timer(run.program);
        assert_non_null(strstr(name != nullptr ? name : "none", kinds[i]));
        stop_program(&run);
    }
}

static void only_short_sleeps_end_on_a_stopped_clock(void **state)
{
    struct run run;
    (void)state;
    skip_without_clock();
    start_waits(&run, "clock_waits", "real", 0);
    assert_int_equal(write(run.in[1], "s\n", 2), 2);
    expect_line(&run, "short");
    expect_silence(&run);
    set(&run, SECOND, 0);
    expect_line(&run, "long");
    stop_program(&run);
}

/* The program's date is far behind the real one, and its uptime far ahead. */
static void deadlines_of_posix_timers_keep_their_distance(void **state)
{
    struct run run;
    (void)state;
    skip_without_clock();
    if (access("/proc/self/timers", R_OK) != 0) {
        SKIP("the kernel has no /proc/self/timers");
    }
    start_waits(&run, "clock_waits", "real", 0);
    set(&run, 100000 * (HOUR * SECOND), 0);
    for (int i = 0; i < 2; i++) {
        uint64_t before = read_real();
        assert_int_equal(write(run.in[1], i == 0 ? "d\n" : "m\n", 2), 2);
        expect_line(&run, "timer");
        assert_true(read_real() - before >= SECOND / 50);
    }
    stop_program(&run);
}

/* The tests may run as root. */
static void a_user_without_rights_can_stop_it(void **state)
{
    char why[256] = "";
    int status;
    (void)state;
    skip_without_clock();
    pid_t user = fork();
    if (user == 0) {
        bool is_user = geteuid() != 0 || (setgroups(0, nullptr) == 0 && setgid(65534) == 0 &&
                                          setuid(65534) == 0 && prctl(PR_SET_DUMPABLE, 1) == 0);
        bool works = is_user && raft_program_test(why, sizeof why);
        if (!works) {
            print_error("%s\n", why);
        }
        _exit(works ? 0 : 1);
    }
    assert_int_equal(waitpid(user, &status, 0), user);
    assert_int_equal(status, 0);
}

static void a_self_test_that_cannot_start_says_so(void **state)
{
    char why[256];
    char path[4096];
    (void)state;
    skip_without_clock();
    (void)snprintf(path, sizeof path, "%s", getenv("PATH"));
    setenv("PATH", "/nonexistent", 1);
    bool works = raft_program_test(why, sizeof why);
    setenv("PATH", path, 1);
    assert_false(works);
    assert_non_null(strstr(why, "cannot start the program sleep"));
}

#define WITH(test, program) {#test ", " program, test, nullptr, nullptr, program}

/* With an argument, it runs only the tests that need Go. */
int main(int argc, char **argv)
{
    const struct CMUnitTest runtimes[] = {
        cmocka_unit_test_setup_teardown(a_server_in_go_stops_only_at_other_speeds, begin_servers,
                                        end_servers),
    };
    const struct CMUnitTest tests[] = {
        WITH(waits_end_by_its_clock, "clock_waits"),
        WITH(waits_end_by_its_clock, "clock_waits_static"),
        WITH(many_threads_wait_by_its_clock, "clock_waits"),
        WITH(all_ways_to_read_it_show_the_same, "clock_waits"),
        WITH(all_ways_to_read_it_show_the_same, "clock_waits_static"),
        WITH(processor_time_stops_with_it, "clock_waits"),
        WITH(processor_time_stops_with_it, "clock_waits_static"),
        cmocka_unit_test_setup_teardown(a_static_server_keeps_its_deadlines, begin_servers,
                                        end_servers),
        cmocka_unit_test(it_never_goes_back),
        cmocka_unit_test(waits_are_never_early),
        cmocka_unit_test(programs_that_it_starts_have_its_clock),
        cmocka_unit_test(python_has_its_clock),
        cmocka_unit_test(a_signal_ends_a_wait),
        WITH(only_a_handler_makes_a_call_fail, "socket"),
        WITH(only_a_handler_makes_a_call_fail, "epoll"),
        cmocka_unit_test(timers_that_keep_real_time_are_named),
        cmocka_unit_test(only_short_sleeps_end_on_a_stopped_clock),
        cmocka_unit_test(deadlines_of_posix_timers_keep_their_distance),
        cmocka_unit_test(a_user_without_rights_can_stop_it),
        cmocka_unit_test(a_self_test_that_cannot_start_says_so),
    };
    if (!raft_process_program(folder, sizeof folder)) {
        return 1;
    }
    *strrchr(folder, '/') = 0;

    if (argc > 1) {
        return cmocka_run_group_tests_name(argv[1], runtimes, nullptr, nullptr);
    }
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
