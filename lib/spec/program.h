/* SPDX-License-Identifier: MIT
 *
 * The program that the nodes of a cluster run instead of raftctl's own: a command line in a cluster
 * file, or words after `up N --`. It is stored as a line for base/words.h.
 */
#ifndef RAFT_SPEC_PROGRAM_H
#define RAFT_SPEC_PROGRAM_H

#include "spec/recipe.h"

/* Appends a word that base/words.h reads again. Returns false if there is no room. */
bool raft_spec_program_append(char *line, size_t room, const char *word);

/* Makes the line of these words. Each node runs in its own folder, so a word that names a file
 * in `folder` gets its whole path. RAFT_TOO_LARGE, RAFT_NOT_FOUND: there is no such program. */
enum raft_error raft_spec_program_make(char *const *words, size_t count, const char *folder,
                                       char line[RAFT_SPEC_PROGRAM_BYTES], char *message,
                                       size_t message_bytes) RAFT_MUST_USE;

/* The same for the line of a cluster file. RAFT_OK: message is "", or warns of a word that is meant
 * for a shell, such as 2>log. A word that names one of the recipe's files means that one. */
enum raft_error raft_spec_program_settle(const char *folder, const struct raft_recipe *recipe,
                                         char line[RAFT_SPEC_PROGRAM_BYTES], char *message,
                                         size_t message_bytes) RAFT_MUST_USE;

/* Compares a line with a stored one, in which an older version may have replaced links. */
bool raft_spec_program_is_same(const char *line, const char *stored);

#endif
