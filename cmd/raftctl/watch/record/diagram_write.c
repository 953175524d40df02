/* SPDX-License-Identifier: MIT
 *
 * Draws a diagram as SVG: sorts its items by time, packs them into rows, and writes the line of
 * each node, the arrows and the texts. A "lane" is the vertical line of a node.
 * diagram_internal.h has the sizes in pixels.
 */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "record/diagram_internal.h"

static int compare_items(const void *a, const void *b)
{
    const struct drawn_item *one = a;
    const struct drawn_item *other = b;
    if (one->time != other->time) {
        return one->time < other->time ? -1 : 1;
    }
    return one->order < other->order ? -1 : 1;
}

/* What is in one row: an item on each line, and a text in each gap beside the lines. */
struct row {
    const struct drawn_item *lanes[RAFT_NODES_MAX];
    const struct drawn_item *gaps[RAFT_NODES_MAX + 1]; /* from left to right */
};

/* Is it the same message to another node? */
static bool is_broadcast(const struct diagram *diagram, const struct drawn_item *one,
                         const struct drawn_item *other)
{
    const struct arrow *a = &diagram->arrows[one->arrow];
    const struct arrow *b = &diagram->arrows[other->arrow];
    return one->kind == SENT && other->kind == SENT && a->from == b->from && a->type == b->type &&
           a->count == b->count && strcmp(a->text, b->text) == 0;
}

/* Returns the gap beside the line of a node in which the text of this item stands. */
static const struct drawn_item **find_gap(const struct diagram *diagram, struct row *row,
                                          const struct drawn_item *item)
{
    const struct arrow *arrow = &diagram->arrows[item->arrow];
    bool is_left = item->kind == SENT && arrow->to < arrow->from;
    return &row->gaps[item->lane + (is_left ? 0 : 1)];
}

/* Does the item fit into this row, whose number is row_number? A message must arrive in a later row
 * than that in which it was sent. */
static bool has_room(const struct diagram *diagram, struct row *row, uint32_t row_number,
                     const struct drawn_item *item)
{
    const struct drawn_item *on_lane = row->lanes[item->lane];
    const struct drawn_item *in_gap = *find_gap(diagram, row, item);
    bool is_free = on_lane == nullptr || (diagram->is_tight && on_lane->kind == RECEIVED);
    if (item->kind == RECEIVED) {
        return is_free && diagram->arrows[item->arrow].begin < row_number;
    }
    return (is_free || is_broadcast(diagram, on_lane, item)) &&
           (in_gap == nullptr || is_broadcast(diagram, in_gap, item));
}

/* Items that follow each other share a row if they do not cover each other. Returns the number of
 * rows. */
static uint32_t place_items(struct diagram *diagram)
{
    struct row row = {.lanes = {nullptr}};
    uint32_t row_number = 0;
    for (uint32_t i = 0; i < diagram->items_count; i++) {
        struct drawn_item *item = &diagram->items[i];

        /* A comment gets a separate row. */
        bool is_alone = item->kind == COMMENT || (i > 0 && item[-1].kind == COMMENT);
        if (i > 0 && (is_alone || !has_room(diagram, &row, row_number, item))) {
            row = (struct row){.lanes = {nullptr}};
            row_number++;
        }

        item->row = row_number;
        if (item->kind == COMMENT) {
            continue;
        }

        row.lanes[item->lane] = item;
        if (item->kind == RECEIVED) {
            diagram->arrows[item->arrow].end = row_number;
            continue;
        }

        *find_gap(diagram, &row, item) = item;
        if (item->kind == SENT) {
            diagram->arrows[item->arrow].begin = row_number;
        }
    }
    return row_number + 1;
}

static uint32_t lane_x(uint32_t lane)
{
    return LEFT + LANE / 2 + lane * LANE;
}

/* Packs the rows tighter if the diagram then fits one page. Returns their number. */
static uint32_t choose_rows(struct diagram *diagram)
{
    uint32_t rows = place_items(diagram);
    diagram->row_height = ROW;
    if ((rows + 1) * ROW <= PAGE) {
        return rows;
    }

    diagram->is_tight = true;
    rows = place_items(diagram);
    uint32_t height = PAGE / (rows + 1);
    if (height >= ROW_LEAST) {
        diagram->row_height = height < ROW ? height : ROW;
        return rows;
    }

    diagram->is_tight = false; /* It needs several pages anyway. */
    return place_items(diagram);
}

static uint32_t row_y(const struct diagram *diagram, uint32_t row)
{
    return TOP + (row + 1) * diagram->row_height;
}

/* Writes a text with the escapes of XML, and then `markup` as it is. */
static void write_text(FILE *file, const char *text, const char *markup)
{
    for (const char *end = text + strlen(text); text < end;) {
        uint32_t code = 0;
        size_t bytes = raft_text_decode((const uint8_t *)text, (size_t)(end - text), &code);
        if (strchr("<>&\"'", *text) != nullptr) {
            fprintf(file, "&#%d;", *text);
        } else if (bytes == 0 || code < ' ' || code == 0x7f || code == 0xfffe || code == 0xffff) {
            fputs("&#65533;", file); /* XML does not allow these. */
        } else {
            fwrite(text, 1, bytes, file);
        }
        text += bytes != 0 ? bytes : 1;
    }
    fputs(markup, file);
}

