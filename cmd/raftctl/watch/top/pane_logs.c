/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's pane of logs, one row for each node. A term has the same colour in all
 * rows, and a mark tells whether an entry is committed, conflicts, or is in a snapshot.
 *
 * Short logs are drawn entry by entry, such as "t4# t5o". So are the ends of long ones while time
 * stands still, if all their differences fit. Otherwise the logs are bars of their runs of equal
 * terms (log_scale.h). The indexes are in the lower border.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "top/log_scale.h"
#include "top/panes.h"
#include "top/term_colours.h"

enum { LABEL_WIDTH = 6 }; /* before the entries: a node's name, or "index" */

/* What an entry or a column of a bar shows. */
enum mark {
    MARK_UNKNOWN,
    MARK_LEFT_OUT,
    MARK_SNAPSHOT,
    MARK_COMMITTED,
    MARK_UNCOMMITTED,
    MARK_CONFLICT,
    MARK_NOOP, /* The last four are only for single entries. */
    MARK_NOOP_UNCOMMITTED,
    MARK_MEMBERS,
    MARK_MEMBERS_UNCOMMITTED
};

static const struct {
    const char *ascii;
    const char *utf8;
    const char *meaning;
} marks[] = {
    [MARK_UNKNOWN] = {"-", "-", "unknown"},
    [MARK_LEFT_OUT] = {":", "…", "not shown"},
    [MARK_SNAPSHOT] = {"=", "═", "in snapshot"},
    [MARK_COMMITTED] = {"#", "■", "committed"},
    [MARK_UNCOMMITTED] = {"o", "□", "uncommitted"},
    [MARK_CONFLICT] = {"*", "*", "conflicting"},
    [MARK_NOOP] = {"N", "●", "no-op (empty)"},
    [MARK_NOOP_UNCOMMITTED] = {"n", "○", "uncommitted no-op"},
    [MARK_MEMBERS] = {"M", "◆", "members"},
    [MARK_MEMBERS_UNCOMMITTED] = {"m", "◇", "uncommitted members"},
};

struct log_column {
    enum mark mark;
    raft_term term; /* 0 = unknown */
    uint8_t colour; /* of the term */
};

/* One row of the pane. */
struct log_row {
    const struct raft_view_node *node;
    const struct raft_runs *runs;
    struct raft_conflict conflict;
    const struct top_term_colours *colours;
};

/* Returns the width of the widest label of a term, such as "t12". */
static int measure_label(const struct raft_view *view)
{
    return snprintf(nullptr, 0, "t%" PRIu64, view->term);
}

static bool is_committed(const struct raft_view_node *node, raft_index index)
{
    return raft_view_knows(node, RAFT_KNOWN_COMMIT) && index <= node->node.commit;
}

static bool is_in_snapshot(const struct raft_view_node *node, raft_index index)
{
    return raft_view_knows(node, RAFT_KNOWN_FIRST | RAFT_KNOWN_STORE) && index < node->node.first;
}

static bool is_in_conflict(const struct log_row *row, raft_index index)
{
    return row->conflict.first != 0 && index >= row->conflict.first;
}

/* Describes the entries from `first` to `last`, which belong to one run. */
static struct log_column describe_column(const struct log_row *row, raft_index first,
                                         raft_index last)
{
    raft_term term = raft_runs_term(row->runs, first);
    struct log_column column = {MARK_UNKNOWN, term, top_term_colour(row->colours, term)};
    if (is_in_conflict(row, first)) {
        column.mark = MARK_CONFLICT;
    } else if (is_in_snapshot(row->node, last)) {
        column.mark = MARK_SNAPSHOT;
    } else if (term != 0) {
        column.mark = is_committed(row->node, last) ? MARK_COMMITTED : MARK_UNCOMMITTED;
    }
    return column;
}

static const char *choose_sign(const struct top_frame *frame, enum mark mark)
{
    return frame->utf8 ? marks[mark].utf8 : marks[mark].ascii;
}

/* Returns the bit of the mark, for the legend. */
static uint32_t draw_column(const struct log_column *column, struct top_pen *pen)
{
    uint8_t style = column->colour;
    if (column->mark == MARK_CONFLICT) {
        style = TOP_YELLOW | TOP_BOLD;
    }

    top_pen_text(pen, style, choose_sign(pen->frame, column->mark));
    return 1U << column->mark;
}

/* -- entries ----------------------------------------------------------------------------------- */

/* An entry has its label, its mark and a blank. */
static int measure_entry(const struct raft_view *view)
{
    return measure_label(view) + 2;
}

