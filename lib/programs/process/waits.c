/* SPDX-License-Identifier: MIT
 *
 * Makes the timeouts of a traced program follow the program's own clock, which may be stopped or
 * run at another speed. The kernel knows only real time, so each wait goes through these steps:
 * 1. raft_waits_enter() computes the deadline by the program's clock. It replaces the timeout
 *    argument by the real time that is left until then.
 * 2. If the clock changes, the wait is interrupted. restart.c makes the thread repeat
 *    its call, and step 1 repeats with the same deadline (is_again).
 * 3. raft_waits_leave() restores the argument at each exit of the call.
 * The file also answers the system calls that read a clock.
 *
 * `shown` is the time on the program's clock. `ahead` is what must be added to it to get the time
 * of the clock that the call names, such as CLOCK_REALTIME. A "light" call is a wait of Go's
 * runtime at which the seccomp filter does not stop the thread (calls.h).
 */
#include "process/waits.h"

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <sys/time.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/units.h"
#include "process/calls.h"
#include "process/restart.h"

enum {
    VDSO_BYTES = 16384,
    STATUS_BYTES = 4096,
    SHORT_NS = 100000, /* see is_short_sleep() */
    TIMER_VALUE = 2    /* argument of timerfd_settime() and timer_settime() */
};

enum { NO_CLOCK = -1 }; /* an id for which raft_inside_offset() fails, so the call stays as it is */

/* Longer timeouts are cut to this, 300 years. */
#define LONGEST (NS_PER_S * UINT64_C(10000000000))

/* A timeout as the program passed it. */
struct wait {
    uint64_t ns;
    uint64_t interval; /* of a timer */
    bool is_absolute;
    int clock;
};

/* Converts seconds and their fraction to ns. False: invalid, so the kernel refuses them. */
static bool convert_to_ns(int64_t seconds, int64_t fraction, uint64_t unit_ns, uint64_t *ns)
{
    *ns = seconds < (int64_t)(LONGEST / NS_PER_S)
              ? (uint64_t)seconds * NS_PER_S + (uint64_t)fraction * unit_ns
              : LONGEST;
    return seconds >= 0 && fraction >= 0 && (uint64_t)fraction * unit_ns < NS_PER_S;
}

/* Reads the clock of a timer from /proc. Returns NO_CLOCK if it is not there. */
static int read_timer_clock(pid_t pid, int timer, bool is_posix)
{
    char name[64];
    char info[4 * STATUS_BYTES] = "\n";
    if (is_posix) {
        snprintf(name, sizeof name, "/proc/%d/timers", pid);
    } else {
        snprintf(name, sizeof name, "/proc/%d/fdinfo/%d", pid, timer);
    }
    raft_file_read(name, info + 1, sizeof info - 1);

    /* The list of POSIX timers has a block for each, with lines such as "ID: 1" and "ClockID: 0".
     * The fdinfo of a timerfd has a line such as "clockid: 1". */
    snprintf(name, sizeof name, "\nID: %d\n", timer);
    const char *part = is_posix ? strstr(info, name) : info;
    const char *clock = part != nullptr ? strcasestr(part, "clockid: ") : nullptr;
    return clock == nullptr ? NO_CLOCK : (int)strtol(clock + strlen("clockid: "), nullptr, 10);
}

/* Reads which clock a call uses, and whether its timeout is absolute. */
static void read_clock_and_mode(const struct raft_tracee *thread, const struct raft_calls *call,
                                const struct raft_registers *registers, struct wait *wait)
{
    int operation = (int)registers->argument1 & FUTEX_CMD_MASK;
    wait->clock = CLOCK_MONOTONIC;
    wait->is_absolute = false;

    if (call->kind == RAFT_CALLS_FUTEX) {
        wait->is_absolute = operation != FUTEX_WAIT;
        if (operation == FUTEX_LOCK_PI || (registers->argument1 & FUTEX_CLOCK_REALTIME) != 0) {
            wait->clock = CLOCK_REALTIME;
        }
    } else if (call->kind == RAFT_CALLS_NANOSLEEP_AT) {
        wait->is_absolute = (registers->argument1 & TIMER_ABSTIME) != 0;
        wait->clock = (int)registers->argument0;
    } else if (call->kind == RAFT_CALLS_TIMER || call->kind == RAFT_CALLS_POSIX_TIMER) {
        bool is_posix = call->kind == RAFT_CALLS_POSIX_TIMER;
        /* TFD_TIMER_ABSTIME has the same value. */
        wait->is_absolute = (registers->argument1 & TIMER_ABSTIME) != 0;
        wait->clock = is_posix && !wait->is_absolute
                          ? NO_CLOCK
                          : read_timer_clock(thread->pid, (int)registers->argument0, is_posix);
    } else if (call->kind == RAFT_CALLS_DEADLINE) {
        wait->is_absolute = true;
        wait->clock =
            call->number == RAFT_CALLS_FUTEX_WAITV ? (int)registers->argument4 : CLOCK_REALTIME;
    }
}