static void write_head(const struct diagram *diagram, uint32_t height, FILE *file)
{
    uint32_t width = LEFT + diagram->lanes * LANE + MARGIN;
    fprintf(file,
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%u\" height=\"%u\" "
            "viewBox=\"0 0 %u %u\" font-family=\"sans-serif\" font-size=\"12\">\n<title>",
            width, height, width, height);
    write_text(file, diagram->title, "</title>\n");
    fputs("<style>\n"
          "text{fill:#1f2933}.time{fill:#7b8794;font-size:10px;text-anchor:end}\n"
          ".name{font-size:15px;font-weight:bold;text-anchor:middle}\n"
          ".follower{stroke:#9aa5b1;stroke-width:2}.candidate{stroke:#e67700;stroke-width:6}\n"
          ".leader{stroke:#2b8a3e;stroke-width:8}.down{stroke:#c92a2a;stroke-dasharray:2 5}\n"
          ".append{stroke:#1864ab}.reply{stroke:#74a9d8}.vote{stroke:#e67700}\n"
          ".lost{stroke:#c92a2a;stroke-dasharray:5 3}.arrow{fill:none;stroke-width:1.6}\n"
          ".unseen,.unknown{stroke:#7b8794;stroke-dasharray:2 3}\n"
          ".label{font-size:10px;text-anchor:middle;paint-order:stroke;stroke:#fff;"
          "stroke-width:3px}\n"
          ".note{font-size:11px;font-weight:bold;paint-order:stroke;stroke:#fff;stroke-width:4px}\n"
          ".comment{font-size:13px;font-weight:bold}\n"
          "</style>\n<defs>\n",
          file);

    static const char *const heads[][2] = {
        {"append", "#1864ab"}, {"reply", "#74a9d8"}, {"vote", "#e67700"}};
    for (size_t i = 0; i < sizeof heads / sizeof heads[0]; i++) {
        fprintf(file,
                "<marker id=\"%s\" viewBox=\"0 0 8 8\" refX=\"8\" refY=\"4\" markerWidth=\"7\" "
                "markerHeight=\"7\" orient=\"auto\"><path d=\"M0 0L8 4L0 8z\" fill=\"%s\"/>"
                "</marker>\n",
                heads[i][0], heads[i][1]);
    }

    fputs("</defs>\n<rect width=\"100%\" height=\"100%\" fill=\"#fff\"/>\n", file);
    fprintf(file, "<text x=\"%d\" y=\"28\" class=\"note\">", MARGIN / 2);
    write_text(file, diagram->title, "</text>\n");
}

/* Draws a node's line piece by piece, from one change of its role to the next. A restarted node may
 * send and receive before the supervisor reports that it is up. The last pass of the loop has no
 * item, and draws the piece down to the bottom. */
static void write_lane(const struct diagram *diagram, uint32_t lane, uint32_t rows, FILE *file)
{
    enum raft_timeline_state state = diagram->states[lane];
    uint32_t x = lane_x(lane);
    uint32_t y = TOP;

    fprintf(file, "<text x=\"%u\" y=\"%d\" class=\"name\">", x, TOP - 26);
    write_text(file, diagram->names[lane], "</text>\n");
    fprintf(file, "<text x=\"%u\" y=\"%d\" class=\"label\">%s</text>\n", x, TOP - 10,
            raft_timeline_role_name(state));

    for (uint32_t i = 0; i <= diagram->items_count; i++) {
        const struct drawn_item *item = i < diagram->items_count ? &diagram->items[i] : nullptr;
        bool is_role = item != nullptr && item->kind == ROLE;
        bool is_up_again =
            item != nullptr && is_stopped(state) && (item->kind == SENT || item->kind == RECEIVED);
        if (item != nullptr && (item->lane != lane || (!is_role && !is_up_again))) {
            continue;
        }

        uint32_t end = row_y(diagram, item != nullptr ? item->row : rows);
        fprintf(file, "<path class=\"%s\" d=\"M%u %uV%u\"/>\n",
                is_stopped(state) ? "down" : raft_timeline_role_name(state), x, y, end);
        y = end;
        state = is_role ? item->state : RAFT_TIMELINE_UNKNOWN;
    }
}

