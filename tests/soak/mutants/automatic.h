/* SPDX-License-Identifier: MIT
 *
 * Automatic mutants of one source: comparisons are reversed or moved by one, && and || are swapped,
 * sums are reversed, numbers are changed by one, true and false are swapped, conditions are
 * negated, and statements are deleted. Asserts never change, because they find bugs.
 */
#ifndef MUTANTS_AUTOMATIC_H
#define MUTANTS_AUTOMATIC_H

#include <stdio.h>

#include "tokens.h"

/* Returns the number of mutants of a source. */
size_t automatic_count(const struct tokens *tokens);

/* Writes mutant number n (from 0) to out, and describes it in one line: the function, and its line
 * with the edit marked in it. */
void automatic_write(const struct tokens *tokens, size_t n, FILE *out, FILE *told);

#endif
