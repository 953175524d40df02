/* SPDX-License-Identifier: MIT
 *
 * Reads and writes times such as "1.5s", for options, cluster files and stories.
 */
#ifndef RAFT_BASE_DURATION_H
#define RAFT_BASE_DURATION_H

#include <stdbool.h>
#include <stdint.h>

/* Reads a number with the unit us, ms, s, m or h. unit_us is the unit of a bare number; 0 = a unit
 * is required. A time above 0 is at least 1 us, and one that is too long is UINT64_MAX. */
bool raft_duration_read(const char *text, uint64_t unit_us, uint64_t *us);

struct raft_duration_text {
    char text[32];
};

/* Returns "80ms" or "0.25ms". */
struct raft_duration_text raft_duration_text(uint64_t us);

#endif
