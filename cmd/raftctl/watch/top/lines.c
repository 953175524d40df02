/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's lines above the panes (summary, explanation) and below them (prompt, keys).
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/units.h"
#include "command/command.h"
#include "top/edit.h"
#include "top/keys.h"
#include "top/panes.h"
#include "top/replay/pane.h"
#include "top/requests.h"
#include "top/timers.h"
#include "top/why.h"
#include "top/words.h"
#include "view/fields.h"

/* If the summary is too long for the screen, pieces get room in this order. */
enum rank {
    RANK_ALARM,
    RANK_MODE, /* frozen, slow motion or partition: these explain everything else on the screen */
    RANK_HEALTH,
    RANK_NAME,
    RANK_COUNTS,
    RANK_SETTING,
    RANK_FAILOVER,
    RANK_DETAIL,
    RANKS
};

enum { PIECES_MAX = 20, PIECE_GAP = 2 };

/* The pieces of the top line, from left to right. Those that are always there come first, so that
 * they keep their places when a fault appears. */
struct summary {
    size_t count;
    struct summary_piece {
        enum rank rank;
        uint8_t style;
        int width; /* at least that of the text */
        char text[RAFT_SIDES_TEXT];
    } pieces[PIECES_MAX];
};

/* Adds a piece to the summary, unless it is empty. */
[[gnu::format(printf, 4, 5)]]
static void add_piece(struct summary *summary, enum rank rank, uint8_t style, const char *format,
                      ...)
{
    ASSERT(summary->count < PIECES_MAX);
    struct summary_piece *piece = &summary->pieces[summary->count];
    piece->rank = rank;
    piece->style = style;

    va_list list;
    va_start(list, format);
    int length = vsnprintf(piece->text, sizeof piece->text, format, list);
    va_end(list);

    if (length > 0) {
        piece->width = (int)strlen(piece->text);
        summary->count++;
    }
}

/* Draws the most important pieces that fit. */
static void draw_summary(const struct summary *summary, struct top_pen *pen)
{
    bool is_shown[PIECES_MAX] = {false};
    int room = pen->end - pen->x;
    for (enum rank rank = RANK_ALARM; rank < RANKS; rank++) {
        for (size_t i = 0; i < summary->count; i++) {
            int length = summary->pieces[i].width;
            if (summary->pieces[i].rank == rank && length <= room) {
                is_shown[i] = true;
                room -= length + PIECE_GAP;
            }
        }
    }

    for (size_t i = 0; i < summary->count; i++) {
        if (is_shown[i]) {
            int next = pen->x + summary->pieces[i].width + PIECE_GAP;
            top_pen_text(pen, summary->pieces[i].style, summary->pieces[i].text);
            pen->x = next;
        }
    }
}

/* If the line is too long, a mode takes the place of the name. Dropping the name would move all
 * other pieces. */
static void cover_name(struct summary *summary, int room)
{
    struct summary_piece *name = &summary->pieces[0];
    int needed = -PIECE_GAP;
    size_t mode = 0;
    for (size_t i = 0; i < summary->count; i++) {
        const struct summary_piece *piece = &summary->pieces[i];
        if (piece->rank != RANK_DETAIL) {
            needed += piece->width + PIECE_GAP;
        }
        if (mode == 0 && piece->rank == RANK_MODE && piece->width <= name->width) {
            mode = i;
        }
    }

    if (needed <= room || mode == 0 || name->rank != RANK_NAME) {
        return;
    }

    int width = name->width;
    *name = summary->pieces[mode];
    name->width = width;

    summary->count--;
    memmove(&summary->pieces[mode], &summary->pieces[mode + 1],
            (summary->count - mode) * sizeof summary->pieces[0]);
}

