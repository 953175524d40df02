/* SPDX-License-Identifier: MIT
 *
 * Finds the sections of the manual that are most likely to answer a query of a few words.
 *
 * A section mentions the query if it has all of its words close together, in any order and in any
 * inflection. Sections whose title matches come first. The others are ranked by how often they
 * mention the query, and by the weight of their part of the manual (manual_pages.h). Only the
 * best section of each page is named.
 */
#ifndef RAFTCTL_MANUAL_SEARCH_H
#define RAFTCTL_MANUAL_SEARCH_H

#include <stddef.h>

enum manual_scope {
    MANUAL_TITLES, /* the headings, and the summaries of the pages */
    MANUAL_TEXT    /* those, and everything below them */
};

/* Appends a line for each of the best few sections, unless `text` has that line already. */
void manual_search(const char *words, enum manual_scope scope, char *text, size_t bytes);

/* Prints each row of a page's tables whose first cell mentions the words. */
void manual_print_rows(const char *page_name, const char *words);

#endif
