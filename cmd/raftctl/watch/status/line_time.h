/* SPDX-License-Identifier: MIT
 *
 * Finds the time in a line of a log file, for `logs --by-time`.
 */
#ifndef RAFTCTL_LINE_TIME_H
#define RAFTCTL_LINE_TIME_H

#include <stdint.h>

/* Looks near the beginning of the line for a time such as 2026-11-21T12:04:31.006Z or
 * 2026/11/21 12:04:31. Without a zone it is local time. Sets *us, since 1970, only if there is one.
 */
bool line_time(const char *line, int64_t *us);

#endif
