/* SPDX-License-Identifier: MIT
 *
 * Keeps a suggestion from stopping or deleting more than the user has asked for.
 *
 * It compares what a line does with the words that were typed, and knows nothing of the steps in
 * between. So neither a row of the phrase table nor a chain of corrections can get around it.
 */
#ifndef RAFTCTL_HARM_H
#define RAFTCTL_HARM_H

#include "advice/draft.h"

enum harm {
    HARM_NONE,
    HARM_STOPS, /* stops, pauses or kills nodes */
    HARM_DELETES
};

/* Returns the most that one of the typed words asks for. */
enum harm harm_asked(const struct draft *typed);

/* Returns what the line would do. *note gets a sentence if the line alone does not show how much it
 * deletes, and otherwise nullptr. */
enum harm harm_done(const struct draft *draft, const char **note);

#endif
