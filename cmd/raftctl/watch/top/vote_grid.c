/* SPDX-License-Identifier: MIT
 *
 * Finds what each voter has answered to each candidate, and draws the answers as a grid.
 */
#include "top/vote_grid.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "narrator/reasons.h"
#include "raft/config.h"

enum { CELL_BYTES = 48, VOTERS_MAX = 2 * RAFT_NODES_MAX };
enum { ANY_VOTER = RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER };

/* From the longest to the shortest. */
enum wording { WORDING_FULL, WORDING_SHORT, WORDING_TERSE, WORDING_WORD, WORDING_SIGN, WORDINGS };

enum ballot {
    BALLOT_NOT_ASKED,
    BALLOT_SILENT,
    BALLOT_DOWN,
    BALLOT_PAUSED,
    BALLOT_YES,
    BALLOT_PENDING,
    BALLOT_NOT_COUNTED,
    BALLOT_LATE_YES,
    BALLOT_LATE_NO,
    BALLOT_DISK_FULL,
    BALLOT_NO,
    BALLOT_VOTED,
    BALLOT_LOG,
    BALLOT_TERM,
    BALLOT_HAS_LEADER,
    BALLOT_IS_LEADER,
    BALLOT_REPAIRING
};

/* A reason describes the voter. */
static const struct {
    uint8_t style;
    const char *texts[WORDINGS];
} ballots[] = {
    [BALLOT_NOT_ASKED] = {TOP_DIM, {"", "", "", "", ""}},
    [BALLOT_SILENT] = {TOP_DIM, {"no reply", "no reply", "-", "-", "-"}},
    [BALLOT_DOWN] = {TOP_RED, {"down", "down", "down", "down", "_"}},
    [BALLOT_PAUSED] = {TOP_MAGENTA, {"paused", "paused", "paused", "paused", "_"}},
    [BALLOT_YES] = {TOP_GREEN, {"yes", "yes", "yes", "yes", "Y"}},
    [BALLOT_PENDING] = {TOP_GREEN, {"yes, on its way", "yes, sent", "(yes)", "(yes)", "y"}},
    [BALLOT_NOT_COUNTED] = {TOP_GREEN, {"yes, not counted", "uncounted", "(yes)", "(yes)", "y"}},
    [BALLOT_LATE_YES] = {TOP_DIM, {"yes, late", "late", "late", "late", "y"}},
    [BALLOT_LATE_NO] = {TOP_DIM, {"no, late", "no, late", "no", "no", "n"}},
    [BALLOT_DISK_FULL] = {TOP_RED, {"yes, but disk full", "disk full", "full", "full", "y"}},
    [BALLOT_NO] = {TOP_YELLOW, {"no", "no", "no", "no", "n"}},
    [BALLOT_VOTED] = {TOP_YELLOW, {"no: voted", "for", "for", "no", "n"}},
    [BALLOT_LOG] = {TOP_YELLOW, {"no: newer log", "no: log", "no:log", "no", "n"}},
    [BALLOT_TERM] = {TOP_YELLOW, {"no: newer term", "no: term", "no:term", "no", "n"}},
    [BALLOT_HAS_LEADER] = {TOP_YELLOW, {"no: has leader", "no: leader", "no:lead", "no", "n"}},
    [BALLOT_IS_LEADER] = {TOP_YELLOW, {"no: is leader", "no: leads", "no:lead", "no", "n"}},
    [BALLOT_REPAIRING] = {TOP_YELLOW, {"no: repairing", "no: repair", "no:disk", "no", "n"}},
};

struct vote_cell {
    enum ballot ballot;
    raft_id chosen; /* BALLOT_VOTED: whom the voter has voted for; 0 = unknown */
};

struct vote_grid {
    const struct top_model *model;
    const struct raft_round *round;
    uint32_t voters_count;
    raft_id voters[VOTERS_MAX]; /* ascending */
    enum wording wording;
    int gap;                /* between two columns */
    int name_width;         /* of the candidates */
    int result_width;       /* of the last column */
    int widths[VOTERS_MAX]; /* without the gap */
};

/* -- cells ------------------------------------------------------------------------------------- */

