/* SPDX-License-Identifier: MIT
 *
 * Reads and draws the election timers for the dashboard.
 */
#include "top/timers.h"

#include <sys/param.h>

#include "command/command.h"

bool top_timer_left(const struct raft_view *view, const struct raft_view_node *node,
                    raft_time *left)
{
    raft_time due = node->node.election_deadline;
    bool runs = raft_view_is_up(node) && raft_view_knows(node, RAFT_KNOWN_TIMER);
    bool is_set = due != 0 && due < UINT64_MAX / 2; /* A huge time means "never". */

    *left = due > view->now ? due - view->now : 0;
    return runs && is_set && node->node.role != RAFT_ROLE_LEADER;
}

raft_id top_timer_first(const struct raft_view *view)
{
    const struct raft_view_node *first = nullptr;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        raft_time left = 0;

        /* A node that is frozen alone, or that repairs its log, starts no election. */
        bool may_campaign =
            raft_view_is_voter(node) && node->node.lost == 0 && (view->frozen || !node->frozen);
        if (!may_campaign || !top_timer_left(view, node, &left)) {
            continue;
        }

        if (first == nullptr || node->node.election_deadline < first->node.election_deadline) {
            first = node;
        }
    }

    return first != nullptr ? first->id : 0;
}

void top_timer_draw(const struct raft_view *view, raft_time left, int columns, uint8_t style,
                    struct top_pen *pen)
{
    /* Raft paper 5.2: timeouts are drawn from [T, 2T). A bar is empty only if no time is left. */
    raft_time full = MAX(2 * view->cluster.election_timeout, 1);
    int halves = (int)((MIN(left, full) * 2 * (raft_time)columns + full - 1) / full);
    bool utf8 = pen->frame->utf8;

    top_pen_repeat(pen, style, utf8 ? U'━' : '=', halves / 2);
    top_pen_repeat(pen, style, utf8 ? U'╸' : '-', halves % 2);
    top_pen_repeat(pen, TOP_DIM, utf8 ? U'·' : '.', columns - (halves + 1) / 2);
}

bool top_timers_are_slow(const struct raft_view *view)
{
    return view->rate != 0 && view->rate < REAL_RATE_PPM;
}

bool top_timers_drain(const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count && !view->frozen; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        raft_time left = 0;
        bool misses_leader = node->heartbeat_age_ms < 0 || node->overdue || view->leader == 0;
        if (top_timer_left(view, node, &left) && (misses_leader || top_timers_are_slow(view))) {
            return true;
        }
    }
    return false;
}

uint64_t top_timers_next_rate(uint64_t rate, bool is_faster)
{
    static const uint64_t rates[] = {1000,   3000,          10000,   30000,  100000,
                                     300000, REAL_RATE_PPM, 2000000, 5000000};
    enum { COUNT = sizeof rates / sizeof rates[0] };

    for (size_t i = 0; i < COUNT; i++) {
        uint64_t next = rates[is_faster ? i : COUNT - 1 - i];
        if (is_faster ? next > rate : next < rate) {
            return next;
        }
    }
    return 0;
}
