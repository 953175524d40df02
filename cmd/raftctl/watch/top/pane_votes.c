/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's pane that explains the election of one term. Its essentials are the result,
 * the grid of votes (vote_grid.h) and the facts behind the refusals. Spare rows say why each
 * candidate ran and how that ended. The reasons are those of the report (narrator/reasons.h).
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "narrator/reasons.h"
#include "top/panes.h"
#include "top/replay/pane.h"
#include "top/vote_grid.h"

static void write_sentence(struct top_flow *flow, uint8_t style, const char *text)
{
    if (text[0] == '\0') {
        return;
    }

    /* A frame without cells takes no text, but the flow counts the rows all the same. */
    struct top_frame nowhere = {.cells = nullptr};
    struct top_flow trial = *flow;
    trial.pen.frame = &nowhere;
    trial.end = INT32_MAX;
    top_flow_text(&trial, style, text);

    /* A sentence that would be cut off is left out whole. */
    if (trial.pen.y < flow->end) {
        top_flow_text(flow, style, text);
    }
    flow->pen.y = trial.pen.y;
    top_flow_break(flow);
}

static bool awaits_answers(const struct raft_round *round, const struct raft_candidacy *candidacy)
{
    uint32_t settled = candidacy->attendance.absent_count;
    for (uint32_t i = 0; i < candidacy->answers_count; i++) {
        if (!candidacy->answers[i].is_pre && candidacy->answers[i].has_arrived) {
            settled++;
        }
    }
    return candidacy->end == 0 && (round->voters == 0 || settled < round->voters);
}

/* Refusals explain neither an election that was won nor a split vote. */
static bool was_refused(const struct raft_round *round)
{
    return round->result == RAFT_RESULT_LOST || round->result == RAFT_RESULT_NOT_STARTED;
}

/* A paused candidate may still go on. */
static bool is_past_pre_vote(const struct raft_round *round)
{
    for (uint32_t i = 0; i < round->count; i++) {
        if (round->list[i]->end == 0 || round->list[i]->ending.kind == RAFT_ENDING_PAUSED) {
            return false;
        }
    }
    return round->result == RAFT_RESULT_NOT_STARTED;
}

static void write_headline(const struct raft_round *round, struct top_flow *flow)
{
    const struct raft_candidacy *first = round->list[0];
    char text[RAFT_REASONS_TEXT];
    bool goes_on = false;
    for (uint32_t i = 0; i < round->count; i++) {
        goes_on |= awaits_answers(round, round->list[i]);
    }

    if (round->result == RAFT_RESULT_ELECTED) {
        snprintf(text, sizeof text, "n%u won.", first->id);
    } else if (round->result == RAFT_RESULT_SPLIT) {
        snprintf(text, sizeof text, "Split vote%s.", goes_on ? " so far" : "");
    } else if (round->result == RAFT_RESULT_LOST) {
        snprintf(text, sizeof text, "%s", goes_on ? "No winner so far." : "Nobody won.");
    } else if (is_past_pre_vote(round)) {
        snprintf(text, sizeof text, "This pre-vote is over.");
    } else {
        snprintf(text, sizeof text, "The term has not begun.");
    }

    if (round->voters != 0) {
        raft_text_append(text, sizeof text, " %s %s %u of %u %svote%s.",
                         first->has_requested_votes ? "A leader" : "It",
                         is_past_pre_vote(round) ? "needed" : "needs", round->voters / 2 + 1,
                         round->voters, first->has_requested_votes ? "" : "pre-",
                         raft_plural(round->voters));
    }
    write_sentence(flow, TOP_BOLD, text);
}

/* Quotes one voter for each reason that has more facts than its cell shows. */
static void write_refusals(const struct top_model *model, const struct raft_candidacy *candidacy,
                           struct top_flow *flow)
{
    const struct raft_elections elections = top_model_elections(model);
    uint32_t quoted = 1U << RAFT_VOTE_REASON_VOTED | 1U << RAFT_VOTE_REASON_TERM;
    for (uint32_t i = 0; i < candidacy->answers_count; i++) {
        const struct raft_answered *answer = &candidacy->answers[i];
        bool is_in_grid = answer->is_pre != candidacy->has_requested_votes;
        if (!is_in_grid || answer->is_late || !answer->has_reason ||
            (quoted >> answer->reason & 1) != 0) {
            continue;
        }

        char why[RAFT_REASONS_TEXT];
        char text[2 * RAFT_REASONS_TEXT];
        raft_reasons_refusal(&elections, candidacy, answer, why, sizeof why);
        snprintf(text, sizeof text, "n%u refused n%u: %s.", answer->voter, candidacy->id, why);
        write_sentence(flow, TOP_PLAIN, text);
        quoted |= 1U << answer->reason;
    }
}

static void write_essentials(const struct top_model *model, const struct raft_round *round,
                             struct top_flow *flow)
{
    if (round->count == 0) {
        write_sentence(flow, TOP_DIM, "No votes are recorded.");
        return;
    }

    write_headline(round, flow);
    top_vote_grid_draw(model, round, flow);

    for (uint32_t i = 0; i < round->count && was_refused(round); i++) {
        write_refusals(model, round->list[i], flow);
    }
}

static void write_candidacy(const struct raft_candidacy *candidacy, struct top_flow *flow)
{
    char why[RAFT_REASONS_TEXT];
    char text[2 * RAFT_REASONS_TEXT] = "";
    raft_reasons_start(candidacy, why, sizeof why);
    if (why[0] != '\0') {
        snprintf(text, sizeof text, "n%u %s because %s.", candidacy->id,
                 candidacy->has_requested_votes ? "campaigned" : "asked for pre-votes", why);
    }

    const char *ending = raft_ending_text(&candidacy->ending);
    if (ending[0] != '\0') {
        raft_text_join(text, sizeof text, " ", "End of n%u's %s: %s.", candidacy->id,
                       candidacy->is_elected ? "leadership" : "candidacy", ending);
    }
    write_sentence(flow, TOP_PLAIN, text);
}

