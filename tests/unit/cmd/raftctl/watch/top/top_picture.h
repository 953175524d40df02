/* SPDX-License-Identifier: MIT
 *
 * Draws a frame of the dashboard as an SVG file, to look at its colours:
 *   PICTURES=/tmp/pictures build/test_top_sizes
 */
#ifndef RAFT_TESTS_TOP_PICTURE_H
#define RAFT_TESTS_TOP_PICTURE_H

#include <stdio.h>
#include <stdlib.h>

#include "top/frame.h"

struct top_palette {
    const char *name;
    const char *colours[9]; /* by colour of a style; then grey, background */
};

/* The colours that screen.c chooses for terminals with 256 colours. */
static const struct top_palette top_palettes[] = {
    {"dark",
     {"#d3dae3", "#ff0000", "#008700", "#af5f00", "#005fff", "#af5faf", "#008787", "#767676",
      "#10151c"}},
    {"light",
     {"#202020", "#ff0000", "#008700", "#af5f00", "#005fff", "#af5faf", "#008787", "#767676",
      "#ffffff"}},
};

static inline void top_picture_cell(FILE *file, const struct top_palette *palette,
                                    const struct top_cell *cell, int x, int y)
{
    enum { CELL_X = 8, CELL_Y = 17, GREY = 7, BACKGROUND = 8 };
    int colour = cell->style & TOP_COLOUR_MASK;
    const char *front = palette->colours[colour == 0 && (cell->style & TOP_DIM) ? GREY : colour];
    char text[TOP_CELL_BYTES + 1] = "";
    if (cell->style & TOP_REVERSE) {
        fprintf(file, "<rect x='%d' y='%d' width='%d' height='%d' fill='%s'/>\n", x * CELL_X,
                y * CELL_Y, CELL_X, CELL_Y, front);
        front = palette->colours[BACKGROUND];
    }
    text[top_cell_encode(cell, text)] = '\0';
    const char *shown = text;
    if (cell->rune == '<') {
        shown = "&lt;";
    } else if (cell->rune == '&') {
        shown = "&amp;";
    } else if (cell->rune == ' ') {
        shown = "";
    }
    if (shown[0] != '\0') {
        fprintf(file, "<text x='%d' y='%d' fill='%s'%s>%s</text>\n", x * CELL_X, y * CELL_Y + 13,
                front, cell->style & TOP_BOLD ? " font-weight='bold'" : "", shown);
    }
}

/* Writes NAME-dark.svg and NAME-light.svg into the folder. */
static inline void top_picture_write(const struct top_frame *frame, const char *folder,
                                     const char *name)
{
    for (size_t i = 0; i < sizeof top_palettes / sizeof top_palettes[0]; i++) {
        char path[1024];
        snprintf(path, sizeof path, "%s/%s-%s.svg", folder, name, top_palettes[i].name);
        FILE *file = fopen(path, "we");
        if (file == nullptr) {
            return;
        }
        fprintf(file,
                "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' "
                "font-family='DejaVu Sans Mono' font-size='13'>\n"
                "<rect width='100%%' height='100%%' fill='%s'/>\n",
                frame->width * 8, frame->height * 17, top_palettes[i].colours[8]);
        for (int y = 0; y < frame->height; y++) {
            for (int x = 0; x < frame->width; x++) {
                top_picture_cell(file, &top_palettes[i], top_frame_at(frame, x, y), x, y);
            }
        }
        fputs("</svg>\n", file);
        fclose(file);
    }
}

#endif
