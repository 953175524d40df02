/* SPDX-License-Identifier: MIT */
#include "faults/pace.h"

#include <sys/param.h>

raft_time raft_pace_update_turn(struct raft_pace *pace, struct raft_link_queue *queue,
                                const struct raft_link *link, raft_time now)
{
    /* `leaves` was computed with the bandwidth of that time. If the link has widened since, its
     * whole queue may empty earlier, and the burst is part of that queue. */
    raft_time queue_empties = raft_link_queue_end(queue, link, now);
    pace->leaves = MIN(pace->leaves, queue_empties);
    return pace->leaves;
}

raft_time raft_pace_send(struct raft_pace *pace, struct raft_link_queue *queue,
                         const struct raft_link *link, raft_time now, struct raft_pace_burst burst)
{
    /* A stream that was waiting to send continues from its last burst, even if this call is late.
     */
    raft_time previous = pace->is_backlogged ? pace->leaves : 0;
    pace->leaves = raft_link_queue_burst(queue, link, now, previous, burst.bytes);
    pace->is_backlogged = burst.has_more;
    return pace->leaves;
}

void raft_pace_skip_turn(struct raft_pace *pace)
{
    pace->is_backlogged = false;
}
