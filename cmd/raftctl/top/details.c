/* SPDX-License-Identifier: MIT
 *
 * Finds the terms of log entries for the dashboard, if possible without a request to the node.
 */
#include "top/details.h"

#include "view/view.h"

raft_term top_log_term(const struct top_log *log, raft_index index)
{
    return index >= log->first && index - log->first < log->count ? log->terms[index - log->first]
                                                                  : 0;
}

/* Raft paper 5.3, Log Matching: if two logs have the same term at an index, they are equal up to
 * there. Terms never decrease within a log. So the known part is valid if its end, or the end of
 * the log if that comes first, has the term of the node's last entry. Until a new part is known,
 * the old one is better than nothing. */
bool top_log_find(const struct top_log *known, const struct raft_shm_node *node, uint32_t entries,
                  struct top_log *log)
{
    raft_index end = known->first + known->count; /* the first index after the known part */
    bool reaches_end = known->count > 0 && node->last + 1 >= end;
    raft_term newest = top_log_term(known, reaches_end ? end - 1 : node->last);
    bool is_valid = newest != 0 && newest == node->last_term;

    bool is_complete = true;
    log->id = node->id;
    log->count = 0;

    /* If the known part is valid, all entries after it have the last term, because terms never
     * decrease. Entries before node->first are in a snapshot, and need no term. */
    for (uint32_t i = 0; i < entries && i < TOP_LOG_ENTRIES && log->first + i <= node->last; i++) {
        raft_index index = log->first + i;
        bool has_last_term = index == node->last || (is_valid && index >= end);
        raft_term term = has_last_term ? node->last_term : top_log_term(known, index);
        is_complete &= index == node->last || index < node->first || (is_valid && term != 0);
        log->terms[log->count++] = index < node->first ? 0 : term;
    }

    return is_complete;
}

raft_index top_log_end(const struct raft_view *view)
{
    raft_index end = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->has_record && node->node.last > end) {
            end = node->node.last;
        }
    }
    return end;
}

raft_index top_log_first(const struct raft_view *view, uint32_t entries)
{
    raft_index end = top_log_end(view);
    return end > entries ? end - entries + 1 : 1;
}
