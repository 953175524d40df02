/* SPDX-License-Identifier: MIT
 *
 * Reads the time at which `logs` and `events` start.
 */
#ifndef RAFTCTL_SINCE_H
#define RAFTCTL_SINCE_H

#include <stdint.h>

#define SINCE_WANTED "a duration such as 5m, a time such as 14:30:05, or a date and a time"

/* Reads "5m" (a bare number is seconds), the most recent "14:30" or "14:30:05", or "2025-01-31
 * 14:30:05". A time without a zone is local. now_us and *us are microseconds since 1970. */
[[nodiscard]] bool since_read(const char *text, int64_t now_us, int64_t *us);

/* Returns the present value of the wall clock. */
int64_t since_now_us(void);

#endif
