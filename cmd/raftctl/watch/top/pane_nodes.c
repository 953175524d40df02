/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's table of nodes. The titles of its columns are in the upper border, the
 * commit rate is in the lower one. A wider pane shows more columns. top_pane_node_lines() draws a
 * short form: one line for each node, without a border.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/duration.h"
#include "base/text.h"
#include "top/panes.h"
#include "top/timers.h"
#include "top/words.h"
#include "view/clients.h"
#include "view/fields.h"

/* A row has: marks and id (below the pane's title), name, role, substate, `columns`, the
 * election timer, the usage, and a note. */
enum { MARKS_WIDTH = 2, TITLE_WIDTH = 7, ROLE_WIDTH = 13, SUBSTATE_WIDTH = 14, GAP = 2 };
enum { NAMES_PANE_WIDTH_MIN = 100, NOTES_PANE_WIDTH_MIN = 78 };

/* A timer is a bar, with the time beside it if that leaves room for a note. */
enum { SHORT_TIMER = 6, LONG_TIMER = 17, TIME_WIDTH = 8, NOTE_WIDTH = 15 };

/* In a wide pane the bar grows by half of the columns beyond TOP_USAGE_WIDTH. The rest are for the
 * notes. The width depends only on the pane, so that the columns stand still. */
enum { TIMER_GROWTH_MAX = 24 };

/* Writes a value, or leaves "-" if it is unknown. */
typedef void write_function(const struct raft_view *view, const struct raft_view_node *node,
                            char *text);

static void write_last(const struct raft_view *view, const struct raft_view_node *node, char *text)
{
    if (raft_field_knows(view, node, RAFT_KNOWN_LOG)) {
        snprintf(text, RAFT_FIELD_TEXT_BYTES, "%" PRIu64, node->node.last);
    }
}

static void write_match(const struct raft_view *view, const struct raft_view_node *node, char *text)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    bool is_known = leader != nullptr && raft_view_knows(leader, RAFT_KNOWN_MATCH);
    for (uint32_t i = 0; is_known && i < leader->node.peers_count && i < RAFT_NODES_MAX; i++) {
        if (leader->node.peers[i].id == node->id) {
            snprintf(text, RAFT_FIELD_TEXT_BYTES, "%" PRIu64, leader->node.peers[i].match);
        }
    }
}

/* Each is as wide as its title, has a GAP before it, and is aligned to the right. */
static const struct column {
    const char *title;
    int pane_width_min; /* a narrower pane leaves the column out */
    const char *format; /* for raft_fields_format(); nullptr = `write` makes the text */
    write_function *write;
    bool is_bounded; /* in the past, a lower bound may be known in place of the value */
} columns[] = {
    {"term", 0, "{term}", nullptr, false},
    {"voted for", 106, "{voted_for}", nullptr, false},
    {"last index", 92, nullptr, write_last, true},
    {"  commit", TOP_NODES_WIDTH, "{commit}", nullptr, true},
    {"applied", 126, "{applied}", nullptr, false},
    {"match index", 138, nullptr, write_match, false},
};

enum { COLUMNS_COUNT = sizeof columns / sizeof columns[0] };

/* In slow motion, the timers take the place of the commit index in a pane that fits only one. */
static bool shows_column(const struct top_model *model, const struct top_box *box,
                         const struct column *column)
{
    if (!raft_view_has_votes(&model->view)) {
        return false;
    }

    bool is_tight = box->width < TOP_NODES_WIDTH + GAP + SHORT_TIMER;
    if (column->pane_width_min == TOP_NODES_WIDTH && is_tight &&
        top_timers_are_slow(&model->view)) {
        return false;
    }
    return box->width >= column->pane_width_min;
}

/* Returns the width of the timers if so many columns are left; 0 = they are not shown. */
static int measure_timers(const struct raft_view *view, int room, int note_width)
{
    bool is_known = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        is_known |= raft_view_knows(&view->nodes[i], RAFT_KNOWN_TIMER);
    }

    if (!is_known || room < GAP + SHORT_TIMER) {
        return 0;
    }
    return room >= GAP + LONG_TIMER + GAP + MAX(NOTE_WIDTH, note_width) ? LONG_TIMER : SHORT_TIMER;
}

/* Which of the optional parts the rows have. */
struct row_parts {
    int substates_width; /* with its gap; 0 = none */
    int timer_width;     /* 0 = none */
    raft_id first_timer;
    bool has_values; /* the `columns`, which the rows of needed nodes share with the others */
    bool has_usage;
};

