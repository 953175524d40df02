/* SPDX-License-Identifier: MIT
 *
 * The election timers of the nodes as bars that drain, and the speeds at which time can run.
 */
#ifndef RAFTCTL_TOP_TIMERS_H
#define RAFTCTL_TOP_TIMERS_H

#include "top/frame.h"
#include "view/view.h"

/* Finds the time until a node starts an election. Returns false if no timer is known to run. */
bool top_timer_left(const struct raft_view *view, const struct raft_view_node *node,
                    raft_time *left);

/* Returns the voter whose timer ends first; 0 = none has a timer. */
raft_id top_timer_first(const struct raft_view *view);

/* Draws a bar into so many columns. All bars have one scale: the longest possible timeout. */
void top_timer_draw(const struct raft_view *view, raft_time left, int columns, uint8_t style,
                    struct top_pen *pen);

/* Is a bar draining for long enough to be watched? A heartbeat refills it too soon otherwise. */
bool top_timers_drain(const struct raft_view *view);

/* Is time slowed down? */
bool top_timers_are_slow(const struct raft_view *view);

/* Returns the next slower or faster rate in parts per million; 0 = there is none. */
uint64_t top_timers_next_rate(uint64_t rate, bool is_faster);

#endif
