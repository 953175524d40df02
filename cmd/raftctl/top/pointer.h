/* SPDX-License-Identifier: MIT
 *
 * The mouse. It is off until the key o is pressed, because the terminal's own selection of text
 * needs it.
 */
#ifndef RAFTCTL_TOP_POINTER_H
#define RAFTCTL_TOP_POINTER_H

#include "top/keyboard.h"
#include "top/layout.h"
#include "top/model.h"

/* Selects the node or held message at this position. Returns the wheel's key; 0 = none. */
uint32_t top_pointer_press(struct top_model *model, const struct top_layout *layout,
                           const struct top_mouse *mouse);

#endif
