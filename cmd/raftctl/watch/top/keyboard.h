/* SPDX-License-Identifier: MIT
 *
 * Turns the bytes that a terminal sends into keys and pasted text.
 *
 * Only a key press may run a command. So every escape sequence is read to its end, and unknown ones
 * are ignored: modified keys, mouse reports, and replies to queries of other programs. The formats
 * are those of ECMA-48 and xterm's ctlseqs. Text is UTF-8 in every locale.
 *
 * Terminals mark pasted text with brackets (mode 2004). Without them, text that arrives faster than
 * a person can type is treated as pasted.
 *
 * The Escape key sends the byte that also begins a sequence; only time tells them apart. The caller
 * measures it: after top_keyboard_patience_ms without a new byte it calls top_keyboard_quiet.
 */
#ifndef RAFTCTL_TOP_KEYBOARD_H
#define RAFTCTL_TOP_KEYBOARD_H

#include "top/keys.h"
#include "top/model.h"

/* Text that came with TOP_KEY_PASTE. */
struct top_paste {
    uint32_t lines;            /* number of lines that are not blank */
    size_t length;             /* of the text */
    char text[TOP_EDIT_BYTES]; /* the first line that is not blank */
    bool is_cut;               /* there was no room for the whole line */
    bool is_line_over;         /* the next character begins another line */
};

/* A button that was pressed. */
struct top_mouse {
    uint32_t button;
    int x; /* from 0 */
    int y;
};

enum top_keyboard_state {
    TOP_KEYBOARD_TYPED,        /* characters */
    TOP_KEYBOARD_ESCAPE,       /* after ESC */
    TOP_KEYBOARD_AFTER_ESCAPE, /* after ESC and a pause: it was the Escape key */
    TOP_KEYBOARD_CONTROL,      /* after CSI (ESC [) or SS3 (ESC O) */
    TOP_KEYBOARD_STRING,       /* in an OSC, DCS, APC, PM or SOS string */
    TOP_KEYBOARD_SKIPPED,      /* in the characters after a sequence that belong to it */
    TOP_KEYBOARD_BRACKETED,    /* in pasted text with brackets */
    TOP_KEYBOARD_BURST         /* in pasted text without brackets: a pause ends it */
};

struct top_keyboard {
    enum top_keyboard_state state;
    const uint8_t *next; /* unread bytes of the caller */
    size_t left;

    uint8_t character[4]; /* the beginning of a UTF-8 character */
    size_t character_bytes;
    bool drops_character; /* that character is no key: it is typed with Alt */
    bool in_string;       /* the ESC is part of a string */
    uint8_t last;         /* the previous byte, in a string or in skipped characters */

    bool is_ss3;            /* the sequence began with ESC O */
    bool ends_at_pause;     /* nothing has followed its start, or rxvt's '$' came last */
    bool is_unknown;        /* it has private or intermediate bytes: not a key */
    uint32_t number;        /* the first parameter */
    bool has_separator;     /* the first parameter has ended */
    uint32_t skip;          /* number of characters to skip */
    bool is_mouse;          /* a report of mode 1006: CSI < BUTTON ; X ; Y M */
    uint32_t place;         /* index in report of the number that is being read */
    uint32_t report[3];     /* BUTTON, X, Y */
    struct top_mouse mouse; /* of TOP_KEY_MOUSE */
    size_t matched;         /* bytes of the closing bracket so far */
    struct top_paste paste;
};

/* Sets the next bytes. They must stay valid until top_keyboard_next returns false. */
void top_keyboard_feed(struct top_keyboard *keyboard, const uint8_t *bytes, size_t count);

/* Returns the next key; false if all bytes are used. For TOP_KEY_PASTE the text is in
 * keyboard->paste. is_line: an input line is open. Then fast text counts as pasted only if it has
 * several lines. */
bool top_keyboard_next(struct top_keyboard *keyboard, bool is_line, uint32_t *key);

/* Returns how long to wait for a byte before calling top_keyboard_quiet; 0 = without limit. */
uint32_t top_keyboard_patience_ms(const struct top_keyboard *keyboard);

/* Ends an unfinished sequence after that time. True: *key is set. */
bool top_keyboard_quiet(struct top_keyboard *keyboard, uint32_t *key);

#endif
