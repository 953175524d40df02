/* SPDX-License-Identifier: MIT
 *
 * A C source as tokens. The lexer finds a piece of code independently of its line breaks, and the
 * function that contains it. Comments, white space and preprocessor lines are not tokens.
 */
#ifndef MUTANTS_TOKENS_H
#define MUTANTS_TOKENS_H

#include <stdbool.h>
#include <stddef.h>

enum token_kind { TOKEN_NAME, TOKEN_NUMBER, TOKEN_TEXT, TOKEN_SIGN };

struct token {
    enum token_kind kind;
    const char *start; /* in the source */
    size_t bytes;
    size_t function; /* 1 + the index of its name in the tokens; 0 = outside of functions */
};

struct tokens {
    char *source; /* owned, terminated by NUL */
    struct token *list;
    size_t count;
};

/* Takes ownership of the source. Exits if it is not C. */
void tokens_make(struct tokens *tokens, char *source);
void tokens_free(struct tokens *tokens);

bool token_is(const struct token *token, const char *text);
bool token_same(const struct token *one, const struct token *other);

/* Finds a piece of code at or after a position; returns tokens->count if there is none. function
 * nullptr = in any function. */
size_t tokens_find(const struct tokens *tokens, const struct tokens *piece, const char *function,
                   size_t from);

#endif
