/* SPDX-License-Identifier: MIT */
/* Quotes bytes for a shell. */
#include "base/quote.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"

enum style { PLAIN, SINGLE, DOLLAR }; /* word, 'two words', $'with\nescapes' */

enum { PIECE_BYTES = 24 }; /* four escaped bytes and NUL */

static const struct {
    const char *open;
    const char *close;
    const char *quote; /* how a single quote is written in this style */
} styles[] = {
    [PLAIN] = {"", "", "'"}, /* a word with a quote is not plain */
    [SINGLE] = {"'", "'", "'\\''"},
    [DOLLAR] = {"$'", "'", "\\'"},
};

static enum style choose_style(struct raft_span bytes);
static size_t read_piece(struct raft_span bytes, size_t at, char piece[PIECE_BYTES]);

void raft_quote(struct raft_span bytes, char *text, size_t room)
{
    enum { END_BYTES = 5 }; /* "'...", NUL */
    enum style style = choose_style(bytes);
    ASSERT(room >= 32);

    size_t used = (size_t)snprintf(text, room, "%s", styles[style].open);
    size_t at = 0;
    while (at < bytes.bytes) {
        char piece[PIECE_BYTES];
        size_t taken = read_piece(bytes, at, piece);
        const char *shown = strcmp(piece, "'") == 0 ? styles[style].quote : piece;
        if (used + strlen(shown) + END_BYTES > room) {
            break;
        }

        used += (size_t)snprintf(text + used, room - used, "%s", shown);
        at += taken;
    }

    (void)snprintf(text + used, room - used, "%s%s", styles[style].close,
                   at < bytes.bytes ? "..." : ""); /* END_BYTES are left for it */
}

struct raft_quoted raft_quote_word(const char *word)
{
    struct raft_quoted quoted;
    raft_quote((struct raft_span){word, strlen(word)}, quoted.text, sizeof quoted.text);
    return quoted;
}

static enum style choose_style(struct raft_span bytes)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "_-./:@%+,=";
    enum style style = bytes.bytes == 0 ? SINGLE : PLAIN;
    for (size_t at = 0; at < bytes.bytes;) {
        char piece[PIECE_BYTES];
        at += read_piece(bytes, at, piece);
        if (piece[0] == '\\') {
            return DOLLAR;
        }

        /* A non-ASCII character needs no quotes unless its first byte is 0xc2 (as for the no-break
         * space) or 0xe2 (other spaces, curly quotes). */
        bool is_letter = (piece[0] & 0x80) != 0 && strchr("\xc2\xe2", piece[0]) == nullptr;
        bool is_plain = is_letter || strchr(plain, piece[0]) != nullptr;
        if (!is_plain) {
            style = SINGLE;
        }
    }

    return style;
}

/* Reads a character and escapes it if it is not printable. Returns its length in `bytes`. */
static size_t read_piece(struct raft_span bytes, size_t at, char piece[PIECE_BYTES])
{
    const uint8_t *from = (const uint8_t *)bytes.data + at;
    uint32_t code = 0;
    size_t taken = raft_text_decode(from, bytes.bytes - at, &code);
    if (taken == 0) {
        taken = 1; /* A byte that is not UTF-8 is escaped alone. */
    }

    raft_text_escape((struct raft_span){from, taken}, piece, PIECE_BYTES);
    return taken;
}
