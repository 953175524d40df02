/* SPDX-License-Identifier: MIT
 *
 * Programs in virtual time: seeds, threads, clocks and files.
 */
#include <sys/syscall.h>

#include "checkout.h"
#include "unit/simulator/virtual/virtual_fixture.h"

static void expect_repeat(char *const *argv, const char *line)
{
    char first[TRACE_BYTES];
    for (uint32_t odds = 0; odds <= 5; odds += 5) {
        begin(argv);
        restart(7, odds);
        assert_non_null(strstr(order(line), "joined\n"));
        memcpy(first, trace, sizeof first);
        begin(argv); /* other processes, in another folder, and after another run */
        restart(8, odds);
        order(line);
        assert_string_not_equal(trace, first);
        restart(7, odds);
        order(line);
        assert_string_equal(trace, first);
    }
}

static void a_seed_repeats_a_run(void **state)
{
    char path[700];
    (void)state;
    snprintf(path, sizeof path, "%s_static", probe);
    expect_repeat(WORDS(probe), "chatter");
    expect_repeat(WORDS(path), "chatter");
}

static void a_seed_repeats_python(void **state)
{
    char script[PATH_MAX];
    (void)state;
    snprintf(script, sizeof script, "%s/virtual_probe.py", CHECKOUT "/tests/programs/clock");
    expect_repeat(WORDS("python3", script), "go");
}

static void node_js_runs(void **state)
{
    char *script = "process.stdin.on('data', () => setTimeout(() => "
                   "console.log(Date.now() % 1e6 > 60000, process.memoryUsage().rss), 61000))";
    (void)state;
    if (system("node --version >/dev/null 2>&1") != 0) {
        SKIP("Node.js is not installed");
    }

    begin(WORDS("node", "-e", script));
    assert_string_equal(order_to(0, "go", 62 * SECOND), "true 4096\n");
}

static void the_seed_orders_threads(void **state)
{
    unsigned first = 0;
    (void)state;
    begin(WORDS(probe));
    for (uint64_t seed = 0; seed < 30; seed++) {
        restart(seed, 0);
        first |= 1U << (order("race")[0] - 'a');
    }
    assert_int_equal(first, 7);
}

static void threads_can_handle_their_faults(void **state)
{
    (void)state;
    begin(WORDS(probe));
    restart(1, 2);
    assert_string_equal(order("recover"), "joined\n");
}

static void no_two_lives_of_a_run_have_the_same_numbers(void **state)
{
    char seen[TRACE_BYTES] = "";
    (void)state;
    begin(WORDS(probe));
    raft_virtual_reset(cluster);
    for (uint32_t i = 0; i < 24; i++) {
        start(i % 2, 1, 0);
        assert_null(strstr(seen, order_to(i % 2, "seeded", SECOND)));
        raft_text_append(seen, sizeof seen, "%s", lines);
        raft_virtual_kill(cluster, i % 2);
    }
}

static void each_way_to_wait_takes_virtual_time(void **state)
{
    char *ways[] = {"sleep",       "sleep-until", "sleep-until-date", "poll",
                    "ppoll",       "select",      "call-select",      "call-nanosleep",
                    "epoll",       "epoll-pwait", "epoll-pwait2",     "futex",
                    "futex-until", "condition",   "semaphore",        "signal",
                    "timer",       "timer-until", "timer-until-date", "timer-10-times"};
    char path[600];
    (void)state;
    snprintf(path, sizeof path, "%s/clock_waits", bin);
    for (size_t i = 0; i < sizeof ways / sizeof *ways; i++) {
        begin(WORDS(path, "3600", ways[i]));
        assert_string_equal(order_to(0, "", 3599 * SECOND), "");
        order_to(0, "", 2 * SECOND);
        assert_int_equal(strlen(lines), strlen(ways[i]) + 1);
        assert_memory_equal(lines, ways[i], strlen(ways[i]));
        assert_int_equal(end.cause, RAFT_VIRTUAL_EXITED);
    }
}

static void emulated_files_behave_like_real_ones(void **state)
{
    (void)state;
    begin(WORDS(probe));
    assert_string_equal(order("calls"), "checked\n");
    assert_string_equal(order("pair datagram"), "failed\n");
    assert_string_equal(order("pair seqpacket"), "failed\n");
}