/* Returns the first index that is drawn as an entry; 0 if the logs are drawn as bars. */
static raft_index choose_first_entry(const struct top_model *model, int room)
{
    const struct raft_view *view = &model->view;
    raft_index end = top_details_end(&model->details, view);
    raft_index fits = (raft_index)MAX(0, room / measure_entry(view));
    if (end <= fits) {
        return 1;
    }
    if (fits == 0 || (!model->simulated && !top_model_is_frozen(model))) {
        return 0;
    }

    raft_index first = end - fits + 1;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_runs *runs = &model->details.logs[view->nodes[i].slot].runs;
        raft_index conflict = top_details_conflict(&model->details, view, &view->nodes[i]).first;
        if ((runs->count > 0 && runs->last < first) || (conflict != 0 && conflict < first)) {
            return 0;
        }
    }
    return first;
}

static struct log_column describe_entry(const struct top_model *model, const struct log_row *row,
                                        raft_index index)
{
    struct log_column entry = describe_column(row, index, index);
    enum raft_entry_type type =
        top_details_type(&model->details, (struct raft_last){index, entry.term});
    if (type == RAFT_ENTRY_COMMAND) {
        return entry;
    }

    if (entry.mark == MARK_COMMITTED) {
        entry.mark = type == RAFT_ENTRY_NOOP ? MARK_NOOP : MARK_MEMBERS;
    } else if (entry.mark == MARK_UNCOMMITTED) {
        entry.mark = type == RAFT_ENTRY_NOOP ? MARK_NOOP_UNCOMMITTED : MARK_MEMBERS_UNCOMMITTED;
    }
    return entry;
}

/* Returns the mask of the marks that it has drawn, like draw_bar() and draw_row(). */
static uint32_t draw_entries(const struct top_model *model, const struct log_row *row,
                             raft_index first, struct top_pen *pen)
{
    int width = measure_label(&model->view);
    uint32_t drawn = 0;

    for (raft_index index = first; index - 1 < row->runs->last; index++) {
        const struct log_column entry = describe_entry(model, row, index);
        char label[24] = "";
        if (entry.term != 0) {
            snprintf(label, sizeof label, "t%" PRIu64, entry.term);
        }

        top_pen_field(pen, entry.colour, label, -width);
        drawn |= draw_column(&entry, pen);
        pen->x++;
    }
    return drawn;
}

static uint32_t choose_arrow(const struct top_frame *frame)
{
    return frame->utf8 ? U'↑' : '^';
}

/* Writes each index below its entry. If they are too wide, writes every fifth, with an arrow. */
static void draw_entry_indexes(const struct top_model *model, raft_index first, struct top_pen *pen)
{
    raft_index last = top_details_end(&model->details, &model->view);
    int width = measure_entry(&model->view);
    int digits = snprintf(nullptr, 0, "%" PRIu64, last);
    int left = pen->x + LABEL_WIDTH;

    pen->x--; /* for the blank before the label */
    top_pen_text(pen, TOP_DIM, last > 0 ? " index " : "");

    for (uint32_t i = 0; last > 0 && i <= last - first; i++) {
        int x = left + (int)i * width;
        bool has_room = x >= pen->x && x + digits + 2 <= pen->end; /* 2: an arrow and a blank */
        if (digits < width) {
            top_pen_format(pen, TOP_DIM, "%-*" PRIu64, width, first + i);
        } else if (i % 5 == 0 && has_room) {
            pen->x = x;
            top_pen_rune(pen, TOP_DIM, choose_arrow(pen->frame));
            top_pen_format(pen, TOP_DIM, "%" PRIu64 " ", first + i);
        }
    }
}

/* -- bars -------------------------------------------------------------------------------------- */

/* A short segment is widened for the label of a run that begins there. In a log whose conflict
 * merely ends there, the spare columns would show more stars than there are entries. */
static bool is_spare(const struct top_segment *segment, int column, const struct log_row *row)
{
    raft_term before = raft_runs_term(row->runs, segment->first - 1);
    return (uint64_t)column >= segment->length && is_in_conflict(row, segment->first) &&
           row->runs->last - segment->first < segment->length &&
           before == raft_runs_term(row->runs, segment->first);
}

/* Returns the number of columns that the log reaches. */
static int list_columns(const struct top_log_scale *scale, const struct log_row *row,
                        struct log_column columns[TOP_FRAME_WIDTH_MAX])
{
    int count = 0;
    for (uint32_t i = 0; i < scale->count; i++) {
        const struct top_segment *segment = &scale->segments[i];
        for (int x = 0; x < segment->columns && count < TOP_FRAME_WIDTH_MAX; x++) {
            raft_index first = top_segment_index(segment, x);
            raft_index last = MAX(first, top_segment_index(segment, x + 1) - 1);
            if (first > row->runs->last || is_spare(segment, x, row)) {
                return count;
            }

            columns[count++] = segment->is_left_out
                                   ? (struct log_column){MARK_LEFT_OUT, 0, TOP_DIM}
                                   : describe_column(row, first, MIN(last, row->runs->last));
        }
    }
    return count;
}

