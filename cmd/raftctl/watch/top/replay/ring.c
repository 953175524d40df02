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

constexpr int STATUS_WIDTH = 14;
constexpr int PAIR_WIDTH_MAX = 56;
constexpr int BRAILLE = 0x2800;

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
    struct point places[TOP_RING_CLIENT + 1];
};

/* The part of the line between two nodes that the nodes do not cover. */
struct ring_path {
    struct point from;
    struct point to;
    int samples; /* enough to meet every Braille dot */
};

uint8_t top_ring_style(uint8_t tone)
{
    static const uint8_t styles[RAFT_TONE_RIVAL + RAFT_TONE_RIVALS] = {
        [RAFT_TONE_PLAIN] = TOP_PLAIN,       [RAFT_TONE_FAINT] = TOP_DIM,
        [RAFT_TONE_GOOD] = TOP_GREEN,        [RAFT_TONE_BAD] = TOP_RED,
        [RAFT_TONE_PAUSED] = TOP_MAGENTA,    [RAFT_TONE_DATA] = TOP_CYAN,
        [RAFT_TONE_RIVAL] = TOP_YELLOW,      [RAFT_TONE_RIVAL + 1] = TOP_BLUE,
        [RAFT_TONE_RIVAL + 2] = TOP_MAGENTA, [RAFT_TONE_RIVAL + 3] = TOP_CYAN};
    uint8_t style = styles[tone & ~RAFT_TONE_STRONG];
    return (tone & RAFT_TONE_STRONG) != 0 ? style | TOP_BOLD : style;
}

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
    return nodes_count <= 9 ? 9 : (int)nodes_count + 1;
}

/* Returns nullptr outside of the canvas. */
static struct top_cell *find_cell(const struct canvas *canvas, struct point at)
{
    int x = (int)floor(at.x);
    int y = (int)floor(at.y);
    const struct top_pen *pen = &canvas->pen;
    bool is_inside = x >= pen->x && x < pen->end && y >= pen->y && y < pen->y + canvas->rows;
    return is_inside ? top_frame_at(pen->frame, x, y) : nullptr;
}