/* A short timer has its time in the place of the note, if there is none. */
static void draw_timer(const struct raft_view *view, const struct raft_view_node *node,
                       const struct row_parts *parts, const char *note, struct top_pen *pen)
{
    bool is_long = parts->timer_width >= LONG_TIMER;
    bool has_note = note[0] != '\0';

    raft_time left = 0;
    if (!top_timer_left(view, node, &left)) {
        if (parts->has_usage || !has_note) { /* Otherwise the note moves up. */
            pen->x += GAP;
            top_pen_field(pen, TOP_DIM, "-", parts->timer_width);
        }
        return;
    }

    uint8_t style = node->id == parts->first_timer ? TOP_YELLOW | TOP_BOLD : TOP_PLAIN;
    pen->x += GAP;
    top_timer_draw(view, left, is_long ? parts->timer_width - TIME_WIDTH : SHORT_TIMER,
                   style != TOP_PLAIN ? style : TOP_CYAN, pen);

    if (is_long || (!has_note && pen->x + TIME_WIDTH <= pen->end)) {
        top_pen_field(pen, style, raft_duration_show(left, RAFT_DURATION_WHOLE).text, -TIME_WIDTH);
    } else {
        pen->x--; /* The note needs this column of its gap. */
    }
}

constexpr int BUSY_PERCENT = 10; /* of one core; the page of a node shows a lower load too */

/* These follow the columns, and are laid out like them. */
static const char usage_titles[] = " uptime    CPU    memory ";

/* Returns whether the usage fits after column x. It gives way to notes, which matter more. */
static bool shows_usage(const struct top_model *model, const struct top_box *box, int x)
{
    if (box->width < TOP_USAGE_WIDTH || model->simulated) {
        return false;
    }

    int room = box->x + box->width - TOP_PANE_MARGIN - x - (int)strlen(usage_titles) - GAP;
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        char note[TOP_FRAME_WIDTH_MAX];
        (void)top_words_note(model, &model->view.nodes[i], note, sizeof note);
        if ((int)strlen(note) > room) {
            return false;
        }
    }

    return !raft_view_is_connected(&model->view);
}

static void draw_usage(const struct top_model *model, const struct raft_view_node *node,
                       struct top_pen *pen)
{
    const struct top_usage *usage = &model->usage[node->slot];
    struct top_usage_text text = top_usage_text(usage);

    /* The kernel counts in ticks of 10 ms, so the figure of an idle node changes every second. */
    if (usage->state == TOP_USAGE_WITH_LOAD && usage->load < BUSY_PERCENT) {
        raft_text_format(text.cpu, sizeof text.cpu, "<%d%%", BUSY_PERCENT);
    }

    top_pen_format(pen, raft_view_is_up(node) ? TOP_PLAIN : TOP_DIM, "%8s%7s%10s", text.uptime,
                   text.cpu, text.memory);
}

/* Returns the width of the column of names with its gap, or 0 if no name is shown. */
static int measure_names(const struct raft_view *view, const struct top_box *box)
{
    int width = 0;
    for (uint32_t i = 0; i < view->nodes_count && box->width >= NAMES_PANE_WIDTH_MIN; i++) {
        int length = (int)strlen(view->nodes[i].service.name);
        if (length > 0 && length + GAP > width) {
            width = length + GAP;
        }
    }
    return width;
}

/* Draws the marks and the id: > selected, X the other end of a link to cut, * tagged. */
static void draw_marks(const struct top_model *model, const struct raft_view_node *node,
                       struct top_pen *pen)
{
    bool is_other_end = model->mode == TOP_MODE_CUT && node->id == model->cut_to;
    bool is_selected = node->id == model->selected;
    uint32_t marker = ' ';
    if (is_other_end) {
        marker = 'X';
    } else if (is_selected) {
        marker = '>';
    }

    top_pen_rune(pen, TOP_CYAN | TOP_BOLD, marker);
    top_pen_rune(pen, TOP_CYAN | TOP_BOLD, top_model_is_tagged(model, node) ? '*' : ' ');
    top_pane_name(model, node->id, pen);
}

static void draw_note(const struct top_model *model, const struct raft_view_node *node,
                      struct top_pen *pen)
{
    char note[TOP_FRAME_WIDTH_MAX];
    uint8_t style = top_words_note(model, node, note, sizeof note);
    pen->x += GAP;
    top_pen_text(pen, style, note);
}