/* Reads the call's timeout and its clock. Returns false if it has no valid timeout. */
static bool read_wait(const struct raft_tracee *thread, const struct raft_calls *call,
                      struct raft_registers *registers, struct wait *wait)
{
    unsigned long long timeout = *raft_tracee_argument(registers, call->timeout);
    int64_t times[4] = {0};
    read_clock_and_mode(thread, call, registers, wait);

    if (call->kind == RAFT_CALLS_MS) {
        wait->ns = (uint64_t)(uint32_t)timeout * NS_PER_MS;
        return (int)timeout > 0;
    }

    if (call->kind == RAFT_CALLS_TIMER || call->kind == RAFT_CALLS_POSIX_TIMER) {
        /* The interval comes first. */
        return raft_tracee_read(thread, timeout, times, sizeof times) &&
               convert_to_ns(times[0], times[1], 1, &wait->interval) &&
               convert_to_ns(times[2], times[3], 1, &wait->ns) && wait->ns > 0;
    }

    return timeout != 0 && raft_tracee_read(thread, timeout, times, 2 * sizeof times[0]) &&
           convert_to_ns(times[0], times[1], call->kind == RAFT_CALLS_TIMEVAL ? NS_PER_US : 1,
                         &wait->ns);
}

/* Writes a timespec or timeval, rounded up. */
static void write_time(const struct raft_tracee *thread, const struct raft_calls *call,
                       uintptr_t to, uint64_t ns)
{
    uint64_t unit_ns = call->kind == RAFT_CALLS_TIMEVAL ? NS_PER_US : 1;
    ns += unit_ns - 1;
    const int64_t times[2] = {(int64_t)(ns / NS_PER_S), (int64_t)(ns % NS_PER_S / unit_ns)};
    raft_tracee_write(thread, to, times, sizeof times);
}

/* Replaces an argument of the call. raft_waits_leave() restores it. */
static void change_argument(struct raft_tracee *thread, int argument, unsigned long long value)
{
    struct raft_registers registers;
    raft_tracee_get(thread, &registers);
    thread->changed = argument;
    thread->given = *raft_tracee_argument(&registers, argument);
    *raft_tracee_argument(&registers, argument) = value;
    raft_tracee_set(thread, &registers);
}

static bool has_changed_argument(const struct raft_tracee *thread)
{
    return thread->changed >= 0;
}

/* Sets the timeout to `left` ns of real time. data: scratch memory in the traced program. */
static void change_timeout(struct raft_tracee *thread, const struct raft_calls *call,
                           const struct wait *wait, uint64_t left, uintptr_t data)
{
    if (call->kind == RAFT_CALLS_MS) {
        uint64_t ms = (left + NS_PER_MS - 1) / NS_PER_MS;
        change_argument(thread, call->timeout, MIN(ms, INT_MAX));
    } else {
        write_time(thread, call, data,
                   left + (wait->is_absolute ? raft_timers_read_clock(wait->clock) : 0));
        change_argument(thread, call->timeout, data);
    }
}

/* Emulates a system call that reads the time. */
static void emulate_clock_read(struct raft_tracee *thread, const struct raft_inside *clock,
                               struct raft_registers *registers)
{
    const uint64_t none = 0;
    bool is_gettime = registers->number == SYS_clock_gettime;
    bool is_time = registers->number == SYS_time;
    uintptr_t to = is_gettime ? registers->argument1 : registers->argument0;
    uint64_t ahead;

