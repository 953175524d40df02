/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's graph of commits a second. Its columns are those of the roles above it.
 * The newest half second stays empty: it is not over, so it would look like a dip.
 */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "top/panes.h"

enum { LOWEST_BLOCK = 0x2581, LEVELS = 8 }; /* of one row */

/* Returns how many columns were added since the time of the model. */
static uint64_t count_later_columns(const struct top_model *model)
{
    uint64_t column = top_model_rates_ms(model, model->real) / TOP_RATES_MS;
    return model->moment != nullptr ? model->rates.column - MIN(column, model->rates.column) : 0;
}

static bool knows_rate(const struct top_model *model)
{
    /* The ring of rates must still have as many columns before the moment as a pane shows. */
    if (model->moment != nullptr) {
        return model->rates.column != 0 && count_later_columns(model) <= TOP_RATES_COLUMNS / 2;
    }
    return !model->simulated && (model->view.unknown & RAFT_KNOWN_COMMIT) == 0;
}

/* Returns the rate in a column of the pane; age 0 is the newest. */
static uint64_t find_rate(const struct top_model *model, int age)
{
    uint32_t later = (uint32_t)count_later_columns(model);
    return age > 0 ? top_rates_at(&model->rates, later + (uint32_t)age) : 0;
}

/* Returns the highest rate of the columns that this pane has room for. */
static uint64_t find_highest(const struct top_model *model, const struct top_box *box)
{
    uint64_t highest = 0;
    for (int age = 1; age < box->width - 2 * TOP_PANE_MARGIN - top_pane_name_width(model); age++) {
        uint64_t rate = find_rate(model, age);
        highest = MAX(highest, rate);
    }
    return highest;
}

/* Draws one row of a graph that reaches up to the rate `top`; row 0 is the lowest. */
static void draw_row(const struct top_model *model, uint64_t top, int row, int rows,
                     struct top_pen *pen)
{
    static const char ascii[] = "_.:-=+*#";

    while (pen->x < pen->end) {
        uint64_t rate = find_rate(model, pen->end - pen->x - 1);

        /* The height is rounded up, so that any rate above 0 is visible. */
        int height = (int)((rate * (uint64_t)rows * LEVELS + top - 1) / top) - row * LEVELS;
        int level = (height < LEVELS ? height : LEVELS) - 1;

        int rune;
        if (level < 0) {
            rune = ' ';
        } else if (pen->frame->utf8) {
            rune = LOWEST_BLOCK + level;
        } else {
            rune = (unsigned char)ascii[level];
        }

        top_pen_rune(pen, TOP_CYAN, (uint32_t)rune);
    }
}

void top_pane_commits(const struct top_model *model, struct top_frame *frame,
                      const struct top_box *box)
{
    int rows = box->rows - TOP_BORDER_ROWS;
    uint64_t top = find_highest(model, box);
    struct top_pen pen = top_pane_row(frame, box, 0);

    top_pane_border(frame, box, "Commits per second", false);
    if (!knows_rate(model)) {
        top_pen_text(&pen, TOP_DIM,
                     model->moment != nullptr ? "The rate of that time is not known."
                                              : "The commit index is not known.");
        return;
    }

    if (top < TOP_LOAD_RATE_MIN) {
        top = TOP_LOAD_RATE_MIN;
        bool can_load = !model->readonly && !model->has_load && model->moment == nullptr;
        top_pane_note(frame, box, true, can_load ? "W starts a load" : "");
    }

    char scale[32];
    snprintf(scale, sizeof scale, "0 to %" PRIu64, top);
    top_pane_note(frame, box, false, scale);

    for (int row = 0; row < rows; row++) {
        pen = top_pane_row(frame, box, rows - 1 - row);
        pen.x += top_pane_name_width(model);
        draw_row(model, top, row, rows, &pen);
    }
}

void top_pane_commits_line(const struct top_model *model, struct top_frame *frame,
                           const struct top_box *box)
{
    uint64_t top = find_highest(model, box);

    /* The row covers the legend of the roles, which a few writes are not worth. */
    enum { BUSY_RATE_MIN = 20 };
    if (knows_rate(model) && top >= BUSY_RATE_MIN && !model->view.frozen) {
        struct top_pen pen = top_pane_row(frame, box, box->rows - TOP_BORDER_ROWS);
        struct top_pen label = pen;
        pen.x += top_pane_name_width(model);
        draw_row(model, top, 0, 1, &pen);

        label.x--; /* It begins in the margin, and covers the oldest columns. */
        top_pen_text(&label, TOP_DIM, " commits/s ");
    }
}
