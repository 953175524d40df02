/* SPDX-License-Identifier: MIT
 *
 * Turns the bytes from the terminal into keys, mouse reports and pasted text.
 *
 * A state machine: parse_byte() gives each byte to the function of the present state. Such a
 * function returns true if the byte completes a key, which is then in *key. A special key is a
 * "control sequence": ESC [ (CSI) or ESC O (SS3), parameters, and a final byte. ESC [ A is Up.
 * A "burst" is a paste that the terminal has not enclosed in the brackets ESC [ 200 ~ and
 * ESC [ 201 ~.
 */
#include "top/keyboard.h"

#include <string.h>

#include "base/text.h"

enum { CTRL_C = 3, BELL = 7, CAN = 0x18, SUB = 0x1a, ESC = 0x1b, DEL = 0x7f };

/* ECMA-48 (5.3) calls the control characters 0x80 to 0x9f "C1". Code c means the same as ESC and
 * then c - C1_SHIFT. UTF-8 writes it as the bytes C1_LEAD and c. C1_ST ends a string. */
enum { C1_FIRST = 0x80, C1_END = 0xa0, C1_SHIFT = 0x40, C1_LEAD = 0xc2, C1_ST = 0x9c };
enum { UTF8_LEAD_FIRST = 0xc0, FINAL_BYTE_FIRST = 0x40, PASTE_BEGIN_NUMBER = 200 };

enum {
    ESCAPE_MS = 25,       /* longest pause within a sequence */
    BURST_MS = 50,        /* longest pause within pasted text */
    UNFINISHED_MS = 1000, /* after Alt+[ and the like, which look like the start of a sequence */
    PASTE_MS = 2000       /* if the closing bracket was lost */
};

enum { TYPED_AHEAD = 8 }; /* keys that a person can press during a slow redraw */

static const char paste_end[] = "\033[201~";

static bool parse_byte(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key);
static bool parse_typed(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key);
static bool parse_escape(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key);
static bool parse_control(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key);
static bool parse_string(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key);
static bool parse_skipped(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key);
static bool parse_bracketed(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key);
static size_t measure_text(const uint8_t *text, size_t left);
static bool looks_pasted(const struct top_keyboard *keyboard, bool is_line);
static void begin_paste(struct top_keyboard *keyboard, enum top_keyboard_state state);
static void add_pasted(struct top_paste *paste, uint8_t byte);

void top_keyboard_feed(struct top_keyboard *keyboard, const uint8_t *bytes, size_t count)
{
    keyboard->next = bytes;
    keyboard->left = count;
}

/* True if the unread bytes continue a sequence whose ESC came long ago. Some of the bytes that open
 * a sequence are also keys, but a terminal sends the rest of the sequence along with them. */
static bool continues_escape(const struct top_keyboard *keyboard)
{
    static const char openers[] = "[O]P_^";
    const uint8_t *text = keyboard->next;
    size_t length = measure_text(text, keyboard->left);

    size_t opened = 0;
    while (opened < length && memchr(openers, text[opened], sizeof openers - 1)) {
        opened++;
    }
    return text[0] == '\\' || (opened > 0 && opened < length);
}

bool top_keyboard_next(struct top_keyboard *keyboard, bool is_line, uint32_t *key)
{
    bool found = false;
    while (!found && keyboard->left > 0) {
        if (keyboard->state == TOP_KEYBOARD_AFTER_ESCAPE && !continues_escape(keyboard)) {
            keyboard->state = TOP_KEYBOARD_TYPED;
        }

        /* A paste can begin only in plain text, not inside a sequence or a UTF-8 character. */
        bool is_text = keyboard->state == TOP_KEYBOARD_TYPED;
        if (is_text && keyboard->character_bytes == 0 && looks_pasted(keyboard, is_line)) {
            begin_paste(keyboard, TOP_KEYBOARD_BURST);
        }

        keyboard->left--;
        found = parse_byte(keyboard, *keyboard->next++, key);
    }

    return found;
}