static void draw_values(const struct top_model *model, const struct raft_view_node *node,
                        const struct top_box *box, struct top_pen *pen)
{
    for (const struct column *column = columns; column < columns + COLUMNS_COUNT; column++) {
        char text[RAFT_FIELD_TEXT_BYTES] = "-";
        int width = (int)strlen(column->title);
        if (!shows_column(model, box, column)) {
            continue;
        }

        if (column->format != nullptr) {
            raft_fields_format(column->format, &model->view, node, text);
        } else {
            column->write(&model->view, node, text);
        }

        uint64_t number = 0;
        if (raft_text_number(text, &number)) {
            top_words_number(number, width, text, sizeof text);
        }

        /* A busy node records its log with a delay. */
        raft_index bound = column->write == write_last ? node->node.last : node->node.commit;
        if (model->moment != nullptr && column->is_bounded && text[0] == '-' && bound != 0) {
            top_words_number(bound, width - 1, text, sizeof text);
            raft_text_append(text, sizeof text, "+");
        }

        /* A negative width aligns the text to the right. */
        top_pen_field(pen, raft_view_is_up(node) ? TOP_PLAIN : TOP_DIM, text, -(width + GAP));
    }
}

/* Returns the width of the longest note that shares its row with a timer. */
static int measure_timed_notes(const struct top_model *model)
{
    int width = 0;
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        char note[TOP_FRAME_WIDTH_MAX];
        raft_time left = 0;
        if (top_timer_left(&model->view, &model->view.nodes[i], &left)) {
            (void)top_words_note(model, &model->view.nodes[i], note, sizeof note);
            width = MAX(width, (int)strlen(note));
        }
    }
    return width;
}

/* Returns the width of the column of substates with its gap; 0 = there is no room. It grows only
 * for the rare long names, so that the other columns stand still. */
static int measure_substates(const struct top_model *model, const struct top_box *box)
{
    int width = SUBSTATE_WIDTH;
    for (uint32_t i = 0; i < model->view.nodes_count && box->width >= NOTES_PANE_WIDTH_MIN; i++) {
        int length = (int)strlen(top_words_substate(model, &model->view.nodes[i]));
        width = MAX(width, length);
    }

    return box->width >= TOP_NODES_WIDTH ? GAP + width : 0;
}

/* Draws a row from the substate on. A note that has no room at the end takes its place. */
static void draw_details(const struct top_model *model, const struct raft_view_node *node,
                         const struct top_box *box, const struct row_parts *parts,
                         struct top_pen *pen)
{
    char note[TOP_FRAME_WIDTH_MAX];
    int width = parts->substates_width;
    uint8_t style = top_words_note(model, node, note, sizeof note);
    bool is_replaced = width > 0 && note[0] != '\0' && box->width < NOTES_PANE_WIDTH_MIN;

    if (width > 0) {
        pen->x += GAP;
        uint8_t note_style = TOP_DIM;
        if (is_replaced) {
            note_style = style;
        } else if (raft_view_is_up(node)) {
            note_style = TOP_PLAIN;
        }
        top_pen_field(pen, note_style, is_replaced ? note : top_words_substate(model, node),
                      width - GAP);
    }

    if (parts->has_values) {
        draw_values(model, node, box, pen);
    }

    /* A pane that is too narrow for substates has room for a note or a timer, but not for both. */
    bool is_crowded = box->width < TOP_NODES_WIDTH && note[0] != '\0';
    if (parts->timer_width > 0 && (!is_crowded || top_timers_are_slow(&model->view))) {
        draw_timer(&model->view, node, parts, is_replaced ? "" : note, pen);
    }
    if (parts->has_usage) {
        draw_usage(model, node, pen);
    }
    if (!is_replaced) {
        draw_note(model, node, pen);
    }
}

static void draw_rate(const struct top_model *model, struct top_pen *pen)
{
    uint64_t peak = top_rates_peak(&model->rates);
    if (peak >= TOP_LOAD_RATE_MIN && !model->simulated &&
        (model->view.unknown & RAFT_KNOWN_COMMIT) == 0) {
        top_pen_format(pen, TOP_DIM, " commits/s: %" PRIu64 ", peak %" PRIu64 " ",
                       top_rates_now(&model->rates), peak);
    }
}