static void the_caller_keeps_the_clock(void **state)
{
    (void)state;
    begin(WORDS(probe));
    assert_string_equal(order("date"), "1700000000\n");
    assert_int_equal(raft_virtual_due(cluster, 0), RAFT_VIRTUAL_NEVER);
    assert_string_equal(order("sleep 60"), "");
    assert_in_range(raft_virtual_due(cluster, 0), 61 * SECOND, 61 * SECOND + 100000);
    now = 100 * SECOND; /* a jump */
    assert_string_equal(order(""), "awake\n");
    assert_in_range(strtoull(trace, nullptr, 10), 100 * SECOND, 100 * SECOND + 100000);
    raft_virtual_kill(cluster, 0);
    start(0, 1, 0);
    assert_int_equal(raft_virtual_due(cluster, 0), 101 * SECOND);
    assert_string_equal(order("date"), "1700000101\n");
}

static void a_program_that_polls_sleeps(void **state)
{
    (void)state;
    options.calls_max = 2000;
    begin(WORDS(probe));
    order("poll");
    assert_string_equal(order("say here"), "here\n");
    assert_false(raft_virtual_is_stopped(cluster, 0));
    assert_string_equal(order_to(0, "watch", 3 * SECOND), "later\n");
}

static void files_outlive_a_kill_but_not_a_run(void **state)
{
    (void)state;
    begin(WORDS(probe, "load state")); /* It reads before its first input. */
    assert_string_equal(order("save " RAFT_VIRTUAL_FOLDER "/state"), "nothing\nbefore\n");
    raft_virtual_kill(cluster, 0);
    start(0, 1, 0);
    start(1, 1, 0);
    assert_string_equal(order(""), "saved\n");
    assert_string_equal(order_to(1, "save state", SECOND), "nothing\nbefore\n");
    raft_virtual_kill(cluster, 1);
    raft_virtual_wipe(cluster, 1);
    start(1, 1, 0);
    assert_string_equal(order_to(1, "", SECOND), "nothing\n");
    restart(1, 0);
    assert_string_equal(order(""), "nothing\n");
}

static void each_life_reads_an_open_file_from_the_same_place(void **state)
{
    (void)state;
    begin(WORDS(probe, "open " CHECKOUT "/tests/programs/clock/virtual_probe.c", "say banner"));
    assert_string_equal(order("read"), "banner\n/* SP\n");
    restart(1, 0);
    assert_string_equal(order("read"), "banner\n/* SP\n");
}

static void a_kill_can_come_between_a_line_and_a_save(void **state)
{
    const struct raft_virtual_turn turn = {0, SECOND, {"save state", 10}, .stops_at_line = true};
    struct raft_virtual_output output;
    (void)state;
    begin(WORDS(probe));
    assert_true(raft_virtual_run(cluster, 0, &turn));
    assert_true(raft_virtual_read(cluster, 0, &output));
    assert_string_equal(output.line.data, "before");
    assert_true(raft_virtual_is_stopped(cluster, 0));
    raft_virtual_kill(cluster, 0);
    start(0, 1, 0);
    assert_string_equal(order("load state"), "nothing\n");
}

static void a_long_line_stays_whole(void **state)
{
    static char line[3 * RAFT_CHANNEL_OUTPUT] = "say ";
    struct raft_virtual_turn turn = {0, SECOND, {line, sizeof line}, .stops_at_line = false};
    struct raft_virtual_output output;
    (void)state;
    memset(line + 4, 'x', sizeof line - 4);
    begin(WORDS(probe));
    for (; raft_virtual_run(cluster, 0, &turn) && !raft_virtual_read(cluster, 0, &output);
         turn.line.bytes = 0) {
        assert_true(raft_virtual_due(cluster, 0) < SECOND);
    }
    assert_int_equal(output.line.bytes, sizeof line - 4);
    assert_memory_equal(output.line.data, line + 4, sizeof line - 4);
}

static void futexes_signals_memory_and_dates_are_emulated(void **state)
{
    (void)state;
    begin(WORDS(probe));
    assert_string_equal(order("machine"), "!e\nibac\n"); /* i: a signal has ended a wait */
}