uint32_t top_keyboard_patience_ms(const struct top_keyboard *keyboard)
{
    switch (keyboard->state) {
    case TOP_KEYBOARD_ESCAPE:
        return ESCAPE_MS;
    case TOP_KEYBOARD_STRING:
        /* A terminal sends the text of a string immediately. Without it, this was Alt and a key. */
        return keyboard->ends_at_pause ? BURST_MS : 0;
    case TOP_KEYBOARD_CONTROL:
        return keyboard->ends_at_pause ? UNFINISHED_MS : 0;
    case TOP_KEYBOARD_SKIPPED:
        return UNFINISHED_MS;
    case TOP_KEYBOARD_BRACKETED:
        return PASTE_MS;
    case TOP_KEYBOARD_BURST:
        return BURST_MS;
    case TOP_KEYBOARD_TYPED:
    case TOP_KEYBOARD_AFTER_ESCAPE:
        break;
    }
    return 0;
}

bool top_keyboard_quiet(struct top_keyboard *keyboard, uint32_t *key)
{
    enum top_keyboard_state state = keyboard->state;
    if (top_keyboard_patience_ms(keyboard) == 0) {
        return false;
    }

    keyboard->state = TOP_KEYBOARD_TYPED;
    if (state == TOP_KEYBOARD_ESCAPE) {
        /* On a slow connection the rest of a sequence may still arrive. */
        keyboard->state = TOP_KEYBOARD_AFTER_ESCAPE;
        *key = TOP_KEY_ESCAPE;
        return !keyboard->in_string;
    }

    *key = TOP_KEY_PASTE;
    return state == TOP_KEYBOARD_BRACKETED || state == TOP_KEYBOARD_BURST;
}

static bool parse_byte(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key)
{
    switch (keyboard->state) {
    case TOP_KEYBOARD_TYPED:
        return parse_typed(keyboard, byte, key);
    case TOP_KEYBOARD_ESCAPE:
    case TOP_KEYBOARD_AFTER_ESCAPE:
        return parse_escape(keyboard, byte, key);
    case TOP_KEYBOARD_CONTROL:
        return parse_control(keyboard, byte, key);
    case TOP_KEYBOARD_STRING:
        return parse_string(keyboard, byte, key);
    case TOP_KEYBOARD_SKIPPED:
        return parse_skipped(keyboard, byte, key);
    case TOP_KEYBOARD_BRACKETED:
        return parse_bracketed(keyboard, byte, key);
    case TOP_KEYBOARD_BURST:
        add_pasted(&keyboard->paste, byte);
        return false;
    }
    return false;
}

/* -- characters -------------------------------------------------------------------------------- */

static void begin_escape(struct top_keyboard *keyboard, bool in_string)
{
    keyboard->state = TOP_KEYBOARD_ESCAPE;
    keyboard->in_string = in_string;
    keyboard->drops_character = false;
    keyboard->character_bytes = 0;
}

static void parse_c1(struct top_keyboard *keyboard, uint32_t code)
{
    uint32_t key = 0;
    begin_escape(keyboard, false);
    (void)parse_escape(keyboard, (uint8_t)(code - C1_SHIFT), &key); /* never a key */
}

static bool parse_typed(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key)
{
    bool is_continuation = (byte & 0xc0) == 0x80;
    uint32_t code = 0;
    keyboard->state = TOP_KEYBOARD_TYPED;

    if (byte == ESC) {
        begin_escape(keyboard, false);
        return false;
    }

    if (!is_continuation) {
        if (keyboard->character_bytes > 0) { /* Alt was for the previous, broken character. */
            keyboard->drops_character = false;
        }
        keyboard->character_bytes = 0;
    } else if (keyboard->character_bytes == 0) {
        if (byte < C1_END) { /* a C1 character as one byte, not as UTF-8 */
            parse_c1(keyboard, byte);
        }
        return false;
    }

    keyboard->character[keyboard->character_bytes++] = byte;
    if (raft_text_decode(keyboard->character, keyboard->character_bytes, &code) == 0) {
        if (keyboard->character_bytes == sizeof keyboard->character) { /* invalid UTF-8 */
            keyboard->character_bytes = 0;
        }
        return false;
    }

    keyboard->character_bytes = 0;
    if (code >= C1_FIRST && code < C1_END) {
        parse_c1(keyboard, code);
        return false;
    }

    *key = code;
    bool is_key = !keyboard->drops_character;
    keyboard->drops_character = false;
    return is_key;
}

/* -- sequences --------------------------------------------------------------------------------- */

