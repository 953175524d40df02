/* SPDX-License-Identifier: MIT
 *
 * Converts timerfds from the program's clock to real time. `shown` is a time of the program's
 * clock, `real` one of CLOCK_BOOTTIME, and `ticks` the number of unread expirations. The clock's
 * rate has RATE_SHIFT binary places: REAL_SPEED is 1.0, and 0 means that the clock is stopped.
 */
#include "process/timers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/syscall.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/units.h"

enum { RATE_SHIFT = 32, INFO_BYTES = 1024 };

#define REAL_SPEED (UINT64_C(1) << RATE_SHIFT)

#define SET_TICKS _IOW('T', 0, uint64_t) /* TFD_IOC_SET_TICKS */

uint64_t raft_timers_read_clock(int id)
{
    struct timespec now = {.tv_sec = 0};
    clock_gettime(id, &now);
    return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

static struct timespec timespec_of(uint64_t ns)
{
    return (struct timespec){.tv_sec = (time_t)(ns / NS_PER_S), .tv_nsec = (long)(ns % NS_PER_S)};
}

uint64_t raft_timers_left(const struct raft_inside *clock, uint64_t real, uint64_t shown)
{
    if (shown <= raft_inside_shown(clock, real)) {
        return 0;
    }

    if (clock->rate == 0) {
        return RAFT_TIMERS_NEVER;
    }

    /* Rounded up, so that the timer never fires early. */
    raft_inside_wide since_change =
        (((raft_inside_wide)(shown - clock->shown) << RATE_SHIFT) + clock->rate - 1) / clock->rate;
    raft_inside_wide left = since_change + clock->real - real;
    return left < RAFT_TIMERS_NEVER ? (uint64_t)left : RAFT_TIMERS_NEVER;
}

/* Converts a timer to real time, for the kernel. absolute_clock: see raft_timers_set(). */
static struct itimerspec convert(const struct raft_timer_fd *timer, const struct raft_inside *clock,
                                 int absolute_clock)
{
    uint64_t left = raft_timers_left(clock, raft_clock_read(CLOCK_BOOTTIME), timer->next);
    uint64_t origin = absolute_clock >= 0 ? raft_timers_read_clock(absolute_clock) : 0;

    uint64_t interval = timer->interval;
    if (clock->rate != 0) {
        interval =
            (uint64_t)(((raft_inside_wide)interval * REAL_SPEED + clock->rate / 2) / clock->rate);
    }

    if (left <= 0) {
        left = 1; /* The value 0 would turn the timer off. */
    }

    return (struct itimerspec){.it_value = timespec_of(origin + left),
                               .it_interval = timespec_of(interval)};
}

struct itimerspec raft_timers_set(struct raft_timer_fds *timers, const struct raft_timer_fd *timer,
                                  const struct raft_inside *clock, int absolute_clock)
{
    /* Uses the place of the same timer, else the first free one. */
    struct raft_timer_fd *place = &timers->all[0]; /* replaced if the table is full */
    for (int i = RAFT_TIMERS_MAX - 1; i >= 0; i--) {
        if (timers->all[i].pid == 0) {
            place = &timers->all[i];
        }
        if (timers->all[i].pid == timer->pid && timers->all[i].fd == timer->fd) {
            place = &timers->all[i];
            break;
        }
    }

    *place = *timer;
    return convert(timer, clock, absolute_clock);
}

void raft_timers_forget(struct raft_timer_fds *timers, pid_t pid)
{
    for (int i = 0; i < RAFT_TIMERS_MAX; i++) {
        if (timers->all[i].pid == pid) {
            timers->all[i].pid = 0;
        }
    }
}

/* Reads a timerfd's remaining real time and its unread expirations. A periodic timer shows no
 * remaining time from an expiration until it is read. Returns false if the timer is off. */
static bool read_timer(const struct raft_timer_fd *timer, uint64_t *left, uint64_t *ticks)
{
    static const char ticks_name[] = "ticks: ";
    static const char left_name[] = "it_value: (";
    char path[64];
    char info[INFO_BYTES];
    char *end;
    snprintf(path, sizeof path, "/proc/%d/fdinfo/%d", timer->pid, timer->fd);
    raft_file_read(path, info, sizeof info);

    /* The file has lines such as "ticks: 0" and "it_value: (1, 500000000)". */
    const char *count = strstr(info, ticks_name);
    const char *value = strstr(info, left_name);
    if (count == nullptr || value == nullptr) {
        return false;
    }

    *ticks = strtoull(count + strlen(ticks_name), nullptr, 10);
    *left = strtoull(value + strlen(left_name), &end, 10) * NS_PER_S;
    *left += strtoull(end + 1, nullptr, 10); /* "(seconds, ns)" */
    return *left > 0 || *ticks > 0;
}

/* Returns the next expiration of a timer on the former clock. timer->next is not updated while a
 * periodic timer runs, so this adds the intervals that have passed. left: from read_timer(). */
static uint64_t find_next(const struct raft_timer_fd *timer, const struct raft_inside *former,
                          uint64_t left)
{
    /* A timer that fires once has no intervals. On a stopped clock none has passed while the timer
     * still waits. */
    if (timer->interval == 0 || (former->rate == 0 && left > 0)) {
        return timer->next;
    }

    /* Some time has passed since `left` was read, so it rounds to the nearest interval. */
    uint64_t shown = raft_inside_shown(former, raft_clock_read(CLOCK_BOOTTIME) + left);
    uint64_t passed = shown > timer->next ? shown - timer->next : 0;
    uint64_t intervals =
        left > 0 ? (passed + timer->interval / 2) / timer->interval : passed / timer->interval + 1;
    return timer->next + intervals * timer->interval;
}

/* Corrects the next expiration and the ticks for the new clock: the timer kept running during the
 * change, and the clock may have jumped. Returns false if it does not fire again. */
static bool adjust_to_clock(struct raft_timer_fd *timer, uint64_t shown, uint64_t left,
                            uint64_t *ticks)
{
    if (timer->interval == 0) {
        *ticks = 0;
        return left > 0 || timer->next > shown;
    }

    if (timer->next <= shown) {
        uint64_t intervals = (shown - timer->next) / timer->interval + 1;
        timer->next += intervals * timer->interval;
        *ticks += intervals;
    } else if (left == 0 && timer->next > shown + timer->interval) {
        /* It has fired before its time on the new clock: takes that expiration back. */
        timer->next -= (timer->next - shown - 1) / timer->interval * timer->interval;
        --*ticks;
    }
    return true;
}

/* Reads the timer's state from the kernel, converts it to the new clock, and lets `thread` make the
 * system calls that set it again. `data` is memory of that process for their arguments. */
void raft_timers_change(struct raft_timer_fds *timers, int number, struct raft_tracee *thread,
                        size_t place, const struct raft_inside *former,
                        const struct raft_inside *clock)
{
    struct raft_timer_fd *timer = &timers->all[number];
    uintptr_t data = thread->page + RAFT_INSIDE_TIMEOUTS + place * RAFT_INSIDE_TIMEOUT_BYTES;
    const unsigned long long settime_arguments[6] = {(unsigned long long)timer->fd, 0, data};
    const unsigned long long ioctl_arguments[6] = {(unsigned long long)timer->fd, SET_TICKS, data};

    uint64_t left;
    uint64_t ticks;
    bool is_on = read_timer(timer, &left, &ticks);
    uint64_t earliest = timer->next;
    timer->next = is_on ? find_next(timer, former, left) : 0;
    if (!is_on || !adjust_to_clock(timer, raft_inside_shown(clock, raft_clock_read(CLOCK_BOOTTIME)),
                                   left, &ticks)) {
        timer->pid = 0; /* frees its place */
        return;
    }

    timer->next = MAX(timer->next, earliest);
    if (timer->is_of_date) {
        uint64_t date = timer->next + former->date;
        timer->next = date - MIN(date, clock->date);
    }

    struct itimerspec value = convert(timer, clock, -1); /* relative */
    raft_tracee_write(thread, data, &value, sizeof value);
    raft_tracee_call(thread, thread->page, SYS_timerfd_settime, settime_arguments);
    if (ticks > 0) { /* timerfd_settime() has cleared the unread expirations: restores them. */
        raft_tracee_write(thread, data, &ticks, sizeof ticks);
        raft_tracee_call(thread, thread->page, SYS_ioctl, ioctl_arguments);
    }
}
