/* SPDX-License-Identifier: MIT
 *
 * Draws the list of moments, which appears while one of them is chosen. The newest is at the
 * bottom.
 */
#include "top/panes.h"
#include "top/words.h"

void top_pane_moments(const struct top_model *model, struct top_frame *frame,
                      const struct top_box *box)
{
    const struct raft_moments *moments = &model->past.moments;
    top_pane_border(frame, box, "Moments", true);
    top_pane_note(frame, box, false,
                  top_pane_exists(model, TOP_PANE_VOTES) ? "E: earlier election" : "");

    size_t place =
        top_layout_first(box, (uint32_t)moments->count,
                         (uint32_t)raft_moments_find(&model->past.moments, model->moment->number));
    top_pane_note(frame, box, true,
                  place == 0 && moments->has_forgotten ? "some older ones are forgotten" : "");

    for (int row = 0; row < box->rows - TOP_BORDER_ROWS && place < moments->count; row++, place++) {
        const struct raft_past_moment *moment = moments->list[place];
        char clock[32];
        char text[TOP_CAPTION_BYTES];
        top_words_clock(model, moment->after.real, false, clock, sizeof clock);
        raft_moment_describe(moment, text, sizeof text);

        uint8_t style = moment->kind == RAFT_MOMENT_ELECTION ? TOP_GREEN : TOP_PLAIN;
        bool is_chosen = moment == model->moment;
        struct top_pen pen = top_pane_row(frame, box, row);
        top_pen_text(&pen, TOP_CYAN | TOP_BOLD, is_chosen ? "> " : "  ");
        top_pen_format(&pen, TOP_DIM, "%s ", clock);
        top_pen_text(&pen, is_chosen ? TOP_YELLOW | TOP_BOLD : style, text);
    }
}
