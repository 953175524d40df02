/* SPDX-License-Identifier: MIT
 *
 * Functions for text: UTF-8, escaping, formatting into buffers, numbers, and mistyped words.
 *
 * When bytes are escaped, valid UTF-8 stays as it is. Control characters, bytes that are not UTF-8,
 * the backslash, and invisible or reordering characters are escaped. So no value can move the
 * terminal's cursor, and two different values never look the same.
 */
#ifndef RAFT_BASE_TEXT_H
#define RAFT_BASE_TEXT_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/error.h"
#include "base/span.h"

/* Reads the UTF-8 character at the start of `left` bytes. Returns its length; 0 if it is malformed
 * or incomplete. Overlong forms, surrogates and codes above 10FFFF are malformed (Unicode 15, table
 * 3-7). */
size_t raft_text_decode(const uint8_t *at, size_t left, uint32_t *code);

/* Writes a character as UTF-8, without a NUL byte. Returns its length. */
size_t raft_text_encode(uint32_t code, char bytes[4]);

/* Writes a terminated text of less than `room` (at least 4) bytes, with \n, \t, \\ and \xHH for
 * unprintable bytes. A text that is too long is cut at a whole character and ends in "...". */
void raft_text_escape(struct raft_span bytes, char *text, size_t room);

/* Prints a message of one line that may contain any bytes, for example a file name. Tabs and
 * backslashes stay as they are, because values in the message may be escaped already. */
void raft_text_print(FILE *file, const char *text);
void raft_text_print_bytes(FILE *file, struct raft_span text);

/* Returns the length of the first line if a text is wrapped at spaces, to at most `room` bytes. */
size_t raft_text_wrap(const char *text, size_t room);

bool raft_text_starts_with(const char *text, const char *prefix);

/* Adds to a terminated text, as much as fits. */
[[gnu::format(printf, 3, 4)]]
void raft_text_append(char *text, size_t bytes, const char *format, ...);

/* Adds an item to a list, with `joint` before it unless the text is empty. */
[[gnu::format(printf, 4, 5)]]
void raft_text_join(char *text, size_t bytes, const char *joint, const char *format, ...);

enum raft_nodes_style {
    RAFT_NODES_TARGET,  /* "n1,n2,n3", as commands take it */
    RAFT_NODES_LIST,    /* "n1, n2, n3" */
    RAFT_NODES_SENTENCE /* "n1, n2 and n3" */
};

struct raft_nodes_text {
    char text[64 * sizeof ", n4294967295"];
};

/* Names the nodes ids[i] for which bit i of `chosen` is set. `count` is at most 64. */
struct raft_nodes_text raft_text_nodes(const uint32_t *ids, uint32_t count, uint64_t chosen,
                                       enum raft_nodes_style style);

/* Returns the ending of a regular noun: printf("%u node%s", count, raft_plural(count)). */
static inline const char *raft_plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

/* Ends a list of which `count` items are left out: adds the separator `joint` and "and 3 more".
 * Adds nothing if count is 0. */
void raft_text_append_more(char *text, size_t bytes, const char *joint, uint32_t count);

/* Ends a text with `mark` at byte `end` or before: after a whole word, or inside of a long word
 * after a whole character. */
void raft_text_cut(char *text, size_t end, const char *mark);
/* If a text fills its buffer, cuts it with the mark " ...". */
void raft_text_mark_cut(char *text, size_t bytes);

/* As snprintf(), but a text that does not fit is marked as cut. */
[[gnu::format(printf, 3, 4)]]
void raft_text_format(char *text, size_t bytes, const char *format, ...);
[[gnu::format(printf, 3, 0)]]
void raft_text_vformat(char *text, size_t bytes, const char *format, va_list list);

/* Writes the message of a function that fails, unless message is nullptr. Returns error. */
[[gnu::format(printf, 4, 5)]]
enum raft_error raft_text_fail(char *message, size_t message_bytes, enum raft_error error,
                               const char *format, ...);

/* Reads decimal digits and nothing else. Returns false for other text and for too large numbers. */
[[nodiscard]] bool raft_text_number(const char *text, uint64_t *number);

/* Reads the id of a node, "n3" or "3". Returns 0 for other text and for too large numbers. */
uint32_t raft_text_node(const char *text);

/* Reads decimal digits and moves *text behind them. Returns false if there are none or the number
 * is too large. */
[[nodiscard]] bool raft_text_digits(const char **text, uint64_t *number);

/* Returns the number of typing mistakes (a character too many, too few or wrong, two neighbours
 * swapped) between two words: optimal string alignment. 24 if a word is longer than that. */
size_t raft_text_mistakes(const char *a, const char *b);

#endif