static void write_background(const struct top_model *model, const struct raft_round *round,
                             struct top_flow *flow)
{
    char text[RAFT_REASONS_TEXT];
    if (round->count == 0) {
        return;
    }

    for (uint32_t i = 0; i < round->count; i++) {
        write_candidacy(round->list[i], flow);
    }

    raft_reasons_timer(round->list[0], text, sizeof text);
    write_sentence(flow, TOP_PLAIN, text);
    raft_reasons_former(round->list[0], text, sizeof text);
    write_sentence(flow, TOP_PLAIN, round->list[0]->former.id != 0 ? text : "");

    for (uint32_t i = 0; i < round->count && !was_refused(round); i++) {
        write_refusals(model, round->list[i], flow);
    }
}

static bool has_refusal(const struct raft_candidacy *candidacy)
{
    for (uint32_t i = 0; i < candidacy->answers_count; i++) {
        if (candidacy->answers[i].answer == RAFT_ANSWER_REFUSED) {
            return true;
        }
    }
    return false;
}

/* The candidates are listed in this order. */
enum rank { RANK_WINNER, RANK_CANDIDATE, RANK_REFUSED, RANK_PRE_CANDIDATE, RANK_LEFT_OUT };

/* A pre-vote that the election of another node has merely overtaken explains nothing. */
static enum rank find_rank(const struct raft_round *round, const struct raft_candidacy *candidacy)
{
    if (candidacy->is_elected) {
        return RANK_WINNER;
    }
    if (candidacy->has_requested_votes) {
        return RANK_CANDIDATE;
    }
    if (has_refusal(candidacy)) {
        return RANK_REFUSED;
    }

    bool is_overtaken = round->result != RAFT_RESULT_NOT_STARTED && candidacy->end != 0;
    return is_overtaken ? RANK_LEFT_OUT : RANK_PRE_CANDIDATE;
}

/* Finds the election to show, with its candidacies in the order of their ranks. */
static void find_round(const struct top_model *model, struct raft_round *round)
{
    const struct raft_elections elections = top_model_elections(model);
    struct raft_round all;
    raft_term term = model->shown_term != 0 ? model->shown_term : top_model_newest_election(model);
    raft_elections_round(&elections, term, model->view.voters, &all);

    /* A node that has missed the election may campaign in its term long after it. */
    for (size_t i = 0; i < elections.count && all.count < RAFT_NODES_MAX; i++) {
        const struct raft_candidacy *late = &elections.list[i];
        if (late->term == term && late->has_requested_votes && late > all.list[all.count - 1]) {
            all.list[all.count++] = late;
        }
    }

    *round = all;
    round->count = 0;
    for (enum rank rank = RANK_WINNER; rank < RANK_LEFT_OUT; rank++) {
        for (uint32_t i = 0; i < all.count; i++) {
            if (find_rank(&all, all.list[i]) == rank) {
                round->list[round->count++] = all.list[i];
            }
        }
    }
}

int top_pane_votes_rows(const struct top_model *model, int width, bool has_background)
{
    struct raft_round round;
    find_round(model, &round);

    /* A frame without cells takes no text, but the flow counts the rows all the same. */
    struct top_frame nowhere = {.cells = nullptr};
    const struct top_box box = {.y = -1, .width = width};
    struct top_flow flow = top_flow_at(top_pane_row(&nowhere, &box, 0), TOP_FRAME_HEIGHT_MAX);
    write_essentials(model, &round, &flow);
    if (has_background) {
        write_background(model, &round, &flow);
    }
    return flow.pen.y + TOP_BORDER_ROWS;
}

/* Returns what the keys do, for the upper border. */
static const char *name_keys(const struct top_model *model)
{
    if (model->shown_term != 0) {
        return "E: earlier, e: later, Esc: present";
    }
    return top_replay_exists(model) ? "a: replay  e, E: other elections" : "e, E: other elections";
}

void top_pane_votes(const struct top_model *model, struct top_frame *frame,
                    const struct top_box *box)
{
    if (top_replay_draw(model, frame, box)) {
        return;
    }

    struct raft_round round;
    find_round(model, &round);

    char title[64] = "Votes";
    const char *subject = round.result == RAFT_RESULT_NOT_STARTED ? "Pre-votes for" : "Votes in";
    if (is_past_pre_vote(&round)) {
        subject = "Past pre-votes for";
    }

    bool is_chosen = model->shown_term != 0;
    if (round.count > 0) {
        snprintf(title, sizeof title, "%s term %" PRIu64, subject, round.term);
    }
    top_pane_border(frame, box, title, is_chosen);

    struct top_flow flow = top_flow_at(top_pane_row(frame, box, 0), box->rows - TOP_BORDER_ROWS);
    write_essentials(model, &round, &flow);
    write_background(model, &round, &flow);

    if (round.count > 0 && model->mode != TOP_MODE_MORE) {
        top_pane_note(frame, box, false, name_keys(model));
    }

    /* A pane that is as wide as the screen is enlarged already. */
    const char *axes = "rows: candidates, columns: voters";
    char note[96];
    snprintf(note, sizeof note, "%s; %c: more", axes, box->width < frame->width ? 'V' : 'm');
    if (round.count > 0) {
        top_pane_note(frame, box, true, flow.pen.y > flow.end ? note : axes);
    }
}