static bool is_log_behind(const struct raft_candidacy *candidacy,
                          const struct raft_answered *answer)
{
    return answer->voter_log.index != 0 && raft_last_is_older(candidacy->log, answer->voter_log);
}

/* Returns the candidate that a node was seen to vote for in this round; 0 = none. */
static raft_id find_chosen(const struct vote_grid *grid, raft_id voter)
{
    const struct raft_view_node *node = raft_view_find(&grid->model->view, voter);
    for (uint32_t i = 0; i < grid->round->count; i++) {
        const struct raft_answered *vote =
            raft_elections_answer(grid->round->list[i], voter, false);
        if (vote != nullptr &&
            (vote->answer == RAFT_ANSWER_GRANTED || vote->answer == RAFT_ANSWER_COUNTED)) {
            return grid->round->list[i]->id;
        }
    }

    bool is_in_term = node != nullptr && node->has_record && node->node.term == grid->round->term;
    return is_in_term ? node->node.vote : 0;
}

static enum ballot classify_refusal(const struct raft_candidacy *candidacy,
                                    const struct raft_answered *seen)
{
    if (!seen->has_reason) {
        return BALLOT_NO;
    }

    /* A leader may be lost at any moment, but no retry helps a candidate whose log is behind. */
    if (seen->reason == RAFT_VOTE_REASON_LEADER && is_log_behind(candidacy, seen)) {
        return BALLOT_LOG;
    }

    switch (seen->reason) {
    case RAFT_VOTE_REASON_TERM:
        return BALLOT_TERM;
    case RAFT_VOTE_REASON_VOTED:
        return BALLOT_VOTED;
    case RAFT_VOTE_REASON_LOG:
        return BALLOT_LOG;
    case RAFT_VOTE_REASON_LEADER:
        return seen->leads ? BALLOT_IS_LEADER : BALLOT_HAS_LEADER;
    case RAFT_VOTE_REASON_REPAIRING:
        return BALLOT_REPAIRING;
    }
    return BALLOT_NO;
}

/* For a vote that the candidate was not seen to count. */
static enum ballot classify_grant(const struct vote_grid *grid,
                                  const struct raft_candidacy *candidacy,
                                  const struct raft_answered *seen)
{
    if (seen != nullptr && seen->is_full) {
        return BALLOT_DISK_FULL;
    }

    /* It is not known which votes a program has counted if some could not be read. */
    if (candidacy->is_elected) {
        return grid->model->elections.has_unread ? BALLOT_YES : BALLOT_LATE_YES;
    }
    return candidacy->end == 0 ? BALLOT_PENDING : BALLOT_NOT_COUNTED;
}

static enum ballot classify_silence(const struct top_model *model,
                                    const struct raft_candidacy *candidacy, raft_id voter)
{
    const struct raft_absent *absence = raft_elections_absence(&candidacy->attendance, voter);
    if (absence != nullptr) {
        return absence->is_paused ? BALLOT_PAUSED : BALLOT_DOWN;
    }

    const struct raft_config *members =
        raft_elections_members(&model->elections, candidacy, &model->view.config);
    return (raft_config_flags(members, voter) & ANY_VOTER) != 0 ? BALLOT_SILENT : BALLOT_NOT_ASKED;
}

/* The record of a voter may show a vote that no event has shown. */
static struct vote_cell find_cell(const struct vote_grid *grid,
                                  const struct raft_candidacy *candidacy, raft_id voter)
{
    const struct raft_view_node *node = raft_view_find(&grid->model->view, voter);
    const struct raft_answered *seen =
        raft_elections_answer(candidacy, voter, !candidacy->has_requested_votes);
    enum raft_answer answer = seen != nullptr ? seen->answer : RAFT_ANSWER_NONE;
    if (node != nullptr) {
        answer = raft_elections_vote(candidacy, node);
    }

    struct vote_cell cell = {BALLOT_VOTED, find_chosen(grid, voter)};
    enum ballot silence = classify_silence(grid->model, candidacy, voter);

    /* A node that did not run has taken no part, whatever it answers after the election. */
    bool was_absent = silence == BALLOT_PAUSED || silence == BALLOT_DOWN;
    bool has_missed = was_absent && candidacy->end != 0 && (seen == nullptr || seen->is_late);

    if (answer == RAFT_ANSWER_NONE || has_missed) {
        cell.ballot = silence;
    } else if (answer == RAFT_ANSWER_COUNTED) {
        cell.ballot = BALLOT_YES;
    } else if (answer == RAFT_ANSWER_GRANTED) {
        cell.ballot = classify_grant(grid, candidacy, seen);
    } else if (seen != nullptr && seen->answer == RAFT_ANSWER_REFUSED) {
        cell.ballot = seen->is_late ? BALLOT_LATE_NO : classify_refusal(candidacy, seen);
    }
    return cell;
}

