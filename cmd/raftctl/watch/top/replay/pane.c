/* SPDX-License-Identifier: MIT
 *
 * Draws the present or a replay into the Votes pane. A wide pane lists the steps so far beside the
 * ring, and a narrow one describes the present step below it.
 */
#include "top/replay/pane.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "top/panes.h"
#include "top/replay/picture.h"

enum { BESIDE_WIDTH_MIN = 74, LIST_WIDTH_MAX = 60, LIST_GAP = 2, NUMBER_WIDTH = 3 };
enum { CAPTION_ROWS_MIN = 2, CAPTION_ROWS_GOOD = 3, CAPTION_ROWS_MAX = 6 }; /* below the picture */
enum { RING_ROWS_MAX = 25 };

static int measure_width(const struct top_box *box)
{
    return box->width - 2 * TOP_PANE_MARGIN;
}

static bool has_list_beside(int width)
{
    return width - 2 * TOP_PANE_MARGIN >= BESIDE_WIDTH_MIN;
}

bool top_replay_has_ring(const struct top_model *model)
{
    uint32_t count = model->view.nodes_count;
    return !model->simulated && top_pane_exists(model, TOP_PANE_VOTES) && count > 0 &&
           count <= TOP_RING_NODES_MAX;
}

bool top_replay_exists(const struct top_model *model)
{
    if (!top_replay_has_ring(model)) {
        return false;
    }
    if (model->past.number != 0) {
        return model->replay.script.steps_count > 0;
    }
    return top_past_newest_replayable(&model->past) != nullptr;
}

bool top_replay_goes_on(const struct top_model *model)
{
    const struct top_replay *replay = &model->replay;
    return replay->state != TOP_REPLAY_ENDED && replay->script.nodes_count <= TOP_RING_NODES_MAX;
}

int top_replay_rows_min(const struct top_model *model, int width)
{
    if (!top_replay_goes_on(model)) {
        return top_ring_rows_min(model->view.nodes_count);
    }

    int rows = top_picture_rows_min(&model->replay);
    return has_list_beside(width) ? rows : rows + CAPTION_ROWS_MIN;
}

int top_replay_rows_good(const struct top_model *model, int width)
{
    int rows = top_ring_rows_min(model->view.nodes_count);
    return has_list_beside(width) ? rows : rows + CAPTION_ROWS_GOOD;
}

bool top_replay_wants_ring(const struct top_model *model)
{
    return top_replay_has_ring(model) && model->shown_term == 0 && model->mode != TOP_MODE_MORE;
}

static enum top_replay_content choose_content(const struct top_model *model,
                                              const struct top_box *box)
{
    int rows = box->rows - TOP_BORDER_ROWS;
    if (!top_replay_wants_ring(model) || measure_width(box) < TOP_RING_WIDTH_MIN) {
        return TOP_SHOWS_NO_RING;
    }
    if (top_replay_goes_on(model) && rows >= top_replay_rows_min(model, box->width)) {
        return TOP_SHOWS_REPLAY;
    }
    return rows >= top_ring_rows_min(model->view.nodes_count) ? TOP_SHOWS_PRESENT
                                                              : TOP_SHOWS_NO_RING;
}

enum top_replay_content top_replay_content(const struct top_model *model)
{
    if (top_model_has_page(model)) {
        return TOP_SHOWS_NO_RING;
    }

    struct top_layout layout;
    model = top_past_shown(model);
    top_layout_make(model, model->screen_width, model->screen_height, &layout);
    return choose_content(model, &layout.boxes[TOP_PANE_VOTES]);
}

/* -- sentences --------------------------------------------------------------------------------- */

static int count_rows(struct top_pen pen, const struct raft_script_step *step, bool has_why)
{
    struct top_frame nowhere = {.cells = nullptr};
    pen.frame = &nowhere;
    pen.y = 0;

    struct top_flow flow = top_flow_at(pen, TOP_FRAME_HEIGHT_MAX);
    top_flow_text(&flow, TOP_PLAIN, step->text);
    top_flow_text(&flow, TOP_PLAIN, step->result);
    top_flow_text(&flow, TOP_PLAIN, has_why ? step->why : "");
    return flow.pen.y + 1;
}

/* All steps get the same rows, so that the ring stands still. */
static int measure_captions(const struct raft_script *script, struct top_pen pen)
{
    int rows = CAPTION_ROWS_MIN;
    for (uint32_t i = 0; i < script->steps_count; i++) {
        rows = MAX(rows, count_rows(pen, &script->steps[i], true));
    }
    return MIN(rows, CAPTION_ROWS_MAX);
}

/* If both do not fit, the result replaces the text. */
static void draw_caption(const struct raft_script_step *step, bool has_arrived, struct top_pen pen,
                         int rows)
{
    bool shows_result = has_arrived && step->result[0] != '\0';
    struct top_flow flow = top_flow_at(pen, rows);
    if (!shows_result || count_rows(pen, step, false) <= rows) {
        top_flow_text(&flow, shows_result ? TOP_PLAIN : TOP_BOLD, step->text);
    }
    top_flow_text(&flow, TOP_BOLD, shows_result ? step->result : "");
    top_flow_sentences(&flow, TOP_PLAIN, step->why);
}