/* A label covers the first columns of its run, but never the last one. */
static uint32_t draw_bar(const struct log_column *columns, int count, struct top_pen *pen)
{
    uint32_t drawn = 0;
    for (int x = 0; x < count;) {
        int end = x + 1;
        while (end < count && columns[end].term == columns[x].term) {
            end++;
        }

        char label[24];
        int length = snprintf(label, sizeof label, "t%" PRIu64, columns[x].term);
        if (columns[x].term != 0 && length < end - x) {
            top_pen_text(pen, columns[x].colour | TOP_BOLD, label);
            x += length;
        }
        for (; x < end; x++) {
            drawn |= draw_column(&columns[x], pen);
        }
    }
    return drawn;
}

/* Writes an index into the border, unless another one is in the way. The arrow is at pen.x. */
static void draw_index(struct top_pen pen, raft_index index, bool is_left_of_arrow)
{
    char text[32];
    int length = snprintf(text, sizeof text, "entry %" PRIu64, index);
    pen.x -= is_left_of_arrow ? length + 1 : 1;
    pen.end++; /* The blank after it may be in the margin. */
    if (!top_pane_is_free(&pen, length + 3)) {
        return;
    }

    top_pen_format(&pen, TOP_DIM, " %s", is_left_of_arrow ? text : "");
    top_pen_rune(&pen, TOP_DIM, choose_arrow(pen.frame));
    top_pen_format(&pen, TOP_DIM, "%s ", is_left_of_arrow ? "" : text);
}

/* Conflicts get their index first, then the end of the logs, then the runs from the newest back. */
static void draw_bar_indexes(const struct top_log_scale *scale, struct top_pen pen)
{
    int end = pen.x + scale->columns;
    if (scale->count == 0) {
        return;
    }

    for (int pass = 0; pass < 2; pass++) {
        pen.x = end;
        for (uint32_t i = scale->count; i > 0; i--) {
            const struct top_segment *segment = &scale->segments[i - 1];
            pen.x -= segment->columns;
            if (pass == 0 ? segment->has_conflict : segment->begins_run && !segment->is_left_out) {
                draw_index(pen, segment->first, false);
            }
        }

        const struct top_segment *last = &scale->segments[scale->count - 1];
        pen.x = end - 1;
        draw_index(pen, last->first + last->length - 1, true);
    }
}

/* -- the pane ---------------------------------------------------------------------------------- */

/* Returns the columns at the right end that are kept free for notes. */
static int measure_notes(int room, bool has_conflict)
{
    enum { WIDE = 90, MEDIUM = 60, NARROW = 30 };
    if (has_conflict && room >= WIDE) {
        return (int)sizeof "entries 12345-12346 conflict, 1234 missing";
    }
    if (room >= MEDIUM) {
        return (int)sizeof " 12345 missing";
    }
    return room >= NARROW ? (int)sizeof "12 missing" : 0;
}

/* Writes how a log differs from the leader's, in the longest form that fits after the pen. */
static void draw_note(const struct raft_conflict *conflict, int x, struct top_pen *pen)
{
    struct raft_conflict alone = *conflict;
    char forms[4][RAFT_CONFLICT_TEXT] = {""};
    raft_conflict_text(conflict, forms[0]);

    if (conflict->first != 0) {
        const char *more = conflict->is_exact ? "" : "+";
        alone.missing = 0;
        raft_conflict_text(&alone, forms[1]);
        snprintf(forms[2], sizeof forms[2], "%" PRIu64 "%s conflicting", conflict->count, more);
        snprintf(forms[3], sizeof forms[3], "conflict");
    }

    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        int latest = pen->end - (int)strlen(forms[i]);
        if (pen->x < latest) {
            pen->x = MIN(MAX(x, pen->x + 1), latest);
            top_pen_text(pen, conflict->first != 0 ? TOP_YELLOW | TOP_BOLD : TOP_DIM, forms[i]);
            return;
        }
    }
}

/* How all rows are drawn. */
struct plan {
    raft_index first_entry; /* 0 = as bars */
    int left;               /* the column at which the logs begin */
    int right;              /* the column after the longest log */
    struct top_log_scale scale;
    struct top_term_colours colours;
};