static void begin_sequence(struct top_keyboard *keyboard, enum top_keyboard_state state,
                           bool is_ss3)
{
    keyboard->state = state;
    keyboard->is_ss3 = is_ss3;
    keyboard->ends_at_pause = true;
    keyboard->is_unknown = false;
    keyboard->is_mouse = false;
    keyboard->number = 0;
    keyboard->has_separator = false;
    keyboard->last = 0;
}

/* A terminal sends Alt+x as ESC x. */
static bool parse_alt(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key)
{
    keyboard->state = TOP_KEYBOARD_TYPED;
    *key = TOP_KEY_ALT + byte;

    /* If the character is not ASCII, parse_typed() reads its other bytes and drops it. */
    keyboard->drops_character = byte >= UTF8_LEAD_FIRST;
    keyboard->character[0] = byte;
    keyboard->character_bytes = keyboard->drops_character ? 1 : 0;

    /* ESC \ ends a string. Neither that nor another ESC inside a string is a key. */
    if (keyboard->in_string || byte == '\\') {
        return false;
    }

    return byte > ' ' && byte < DEL;
}

static bool parse_escape(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key)
{
    switch (byte) {
    case ESC:
        return false;
    case '[': /* CSI */
    case 'O': /* SS3 */
        begin_sequence(keyboard, TOP_KEYBOARD_CONTROL, byte == 'O');
        return false;
    case ']': /* OSC */
    case 'P': /* DCS */
    case '_': /* APC */
    case '^': /* PM */
    case 'X': /* SOS */
        begin_sequence(keyboard, TOP_KEYBOARD_STRING, false);
        keyboard->last = byte;
        return false;
    default:
        return parse_alt(keyboard, byte, key);
    }
}

/* These bytes end every sequence, so that an incomplete one cannot block the keys. */
static bool is_cancel(uint8_t byte)
{
    return byte == CTRL_C || byte == CAN || byte == SUB;
}

/* Returns the key with this last byte, also if it is pressed with Shift, Alt or Ctrl. */
static uint32_t key_of_final_byte(uint8_t byte)
{
    static const uint32_t keys[] = {
        ['A'] = TOP_KEY_UP,   ['B'] = TOP_KEY_DOWN, ['C'] = TOP_KEY_RIGHT,
        ['D'] = TOP_KEY_LEFT, ['F'] = TOP_KEY_END,  ['H'] = TOP_KEY_HOME,
    };
    return byte < sizeof keys / sizeof keys[0] ? keys[byte] : 0;
}

/* Returns the key of a sequence that ends in a number and '~'. */
static uint32_t key_of_number(uint32_t number)
{
    static const uint32_t keys[] = {
        [1] = TOP_KEY_HOME,      [3] = TOP_KEY_DELETE, [4] = TOP_KEY_END, [5] = TOP_KEY_PAGE_UP,
        [6] = TOP_KEY_PAGE_DOWN, [7] = TOP_KEY_HOME,   [8] = TOP_KEY_END,
    };
    return number < sizeof keys / sizeof keys[0] ? keys[number] : 0;
}

/* Returns the key of a sequence without parameters. */
static uint32_t key_without_parameters(const struct top_keyboard *keyboard, uint8_t byte)
{
    if (!keyboard->is_ss3) {
        return byte == 'P' ? TOP_KEY_DELETE : 0; /* as sent by st */
    }

    /* The keypad in application mode sends its characters plus 0x40. */
    bool is_keypad = byte == 'M' || (byte >= 'j' && byte <= 'y');
    return is_keypad ? byte - 0x40U : 0;
}

/* ESC [ < 0 ; 12 ; 5 M is a click with the left button in column 12 of row 5, counted from 1. */
static bool finish_mouse_report(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key)
{
    const uint32_t *report = keyboard->report;
    keyboard->mouse = (struct top_mouse){report[0], (int)report[1] - 1, (int)report[2] - 1};
    *key = TOP_KEY_MOUSE;

    bool has_all_numbers = keyboard->place == 2;
    return byte == 'M' && has_all_numbers; /* 'M' = pressed, 'm' = released */
}

/* ESC [ 5 ~ is Page Up. */
static bool finish_numbered(struct top_keyboard *keyboard, uint32_t *key)
{
    if (keyboard->number == PASTE_BEGIN_NUMBER) {
        begin_paste(keyboard, TOP_KEYBOARD_BRACKETED);
        return false;
    }

    *key = key_of_number(keyboard->number);
    return *key != 0;
}

