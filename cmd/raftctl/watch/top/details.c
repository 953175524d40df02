/* SPDX-License-Identifier: MIT
 *
 * Answers the dashboard's questions about the logs of all nodes.
 */
#include "top/details.h"

#include <sys/param.h>

enum raft_entry_type top_details_type(const struct top_details *details, struct raft_last entry)
{
    for (uint64_t i = 0; i < details->others_count && i < TOP_OTHER_ENTRIES; i++) {
        const struct top_other_entry *other = &details->others[i];
        if (other->name.index == entry.index && other->name.term == entry.term) {
            return other->type;
        }
    }
    return RAFT_ENTRY_COMMAND;
}

void top_details_add_type(struct top_details *details, struct raft_last entry,
                          enum raft_entry_type type)
{
    if (top_details_type(details, entry) != type) {
        details->others[details->others_count++ % TOP_OTHER_ENTRIES] =
            (struct top_other_entry){entry, type};
    }
}

raft_index top_details_end(const struct top_details *details, const struct raft_view *view)
{
    raft_index end = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        end = MAX(end, details->logs[view->nodes[i].slot].runs.last);
    }
    return end;
}

struct raft_conflict top_details_conflict(const struct top_details *details,
                                          const struct raft_view *view,
                                          const struct raft_view_node *node)
{
    const struct raft_conflict none = {.first = 0};
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == nullptr) {
        return none;
    }

    const struct top_log *own = &details->logs[node->slot];
    const struct top_log *leading = &details->logs[leader->slot];
    if (own->state != TOP_LOG_CURRENT || leading->state != TOP_LOG_CURRENT) {
        return none;
    }

    return raft_runs_compare(view, &own->runs, &leading->runs);
}

bool top_details_has_conflict(const struct top_details *details, const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (top_details_conflict(details, view, &view->nodes[i]).first != 0) {
            return true;
        }
    }
    return false;
}
