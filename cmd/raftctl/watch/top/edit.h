/* SPDX-License-Identifier: MIT
 *
 * Edits a line of text: insert, delete and move by whole characters.
 */
#ifndef RAFTCTL_TOP_EDIT_H
#define RAFTCTL_TOP_EDIT_H

#include "top/model.h"

/* Replaces the text; the cursor goes to its end. */
void top_edit_set(struct top_edit *edit, const char *text);

/* Returns the offset of the character before `at`; 0 at the beginning. */
size_t top_edit_left(const struct top_edit *edit, size_t at);

/* Inserts a character if there is room, or does what an editing key does. */
void top_edit_key(struct top_edit *edit, uint32_t key);

/* Tab at the end of the line: completes a command, target or kind of partition, as far as all
 * words that begin with the typed text agree. */
void top_complete(struct top_edit *edit);

#endif
