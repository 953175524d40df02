/* SPDX-License-Identifier: MIT
 *
 * Draws a replay into the Votes pane. A wide pane lists the steps so far beside the ring, and a
 * narrow one describes the present step below it.
 */
#include "top/replay/pane.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "top/panes.h"
#include "top/words.h"

enum { BESIDE_WIDTH_MIN = 74, LIST_WIDTH_MAX = 60, LIST_GAP = 2, NUMBER_WIDTH = 3 };
enum { CAPTION_ROWS_MIN = 2, CAPTION_ROWS = 3 }; /* below the ring */
enum { SPARE_ROWS = 2, RING_ROWS_MAX = 21 };     /* of a ring above the grid, beyond its minimum */

static int measure_width(const struct top_box *box)
{
    return box->width - 2 * TOP_PANE_MARGIN;
}

int top_replay_rows_min(const struct top_model *model, int width)
{
    int rows = top_ring_rows_min(MAX(model->replay.script.nodes_count, model->view.nodes_count));
    return width - 2 * TOP_PANE_MARGIN >= BESIDE_WIDTH_MIN ? rows : rows + CAPTION_ROWS_MIN;
}

bool top_replay_exists(const struct top_model *model)
{
    return model->replay.script.steps_count > 0 && !top_model_is_frozen(model);
}

static bool fits(const struct top_model *model, const struct top_box *box)
{
    return measure_width(box) >= TOP_RING_WIDTH_MIN &&
           box->rows - TOP_BORDER_ROWS >= top_replay_rows_min(model, box->width);
}

static bool wants_held(const struct top_model *model)
{
    return model->held_ring.is_shown && model->shown_term == 0 &&
           model->view.nodes_count <= TOP_RING_NODES_MAX;
}

bool top_replay_wants_pane(const struct top_model *model)
{
    bool has_not_ended = top_replay_exists(model) && model->replay.state != TOP_REPLAY_ENDED;
    return has_not_ended || wants_held(model);
}

bool top_replay_is_open(const struct top_model *model)
{
    if (!top_replay_wants_pane(model) || top_model_has_page(model)) {
        return false;
    }

    struct top_layout layout;
    top_layout_make(model, model->screen_width, model->screen_height, &layout);
    return top_replay_rows(model, &layout.boxes[TOP_PANE_VOTES]) > 0;
}

/* Returns the rows of a ring that shares the pane with the grid of its term; 0 = it does not. */
static int measure_shared(const struct top_model *model, const struct top_box *box)
{
    raft_term term = model->shown_term != 0 ? model->shown_term : top_model_newest_election(model);
    int least = top_replay_rows_min(model, box->width) + SPARE_ROWS;
    int room = box->rows - 1; /* A blank row separates them. */
    if (term != model->replay.script.term || room - TOP_BORDER_ROWS <= least) {
        return 0;
    }

    /* A user who has chosen the election wants to read all of its explanation. */
    int with_background = room - top_pane_votes_rows(model, box->width, true);
    if (with_background >= least) {
        return MIN(with_background, RING_ROWS_MAX);
    }
    if (model->shown_term != 0) {
        return 0;
    }
    return room - top_pane_votes_rows(model, box->width, false) >= least ? least : 0;
}

int top_replay_rows(const struct top_model *model, const struct top_box *box)
{
    if (model->mode == TOP_MODE_MORE || !fits(model, box)) {
        return 0;
    }
    if (wants_held(model)) {
        return box->rows - TOP_BORDER_ROWS;
    }
    if (!top_replay_exists(model)) {
        return 0;
    }

    int rows = measure_shared(model, box);
    bool is_open = model->replay.state != TOP_REPLAY_ENDED && model->shown_term == 0;
    return rows == 0 && is_open ? box->rows - TOP_BORDER_ROWS : rows;
}

/* -- sentences --------------------------------------------------------------------------------- */

static int count_rows(struct top_pen pen, const struct top_script_step *step)
{
    struct top_frame nowhere = {.cells = NULL};
    pen.frame = &nowhere;
    pen.y = 0;

    struct top_flow flow = top_flow_at(pen, TOP_FRAME_HEIGHT_MAX);
    top_flow_text(&flow, TOP_PLAIN, step->text);
    top_flow_text(&flow, TOP_PLAIN, step->result);
    return flow.pen.y + 1;
}

/* All steps get the same rows, so that the ring stands still. */
static int measure_captions(const struct top_script *script, struct top_pen pen)
{
    for (uint32_t i = 0; i < script->steps_count; i++) {
        if (count_rows(pen, &script->steps[i]) > CAPTION_ROWS_MIN) {
            return CAPTION_ROWS;
        }
    }
    return CAPTION_ROWS_MIN;
}

/* If both do not fit, the result replaces the text. */
static void draw_caption(const struct top_script_step *step, bool has_arrived, struct top_pen pen,
                         int rows)
{
    bool shows_result = has_arrived && step->result[0] != '\0';
    struct top_flow flow = top_flow_at(pen, rows);
    if (!shows_result || count_rows(pen, step) <= rows) {
        top_flow_text(&flow, shows_result ? TOP_PLAIN : TOP_BOLD, step->text);
    }
    top_flow_text(&flow, TOP_BOLD, shows_result ? step->result : "");
}