static void add_modes(const struct top_model *model, int sides_width, struct summary *summary)
{
    const struct raft_view *view = &model->view;
    if (model->moment != nullptr) {
        add_piece(summary, RANK_ALARM, TOP_YELLOW | TOP_BOLD | TOP_REVERSE, " %s %s ",
                  raft_duration_show(model->age_ns / NS_PER_US, RAFT_DURATION_UPTIME).text,
                  model->is_previous ? "before the end" : "ago");
    }
    if (view->frozen) {
        add_piece(summary, RANK_MODE, TOP_CYAN | TOP_BOLD | TOP_REVERSE, " FROZEN ");
    }
    if (view->rate != 0 && view->rate != REAL_RATE_PPM) {
        add_piece(summary, RANK_MODE, TOP_CYAN, "speed %gx", (double)view->rate / REAL_RATE_PPM);
    }
    if (model->sides.count == 0) {
        return;
    }

    char sides[RAFT_SIDES_TEXT];
    raft_sides_text(&model->sides, true, sides, sizeof sides);
    if ((int)strlen(sides) > sides_width) {
        add_piece(summary, RANK_MODE, TOP_RED, "partition");
    } else {
        add_piece(summary, RANK_MODE, TOP_RED, "partition %s", sides);
    }
}

static void add_health(const struct top_model *model, struct summary *summary)
{
    const struct raft_view *view = &model->view;
    char text[RAFT_SIDES_TEXT];
    bool is_unknown = view->health == RAFT_HEALTH_UNKNOWN;
    add_piece(summary, RANK_COUNTS, TOP_PLAIN, "%u/%u up", view->up, view->nodes_count);

    if (view->leader != 0) {
        add_piece(summary, RANK_HEALTH, TOP_PLAIN, "leader n%u", view->leader);
    } else {
        add_piece(summary, RANK_HEALTH, TOP_YELLOW | TOP_BOLD, "%s",
                  is_unknown ? "leader -" : "no leader");
    }
    if (raft_view_has_votes(view)) {
        add_piece(summary, RANK_COUNTS, TOP_PLAIN, "term %s", raft_field_headline_term(view, text));
    }

    bool has_failed_check = top_model_failure(model) != RAFT_LIVE_COUNT;
    if (has_failed_check) {
        add_piece(summary, RANK_ALARM, TOP_RED | TOP_BOLD | TOP_REVERSE, " NOT SAFE ");
    } else if (view->health != RAFT_HEALTH_NO_LEADER && !is_unknown) {
        uint8_t colour = TOP_RED;
        if (view->health == RAFT_HEALTH_HEALTHY) {
            colour = TOP_GREEN;
        } else if (view->health == RAFT_HEALTH_DEGRADED) {
            colour = TOP_YELLOW;
        }
        add_piece(summary, RANK_HEALTH, colour | TOP_BOLD, "%s", raft_health_text(view->health));
    }

    add_piece(summary, RANK_ALARM, TOP_RED | TOP_BOLD, "%s",
              view->supervised ? "" : "no supervisor");
}

/* Writes how long it took to elect the present leader; "" if that is not known. */
static void write_failover(const struct top_model *model, char *text, size_t bytes)
{
    const struct raft_failovers failovers = top_model_failovers(model);
    const struct raft_failover *last = raft_failovers_present(&failovers);
    text[0] = '\0';
    if (last != nullptr && raft_failover_has_duration(last) &&
        last->new_leader.id == model->view.leader) {
        char time[TOP_WORDS_TIME];
        snprintf(text, bytes, "%s %s",
                 last->cause == RAFT_FAILOVER_TRANSFER ? "handover" : "failover",
                 top_words_failover(model, last->duration_us,
                                    last->timing == RAFT_FAILOVER_APPROXIMATE, time));
    }
}

/* Writes how long the present outage lasts already; "" if there is none. */
static void write_outage(const struct top_model *model, char *text, size_t bytes)
{
    const struct raft_outage_list list = raft_timeline_outages(&model->timeline, &model->view);
    const struct raft_outage *present = raft_outage_find_present(&list);
    char time[TOP_WORDS_TIME];

    text[0] = '\0';
    if (present != nullptr) {
        snprintf(text, bytes, "outage %s", top_words_outage(model, present, time));
    }
}

