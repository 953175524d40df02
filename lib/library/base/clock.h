/* SPDX-License-Identifier: MIT
 *
 * The monotonic clock of the machine, for timeouts and durations. The cluster's own clock, which
 * can be slowed down and stopped, is in lib/library/shm.
 */
#ifndef RAFT_BASE_CLOCK_H
#define RAFT_BASE_CLOCK_H

#include <pthread.h>
#include <stdint.h>
#include <time.h>

uint64_t raft_clock_ms(void);
uint64_t raft_clock_ns(void);

/* Returns the milliseconds until a time of raft_clock_ms(), as poll(2) takes them: 0 if it has
 * passed, and at most INT_MAX. So a wait may end before that time. */
int raft_clock_left_ms(uint64_t end_ms);

/* Reads another clock of the kernel, in nanoseconds. */
uint64_t raft_clock_read(clockid_t clock);

/* Returns the time that is `ms` milliseconds from now, as pthread_cond_timedwait() takes it. */
struct timespec raft_clock_after(uint32_t ms);
/* Initializes a condition variable whose timed waits use this clock. */
void raft_clock_condition(pthread_cond_t *condition);

/* Writes a time since 1970 as 2026-11-21T11:14:48.147Z, or as the local time 12:14:48.147. */
void raft_clock_text(uint64_t realtime_ns, bool is_utc, char *text, size_t bytes);

#endif