/* Lists the present step, and above it as many earlier ones as fit. */
static void draw_list(const struct top_replay *replay, struct top_pen pen, int rows)
{
    const struct raft_script_step *steps = replay->script.steps;
    double share = 0;
    uint32_t present = top_replay_position(replay, &share);
    int end = pen.y + rows;
    struct top_pen text = pen;
    text.x += NUMBER_WIDTH + (replay->script.steps_count > 99 ? 1 : 0);

    uint32_t first = present;
    int used = count_rows(text, &steps[present], true);
    while (first > 0 && (used += count_rows(text, &steps[first - 1], false)) <= rows) {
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
    const struct raft_script *script = &model->replay.script;
    char text[TOP_TITLE_BYTES];
    static const char *const titles[][2] = {
        [RAFT_MOMENT_ELECTION] = {"an election", "the election so far"},
        [RAFT_MOMENT_WRITE] = {"a write", "a write that waits"},
        [RAFT_MOMENT_REPAIR] = {"a repair", "a repair"},
        [RAFT_MOMENT_MEMBERS] = {"a change of members", "a change of members"}};
    snprintf(text, sizeof text, "Replay of %s",
             titles[model->replay.kind][script->is_open ? 1 : 0]);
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
    if (keys[0] != '\0') {
        top_pane_note(frame, box, true, keys);
    }
}

/* -- the whole pane ---------------------------------------------------------------------------- */

/* Centres a ring in a pane that is higher than it needs. Returns its rows. */
static int limit_rows(struct top_pen *pen, int rows)
{
    int used = MIN(rows, MIN(RING_ROWS_MAX, MAX((pen->end - pen->x) / 3, 13)));
    pen->y += (rows - used) / 2;
    return used;
}

static void draw_present(const struct top_model *model, struct top_frame *frame,
                         const struct top_box *box)
{
    bool is_frozen = top_model_is_frozen(model);
    struct top_ring ring;
    top_present_picture(is_frozen ? &model->held_ring : nullptr, &model->view, &model->details,
                        &ring);

    bool has_held = is_frozen && model->details.held_count > 0;
    const char *title = model->moment != nullptr ? "Then" : "Now";
    top_pane_border(frame, box, has_held ? "Now, with the held messages" : title, false);
    if (has_held && (model->details.held_more > 0 || ring.arrows_count == TOP_RING_ARROWS_MAX)) {
        top_pane_note(frame, box, false, "not all are drawn");
    } else if (top_replay_exists(model) && !has_held) {
        top_pane_note(frame, box, false, "a: replay  e: votes");
    } else if (model->elections.count > 0) {
        top_pane_note(frame, box, false, "e: votes");
    }

    char legend[TOP_TITLE_BYTES];
    struct top_pen pen = top_pane_row(frame, box, 0);
    int rows = limit_rows(&pen, box->rows - TOP_BORDER_ROWS);
    top_ring_draw(&ring, pen, rows, legend, sizeof legend);

    bool has_index = false;
    for (uint32_t i = 0; i < ring.nodes_count; i++) {
        has_index |= ring.nodes[i].note[0] != '\0';
    }

    char marks[TOP_TITLE_BYTES] = "";
    if (ring.arrows_count > 0 && ring.arrows[0].is_lost) {
        raft_text_join(marks, sizeof marks, "  ", "%s cut link", frame->utf8 ? "×" : "x");
    }
    if (has_index) {
        raft_text_join(marks, sizeof marks, "  ", "# last index");
    }
    draw_footer(frame, box, legend, marks);
}

static void draw_replay(const struct top_model *model, struct top_frame *frame,
                        const struct top_box *box)
{
    const struct top_replay *replay = &model->replay;
    const struct raft_script *script = &replay->script;
    double share = 0;
    uint32_t step = top_replay_position(replay, &share);
    draw_title(model, frame, box, step);

    int rows = box->rows - TOP_BORDER_ROWS;
    struct top_pen pen = top_pane_row(frame, box, 0);
    struct top_pen text = pen;
    if (has_list_beside(box->width)) {
        text.x = pen.end - MIN(LIST_WIDTH_MAX, measure_width(box) * 9 / 20);
        text.x = MAX(text.x, pen.x + TOP_RING_WIDTH_MIN + 3 * LIST_GAP);
        pen.end = text.x - LIST_GAP;
        draw_list(replay, text, rows);
    } else {
        int caption_rows = MIN(measure_captions(script, text), rows - top_picture_rows_min(replay));
        if (replay->kind == RAFT_MOMENT_REPAIR) { /* Its picture does not grow. */
            caption_rows = MAX(caption_rows, rows - top_picture_rows_min(replay) - 1);
        }
        rows -= caption_rows;
        text.y += rows;
        draw_caption(&script->steps[step], share >= 1, text, caption_rows);
    }

    char legend[TOP_TITLE_BYTES];
    rows = limit_rows(&pen, rows);
    top_picture_draw(replay, pen, rows, legend, sizeof legend);

    if (script->is_incomplete) {
        draw_footer(frame, box, "some messages were not recorded", legend);
    } else {
        draw_footer(frame, box, legend,
                    model->moment != nullptr ? "a: play  < >: step" : "< >: step  Esc: end");
    }
}

bool top_replay_draw(const struct top_model *model, struct top_frame *frame,
                     const struct top_box *box)
{
    enum top_replay_content content = choose_content(model, box);
    if (content == TOP_SHOWS_PRESENT) {
        draw_present(model, frame, box);
    } else if (content == TOP_SHOWS_REPLAY) {
        draw_replay(model, frame, box);
    }
    return content != TOP_SHOWS_NO_RING;
}
