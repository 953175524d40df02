/* SPDX-License-Identifier: MIT
 *
 * A rate limit that allows `burst` events at once, and then one in each `interval`. Its only state
 * is the time at which the whole burst is available again. All times have the same unit.
 */
#ifndef RAFT_BASE_QUOTA_H
#define RAFT_BASE_QUOTA_H

#include <stdint.h>

/* Returns whether one more event is allowed, and counts it if so. */
static inline bool raft_quota_take(uint64_t *used_until, uint64_t now, uint64_t burst,
                                   uint64_t interval)
{
    if (*used_until < now) {
        *used_until = now;
    }

    bool is_allowed = *used_until - now < burst * interval;
    if (is_allowed) {
        *used_until += interval;
    }
    return is_allowed;
}

#endif
