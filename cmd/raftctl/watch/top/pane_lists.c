/* SPDX-License-Identifier: MIT
 *
 * Draws two panes of the dashboard: the events, and the messages. The messages are those that wait
 * in a frozen or simulated cluster, else the newest ones that were sent.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "top/panes.h"
#include "top/words.h"

enum { MILLISECONDS_WIDTH_MIN = 90 }; /* A narrower pane shows times in whole seconds. */

static void draw_events_border(const struct top_model *model, struct top_frame *frame,
                               const struct top_box *box)
{
    char text[TOP_EDIT_BYTES + 32];
    bool has_filter = model->filter[0] != '\0';
    snprintf(text, sizeof text, "Events%s%s", has_filter ? " /" : "", model->filter);
    top_pane_border(frame, box, text, false);

    /* One frame explains the keys in the titles of all. */
    const char *keys = model->enlarged == TOP_PANE_NODES ? "T enlarge or hide  / filter" : "";
    if (has_filter || !top_pane_note(frame, box, false, keys)) {
        top_pane_note(frame, box, false, has_filter ? "Esc clears the filter" : "/ filter");
    }
    top_pane_note(frame, box, true, model->log.shown_until != 0 ? "older events; Esc: newest" : "");

    if (model->log.filter.is_invalid) {
        top_pane_note(frame, box, true, "invalid regular expression; searched as text");
    }

    uint64_t since = top_eventlog_since(&model->log);
    if (since != 0) {
        char clock[32];
        top_words_clock(model, since, false, clock, sizeof clock);
        snprintf(text, sizeof text, "before %s: raftctl events", clock);
        top_pane_note(frame, box, true, text);
    }
}

/* Writes the text of an event from the pen on, and returns the rows that it takes. */
static int write_event(const struct top_model *model, const struct top_event *event,
                       struct top_pen pen, int rows)
{
    char repeats[TOP_EVENT_TEXT];
    top_eventlog_repeats(&model->log, event, repeats, sizeof repeats);

    /* Most events fit into one row, and need not be split into words. */
    if (repeats[0] == '\0' && pen.x + (int)strlen(event->text) <= pen.end) {
        top_pen_text(&pen, event->style, pen.frame->cells != nullptr ? event->text : "");
        return 1;
    }

    struct top_flow flow = top_flow_at(pen, rows);
    top_flow_text(&flow, event->style, event->text);
    top_flow_text(&flow, TOP_DIM, repeats);
    return flow.pen.y - pen.y + 1;
}

/* The events that fit into the pane, the newest first. */
struct event_page {
    int count;
    int clock_width;
    int indent; /* of the texts, after the clock and the node */
    const struct top_event *events[TOP_FRAME_HEIGHT_MAX];
};

/* In a few rows, the timeouts and votes of an election would push out its cause and its winner.
 * They are left out once it is won, also those that have come just too late. */
static int list_events(const struct top_model *model, int rows, struct event_page *page)
{
    enum { FEW_ROWS = 5 };
    const struct raft_past_moment *moment = model->moment;
    bool is_open = moment != nullptr && moment->kind == RAFT_MOMENT_ELECTION && moment->leader == 0;
    if (rows > FEW_ROWS || model->log.won == 0 || is_open || model->filter[0] != '\0' ||
        model->log.shown_until != 0 || model->simulated) {
        return (int)top_eventlog_list(&model->log, page->events, (uint32_t)rows);
    }

    int count = 0;
    uint32_t listed = top_eventlog_list(&model->log, page->events, TOP_FRAME_HEIGHT_MAX);
    for (uint32_t i = 0; i < listed && count < rows; i++) {
        if (!page->events[i]->is_of_election || page->events[i]->real > model->log.won) {
            page->events[count++] = page->events[i];
        }
    }
    return count;
}

static void fill_page(const struct top_model *model, const struct top_box *box,
                      struct event_page *page)
{
    enum { WHO_WIDTH = 7 }; /* with its gaps */
    int rows = MAX(box->rows - TOP_BORDER_ROWS, 0);
    int listed = list_events(model, rows, page);

    char clock[32];
    top_words_clock(model, model->real, box->width >= MILLISECONDS_WIDTH_MIN, clock, sizeof clock);
    page->clock_width = (int)strlen(clock);
    page->indent = page->clock_width + WHO_WIDTH;

    /* A frame without cells takes no text, but the rows are counted all the same. */
    struct top_frame nowhere = {.utf8 = true};
    struct top_pen pen = top_pane_row(&nowhere, box, 0);
    pen.x += page->indent;

    int used = 0;
    for (page->count = 0; page->count < listed; page->count++) {
        used += write_event(model, page->events[page->count], pen, rows);
        if (used > rows) {
            break;
        }
    }
}

int top_pane_events_count(const struct top_model *model, const struct top_box *box)
{
    struct event_page page;
    fill_page(model, box, &page);
    return page.count;
}

void top_pane_events(const struct top_model *model, struct top_frame *frame,
                     const struct top_box *box)
{
    struct event_page page;
    int rows = box->rows - TOP_BORDER_ROWS;
    fill_page(model, box, &page);
    draw_events_border(model, frame, box);

    if (page.count == 0 && rows > 0 && model->filter[0] != '\0') {
        struct top_pen pen = top_pane_row(frame, box, 0);
        top_pen_text(&pen, TOP_YELLOW, "No event matches this filter.");
    }

    for (int i = page.count - 1, row = 0; i >= 0 && row < rows; i--) {
        const struct top_event *event = page.events[i];
        struct top_pen pen = top_pane_row(frame, box, row);
        char clock[32];
        top_words_clock(model, event->real, box->width >= MILLISECONDS_WIDTH_MIN, clock,
                        sizeof clock);
        top_pen_format(&pen, TOP_DIM, "%*s  ", page.clock_width, clock);
        top_pen_format(&pen, TOP_PLAIN, "%-4s ", event->who);
        row += write_event(model, event, pen, rows - row);
    }
}

