/* SPDX-License-Identifier: MIT
 *
 * The scenes from the Raft paper, and the steps that stage them. The help lists all of them. The
 * key G shows one below the panes, where it stays while the user follows it.
 */
#ifndef RAFTCTL_TOP_SCENES_H
#define RAFTCTL_TOP_SCENES_H

#include "top/frame.h"
#include "top/model.h"

/* Only a real cluster of built-in nodes can play them, and only with keys that change it. */
bool top_scenes_are_offered(const struct top_model *model);

/* Shows the next scene, or none after the last one. Sets model->notice if it cannot. */
void top_scenes_advance(struct top_model *model);

/* Returns the rows that the chosen scene takes on a screen of this size; 0 = none is shown. */
int top_scenes_rows(const struct top_model *model, int width, int height);

/* Draws the chosen scene from row y on. */
void top_scenes_draw(const struct top_model *model, struct top_frame *frame, int y);

/* Lists all scenes, and moves the pen below them. */
void top_scenes_list(struct top_pen *pen);

#endif