    if (thread->vdso != 0 && registers->instruction - thread->vdso < VDSO_BYTES) {
        /* The call comes from the kernel's own clock code (vDSO), so that code saves no system
         * call here. Clears the pointer by which our code in the program uses it (inside.h). */
        raft_tracee_write(thread,
                          thread->page + RAFT_INSIDE_CLOCK + offsetof(struct raft_inside, kernel),
                          &none, sizeof none);
        return;
    }

    if (!raft_inside_offset(clock, is_gettime ? (int)registers->argument0 : CLOCK_REALTIME,
                            &ahead)) {
        return;
    }

    uint64_t now = raft_inside_shown(clock, raft_clock_read(CLOCK_BOOTTIME)) + ahead;
    uint64_t unit_ns = registers->number == SYS_gettimeofday ? NS_PER_US : 1;
    const uint64_t answer[2] = {now / NS_PER_S, now % NS_PER_S / unit_ns};
    bool is_written = to == 0 || raft_tracee_write(thread, to, answer,
                                                   is_time ? sizeof answer[0] : sizeof answer);

    long result = is_time ? (long)answer[0] : 0;
    registers->result = is_written ? result : -EFAULT;
    registers->number = -1; /* The kernel does not make the call. */
    raft_tracee_set(thread, registers);
}

/* The runtime of Go sleeps for microseconds while one thread waits for another. Such a sleep takes
 * real time even on a stopped clock, because the program would else hang in it. */
static bool is_short_sleep(const struct raft_calls *call, const struct wait *wait)
{
    return (call->number == SYS_nanosleep || call->number == SYS_clock_nanosleep) &&
           !wait->is_absolute && wait->ns <= SHORT_NS;
}

bool raft_waits_is_light(const struct raft_tracee *thread)
{
    struct raft_registers registers;
    raft_tracee_get(thread, &registers);
    return thread->is_go && raft_calls_is_light(&registers);
}

/* Returns false for a timespec or timeval of zero, which turns a timer off. */
static bool is_time_set(const struct raft_tracee *thread, uintptr_t address)
{
    int64_t time[2] = {0};
    raft_tracee_read(thread, address, time, sizeof time);
    return time[0] != 0 || time[1] != 0;
}

/* A timer that counts processor time, as that of a profiler does, is not a timeout. */
static bool starts_posix_timer(const struct raft_tracee *thread, const struct raft_inside *clock,
                               const struct raft_registers *registers)
{
    if (!is_time_set(thread, registers->argument2 + offsetof(struct itimerspec, it_value))) {
        return false;
    }

    uint64_t ahead;
    int id = read_timer_clock(thread->pid, (int)registers->argument0, true);
    return id == NO_CLOCK || raft_inside_offset(clock, id, &ahead);
}

enum raft_real_timer raft_waits_find_real_timer(const struct raft_tracee *thread,
                                                const struct raft_inside *clock)
{
    enum { VALUE = offsetof(struct itimerval, it_value) };
    struct raft_registers registers;
    raft_tracee_get(thread, &registers);

    switch (registers.number) {
    case SYS_alarm:
        return RAFT_REAL_TIMER_ALARM;
    case SYS_setitimer:
        return is_time_set(thread, registers.argument1 + VALUE) ? RAFT_REAL_TIMER_ALARM : 0;
    case SYS_timer_settime:
        return starts_posix_timer(thread, clock, &registers) ? RAFT_REAL_TIMER_POSIX : 0;
    case SYS_setsockopt:
        return is_time_set(thread, registers.argument3) ? RAFT_REAL_TIMER_SOCKET : 0;
    default:
        return 0;
    }
}

bool raft_waits_enter(struct raft_tracee *thread, const struct raft_inside *clock,
                      struct raft_timer_fds *timers, size_t place)
{
    struct raft_registers registers;
    struct wait wait = {.ns = 0};
    uint64_t ahead;
    uintptr_t data = thread->page + RAFT_INSIDE_TIMEOUTS + place * RAFT_INSIDE_TIMEOUT_BYTES;
    bool is_again = thread->is_again;
    thread->is_again = false;

