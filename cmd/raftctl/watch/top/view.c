/* SPDX-License-Identifier: MIT
 *
 * Draws the whole dashboard into a frame: the panes, or a page that replaces them. Also tells
 * which data the panes need, and copies text from the screen.
 */
#include "top/view.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "top/panes.h"
#include "top/scenes.h"
#include "top/words.h"

/* Draws the panes, moved down by some rows. */
static void draw_panes(const struct top_model *model, struct top_frame *frame,
                       const struct top_layout *layout, int rows)
{
    static top_pane_function *const panes[TOP_PANE_COUNT] = {
        [TOP_PANE_NODES] = top_pane_nodes,       [TOP_PANE_ROLES] = top_pane_roles,
        [TOP_PANE_LOGS] = top_pane_logs,         [TOP_PANE_EVENTS] = top_pane_events,
        [TOP_PANE_MESSAGES] = top_pane_messages, [TOP_PANE_LINKS] = top_pane_links,
        [TOP_PANE_VOTES] = top_pane_votes,       [TOP_PANE_CHECKS] = top_pane_checks,
        [TOP_PANE_COMMITS] = top_pane_commits,   [TOP_PANE_FAILOVERS] = top_pane_failovers,
        [TOP_PANE_MOMENTS] = top_pane_moments,
    };

    /* From the top down, because a pane may cover the lower border of another one (layout.h). */
    for (int y = 0; y < layout->end; y++) {
        for (uint32_t i = 0; i < TOP_PANE_COUNT; i++) {
            struct top_box box = layout->boxes[i];
            if (box.rows == 0 || box.y != y) {
                continue;
            }

            box.y += rows;
            box.rows += box.lent_rows;
            panes[i](model, frame, &box);
            if (i == TOP_PANE_ROLES && layout->boxes[TOP_PANE_COMMITS].rows == 0) {
                top_pane_commits_line(model, frame, &box);
            }
        }
    }
}

/* Shows the summary and the explanation if the nodes leave room. The prompt covers the last row. */
static void draw_tiny(const struct top_model *model, struct top_frame *frame)
{
    int nodes = (int)model->view.nodes_count;
    int y = frame->height > nodes ? 1 : 0; /* the row of the first node */
    /* A box whose border lies just outside the rows for the nodes, and is not drawn. */
    struct top_box box = {.y = y - 1, .rows = frame->height - y + TOP_BORDER_ROWS};

    if (y > 0) {
        top_line_summary(model, frame);
    }

    top_pane_node_lines(model, frame, &box);
    top_line_why(model, frame, y + nodes, frame->height - y - nodes);

    if (top_line_prompt(model, frame, -1)) { /* Row -1 only tests whether there is a prompt. */
        top_frame_blank(frame, frame->height - 1);
        (void)top_line_prompt(model, frame, frame->height - 1);
    }
}

static void draw_main(const struct top_model *model, struct top_frame *frame)
{
    struct top_layout layout;
    top_layout_make(model, frame->width, frame->height, &layout);
    if (layout.is_tiny) {
        draw_tiny(model, frame);
    } else {
        bool has_prompt = top_line_prompt(model, frame, frame->height - 2);
        struct top_flow caption = top_flow_at(top_pen_at(frame, 1, layout.end), has_prompt ? 1 : 2);
        top_flow_text(&caption, TOP_BOLD, model->caption);
        if (!has_prompt && caption.pen.y == layout.end) {
            top_line_hidden(model, frame, frame->height - 2);
        }
        top_line_summary(model, frame);
        top_line_why(model, frame, 1, layout.why_rows);
        top_line_keys(model, frame, frame->height - 1);
    }

    draw_panes(model, frame, &layout, 0);

    if (top_model_is_frozen(model) && layout.boxes[TOP_PANE_MESSAGES].rows == 0 &&
        layout.boxes[TOP_PANE_EVENTS].rows > 0) {
        top_pane_waiting_line(model, frame, &layout.boxes[TOP_PANE_EVENTS]);
    }

    if (!layout.is_tiny) {
        top_line_paper(model, frame, layout.end - 1);
    }

    if (model->mode == TOP_MODE_DIALOG) {
        top_page_dialog(model, frame);
    }
}

