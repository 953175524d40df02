/* SPDX-License-Identifier: MIT
 *
 * Lists, searches and shows the pages of the manual, so that reading them does not require man.
 *
 * The pages are the Markdown files in share/raftctl/manual. If lowdown was available at build time,
 * share/raftctl/manual-text contains the same pages formatted for a terminal.
 */
#ifndef RAFTCTL_MANUAL_H
#define RAFTCTL_MANUAL_H

#include <stdbool.h>
#include <stddef.h>

/* Prints the name and summary of each page. */
void manual_print_index(void);

/* Shows the page called "guide", "raftctl-guide", "raftctl-guide.7", "raftctl-guide.7.md" or
 * "raftctl-guide(7)". Returns false if there is no such page. */
bool manual_show(const char *name);

/* Appends a line for each of the first few page summaries and headings that contain `words`. */
void manual_find_sections(const char *words, char *text, size_t bytes);

/* Appends a line for each of the few pages whose text contains the word most often. */
void manual_find_word(const char *word, char *text, size_t bytes);

#endif
