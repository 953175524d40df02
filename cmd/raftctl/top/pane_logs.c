/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's pane with the ends of all logs, one row for each node. An entry is shown as
 * its term, such as "t4". While time runs, logs that do not fit are bars on a common scale, each in
 * the colour of its last term. The indexes are in the lower border.
 */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "top/panes.h"
#include "top/why.h"
#include "view/fields.h"

enum { LABEL_WIDTH = 6, UP_ARROW = 0x2191 }; /* The label is a node's name, or "index". */

enum { LAG_WIDTH = 6, BAR_MIN = 4 };

/* The bars have the entries after the index `low`, up to `high`. */
struct scale {
    raft_index low;
    raft_index high;
    int columns;
};

static uint8_t colour_of(raft_term term)
{
    static const uint8_t colours[] = {TOP_BLUE, TOP_CYAN, TOP_MAGENTA};
    return colours[term % sizeof colours];
}

/* Returns the width of an entry with the blank after it. */
static int measure_entry(const struct raft_view *view)
{
    return snprintf(NULL, 0, "t%" PRIu64 " ", view->term);
}

uint32_t top_pane_logs_entries(const struct top_model *model, const struct top_box *box)
{
    int fits = (box->width - LABEL_WIDTH - 2 * TOP_PANE_MARGIN) / measure_entry(&model->view);
    if (box->rows == 0 || fits < 1) {
        return 0;
    }

    uint32_t entries = (uint32_t)MIN(fits, TOP_LOG_ENTRIES);

    /* While time runs, logs that do not fit are drawn as bars, which need no entries. */
    bool runs = !model->simulated && !top_model_is_frozen(model);
    return runs && top_log_end(&model->view) > entries ? 0 : entries;
}

/* Returns a scale on which the shortest log still has a fifth of the columns. */
static struct scale choose_scale(const struct raft_view *view, const struct top_box *box)
{
    int room = box->width - 2 * TOP_PANE_MARGIN - LABEL_WIDTH - measure_entry(view) - LAG_WIDTH;
    struct scale scale = {.high = top_log_end(view), .columns = MAX(room, BAR_MIN)};

    raft_index lag = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (raft_field_knows(view, &view->nodes[i], RAFT_KNOWN_LOG)) {
            lag = MAX(lag, scale.high - view->nodes[i].node.last);
        }
    }

    /* Double the range until the lag takes at most four fifths of it. If the log is too short for
     * that, show all of it. */
    raft_index span = (raft_index)scale.columns;
    while (span - span / 5 < lag && span <= scale.high / 2) {
        span *= 2;
    }

    scale.low = span - span / 5 < lag ? 0 : scale.high - MIN(span, scale.high);
    return scale;
}

static int count_columns(const struct scale *scale, raft_index index)
{
    if (index <= scale->low) {
        return 0;
    }
    double share = (double)(index - scale->low) / (double)(scale->high - scale->low);
    return (int)(share * scale->columns + 0.5);
}

/* Draws the term of the last entry, the bar, and how many entries the log lacks. */
static void draw_bar(const struct raft_view *view, const struct raft_view_node *node,
                     const struct scale *scale, struct top_pen *pen)
{
    const struct raft_shm_node *record = &node->node;
    uint8_t style = record->last_term != 0 ? colour_of(record->last_term) : TOP_DIM;
    raft_index commit = raft_view_knows(node, RAFT_KNOWN_COMMIT) ? record->commit : 0;
    int committed = count_columns(scale, MIN(commit, record->last));
    int all = count_columns(scale, record->last);

    char text[24];
    snprintf(text, sizeof text, "t%" PRIu64, record->last_term);
    top_pen_field(pen, style, record->last_term != 0 ? text : "-", measure_entry(view));
    top_pen_repeat(pen, style, pen->frame->utf8 ? U'■' : '#', committed);
    top_pen_repeat(pen, style, pen->frame->utf8 ? U'□' : 'o', all - committed);

    if (all < scale->columns) {
        top_pen_format(pen, TOP_DIM, " -%" PRIu64, scale->high - record->last);
    }
}

