/* SPDX-License-Identifier: MIT
 *
 * Suggests a whole command line after one was rejected.
 *
 * The typed line is the first draft (draft.h). Further drafts come from translating the phrases of
 * other tools (phrases.h) and from general corrections (rewrite.h). Each step has a cost, and
 * several steps may follow each other, but no translation follows a corrected spelling. The
 * suggestion is the cheapest draft that raftctl would accept (accept.h), and that does no more harm
 * than the user has asked for (harm.h). It is only printed, never run.
 */
#ifndef RAFTCTL_ADVICE_H
#define RAFTCTL_ADVICE_H

#include "advice/draft.h"

enum { ADVICE_LINES_MAX = 3 };

struct advice {
    int count;
    char lines[ADVICE_LINES_MAX][DRAFT_TEXT]; /* equally likely; without the program's name */
    struct draft_notes notes;                 /* There may be notes without lines. */
    const struct command
        *nearest; /* without lines: the command that was probably meant, or nullptr */
};

/* Keeps the words after the program's name, which must outlive the call. */
void advice_prepare(const struct call *call, int argc, char *const *argv);

/* Returns the advice for these words. It is empty if nothing is wrong with their form. */
const struct advice *advice_find(void);

bool advice_is_empty(const struct advice *advice);

/* Prints the advice below the error message `complaint`, unless that has given it already. */
void advice_print(int code, const char *complaint);

/* False in a script of `raftctl run` and in the dashboard, which show only the error message. */
bool advice_is_shown(void);

/* These functions, for ending_prepare(). */
extern const struct advisor advice_advisor;

#endif