static void draw_clients(const struct top_model *model, struct top_pen *pen)
{
    char text[TOP_FRAME_WIDTH_MAX];
    bool has_fault = raft_view_clients_text(&model->view, text, sizeof text);
    top_pen_text(pen, TOP_DIM, "  clients: ");
    top_pen_text(pen, has_fault ? TOP_RED : TOP_PLAIN, text);
}

/* Names the longest outage in the lower border, with its cause if that fits. */
static void note_longest_outage(const struct top_model *model, struct top_frame *frame,
                                const struct top_box *box)
{
    const struct raft_outage_list list = raft_timeline_outages(&model->timeline, &model->view);
    const struct raft_outage_summary summary = raft_outage_summarize(&list, 0);
    if (summary.count == 0) {
        return;
    }

    const struct raft_outage *longest = raft_outage_at(&list, summary.longest);
    char time[TOP_WORDS_TIME];
    char cause[RAFT_OUTAGE_TEXT];
    char note[RAFT_OUTAGE_TEXT + 64];
    top_words_outage(model, longest, time);
    raft_outage_describe_cause(longest, cause);

    /* A note is left out if it does not fit, or if the border has one already. */
    snprintf(note, sizeof note, "longest outage %s: %s", time, cause);
    top_pane_note(frame, box, true, note);
    if (raft_outage_lacked_majority(longest)) {
        snprintf(note, sizeof note, "longest outage %s: no majority", time);
        top_pane_note(frame, box, true, note);
    }
    snprintf(note, sizeof note, "longest outage %s", time);
    top_pane_note(frame, box, true, note);
}

/* Writes the titles from the substate on, and decides which parts fit. */
static struct row_parts draw_titles(const struct top_model *model, const struct top_box *box,
                                    struct top_pen *pen)
{
    int note_width = box->width >= NOTES_PANE_WIDTH_MIN ? measure_timed_notes(model) : 0;
    int substates_width = measure_substates(model, box);
    int needed = substates_width + GAP + SHORT_TIMER + 1 + note_width;
    for (size_t i = 0; i < COLUMNS_COUNT; i++) {
        if (shows_column(model, box, &columns[i])) {
            needed += GAP + (int)strlen(columns[i].title);
        }
    }

    /* A timer and what is wrong with its node both matter more than the substates. */
    if (note_width > 0 && pen->x + needed > pen->end) {
        substates_width = 0;
    }

    struct top_pen substates = *pen;
    top_pen_text(&substates, TOP_DIM, substates_width > 0 ? " substate " : "");
    pen->x += substates_width;

    for (size_t i = 0; i < COLUMNS_COUNT; i++) {
        if (shows_column(model, box, &columns[i])) {
            top_pen_format(pen, TOP_DIM, " %s ", columns[i].title);
        }
    }

    /* While heartbeats refill the timers, the first one changes all the time and means nothing. */
    bool is_race = model->view.frozen || model->simulated || top_timers_drain(&model->view);
    struct row_parts parts = {.substates_width = substates_width,
                              .has_values = raft_view_has_votes(&model->view),
                              .timer_width =
                                  measure_timers(&model->view, pen->end - pen->x, note_width),
                              .first_timer = is_race ? top_timer_first(&model->view) : 0};
    if (parts.timer_width == LONG_TIMER && box->width > TOP_USAGE_WIDTH) {
        parts.timer_width += MIN((box->width - TOP_USAGE_WIDTH) / 2, TIMER_GROWTH_MAX);
    }

    if (parts.timer_width > 0) {
        char title[48];
        int length = snprintf(title, sizeof title, " timer, n%u next ", parts.first_timer);
        bool names_first = parts.first_timer != 0 && pen->x + length <= pen->end;

        struct top_pen own = *pen;
        top_pen_text(&own, TOP_DIM, names_first ? title : " timer ");
        pen->x += GAP + parts.timer_width;
    }

    parts.has_usage = parts.timer_width != SHORT_TIMER && shows_usage(model, box, pen->x - 1);
    top_pen_text(pen, TOP_DIM, parts.has_usage ? usage_titles : "");
    return parts;
}

/* Turns the selected row into a bar. Words that had a colour become bold. */
static void highlight_row(struct top_pen pen)
{
    for (int x = pen.x - 1; x <= pen.end; x++) {
        struct top_cell *cell = top_frame_at(pen.frame, x, pen.y);
        if (cell != nullptr) {
            bool has_colour = (cell->style & TOP_COLOUR_MASK) != TOP_PLAIN;
            cell->style = TOP_CYAN | TOP_REVERSE | (has_colour ? TOP_BOLD : 0);
        }
    }
}

