/* SPDX-License-Identifier: MIT
 *
 * Edits the dashboard's input line. Its text is UTF-8, and positions are byte offsets.
 */
#include "top/edit.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "top/keys.h"

/* These keys work as in a shell. */
enum { CTRL_A = 1, CTRL_E = 5, CTRL_H = 8, CTRL_U = 21, CTRL_W = 23 };

void top_edit_set(struct top_edit *edit, const char *text)
{
    snprintf(edit->text, sizeof edit->text, "%s", text);
    edit->length = strlen(edit->text);
    edit->cursor = edit->length;
}

/* True for a byte of UTF-8 that does not begin a character. */
static bool is_continuation(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

size_t top_edit_left(const struct top_edit *edit, size_t at)
{
    if (at > 0) {
        at--;
    }
    while (at > 0 && is_continuation(edit->text[at])) {
        at--;
    }
    return at;
}

static size_t step_right(const struct top_edit *edit, size_t at)
{
    if (at < edit->length) {
        at++;
    }
    while (at < edit->length && is_continuation(edit->text[at])) {
        at++;
    }
    return at;
}

/* Removes [from, to) and leaves the cursor there. */
static void cut_range(struct top_edit *edit, size_t from, size_t to)
{
    memmove(edit->text + from, edit->text + to, edit->length - to + 1);
    edit->length -= to - from;
    edit->cursor = from;
}

static size_t find_word_start(const struct top_edit *edit)
{
    size_t at = edit->cursor;
    while (at > 0 && edit->text[at - 1] == ' ') {
        at--;
    }

    while (at > 0 && edit->text[at - 1] != ' ') {
        at--;
    }
    return at;
}

static void insert_character(struct top_edit *edit, uint32_t code_point)
{
    char bytes[4];
    size_t count = raft_text_encode(code_point, bytes);
    if (edit->length + count >= sizeof edit->text) {
        return;
    }

    memmove(edit->text + edit->cursor + count, edit->text + edit->cursor,
            edit->length - edit->cursor + 1);
    memcpy(edit->text + edit->cursor, bytes, count);
    edit->length += count;
    edit->cursor += count;
}

void top_edit_key(struct top_edit *edit, uint32_t key)
{
    switch (key) {
    case TOP_KEY_LEFT:
        edit->cursor = top_edit_left(edit, edit->cursor);
        return;
    case TOP_KEY_RIGHT:
        edit->cursor = step_right(edit, edit->cursor);
        return;
    case CTRL_A:
    case TOP_KEY_HOME:
        edit->cursor = 0;
        return;
    case CTRL_E:
    case TOP_KEY_END:
        edit->cursor = edit->length;
        return;
    case CTRL_H:
    case TOP_KEY_BACKSPACE:
        cut_range(edit, top_edit_left(edit, edit->cursor), edit->cursor);
        return;
    case TOP_KEY_DELETE:
        cut_range(edit, edit->cursor, step_right(edit, edit->cursor));
        return;
    case CTRL_U:
        cut_range(edit, 0, edit->cursor);
        return;
    case CTRL_W:
        cut_range(edit, find_word_start(edit), edit->cursor);
        return;
    default:
        if (key >= ' ' && key < TOP_KEY_UP) { /* Special keys have codes from TOP_KEY_UP on. */
            insert_character(edit, key);
        }
    }
}
