/* SPDX-License-Identifier: MIT */
/* Handles clicks and the wheel of the mouse. */
#include "top/input.h"
#include "top/panes.h"

/* Buttons as xterm reports them (ctlseqs, "SGR (1006)"). */
enum { BUTTON_LEFT = 0, WHEEL_UP = 64, WHEEL_DOWN = 65 };

static void click(struct top_model *model, enum top_pane pane, const struct top_box *box, int row)
{
    const struct raft_view_node *node = top_pane_node(model, box, row);
    uint32_t place = top_pane_messages_first(model, box) + (uint32_t)row;
    bool has_nodes = pane == TOP_PANE_NODES || pane == TOP_PANE_ROLES || pane == TOP_PANE_LOGS;
    if (has_nodes && node != nullptr) {
        top_model_drop_used_tags(model);
        model->selected = node->id;
        model->mode = TOP_MODE_NODES;
    } else if (pane == TOP_PANE_MESSAGES && place < model->details.held_count &&
               top_model_can_choose(model)) {
        top_model_choose_held(model, place);
        model->mode = TOP_MODE_HELD;
    }
}

static void click_panes(struct top_model *model, const struct top_frame *frame,
                        const struct top_mouse *mouse)
{
    struct top_layout layout;
    top_layout_make(model, frame->width, frame->height, &layout);

    for (uint32_t i = 0; i < TOP_PANE_COUNT; i++) {
        struct top_box *box = &layout.boxes[i];
        box->rows += box->lent_rows;

        int row = mouse->y - box->y - 1;
        if (mouse->x >= box->x && mouse->x < box->x + box->width && row >= 0 &&
            row < box->rows - TOP_BORDER_ROWS) {
            click(model, (enum top_pane)i, box, row);
        }
    }
}

static uint32_t find_button(const struct top_frame *frame, const struct top_mouse *mouse)
{
    for (uint32_t i = 0; i < frame->buttons_count; i++) {
        const struct top_button *button = &frame->buttons[i];
        if (mouse->y == button->y && mouse->x >= button->x && mouse->x < button->end) {
            return button->key;
        }
    }
    return 0;
}

uint32_t top_pointer_press(struct top_model *model, const struct top_frame *frame,
                           const struct top_mouse *mouse)
{
    bool is_main = model->mode == TOP_MODE_NODES || model->mode == TOP_MODE_HELD;
    if (is_main && mouse->button == BUTTON_LEFT) {
        model->notice[0] = '\0';
        click_panes(model, frame, mouse);
        return find_button(frame, mouse);
    }

    if (mouse->button == WHEEL_UP) {
        return TOP_KEY_UP;
    }
    if (mouse->button == WHEEL_DOWN) {
        return TOP_KEY_DOWN;
    }
    return 0;
}
