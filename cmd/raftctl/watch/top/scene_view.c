/* SPDX-License-Identifier: MIT
 *
 * Draws a scene (scenes.h): the sentence of the present part, and below it the ring, the logs, and
 * the votes or the events. No pane moves while a scene plays.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "narrator/election.h"
#include "top/panes.h"
#include "top/scenes.h"

enum { CAPTION_ROWS = 3, RING_WIDTH = TOP_RING_WIDTH_MIN + 2 * TOP_PANE_MARGIN };
enum { LOGS_WIDTH_MIN = 36, LOWER_ROWS_MIN = 5, VOTES_ROWS = 12, RING_ROWS_MAX = 21 };
enum { LARGE_WIDTH = 120, LARGE_ROWS = 26 }; /* of the room for three panes beside the ring */

static void draw_title(const struct top_scene_progress *progress, struct top_frame *frame)
{
    struct top_pen pen = top_pen_at(frame, 0, 0);
    top_pen_format(&pen, TOP_BOLD | TOP_REVERSE, " %s  ", progress->scene->title);

    char part[32];
    int length =
        snprintf(part, sizeof part, "part %u of %u ", progress->part + 1, progress->parts_count);
    bool has_room = pen.x + (int)strlen(progress->scene->question) + length < frame->width;
    top_pen_format(&pen, TOP_REVERSE, "%s%*s", has_room ? progress->scene->question : "",
                   frame->width, "");

    pen.x = MAX(frame->width - length, 0);
    top_pen_text(&pen, TOP_REVERSE, part);
}

static void draw_key(struct top_pen *pen, const char *key, const char *name)
{
    top_pen_text(pen, TOP_BOLD | TOP_CYAN, key);
    top_pen_format(pen, TOP_PLAIN, " %s  ", name);
}

static void draw_keys(const struct top_scene_progress *progress, struct top_frame *frame)
{
    struct top_pen pen = top_pen_at(frame, 1, frame->height - 1);
    draw_key(&pen, "n", "next part");
    draw_key(&pen, "N", "previous part");
    draw_key(&pen, "q", "leave the scene");

    if (progress->is_playing) {
        top_pen_text(&pen, TOP_YELLOW, "playing");
    } else if (progress->part + 1 == progress->parts_count) {
        top_pen_text(&pen, TOP_BOLD, "The end.");
    }
}

static struct raft_script_look choose_look(const struct raft_message *message)
{
    if (message->type == RAFT_MESSAGE_VOTE) {
        return raft_election_look(message->type, message->vote.pre, false);
    }
    if (message->type == RAFT_MESSAGE_VOTE_REPLY) {
        return raft_election_look(message->type, message->vote_reply.pre,
                                  message->vote_reply.granted);
    }
    if (message->type == RAFT_MESSAGE_APPEND_REPLY) {
        return (struct raft_script_look){.label = "no", .mark = 'N', .tone = RAFT_TONE_BAD};
    }
    if (message->type != RAFT_MESSAGE_APPEND) {
        return (struct raft_script_look){.label = "snapshot", .mark = 'S', .tone = RAFT_TONE_DATA};
    }

    const struct raft_append *append = &message->append;
    struct raft_script_look look = {.mark = 'E', .tone = RAFT_TONE_DATA};
    raft_text_format(look.label, sizeof look.label, "#%" PRIu64, append->prev_index + 1);
    if (append->count > 1) {
        raft_text_append(look.label, sizeof look.label, "-%" PRIu64,
                         append->prev_index + append->count);
    }
    return look;
}

