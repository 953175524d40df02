/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's pane of roles over time: a row for each node, a column for each interval.
 * A stretch is a run of columns with the same role. Each role has its own line, and a long
 * stretch has its name too. The legend explains the others. A column with several roles shows the
 * most important one (timeline/timeline.h). The last column shows the present role.
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/duration.h"
#include "base/text.h"
#include "base/units.h"
#include "top/panes.h"
#include "top/words.h"

enum { SIMULATED_COLUMN_MS = 5 };
enum { LEGEND_EXTRA = 4 }; /* An item of the legend has a name, a symbol and three blanks. */

static int count_columns(const struct top_model *model, const struct top_box *box)
{
    return MAX(0, box->width - 2 * TOP_PANE_MARGIN - top_pane_name_width(model));
}

/* A simulation runs in steps. Otherwise a column is that of the commits. */
static uint64_t measure_column_ns(const struct top_model *model)
{
    return (uint64_t)(model->simulated ? SIMULATED_COLUMN_MS : TOP_RATES_MS) * NS_PER_MS;
}

/* `end` is the time of the last column. */
static enum raft_timeline_state find_role(const struct raft_timeline_node *node, uint64_t end,
                                          uint32_t age, uint64_t length)
{
    uint64_t column = end / length;
    if (node == nullptr || age > column) {
        return RAFT_TIMELINE_UNKNOWN;
    }

    uint64_t from = age == 0 ? end : (column - age) * length;
    uint64_t to = from + length;

    /* The time before a node's first start is not shown as "down". */
    if (node->count > 1 && node->spans[0].state == RAFT_TIMELINE_DOWN && !node->has_forgotten) {
        from = MAX(from, node->spans[1].begin);
    }

    return from < to ? raft_timeline_summarize(node, from, to).state : RAFT_TIMELINE_UNKNOWN;
}

enum raft_timeline_state top_pane_role_at(const struct top_model *model, raft_id id, uint32_t age,
                                          uint64_t length)
{
    const struct raft_timeline_node *node = raft_timeline_find(&model->timeline, id);

    /* The timeline keeps only the last of the states that a node has had during one freeze. */
    const struct raft_view_node *then = raft_view_find(&model->view, id);
    if (node != nullptr && age == 0 && model->moment != nullptr && then != nullptr) {
        return raft_timeline_state(then);
    }

    return find_role(node, top_model_timeline_end(model), age, length);
}

enum raft_timeline_state top_pane_needed_role_at(const struct top_model *model,
                                                 const struct top_needed_node *needed, uint32_t age,
                                                 uint64_t length)
{
    /* Its history goes on after an earlier moment, so the last column has no length. */
    return find_role(raft_timeline_find(&needed->owner->timeline, needed->node->id),
                     top_model_timeline_end(model), age, age == 0 ? 1 : length);
}

static uint32_t choose_rune(const struct top_frame *frame, enum raft_timeline_state state)
{
    return frame->utf8 ? top_roles[state].rune : (uint32_t)raft_narrator_states[state].line;
}

/* Draws columns of one state. Returns true if they show its name. It stands at their end, so that
 * the name of the present role does not move. */
static bool draw_stretch(enum raft_timeline_state state, int columns, struct top_pen *pen)
{
    const struct top_role *role = &top_roles[state];
    int before = columns - 1 - (int)strlen(raft_narrator_states[state].name);
    bool has_name = before > 0 && state != RAFT_TIMELINE_UNKNOWN; /* with its line on both sides */
    uint8_t style = state == RAFT_TIMELINE_FOLLOWER ? TOP_DIM : role->style;
    uint32_t rune = choose_rune(pen->frame, state);

    top_pen_repeat(pen, style, rune, has_name ? before : columns - 1);
    top_pen_text(pen, style, has_name ? raft_narrator_states[state].name : "");
    top_pen_rune(pen, style, rune);
    return has_name;
}

/* Masks of states. */
struct shown {
    uint32_t drawn;
    uint32_t named;
};

/* The node may be the model's own one. */
static enum raft_timeline_state find_role_of_row(const struct top_model *model,
                                                 const struct top_needed_node *row, int age,
                                                 uint64_t length)
{
    return row->owner == model ? top_pane_role_at(model, row->node->id, (uint32_t)age, length)
                               : top_pane_needed_role_at(model, row, (uint32_t)age, length);
}

static void draw_node_row(const struct top_model *model, const struct top_needed_node *row,
                          uint64_t length, struct top_pen *pen, struct shown *shown)
{
    for (int columns_left = pen->end - pen->x; columns_left > 0;) {
        enum raft_timeline_state state = find_role_of_row(model, row, columns_left - 1, length);
        int columns = 1;
        while (columns < columns_left &&
               find_role_of_row(model, row, columns_left - 1 - columns, length) == state) {
            columns++;
        }

        shown->drawn |= 1U << state;
        if (draw_stretch(state, columns, pen)) {
            shown->named |= 1U << state;
        }

        columns_left -= columns;
    }
}

