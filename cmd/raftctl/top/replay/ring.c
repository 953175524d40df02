/* SPDX-License-Identifier: MIT
 *
 * Draws the ring in layers: the nodes, the heads of the arrows, their labels, and their lines. A
 * layer uses only the cells that are still blank, so nothing covers a name or a word.
 */
#include "top/replay/ring.h"

#include <math.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"

enum { STATUS_WIDTH = 14, BRAILLE = 0x2800 };

#define CELL_ASPECT 2.0 /* height of a cell by its width */
#define STRETCH_MAX 5.5 /* horizontal radius in columns by the vertical radius in rows */
#define LANE_OFFSET 0.8 /* columns between the middle of a link and each of its two directions */

/* In cells. The middle of a cell is at .5. */
struct point {
    double x;
    double y;
};

struct canvas {
    const struct top_ring *ring;
    struct top_pen pen; /* the upper left corner */
    int rows;
    struct point places[TOP_RING_NODES_MAX];
};

/* The part of the line between two nodes that the nodes do not cover. */
struct ring_path {
    struct point from;
    struct point to;
    int samples; /* enough to meet every Braille dot */
};

void top_ring_add(struct top_ring *ring, struct top_ring_arrow arrow)
{
    if (ring->arrows_count < TOP_RING_ARROWS_MAX) {
        ring->arrows[ring->arrows_count++] = arrow;
    }
}

int top_ring_rows_min(uint32_t nodes_count)
{
    if (nodes_count <= 3) {
        return 7;
    }
    return MAX(9, (int)nodes_count + 1);
}

/* Returns NULL outside of the canvas. */
static struct top_cell *find_cell(const struct canvas *canvas, struct point at)
{
    int x = (int)floor(at.x);
    int y = (int)floor(at.y);
    const struct top_pen *pen = &canvas->pen;
    bool is_inside = x >= pen->x && x < pen->end && y >= pen->y && y < pen->y + canvas->rows;
    return is_inside ? top_frame_at(pen->frame, x, y) : NULL;
}

/* The blanks within a text have a style, so they are not free. */
static bool is_free(const struct canvas *canvas, struct point at)
{
    const struct top_cell *cell = find_cell(canvas, at);
    return cell != NULL && cell->rune == ' ' && cell->style == TOP_PLAIN;
}

static int find_left(const struct canvas *canvas, struct point middle, int length)
{
    int left = (int)floor(middle.x) - length / 2;
    return MAX(canvas->pen.x, MIN(left, canvas->pen.end - length));
}

static void write_centred(const struct canvas *canvas, struct point middle, uint8_t style,
                          const char *text)
{
    struct top_pen pen = canvas->pen;
    pen.x = find_left(canvas, middle, (int)strlen(text));
    pen.y = (int)floor(middle.y);
    top_pen_text(&pen, style, text);
}

/* -- nodes ------------------------------------------------------------------------------------- */

/* The first and the last row are left for the statuses. */
static void draw_nodes(struct canvas *canvas)
{
    uint32_t count = canvas->ring->nodes_count;
    double turn = 2 * M_PI / count;
    double lowest = cos(turn * floor(count / 2.0));
    double widest = count > 2 ? sin(turn * round(count / 4.0)) : 1;

    int width = canvas->pen.end - canvas->pen.x;
    double radius_y = (canvas->rows - 3) / (1 - lowest);
    double radius_x = fmin((width - STATUS_WIDTH) / 2.0 / widest, STRETCH_MAX * radius_y);

    for (uint32_t i = 0; i < count; i++) {
        const struct top_ring_node *node = &canvas->ring->nodes[i];
        struct point *place = &canvas->places[i];
        place->x = canvas->pen.x + floor(width / 2.0) + round(radius_x * sin(turn * i)) + 0.5;
        place->y = canvas->pen.y + 1 + round(radius_y * (1 - cos(turn * i))) + 0.5;

        /* The brackets outline a node where reverse video is not shown, as in a copy. */
        char name[24];
        snprintf(name, sizeof name, canvas->pen.frame->utf8 ? " n%u " : "[n%u]", node->id);
        write_centred(canvas, *place, node->style | TOP_REVERSE, name);

        bool is_upper = cos(turn * i) > 0.4;
        const struct point status = {place->x, place->y + (is_upper ? -1 : 1)};
        write_centred(canvas, status, node->status_style, node->status);
    }
}