/* Adds what the user has changed. */
static void add_settings(const struct top_model *model, struct summary *summary)
{
    const struct raft_view *view = &model->view;
    uint32_t breaks = 0;

    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        if (view->breaks.list[i].id != 0) {
            breaks++;
        }
    }

    add_piece(summary, RANK_SETTING, TOP_CYAN, "%s", model->follows_paper ? "paper" : "");
    add_piece(summary, RANK_SETTING, TOP_CYAN, "%s", model->readonly ? "readonly" : "");
    add_piece(summary, RANK_DETAIL, TOP_CYAN, "%s", model->has_load ? "load on" : "");
    if (breaks > 0) {
        add_piece(summary, RANK_SETTING, TOP_CYAN, "%u breakpoint%s", breaks, raft_plural(breaks));
    }

    add_piece(summary, RANK_SETTING, TOP_CYAN, "%s", view->edited ? "edited" : "");
    add_piece(summary, RANK_SETTING, TOP_CYAN, "%s", view->joint ? "changing members" : "");
    if (view->cluster.app[0] != '\0' && strcmp(view->cluster.app, "kv") != 0) {
        add_piece(summary, RANK_DETAIL, TOP_PLAIN, "app %.*s", (int)sizeof view->cluster.app,
                  view->cluster.app);
    }
}

/* Returns the room for the sides of a partition, in the columns that follow the first piece. */
static int measure_sides(const struct top_model *model, int columns, bool has_time)
{
    int room = columns - (int)strlen("   5/5 up  leader n1  term 10  degraded  partition ");
    if (has_time) {
        room -= (int)strlen("  failover 500 ms");
    }
    if (model->view.rate != 0 && model->view.rate != REAL_RATE_PPM) {
        room -= (int)strlen("  speed 0.1x");
    }
    if (model->moment != nullptr) {
        room -= (int)strlen("   1m05s ago ");
    }
    if (model->follows_paper) {
        room -= (int)strlen("  paper");
    }
    return room;
}

void top_line_summary(const struct top_model *model, struct top_frame *frame)
{
    enum { STATE_WIDTH = 60, NAME_MIN = 8 }; /* The name gets what is left. */
    char clock[32];
    char failover[48] = "";
    char outage[48] = "";
    write_failover(model, failover, sizeof failover);
    if (model->moment == nullptr) {
        write_outage(model, outage, sizeof outage);
    }

    struct summary summary = {.count = 0};
    struct top_pen pen = top_pen_at(frame, 1, 0);
    int room = frame->width - STATE_WIDTH - (int)strlen("raftctl:");
    if (room >= NAME_MIN) {
        add_piece(&summary, RANK_NAME, TOP_BOLD, "raftctl:%.*s", room, model->name);
    }

    if (model->gone) {
        add_piece(&summary, RANK_HEALTH, TOP_RED | TOP_BOLD, "%s",
                  !raft_view_is_connected(&model->view) ? "down" : "not watched");
        draw_summary(&summary, &pen);
        return;
    }

    bool has_time = failover[0] != '\0' || outage[0] != '\0';
    add_health(model, &summary);
    add_modes(model, measure_sides(model, frame->width - summary.pieces[0].width, has_time),
              &summary);
    if (outage[0] != '\0') {
        add_piece(&summary, RANK_HEALTH, TOP_RED | TOP_BOLD, "%s", outage);
    } else {
        add_piece(&summary, RANK_FAILOVER, TOP_BOLD, "%s", failover);
    }
    add_settings(model, &summary);
    cover_name(&summary, pen.end - pen.x);
    draw_summary(&summary, &pen);

    top_words_clock(model, model->real, false, clock, sizeof clock);
    int x = frame->width - 1 - (int)strlen(clock);
    pen.x = MAX(pen.x, x); /* The clock is aligned to the right. */
    if (pen.x + (int)strlen(clock) <= pen.end) {
        top_pen_text(&pen, TOP_DIM, clock);
    }
}

