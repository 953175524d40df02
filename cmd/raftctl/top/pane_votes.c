/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's pane that explains the election of one term: why each candidate ran, what
 * each voter answered, and how it ended. The facts and reasons are those of the report
 * (timeline/elections.h, timeline/reasons.h).
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "timeline/reasons.h"
#include "top/panes.h"

enum { INDENT = 2, VOTERS_MAX = RAFT_NODES_MAX + RAFT_ELECTIONS_ANSWERS };

/* What one node answered. Nodes with the same text share a line. */
struct ballot {
    raft_id voter;
    uint8_t style;
    char text[RAFT_REASONS_TEXT];
};

static void write_sentence(struct top_flow *flow, uint8_t style, const char *text)
{
    if (text[0] != '\0') {
        top_flow_text(flow, style, text);
        top_flow_break(flow);
    }
}

/* Describes a vote that the candidate was not seen to count. */
static const char *describe_grant(const struct raft_candidacy *candidacy,
                                  const struct raft_answered *seen, bool has_unread)
{
    if (seen != NULL && seen->is_full) {
        return "yes, but its disk was full";
    }
    if (candidacy->is_elected) {
        return has_unread ? "yes" : "yes (not needed to win)";
    }
    return candidacy->end == 0 ? "yes, but not received yet" : "yes, but not seen to arrive";
}

/* Writes the answer of a node. Its record may show a vote that no event has shown. Returns false if
 * nothing is known. */
static bool describe_answer(const struct top_model *model, const struct raft_candidacy *candidacy,
                            struct ballot *ballot)
{
    const struct raft_view_node *node = raft_view_find(&model->view, ballot->voter);
    const struct raft_answered *seen =
        raft_elections_answer(candidacy, ballot->voter, !candidacy->has_requested_votes);
    enum raft_answer answer = seen != NULL ? seen->answer : RAFT_ANSWER_NONE;
    if (node != NULL) {
        answer = raft_elections_vote(candidacy, node);
    }

    char why[RAFT_REASONS_TEXT / 2] = "";
    ballot->style = answer == RAFT_ANSWER_REFUSED ? TOP_YELLOW : TOP_GREEN;

    if (answer == RAFT_ANSWER_COUNTED) {
        snprintf(ballot->text, sizeof ballot->text, "yes");
    } else if (answer == RAFT_ANSWER_GRANTED) {
        snprintf(ballot->text, sizeof ballot->text, "%s",
                 describe_grant(candidacy, seen, model->elections.has_unread));
    } else if (seen != NULL && seen->answer == RAFT_ANSWER_REFUSED) {
        raft_reasons_refusal(&model->elections, candidacy, seen, why, sizeof why);
        snprintf(ballot->text, sizeof ballot->text, "no%s%s", why[0] != '\0' ? ": " : "", why);
    } else if (answer == RAFT_ANSWER_REFUSED && node != NULL) { /* It may not have been asked. */
        snprintf(ballot->text, sizeof ballot->text, "voted for n%u", node->node.vote);
    }

    return answer != RAFT_ANSWER_NONE;
}

/* Lists the nodes that have answered, and then the voters that have not. */
static uint32_t list_ballots(const struct top_model *model, const struct raft_candidacy *candidacy,
                             struct ballot ballots[VOTERS_MAX])
{
    const struct raft_view *view = &model->view;
    uint32_t count = 0;
    uint64_t silent = 0;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        ballots[count].voter = view->nodes[i].id;
        if (describe_answer(model, candidacy, &ballots[count])) {
            count++;
        } else if (raft_view_is_voter(&view->nodes[i])) {
            silent |= UINT64_C(1) << i;
        }
    }

    for (uint32_t i = 0; i < candidacy->answers_count; i++) {
        const struct raft_answered *answer = &candidacy->answers[i];
        bool is_removed = raft_view_find(view, answer->voter) == NULL;
        ballots[count].voter = answer->voter;
        if (is_removed && answer->is_pre != candidacy->has_requested_votes &&
            describe_answer(model, candidacy, &ballots[count])) {
            count++;
        }
    }

    /* After a change of the members, today's voters need not have been asked. */
    bool has_same_voters = candidacy->changes == model->elections.changes;
    for (uint32_t i = 0; i < view->nodes_count && has_same_voters; i++) {
        if ((silent >> i & 1) != 0) {
            ballots[count++] = (struct ballot){view->nodes[i].id, TOP_DIM, "no response seen"};
        }
    }
    return count;
}

static void write_ballots(const struct top_model *model, const struct raft_candidacy *candidacy,
                          struct top_flow *flow)
{
    struct ballot ballots[VOTERS_MAX];
    uint32_t count = list_ballots(model, candidacy, ballots);
    flow->left += INDENT;

    for (uint32_t i = 0; i < count; i++) {
        char names[VOTERS_MAX * sizeof " n4294967295"] = "";
        for (uint32_t other = i; other < count; other++) {
            if (ballots[other].voter != 0 && strcmp(ballots[other].text, ballots[i].text) == 0) {
                raft_text_join(names, sizeof names, " ", "n%u", ballots[other].voter);
                ballots[other].voter = 0; /* It has its line. */
            }
        }

        if (names[0] != '\0') {
            flow->pen.x = flow->left;
            top_flow_text(flow, TOP_PLAIN, names);
            flow->pen.x++;
            write_sentence(flow, ballots[i].style, ballots[i].text);
        }
    }

    flow->left -= INDENT;
    flow->pen.x = flow->left;
}

static const char *name_outcome(const struct raft_candidacy *candidacy)
{
    if (candidacy->is_elected) {
        return "won with";
    }
    if (candidacy->end == 0) {
        return "asks, and has";
    }
    return candidacy->has_requested_votes ? "lost with" : "asked, and got";
}

