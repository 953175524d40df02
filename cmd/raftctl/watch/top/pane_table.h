/* SPDX-License-Identifier: MIT
 *
 * The panes of the dashboard, with their names and the keys that enlarge and hide them.
 */
#ifndef RAFTCTL_TOP_PANE_TABLE_H
#define RAFTCTL_TOP_PANE_TABLE_H

#include <stdint.h>

struct top_model;

enum top_pane {
    TOP_PANE_NODES,
    TOP_PANE_ROLES,
    TOP_PANE_LOGS,
    TOP_PANE_EVENTS,
    TOP_PANE_MESSAGES,
    TOP_PANE_LINKS,
    TOP_PANE_VOTES,
    TOP_PANE_CHECKS,
    TOP_PANE_COMMITS,
    TOP_PANE_FAILOVERS,
    TOP_PANE_MOMENTS,
    TOP_PANE_COUNT
};

struct top_pane_row {
    const char *name;
    uint32_t key; /* 0 = none */
};

extern const struct top_pane_row top_pane_table[TOP_PANE_COUNT];

/* Returns TOP_PANE_COUNT if the key belongs to no pane. */
enum top_pane top_pane_of_key(uint32_t key);

/* An application runs no Raft, so it has no panes for logs, votes, commits and checks. */
bool top_pane_exists(const struct top_model *model, enum top_pane pane);

#endif
