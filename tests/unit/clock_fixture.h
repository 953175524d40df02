/* SPDX-License-Identifier: MIT
 *
 * Clocks that a test sets. All code of its process reads them here.
 */
#ifndef RAFT_TESTS_UNIT_CLOCK_FIXTURE_H
#define RAFT_TESTS_UNIT_CLOCK_FIXTURE_H

#include <stdatomic.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static _Atomic time_t wall_ahead; /* seconds that CLOCK_REALTIME is ahead */
static _Atomic time_t standing;   /* what the other clocks show; 0 = they run */
static _Atomic long standing_ms;  /* and so many ms more */

/* Replaces the function of the C library. */
int clock_gettime(clockid_t id, struct timespec *time)
{
    int result = (int)syscall(SYS_clock_gettime, id, time);
    if (id == CLOCK_REALTIME) {
        time->tv_sec += wall_ahead;
    } else if (standing != 0) {
        *time = (struct timespec){.tv_sec = standing, .tv_nsec = standing_ms * 1000000};
    }
    return result;
}

#endif