void top_line_why(const struct top_model *model, struct top_frame *frame, int y, int rows)
{
    struct top_why why;
    struct top_pen pen = top_pen_at(frame, 1, y);
    pen.end--;
    struct top_flow flow = top_flow_at(pen, rows);

    top_why_find(model, &why);
    top_flow_text(&flow, why.style, why.text);
    top_flow_text(&flow, TOP_CYAN, why.advice);
    top_flow_sentences(&flow, TOP_PLAIN, why.more);
}

/* Draws the input line, scrolled so that the cursor is visible. */
static void draw_edit(const struct top_edit *edit, const char *sign, const char *hint,
                      struct top_pen *pen)
{
    size_t start = edit->cursor;

    /* Find the leftmost character from which the text up to the cursor still fits. */
    while (start > 0) {
        size_t left = top_edit_left(edit, start);
        if (top_frame_measure(pen->frame, edit->text + left, edit->cursor - left) > pen->end - 2) {
            break;
        }
        start = left;
    }

    top_pen_text(pen, TOP_BOLD, sign);
    top_pen_format(pen, TOP_PLAIN, "%.*s", (int)(edit->cursor - start), edit->text + start);
    pen->frame->cursor_x = pen->x < pen->end ? pen->x : pen->end - 1;
    pen->frame->cursor_y = pen->y;
    top_pen_text(pen, TOP_PLAIN, edit->text + edit->cursor);
    top_pen_text(pen, TOP_DIM, edit->length == 0 ? hint : "");
}

static void draw_unfinished(const struct top_model *model, const char *command, const char *state,
                            struct top_pen *pen)
{
    top_pen_format(pen, TOP_BOLD, ":%s  ", command);
    top_pen_format(pen, TOP_PLAIN, "%s (Esc cancels it%s%s)", state,
                   model->queued[0] != '\0' ? " and the queued command: " : "", model->queued);
}

static void draw_finished(const struct top_prompt *prompt, struct top_pen *pen)
{
    const char *result = prompt->result[0] != '\0' ? prompt->result : "ok";
    const char *command = prompt->command;

    /* The sentence of a step ends with its reason, which matters more than the command. */
    int room = pen->end - (int)(strlen(command) + strlen(":  "));
    bool is_step = strcmp(command, TOP_STEP_COMMAND) == 0;
    if (is_step && top_frame_measure(pen->frame, result, strlen(result)) > room) {
        command = "";
    }

    top_pen_format(pen, TOP_BOLD, command[0] != '\0' ? ":%s  " : " %s", command);
    top_pen_text(pen, prompt->state == TOP_RUN_FAILED ? TOP_RED : TOP_PLAIN, result);
}

bool top_line_prompt(const struct top_model *model, struct top_frame *frame, int y)
{
    const struct top_prompt *prompt = &model->prompt;
    struct top_pen pen = top_pen_at(frame, 0, y);
    pen.marks = true;

    if (model->mode == TOP_MODE_PROMPT) {
        draw_edit(&model->edit, ":", " a command, such as put x 1. Tab completes, Up repeats",
                  &pen);
    } else if (model->mode == TOP_MODE_FILTER) {
        draw_edit(&model->edit, "/",
                  " a word or regular expression; !word hides events, and . shows all", &pen);
    } else if (model->mode == TOP_MODE_CUT) {
        top_pen_format(&pen, TOP_BOLD, ":partition cut n%u-n%u --add", model->selected,
                       model->cut_to);
        top_pen_text(&pen, TOP_DIM, "  type the peer's number, or j/k and Enter");
    } else if (prompt->state == TOP_RUN_RUNNING) {
        draw_unfinished(model, prompt->command, "running", &pen);
    } else if (prompt->state != TOP_RUN_NONE) {
        draw_finished(prompt, &pen);
    } else if (model->waiting[0] != '\0') {
        draw_unfinished(model, model->waiting, "waiting for a response", &pen);
    }

    return pen.x > 0;
}

