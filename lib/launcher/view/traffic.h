/* SPDX-License-Identifier: MIT
 *
 * A server without a probe shows its state in its traffic (`wire: auto`), if that can be read.
 */
#ifndef RAFT_VIEW_TRAFFIC_H
#define RAFT_VIEW_TRAFFIC_H

#include "view/view.h"

/* lacks: the mask of a cluster. Only such servers show a new role without a probe. */
static inline bool raft_view_is_of_traffic(uint32_t lacks)
{
    return raft_kinds[raft_kind_of(lacks)].is_server && (lacks & RAFT_CAN_SHOW_AT_ONCE) == 0;
}

static inline bool raft_view_reads_traffic(const struct raft_view *view)
{
    return raft_view_is_of_traffic(view->cluster.lacks);
}

/* Whether a node can show its commit index at most, and never its log. */
static inline bool raft_view_hides_log(const struct raft_view *view,
                                       const struct raft_view_node *node)
{
    return raft_view_is_polled(node) || raft_view_reads_traffic(view);
}

#endif