/* Draws the log of one node. Returns true if an entry differs from the log of the leader. */
static bool draw_entries(const struct top_model *model, const struct raft_view_node *node,
                         struct top_pen *pen)
{
    const struct top_log *log = &model->details.logs[node->slot];
    int width = measure_entry(&model->view) - 1; /* The last column is a blank or a star. */
    bool has_different = false;
    for (uint32_t i = 0; i < log->count; i++) {
        raft_index index = log->first + i;
        raft_term term = log->terms[i];
        bool is_committed = raft_view_knows(node, RAFT_KNOWN_COMMIT) && index <= node->node.commit;
        bool differs = top_why_differs(model, index, term);

        char text[24];
        snprintf(text, sizeof text, "t%" PRIu64, term);
        if (term != 0) { /* 0 = not known */
            top_pen_field(pen, colour_of(term) | (is_committed ? TOP_REVERSE : 0), text, width);
        } else {
            top_pen_field(pen, TOP_DIM, "-", width);
        }

        top_pen_rune(pen, differs ? TOP_YELLOW | TOP_BOLD : TOP_PLAIN, differs ? '*' : ' ');
        has_different |= differs;
    }

    return has_different;
}

/* Writes each index below its entry. If they are too wide, writes every fifth, with an arrow. */
static void draw_indexes(const struct top_model *model, uint32_t entries, struct top_pen *pen)
{
    raft_index first = top_log_first(&model->view, entries);
    raft_index last = top_log_end(&model->view);
    int width = measure_entry(&model->view);
    int digits = snprintf(NULL, 0, "%" PRIu64, last);
    int left = pen->x + LABEL_WIDTH;

    pen->x--; /* for the blank before the label */
    top_pen_text(pen, TOP_DIM, last > 0 ? " index " : "");

    for (uint32_t i = 0; i < entries && i <= last - first && last > 0; i++) {
        int x = left + (int)i * width;
        bool has_room = x >= pen->x && x + digits + 2 <= pen->end; /* 2: an arrow and a blank */
        if (digits < width) {
            top_pen_format(pen, TOP_DIM, "%-*" PRIu64, width, first + i);
        } else if (i % 5 == 0 && has_room) {
            pen->x = x;
            top_pen_rune(pen, TOP_DIM, pen->frame->utf8 ? UP_ARROW : '^');
            top_pen_format(pen, TOP_DIM, "%" PRIu64 " ", first + i);
        }
    }
}

void top_pane_logs(const struct top_model *model, struct top_frame *frame,
                   const struct top_box *box)
{
    uint32_t entries = top_pane_logs_entries(model, box);
    struct scale scale = choose_scale(&model->view, box);
    bool has_different = false;
    int row = 0;
    bool is_inferred = false;

    /* A user's program does not report its invariants. Its log is inferred from its messages. */
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        is_inferred |= (model->view.nodes[i].node.unknown & RAFT_KNOWN_INVARIANTS) != 0;
    }
    top_pane_border(frame, box, is_inferred ? "Logs (inferred)" : "Logs", false);

    for (const struct raft_view_node *node; (node = top_pane_node(model, box, row)); row++) {
        struct top_pen pen = top_pane_row(frame, box, row);
        int left = pen.x + LABEL_WIDTH;
        top_pane_name(model, node->id, &pen);
        pen.x = left;

        if (!raft_field_knows(&model->view, node, RAFT_KNOWN_LOG)) {
            top_pen_text(&pen, TOP_DIM, "-");
        } else if (node->node.last == 0) {
            top_pen_text(&pen, TOP_DIM, "empty");
        } else if (entries == 0) {
            draw_bar(&model->view, node, &scale, &pen);
        } else if (model->details.logs[node->slot].count == 0) {
            top_pen_format(&pen, TOP_DIM, "ends at index %" PRIu64, node->node.last);
        } else {
            has_different |= draw_entries(model, node, &pen);
        }
    }

    /* Each note is written only if it still fits into the upper border. */
    top_pane_note(frame, box, false, has_different ? "* = differs from the leader" : "");
    top_pane_note(frame, box, false, "t = term, filled = committed");
    top_pane_note(frame, box, false, "t = term"); /* for a narrow pane */

    struct top_pen pen = top_pane_row(frame, box, box->rows - TOP_BORDER_ROWS);
    if (entries > 0) {
        draw_indexes(model, entries, &pen);
    } else if (scale.high > 0) {
        pen.x--; /* for the blank before the label */
        top_pen_format(&pen, TOP_DIM, " index %" PRIu64 " to %" PRIu64 " ", scale.low + 1,
                       scale.high);
    }
}
