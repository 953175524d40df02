/* SPDX-License-Identifier: MIT
 *
 * Writes text into the dashboard's grid of cells. A rune is a Unicode code point, a pen is a
 * position for writing, and a flow is a pen that wraps words.
 */
#include "top/frame.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>

#include "base/array.h"
#include "base/text.h"

static int clamp_size(int value, int max)
{
    return value < 1 ? 1 : value > max ? max : value;
}

void top_frame_reset(struct top_frame *frame, int width, int height)
{
    frame->width = clamp_size(width, TOP_FRAME_WIDTH_MAX);
    frame->height = clamp_size(height, TOP_FRAME_HEIGHT_MAX);
    frame->cursor_x = -1;
    frame->cursor_y = -1;
    frame->scroll_max = 0;
    size_t count = (size_t)frame->width * (size_t)frame->height;
    frame->cells = raft_array_reserve(frame->cells, &frame->cells_max, count, sizeof *frame->cells);
    for (size_t i = 0; i < count; i++) {
        frame->cells[i] = (struct top_cell){.rune = ' '};
    }
}

void top_frame_finish(struct top_frame *frame)
{
    free(frame->cells);
    *frame = (struct top_frame){0};
}

struct top_cell *top_frame_at(const struct top_frame *frame, int x, int y)
{
    if (x < 0 || y < 0 || x >= frame->width || y >= frame->height) {
        return NULL;
    }
    return &frame->cells[(size_t)y * (size_t)frame->width + (size_t)x];
}

void top_frame_print(const struct top_frame *frame, FILE *file)
{
    for (int y = 0; y < frame->height; y++) {
        int end = frame->width;
        while (end > 0 && top_frame_at(frame, end - 1, y)->rune == ' ') {
            end--;
        }
        for (int x = 0; x < end; x++) {
            char bytes[4];
            fwrite(bytes, 1, raft_text_encode(top_frame_at(frame, x, y)->rune, bytes), file);
        }
        fputc('\n', file);
    }
}

struct top_pen top_pen_at(struct top_frame *frame, int x, int y)
{
    return (struct top_pen){.frame = frame, .x = x, .y = y, .end = frame->width};
}

void top_pen_rune(struct top_pen *pen, uint8_t style, uint32_t rune)
{
    struct top_cell *cell = top_frame_at(pen->frame, pen->x, pen->y);
    if (cell && pen->x < pen->end) {
        *cell = (struct top_cell){.rune = rune, .style = style};
    }
    pen->x++;
}

void top_pen_repeat(struct top_pen *pen, uint8_t style, uint32_t rune, int count)
{
    for (int i = 0; i < count; i++) {
        top_pen_rune(pen, style, rune);
    }
}

/* Whether the rune is printable, and fills exactly one cell. */
static bool can_show(const struct top_frame *frame, uint32_t rune)
{
    if (rune < 0x80) {
        return rune >= ' ' && rune <= '~';
    }
    return frame->utf8 && wcwidth((wchar_t)rune) == 1;
}

/* Replaces the last characters before the pen's end with an ellipsis. */
static void mark_cut(const struct top_pen *pen)
{
    enum { ELLIPSIS = 0x2026 };
    int dots = pen->frame->utf8 ? 1 : 2;
    for (int x = pen->end - dots; x < pen->end; x++) {
        struct top_cell *cell = top_frame_at(pen->frame, x, pen->y);
        if (cell != NULL) {
            cell->rune = pen->frame->utf8 ? ELLIPSIS : '.';
        }
    }
}

void top_pen_text(struct top_pen *pen, uint8_t style, const char *text)
{
    size_t left = strlen(text);
    while (left > 0 && pen->x < pen->end) {
        uint32_t rune = 0;
        size_t length = raft_text_decode((const uint8_t *)text, left, &rune);
        top_pen_rune(pen, style, length > 0 && can_show(pen->frame, rune) ? rune : '?');
        length = length > 0 ? length : 1; /* Skips one byte of invalid UTF-8. */
        text += length;
        left -= length;
    }
    if (left > 0 && pen->marks) {
        mark_cut(pen);
    }
}

void top_pen_format(struct top_pen *pen, uint8_t style, const char *format, ...)
{
    char text[TOP_FRAME_WIDTH_MAX * 4 + 1]; /* a row of UTF-8 */
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    top_pen_text(pen, style, text);
}

void top_pen_field(struct top_pen *pen, uint8_t style, const char *text, int width)
{
    int columns = width < 0 ? -width : width;
    int blanks = columns - (int)strlen(text);
    struct top_pen field = *pen;
    field.end = pen->x + columns < pen->end ? pen->x + columns : pen->end;
    if (width < 0 && blanks > 0) { /* A negative width aligns to the right. */
        top_pen_repeat(&field, style, ' ', blanks);
    }
    top_pen_text(&field, style, text);
    while (field.x < pen->x + columns) {
        top_pen_rune(&field, style, ' ');
    }
    pen->x += columns;
}

void top_frame_blank(struct top_frame *frame, int y)
{
    struct top_pen pen = top_pen_at(frame, 0, y);
    top_pen_repeat(&pen, TOP_PLAIN, ' ', frame->width);
}

struct top_flow top_flow_at(struct top_pen pen, int rows)
{
    pen.marks = true; /* Text that is cut ends with an ellipsis. */
    return (struct top_flow){.pen = pen, .left = pen.x, .end = pen.y + rows};
}

void top_flow_text(struct top_flow *flow, uint8_t style, const char *text)
{
    struct top_pen *pen = &flow->pen;
    for (text += strspn(text, " "); *text != '\0' && pen->y < flow->end;
         text += strspn(text, " ")) {
        int bytes = (int)strcspn(text, " ");
        bool has_next_row = pen->y + 1 < flow->end;
        if (pen->x + bytes > pen->end && pen->x > flow->left && has_next_row) {
            top_flow_break(flow);
        }
        top_pen_format(pen, style, "%.*s", bytes, text);
        top_pen_rune(pen, style, ' ');
        text += bytes;
    }
}

void top_flow_break(struct top_flow *flow)
{
    flow->pen.x = flow->left;
    flow->pen.y++;
}