/* Draws a row from the role on. Of an earlier moment, only the role is known. */
static void draw_needed_node(const struct top_model *model, const struct top_needed_node *needed,
                             const struct top_box *box, const struct row_parts *parts,
                             struct top_pen *pen)
{
    const struct raft_view_node *node = needed->node;
    if (model->moment != nullptr) {
        enum raft_timeline_state state = top_pane_needed_role_at(model, needed, 0, 1);
        top_pen_text(pen, top_roles[state].style, raft_narrator_states[state].name);
        return;
    }

    top_pen_field(pen, top_roles[raft_timeline_state(node)].style, top_words_role(node),
                  ROLE_WIDTH);
    draw_details(needed->owner, node, box, parts, pen);
}

void top_pane_nodes(const struct top_model *model, struct top_frame *frame,
                    const struct top_box *box)
{
    int names_width = measure_names(&model->view, box);
    int id_width = MARKS_WIDTH + top_pane_name_width(model);
    int names_x = box->x + TOP_PANE_MARGIN + (id_width > TITLE_WIDTH ? id_width : TITLE_WIDTH);
    int role_x = names_x + names_width;

    top_pane_border(frame, box, "Nodes",
                    model->mode != TOP_MODE_HELD && model->shown_term == 0 &&
                        model->moment == nullptr);

    struct top_pen pen = top_pane_row(frame, box, -1); /* the upper border */
    pen.x = role_x - 1;                                /* Each title begins with a blank. */
    top_pen_text(&pen, TOP_DIM, " state ");
    pen.x = role_x + ROLE_WIDTH + GAP - 1;
    pen.end++; /* for the blank after the last title */
    const struct row_parts parts = draw_titles(model, box, &pen);
    top_pane_note(frame, box, false, model->mode != TOP_MODE_HELD ? "Enter: explain" : "");

    int row = 0;
    for (const struct raft_view_node *node; (node = top_pane_node(model, box, row)); row++) {
        pen = top_pane_row(frame, box, row);
        draw_marks(model, node, &pen);
        pen.x = names_x;
        top_pen_field(&pen, TOP_PLAIN, names_width > 0 ? node->service.name : "", names_width);
        top_pen_field(&pen, top_roles[raft_timeline_state(node)].style, top_words_role(node),
                      ROLE_WIDTH);
        draw_details(model, node, box, &parts, &pen);

        if (node->id == model->selected && model->mode != TOP_MODE_HELD) {
            highlight_row(top_pane_row(frame, box, row));
        }
    }

    for (struct top_needed_node needed; (needed = top_pane_needed_node(model, box, row)).node;
         row++) {
        pen = top_pane_row(frame, box, row);
        pen.x += MARKS_WIDTH;
        top_pane_needed_name(model, &needed, &pen);
        pen.x = role_x;
        draw_needed_node(model, &needed, box, &parts, &pen);
    }

    if (row < top_pane_count_nodes(model)) {
        char note[48];
        snprintf(note, sizeof note, "%d of %d%s", row, top_pane_count_nodes(model),
                 row < (int)model->view.nodes_count ? ", j/k scroll" : "");
        top_pane_note(frame, box, true, note);
        return;
    }

    if (model->view.clients.slots != 0 && row < box->rows - TOP_BORDER_ROWS) {
        pen = top_pane_row(frame, box, row);
        draw_clients(model, &pen);
    }

    /* These two sum up the whole run. */
    if (model->moment == nullptr) {
        pen = top_pane_row(frame, box, box->rows - TOP_BORDER_ROWS);
        draw_rate(model, &pen);
        note_longest_outage(model, frame, box);
    }
}

void top_pane_node_lines(const struct top_model *model, struct top_frame *frame,
                         const struct top_box *box)
{
    const struct raft_view_node *node = nullptr;
    for (int row = 0; (node = top_pane_node(model, box, row)) != nullptr; row++) {
        char text[RAFT_FIELD_TEXT_BYTES];
        struct top_pen pen = top_pen_at(frame, 0, box->y + 1 + row);
        pen.marks = true;
        draw_marks(model, node, &pen);
        top_pen_text(&pen, top_roles[raft_timeline_state(node)].style, top_words_role(node));

        raft_fields_format(", term {term}", &model->view, node, text);
        top_pen_text(&pen, TOP_PLAIN, pen.x + (int)strlen(text) <= pen.end ? text : "");
        draw_note(model, node, &pen);
    }
}
