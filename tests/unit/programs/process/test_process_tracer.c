/* SPDX-License-Identifier: MIT
 *
 * The tracer's table of threads, with stops in orders that real programs show only by chance. This
 * file replaces ptrace(), the real clock and all that touches a thread, and lists their calls.
 */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/ptrace.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/text.h"
#include "process/inject.h"
#include "process/tracer.h"
#include "process/waits.h"
#include "unit/skip.h"

#define RATE(n)   ((uint64_t)(n) << 32)
#define NOTE(...) raft_text_append(calls, sizeof calls, __VA_ARGS__)

enum { BASE = 5000000 }; /* Thread n has the id BASE + n, which no real thread can have. */
enum { PAGE = 0x10000, THREADS = 5 };

static struct raft_tracer *tracer;
static char calls[256];
static struct raft_tracee resumed[THREADS]; /* each thread at its last resume */
static struct raft_inside written;          /* the clock that a thread got last */
static struct raft_program_time cluster_time;
static _Atomic unsigned real_timers;
static uint64_t real;
static int event_thread; /* the other thread of an event */

long ptrace(enum __ptrace_request request, ...)
{
    va_list arguments;
    va_start(arguments, request);
    pid_t tid = va_arg(arguments, pid_t);
    (void)va_arg(arguments, void *);
    if (request == PTRACE_GETEVENTMSG) {
        *va_arg(arguments, unsigned long *) = BASE + (unsigned long)event_thread;
    } else if (request == PTRACE_INTERRUPT) {
        NOTE("stop%d ", tid - BASE);
    }
    va_end(arguments);
    return 0;
}

uint64_t raft_clock_read(clockid_t id)
{
    (void)id;
    return real;
}

void raft_inject(struct raft_tracee *thread, const struct raft_inside *clock, size_t timeouts,
                 bool is_light)
{
    (void)clock, (void)timeouts;
    thread->page = PAGE;
    thread->is_go = is_light;
}

bool raft_tracee_write(const struct raft_tracee *thread, uintptr_t to, const void *from,
                       size_t bytes)
{
    bool is_clock = to == PAGE + RAFT_INSIDE_CLOCK;
    NOTE(is_clock ? "clock%d " : "cpu%d ", thread->tid - BASE);
    if (is_clock) {
        memcpy(&written, from, bytes);
    }
    return true;
}

void raft_tracee_get(const struct raft_tracee *thread, struct raft_registers *registers)
{
    (void)thread;
    *registers = (struct raft_registers){.number = -1}; /* in no call */
}

void raft_tracee_resume(struct raft_tracee *thread, int how, int signal)
{
    NOTE(how == PTRACE_LISTEN ? "listen%d" : "run%d", thread->tid - BASE);
    NOTE(signal != 0 ? "+signal " : " ");
    thread->has_stopped = false;
    resumed[thread->tid - BASE] = *thread;
}

static struct raft_program_time read_time(void)
{
    return cluster_time;
}

static void expect(const char *wanted)
{
    assert_string_equal(calls, wanted);
    calls[0] = 0;
}

static void expect_stop(int thread, int event, int signal, const char *wanted)
{
    raft_tracer_handle(tracer, BASE + thread, event << 16 | signal << 8 | 0x7f);
    expect(wanted);
}

static void create(int parent, int event, int child, const char *wanted)
{
    event_thread = child;
    expect_stop(parent, event, SIGTRAP, wanted);
}

static void set_time(uint64_t shown, int rate, const char *wanted)
{
    cluster_time = (struct raft_program_time){.real = real, .shown = shown, .rate = RATE(rate)};
    raft_tracer_set(tracer, &cluster_time);
    expect(wanted);
}

/* A program of Go with the threads 1 and 2. Its clock shows 100 and has real speed. */
static void begin(void)
{
    if (!RAFT_PROCESSOR_IS_SUPPORTED) {
        SKIP("the tracer does not support this processor");
    }

    real = 1000;
    cluster_time = (struct raft_program_time){.real = real, .shown = 100, .rate = RATE(1)};
    const struct raft_program_options options = {
        .time = cluster_time, .read_time = read_time, .is_server = true};
    tracer = raft_tracer_begin(BASE + 1, &options, &real_timers);
    calls[0] = 0;
    create(1, PTRACE_EVENT_EXEC, 1, "run1 ");
    create(1, PTRACE_EVENT_CLONE, 2, "run1 ");
    expect_stop(2, PTRACE_EVENT_STOP, SIGTRAP, "run2 ");
}