/* The blanks within a text have a style, so they are not free. */
static bool is_free(const struct canvas *canvas, struct point at)
{
    const struct top_cell *cell = find_cell(canvas, at);
    return cell != nullptr && cell->rune == ' ' && cell->style == TOP_PLAIN;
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
static void place_nodes(struct canvas *canvas)
{
    uint32_t count = canvas->ring->nodes_count;
    int width = canvas->pen.end - canvas->pen.x;
    double middle = canvas->pen.x + floor(width / 2.0) + 0.5;
    double top = canvas->pen.y + 1.5;

    if (canvas->ring->is_pair) {
        double radius = floor(MIN(width - STATUS_WIDTH, PAIR_WIDTH_MAX) / 2.0);
        canvas->places[0] = (struct point){middle - radius, top};
        canvas->places[1] = (struct point){middle + radius, top};
        return;
    }

    double turn = 2 * M_PI / count;
    double lowest = count > 1 ? cos(turn * floor(count / 2.0)) : -1;
    double widest = count > 2 ? sin(turn * round(count / 4.0)) : 1;
    double radius_y = (canvas->rows - 3) / (1 - lowest);
    double radius_x = fmin((width - STATUS_WIDTH) / 2.0 / widest, STRETCH_MAX * radius_y);

    for (uint32_t i = 0; i < count; i++) {
        canvas->places[i] = (struct point){middle + round(radius_x * sin(turn * i)),
                                           top + round(radius_y * (1 - cos(turn * i)))};
    }

    /* Two nodes are above each other, so the middle has no room for the client's arrows. */
    double aside = count <= 2 ? floor(radius_x) : 0;
    canvas->places[TOP_RING_CLIENT] = (struct point){middle - aside, top + round(radius_y)};
}

/* The brackets outline a node where reverse video is not shown, as in a copy. */
static void draw_name(const struct canvas *canvas, struct point place, uint8_t style,
                      const char *name, const char *note)
{
    struct top_pen pen = canvas->pen;
    pen.x = find_left(canvas, place, (int)(strlen(name) + 2 + strlen(note)));
    pen.y = (int)floor(place.y);
    top_pen_format(&pen, style | TOP_REVERSE, pen.frame->utf8 ? " %s " : "[%s]", name);
    top_pen_text(&pen, TOP_BOLD, note);
}

static void draw_nodes(const struct canvas *canvas)
{
    const struct top_ring *ring = canvas->ring;
    for (uint32_t i = 0; i < ring->nodes_count; i++) {
        const struct top_ring_node *node = &ring->nodes[i];
        struct point place = canvas->places[i];
        char name[16];
        snprintf(name, sizeof name, "n%u", node->id);
        draw_name(canvas, place, node->style, name, node->note);

        bool is_upper = ring->is_pair || cos(2 * M_PI * i / ring->nodes_count) > 0.4;
        place.y += is_upper ? -1 : 1;
        write_centred(canvas, place, node->status_style, node->status);
    }

    for (uint32_t i = 0; i < ring->arrows_count; i++) {
        if (ring->arrows[i].from == TOP_RING_CLIENT || ring->arrows[i].to == TOP_RING_CLIENT) {
            draw_name(canvas, canvas->places[TOP_RING_CLIENT], TOP_YELLOW, "client", "");
        }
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
            *find_cell(canvas, find_point(path, share)) = (struct top_cell){
                .rune = choose_head(arrow, path, canvas->pen.frame->utf8),
                .style = arrow->is_lost ? TOP_RED | TOP_BOLD : top_ring_style(arrow->look.tone)};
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
    constexpr int TRIES = 24;
    double usual = arrow->share * (arrow->look.is_answer ? 0.4 : 0.55);
    for (int i = 0; i < TRIES; i++) {
        double distance = ceil(i / 2.0) / TRIES;
        double share = i % 2 == 0 ? usual - distance : usual + distance;
        struct point at = find_point(path, share);
        at.x += aside;

        if (share >= 0 && share <= arrow->share && has_room(canvas, at, (int)strlen(text))) {
            write_centred(canvas, at, top_ring_style(arrow->look.tone), text);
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
    const char text[] = {arrow->look.mark, '\0'};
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
        bool has_dots = cell != nullptr && (cell->rune & ~0xffU) == BRAILLE;
        if (cell == nullptr || (!has_dots && !is_free(canvas, at))) {
            continue;
        }

        uint32_t dot = dots[(int)(fmod(at.x, 1) * 2)][(int)(fmod(at.y, 1) * 4)];
        cell->rune = utf8 ? (has_dots ? cell->rune : BRAILLE) | dot : '.';
        cell->style = top_ring_style(arrow->look.tone);
    }
}

static void draw_label(const struct canvas *canvas, const struct top_ring_arrow *arrow,
                       const struct ring_path *path, char *legend, size_t legend_bytes)
{
    if (arrow->look.label[0] == '\0') {
        return;
    }

    /* With more arrows than this, words would hide the lines. */
    const struct top_ring *ring = canvas->ring;
    bool is_crowded = (int)ring->arrows_count > canvas->rows;
    if (!is_crowded && write_label(canvas, arrow, path, arrow->look.label, 0)) {
        return;
    }

    /* An arrow that has just left has room for its word a moment later. */
    if (arrow->share < TOP_RING_WAITING && !is_crowded) {
        return;
    }

    char entry[RAFT_SCRIPT_LABEL + 2];
    snprintf(entry, sizeof entry, "%c %s", arrow->look.mark, arrow->look.label);
    if (write_mark(canvas, arrow, path) && strstr(legend, entry) == nullptr) {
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

    place_nodes(&canvas);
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
        draw_line(&canvas, &ring->arrows[i], &paths[i], ring->arrows[i].is_link ? 1 : ends[i]);
    }
}
