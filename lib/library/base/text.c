/* SPDX-License-Identifier: MIT */
/* Escapes unprintable bytes, converts UTF-8, parses numbers, measures edit distance, and formats,
 * cuts and wraps text for fixed buffers. */
#include "base/text.h"

#include <errno.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"

static bool is_continuation(uint8_t byte);
static size_t measure_printable(const uint8_t *at, size_t left);
static size_t escape_byte(uint8_t byte, char escape[8]);

void raft_text_escape(struct raft_span bytes, char *text, size_t room)
{
    static const char dots[] = "...";
    const uint8_t *from = bytes.data;
    size_t used = 0;
    size_t cut = 0; /* the longest beginning that leaves room for the dots */
    ASSERT(room >= sizeof dots);

    for (size_t i = 0; i < bytes.bytes;) {
        char escape[8];
        size_t printable_bytes = measure_printable(from + i, bytes.bytes - i);
        size_t length = printable_bytes != 0 ? printable_bytes : escape_byte(from[i], escape);
        if (used + length >= room) {
            memcpy(text + cut, dots, sizeof dots);
            return;
        }

        memcpy(text + used, printable_bytes != 0 ? (const char *)from + i : escape, length);
        used += length;
        i += printable_bytes != 0 ? printable_bytes : 1;

        if (used + sizeof dots <= room) {
            cut = used;
        }
    }

    text[used] = '\0';
}

bool raft_text_digits(const char **text, uint64_t *number)
{
    char *end = nullptr;
    if (**text < '0' || **text > '9') { /* strtoull() accepts a sign and blanks in front. */
        return false;
    }

    errno = 0;
    *number = strtoull(*text, &end, 10);
    *text = end;
    return errno == 0;
}

bool raft_text_number(const char *text, uint64_t *number)
{
    return raft_text_digits(&text, number) && *text == '\0';
}

void raft_text_print(FILE *file, const char *text)
{
    raft_text_print_bytes(file, (struct raft_span){text, strlen(text)});
}

void raft_text_print_bytes(FILE *file, struct raft_span text)
{
    const uint8_t *from = text.data;
    size_t left = text.bytes;
    while (left > 0) {
        char escape[8];
        bool is_kept = from[0] == '\\' || from[0] == '\t';
        size_t printable_bytes = is_kept ? 1 : measure_printable(from, left);
        if (printable_bytes != 0) {
            (void)fwrite(from, 1, printable_bytes, file); /* The caller checks the stream. */
        } else {
            (void)fwrite(escape, 1, escape_byte(from[0], escape), file);
            printable_bytes = 1;
        }

        from += printable_bytes;
        left -= printable_bytes;
    }
}

size_t raft_text_mistakes(const char *a, const char *b)
{
    enum { LONGEST = 24 };
    /* d[i][j] is the distance between the first i bytes of a and the first j bytes of b. */
    size_t d[LONGEST + 1][LONGEST + 1];
    size_t a_bytes = strlen(a);
    size_t b_bytes = strlen(b);
    if (a_bytes > LONGEST || b_bytes > LONGEST) {
        return LONGEST;
    }

    for (size_t i = 0; i <= a_bytes; i++) {
        for (size_t j = 0; j <= b_bytes; j++) {
            if (i == 0 || j == 0) {
                d[i][j] = i + j;
                continue;
            }

            size_t best = d[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
            best = MIN(best, d[i - 1][j] + 1);
            best = MIN(best, d[i][j - 1] + 1);

            bool is_swap = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
            if (is_swap && d[i - 2][j - 2] + 1 < best) {
                best = d[i - 2][j - 2] + 1;
            }
            d[i][j] = best;
        }
    }

    return d[a_bytes][b_bytes];
}

size_t raft_text_decode(const uint8_t *at, size_t left, uint32_t *code)
{
    static const uint32_t lowest_code[] = {0, 0, 0x80, 0x800, 0x10000}; /* for each length */

    if (left == 0) {
        return 0;
    }

    *code = at[0];
    if (at[0] < 0x80) {
        return 1;
    }

    bool is_lead_byte = at[0] >= 0xc0 && at[0] < 0xf8;
    size_t bytes = 4;
    if (at[0] < 0xe0) {
        bytes = 2;
    } else if (at[0] < 0xf0) {
        bytes = 3;
    }
    if (!is_lead_byte || bytes > left) {
        return 0;
    }

    *code = at[0] & (0x7fU >> bytes);
    for (size_t i = 1; i < bytes; i++) {
        if (!is_continuation(at[i])) {
            return 0;
        }
        *code = *code << 6 | (at[i] & 0x3fU);
    }

    /* Overlong forms, surrogates and codes above 10FFFF are malformed. */
    bool surrogate = *code >= 0xd800 && *code < 0xe000;
    return *code < lowest_code[bytes] || surrogate || *code > 0x10ffff ? 0 : bytes;
}

size_t raft_text_encode(uint32_t code, char bytes[4])
{
    static const uint32_t leads[] = {0, 0xc0, 0xe0, 0xf0};
    size_t continuation_bytes = 3;
    if (code < 0x80) {
        continuation_bytes = 0;
    } else if (code < 0x800) {
        continuation_bytes = 1;
    } else if (code < 0x10000) {
        continuation_bytes = 2;
    }

    for (size_t i = continuation_bytes; i > 0; i--) {
        bytes[i] = (char)(0x80 | (code & 0x3f));
        code >>= 6;
    }

    bytes[0] = (char)(leads[continuation_bytes] | code);
    return continuation_bytes + 1;
}

/* Whether this is a byte of a UTF-8 character other than its first. */
static bool is_continuation(uint8_t byte)
{
    return (byte & 0xc0) == 0x80;
}

/* False for characters that a terminal does not show, or that reorder the text around them. */
static bool is_visible(uint32_t code)
{
    /* Control characters, line and paragraph separators, and the characters with Unicode's property
     * Default_Ignorable_Code_Point: zero-width and bidirectional format characters. */
    static const struct {
        uint32_t first;
        uint32_t last;
    } hidden[] = {{0x00, 0x1f},       {0x7f, 0x9f},       {0xad, 0xad},      {0x34f, 0x34f},
                  {0x61c, 0x61c},     {0x115f, 0x1160},   {0x17b4, 0x17b5},  {0x180b, 0x180f},
                  {0x200b, 0x200f},   {0x2028, 0x202e},   {0x2060, 0x206f},  {0x3164, 0x3164},
                  {0xfe00, 0xfe0f},   {0xfeff, 0xfeff},   {0xffa0, 0xffa0},  {0xfff0, 0xfffb},
                  {0x1bca0, 0x1bca3}, {0x1d173, 0x1d17a}, {0xe0000, 0xe0fff}};

    for (size_t i = 0; i < sizeof hidden / sizeof hidden[0]; i++) {
        if (code >= hidden[i].first && code <= hidden[i].last) {
            return false;
        }
    }

    return true;
}

/* Returns the length of the character at this place; 0 if it must be escaped. */
static size_t measure_printable(const uint8_t *at, size_t left)
{
    uint32_t code = 0;
    size_t bytes = raft_text_decode(at, left, &code);
    return code != '\\' && is_visible(code) ? bytes : 0;
}

static size_t escape_byte(uint8_t byte, char escape[8])
{
    static const char *const names[] = {['\n'] = "\\n", ['\t'] = "\\t", ['\\'] = "\\\\"};
    if (byte < sizeof names / sizeof names[0] && names[byte] != nullptr) {
        return (size_t)snprintf(escape, 8, "%s", names[byte]);
    }
    return (size_t)snprintf(escape, 8, "\\x%02x", (unsigned)byte);
}

bool raft_text_starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

void raft_text_append(char *text, size_t bytes, const char *format, ...)
{
    size_t used = strlen(text);
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text + used, bytes - used, format, list);
    va_end(list);
}