/* Writes "n1 lost with 2 of 5 votes; it needed 3." */
static void write_outcome(const struct top_model *model, const struct raft_round *round,
                          const struct raft_candidacy *candidacy, struct top_flow *flow)
{
    const char *pre = candidacy->has_requested_votes ? "" : "pre-";
    uint32_t votes = raft_elections_votes(candidacy, !candidacy->has_requested_votes);
    const struct raft_view_node *node = raft_view_find(&model->view, candidacy->id);
    if (candidacy->end == 0 && node != NULL && raft_view_knows(node, RAFT_KNOWN_VOTE)) {
        votes = raft_reasons_received(node, candidacy);
    }
    bool may_have_more = model->elections.has_unread && votes != round->voters;

    char text[RAFT_REASONS_TEXT];
    snprintf(text, sizeof text, "n%u %s %s%u", candidacy->id, name_outcome(candidacy),
             may_have_more ? "at least " : "", votes);
    if (round->voters != 0) {
        raft_text_append(text, sizeof text, " of %u", round->voters);
    }
    raft_text_append(text, sizeof text, " %svote%s", pre,
                     raft_plural(round->voters != 0 ? round->voters : votes));

    if (round->voters != 0 && !candidacy->is_elected) {
        raft_text_append(text, sizeof text, "; it %s %u", candidacy->end == 0 ? "needs" : "needed",
                         round->voters / 2 + 1);
    }
    raft_text_append(text, sizeof text, ".");
    top_flow_text(flow, (candidacy->is_elected ? TOP_GREEN : TOP_YELLOW) | TOP_BOLD, text);
}

static void write_candidacy(const struct top_model *model, const struct raft_round *round,
                            const struct raft_candidacy *candidacy, struct top_flow *flow)
{
    char why[RAFT_REASONS_TEXT];
    char text[2 * RAFT_REASONS_TEXT];
    raft_reasons_start(candidacy, why, sizeof why);
    snprintf(text, sizeof text, "It campaigned because %s.", why);

    write_outcome(model, round, candidacy, flow);
    top_flow_text(flow, TOP_PLAIN, why[0] != '\0' ? text : "");
    top_flow_break(flow);
    write_ballots(model, candidacy, flow);

    const char *ending = raft_reasons_end(&candidacy->ending);
    snprintf(text, sizeof text, "End of its %s: %s.",
             candidacy->is_elected ? "leadership" : "candidacy", ending);
    write_sentence(flow, TOP_PLAIN, ending[0] != '\0' ? text : "");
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

static void write_round(const struct top_model *model, const struct raft_round *round,
                        struct top_flow *flow)
{
    char text[RAFT_REASONS_TEXT];
    const struct raft_candidacy *first = NULL;

    if (round->result == RAFT_RESULT_SPLIT) {
        raft_reasons_round(&model->elections, round, text, sizeof text);
        write_sentence(flow, TOP_BOLD, text);
    }

    for (enum rank rank = RANK_WINNER; rank < RANK_LEFT_OUT; rank++) {
        for (uint32_t i = 0; i < round->count; i++) {
            if (find_rank(round, round->list[i]) != rank) {
                continue;
            }

            write_candidacy(model, round, round->list[i], flow);
            if (first == NULL) {
                first = round->list[i];
            }
        }
    }

    if (first != NULL) {
        raft_reasons_timer(first, text, sizeof text);
        write_sentence(flow, TOP_DIM, text);
        raft_reasons_former(first, text, sizeof text);
        write_sentence(flow, TOP_DIM, first->former.id != 0 ? text : "");
    }
}

static void find_round(const struct top_model *model, struct raft_round *round)
{
    raft_term term = model->shown_term != 0 ? model->shown_term : top_model_newest_election(model);
    raft_elections_round(&model->elections, term, model->view.voters, round);
}

int top_pane_votes_rows(const struct top_model *model, int width)
{
    struct raft_round round;
    find_round(model, &round);

    /* A frame without cells takes no text, but the flow counts the rows all the same. */
    struct top_frame nowhere = {.cells = NULL};
    const struct top_box box = {.y = -1, .width = width};
    struct top_flow flow = top_flow_at(top_pane_row(&nowhere, &box, 0), TOP_FRAME_HEIGHT_MAX);
    write_round(model, &round, &flow);
    return flow.pen.y + TOP_BORDER_ROWS;
}

void top_pane_votes(const struct top_model *model, struct top_frame *frame,
                    const struct top_box *box)
{
    struct raft_round round;
    find_round(model, &round);

    char title[64] = "No votes are recorded";
    bool is_pre = round.result == RAFT_RESULT_NOT_STARTED;
    bool is_chosen = model->shown_term != 0;
    if (round.count > 0) {
        snprintf(title, sizeof title, "%s term %" PRIu64, is_pre ? "Pre-votes for" : "Votes in",
                 round.term);
    }
    top_pane_border(frame, box, title, is_chosen);

    int rows = box->rows - TOP_BORDER_ROWS;
    struct top_flow flow = top_flow_at(top_pane_row(frame, box, 0), rows);
    write_round(model, &round, &flow);

    if (round.count > 0 && model->mode != TOP_MODE_MORE) {
        top_pane_note(frame, box, false,
                      is_chosen ? "E: earlier, e: later, Esc: present" : "e, E: other elections");
    }
    if (flow.pen.y > flow.end) {
        top_pane_note(frame, box, true,
                      is_chosen || model->simulated ? "press m for more" : "press e for more");
    }
    top_pane_note(frame, box, true, round.count > 0 && is_pre ? "pre-votes are not votes" : "");
}
