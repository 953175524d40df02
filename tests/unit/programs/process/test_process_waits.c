/* SPDX-License-Identifier: MIT
 *
 * The timeouts that the kernel gets for a traced program. This file replaces the real clocks and
 * the access to a thread: the thread's registers are a variable, and its memory is ours.
 */
#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/clock.h"
#include "process/calls.h"
#include "process/restart.h"
#include "process/waits.h"

#define SECOND    INT64_C(1000000000)
#define RATE(n)   ((uint64_t)(n) << 32)
#define AT(place) ((uintptr_t)(place))

/* In seconds: the program's clock, its date at 0, and the kernel's two clocks. */
enum { SHOWN = 50, DATE = 7000, UP = 86400 + SHOWN, REAL_UP = 300, REAL_DATE = 9000 };
enum { CALL_START = 0x1000, CALL_END = CALL_START + RAFT_TRACEE_CALL_BYTES };
enum { ERESTARTSYS = 512, ERESTARTNOHAND = 514, ERESTART_RESTARTBLOCK = 516 };

static struct raft_registers registers;
static struct raft_tracee thread;
static struct raft_inside inside;
static struct raft_timer_fds timers;
static int64_t page[(RAFT_INSIDE_TIMEOUTS + 2 * RAFT_INSIDE_TIMEOUT_BYTES) / sizeof(int64_t)];
static const int64_t *const written =
    &page[(RAFT_INSIDE_TIMEOUTS + RAFT_INSIDE_TIMEOUT_BYTES) / sizeof(int64_t)]; /* place 1 */

uint64_t raft_timers_read_clock(int id)
{
    return (uint64_t)(id == CLOCK_REALTIME ? REAL_DATE : REAL_UP) * SECOND;
}

void raft_tracee_get(const struct raft_tracee *of, struct raft_registers *to)
{
    (void)of;
    *to = registers;
}

void raft_tracee_set(const struct raft_tracee *of, const struct raft_registers *from)
{
    (void)of;
    registers = *from;
}

bool raft_tracee_read(const struct raft_tracee *of, uintptr_t from, void *to, size_t bytes)
{
    (void)of;
    memcpy(to, from == CALL_START ? RAFT_PROCESSOR_CALL : (const void *)from, bytes);
    return true;
}

bool raft_tracee_write(const struct raft_tracee *of, uintptr_t to, const void *from, size_t bytes)
{
    (void)of;
    memcpy((void *)to, from, bytes);
    return true;
}

uint64_t raft_clock_read(clockid_t id)
{
    return raft_timers_read_clock(id);
}

/* A new thread stands at the entry of a call. */
static void begin(uint64_t rate, long number, uint64_t first, uint64_t second)
{
    thread = (struct raft_tracee){.tid = getpid(), .page = AT(page), .changed = -1};
    inside = (struct raft_inside){
        .real = REAL_UP * SECOND, .shown = SHOWN * SECOND, .rate = rate, .date = DATE * SECOND};
    registers = (struct raft_registers){
        .number = number, .argument0 = first, .argument1 = second, .instruction = CALL_END};
}

static bool enter(void)
{
    return raft_waits_enter(&thread, &inside, &timers, 1);
}