void raft_text_join(char *text, size_t bytes, const char *joint, const char *format, ...)
{
    if (text[0] != '\0') {
        raft_text_append(text, bytes, "%s", joint);
    }

    size_t used = strlen(text);
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text + used, bytes - used, format, list);
    va_end(list);
}

struct raft_nodes_text raft_text_nodes(const uint32_t *ids, uint32_t count, uint64_t chosen,
                                       enum raft_nodes_style style)
{
    struct raft_nodes_text names = {""};
    const char *joint = style == RAFT_NODES_TARGET ? "," : ", ";
    uint64_t left = count < 64 ? chosen & ((UINT64_C(1) << count) - 1) : chosen;

    for (; left != 0; left &= left - 1) {
        bool has_and = style == RAFT_NODES_SENTENCE && (left & (left - 1)) == 0;
        raft_text_join(names.text, sizeof names.text, has_and ? " and " : joint, "n%u",
                       ids[__builtin_ctzll(left)]);
    }
    return names;
}

void raft_text_append_more(char *text, size_t bytes, const char *joint, uint32_t count)
{
    if (count > 0) {
        raft_text_append(text, bytes, "%sand %u more", joint, count);
    }
}

void raft_text_cut(char *text, size_t end, const char *mark)
{
    enum { WORD_BYTES_MAX = 32 };

    /* Does not cut inside a character. */
    while (end > 0 && is_continuation((uint8_t)text[end])) {
        end--;
    }

    /* Does not cut inside a word either, unless the word is long. */
    for (size_t back = 0; back < end && back < WORD_BYTES_MAX; back++) {
        if (strspn(text + end - back, " \n,") > 0) {
            end -= back;
            break;
        }
    }

    memcpy(text + end, mark, strlen(mark) + 1);
}

void raft_text_mark_cut(char *text, size_t bytes)
{
    static const char mark[] = " ...";
    if (bytes >= sizeof mark && strlen(text) + 1 >= bytes) {
        raft_text_cut(text, bytes - sizeof mark, mark);
    }
}

void raft_text_format(char *text, size_t bytes, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    raft_text_vformat(text, bytes, format, list);
    va_end(list);
}

void raft_text_vformat(char *text, size_t bytes, const char *format, va_list list)
{
    int length = vsnprintf(text, bytes, format, list);
    if (length > 0 && (size_t)length >= bytes) {
        raft_text_mark_cut(text, bytes);
    }
}

enum raft_error raft_text_fail(char *message, size_t message_bytes, enum raft_error error,
                               const char *format, ...)
{
    va_list list;
    va_start(list, format);
    raft_text_vformat(message, message != nullptr ? message_bytes : 0, format, list);
    va_end(list);
    return error;
}

uint32_t raft_text_node(const char *text)
{
    uint64_t id = 0;
    bool is_number = raft_text_number(text + (text[0] == 'n' ? 1 : 0), &id);
    return is_number && id <= UINT32_MAX ? (uint32_t)id : 0;
}

size_t raft_text_wrap(const char *text, size_t room)
{
    size_t bytes = strnlen(text, room);
    while (text[bytes] != '\0' && bytes > 1 && text[bytes] != ' ') {
        bytes--;
    }

    if (bytes <= 1 && text[bytes] != '\0') { /* There is no space: break inside the word. */
        bytes = strnlen(text, room);
    }

    while (bytes > 1 && is_continuation((uint8_t)text[bytes])) {
        bytes--;
    }
    return bytes;
}
