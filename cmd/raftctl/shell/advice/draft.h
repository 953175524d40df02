/* SPDX-License-Identifier: MIT
 *
 * A draft is a command line that the user may have meant (advice.h). It owns its words, so an
 * assignment copies it.
 */
#ifndef RAFTCTL_DRAFT_H
#define RAFTCTL_DRAFT_H

#include "command/command.h"

enum { DRAFT_WORDS = 24, DRAFT_WORD_BYTES = 128, DRAFT_TEXT = 1024 };

/* Sentences that say how a suggestion differs from what was typed. */
enum { DRAFT_NOTES = 3 };
struct draft_notes {
    int count;
    const char *texts[DRAFT_NOTES];
};

struct draft {
    char cluster[RAFT_CLUSTER_NAME_MAX + 1]; /* of -c; "" = not given */
    int count;
    char words[DRAFT_WORDS][DRAFT_WORD_BYTES]; /* the first is meant to be the command */
    bool is_cut;                               /* a word did not fit, so the draft is useless */
    int cost;                                  /* how far it is from what the user typed */
    bool is_respelled;       /* a word was taken for a misspelling, which is a guess */
    bool is_cluster_guessed; /* the cluster that the user has named does not exist */
    const void
        *choice; /* drafts with the same one are equally likely; nullptr = there is no other */
    struct draft_notes notes; /* without words, the notes are the whole advice */
};

/* A draft as the parser of options reads it. */
struct draft_parsed {
    const struct command *command; /* nullptr = none */
    struct options options;        /* only whether each is given */
    struct draft arguments;
};

/* Receives each draft that a rewriting step makes. */
struct draft_sink {
    void (*take)(void *context, const struct draft *draft);
    void *context;
};

/* Reads the words after the program's name. "--name=value" becomes two words, and global options
 * in front of the command move behind its arguments. */
void draft_read(struct draft *draft, int argc, char *const *argv);

/* Returns the number of words before "--". The words after it belong to another program. */
int draft_end(const struct draft *draft);

/* Returns the command that the first word names; nullptr = none. */
const struct command *draft_command(const struct draft *draft);

/* False: there is no command, or an option is wrong. */
[[nodiscard]] bool draft_parse(const struct draft *draft, struct draft_parsed *parsed);

void draft_add_note(struct draft *draft, const char *note); /* nullptr is ignored */
void draft_insert(struct draft *draft, int at, const char *word);
void draft_remove(struct draft *draft, int at, int count);

/* Replaces `count` words by the words of a text, which are separated by blanks. '' is an empty
 * word, and "-c NAME" selects the cluster. */
void draft_replace(struct draft *draft, int at, int count, const char *text);

/* Gives the sink a copy with that replacement, whose cost is higher by `cost`. */
void draft_offer(const struct draft_sink *sink, const struct draft *draft, int at, int count,
                 const char *text, int cost);

bool draft_is_same(const struct draft *one, const struct draft *other);

/* Writes the command line without the program's name, quoted for a shell. */
void draft_text(const struct draft *draft, char text[DRAFT_TEXT]);

/* Is the word in a list such as "ls|add|rm"? */
bool draft_is_listed(const char *list, const char *word);

/* Copies the next word of such a list, and advances *list. False: the list has ended. */
bool draft_next_listed(const char **list, char word[DRAFT_WORD_BYTES]);

#endif
