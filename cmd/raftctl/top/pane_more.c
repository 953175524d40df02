/* SPDX-License-Identifier: MIT
 *
 * Draws three panes of the dashboard: the links between the nodes, the votes of the last election,
 * and the safety checks.
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "top/panes.h"

static void draw_link(const struct raft_view *view, raft_id from, raft_id to, int width,
                      struct top_pen *pen)
{
    struct raft_link link;
    if (from == to) {
        top_pen_field(pen, TOP_PLAIN, "", width);
    } else if (raft_faults_is_cut(&view->faults, view->now, from, to)) {
        top_pen_field(pen, TOP_RED | TOP_BOLD, "X", width);
    } else if (raft_faults_link(&view->faults, view->now, from, to, &link)) { /* slow or lossy */
        top_pen_field(pen, TOP_YELLOW | TOP_BOLD, "~", width);
    } else {
        bool are_up = raft_view_is_up(raft_view_find(view, from)) &&
                      raft_view_is_up(raft_view_find(view, to));
        /* Of a cluster that is only watched, raftctl does not know the links. */
        bool is_known = are_up && !raft_view_is_connected(view);
        top_pen_field(pen, TOP_DIM, is_known ? "ok" : "-", width);
    }
}

void top_pane_links(const struct top_model *model, struct top_frame *frame,
                    const struct top_box *box)
{
    enum { TITLE_WIDTH = 6, ID_WIDTH = 3 }; /* "Links to " is as wide as "from n" and an id. */
    const struct raft_view *view = &model->view;
    int width = top_pane_name_width(model);

    top_pane_border(frame, box, "Links", false);
    top_pane_note(frame, box, true, view->faults.used != 0 ? "X = cut, ~ = slow or lossy" : "");

    struct top_pen titles = top_pane_row(frame, box, -1); /* in the upper border */
    titles.x += TITLE_WIDTH;
    top_pen_text(&titles, TOP_DIM, "to ");

    for (uint32_t from = 0; from < view->nodes_count; from++) {
        struct top_pen pen = top_pane_row(frame, box, (int)from);
        top_pen_format(&titles, TOP_DIM, "n%-*u", width - 1, view->nodes[from].id);
        top_pen_format(&pen, TOP_PLAIN, "from n%-*u", ID_WIDTH, view->nodes[from].id);
        for (uint32_t to = 0; to < view->nodes_count; to++) {
            draw_link(view, view->nodes[from].id, view->nodes[to].id, width, &pen);
        }
    }
}

/* Where a node stands towards a candidate. */
enum stance { STANCE_YES, STANCE_NO, STANCE_FOR_ANOTHER, STANCE_UNKNOWN };

static enum stance find_stance(const struct raft_candidacy *candidacy,
                               const struct raft_view_node *node)
{
    enum raft_answer answer = raft_elections_vote(candidacy, node);
    if (answer == RAFT_ANSWER_NONE) {
        return STANCE_UNKNOWN;
    }

    if (answer != RAFT_ANSWER_REFUSED) {
        return STANCE_YES;
    }

    /* A node that has voted for another one may never have got the request, so it is a "no" only if
     * it was seen to refuse. */
    const struct raft_answered *seen =
        raft_elections_answer(candidacy, node->id, !candidacy->has_requested_votes);
    return seen != NULL && seen->answer == RAFT_ANSWER_REFUSED ? STANCE_NO : STANCE_FOR_ANOTHER;
}

static const char *describe_outcome(const struct raft_candidacy *candidacy)
{
    if (candidacy->is_elected) {
        return "won";
    }

    if (candidacy->end == 0) {
        return "asks";
    }
    return candidacy->has_requested_votes ? "lost" : "asked";
}

/* Draws a candidate, and the nodes that are for it and those that are not. */
static void draw_candidacy(const struct top_model *model, const struct raft_candidacy *candidacy,
                           struct top_flow *flow)
{
    static const char *const vote_labels[STANCE_UNKNOWN] = {"Yes:", "No:", "For another:"};
    static const char *const pre_vote_labels[STANCE_UNKNOWN] = {"Would vote:", "Would not:", ""};
    const char *const *labels = candidacy->has_requested_votes ? vote_labels : pre_vote_labels;

    char voters[STANCE_UNKNOWN][RAFT_SIDES_TEXT] = {"", "", ""};
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        enum stance stance = find_stance(candidacy, node);
        if (stance != STANCE_UNKNOWN) {
            raft_text_append(voters[stance], sizeof voters[0], " n%u", node->id);
        }
    }

    char text[sizeof voters + 64];
    snprintf(text, sizeof text, "n%u %s.", candidacy->id, describe_outcome(candidacy));
    top_flow_text(flow, candidacy->is_elected ? TOP_GREEN | TOP_BOLD : TOP_YELLOW, text);

    for (enum stance stance = STANCE_YES; stance < STANCE_UNKNOWN; stance++) {
        snprintf(text, sizeof text, "%s%s.", labels[stance], voters[stance]);
        top_flow_text(flow, TOP_PLAIN, voters[stance][0] != '\0' ? text : "");
    }

    top_flow_break(flow);
}

/* Pre-votes are left out once their term has begun: a node may give several of them. */
void top_pane_votes(const struct top_model *model, struct top_frame *frame,
                    const struct top_box *box)
{
    const struct raft_candidacy *list[RAFT_NODES_MAX];
    uint32_t count = raft_elections_newest(&model->elections, list);
    bool has_term_begun = false;
    char title[64] = "No votes are recorded";
    for (uint32_t i = 0; i < count; i++) {
        has_term_begun |= list[i]->has_requested_votes;
        snprintf(title, sizeof title, "%s term %" PRIu64,
                 has_term_begun ? "Votes in" : "Pre-votes for", list[i]->term);
    }

    top_pane_border(frame, box, title, false);
    top_pane_note(frame, box, true, count > 0 && !has_term_begun ? "pre-votes are not votes" : "");

    struct top_flow flow = top_flow_at(top_pane_row(frame, box, 0), box->rows - TOP_BORDER_ROWS);
    for (uint32_t i = 0; i < count; i++) {
        if (list[i]->has_requested_votes == has_term_begun) {
            draw_candidacy(model, list[i], &flow);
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
