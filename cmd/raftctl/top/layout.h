/* SPDX-License-Identifier: MIT
 *
 * Chooses the panes and their places for a screen size and the state of the cluster.
 *
 * From top to bottom: the summary, the explanation, the panes, the prompt and the keys. The nodes
 * and one list are always there. Roles and logs are below the nodes if there is room, else beside
 * them. More room goes to commits and failovers while time runs, and to the logs while it stands
 * still. The other panes yield their room while they have nothing to show. A tiny
 * screen has one line for each node and no panes.
 */
#ifndef RAFTCTL_TOP_LAYOUT_H
#define RAFTCTL_TOP_LAYOUT_H

#include "top/model.h"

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
    TOP_PANE_COUNT
};

/* The place of a pane, with its border. */
struct top_box {
    int x;
    int y;
    int width;
    int rows; /* 0 = not shown */
};

enum { TOP_BORDER_ROWS = 2 };
enum { TOP_NODES_WIDTH = 56 };  /* of the nodes with state, substate, term and commit index */
enum { TOP_USAGE_WIDTH = 150 }; /* of the nodes with all columns, up to uptime, CPU and memory */

struct top_layout {
    bool is_tiny;
    int why_rows; /* of the explanation, below the summary */
    int end;      /* the first row below the panes */
    struct top_box boxes[TOP_PANE_COUNT];
};

/* In TOP_MODE_MORE it lays out that page, which may be higher than the screen. */
void top_layout_make(const struct top_model *model, int width, int height,
                     struct top_layout *layout);

/* Returns the first item that a pane shows of a list, so that the selected one is visible. */
uint32_t top_layout_first(const struct top_box *box, uint32_t count, uint32_t selected);

#endif
