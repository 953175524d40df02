/* SPDX-License-Identifier: MIT
 *
 * Splits a line into words like a shell, for scripts, stories and the start commands of cluster
 * files.
 *
 * Blanks, tabs and line ends separate words; between words, a \ before a line end is skipped.
 * '..' protects all characters. Elsewhere a \ protects the next one, and $NAME or ${NAME} is
 * replaced by a value, which is not split again. Nothing else is special: n1>n2 needs no quotes.
 * Outside of quotes, characters that only look like ASCII (base/lookalike.h) are refused.
 */
#ifndef RAFT_BASE_WORDS_H
#define RAFT_BASE_WORDS_H

#include <stddef.h>

enum { RAFT_WORDS_MAX = 128, RAFT_WORDS_NAME_BYTES = 64 };

struct raft_words {
    size_t count;
    char *words[RAFT_WORDS_MAX];    /* owned */
    bool is_quoted[RAFT_WORDS_MAX]; /* it begins with a quote, \ or $, so it is not an operator */
};

struct raft_words_rules {
    /* Returns the value of $NAME; nullptr if it is not set. Without this function $ is not special.
     */
    const char *(*value)(const void *context, const char *name);
    const void *context;
    bool has_comments; /* a # at the beginning of a word starts a comment */
    size_t words_max;  /* the last allowed word gets the rest of the line; 0 = no limit */
    bool is_folded;    /* YAML has made blanks of its line ends, so a lone backslash is skipped */
};

/* False: message contains the reason. Call raft_words_finish in any case. */
[[nodiscard]] bool raft_words_split(const char *line, const struct raft_words_rules *rules,
                                    struct raft_words *words, char *message, size_t message_bytes);
void raft_words_finish(struct raft_words *words);

#endif