/* The logs show the last indexes already, so each node of the ring has its term beside it. */
static void draw_ring(const struct top_model *model, struct top_frame *frame,
                      const struct top_box *box)
{
    const struct raft_view *view = &model->view;
    top_pane_border(frame, box, "Nodes", false);
    if (view->nodes_count > TOP_RING_NODES_MAX) {
        return;
    }

    struct top_ring ring;
    top_present_picture(nullptr, view, &model->details, &ring);
    bool has_cuts = ring.arrows_count > 0;
    for (uint32_t i = 0; i < ring.nodes_count; i++) {
        raft_text_format(ring.nodes[i].note, sizeof ring.nodes[i].note, " t%" PRIu64,
                         view->nodes[i].node.term);
    }

    bool has_entries = false;
    for (uint32_t i = 0; i < model->details.held_count; i++) {
        const struct top_held *held = &model->details.held[i];
        has_entries |= held->message.raft.type == RAFT_MESSAGE_APPEND;
        top_ring_add(&ring,
                     (struct top_ring_arrow){.from = top_model_place(model, held->message.peer),
                                             .to = top_model_place(model, held->node),
                                             .share = TOP_RING_WAITING,
                                             .look = choose_look(&held->message.raft)});
    }

    top_pane_note(frame, box, false, has_entries ? "# = index, t = term" : "t = term");

    char legend[TOP_TITLE_BYTES];
    int rows = MIN(box->rows - TOP_BORDER_ROWS, RING_ROWS_MAX);
    struct top_pen pen = top_pane_row(frame, box, (box->rows - TOP_BORDER_ROWS - rows) / 2);
    top_ring_draw(&ring, pen, rows, legend, sizeof legend);
    if (has_cuts) {
        raft_text_join(legend, sizeof legend, "  ", "%s cut link", frame->utf8 ? "×" : "x");
    }
    top_pane_note(frame, box, true, legend);
}

/* Takes the first rows of the room for a pane. */
static struct top_box take_rows(struct top_box *room, int rows)
{
    struct top_box box = *room;
    box.rows = MIN(rows, room->rows);
    room->y += box.rows;
    room->rows -= box.rows;
    return box;
}

/* Takes the first columns of the room for a pane. */
static struct top_box take_columns(struct top_box *room, int width)
{
    struct top_box box = *room;
    box.width = width;
    room->x += width;
    room->width -= width;
    return box;
}

static void draw_large(const struct top_model *model, struct top_frame *frame, struct top_box room)
{
    struct top_box box = take_columns(&room, room.width / 2);
    draw_ring(model, frame, &box);

    box = take_rows(&room, (int)model->view.nodes_count + TOP_BORDER_ROWS);
    top_pane_logs(model, frame, &box);

    if (model->scene.scene->shows_votes) {
        box = take_rows(&room, VOTES_ROWS);
        top_pane_votes(model, frame, &box);
    }
    top_pane_events(model, frame, &room);
}

/* The logs matter most, so they are the pane that a very small screen keeps. */
static void draw_small(const struct top_model *model, struct top_frame *frame, struct top_box room)
{
    uint32_t count = model->view.nodes_count;
    int ring_rows = top_ring_rows_min(count) + TOP_BORDER_ROWS;
    bool has_ring = room.width >= RING_WIDTH + LOGS_WIDTH_MIN && room.rows >= ring_rows;

    struct top_box logs = take_rows(&room, has_ring ? ring_rows : (int)count + TOP_BORDER_ROWS);
    if (has_ring) {
        const struct top_box ring = take_columns(&logs, MAX(RING_WIDTH, logs.width / 2));
        draw_ring(model, frame, &ring);
    }
    if (logs.rows > TOP_BORDER_ROWS) {
        top_pane_logs(model, frame, &logs);
    }

    if (room.rows < LOWER_ROWS_MIN) {
        return;
    }

    top_pane_function *draw = model->scene.scene->shows_votes ? top_pane_votes : top_pane_events;
    draw(model, frame, &room);
}

void top_scene_draw(const struct top_model *model, struct top_frame *frame)
{
    draw_title(&model->scene, frame);

    struct top_pen pen = top_pen_at(frame, 1, 1);
    pen.end--;
    struct top_flow caption = top_flow_at(pen, CAPTION_ROWS);
    top_flow_text(&caption, TOP_BOLD, model->caption);

    const struct top_box room = {.y = 1 + CAPTION_ROWS,
                                 .width = frame->width,
                                 .rows = MAX(frame->height - 2 - CAPTION_ROWS, 0)};
    if (room.width >= LARGE_WIDTH && room.rows >= LARGE_ROWS) {
        draw_large(model, frame, room);
    } else if (room.width >= LOGS_WIDTH_MIN) {
        draw_small(model, frame, room);
    }

    draw_keys(&model->scene, frame);
}