static bool finish_control(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key)
{
    bool is_csi = !keyboard->is_ss3;
    bool is_bare = keyboard->ends_at_pause; /* no parameter, or rxvt's '$' has ended them */
    keyboard->state = TOP_KEYBOARD_TYPED;

    if (keyboard->is_unknown) {
        return false;
    }

    if (keyboard->is_mouse) {
        return finish_mouse_report(keyboard, byte, key);
    }

    if (is_csi && byte == '~') {
        return finish_numbered(keyboard, key);
    }

    /* An old mouse report has three more characters, a Linux console function key one. */
    if (is_csi && is_bare && (byte == 'M' || byte == '[')) {
        keyboard->state = TOP_KEYBOARD_SKIPPED;
        keyboard->skip = byte == 'M' ? 3 : 1;
        return false;
    }

    *key = key_of_final_byte(byte);
    if (*key == 0 && is_bare) {
        *key = key_without_parameters(keyboard, byte);
    }
    return *key != 0;
}

/* Reads a byte of the three numbers of a mouse report. */
static void parse_mouse_report(struct top_keyboard *keyboard, uint8_t byte)
{
    uint32_t *number = &keyboard->report[keyboard->place];
    if (byte >= '0' && byte <= '9' && *number < 10000) {
        *number = *number * 10 + byte - '0';
    } else if (byte == ';' && keyboard->place < 2) {
        keyboard->place++;
    } else {
        keyboard->is_unknown = true;
    }
}

/* Reads a byte of the "3;5" in ESC [ 3 ; 5 ~, which is Ctrl+Delete. Keeps only the first number. */
static void parse_parameter(struct top_keyboard *keyboard, uint8_t byte)
{
    if (byte >= '0' && byte <= '9') {
        if (!keyboard->has_separator && keyboard->number < 1000) {
            keyboard->number = keyboard->number * 10 + byte - '0';
        }
    } else if (byte == ';' || byte == ':') {
        keyboard->has_separator = true;
    } else if (byte >= ' ' && byte < FINAL_BYTE_FIRST) {
        keyboard->is_unknown = true;
    }
}

static bool parse_control(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key)
{
    if (byte == ESC || is_cancel(byte)) {
        return parse_typed(keyboard, byte, key);
    }

    if (byte >= FINAL_BYTE_FIRST && byte < DEL) {
        return finish_control(keyboard, byte, key);
    }

    bool is_first_of_csi = keyboard->ends_at_pause && !keyboard->is_ss3;
    if (byte == '<' && is_first_of_csi) {
        keyboard->is_mouse = true;
        keyboard->place = 0;
        memset(keyboard->report, 0, sizeof keyboard->report);
    } else if (keyboard->is_mouse && byte != '<') {
        parse_mouse_report(keyboard, byte);
    } else {
        parse_parameter(keyboard, byte);
    }

    /* rxvt ends a key with Shift by '$', but other sequences go on after it. Only a pause tells
     * them apart. */
    keyboard->ends_at_pause = byte == '$' && keyboard->number > 0;
    return false;
}

static bool parse_string(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key)
{
    if (is_cancel(byte)) {
        return parse_typed(keyboard, byte, key);
    }

    /* An OSC reply begins with a number, or with l or L for a title. Any other byte is a key that
     * was typed after Alt+]. */
    bool begins_osc = keyboard->ends_at_pause && keyboard->last == ']';
    if (begins_osc && strchr("0123456789lL", byte) == nullptr) {
        return parse_typed(keyboard, byte, key);
    }

    if (byte == ESC) {
        begin_escape(keyboard, true);
    } else if (byte == BELL || (byte == C1_ST && keyboard->last == C1_LEAD)) {
        keyboard->state = TOP_KEYBOARD_TYPED;
    }

    keyboard->ends_at_pause = false;
    keyboard->last = byte;
    return false;
}

/* Skips keyboard->skip characters. A character is one byte, or UTF-8 in mouse mode 1005. */
static bool parse_skipped(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key)
{
    bool is_continuation = keyboard->last >= 0xc2 && (byte & 0xc0) == 0x80;
    if (byte == ESC || (keyboard->skip == 0 && !is_continuation)) {
        return parse_typed(keyboard, byte, key);
    }

    if (!is_continuation) {
        keyboard->skip--;
    }
    keyboard->last = byte;
    return false;
}

/* -- pasted text ------------------------------------------------------------------------------- */

