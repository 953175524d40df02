/* SPDX-License-Identifier: MIT
 *
 * Translates the commands and options of other tools: docker compose, kubectl, etcdctl, systemctl,
 * redis-cli and git. phrase_table.c lists them, and the synonyms of our commands.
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
 *   %count    a number after a dash, as in "-3", which the translation omits
 *   %key      a word that names nothing else, such as a node, a command or a part of a cluster
 *   %time     a duration with a unit
 *   %word     any word that is no option
 *
 * The words that follow the match are kept. If the pattern ends with "...", they are dropped, and
 * if it ends with ".", there must be no further argument.
 *
 * In a translation, $1 to $3 stand for the words that have matched the classes. " | " separates
 * translations that are equally likely. A row that
 * leaves no word at all gives only its note.
 */
#ifndef RAFTCTL_PHRASES_H
#define RAFTCTL_PHRASES_H

#include "advice/draft.h"

struct phrase {
    /* The commands in whose arguments the pattern may occur; "*" = all. nullptr: the pattern begins
     * the line, and options may come between its words. */
    const char *commands;
    const char *pattern;
    const char *translation;
    const char *note; /* how the effect differs; nullptr = it is the same */
};

extern const struct phrase phrases[];
extern const size_t phrases_count;

/* The words for the parts of a cluster, as a list. */
extern const char phrase_nouns[];

/* Gives the sink a draft for each translation of each phrase that occurs in this one. */
void phrases_translate(const struct draft *draft, const struct draft_sink *sink);

/* Copies the words with which the phrase can begin a line, as a list. "" = it cannot. */
enum { PHRASE_LIST_BYTES = 512 };
void phrase_first_words(const struct phrase *phrase, char list[PHRASE_LIST_BYTES]);

/* Returns what this word alone means, such as "put" for "set", if that needs no note; else nullptr.
 * The text is valid until the next call. */
const char *phrases_synonym(const char *word);

#endif
