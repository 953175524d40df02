/* SPDX-License-Identifier: MIT
 *
 * The view: draws the model into a frame. The result depends on nothing but the model and the size.
 */
#ifndef RAFTCTL_TOP_VIEW_H
#define RAFTCTL_TOP_VIEW_H

#include "top/frame.h"
#include "top/layout.h"
#include "top/model.h"

/* Draws a whole frame of this size. The caller has set frame->utf8. */
void top_view_draw(const struct top_model *model, struct top_frame *frame, int width, int height);

/* Copies the page, the selected message or the row of the selected node, depending on the mode. */
void top_view_copy(const struct top_model *model, struct top_frame *frame, char *text,
                   size_t bytes);

/* Says which details a frame of this size shows. */
void top_view_needs(const struct top_model *model, int width, int height, struct top_needs *needs);

#endif