void top_line_hidden(const struct top_model *model, struct top_frame *frame, int y)
{
    struct top_pen pen = top_pen_at(frame, 1, y);
    const struct top_pane_row *enlarged = &top_pane_table[model->enlarged];
    if (model->enlarged != TOP_PANE_NODES) {
        top_pen_format(&pen, TOP_DIM, "This pane is enlarged. Press Esc to go back");
        top_pen_format(&pen, TOP_DIM, top_layout_can_hide(model) ? ", or %c to hide it." : ".",
                       (char)enlarged->key);
        return;
    }

    for (enum top_pane pane = 0; pane < TOP_PANE_COUNT; pane++) {
        if (model->is_hidden[pane]) {
            top_pen_text(&pen, TOP_DIM, pen.x == 1 ? "hidden:" : "");
            top_pen_format(&pen, TOP_CYAN | TOP_BOLD, "  %c", (char)top_pane_table[pane].key);
            top_pen_format(&pen, TOP_DIM, " %s", top_pane_table[pane].name);
        }
    }
}

void top_line_paper(const struct top_model *model, struct top_frame *frame, int y)
{
    char text[TOP_TITLE_BYTES];
    top_paper_text(&model->paper, model->real, text, sizeof text);

    /* The whole border is drawn again, so that no half of another note remains. */
    if (text[0] != '\0') {
        struct top_pen pen = top_pen_at(frame, 1, y);
        pen.end--;
        pen.marks = true;
        top_pen_format(&pen, TOP_YELLOW | TOP_BOLD, " %s ", text);
        top_pen_repeat(&pen, TOP_DIM, frame->utf8 ? U'─' : '-', pen.end - pen.x);
    }
}

/* A key in the bottom line. Each list has the most useful keys first, and ends with key 0. */
struct hint {
    uint32_t key;
    const char *name;
};

static const struct hint *choose_hints(const struct top_model *model)
{
    static const struct hint running[] = {
        {'K', "kill leader"}, {'s', "start"},  {'w', "write"},   {'a', "replay"},  {'[', "back"},
        {'G', "scenes"},      {'W', "load"},   {'e', "votes"},   {'i', "isolate"}, {'H', "heal"},
        {'-', "slower"},      {'+', "faster"}, {'X', "kill"},    {'f', "freeze"},  {'m', "more"},
        {'p', "pause"},       {'u', "undo"},   {':', "command"}, {0, nullptr}};
    static const struct hint slow[] = {
        {'-', "slower"}, {'+', "faster"},  {'K', "kill leader"}, {'s', "start"},  {'w', "write"},
        {'e', "votes"},  {'i', "isolate"}, {'H', "heal"},        {'f', "freeze"}, {'X', "kill"},
        {'m', "more"},   {'u', "undo"},    {':', "command"},     {0, nullptr}};
    static const struct hint frozen[] = {
        {'.', "step"}, {'f', "thaw"},  {TOP_KEY_TAB, "messages"}, {'w', "write"}, {'e', "votes"},
        {'m', "more"}, {'b', "break"}, {':', "command"},          {'a', "ring"},  {0, nullptr}};
    static const struct hint simulated[] = {
        {'.', "step"},      {',', "back"},        {'n', "next part"},        {'e', "next election"},
        {'f', "play/stop"}, {'C', "next commit"}, {TOP_KEY_TAB, "messages"}, {'m', "more"},
        {':', "command"},   {0, nullptr}};
    static const struct hint held[] = {
        {TOP_KEY_ENTER, "deliver"}, {'x', "drop"}, {'r', "repeat"}, {'b', "break"}, {'.', "step"},
        {TOP_KEY_TAB, "nodes"},     {0, nullptr}};
    static const struct hint watched[] = {
        {'W', "load"}, {'w', "write"}, {'m', "more"}, {':', "command"}, {0, nullptr}};
    static const struct hint stopped[] = {
        {':', "command"}, {'e', "votes"}, {'[', "back"}, {0, nullptr}};
    static const struct hint past[] = {{'[', "earlier"}, {']', "later"}, {'a', "replay"},
                                       {'>', "step"},    {'e', "votes"}, {0, nullptr}};

    if (model->moment != nullptr) {
        return past;
    }
    if (model->gone) {
        return stopped;
    }
    if (model->mode == TOP_MODE_HELD) {
        return held;
    }
    if (model->simulated) {
        return simulated;
    }
    if (raft_view_is_connected(&model->view)) {
        return watched;
    }
    if (model->view.frozen) {
        return frozen;
    }

    return top_timers_are_slow(&model->view) ? slow : running;
}

