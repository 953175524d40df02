/* SPDX-License-Identifier: MIT
 *
 * Reads and writes times such as "1.5s", for options, cluster files and stories.
 */
#ifndef RAFT_BASE_DURATION_H
#define RAFT_BASE_DURATION_H

#include <stdint.h>

/* Reads a number with the unit us, ms, s, m or h. unit_us is the unit of a bare number; 0 = a unit
 * is required. A time above 0 is at least 1 us, and one that is too long is UINT64_MAX. */
[[nodiscard]] bool raft_duration_read(const char *text, uint64_t unit_us, uint64_t *us);

struct raft_duration_text {
    char text[32];
};

/* Returns "80ms" or "0.25ms". */
struct raft_duration_text raft_duration_text(uint64_t us);

enum raft_duration_style {
    RAFT_DURATION_ROUNDED, /* "5.2 ms", "564 ms", "5030 ms", "12.3 s" */
    RAFT_DURATION_OUTAGE,  /* the same, but in seconds from one second on: "5.03 s" */
    RAFT_DURATION_WHOLE,   /* "1999 ms", "90 s", "2 min", "3 h" */
    RAFT_DURATION_UPTIME   /* "59s", "1m05s", "2h00m", "3d04h" */
};

/* Returns a time for people to read. Unlike raft_duration_text(), it is not exact. */
struct raft_duration_text raft_duration_show(uint64_t us, enum raft_duration_style style);

#endif
