/* SPDX-License-Identifier: MIT
 *
 * The catalogue of mutants: real bugs, each as one edit of our code (tests/soak/mutants/README.md
 * explains the format). A mutant has either an edit or the reason why our design cannot have the
 * bug.
 */
#ifndef MUTANTS_CATALOGUE_H
#define MUTANTS_CATALOGUE_H

#include <stddef.h>

enum { MUTANT_TEXT_MAX = 4096 };

struct mutant {
    char id[16];
    char title[128];
    char from[256];    /* the projects that had the bug */
    char kills[128];   /* checkers or tests that may find it */
    char never[512];   /* why our design cannot have it, and a test that shows this; "" = it can */
    char file[128];    /* from the root of the tree */
    char function[64]; /* "" = anywhere in the file */
    char before[MUTANT_TEXT_MAX];
    char after[MUTANT_TEXT_MAX];
};

struct catalogue {
    struct mutant *list;
    size_t count;
};

/* Prints the wrong line and exits. */
void catalogue_read(struct catalogue *catalogue, const char *path);
void catalogue_free(struct catalogue *catalogue);
const struct mutant *catalogue_find(const struct catalogue *catalogue, const char *id);

/* Returns a whole file, terminated by NUL. Exits if it cannot be read. */
char *read_whole(const char *path);

#endif