static int draw_more(const struct top_model *model, struct top_frame *frame, int y)
{
    struct top_layout layout;
    top_layout_make(model, frame->width, frame->height, &layout);
    draw_panes(model, frame, &layout, y - 1);
    return layout.end + y - 1;
}

/* Adds a part of a row of the screen, without the blanks at its end. */
static void copy_row(struct top_pen pen, char *text, size_t bytes)
{
    size_t length = strlen(text);
    for (; pen.x < pen.end && length + TOP_CELL_BYTES < bytes; pen.x++) {
        length += top_cell_encode(top_frame_at(pen.frame, pen.x, pen.y), text + length);
    }

    while (length > 0 && text[length - 1] == ' ') {
        length--;
    }
    text[length] = '\0';
}

/* Draws the lines of the help that contain the search text, in either case. */
static int draw_found_help(const struct top_model *model, struct top_frame *frame, int y)
{
    struct top_frame all = {.utf8 = frame->utf8};
    top_frame_reset(&all, frame->width, TOP_FRAME_HEIGHT_MAX);
    int count = MIN(top_page_help(model, &all, 0), all.height);
    int first = y;

    for (int row = 0; row < count; row++) {
        char text[TOP_FRAME_WIDTH_MAX * TOP_CELL_BYTES] = "";
        copy_row(top_pen_at(&all, 0, row), text, sizeof text);
        if (strcasestr(text, model->search.text) == nullptr) {
            continue;
        }

        struct top_cell *cells = top_frame_at(frame, 0, y++);
        if (cells != nullptr) {
            memcpy(cells, top_frame_at(&all, 0, row), (size_t)all.width * sizeof *cells);
        }
    }
    top_frame_finish(&all);

    if (y == first) {
        struct top_pen pen = top_pen_at(frame, 1, y++);
        top_pen_text(&pen, TOP_PLAIN, "No line of the help contains this text.");
    }
    return y;
}

/* Draws a page that scrolls below its title. `draw` works like the top_page_*() functions. */
static void draw_page(const struct top_model *model, struct top_frame *frame, const char *title,
                      int (*draw)(const struct top_model *, struct top_frame *, int))
{
    int first = model->text.scroll; /* the first visible line, which goes to row 1 */

    /* The length of a page is known only after it is drawn. If it was scrolled too far, it is drawn
     * again. */
    int count = draw(model, frame, 1 - first) - 1 + first; /* all lines of the page */
    int rows = frame->height - 1;
    int scroll_max = count > rows ? count - rows : 0;

    if (first > scroll_max) {
        first = scroll_max;
        top_frame_reset(frame, frame->width, frame->height);
        (void)draw(model, frame, 1 - first); /* Its height is the same. */
    }
    frame->scroll_max = scroll_max;

    char keys[96] = "";
    if (scroll_max > 0) {
        snprintf(keys, sizeof keys, "  %d-%d of %d  j/k scroll", first + 1, first + rows, count);
    }
    raft_text_append(keys, sizeof keys, "%s  Esc back ",
                     model->mode == TOP_MODE_HELP ? "  / search" : "");

    struct top_pen pen = top_pen_at(frame, 0, 0);
    top_pen_format(&pen, TOP_BOLD | TOP_REVERSE, " %s%*s", title, frame->width, "");
    pen.x = frame->width - (int)strlen(keys);
    bool leaves_room_for_title = pen.x > frame->width / 3;
    top_pen_text(&pen, TOP_REVERSE, leaves_room_for_title ? keys : "");
}