static void each_change_of_a_file_after_a_line_ends_the_turn(void **state)
{
    static const int calls[] = {SYS_write,    SYS_writev,    SYS_pwrite64,        SYS_pwritev,
                                SYS_pwritev2, SYS_ftruncate, SYS_copy_file_range, SYS_fsync};
    char line[40];
    (void)state;
    begin(WORDS(probe));
    for (size_t i = 0; i < sizeof calls / sizeof *calls; i++) {
        size_t bytes = (size_t)snprintf(line, sizeof line, "late %d @. 0 @.", calls[i]);
        assert_true(raft_virtual_run(
            cluster, 0,
            &(struct raft_virtual_turn){now, now, {line, bytes}, .stops_at_line = true}));
        assert_true(raft_virtual_is_stopped(cluster, 0));
        order("");
    }
}

static void what_is_hidden_or_refused_is_named_until_the_next_run(void **state)
{
    static const char *const rows[][2] = {{"load /sys/x", "/sys/x"},
                                          {"load /proc/stat", "/proc/stat"},
                                          {"load /sys/fs/cgroup/x", ""},
                                          {"load /var/lib/libuuid/x", ""},
                                          {"syscall 437", "openat2()"},
                                          {"syscall 434", "pidfd_open()"},
                                          {CALL(inotify_init1), "inotify_init1()"},
                                          {CALL(kill) " 99999999 0", "kill() of another process"},
                                          {CALL(socket) " 16 3 0", "a netlink socket"},
                                          {CALL(futex) " 0 7", "this futex() operation"}};
    (void)state;
    begin(WORDS(probe));
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_string_equal(order(rows[i][0]), rows[i][0][0] == 'l' ? "nothing\n" : "failed\n");
        assert_string_equal(raft_virtual_denied(cluster), rows[i][1]);
        restart(1, 0);
    }
    order("load /sys/x");
    order("exit");
    assert_int_equal(end.cause, RAFT_VIRTUAL_DENIED);
}

static void the_environment_is_passed_on_without_the_callers_folders(void **state)
{
    (void)state;
    options.environment = WORDS("TMPDIR=/a", "OLDPWD=/", "TMPDIR2=kept");
    begin(WORDS("sh", "-c", "read x; echo $TMPDIR $OLDPWD $TMPDIR2 $PWD"));
    assert_string_equal(order("go"), RAFT_VIRTUAL_FOLDER " kept " RAFT_VIRTUAL_FOLDER "\n");
}

static void half_a_line_ends_with_its_life(void **state)
{
    (void)state;
    begin(WORDS("sh", "-c", "while read x; do printf $x; printf $x >&2; done"));
    assert_string_equal(order("old"), "");
    restart(1, 0);
    assert_string_equal(order("a"), "");
    assert_string_equal(order("b\\\\n"), "ab\n!ab\n");
}

static void the_program_sees_its_own_file_and_four_processors(void **state)
{
    (void)state;
    begin(WORDS(probe));
    assert_string_equal(order("load /sys/devices/system/cpu/online"), "0-3\n\n");
    assert_string_equal(order("load /sys/devices/system/cpu/possible"), "0-3\n\n");
    assert_memory_equal(order("target /proc/self/exe"), probe, strnlen(probe, 63));
}

/* With an argument, it runs only the tests that need Node.js. */
int main(int argc, char **argv)
{
    const struct CMUnitTest runtimes[] = {TEST(node_js_runs)};
    const struct CMUnitTest tests[] = {
        TEST(a_seed_repeats_a_run),
        TEST(a_seed_repeats_python),
        TEST(the_seed_orders_threads),
        TEST(threads_can_handle_their_faults),
        TEST(no_two_lives_of_a_run_have_the_same_numbers),
        TEST(each_way_to_wait_takes_virtual_time),
        TEST(emulated_files_behave_like_real_ones),
        TEST(the_caller_keeps_the_clock),
        TEST(a_program_that_polls_sleeps),
        TEST(files_outlive_a_kill_but_not_a_run),
        TEST(each_life_reads_an_open_file_from_the_same_place),
        TEST(a_kill_can_come_between_a_line_and_a_save),
        TEST(a_long_line_stays_whole),
        TEST(futexes_signals_memory_and_dates_are_emulated),
        TEST(each_change_of_a_file_after_a_line_ends_the_turn),
        TEST(what_is_hidden_or_refused_is_named_until_the_next_run),
        TEST(the_environment_is_passed_on_without_the_callers_folders),
        TEST(half_a_line_ends_with_its_life),
        TEST(the_program_sees_its_own_file_and_four_processors),
    };

    if (argc > 1) {
        return cmocka_run_group_tests_name(argv[1], runtimes, find_probe, nullptr);
    }
    return cmocka_run_group_tests(tests, find_probe, nullptr);
}
