/* SPDX-License-Identifier: MIT
 *
 * Feeds the dashboard's keyboard reader with the bytes of a terminal, in pieces. It must return
 * only existing keys and text that fits. After that, Escape and a pause must make all keys work
 * again.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/assert.h"
#include "top/keyboard.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static void check_key(const struct top_keyboard *keyboard, uint32_t key)
{
    ASSERT(key <= TOP_KEY_MOUSE || (key > TOP_KEY_ALT + ' ' && key < TOP_KEY_ALT + 0x7f));
    if (key == TOP_KEY_PASTE) {
        const struct top_paste *paste = &keyboard->paste;
        ASSERT(paste->length < sizeof paste->text && strlen(paste->text) == paste->length);
        ASSERT(strpbrk(paste->text, "\r\n\t\033\003") == nullptr);
    }
}

/* Returns the number of keys in the bytes; the last one is stored in key. */
static size_t feed(struct top_keyboard *keyboard, const uint8_t *data, size_t bytes, uint32_t *key)
{
    size_t count = 0;
    top_keyboard_feed(keyboard, data, bytes);
    while (top_keyboard_next(keyboard, bytes % 2 == 1, key)) {
        check_key(keyboard, *key);
        count++;
    }
    return count;
}

static void wait_long(struct top_keyboard *keyboard)
{
    uint32_t key = 0;
    for (int i = 0; top_keyboard_patience_ms(keyboard) > 0; i++) {
        ASSERT(i < 4);
        if (top_keyboard_quiet(keyboard, &key)) {
            check_key(keyboard, key);
        }
    }
}

/* The first byte is the length of a piece. Its highest bit adds a pause after each piece. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct top_keyboard keyboard;
    uint32_t key = 0;
    memset(&keyboard, 0, sizeof keyboard);
    size_t piece = bytes > 0 && (data[0] & 0x7f) != 0 ? data[0] & 0x7f : bytes;
    for (size_t at = 1; at < bytes; at += piece) {
        (void)feed(&keyboard, data + at, bytes - at < piece ? bytes - at : piece, &key);
        if ((data[0] & 0x80) != 0) {
            wait_long(&keyboard);
        }
    }
    wait_long(&keyboard);
    (void)feed(&keyboard, (const uint8_t *)"\033", 1, &key);
    wait_long(&keyboard);
    ASSERT(feed(&keyboard, (const uint8_t *)"q", 1, &key) == 1 && key == 'q');
    return 0;
}
