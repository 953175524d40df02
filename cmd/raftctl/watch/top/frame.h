/* SPDX-License-Identifier: MIT
 *
 * A frame: a grid of cells, each one character and a style.
 *
 * The view draws into a frame. The screen then writes the cells that changed to the terminal; the
 * tests and `-n` print the frame as text. Text outside of the frame is cut off, so no size is too
 * small. top_pen_text replaces control characters.
 */
#ifndef RAFTCTL_TOP_FRAME_H
#define RAFTCTL_TOP_FRAME_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum { TOP_FRAME_WIDTH_MAX = 500, TOP_FRAME_HEIGHT_MAX = 200 };

/* A style is one colour, combined with attributes. */
enum {
    TOP_PLAIN = 0,
    TOP_RED = 1,
    TOP_GREEN = 2,
    TOP_YELLOW = 3,
    TOP_BLUE = 4,
    TOP_MAGENTA = 5,
    TOP_CYAN = 6,
    TOP_COLOUR_MASK = 0x07,
    TOP_BOLD = 0x10,
    TOP_DIM = 0x20,
    TOP_REVERSE = 0x40
};

enum { TOP_CELL_ACCENTS = 2, TOP_CELL_BYTES = 4 * (1 + TOP_CELL_ACCENTS) };

struct top_cell {
    uint32_t rune;                      /* Unicode code point; 0 = the right half of a wide one */
    uint32_t accents[TOP_CELL_ACCENTS]; /* combining characters; 0 = none */
    uint8_t style;
};

enum { TOP_BUTTONS_MAX = 24 };

/* The name of a key on the screen, which can be clicked. */
struct top_button {
    uint32_t key;
    int x;
    int y;
    int end; /* the first column after it */
};

struct top_frame {
    int width;
    int height;
    bool utf8;    /* the terminal shows characters beyond ASCII */
    int cursor_x; /* of the text cursor; -1 = hidden */
    int cursor_y;
    int scroll_max; /* of a page, in lines */
    uint32_t buttons_count;
    struct top_button buttons[TOP_BUTTONS_MAX];
    struct top_cell *cells; /* row by row */
    size_t cells_max;       /* allocated */
};

/* The place of the next character. Nothing is written at column `end` or right of it. */
struct top_pen {
    struct top_frame *frame;
    int x;
    int y;
    int end;
    bool marks; /* if true, text that is cut off ends with an ellipsis */
};

/* Sets the size, within bounds, and blanks all cells. */
void top_frame_reset(struct top_frame *frame, int width, int height);
void top_frame_finish(struct top_frame *frame);

/* Returns nullptr outside of the frame. */
struct top_cell *top_frame_at(const struct top_frame *frame, int x, int y);

/* Writes the UTF-8 of a cell, without a NUL. Returns its length. */
size_t top_cell_encode(const struct top_cell *cell, char bytes[TOP_CELL_BYTES]);

/* Returns the columns that so many bytes of a text take. */
int top_frame_measure(const struct top_frame *frame, const char *text, size_t bytes);
/* Returns how many of these bytes fit into the columns; at least one character. */
size_t top_frame_fit(const struct top_frame *frame, const char *text, size_t bytes, int columns);

/* Prints the text without styles and trailing blanks. */
void top_frame_print(const struct top_frame *frame, FILE *file);

/* Returns a pen that writes up to the right edge. */
struct top_pen top_pen_at(struct top_frame *frame, int x, int y);
void top_pen_rune(struct top_pen *pen, uint8_t style, uint32_t rune);
void top_pen_repeat(struct top_pen *pen, uint8_t style, uint32_t rune, int count);
/* Writes '?' for control characters and for characters that the terminal cannot show. */
void top_pen_text(struct top_pen *pen, uint8_t style, const char *text);
[[gnu::format(printf, 3, 4)]]
void top_pen_format(struct top_pen *pen, uint8_t style, const char *format, ...);
/* Writes text into a field of `width` columns. A negative width aligns it to the right. */
void top_pen_field(struct top_pen *pen, uint8_t style, const char *text, int width);

/* Blanks a row. If it has the buttons, they are gone too. */
void top_frame_blank(struct top_frame *frame, int y);

/* A pen that wraps words into the next row when a row is full. */
struct top_flow {
    struct top_pen pen;
    int left; /* the first column */
    int end;  /* the first row below the text */
};

struct top_flow top_flow_at(struct top_pen pen, int rows);
/* Writes text and a blank. What has no room in the last row is cut off. */
void top_flow_text(struct top_flow *flow, uint8_t style, const char *text);
/* Continues in the next row. */
void top_flow_break(struct top_flow *flow);

/* Like top_flow_text(), but leaves out the later sentences that would be cut off. */
void top_flow_sentences(struct top_flow *flow, uint8_t style, const char *text);

#endif