static void each_call_waits_half_as_long_at_double_speed(void **state)
{
    static const struct {
        long number;
        uint64_t first, second;
        int argument;
        int64_t given, wanted; /* seconds; the call waits for 3 */
    } rows[] = {
        {SYS_nanosleep, 0, 0, 0, 3, 1},
        {SYS_ppoll, 0, 0, 2, 3, 1},
        {SYS_select, 0, 0, 4, 3, 1},
        {SYS_pselect6, 0, 0, 4, 3, 1},
        {RAFT_CALLS_EPOLL_PWAIT2, 0, 0, 3, 3, 1},
        {SYS_rt_sigtimedwait, 0, 0, 2, 3, 1},
        {SYS_semtimedop, 0, 0, 3, 3, 1},
        {SYS_futex, 0, FUTEX_WAIT_PRIVATE, 3, 3, 1},
        {SYS_futex, 0, FUTEX_WAIT_BITSET, 3, UP + 3, REAL_UP + 1},
        {SYS_futex, 0, FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, 3, DATE + 53, REAL_DATE + 1},
        {SYS_futex, 0, FUTEX_LOCK_PI, 3, DATE + 53, REAL_DATE + 1},
        {SYS_clock_nanosleep, CLOCK_REALTIME, 0, 2, 3, 1},
        {SYS_clock_nanosleep, CLOCK_REALTIME, TIMER_ABSTIME, 2, DATE + 53, REAL_DATE + 1},
        {SYS_clock_nanosleep, CLOCK_MONOTONIC, TIMER_ABSTIME, 2, UP + 3, REAL_UP + 1},
        {SYS_mq_timedsend, 0, 0, 4, DATE + 53, REAL_DATE + 1},
        {SYS_mq_timedreceive, 0, 0, 4, DATE + 53, REAL_DATE + 1},
        {RAFT_CALLS_FUTEX_WAITV, 0, 0, 3, UP + 3, REAL_UP + 1}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        int64_t given[2] = {rows[i].given, 0};
        begin(RATE(2), rows[i].number, rows[i].first, rows[i].second);
        registers.argument4 = CLOCK_MONOTONIC; /* of futex_waitv() */
        uint64_t *timeout = raft_tracee_argument(&registers, rows[i].argument);
        *timeout = AT(given);
        assert_true(enter() && *timeout == AT(written));
        assert_false(enter()); /* a second stop at the same call */
        assert_int_equal(written[0], rows[i].wanted);
        assert_int_equal(written[1], rows[i].number == SYS_select ? 500000 : SECOND / 2);
        assert_int_equal(thread.deadline, (SHOWN + 3) * SECOND);
        inside.shown += 2 * SECOND;
        registers.result = 0;
        raft_waits_leave(&thread, &inside);
        bool tells_rest = rows[i].number == SYS_ppoll || rows[i].number == SYS_select ||
                          rows[i].number == SYS_pselect6;
        bool is_result = AT(timeout) == AT(&registers.result);
        assert_int_equal(*timeout, is_result ? 0 : AT(given));
        assert_true(registers.result == 0 && thread.changed == -1);
        assert_int_equal(given[0], tells_rest ? 1 : rows[i].given);
    }
}

static void milliseconds_are_rounded_up_and_limited(void **state)
{
    static const int rows[][3] = {/* rate, given, wanted */
                                  {2, 3, 2}, {2, 4, 2},   {2, 1, 1},      {1, 7, 7},
                                  {2, 0, 0}, {2, -1, -1}, {0, 1, INT_MAX}};
    static const long calls[] = {SYS_poll, SYS_epoll_wait, SYS_epoll_pwait};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        for (int k = 0; k < 3; k++) {
            uint64_t *timeout = k == 0 ? &registers.argument2 : &registers.argument3;
            begin(RATE(rows[i][0]), calls[k], 0, 0);
            *timeout = (uint32_t)rows[i][1];
            assert_int_equal(enter(), rows[i][0] != 1 && rows[i][1] > 0);
            assert_int_equal((int)*timeout, rows[i][2]);
        }
    }
}

static void invalid_times_and_short_sleeps_stay_as_they_are(void **state)
{
    static const struct {
        int64_t time[2];
        int rate;
        bool is_changed;
    } rows[] = {{{-1, 0}, 2, false},        {{0, -1}, 2, false},      {{0, SECOND}, 2, false},
                {{0, SECOND - 1}, 2, true}, {{0, 100000}, 0, false},  {{0, 100001}, 0, true},
                {{0, 100000}, 2, true},     {{INT64_MAX, 0}, 2, true}};
    static const int64_t early[2] = {1, 0}; /* before the program's clock began */
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        begin(RATE(rows[i].rate), SYS_nanosleep, AT(rows[i].time), 0);
        assert_int_equal(enter(), rows[i].is_changed);
    }
    assert_int_equal(written[0], RAFT_TIMERS_NEVER / SECOND);
    begin(RATE(2), SYS_clock_nanosleep, CLOCK_PROCESS_CPUTIME_ID, TIMER_ABSTIME);
    registers.argument2 = AT(early);
    assert_false(enter());
    registers.argument0 = CLOCK_MONOTONIC;
    assert_true(enter() && written[0] == REAL_UP && written[1] == 0);
}

static void a_system_call_reads_the_clock_of_the_program(void **state)
{
    int64_t time[2];
    (void)state;
    for (int i = 0; i < 3; i++) {
        long number = SYS_time;
        if (i == 0) {
            number = SYS_clock_gettime;
        } else if (i == 1) {
            number = SYS_gettimeofday;
        }
        begin(0, number, i == 0 ? CLOCK_MONOTONIC : AT(time), i == 0 ? AT(time) : 0);
        inside.shown += 7000;
        time[1] = -1;
        assert_false(enter());
        assert_int_equal(time[0], i == 0 ? UP : DATE + SHOWN);
        long fraction = -1;
        if (i == 0) {
            fraction = 7000;
        } else if (i == 1) {
            fraction = 7;
        }
        assert_int_equal(time[1], fraction);
        assert_int_equal(registers.result, i == 2 ? DATE + SHOWN : 0);
        assert_true(registers.number == -1);
    }
}

