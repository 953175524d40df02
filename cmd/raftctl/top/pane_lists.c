/* SPDX-License-Identifier: MIT
 *
 * Draws two panes of the dashboard: the events, and the messages. The messages are those that wait
 * in a frozen or simulated cluster, else the newest ones that were sent.
 */
#include <inttypes.h>
#include <stdio.h>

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
    top_pane_note(frame, box, false, has_filter ? "Esc clears the filter" : "/ filter");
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

void top_pane_events(const struct top_model *model, struct top_frame *frame,
                     const struct top_box *box)
{
    const struct top_event *events[TOP_FRAME_HEIGHT_MAX];
    int rows = box->rows - TOP_BORDER_ROWS;
    uint32_t count = rows > 0 ? top_eventlog_list(&model->log, events, (uint32_t)rows) : 0;
    draw_events_border(model, frame, box);

    if (count == 0 && rows > 0 && model->filter[0] != '\0') {
        struct top_pen pen = top_pane_row(frame, box, 0);
        top_pen_text(&pen, TOP_YELLOW, "No event matches this filter.");
    }

    for (uint32_t i = 0; i < count; i++) {
        const struct top_event *event = events[count - 1 - i];
        struct top_pen pen = top_pane_row(frame, box, (int)i);
        char text[TOP_EVENT_TEXT];
        top_words_clock(model, event->real, box->width >= MILLISECONDS_WIDTH_MIN, text,
                        sizeof text);
        top_pen_format(&pen, TOP_DIM, "%s  ", text);
        top_pen_format(&pen, TOP_PLAIN, "%-3s  ", event->who);
        top_pen_text(&pen, event->style, event->text);

        top_eventlog_repeats(&model->log, event, text, sizeof text);
        top_pen_format(&pen, TOP_DIM, "%s%s", text[0] != '\0' ? " " : "", text);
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

    const char *name = top_words_message(message, content, sizeof content);
    int digits = top_pane_name_width(model) - 2; /* without the "n" and the blank */
    top_pen_format(pen, TOP_PLAIN, "n%-*u to n%-*u  ", digits,
                   message->is_outgoing ? held->node : message->peer, digits,
                   message->is_outgoing ? message->peer : held->node);
    top_pen_format(pen, TOP_BOLD, "%-19s  ", name);
    top_pen_text(pen, TOP_PLAIN, content);
}

/* Writes which timer is due first. Leaves the text as it is if no node has one. */
static void write_timer(const struct raft_view *view, char *text, size_t bytes)
{
    const struct raft_view_node *first = NULL;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool has_timer = raft_view_is_up(node) && node->has_record && node->node.timer != 0 &&
                         node->node.timer != UINT64_MAX;
        if (has_timer && (first == NULL || node->node.timer < first->node.timer)) {
            first = node;
        }
    }

    if (first != NULL) {
        uint64_t left = first->node.timer > view->now ? first->node.timer - view->now : 0;
        snprintf(text, bytes, "next timer: n%u in %.1f ms", first->id, (double)left / 1000);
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

/* Example: "2 messages and 1 other input wait". */
static void write_held_title(const struct top_details *details, char *title, size_t bytes)
{
    uint64_t count = details->held_count + details->held_more;
    snprintf(title, bytes, "%" PRIu64 " message%s", count, raft_plural(count));

    uint64_t others = details->held_others;
    if (others > 0) {
        raft_text_append(title, bytes, " and %" PRIu64 " other input%s wait", others,
                         raft_plural(others));
    } else {
        raft_text_append(title, bytes, " wait%s", count == 1 ? "s" : "");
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

void top_pane_messages(const struct top_model *model, struct top_frame *frame,
                       const struct top_box *box)
{
    draw_messages_border(model, frame, box);

    const struct top_details *details = &model->details;
    uint32_t place = top_pane_messages_first(model, box);
    for (int row = 0; row < box->rows - TOP_BORDER_ROWS && place < details->held_count; row++) {
        struct top_pen pen = top_pane_row(frame, box, row);
        bool is_selected = model->mode == TOP_MODE_HELD && place == model->held_place;
        top_pen_text(&pen, TOP_CYAN | TOP_BOLD, is_selected ? "> " : "  ");
        draw_message(model, &details->held[place++], &pen);
    }
}
