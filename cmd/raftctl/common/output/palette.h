/* SPDX-License-Identifier: MIT
 *
 * The colours of commands and of the dashboard, in each colour model of a terminal.
 *
 * The background is unknown, so every colour must be readable on both black and white. The indexed
 * and direct colours have a contrast of at least 4 to both. Of the eight basic colours, yellow and
 * cyan are unreadable on white, and blue is unreadable on black, so those three are not used.
 */
#ifndef RAFTCTL_PALETTE_H
#define RAFTCTL_PALETTE_H

#include "output/print.h"

enum palette_model {
    PALETTE_BASIC,   /* the eight colours of ECMA-48 */
    PALETTE_INDEXED, /* the 256 colours of xterm */
    PALETTE_DIRECT,  /* 0xRRGGBB */
    PALETTE_MODELS
};

enum { PALETTE_DEFAULT = -1 }; /* the terminal's own text colour, as numbered by curses */

/* Returns the number of a colour in a model, or PALETTE_DEFAULT. DIM stands for grey. */
int palette_number(enum palette_model model, enum colour colour);

/* Returns the escape sequence that begins a colour on the terminal that TERM and COLORTERM
 * describe. This is for output that does not go through curses. */
const char *palette_sequence(enum colour colour);

#endif