/* Returns the style of the text. */
static uint8_t write_cell(const struct vote_grid *grid, const struct raft_candidacy *candidacy,
                          raft_id voter, char text[CELL_BYTES])
{
    struct vote_cell cell = find_cell(grid, candidacy, voter);
    snprintf(text, CELL_BYTES, "%s", ballots[cell.ballot].texts[grid->wording]);
    if (cell.ballot == BALLOT_VOTED && grid->wording <= WORDING_TERSE) {
        raft_text_append(text, CELL_BYTES, cell.chosen != 0 ? " n%u" : " other", cell.chosen);
    }
    return ballots[cell.ballot].style;
}

static void write_title(const struct vote_grid *grid, raft_id voter, char text[CELL_BYTES])
{
    snprintf(text, CELL_BYTES, "%s%u", grid->wording == WORDING_SIGN ? "" : "n", voter);
}

/* Writes "lost 2/5". A pre-vote is neither won nor lost. */
static void write_result(const struct vote_grid *grid, const struct raft_candidacy *candidacy,
                         char text[CELL_BYTES])
{
    const char *outcome = candidacy->end == 0 ? "has" : "lost";
    if (candidacy->is_elected) {
        outcome = "won";
    } else if (grid->round->result == RAFT_RESULT_NOT_STARTED) {
        outcome =
            candidacy->end == 0 ? "has" : "got"; /* The title says that these are pre-votes. */
    } else if (!candidacy->has_requested_votes) {
        outcome = "pre-vote";
    }

    uint32_t votes = raft_elections_votes(candidacy, !candidacy->has_requested_votes);
    const struct raft_view_node *node = raft_view_find(&grid->model->view, candidacy->id);
    if (candidacy->end == 0 && node != nullptr && raft_view_knows(node, RAFT_KNOWN_VOTE)) {
        votes = raft_reasons_received(node, candidacy);
    }

    /* The row may show votes of a program that were not read. */
    uint32_t shown = 0;
    for (uint32_t i = 0; i < grid->voters_count && candidacy->is_elected; i++) {
        if (find_cell(grid, candidacy, grid->voters[i]).ballot == BALLOT_YES) {
            shown++;
        }
    }
    votes = MAX(votes, shown);

    bool may_have_more = grid->model->elections.has_unread && votes != grid->round->voters;
    snprintf(text, CELL_BYTES, "%s %u%s", outcome, votes, may_have_more ? "+" : "");
    if (grid->round->voters != 0) {
        raft_text_append(text, CELL_BYTES, "/%u", grid->round->voters);
    }
}

/* -- the grid ---------------------------------------------------------------------------------- */

static void add_voter(struct vote_grid *grid, raft_id id)
{
    uint32_t place = 0;
    while (place < grid->voters_count && grid->voters[place] < id) {
        place++;
    }

    bool is_listed = place < grid->voters_count && grid->voters[place] == id;
    if (!is_listed && grid->voters_count < VOTERS_MAX) {
        memmove(&grid->voters[place + 1], &grid->voters[place],
                (grid->voters_count++ - place) * sizeof id);
        grid->voters[place] = id;
    }
}

/* Lists the voters of that time, and every other node that has answered. */
static void list_voters(struct vote_grid *grid)
{
    for (uint32_t i = 0; i < grid->round->count; i++) {
        const struct raft_candidacy *candidacy = grid->round->list[i];
        const struct raft_config *members =
            raft_elections_members(&grid->model->elections, candidacy, &grid->model->view.config);

        for (uint32_t m = 0; m < members->count; m++) {
            if ((members->members[m].flags & ANY_VOTER) != 0) {
                add_voter(grid, members->members[m].id);
            }
        }
        for (uint32_t a = 0; a < candidacy->answers_count; a++) {
            add_voter(grid, candidacy->answers[a].voter);
        }
    }
}