/* -- arrows ------------------------------------------------------------------------------------ */

static struct point find_point(const struct ring_path *path, double share)
{
    return (struct point){path->from.x + (path->to.x - path->from.x) * share,
                          path->from.y + (path->to.y - path->from.y) * share};
}

static bool has_oncoming(const struct top_ring *ring, const struct top_ring_arrow *arrow)
{
    for (uint32_t i = 0; i < ring->arrows_count; i++) {
        if (ring->arrows[i].from == arrow->to && ring->arrows[i].to == arrow->from) {
            return true;
        }
    }
    return false;
}

/* Returns the share of the way at which a line from one end has left the texts of that node. */
static double find_exit(const struct canvas *canvas, const struct ring_path *path, bool is_from_end)
{
    double exit = 0;
    for (int i = 0; i < path->samples * 2 / 5; i++) {
        double share = (double)i / path->samples;
        struct point at = find_point(path, is_from_end ? 1 - share : share);
        struct point end = is_from_end ? path->to : path->from;

        bool is_near = fabs(at.y - end.y) < 1.5 && fabs(at.x - end.x) < STATUS_WIDTH / 2.0 + 1;
        if (is_near && !is_free(canvas, at)) {
            exit = (i + 1.0) / path->samples;
        }
    }
    return exit;
}

/* Call it while only the nodes are drawn. */
static struct ring_path find_path(const struct canvas *canvas, const struct top_ring_arrow *arrow)
{
    struct ring_path path = {canvas->places[arrow->from], canvas->places[arrow->to], 0};
    double across = path.to.x - path.from.x;
    double down = (path.to.y - path.from.y) * CELL_ASPECT;
    double length = fmax(hypot(across, down), 1);
    path.samples = (int)(4 * length);

    /* Opposite arrows keep to their right. */
    if (has_oncoming(canvas->ring, arrow)) {
        struct point shift = {-down / length * LANE_OFFSET,
                              across / length * LANE_OFFSET / CELL_ASPECT};
        path.from = (struct point){path.from.x + shift.x, path.from.y + shift.y};
        path.to = (struct point){path.to.x + shift.x, path.to.y + shift.y};
    }

    return (struct ring_path){find_point(&path, find_exit(canvas, &path, false)),
                              find_point(&path, 1 - find_exit(canvas, &path, true)), path.samples};
}

static uint32_t choose_head(const struct top_ring_arrow *arrow, const struct ring_path *path,
                            bool utf8)
{
    double across = path->to.x - path->from.x;
    double down = (path->to.y - path->from.y) * CELL_ASPECT;
    if (arrow->is_lost) {
        return utf8 ? U'×' : 'x';
    }

    if (fabs(across) > fabs(down)) {
        const uint32_t *heads = utf8 ? U"◄►" : U"<>";
        return across < 0 ? heads[0] : heads[1];
    }

    const uint32_t *heads = utf8 ? U"▲▼" : U"^v";
    return down < 0 ? heads[0] : heads[1];
}

/* A head that would cover another one stays behind it. Returns the share of the way to the head. */
static double draw_head(const struct canvas *canvas, const struct top_ring_arrow *arrow,
                        const struct ring_path *path)
{
    for (int i = (int)(arrow->share * path->samples); i >= 0; i--) {
        double share = (double)i / path->samples;
        if (is_free(canvas, find_point(path, share))) {
            *find_cell(canvas, find_point(path, share)) =
                (struct top_cell){.rune = choose_head(arrow, path, canvas->pen.frame->utf8),
                                  .style = arrow->is_lost ? TOP_RED | TOP_BOLD : arrow->style};
            return share;
        }
    }
    return 0;
}

/* A word needs a free cell on each side. */
static bool has_room(const struct canvas *canvas, struct point middle, int length)
{
    int margin = length > 1 ? 1 : 0;
    int left = find_left(canvas, middle, length);
    for (int x = left - margin; x < left + length + margin; x++) {
        if (!is_free(canvas, (struct point){x, middle.y})) {
            return false;
        }
    }
    return true;
}

/* Writes a text behind the head, as near to its usual place as possible. It is on the line, or so
 * many columns beside it. */
