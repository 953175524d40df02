/* SPDX-License-Identifier: MIT
 *
 * The program that the nodes of a cluster run instead of raftctl's own: a command line in a cluster
 * file, or words after `up N --`. It is stored as a line for base/words.h.
 */
#ifndef RAFT_SPEC_PROGRAM_H
#define RAFT_SPEC_PROGRAM_H

#include <limits.h>

#include "spec/recipe.h"

/* Writes the absolute path of a name that is relative to base_dir. False: it is no file. */
bool raft_spec_find_file(const char *base_dir, const char *name, char path[PATH_MAX]);

/* Does PATH have this program? */
bool raft_spec_program_is_installed(const char *name);

/* Writes the absolute path of a program, which is looked up as raft_spec_program_make() does it. */
enum raft_error raft_spec_program_locate(const char *name, const char *base_dir,
                                         char path[PATH_MAX], char *message, size_t message_bytes);

/* Appends a word to a line, quoted for base/words.h if necessary. False: there is no room. */
bool raft_spec_program_append(char *line, size_t room, const char *word);

/* Joins the words into a line. A word that names a file relative to base_dir gets its absolute
 * path, because each node runs in another folder. A program without a slash is looked up in PATH
 * (then it stays as it is), then in base_dir, then in /usr/sbin. A program with a placeholder such
 * as {id} is not looked up, because each node has another one.
 * RAFT_NOT_FOUND: there is no such program. RAFT_PERMISSION: it is not executable.
 * RAFT_INVALID: a word has a character that is not allowed. RAFT_TOO_LARGE: the line is too long.
 */
enum raft_error raft_spec_program_make(char *const *words, size_t count, const char *base_dir,
                                       char line[RAFT_SPEC_PROGRAM_BYTES], char *message,
                                       size_t message_bytes);

/* The same, but the words are appended to the line. */
enum raft_error raft_spec_program_extend(char *const *words, size_t count, const char *base_dir,
                                         char line[RAFT_SPEC_PROGRAM_BYTES], char *message,
                                         size_t message_bytes);

/* The same for the line of a cluster file, in place. With RAFT_OK, message is "", or warns of a
 * word that is meant for a shell, such as 2>log. A word that names one of the recipe's files
 * becomes {folder}/NAME, with the placeholder for the node's folder. */
enum raft_error raft_spec_program_settle(const char *base_dir, const struct raft_recipe *recipe,
                                         char line[RAFT_SPEC_PROGRAM_BYTES], char *message,
                                         size_t message_bytes);

/* Compares a line with a stored one, in which an older version may have resolved symbolic links. */
bool raft_spec_program_is_same(const char *line, const char *stored);

/* The same for the words before the first option or placeholder, such as a program and its script.
 */
bool raft_spec_program_has_same_start(const char *line, const char *stored);

/* Finds the only .proto file in the program's working folder, or beside a file of its command line.
 * False: there is none, or there are several. */
bool raft_spec_find_only_proto(const struct raft_spec *spec, char path[PATH_MAX]);

/* Returns a hint if a program's stderr says that a command or a module is missing, `for_file` if it
 * says that a file is missing, and otherwise "". */
const char *raft_spec_module_hint(const char *errors, bool is_server, const char *for_file);

/* Writes a hint if a program's stderr says that a file on its command line is missing. Another
 * working directory would not help then, because files that exist are passed by their full path. */
bool raft_spec_missing_file_hint(const char *line, const char *errors, char *hint, size_t bytes);

#endif