static void draw_hint(struct top_pen *pen, uint32_t key, const char *name)
{
    char letter[2];
    const char *label = top_key_label(key, letter);
    if (pen->x + (int)(strlen(label) + 1 + strlen(name)) <= pen->end) {
        struct top_frame *frame = pen->frame;
        int x = pen->x;
        top_pen_text(pen, TOP_BOLD | TOP_CYAN, label);
        top_pen_format(pen, TOP_PLAIN, " %s", name);

        ASSERT(frame->buttons_count < TOP_BUTTONS_MAX);
        frame->buttons[frame->buttons_count++] = (struct top_button){key, x, pen->y, pen->x};
        pen->x += 2;
    }
}

/* Returns what a key does in the present mode. */
static const struct top_key *find_key(const struct top_model *model, uint32_t key)
{
    const struct top_key *row = model->mode == TOP_MODE_HELD ? top_held_key_find(key) : nullptr;
    return row != nullptr ? row : top_key_find(key);
}

/* A key that has nothing to act on leaves its room to the others. */
static bool is_idle(const struct top_model *model, const struct top_key *key)
{
    if (key->act == TOP_ACT_HEAL) {
        return model->view.faults.used == 0;
    }
    if (key->act == TOP_ACT_REPLAY) {
        return !top_replay_exists(model) && !top_model_is_frozen(model);
    }
    if (key->act == TOP_ACT_MOMENT) {
        return model->past.moments.count == 0;
    }
    if (key->act == TOP_ACT_ELECTION && !model->simulated) {
        return top_model_elections(model).count == 0 || !top_pane_exists(model, TOP_PANE_VOTES);
    }
    return false;
}

static void draw_hints(const struct top_model *model, struct top_pen *pen, bool has_tags)
{
    for (const struct hint *hint = choose_hints(model); hint->key != 0; hint++) {
        const struct top_key *key = find_key(model, hint->key);
        if ((model->readonly && key->changes) || is_idle(model, key)) {
            continue;
        }

        /* The line says that the keys act on the tagged nodes, and these do not. */
        bool ignores_tags = key->act == TOP_ACT_KILL_LEADER || key->act == TOP_ACT_LOAD ||
                            key->act == TOP_ACT_SCENE;
        if (has_tags && ignores_tags) {
            continue;
        }

        const char *reversal = model->simulated ? nullptr : top_request_reversal(model, key);
        draw_hint(pen, hint->key, reversal != nullptr ? reversal : hint->name);
    }
}

void top_line_keys(const struct top_model *model, struct top_frame *frame, int y)
{
    bool is_held = model->mode == TOP_MODE_HELD;
    struct top_pen right = top_pen_at(frame, frame->width - (int)sizeof "? help  q detach", y);
    struct top_pen pen = top_pen_at(frame, 1, y);
    pen.end = right.x - 2;

    char tagged[TOP_COMMAND_BYTES];
    bool has_tags = !is_held && !model->gone && top_model_targets(model, tagged, sizeof tagged);
    if (model->moment != nullptr) {
        top_pen_format(&pen, TOP_YELLOW | TOP_BOLD | TOP_REVERSE, " %zu of %zu ",
                       raft_moments_find(&model->past.moments, model->moment->number) + 1,
                       model->past.moments.count);
        pen.x++;
        draw_hint(&pen, TOP_KEY_ESCAPE, "present");
    } else if (has_tags) {
        top_pen_format(&pen, TOP_YELLOW | TOP_BOLD | TOP_REVERSE, " keys act on %s ", tagged);
        pen.x++;
        draw_hint(&pen, TOP_KEY_ESCAPE, "untag");
    }

    draw_hints(model, &pen, has_tags);

    draw_hint(&right, '?', "help");
    draw_hint(&right, 'q', is_held ? "back" : "detach");
}
