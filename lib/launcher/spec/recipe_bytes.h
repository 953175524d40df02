/* SPDX-License-Identifier: MIT
 *
 * The word {hex:00ff}, with which a request of a recipe holds any bytes. YAML and JSON have only
 * characters: their "\xff" is U+00FF, which takes two bytes in UTF-8.
 */
#ifndef RAFT_SPEC_RECIPE_BYTES_H
#define RAFT_SPEC_RECIPE_BYTES_H

#include <stddef.h>
#include <stdio.h>

#define RAFT_RECIPE_HEX "{hex:"

/* Returns the length of the word at `at`; 0 = none begins there. It may be invalid. */
size_t raft_recipe_measure_hex(const char *at);

/* Writes the bytes of the word at `at`, unless `out` is nullptr. False: the word is invalid. */
[[nodiscard]] bool raft_recipe_write_hex(FILE *out, const char *at);

#endif