static void write_arrow(const struct diagram *diagram, const struct arrow *arrow, FILE *file)
{
    bool is_vote = arrow->type == RAFT_MESSAGE_VOTE || arrow->type == RAFT_MESSAGE_VOTE_REPLY ||
                   arrow->type == RAFT_MESSAGE_TIMEOUT_NOW;
    bool is_reply =
        arrow->type == RAFT_MESSAGE_APPEND_REPLY || arrow->type == RAFT_MESSAGE_READ_REPLY;
    const char *class = "append";
    if (is_vote) {
        class = "vote";
    } else if (is_reply) {
        class = "reply";
    }

    int x1 = (int)lane_x(arrow->from);
    int x2 = (int)lane_x(arrow->to);
    int direction = x2 > x1 ? 1 : -1;
    int y1 = (int)row_y(diagram, arrow->begin);
    int y2 = (int)row_y(diagram, arrow->end);

    /* The arrow keeps a distance from both lines. */
    x1 += direction * CROSS;
    x2 -= direction * CROSS;

    if (arrow->is_lost) { /* It ends after 3/5 of the way. */
        x2 = x1 + (x2 - x1) * 3 / 5;
        y2 = y1 + ROW / 2;
    }

    if (arrow->is_unknown) {
        fprintf(file, "<path class=\"arrow unseen\" d=\"M%d %dL%d %d\"/>\n", x1, y1, x2, y2);
    } else if (arrow->is_lost) {
        fprintf(file,
                "<path class=\"arrow lost\" d=\"M%d %dL%d %dm-%d -%dl%d %dm0 -%dl-%d %d\"/>\n", x1,
                y1, x2, y2, CROSS, CROSS, 2 * CROSS, 2 * CROSS, 2 * CROSS, 2 * CROSS, 2 * CROSS);
    } else {
        fprintf(file, "<path class=\"arrow %s\" marker-end=\"url(#%s)\" d=\"M%d %dL%d %d\"/>\n",
                class, class, x1, y1, x2, y2);
    }
}

/* Does an earlier arrow leave this node in the same row and direction? Then both share its text. */
static bool shares_label(const struct diagram *diagram, uint32_t i)
{
    const struct arrow *arrow = &diagram->arrows[i];
    for (uint32_t j = i; j > 0; j--) {
        const struct arrow *other = &diagram->arrows[j - 1];
        if (other->from == arrow->from && other->begin == arrow->begin &&
            (other->to > other->from) == (arrow->to > arrow->from)) {
            return true;
        }
    }
    return false;
}

static void write_label(const struct diagram *diagram, const struct arrow *arrow, FILE *file)
{
    int direction = arrow->to > arrow->from ? 1 : -1;
    int x = (int)lane_x(arrow->from) + direction * (CROSS + LANE / 2);
    fprintf(file, "<text x=\"%d\" y=\"%d\" class=\"label\">%s: ", x,
            (int)row_y(diagram, arrow->begin) - 3, raft_message_type_name(arrow->type));
    write_text(file, arrow->text, "");
    if (arrow->count > 1) {
        fprintf(file, " (%u times)", arrow->count);
    }
    fputs("</text>\n", file);
}

/* Writes a comment, or else the time of a new row and the text of a role or a commit. */
static void write_item(const struct diagram *diagram, uint32_t i, FILE *file)
{
    const struct drawn_item *item = &diagram->items[i];
    uint64_t begin = diagram->begin != UINT64_MAX ? diagram->begin : diagram->items[0].time;
    uint32_t y = row_y(diagram, item->row) + 4;

    if (item->kind == COMMENT) {
        fprintf(file, "<text x=\"%d\" y=\"%u\" class=\"comment\">", LEFT, y);
        write_text(file, item->text, "</text>\n");
        return;
    }

    if (i == 0 || item[-1].row != item->row) {
        fprintf(file, "<text x=\"%d\" y=\"%u\" class=\"time\">%.2f ms</text>\n", LEFT - 20, y - 1,
                (double)(item->time - begin) / 1e6);
    }

    if (item->kind == ROLE || item->kind == COMMIT) {
        fprintf(file, "<text x=\"%u\" y=\"%u\" class=\"note\">%s</text>\n", lane_x(item->lane) + 10,
                y, item->text);
    }
}

void diagram_write(struct diagram *diagram, FILE *file)
{
    uint32_t count = diagram->items_count;
    qsort(diagram->items, count, sizeof *diagram->items, compare_items);
    uint32_t rows = choose_rows(diagram);

    write_head(diagram, row_y(diagram, rows) + MARGIN, file);
    for (uint32_t lane = 0; lane < diagram->lanes; lane++) {
        write_lane(diagram, lane, rows, file);
    }

    /* SVG paints in the order of the text, so backgrounds come before arrows, and labels last. */
    for (uint32_t i = 0; i < count; i++) {
        if (diagram->items[i].kind == COMMENT) {
            fprintf(file, "<rect y=\"%u\" width=\"100%%\" height=\"%d\" fill=\"#f1f3f5\"/>\n",
                    row_y(diagram, diagram->items[i].row) - ROW / 2, ROW);
        }
    }
    for (uint32_t i = 0; i < diagram->arrows_count; i++) {
        write_arrow(diagram, &diagram->arrows[i], file);
    }
    for (uint32_t i = 0; i < diagram->arrows_count; i++) {
        if (!shares_label(diagram, i)) {
            write_label(diagram, &diagram->arrows[i], file);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        write_item(diagram, i, file);
    }

    fputs("</svg>\n", file);
}
