/* SPDX-License-Identifier: MIT
 *
 * Cuts the logs into segments, and divides the columns of the pane among them.
 */
#include "top/log_scale.h"

#include <string.h>
#include <sys/param.h>

enum { SEGMENT_COLUMNS = 2 }; /* at least, for a segment of several entries */

static void add_cut(struct top_log_scale *scale, raft_index first, bool begins_run)
{
    uint32_t place = scale->count;
    while (place > 0 && scale->segments[place - 1].first >= first) {
        place--;
    }

    struct top_segment *segment = &scale->segments[place];
    if (place == scale->count || segment->first != first) {
        memmove(segment + 1, segment, (scale->count - place) * sizeof *segment);
        *segment = (struct top_segment){.first = first};
        scale->count++;
    }
    segment->begins_run |= begins_run;
}

/* Under load, the end of a log that keeps up differs in every frame. A cut there would make the
 * whole scale tremble. */
static bool keeps_up(const struct raft_view *view, const struct raft_view_node *node, uint64_t lag)
{
    struct raft_link link;
    if (raft_faults_link(&view->faults, view->now, view->leader, node->id, &link)) {
        return false;
    }

    bool is_in_contact = raft_view_is_up(node) && !node->overdue && !node->stale_leader;
    return view->leader != 0 && is_in_contact && !node->frozen && lag <= TOP_BUSY_LAG_MAX;
}

static void add_cuts(const struct top_model *model, const struct raft_view_node *node,
                     raft_index end, struct top_log_scale *scale)
{
    const struct raft_runs *runs = &model->details.logs[node->slot].runs;
    const struct raft_conflict conflict = top_details_conflict(&model->details, &model->view, node);
    if (runs->count == 0) {
        return;
    }

    for (uint32_t i = 0; i < runs->count; i++) {
        add_cut(scale, runs->list[i].first, true);
    }

    if (conflict.first != 0) {
        add_cut(scale, conflict.first, false);
    }
    if (runs->last < end &&
        (conflict.first != 0 || !keeps_up(&model->view, node, end - runs->last))) {
        add_cut(scale, runs->last + 1, false);
    }

    raft_index commit = node->node.commit;
    bool shows_commit = raft_view_knows(node, RAFT_KNOWN_COMMIT) && commit >= runs->list[0].first;
    if (shows_commit && commit < runs->last && !keeps_up(&model->view, node, runs->last - commit)) {
        add_cut(scale, commit + 1, false);
    }
}

/* Only the beginning of a conflict is guaranteed its columns, so that every node's can be seen. */
static void mark_conflicts(const struct top_model *model, struct top_log_scale *scale)
{
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        raft_index first =
            top_details_conflict(&model->details, &model->view, &model->view.nodes[i]).first;
        for (uint32_t s = 0; s < scale->count && first != 0; s++) {
            scale->segments[s].has_conflict |= scale->segments[s].first == first;
        }
    }
}

static int count_least_columns(const struct top_segment *segment, int label_width)
{
    int columns = segment->length > 1 ? SEGMENT_COLUMNS : 1;
    return segment->begins_run ? MAX(columns, label_width + 1) : columns;
}

/* Gives each segment its least columns: the conflicts first, then the newest segments. */
static void grant_least(struct top_log_scale *scale, int columns, int label_width)
{
    int wanted = 0;
    int conflicts = 0;
    for (uint32_t i = 0; i < scale->count; i++) {
        wanted += count_least_columns(&scale->segments[i], label_width);
        if (scale->segments[i].has_conflict) {
            conflicts++;
        }
    }

    /* In a crowded scale, a conflict has one column, and a mark for omissions may precede it. */
    bool is_crowded = wanted > columns;
    int room = is_crowded ? columns - 2 * conflicts - 1 : columns;
    for (uint32_t i = scale->count; i > 0; i--) {
        struct top_segment *segment = &scale->segments[i - 1];
        int least = count_least_columns(segment, label_width);
        if (is_crowded && segment->has_conflict) {
            segment->columns = 1;
        } else if (least <= room) {
            segment->columns = least;
            room -= least;
        } else {
            segment->is_left_out = true;
            room = 0;
        }
    }

    for (uint32_t i = 0; i < scale->count; i++) {
        struct top_segment *segment = &scale->segments[i];
        bool begins_series = segment->is_left_out && (i == 0 || !segment[-1].is_left_out);
        if (begins_series && scale->columns + conflicts < columns) {
            segment->columns = 1;
        }
        if (segment->has_conflict) {
            conflicts--;
        }
        scale->columns += segment->columns;
    }
}

/* Gives each free column to the segment with the most entries per squared width. The widths then
 * grow like the square roots of the lengths, and no entry gets more than one column. */
static void share_rest(struct top_log_scale *scale, int columns)
{
    for (; scale->columns < columns; scale->columns++) {
        struct top_segment *best = nullptr;
        double best_density = 0;
        for (uint32_t i = 0; i < scale->count; i++) {
            struct top_segment *segment = &scale->segments[i];
            if (segment->is_left_out || (uint64_t)segment->columns >= segment->length) {
                continue;
            }

            double density = (double)segment->length / (segment->columns * segment->columns);
            if (density > best_density) {
                best = segment;
                best_density = density;
            }
        }

        if (best == nullptr) {
            return;
        }
        best->columns++;
    }
}

void top_log_scale_make(const struct top_model *model, int columns, int label_width,
                        struct top_log_scale *scale)
{
    raft_index end = top_details_end(&model->details, &model->view);
    scale->count = 0;
    scale->columns = 0;

    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        add_cuts(model, &model->view.nodes[i], end, scale);
    }

    /* Entries of unknown terms are drawn too, or a long log could look like a single entry. */
    if (scale->count > 0) {
        add_cut(scale, 1, false);
    }

    for (uint32_t i = 0; i < scale->count; i++) {
        raft_index last = i + 1 < scale->count ? scale->segments[i + 1].first - 1 : end;
        scale->segments[i].length = last - scale->segments[i].first + 1;
    }

    mark_conflicts(model, scale);
    grant_least(scale, columns, label_width);
    share_rest(scale, columns);
}

raft_index top_segment_index(const struct top_segment *segment, int column)
{
    /* This is length * column / columns, in two parts that cannot overflow. */
    uint64_t columns = (uint64_t)segment->columns;
    uint64_t whole = segment->length / columns * (uint64_t)column;
    return segment->first + whole + segment->length % columns * (uint64_t)column / columns;
}
