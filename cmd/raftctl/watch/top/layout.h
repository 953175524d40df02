/* SPDX-License-Identifier: MIT
 *
 * Chooses the panes and their places.
 *
 * From top to bottom: the summary, the explanation, the panes, the prompt and the keys. The places
 * depend on the size of the screen and on the number of rows in the list of nodes. No pane moves
 * when one member is added to an odd number. The commits appear with the run's first load, and the
 * failovers with its first failover. Otherwise only the user changes the places: by hiding or
 * enlarging a pane, by choosing an election or a moment, or by freezing time, which puts the
 * messages over other panes. A replay that has no place covers the panes below the nodes while it
 * plays. A tiny screen has one line for each node and no panes.
 *
 * In a low screen that member takes the row of a pane's lower border. That border is then drawn one
 * row lower, where the next pane covers it.
 */
#ifndef RAFTCTL_TOP_LAYOUT_H
#define RAFTCTL_TOP_LAYOUT_H

#include "top/model.h"

/* The place of a pane, with its border. */
struct top_box {
    int x;
    int y;
    int width;
    int rows;      /* 0 = not shown */
    int lent_rows; /* 1 = a node takes the row of its lower border */
    uint32_t key;  /* that enlarges and hides it; 0 = none */
};

enum { TOP_BORDER_ROWS = 2 };
enum { TOP_NODES_WIDTH = 56 };  /* of the nodes with state, substate, term and commit index */
enum { TOP_USAGE_WIDTH = 150 }; /* of the nodes with all columns, up to uptime, CPU and memory */

struct top_layout {
    bool is_tiny;
    int why_rows;            /* of the explanation, below the summary */
    int node_rows;           /* of a pane that has a row for each node, with its border */
    bool lends_borders;      /* one more node takes the row of such a pane's lower border */
    int end;                 /* the first row below the panes */
    bool enlarged_has_place; /* the enlarged pane is also visible at its normal size */
    struct top_box boxes[TOP_PANE_COUNT];
};

/* In TOP_MODE_MORE it lays out that page, which may be higher than the screen. */
void top_layout_make(const struct top_model *model, int width, int height,
                     struct top_layout *layout);

/* Is there anything to hide? Not if the screen has no room for the enlarged pane at its normal
 * size. */
bool top_layout_can_hide(const struct top_model *model);

/* Returns the first item that a pane shows of a list, so that the selected one is visible. */
uint32_t top_layout_first(const struct top_box *box, uint32_t count, uint32_t selected);

#endif