/* Lists the present step, and above it as many earlier ones as fit. */
static void draw_list(const struct top_replay *replay, struct top_pen pen, int rows)
{
    const struct top_script_step *steps = replay->script.steps;
    double share = 0;
    uint32_t present = top_replay_position(replay, &share);
    int end = pen.y + rows;
    struct top_pen text = pen;
    text.x += NUMBER_WIDTH + (replay->script.steps_count > 99 ? 1 : 0);

    uint32_t first = present;
    int used = count_rows(text, &steps[present]);
    while (first > 0 && (used += count_rows(text, &steps[first - 1])) <= rows) {
        first--;
    }

    for (uint32_t i = first; i <= present; i++) {
        struct top_pen number = pen;
        number.y = text.y;
        top_pen_format(&number, i == present ? TOP_CYAN | TOP_BOLD : TOP_DIM, "%2u", i + 1);

        if (i == present) {
            draw_caption(&steps[i], share >= 1, text, end - text.y);
        } else {
            struct top_flow flow = top_flow_at(text, end - text.y);
            top_flow_text(&flow, TOP_PLAIN, steps[i].text);
            top_flow_text(&flow, TOP_PLAIN, steps[i].result);
            text.y = flow.pen.y + 1;
        }
    }
}

/* -- the border -------------------------------------------------------------------------------- */

static void draw_title(const struct top_model *model, struct top_frame *frame,
                       const struct top_box *box, uint32_t step)
{
    const struct top_script *script = &model->replay.script;
    char time[TOP_WORDS_TIME];
    char text[TOP_TITLE_BYTES];
    snprintf(text, sizeof text, "Votes: replay of a %s %s",
             top_words_failover(model, script->duration_us, script->is_approximate, time),
             script->is_failover ? "failover" : "election");
    top_pane_border(frame, box, text, true);

    snprintf(text, sizeof text, "step %u of %u", step + 1, script->steps_count);
    top_pane_note(frame, box, false, text);
}

/* Writes the keys into the lower border, unless the legend needs their room. */
static void draw_footer(struct top_frame *frame, const struct top_box *box, const char *legend,
                        const char *keys)
{
    struct top_pen pen = top_pane_row(frame, box, box->rows - TOP_BORDER_ROWS);
    pen.x--;
    if (legend[0] != '\0') {
        top_pen_format(&pen, TOP_PLAIN, " %s ", legend);
    }
    top_pane_note(frame, box, true, keys);
}

/* -- the whole pane ---------------------------------------------------------------------------- */

static void draw_held(const struct top_model *model, struct top_frame *frame,
                      const struct top_box *box, int rows)
{
    struct top_ring ring;
    char text[TOP_TITLE_BYTES];
    top_held_ring_picture(&model->held_ring, &model->view, &model->details, &ring);
    top_pane_border(frame, box, "Votes: held messages", true);

    if (model->details.held_more > 0 || ring.arrows_count == TOP_RING_ARROWS_MAX) {
        top_pane_note(frame, box, false, "not all are drawn");
    }

    top_ring_draw(&ring, top_pane_row(frame, box, 0), rows, text, sizeof text);
    draw_footer(frame, box, text, ".: step  Esc: end");
}

void top_replay_draw(const struct top_model *model, struct top_frame *frame,
                     const struct top_box *box, int rows)
{
    if (wants_held(model)) {
        draw_held(model, frame, box, rows);
        return;
    }

    const struct top_replay *replay = &model->replay;
    struct top_ring ring;
    double share = 0;
    uint32_t step = top_replay_position(replay, &share);
    top_script_picture(&replay->script, step, share, &ring);

    bool is_open = replay->state != TOP_REPLAY_ENDED;
    if (is_open) {
        draw_title(model, frame, box, step);
    }

    struct top_pen pen = top_pane_row(frame, box, 0);
    struct top_pen text = pen;
    if (measure_width(box) >= BESIDE_WIDTH_MIN) {
        text.x = pen.end - MIN(LIST_WIDTH_MAX, measure_width(box) * 9 / 20);
        text.x = MAX(text.x, pen.x + TOP_RING_WIDTH_MIN + 3 * LIST_GAP);
        pen.end = text.x - LIST_GAP;
        draw_list(replay, text, rows);
    } else {
        int caption_rows = MIN(measure_captions(&replay->script, text),
                               rows - top_ring_rows_min(ring.nodes_count));
        rows -= caption_rows;
        text.y += rows;
        draw_caption(&replay->script.steps[step], share >= 1, text, caption_rows);
    }

    raft_term term = replay->script.steps[step].term;
    struct top_pen corner = pen;
    if (term != 0) {
        const char *before = replay->script.steps[step].is_before_term ? "before " : "";
        top_pen_format(&corner, TOP_BOLD, "%sterm %" PRIu64, before, term);
    }

    char legend[TOP_TITLE_BYTES];
    top_ring_draw(&ring, pen, rows, legend, sizeof legend);
    if (is_open) {
        draw_footer(frame, box, legend, "a: again  < >: step  Esc: end");
    }
}
