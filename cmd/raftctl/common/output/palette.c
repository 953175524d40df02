/* SPDX-License-Identifier: MIT
 *
 * The table of colours (palette.h).
 */
#include "output/palette.h"

#include <stdlib.h>
#include <string.h>

static const struct {
    int numbers[PALETTE_MODELS];
    const char *basic; /* the escape sequences for the first two numbers */
    const char *indexed;
} palette[] = {
    [PLAIN] = {{PALETTE_DEFAULT, PALETTE_DEFAULT, PALETTE_DEFAULT}, "\033[0m", "\033[0m"},
    [BOLD] = {{PALETTE_DEFAULT, PALETTE_DEFAULT, PALETTE_DEFAULT}, "\033[1m", "\033[1m"},
    [DIM] = {{PALETTE_DEFAULT, 243, 0x767676}, "\033[2m", "\033[38;5;243m"},
    [RED] = {{1, 196, 0xff0000}, "\033[31m", "\033[38;5;196m"},
    [GREEN] = {{2, 28, 0x008700}, "\033[32m", "\033[38;5;28m"},
    [YELLOW] = {{5, 130, 0xaf5f00}, "\033[35m", "\033[38;5;130m"},
    [BLUE] = {{PALETTE_DEFAULT, 27, 0x005fff}, "\033[39m", "\033[38;5;27m"},
    [MAGENTA] = {{5, 133, 0xaf5faf}, "\033[35m", "\033[38;5;133m"},
    [CYAN] = {{PALETTE_DEFAULT, 30, 0x008787}, "\033[39m", "\033[38;5;30m"},
};

int palette_number(enum palette_model model, enum colour colour)
{
    return palette[colour].numbers[model];
}

/* A terminal that is not recognised gets the basic colours, which work everywhere. */
static bool supports_indexed_colours(void)
{
    const char *depth = getenv("COLORTERM");
    if (depth != nullptr && (strcmp(depth, "truecolor") == 0 || strcmp(depth, "24bit") == 0)) {
        return true;
    }

    const char *type = getenv("TERM");
    if (type == nullptr) {
        return false;
    }

    /* ssh passes on TERM, but usually not COLORTERM. */
    static const char *const parts[] = {"256color", "direct", "alacritty", "ghostty", "kitty"};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (strstr(type, parts[i]) != nullptr) {
            return true;
        }
    }

    /* xterm and PuTTY use this name by default, and both support 256 colours. */
    return strcmp(type, "xterm") == 0;
}

const char *palette_sequence(enum colour colour)
{
    return supports_indexed_colours() ? palette[colour].indexed : palette[colour].basic;
}
