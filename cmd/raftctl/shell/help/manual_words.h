/* SPDX-License-Identifier: MIT
 *
 * Reduces English text to the stems by which the manual is searched, so that a question finds a
 * section whatever the inflection of its words, and even if the manual prefers a synonym.
 */
#ifndef RAFTCTL_MANUAL_WORDS_H
#define RAFTCTL_MANUAL_WORDS_H

#include <stddef.h>

enum { MANUAL_WORD_BYTES = 32, MANUAL_TERMS_MAX = 12, MANUAL_SYNONYMS_MAX = 10 };

/* A word of a query. */
struct manual_term {
    char stem[MANUAL_WORD_BYTES];
    char synonyms[MANUAL_SYNONYMS_MAX][MANUAL_WORD_BYTES]; /* their stems */
    size_t synonyms_count;
};

struct manual_query {
    struct manual_term
        terms[MANUAL_TERMS_MAX]; /* without repetitions, and without "the" or "how" */
    size_t count;
};

void manual_read_query(const char *words, struct manual_query *query);
bool manual_has_term(const struct manual_query *query, const char *stem);

/* Reads the stem of the next word of Markdown that has a meaning of its own, and moves *text past
 * that word. Returns false at the end. */
[[nodiscard]] bool manual_read_stem(const char **text, char stem[MANUAL_WORD_BYTES]);

/* Returns 1 if a stem is that of the term, less for a synonym, and 0 otherwise. */
double manual_match_term(const struct manual_term *term, const char *stem);

#endif
