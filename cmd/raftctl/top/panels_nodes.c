/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "top/columns.h"
#include "top/lanes.h"
#include "top/panels.h"
#include "top/words.h"

enum { RULE_ASCII = '-', RULE_UTF8 = 0x2500 };

void top_panel_rule(struct top_frame *frame, const struct top_box *box, const char *title,
                    const char *note)
{
    struct top_pen pen = top_panel_row(frame, box, 0);
    int end = pen.end;
    top_pen_repeat(&pen, TOP_DIM, frame->utf8 ? RULE_UTF8 : RULE_ASCII, box->width);
    int room = end - (int)strlen(note) - 3;
    if (note[0] != '\0' && room > box->x + (int)strlen(title) + 3) {
        pen.x = room;
        top_pen_format(&pen, TOP_DIM, " %s ", note);
    }
    pen.x = box->x + 1;
    if (title[0] != '\0') {
        top_pen_format(&pen, TOP_BOLD, " %s ", title);
    }
}

struct top_pen top_panel_row(struct top_frame *frame, const struct top_box *box, int row)
{
    struct top_pen pen = top_pen_at(frame, box->x, box->y + row);
    pen.end = box->x + box->width < frame->width ? box->x + box->width : frame->width;
    return pen;
}

uint32_t top_panel_first(const struct top_model *model, int rows)
{
    uint32_t count = model->view.nodes_count;
    uint32_t shown = rows > 0 ? (uint32_t)rows : 1;
    uint32_t place = top_model_place(model, model->selected);
    if (count <= shown || place < shown / 2) {
        return 0;
    }
    uint32_t first = place - shown / 2;
    return first + shown > count ? count - shown : first;
}

static void draw_marks(const struct top_model *model, const struct raft_view_node *node,
                       struct top_pen *pen)
{
    top_pen_rune(pen, TOP_BOLD, node->id == model->selected ? '>' : ' ');
    top_pen_rune(pen, TOP_CYAN | TOP_BOLD, top_model_is_tagged(model, node) ? '*' : ' ');
}

void top_panel_table(const struct top_model *model, struct top_frame *frame,
                     const struct top_layout *layout)
{
    struct top_pen pen = top_pen_at(frame, 2, layout->table_y);
    top_columns_titles(&pen, model, layout);
    uint32_t first = top_panel_first(model, layout->table_rows);
    for (int row = 0; row < layout->table_rows; row++) {
        const struct raft_view_node *node = &model->view.nodes[first + (uint32_t)row];
        pen = top_pen_at(frame, 0, layout->table_y + 1 + row);
        draw_marks(model, node, &pen);
        top_columns_node(&pen, model, layout, node);
        if (node->id == model->selected && model->mode != TOP_MODE_CUT) {
            top_frame_mark_row(frame, layout->table_y + 1 + row, TOP_BOLD);
        }
        if (model->mode == TOP_MODE_CUT && node->id == model->cut_to) {
            top_frame_mark_row(frame, layout->table_y + 1 + row, TOP_REVERSE);
        }
    }
}

static void draw_line(const struct top_model *model, const struct raft_view_node *node,
                      struct top_pen *pen)
{
    char term[24];
    char commit[24];
    char faults[256];
    char substate[32];
    top_words_known(raft_view_knows(node, RAFT_KNOWN_TERM), node->node.term, 4, term, sizeof term);
    top_words_known(raft_view_knows(node, RAFT_KNOWN_COMMIT), node->node.commit, 9, commit,
                    sizeof commit);
    top_words_faults(model, node, faults, sizeof faults);
    top_words_substate(node, false, substate, sizeof substate);
    if (pen->end >= 16) {
        draw_marks(model, node, pen);
    }
    bool selected = node->id == model->selected;
    uint8_t style = selected ? TOP_BOLD : TOP_PLAIN;
    top_pen_format(pen, style, "n%u ", node->id);
    char letter = top_lanes_node(node);
    top_pen_rune(pen, top_columns_letter_style(letter), letter == '.' ? 'f' : (uint32_t)letter);
    top_pen_format(pen, style, "%s %s", term, commit);
    if (pen->end >= 30) {
        top_pen_format(pen, style, " %s", substate);
    }
    if (strcmp(faults, "-") != 0) {
        top_pen_format(pen, TOP_RED, " %s", faults);
    }
}

void top_panel_lines(const struct top_model *model, struct top_frame *frame,
                     const struct top_layout *layout)
{
    uint32_t first = top_panel_first(model, layout->table_rows);
    for (int row = 0; row < layout->table_rows; row++) {
        struct top_pen pen = top_pen_at(frame, 0, layout->table_y + row);
        draw_line(model, &model->view.nodes[first + (uint32_t)row], &pen);
    }
}