static uint32_t draw_row(const struct top_model *model, const struct plan *plan,
                         const struct raft_view_node *node, struct top_pen *pen)
{
    const struct top_log *log = &model->details.logs[node->slot];
    const struct log_row row = {node, &log->runs,
                                top_details_conflict(&model->details, &model->view, node),
                                &plan->colours};
    top_pane_name(model, node->id, pen);
    pen->x = plan->left;

    uint32_t drawn = 0;
    if (log->state == TOP_LOG_UNKNOWN && model->moment != nullptr && node->node.last != 0) {
        top_pen_format(pen, TOP_DIM, "at least %" PRIu64 " entries", node->node.last);
    } else if (log->state == TOP_LOG_UNKNOWN) {
        top_pen_text(pen, TOP_DIM, "-");
    } else if (log->runs.last == 0) {
        top_pen_text(pen, TOP_DIM, "empty");
    } else if (log->runs.count == 0) {
        top_pen_format(pen, TOP_DIM, "ends at index %" PRIu64, log->runs.last);
    } else if (plan->first_entry != 0) {
        drawn = draw_entries(model, &row, plan->first_entry, pen);
    } else {
        struct log_column columns[TOP_FRAME_WIDTH_MAX];
        drawn = draw_bar(columns, list_columns(&plan->scale, &row, columns), pen);
    }

    /* Entries that are merely on their way leave a bar as long as the others, and get no note. */
    bool looks_shorter = plan->first_entry == 0 && pen->x < plan->right;
    if (row.conflict.first != 0 || looks_shorter) {
        draw_note(&row.conflict, plan->right + 2, pen);
    }
    return drawn;
}

/* Explains as many of the drawn marks as fit, the unusual ones first. */
static void draw_legend(struct top_frame *frame, const struct top_box *box, uint32_t drawn)
{
    static const enum mark order[] = {MARK_CONFLICT,  MARK_SNAPSHOT,
                                      MARK_COMMITTED, MARK_UNCOMMITTED,
                                      MARK_MEMBERS,   MARK_MEMBERS_UNCOMMITTED,
                                      MARK_NOOP,      MARK_NOOP_UNCOMMITTED,
                                      MARK_UNKNOWN,   MARK_LEFT_OUT};

    char text[256] = "";
    for (size_t i = 0; i < sizeof order / sizeof order[0]; i++) {
        if ((drawn >> order[i] & 1) != 0) {
            raft_text_append(text, sizeof text, "%s %s, ", choose_sign(frame, order[i]),
                             marks[order[i]].meaning);
        }
    }
    raft_text_append(text, sizeof text, "t = term");

    /* What does not fit into the upper border moves to the lower one. */
    char upper[sizeof text];
    memcpy(upper, text, sizeof text);
    for (char *last; !top_pane_note(frame, box, false, upper) && (last = strrchr(upper, ','));) {
        *last = '\0';
    }

    char *lower = text + strlen(upper);
    lower += strspn(lower, ", ");
    for (char *last; !top_pane_note(frame, box, true, lower) && (last = strrchr(lower, ','));) {
        *last = '\0';
    }
}

void top_pane_logs(const struct top_model *model, struct top_frame *frame,
                   const struct top_box *box)
{
    const struct raft_view *view = &model->view;
    bool is_inferred = false;

    /* The log of a user's Raft is inferred from its messages. */
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        is_inferred |= !raft_is_native(view->nodes[i].node.unknown);
    }
    top_pane_border(frame, box, is_inferred ? "Logs (inferred)" : "Logs", false);

    struct plan plan;
    top_term_colours_choose(model, &plan.colours);

    struct top_pen border = top_pane_row(frame, box, box->rows - TOP_BORDER_ROWS);
    int room = border.end - border.x;
    bool has_conflict = top_details_has_conflict(&model->details, view);
    int notes_width = measure_notes(room, has_conflict);
    bool notes_entries = has_conflict && notes_width > (int)sizeof "12 missing";

    plan.first_entry =
        choose_first_entry(model, room - LABEL_WIDTH - (notes_entries ? notes_width : 0));
    if (plan.first_entry != 0) {
        raft_index count = top_details_end(&model->details, view) - plan.first_entry + 1;
        plan.left = border.x + LABEL_WIDTH;
        plan.right = plan.left + (int)count * measure_entry(view);
        draw_entry_indexes(model, plan.first_entry, &border);
    } else {
        plan.left = border.x + top_pane_name_width(model);
        top_log_scale_make(model, border.end - plan.left - notes_width, measure_label(view),
                           &plan.scale);
        plan.right = plan.left + plan.scale.columns;
        border.x = plan.left;
        draw_bar_indexes(&plan.scale, border);
    }

    int row = 0;
    uint32_t drawn = 0;
    for (const struct raft_view_node *node; (node = top_pane_node(model, box, row)); row++) {
        struct top_pen pen = top_pane_row(frame, box, row);
        drawn |= draw_row(model, &plan, node, &pen);
    }

    /* Under load this mark comes and goes, which would make the legend flicker. */
    if (plan.first_entry == 0) {
        drawn |= 1U << MARK_UNCOMMITTED;
    }
    draw_legend(frame, box, drawn);
}
