/* SPDX-License-Identifier: MIT */
/* Reads the clocks of the machine and formats times. */
#include "base/clock.h"

#include <limits.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/units.h"

uint64_t raft_clock_read(clockid_t clock)
{
    struct timespec now;
    int failed = clock_gettime(clock, &now);
    ASSERT(failed == 0);
    return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

uint64_t raft_clock_ms(void)
{
    return raft_clock_ns() / NS_PER_MS;
}

uint64_t raft_clock_ns(void)
{
    return raft_clock_read(CLOCK_MONOTONIC);
}

int raft_clock_left_ms(uint64_t end_ms)
{
    uint64_t now = raft_clock_ms();
    uint64_t left = now < end_ms ? end_ms - now : 0;
    return left > INT_MAX ? INT_MAX : (int)left;
}

struct timespec raft_clock_after(uint32_t ms)
{
    uint64_t then = raft_clock_ns() + (uint64_t)ms * NS_PER_MS;
    return (struct timespec){(time_t)(then / NS_PER_S), (long)(then % NS_PER_S)};
}

void raft_clock_condition(pthread_cond_t *condition)
{
    pthread_condattr_t attributes;
    int failed = pthread_condattr_init(&attributes);
    failed |= pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    failed |= pthread_cond_init(condition, &attributes);
    failed |= pthread_condattr_destroy(&attributes);
    ASSERT(failed == 0);
}

void raft_clock_text(uint64_t realtime_ns, bool is_utc, char *text, size_t bytes)
{
    time_t seconds = (time_t)(realtime_ns / NS_PER_S);
    struct tm parts;
    char without_ms[32] = ""; /* stays empty after an error */
    if ((is_utc ? gmtime_r(&seconds, &parts) : localtime_r(&seconds, &parts)) != nullptr) {
        (void)strftime(without_ms, sizeof without_ms, is_utc ? "%Y-%m-%dT%H:%M:%S" : "%H:%M:%S",
                       &parts);
    }

    (void)snprintf(text, bytes, "%s.%03u%s", without_ms, (unsigned)(realtime_ns / NS_PER_MS % 1000),
                   is_utc ? "Z" : "");
}