/* A sleep of 10 s is interrupted after 4. */
static void interrupt_sleep(int64_t rest[2])
{
    static const int64_t given[2] = {10, 0};
    begin(RATE(2), SYS_nanosleep, AT(given), AT(rest));
    assert_true(enter());
    inside.shown += 4 * SECOND;
    registers.result = -ERESTART_RESTARTBLOCK;
    raft_waits_leave(&thread, &inside);
    assert_true(rest[0] == 6 && rest[1] == 0);
}

static void a_restarted_wait_keeps_its_deadline_once(void **state)
{
    int64_t rest[2] = {0};
    (void)state;

    /* A thread that stops at every exit never reaches restart_syscall. */
    const int cases = RAFT_PROCESSOR_FORGETS_CALLS ? 1 : 2;
    for (int is_continued = 0; is_continued < cases; is_continued++) {
        interrupt_sleep(rest);
        registers.number = is_continued ? SYS_restart_syscall : SYS_nanosleep;
        raft_restart_call(&thread);
        assert_true(registers.number == SYS_nanosleep && registers.result == -ERESTARTNOHAND);

        registers = thread.wait;
        assert_true(enter() && written[0] == 3);
        raft_waits_leave(&thread, &inside);

        registers = thread.wait;
        assert_true(enter() && written[0] == 5);
    }
}

static void only_an_interrupted_call_is_repeated(void **state)
{
    static const long rows[][3] = {/* the call, its result, and the result for the kernel */
                                   {SYS_recvfrom, -EINTR, -ERESTARTNOHAND},
                                   {SYS_ppoll, -ERESTARTNOHAND, -ERESTARTNOHAND},
                                   {SYS_read, -ERESTARTSYS, -ERESTARTSYS}, /* for SA_RESTART */
                                   {SYS_read, -EAGAIN, -EAGAIN},
                                   {SYS_close, -EINTR, -EINTR},
                                   {-1, -EINTR, -EINTR}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        begin(RATE(1), rows[i][0], 0, 0);
        registers.result = rows[i][1];
        raft_restart_call(&thread);
        assert_int_equal(registers.result, rows[i][2]);
        assert_true(registers.instruction == CALL_END && !thread.is_again);
    }
}

/* The kernel does this to repeat a call. */
static void move_back(void)
{
    registers.next_number = registers.number;
    registers.number = -1;
    registers.instruction = CALL_START;
}

static void a_wait_of_go_fails_even_after_the_kernel_has_moved_it_back(void **state)
{
    (void)state;
    for (int is_moved_back = 0; is_moved_back < 2; is_moved_back++) {
        begin(RATE(1), SYS_futex, 0, FUTEX_WAIT_PRIVATE);
        thread.is_go = true;
        registers.result = -ERESTART_RESTARTBLOCK;
        if (is_moved_back) {
            move_back();
        }

        raft_restart_call(&thread);
        assert_true(registers.result == -EINTR && registers.instruction == CALL_END);
    }
}

static void ignore(int number)
{
    (void)number;
}

static void only_a_signal_with_a_handler_ends_a_wait(void **state)
{
    int64_t rest[2] = {0};
    (void)state;
    assert_true(signal(SIGUSR1, ignore) != SIG_ERR && signal(SIGUSR2, SIG_IGN) != SIG_ERR);
    for (int is_moved_back = 0; is_moved_back < 2; is_moved_back++) {
        interrupt_sleep(rest);
        raft_restart_before_signal(&thread, SIGUSR2);
        assert_true(thread.is_again && registers.result == -ERESTARTNOHAND);
        if (is_moved_back) {
            move_back();
        }

        raft_restart_before_signal(&thread, SIGUSR1);
        assert_true(!thread.is_again && registers.instruction == CALL_END);
        assert_int_equal(registers.result, is_moved_back ? -EINTR : -ERESTARTNOHAND);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_call_waits_half_as_long_at_double_speed),
        cmocka_unit_test(milliseconds_are_rounded_up_and_limited),
        cmocka_unit_test(invalid_times_and_short_sleeps_stay_as_they_are),
        cmocka_unit_test(a_system_call_reads_the_clock_of_the_program),
        cmocka_unit_test(a_restarted_wait_keeps_its_deadline_once),
        cmocka_unit_test(only_an_interrupted_call_is_repeated),
        cmocka_unit_test(a_wait_of_go_fails_even_after_the_kernel_has_moved_it_back),
        cmocka_unit_test(only_a_signal_with_a_handler_ends_a_wait),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