/* Sets the widths of the voters' columns for the present wording, and returns their sum. */
static int measure_cells(struct vote_grid *grid)
{
    char text[CELL_BYTES];
    int sum = 0;
    for (uint32_t v = 0; v < grid->voters_count; v++) {
        write_title(grid, grid->voters[v], text);
        grid->widths[v] = (int)strlen(text);

        for (uint32_t i = 0; i < grid->round->count; i++) {
            (void)write_cell(grid, grid->round->list[i], grid->voters[v], text);
            grid->widths[v] = MAX(grid->widths[v], (int)strlen(text));
        }
        sum += grid->widths[v];
    }
    return sum;
}

/* Chooses the longest wording that fits into so many columns, and then the widest gap. */
static void fit_grid(struct vote_grid *grid, int columns)
{
    enum { GAP_MAX = 3 };
    char text[CELL_BYTES];
    for (uint32_t i = 0; i < grid->round->count; i++) {
        int name_width = snprintf(nullptr, 0, "n%u", grid->round->list[i]->id);
        write_result(grid, grid->round->list[i], text);
        grid->name_width = MAX(grid->name_width, name_width);
        grid->result_width = MAX(grid->result_width, (int)strlen(text));
    }

    int gaps = (int)grid->voters_count + 1;
    int room = columns - grid->name_width - grid->result_width;
    for (grid->wording = WORDING_FULL;; grid->wording++) {
        int spare = room - measure_cells(grid);
        grid->gap = MAX(1, MIN(GAP_MAX, spare / gaps));

        /* The full wording has blanks within its cells, so it needs wider gaps. */
        int needed = grid->wording == WORDING_FULL ? 2 * gaps : gaps;
        if (spare >= needed || grid->wording == WORDING_SIGN) {
            return;
        }
    }
}

/* Draws a candidate's row, or the titles if `candidacy` is nullptr. */
static void draw_row(const struct vote_grid *grid, const struct raft_candidacy *candidacy,
                     struct top_pen pen)
{
    char text[CELL_BYTES] = "";
    if (candidacy != nullptr) {
        snprintf(text, sizeof text, "n%u", candidacy->id);
    }
    top_pen_field(&pen, TOP_BOLD, text, grid->name_width + grid->gap);

    /* If even the signs do not fit, the last voters give way to the result. */
    struct top_pen cells = pen;
    cells.end -= grid->result_width + 1;
    for (uint32_t v = 0; v < grid->voters_count; v++) {
        uint8_t style = TOP_PLAIN;
        if (candidacy != nullptr) {
            style = write_cell(grid, candidacy, grid->voters[v], text);
        } else {
            write_title(grid, grid->voters[v], text);
        }

        int next = cells.x + grid->widths[v] + grid->gap;
        top_pen_text(&cells, style, text);
        cells.x = next;
    }

    if (candidacy != nullptr) {
        write_result(grid, candidacy, text);
        pen.x = MAX(pen.x, MIN(cells.x, cells.end + 1));
        top_pen_text(&pen, (candidacy->is_elected ? TOP_GREEN : TOP_YELLOW) | TOP_BOLD, text);
    }
}

void top_vote_grid_draw(const struct top_model *model, const struct raft_round *round,
                        struct top_flow *flow)
{
    struct vote_grid grid = {.model = model, .round = round};
    list_voters(&grid);
    fit_grid(&grid, flow->pen.end - flow->left);

    for (uint32_t row = 0; row <= round->count; row++) {
        if (flow->pen.y < flow->end) {
            draw_row(&grid, row > 0 ? round->list[row - 1] : nullptr, flow->pen);
        }
        top_flow_break(flow);
    }

    if (grid.wording == WORDING_SIGN) {
        top_flow_text(flow, TOP_DIM, "Y yes, y not counted, n no, _ not running, - no reply");
        top_flow_break(flow);
    }
}
