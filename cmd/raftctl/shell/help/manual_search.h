/* SPDX-License-Identifier: MIT
 *
 * Finds the sections of the manual that are most likely to answer a question or a few words.
 *
 * Sections whose title has all words of the query come first. A title is the heading, and also the
 * index terms that a comment below the heading may add: <!-- help: exit codes, return value -->.
 * The other sections are ranked by Okapi BM25, which favours rare words and short sections. Words
 * count more in a title or next to each other, and a tutorial ranks above a table (manual_pages.c).
 */
#ifndef RAFTCTL_MANUAL_SEARCH_H
#define RAFTCTL_MANUAL_SEARCH_H

#include <stddef.h>

#include "help/manual_pages.h"

enum { MANUAL_HITS_MAX = 5 };

enum manual_scope {
    MANUAL_TITLES, /* the headings, and the summaries of the pages */
    MANUAL_TEXT    /* those, and everything below them */
};

struct manual_hits {
    struct manual_section sections[MANUAL_HITS_MAX]; /* the best one first */
    size_t count;
    bool is_exact; /* the title of the best section has the words of the query, and no others */
};

void manual_find(const char *words, enum manual_scope scope, struct manual_hits *hits);

/* Appends a line with the command that opens each hit from `first` on, unless `text` has it. */
void manual_list_hits(const struct manual_hits *hits, size_t first, char *text, size_t bytes);

/* Prints each row of a page's tables whose first cell mentions the word. */
void manual_print_rows(const char *page_name, const char *word);

#endif