    raft_tracee_get(thread, &registers);
    const struct raft_calls *call = raft_calls_find(registers.number);
    if (thread->page == 0 || call == nullptr) { /* page 0: the process has real time */
        return false;
    }

    if (call->kind == RAFT_CALLS_READ) {
        emulate_clock_read(thread, clock, &registers);
        return false;
    }

    /* These calls have no timeout to convert. */
    if (call->kind == RAFT_CALLS_UNTIMED || call->kind == RAFT_CALLS_REAL) {
        return false;
    }

    /* A call may stop twice, for is_watched and for the filter, and only one stop changes it. It
     * also stays as it is without a valid timeout, or if its clock is not controlled. */
    if (has_changed_argument(thread) || !read_wait(thread, call, &registers, &wait) ||
        !raft_inside_offset(clock, wait.clock, &ahead)) {
        return false;
    }

    uint64_t real = raft_clock_read(CLOCK_BOOTTIME);
    uint64_t shown = raft_inside_shown(clock, real);
    if (!is_again) {
        thread->deadline = shown + wait.ns;
        thread->wait = registers;
    }

    /* An absolute deadline is computed at each entry, because the date may have been shifted. */
    if (wait.is_absolute) {
        thread->deadline = wait.ns - MIN(wait.ns, ahead);
    }

    uint64_t left = raft_timers_left(clock, real, thread->deadline);
    bool sleeps_in_real_time = clock->rate == 0 && is_short_sleep(call, &wait);

    if (call->kind == RAFT_CALLS_TIMER) {
        const struct raft_timer_fd timer = {thread->pid, (int)registers.argument0, thread->deadline,
                                            wait.interval,
                                            .is_of_date = wait.is_absolute && ahead == clock->date};
        struct itimerspec value =
            raft_timers_set(timers, &timer, clock, wait.is_absolute ? wait.clock : -1);
        raft_tracee_write(thread, data, &value, sizeof value);
        change_argument(thread, TIMER_VALUE, data);
    } else if (call->kind == RAFT_CALLS_POSIX_TIMER) {
        left = thread->deadline > shown ? thread->deadline - shown : 0;
        write_time(thread, call, data, wait.interval);
        write_time(thread, call, data + sizeof(struct timespec),
                   raft_timers_read_clock(wait.clock) + left);
        change_argument(thread, TIMER_VALUE, data);
    } else if (wait.is_absolute || (left != wait.ns && !sleeps_in_real_time)) {
        change_timeout(thread, call, &wait, left, data);
    }

    return has_changed_argument(thread);
}

/* Returns the argument that receives the remaining time of a relative wait; -1 = none. */
static int find_remainder_argument(const struct raft_registers *registers)
{
    bool is_interrupted = raft_restart_is_interrupted(registers);

    switch (registers->number) {
    case SYS_select:
    case SYS_pselect6:
        return 4;
    case SYS_ppoll:
        return 2;
    case SYS_nanosleep:
        return is_interrupted ? 1 : -1;
    case SYS_clock_nanosleep:
        return is_interrupted && (registers->argument1 & TIMER_ABSTIME) == 0 ? 3 : -1;
    default:
        return -1;
    }
}

void raft_waits_leave(struct raft_tracee *thread, const struct raft_inside *clock)
{
    struct raft_registers registers;
    if (!has_changed_argument(thread)) {
        return;
    }

    raft_tracee_get(thread, &registers);
    long result = registers.result;
    *raft_tracee_argument(&registers, thread->changed) = thread->given;
    registers.result = result; /* It may share its register with the argument. */
    thread->changed = -1;
    raft_tracee_set(thread, &registers);

    /* Some calls report how much of their timeout is left. The kernel has counted that in real
     * time, so it is written again by the program's clock. */
    const struct raft_calls *call = raft_calls_find(registers.number);
    int rest = find_remainder_argument(&registers);
    if (call != nullptr && rest >= 0 && *raft_tracee_argument(&registers, rest) != 0) {
        uint64_t shown = raft_inside_shown(clock, raft_clock_read(CLOCK_BOOTTIME));
        write_time(thread, call, *raft_tracee_argument(&registers, rest),
                   thread->deadline > shown ? thread->deadline - shown : 0);
    }
}