static bool write_label(const struct canvas *canvas, const struct top_ring_arrow *arrow,
                        const struct ring_path *path, const char *text, int aside)
{
    enum { TRIES = 24 };
    double usual = arrow->share * (arrow->is_answer ? 0.4 : 0.55);
    for (int i = 0; i < TRIES; i++) {
        double distance = ceil(i / 2.0) / TRIES;
        double share = i % 2 == 0 ? usual - distance : usual + distance;
        struct point at = find_point(path, share);
        at.x += aside;

        if (share >= 0 && share <= arrow->share && has_room(canvas, at, (int)strlen(text))) {
            write_centred(canvas, at, arrow->style, text);
            return true;
        }
    }
    return false;
}

/* A short link with several messages has no room for all marks on its line. */
static bool write_mark(const struct canvas *canvas, const struct top_ring_arrow *arrow,
                       const struct ring_path *path)
{
    static const int asides[] = {0, 1, -1, 2, -2};
    const char text[] = {arrow->mark, '\0'};
    for (size_t i = 0; i < sizeof asides / sizeof asides[0]; i++) {
        if (write_label(canvas, arrow, path, text, asides[i])) {
            return true;
        }
    }
    return false;
}

static void draw_line(const struct canvas *canvas, const struct top_ring_arrow *arrow,
                      const struct ring_path *path, double end)
{
    static const uint8_t dots[2][4] = {{0x01, 0x02, 0x04, 0x40}, {0x08, 0x10, 0x20, 0x80}};
    bool is_steep = fabs(path->to.y - path->from.y) * CELL_ASPECT > fabs(path->to.x - path->from.x);
    bool utf8 = canvas->pen.frame->utf8;

    /* One dot in each column or row of dots gives a line of even weight. */
    double span = is_steep ? 4 * (path->to.y - path->from.y) : 2 * (path->to.x - path->from.x);
    double count = fmax(1, round(fabs(span) / (utf8 ? 1 : 2)));

    for (int i = 0; i <= (int)(end * count); i++) {
        struct point at = find_point(path, i / count);
        struct top_cell *cell = find_cell(canvas, at);
        bool has_dots = cell != NULL && (cell->rune & ~0xffU) == BRAILLE;
        if (cell == NULL || (!has_dots && !is_free(canvas, at))) {
            continue;
        }

        uint32_t dot = dots[(int)(fmod(at.x, 1) * 2)][(int)(fmod(at.y, 1) * 4)];
        cell->rune = utf8 ? (has_dots ? cell->rune : BRAILLE) | dot : '.';
        cell->style = arrow->style;
    }
}

static void draw_label(const struct canvas *canvas, const struct top_ring_arrow *arrow,
                       const struct ring_path *path, char *legend, size_t legend_bytes)
{
    /* With more arrows than this, words would hide the lines. */
    const struct top_ring *ring = canvas->ring;
    bool is_crowded = (int)ring->arrows_count > canvas->rows;
    if (!is_crowded && write_label(canvas, arrow, path, arrow->label, 0)) {
        return;
    }

    /* An arrow that has just left has room for its word a moment later. */
    if (arrow->share < TOP_RING_WAITING && !is_crowded) {
        return;
    }

    char entry[32];
    snprintf(entry, sizeof entry, "%c %s", arrow->mark, arrow->label);
    if (write_mark(canvas, arrow, path) && strstr(legend, entry) == NULL) {
        raft_text_join(legend, legend_bytes, "  ", "%s", entry);
    }
}

void top_ring_draw(const struct top_ring *ring, struct top_pen pen, int rows, char *legend,
                   size_t legend_bytes)
{
    struct canvas canvas = {.ring = ring, .pen = pen, .rows = rows};
    struct ring_path paths[TOP_RING_ARROWS_MAX];
    double ends[TOP_RING_ARROWS_MAX];
    uint32_t count = ring->arrows_count;
    legend[0] = '\0';

    draw_nodes(&canvas);
    for (uint32_t i = 0; i < count; i++) {
        paths[i] = find_path(&canvas, &ring->arrows[i]);
    }

    for (uint32_t i = 0; i < count; i++) {
        ends[i] = draw_head(&canvas, &ring->arrows[i], &paths[i]);
    }
    for (uint32_t i = 0; i < count; i++) {
        draw_label(&canvas, &ring->arrows[i], &paths[i], legend, legend_bytes);
    }
    for (uint32_t i = 0; i < count; i++) {
        draw_line(&canvas, &ring->arrows[i], &paths[i], ends[i]);
    }
}