/* The history does not show when a node's vote changed, so only its present role is named. */
static void name_non_voter(const struct top_model *model, const struct raft_view_node *node,
                           uint64_t length, struct top_pen pen)
{
    int columns = 0;
    while (columns < pen.end - pen.x &&
           top_pane_role_at(model, node->id, (uint32_t)columns, length) == RAFT_TIMELINE_FOLLOWER) {
        columns++;
    }

    const char *name = top_words_role(node);
    pen.x = pen.end - columns;
    top_pen_repeat(&pen, TOP_DIM, choose_rune(pen.frame, RAFT_TIMELINE_FOLLOWER), columns);

    if (columns > (int)strlen(name) + 1) {
        pen.x = pen.end - (int)strlen(name) - 1;
        top_pen_text(&pen, TOP_DIM, name);
    }
}

/* A removed node has no row, so its time as a leader is drawn below the others, with its name. */
static void draw_removed_leader(const struct top_model *model, raft_id id, uint64_t length,
                                struct top_pen pen)
{
    const struct top_role *role = &top_roles[RAFT_TIMELINE_LEADER];
    int left = pen.x;
    int first = pen.end;
    int last = 0;
    for (int x = left; x < pen.end; x++) {
        if (top_pane_role_at(model, id, (uint32_t)(pen.end - 1 - x), length) ==
            RAFT_TIMELINE_LEADER) {
            pen.x = x;
            top_pen_rune(&pen, role->style, choose_rune(pen.frame, RAFT_TIMELINE_LEADER));
            first = MIN(first, x);
            last = x;
        }
    }
    if (first == pen.end) {
        return;
    }

    char name[32];
    int width = snprintf(name, sizeof name, " n%u, removed ", id);
    pen.x = first - width >= left ? first - width : MIN(last + 1, pen.end - width);
    if (top_pane_is_free(&pen, width)) {
        top_pen_text(&pen, TOP_PLAIN, name);
    }
}

uint32_t top_pane_roles_legend(uint32_t states, struct top_pen *pen)
{
    uint32_t left_out = 0;
    for (int state = RAFT_TIMELINE_LEADER; state > RAFT_TIMELINE_UNKNOWN; state--) {
        const char *name = raft_narrator_states[state].name;
        if (pen->x + (int)strlen(name) + LEGEND_EXTRA > pen->end) {
            left_out |= states & 1U << state;
        } else if ((states >> state & 1) != 0) {
            top_pen_rune(pen, TOP_PLAIN, ' ');
            (void)draw_stretch((enum raft_timeline_state)state, 1, pen); /* No name fits. */
            top_pen_format(pen, TOP_DIM, " %s ", name);
        }
    }

    return left_out;
}

void top_pane_roles(const struct top_model *model, struct top_frame *frame,
                    const struct top_box *box)
{
    char title[64] = "Roles, last ";
    uint64_t length = measure_column_ns(model);
    uint64_t us = (uint64_t)count_columns(model, box) * length / NS_PER_US;
    raft_text_append(title, sizeof title, "%s", raft_duration_show(us, RAFT_DURATION_WHOLE).text);

    top_pane_border(frame, box, title, false);
    top_pane_note(frame, box, false, model->moment != nullptr ? "then" : "now");

    struct shown shown = {0, 0};
    int row = 0;
    for (const struct raft_view_node *node; (node = top_pane_node(model, box, row)); row++) {
        struct top_pen pen = top_pane_row(frame, box, row);
        top_pane_name(model, node->id, &pen);
        struct top_pen line = pen;
        draw_node_row(model, &(struct top_needed_node){model, node}, length, &pen, &shown);

        if (!raft_view_is_voter(node) && raft_view_is_up(node)) {
            name_non_voter(model, node, length, line);
        }
    }

    for (struct top_needed_node needed; (needed = top_pane_needed_node(model, box, row)).node;
         row++) {
        struct top_pen pen = top_pane_row(frame, box, row);
        top_pane_needed_name(model, &needed, &pen);
        draw_node_row(model, &needed, length, &pen, &shown);
    }

    int border = box->rows - TOP_BORDER_ROWS; /* the lower one, for the legend */
    for (uint32_t i = 0; i < model->timeline.nodes_count; i++) {
        raft_id id = model->timeline.nodes[i].id;
        if (raft_view_find(&model->view, id) == nullptr) {
            struct top_pen pen = top_pane_row(frame, box, border);
            pen.x += top_pane_name_width(model);
            draw_removed_leader(model, id, length, pen);
        }
    }

    /* The legend gets the room to the left of the removed leaders, and the help has the rest. */
    struct top_pen pen = top_pane_row(frame, box, border);
    pen.x--; /* Its outer blanks may be in the margins. */
    pen.end++;
    while (!top_pane_is_free(&pen, pen.end - pen.x)) {
        pen.end--;
    }
    (void)top_pane_roles_legend(shown.drawn & ~shown.named, &pen);
}