static void a_new_thread_waits_until_its_parent_is_known(void **state)
{
    (void)state;
    begin();
    assert_true(resumed[2].pid == BASE + 1 && resumed[2].page == PAGE && resumed[2].is_go);
    expect_stop(3, PTRACE_EVENT_STOP, SIGTRAP, "");
    set_time(100, 1, "clock1 clock2 ");
    create(2, PTRACE_EVENT_FORK, 3, "cpu3 run3 run2 ");
    assert_true(resumed[3].pid == BASE + 3 && resumed[3].page == PAGE);
    expect_stop(3, 0, SIGUSR1, "run3+signal ");
    expect_stop(3, 0, SIGTRAP | 0x80, "run3 ");
}

static void a_change_holds_all_threads_that_can_stop(void **state)
{
    (void)state;
    begin();
    expect_stop(3, PTRACE_EVENT_STOP, SIGTRAP, "");
    raft_tracer_stop(tracer);
    expect("stop1 stop2 ");
    expect_stop(1, PTRACE_EVENT_STOP, SIGTRAP, "");
    assert_false(raft_tracer_has_stopped(tracer));
    create(2, PTRACE_EVENT_VFORK, 3, "run2 ");
    assert_true(raft_tracer_has_stopped(tracer));
    expect_stop(2, PTRACE_EVENT_VFORK_DONE, SIGTRAP, "run2 ");
    assert_false(raft_tracer_has_stopped(tracer));
    raft_tracer_handle(tracer, BASE + 2, 0); /* It has ended. */
    assert_true(raft_tracer_has_stopped(tracer));
    set_time(100, 2, "clock1 clock3 run1 run3 ");
    assert_true(resumed[1].is_watched && !resumed[1].must_stop && !resumed[2].is_watched);
    assert_false(raft_tracer_needs_time(tracer));
}

static void an_exec_in_a_thread_frees_its_place(void **state)
{
    (void)state;
    begin();
    raft_tracer_stop(tracer);
    expect("stop1 stop2 ");
    create(1, PTRACE_EVENT_EXEC, 2, "run1 ");
    assert_true(resumed[1].must_stop);
    expect_stop(1, PTRACE_EVENT_STOP, SIGTRAP, "");
    assert_true(raft_tracer_has_stopped(tracer));
}

static void only_steps_of_a_stopped_clock_count_as_work(void **state)
{
    static const int rows[][4] = {/* shown, rate, least, steps */
                                  {120, 0, 150, 0},  {140, 0, 150, 0},  {160, 0, 150, 10},
                                  {165, 0, 160, 15}, {200, 1, 165, 15}, {300, 0, 250, 15}};
    (void)state;
    begin();
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        real += 50;
        set_time((uint64_t)rows[i][0], rows[i][1], "clock1 clock2 ");
        assert_int_equal(written.least, rows[i][2]);
        assert_int_equal(written.steps, rows[i][3]);
        assert_true(written.begin == i + 1 && written.end == i + 1 && written.real == real);
        assert_int_equal(written.date, 900);
    }
}

static void a_pause_ends_with_the_changes_that_it_has_missed(void **state)
{
    (void)state;
    for (int changed = 0; changed < 4; changed++) {
        uint64_t *fields[] = {nullptr, &cluster_time.real, &cluster_time.shown, &cluster_time.rate};
        begin();
        expect_stop(1, PTRACE_EVENT_STOP, SIGSTOP, "listen1 ");
        real += 10;
        expect_stop(2, PTRACE_EVENT_STOP, SIGSTOP, "listen2 ");
        real += 500;
        if (changed > 0) {
            ++*fields[changed];
        }
        expect_stop(1, PTRACE_EVENT_STOP, SIGTRAP, changed > 0 ? "" : "run1 ");
        assert_int_equal(raft_tracer_needs_time(tracer), changed > 0);
        set_time(105, 0, changed > 0 ? "clock1 clock2 run1 " : "clock1 clock2 ");
        assert_int_equal(written.least, changed > 0 ? 110 : 610);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_thread_waits_until_its_parent_is_known),
        cmocka_unit_test(a_change_holds_all_threads_that_can_stop),
        cmocka_unit_test(an_exec_in_a_thread_frees_its_place),
        cmocka_unit_test(only_steps_of_a_stopped_clock_count_as_work),
        cmocka_unit_test(a_pause_ends_with_the_changes_that_it_has_missed),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