void top_view_draw(const struct top_model *model, struct top_frame *frame, int width, int height)
{
    char title[TOP_TITLE_BYTES];
    model = top_past_shown(model);
    top_frame_reset(frame, width, height);
    if (model->mode == TOP_MODE_HELP && (model->is_searching || model->search.length > 0)) {
        raft_text_format(title, sizeof title, "Search the help: /%s%s", model->search.text,
                         model->is_searching ? "_" : "");
        draw_page(model, frame, title, draw_found_help);
    } else if (model->mode == TOP_MODE_HELP && !model->shows_all_keys) {
        draw_page(model, frame, "The basic keys", top_page_basics);
    } else if (model->mode == TOP_MODE_HELP) {
        draw_page(model, frame, "Keys and their commands", top_page_help);
    } else if (model->mode == TOP_MODE_INSPECT) {
        char clock[32];
        top_words_clock(model, model->real, false, clock, sizeof clock);
        snprintf(title, sizeof title, "n%u %s %s  (Left, Right: another node)", model->selected,
                 model->moment != nullptr ? "in the past, at" : "of",
                 model->moment != nullptr ? clock : model->name);
        draw_page(model, frame, title, top_page_node);
    } else if (model->mode == TOP_MODE_MORE) {
        draw_page(model, frame, "Links, votes, checks and messages", draw_more);
    } else if (model->mode == TOP_MODE_SCENES) {
        draw_page(model, frame, "Scenes from the Raft paper", top_scenes_page);
    } else if (model->mode == TOP_MODE_SCENE) {
        top_scene_draw(model->scene, frame);
    } else if (model->mode == TOP_MODE_TEXT) {
        draw_page(model, frame, model->text.title, top_page_text);
    } else {
        draw_main(model, frame);
    }

    if (model->notice[0] != '\0') {
        struct top_pen pen = top_pen_at(frame, 1, frame->height - 1);
        top_frame_blank(frame, pen.y);
        top_pen_text(&pen, TOP_YELLOW | TOP_BOLD, model->notice);
    }
}

void top_view_needs(const struct top_model *model, int width, int height, struct top_needs *needs)
{
    struct top_layout layout;
    top_layout_make(model, width, height, &layout);
    needs->held = top_model_is_frozen(model);
    needs->messages =
        !needs->held && model->past.number == 0 && layout.boxes[TOP_PANE_MESSAGES].rows > 0;
    needs->usage =
        model->mode == TOP_MODE_INSPECT || layout.boxes[TOP_PANE_NODES].width >= TOP_USAGE_WIDTH;
}

void top_view_copy(const struct top_model *model, struct top_frame *frame, char *text, size_t bytes)
{
    model = top_past_shown(model);
    const struct top_held *held = top_model_held(model);
    struct top_layout layout;
    top_layout_make(model, frame->width, frame->height, &layout);
    snprintf(text, bytes, "%s", model->mode == TOP_MODE_TEXT ? model->text.bytes : "");

    if (model->mode == TOP_MODE_HELD && held != nullptr) {
        snprintf(text, bytes, "n%u.%llu %s%s%s", held->node, (unsigned long long)held->message.id,
                 held->title, held->title[0] != '\0' ? ": " : "", held->message.text);
    }

    /* Finds the row of the selected node on the screen: it begins with ">". */
    for (int y = 0; y < frame->height && model->mode == TOP_MODE_NODES; y++) {
        struct top_pen pen = layout.is_tiny ? top_pen_at(frame, 0, y)
                                            : top_pane_row(frame, &layout.boxes[TOP_PANE_NODES], 0);
        pen.y = y;
        if (text[0] == '\0' && top_frame_at(frame, pen.x, y)->rune == '>') {
            pen.x += 2; /* skips the marks before the node */
            copy_row(pen, text, bytes);
        }
    }

    bool copies_screen = top_model_has_page(model) && model->mode != TOP_MODE_TEXT;
    for (int y = 0; y < frame->height && copies_screen; y++) {
        copy_row(top_pen_at(frame, 0, y), text, bytes);
        raft_text_append(text, bytes, "\n");
    }
}