/* True if this key opens an input line, which then receives the following text. */
static bool opens_line(uint8_t byte)
{
    const struct top_key *row = top_key_find(byte);
    return row &&
           (row->act == TOP_ACT_PROMPT || row->act == TOP_ACT_FILTER || row->act == TOP_ACT_EDIT);
}

/* Returns the number of bytes before the next ESC or C1 control character. */
static size_t measure_text(const uint8_t *text, size_t left)
{
    size_t length = 0;
    while (length < left && text[length] != ESC &&
           !(text[length] == C1_LEAD && length + 1 < left && text[length + 1] < C1_END)) {
        length++;
    }
    return length;
}

/* True if more text has arrived at once than a person can type. is_line: an input line is open. */
static bool looks_pasted(const struct top_keyboard *keyboard, bool is_line)
{
    const uint8_t *text = keyboard->next;
    size_t length = measure_text(text, keyboard->left);
    if (!is_line) {
        /* Many bytes at once are still keys if one key is held down, or if the first opens an input
         * line for the rest. */
        bool repeats = length > 0 && memcmp(text, text + 1, length - 1) == 0; /* a key held down */
        return length > TYPED_AHEAD && !repeats && !opens_line(text[0]);
    }

    size_t at = 0; /* Looks for text after the first line. */
    while (at < length && text[at] != '\r' && text[at] != '\n') {
        at++;
    }
    while (at < length && text[at] <= ' ') {
        at++;
    }
    return at < length;
}

static void begin_paste(struct top_keyboard *keyboard, enum top_keyboard_state state)
{
    keyboard->state = state;
    keyboard->matched = 0;
    keyboard->character_bytes = 0;
    keyboard->paste = (struct top_paste){0};
}

static void end_pasted_line(struct top_paste *paste)
{
    paste->is_line_over = true;

    /* The line was blank, and the text has not begun. */
    if (paste->lines == 0) {
        paste->length = 0;
        paste->text[0] = '\0';
    }
}

/* Adds a character to the text, unless its first line that is not blank has ended. */
static void keep_pasted(struct top_paste *paste, char character)
{
    if (paste->lines > 1 || (paste->lines == 1 && paste->is_line_over)) {
        return;
    }

    if (paste->length + 1 >= sizeof paste->text) {
        paste->is_cut = true;
        return;
    }

    paste->text[paste->length++] = character;
    paste->text[paste->length] = '\0';
}

/* Adds a byte. Keeps only the first line that is not blank, without control characters. */
static void add_pasted(struct top_paste *paste, uint8_t byte)
{
    if (byte == '\r' || byte == '\n') {
        end_pasted_line(paste);
        return;
    }

    if (byte == ' ' || byte == '\t') {
        keep_pasted(paste, ' ');
        return;
    }

    if (byte < ' ' || byte == DEL) {
        return;
    }

    /* A line counts from its first visible character on. */
    bool begins_line = paste->lines == 0 || paste->is_line_over;
    if (begins_line && paste->lines < UINT32_MAX) {
        paste->lines++;
    }
    paste->is_line_over = false;

    keep_pasted(paste, (char)byte);
}

/* True if another closing bracket follows: then this one is part of the pasted text. */
static bool has_later_paste_end(const struct top_keyboard *keyboard)
{
    const char *text = (const char *)keyboard->next;
    const char *end = memmem(text, keyboard->left, paste_end, sizeof paste_end - 1);
    return end && !memmem(text, (size_t)(end - text), "\033[200~", 6);
}

static bool parse_bracketed(struct top_keyboard *keyboard, uint8_t byte, uint32_t *key)
{
    if (byte == (uint8_t)paste_end[keyboard->matched]) {
        keyboard->matched++;
        if (keyboard->matched < sizeof paste_end - 1) {
            return false;
        }

        keyboard->matched = 0;
        if (has_later_paste_end(keyboard)) {
            return false;
        }

        keyboard->state = TOP_KEYBOARD_TYPED;
        *key = TOP_KEY_PASTE;
        return true;
    }

    /* What looked like the closing bracket was text. */
    for (size_t i = 0; i < keyboard->matched; i++) {
        add_pasted(&keyboard->paste, (uint8_t)paste_end[i]);
    }
    keyboard->matched = byte == ESC ? 1 : 0;
    if (byte != ESC) {
        add_pasted(&keyboard->paste, byte);
    }
    return false;
}