static void draw_message(const struct top_model *model, const struct top_held *held,
                         struct top_pen *pen)
{
    const struct raft_gate_message *message = &held->message;
    char content[RAFT_GATE_TEXT];
    bool is_between_nodes = message->type != 0 && message->peer != 0;

    if (!is_between_nodes) {
        if (held->node != 0) { /* 0 is a client. */
            top_pen_format(pen, TOP_PLAIN, "n%u: ", held->node);
        }
        top_pen_text(pen, TOP_PLAIN, message->text);
        return;
    }

    const char *name = top_words_message(held, content, sizeof content);
    int digits = top_pane_name_width(model) - 2; /* without the "n" and the blank */
    top_pen_format(pen, TOP_PLAIN, "n%-*u to n%-*u  ", digits,
                   message->is_outgoing ? held->node : message->peer, digits,
                   message->is_outgoing ? message->peer : held->node);
    top_pen_format(pen, TOP_BOLD, "%s  ", name);

    /* The most important clause comes first, and those that do not fit are left out whole. */
    for (char *last; pen->x + (int)strlen(content) > pen->end && (last = strrchr(content, ';'));) {
        *last = '\0';
    }
    top_pen_text(pen, TOP_PLAIN, content);
}

/* Writes which timer is due first. Leaves the text as it is if no node has one. */
static void write_timer(const struct raft_view *view, char *text, size_t bytes)
{
    const struct raft_view_node *first = nullptr;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool has_timer = raft_view_is_up(node) && node->has_record && node->node.timer != 0 &&
                         node->node.timer != UINT64_MAX;
        if (has_timer && (first == nullptr || node->node.timer < first->node.timer)) {
            first = node;
        }
    }

    if (first != nullptr) {
        uint64_t left = first->node.timer > view->now ? first->node.timer - view->now : 0;
        snprintf(text, bytes, "next timer of any kind: n%u in %.1f ms", first->id,
                 (double)left / 1000);
    }
}

/* Returns the position in details.held of the message in the top row. */
uint32_t top_pane_messages_first(const struct top_model *model, const struct top_box *box)
{
    uint32_t count = model->details.held_count;
    if (model->mode == TOP_MODE_HELD) {
        return top_layout_first(box, count, model->held_place);
    }

    /* Without a selection, shows the oldest messages that wait, or the newest that were sent. */
    return top_layout_first(box, count, top_model_can_choose(model) ? 0 : count);
}

/* Example: "2 held messages and 1 other input". */
static void write_held_title(const struct top_details *details, char *title, size_t bytes)
{
    uint64_t count = details->held_count + details->held_more;
    snprintf(title, bytes, "%" PRIu64 " held message%s", count, raft_plural(count));

    uint64_t others = details->held_others;
    if (others > 0) {
        raft_text_append(title, bytes, " and %" PRIu64 " other input%s", others,
                         raft_plural(others));
    }
}

static void draw_messages_border(const struct top_model *model, struct top_frame *frame,
                                 const struct top_box *box)
{
    char title[96] = "Newest messages";
    char timer[64] = "";
    if (top_model_is_frozen(model) || model->simulated) {
        write_held_title(&model->details, title, sizeof title);
        write_timer(&model->view, timer, sizeof timer);
    }

    bool has_focus = model->mode == TOP_MODE_HELD;
    top_pane_border(frame, box, title, has_focus);
    top_pane_note(frame, box, true, timer);
    if (top_model_can_choose(model) && model->mode != TOP_MODE_MORE) {
        top_pane_note(frame, box, false, has_focus ? "Esc: back" : "Tab: choose");
    }
}

void top_pane_waiting_line(const struct top_model *model, struct top_frame *frame,
                           const struct top_box *box)
{
    char text[96] = "";
    if (model->details.held_others > 0) {
        write_held_title(&model->details, text, sizeof text);
    } else {
        write_timer(&model->view, text, sizeof text);
    }
    top_pane_note(frame, box, true, text);
}

void top_pane_messages(const struct top_model *model, struct top_frame *frame,
                       const struct top_box *box)
{
    draw_messages_border(model, frame, box);

    const struct top_details *details = &model->details;
    if (details->held_count == 0 && top_model_is_frozen(model) && model->mode == TOP_MODE_NODES) {
        struct top_pen pen = top_pane_row(frame, box, 0);
        top_pen_text(&pen, TOP_DIM, model->readonly ? "" : "Press . to take a step. ");
        top_pen_text(&pen, TOP_DIM, "T enlarges the events.");
    }

    if (model->moment != nullptr) {
        struct top_pen pen = top_pane_row(frame, box, 0);
        top_pen_text(&pen, TOP_DIM, "Only the replay shows the messages of that time.");
    }

    uint32_t place = top_pane_messages_first(model, box);
    for (int row = 0; row < box->rows - TOP_BORDER_ROWS && place < details->held_count; row++) {
        struct top_pen pen = top_pane_row(frame, box, row);
        bool is_selected = model->mode == TOP_MODE_HELD && place == model->held_place;
        top_pen_text(&pen, TOP_CYAN | TOP_BOLD, is_selected ? "> " : "  ");
        draw_message(model, &details->held[place++], &pen);
    }
}
