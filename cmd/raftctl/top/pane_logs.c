/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's pane with the newest entries of all logs, one row for each node. An entry
 * is shown as its term, such as "t4". The indexes are in the lower border.
 */
#include <inttypes.h>
#include <stdio.h>

#include "top/panes.h"
#include "top/why.h"
#include "view/fields.h"

enum { LABEL_WIDTH = 6, UP_ARROW = 0x2191 }; /* The label is a node's name, or "index". */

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
    return fits < TOP_LOG_ENTRIES ? (uint32_t)fits : TOP_LOG_ENTRIES;
}

/* Draws the log of one node. Returns true if an entry differs from the log of the leader. */
static bool draw_entries(const struct top_model *model, const struct raft_view_node *node,
                         struct top_pen *pen)
{
    static const uint8_t colours[] = {TOP_BLUE, TOP_CYAN, TOP_MAGENTA};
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
            top_pen_field(pen, colours[term % sizeof colours] | (is_committed ? TOP_REVERSE : 0),
                          text, width);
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
    draw_indexes(model, entries, &pen);
}
