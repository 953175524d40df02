/* SPDX-License-Identifier: MIT
 *
 * Finds characters that look like ASCII but are not. Word processors, chat programs and web pages
 * replace blanks, quotes and dashes by them.
 */
#ifndef RAFT_BASE_LOOKALIKE_H
#define RAFT_BASE_LOOKALIKE_H

/* Describes such a character at this place: "a no-break space (U+00A0) is no blank"; else nullptr.
 */
const char *raft_text_lookalike(const char *at);

/* Describes the first one in a text. */
const char *raft_text_find_lookalike(const char *text);

#endif
