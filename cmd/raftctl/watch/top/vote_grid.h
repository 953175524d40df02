/* SPDX-License-Identifier: MIT
 *
 * Draws an election as a grid: a row for each candidate, a column for each voter, and the
 * candidate's result at the right. A cell has several wordings, and the longest one with which the
 * whole grid fits is used.
 */
#ifndef RAFTCTL_TOP_VOTE_GRID_H
#define RAFTCTL_TOP_VOTE_GRID_H

#include "top/frame.h"
#include "top/model.h"

/* Draws the titles and a row for each candidacy of the round, and a legend if the cells are only
 * signs. The flow continues below the grid. */
void top_vote_grid_draw(const struct top_model *model, const struct raft_round *round,
                        struct top_flow *flow);

#endif
