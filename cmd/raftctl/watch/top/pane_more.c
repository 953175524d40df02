/* SPDX-License-Identifier: MIT
 *
 * Draws two panes of the dashboard: the links between the nodes, and the safety checks.
 */
#include <stdio.h>
#include <sys/param.h>

#include "base/units.h"
#include "faults/kinds.h"
#include "top/panes.h"

enum { CELL_BYTES = 24, GRID_WIDTH_MAX = 60 };

/* Writes the delay in milliseconds, and the bandwidth in bit/s if there is one: "30/1.5M". Returns
 * the length. */
static int format_normal_link(const struct raft_link *link, char text[CELL_BYTES])
{
    static const char *const prefixes[] = {"", "k", "M", "G"};
    uint32_t ms = (link->quality[RAFT_LINK_DELAY] + US_PER_MS / 2) / US_PER_MS;
    if (link->quality[RAFT_LINK_BANDWIDTH] == 0) {
        return snprintf(text, CELL_BYTES, "%u", ms);
    }

    double rate = (double)link->quality[RAFT_LINK_BANDWIDTH] * (double)RAFT_LINK_RATE_STEP;
    size_t prefix = 0;
    for (; rate >= 1000 && prefix < 3; prefix++) {
        rate /= 1000;
    }
    return snprintf(text, CELL_BYTES, "%u/%.4g%s", ms, rate, prefixes[prefix]);
}

/* Returns the width that the normal links with a bandwidth need; 0 = there is none, or no room. */
static int measure_thin_links(const struct raft_view *view)
{
    int width = 0;
    for (uint32_t from = 0; from < view->nodes_count; from++) {
        for (uint32_t to = 0; to < view->nodes_count; to++) {
            char text[CELL_BYTES];
            const struct raft_link link = raft_topology_between(
                &view->topology, raft_faults_slot(&view->faults, view->nodes[from].id),
                raft_faults_slot(&view->faults, view->nodes[to].id));
            if (from != to && link.quality[RAFT_LINK_BANDWIDTH] != 0) {
                int length = format_normal_link(&link, text);
                width = MAX(width, length + 1);
            }
        }
    }
    return (int)view->nodes_count * width <= GRID_WIDTH_MAX ? width : 0;
}

int top_pane_link_width(const struct top_model *model)
{
    int thin = measure_thin_links(&model->view);
    return MAX(thin, top_pane_name_width(model));
}

/* Shows a mark if the link has neither a delay nor a bandwidth, or if they do not fit. */
static void draw_normal_link(const struct raft_link *link, int width, struct top_pen *pen)
{
    char text[CELL_BYTES];
    bool fits = format_normal_link(link, text) < width;
    bool has_figure = (link->quality[RAFT_LINK_DELAY] | link->quality[RAFT_LINK_BANDWIDTH]) != 0;
    top_pen_field(pen, TOP_DIM, fits && has_figure ? text : "~", width);
}

static const char *describe_marks(const struct raft_view *view)
{
    if (view->faults.used != 0) {
        return "X = cut, ~ = slow or lossy";
    }
    if (measure_thin_links(view) > 0) {
        return "normal delay in ms / bit/s";
    }
    return view->topology.count > 0 ? "normal delays in ms" : "";
}

static void draw_link(const struct top_model *model, raft_id from, raft_id to, int width,
                      struct top_pen *pen)
{
    const struct raft_view *view = &model->view;
    struct raft_link link;
    if (from == to) {
        top_pen_field(pen, TOP_PLAIN, "", width);
    } else if (raft_faults_is_cut(&view->faults, view->now, from, to)) {
        top_pen_field(pen, TOP_RED | TOP_BOLD, "X", width);
    } else if (model->moment != nullptr &&
               (model->moment->after.faults & RAFT_FAULT_BIT(LINK)) != 0) {
        top_pen_field(pen, TOP_DIM, "-", width); /* It is not recorded which links were bad. */
    } else if (raft_faults_link(&view->faults, view->now, from, to, &link)) { /* slow or lossy */
        top_pen_field(pen, TOP_YELLOW | TOP_BOLD, "~", width);
    } else if (raft_view_link(view, from, to, &link)) {
        draw_normal_link(&link, width, pen);
    } else {
        bool are_up = raft_view_is_up(raft_view_find(view, from)) &&
                      raft_view_is_up(raft_view_find(view, to));
        /* raftctl does not know the links of a connected cluster. */
        bool is_known = are_up && !raft_view_is_connected(view);
        top_pen_field(pen, TOP_DIM, is_known ? "ok" : "-", width);
    }
}

void top_pane_links(const struct top_model *model, struct top_frame *frame,
                    const struct top_box *box)
{
    enum { TITLE_WIDTH = 6, ID_WIDTH = 3 }; /* "Links to " is as wide as "from n" and an id. */
    int key_width = box->key != 0 ? 2 : 0;
    const struct raft_view *view = &model->view;
    int width = top_pane_link_width(model);

    top_pane_border(frame, box, "Links", false);
    top_pane_note(frame, box, true, describe_marks(view));

    struct top_pen titles = top_pane_row(frame, box, -1); /* in the upper border */
    titles.x += key_width + TITLE_WIDTH;
    top_pen_text(&titles, TOP_DIM, "to ");

    for (uint32_t from = 0; from < view->nodes_count; from++) {
        struct top_pen pen = top_pane_row(frame, box, (int)from);
        top_pen_format(&titles, TOP_DIM, "n%-*u", width - 1, view->nodes[from].id);
        top_pen_format(&pen, TOP_PLAIN, "from n%-*u", key_width + ID_WIDTH, view->nodes[from].id);
        for (uint32_t to = 0; to < view->nodes_count; to++) {
            draw_link(model, view->nodes[from].id, view->nodes[to].id, width, &pen);
        }
    }
}

void top_pane_checks(const struct top_model *model, struct top_frame *frame,
                     const struct top_box *box)
{
    static const struct {
        const char *word;
        uint8_t style;
    } states[] = {
        [RAFT_LIVE_UNCHECKED] = {"not checked", TOP_DIM},
        [RAFT_LIVE_OK] = {"ok", TOP_GREEN},
        [RAFT_LIVE_UNKNOWN] = {"unknown", TOP_YELLOW},
        [RAFT_LIVE_BROKEN] = {"FAILED", TOP_RED | TOP_BOLD},
    };

    top_pane_border(frame, box, "Checks", false);
    top_pane_note(frame, box, false, "details: raftctl check");

    for (int i = 0; i < RAFT_LIVE_COUNT; i++) {
        const struct raft_live_result *result = &model->checks[i];
        struct top_pen pen = top_pane_row(frame, box, i);
        top_pen_format(&pen, states[result->state].style, "%s  ", states[result->state].word);
        bool has_own_text = result->state == RAFT_LIVE_OK && result->text[0] != 0;
        top_pen_text(&pen, TOP_PLAIN,
                     has_own_text ? result->text : raft_live_meaning((enum raft_live_check)i));
        if (result->state != RAFT_LIVE_OK) {
            top_pen_format(&pen, TOP_DIM, ": %s", result->text);
        }
    }
}
