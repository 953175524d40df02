/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's pane of roles over time: a row for each node, a column for each interval.
 * A stretch is a run of columns with the same role. A long stretch shows the name of its role, a
 * short one a letter, which the legend explains. A column with several roles shows the most
 * important one (recorder/timeline.h). The last column shows the present role.
 */
#include <stdio.h>
#include <string.h>

#include "top/panes.h"
#include "top/words.h"

enum { NS_PER_MS = 1000000, DOT = 0xb7, THIN_LINE = 0x2500, THICK_LINE = 0x2501 };
enum { LEGEND_EXTRA = 4 }; /* An item of the legend has a name, a letter and three blanks. */

/* Returns the interval of a column. It is short for a simulated cluster, which runs in steps. */
static uint64_t column_ms(const struct top_model *model)
{
    return model->simulated ? 5 : 500;
}

enum raft_timeline_state top_pane_role_at(const struct top_model *model, raft_id id, uint32_t age)
{
    const struct raft_timeline_node *node = raft_timeline_find(&model->timeline, id);
    uint64_t length = column_ms(model) * NS_PER_MS;
    uint64_t column = model->timeline.end / length;
    if (node == NULL || age > column) {
        return RAFT_TIMELINE_UNKNOWN;
    }
    uint64_t from = age == 0 ? model->timeline.end : (column - age) * length;
    uint64_t to = from + length;
    from = from > model->timeline.horizon ? from : model->timeline.horizon;
    /* The time before a node's first start is not shown as "down". */
    if (node->count > 1 && node->spans[0].state == RAFT_TIMELINE_DOWN && !node->has_forgotten) {
        from = from > node->spans[1].begin ? from : node->spans[1].begin;
    }
    return from < to ? raft_timeline_summarize(node, from, to).state : RAFT_TIMELINE_UNKNOWN;
}

/* Draws columns of one state. Returns true if they show its letter. */
static bool draw_stretch(enum raft_timeline_state state, int columns, struct top_pen *pen)
{
    const struct top_role *role = &top_roles[state];
    bool utf8 = pen->frame->utf8;
    int spare_columns = columns - (int)strlen(role->name);
    bool has_name = spare_columns >= 0 && state != RAFT_TIMELINE_UNKNOWN;
    uint8_t style = state == RAFT_TIMELINE_FOLLOWER ? TOP_DIM : role->style;
    uint32_t rune = (uint32_t)role->letter;
    if (state == RAFT_TIMELINE_FOLLOWER) {
        rune = utf8 ? DOT : rune;
    } else if (has_name && state == RAFT_TIMELINE_LEADER) {
        rune = utf8 ? THICK_LINE : '=';
    } else if (has_name) {
        rune = utf8 ? THIN_LINE : '-';
    }
    int before = has_name && spare_columns > 0 ? 1 : 0; /* keeps the name apart from letters */
    top_pen_repeat(pen, style, rune, before);
    top_pen_text(pen, style, has_name ? role->name : "");
    top_pen_repeat(pen, style, rune, has_name ? spare_columns - before : columns);
    return !has_name && state != RAFT_TIMELINE_UNKNOWN;
}

/* Draws the stretches of one node. Returns the mask of the states whose letters it has drawn. */
static uint32_t draw_node_row(const struct top_model *model, raft_id id, struct top_pen *pen)
{
    uint32_t letters = 0;
    for (int columns_left = pen->end - pen->x; columns_left > 0;) {
        enum raft_timeline_state state = top_pane_role_at(model, id, (uint32_t)columns_left - 1);
        int columns = 1;
        while (columns < columns_left &&
               top_pane_role_at(model, id, (uint32_t)(columns_left - 1 - columns)) == state) {
            columns++;
        }
        letters |= draw_stretch(state, columns, pen) ? 1U << state : 0;
        columns_left -= columns;
    }
    return letters;
}

void top_pane_roles(const struct top_model *model, struct top_frame *frame,
                    const struct top_box *box)
{
    char title[64] = "Roles, last ";
    struct top_pen pen = top_pane_row(frame, box, 0);
    int columns = pen.end - pen.x - top_pane_name_width(model);
    top_words_duration((uint64_t)(columns > 0 ? columns : 0) * column_ms(model),
                       title + strlen(title), sizeof title - strlen(title));
    top_pane_border(frame, box, title, false);
    top_pane_note(frame, box, false, "now");
    uint32_t letters = 0;
    int row = 0;
    for (const struct raft_view_node *node; (node = top_pane_node(model, box, row)); row++) {
        pen = top_pane_row(frame, box, row);
        top_pane_name(model, node->id, &pen);
        letters |= draw_node_row(model, node->id, &pen);
    }
    pen = top_pane_row(frame, box, row); /* The legend of the drawn letters follows. */
    pen.x--;                             /* Its outer blanks may be in the margins. */
    pen.end++;
    int needed = 0;
    for (int state = 0; state < RAFT_TIMELINE_STATES_COUNT; state++) {
        needed += (letters >> state & 1) ? (int)strlen(top_roles[state].name) + LEGEND_EXTRA : 0;
    }
    const char *more = pen.x + needed > pen.end ? " ? more " : ""; /* The help has all letters. */
    for (int i = 0; i < RAFT_TIMELINE_STATES_COUNT; i++) {
        /* Begins at INSTALLING and wraps around: letters that are easy to guess come last. */
        int state = (RAFT_TIMELINE_INSTALLING + i) % RAFT_TIMELINE_STATES_COUNT;
        const char *name = top_roles[state].name;
        if ((letters >> state & 1) != 0 &&
            pen.x + (int)(strlen(name) + strlen(more)) + LEGEND_EXTRA <= pen.end) {
            top_pen_rune(&pen, TOP_PLAIN, ' ');
            (void)draw_stretch((enum raft_timeline_state)state, 1, &pen); /* its letter */
            top_pen_format(&pen, TOP_DIM, " %s ", name);
        }
    }
    top_pen_text(&pen, TOP_DIM, more);
}
