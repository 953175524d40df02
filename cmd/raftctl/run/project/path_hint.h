/* SPDX-License-Identifier: MIT
 *
 * Hints that repeat the command of a call with one correction, for a program that has failed.
 *
 * Each node runs in its own directory. An argument that names a file gets its full path
 * (spec/program.h), and other entries of the project can be linked (link_hint.h). That leaves the
 * project's directory itself, as in `java -cp .`, and what lies outside of it.
 */
#ifndef RAFTCTL_PATH_HINT_H
#define RAFTCTL_PATH_HINT_H

#include "base/words.h"
#include "command/command.h"
#include "spec/spec.h"

/* In these functions, `spec` may be nullptr if the call names no file. */

/* False: the nodes run in the user's directory already, or the command is not the user's. */
bool path_hint_applies(const struct call *call, const struct raft_spec *spec);

/* Splits the program's command line as a cluster stores it. Call raft_words_finish() in any case.
 */
[[nodiscard]] bool path_hint_split_program(const struct call *call, const struct raft_spec *spec,
                                           struct raft_words *words);

/* Prints the command of the call in one line, with this value for an option. `flags` are further
 * options, each after a blank. */
void path_hint_print_call(const struct call *call, const char *option, const char *value,
                          const char *flags, FILE *out);

/* If an argument of the program is a relative path that cannot be linked, prints the command of
 * this call with the full path, and returns true. */
bool path_hint_print(const struct call *call, const struct raft_spec *spec, FILE *out);

/* If the command of a stdio node has a placeholder, prints the command that runs it as a socket
 * server, and returns true. */
bool path_hint_print_placeholder(const struct call *call, const struct raft_spec *spec, FILE *out);

#endif
