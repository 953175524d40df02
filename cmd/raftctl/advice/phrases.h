/* SPDX-License-Identifier: MIT
 *
 * Translates the commands and options of other tools: docker compose, kubectl, etcdctl, systemctl,
 * redis-cli and git. phrase_table.c lists them. Single words for commands are in command_find.c.
 *
 * A pattern is a row of words. Each is a list of alternatives such as "rm|delete", or a class:
 *
 *   %node     a target, in any spelling, but not a number
 *   %cluster  the name of an existing cluster
 *   %recipe   the name of an installed recipe
 *   %command  the name of a command
 *   %file     the name of an existing file
 *   %glob     a word that ends with a star, which the translation omits
 *   %number   a whole number
 *   %time     a duration with a unit
 *   %word     any word that is no option
 *
 * The words that follow the match are kept. If the pattern ends with "...", they are dropped, and
 * if it ends with ".", there must be no further argument.
 *
 * In a translation, $1 to $3 stand for the words that have matched the classes. " | " separates
 * translations that are equally likely.
 */
#ifndef RAFTCTL_PHRASES_H
#define RAFTCTL_PHRASES_H

#include "advice/draft.h"

struct phrase {
    /* The commands in whose arguments the pattern may occur; "*" = all. NULL: the pattern begins
     * the line, and options may come between its words. */
    const char *commands;
    const char *pattern;
    const char *translation;
    const char *note; /* why there is no exact equivalent; NULL = there is one */
};

extern const struct phrase phrases[];
extern const size_t phrases_count;

/* Gives the sink a draft for each translation of each phrase that occurs in this one. */
void phrases_translate(const struct draft *draft, const struct draft_sink *sink);

#endif
