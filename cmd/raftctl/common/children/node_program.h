/* SPDX-License-Identifier: MIT
 *
 * Runs the program raftnode for a node that is down: to read its store, or to change it.
 */
#ifndef RAFTCTL_NODE_PROGRAM_H
#define RAFTCTL_NODE_PROGRAM_H

#include "command/command.h"

/* Makes the path of an installed file. `name` is relative to the directory of this program, as in
 * "raftnode" or "../share/raftctl". The file need not exist. */
[[nodiscard]] bool find_installed(const char *name, char *path, size_t bytes);

/* Runs raftnode with argv, which ends with nullptr. It prints one JSON object per line; *lines gets
 * them as an array, which the caller frees. Returns an exit code. After an error it prints "cannot
 * WHAT", where `what` is for example "read the log of n2". */
int run_raftnode(const struct call *call, char *const *argv, const char *what,
                 struct raft_json **lines);

/* Runs the program argv[0] and keeps the first line of its output. Returns its exit code, or -1. */
int run_for_line(char *const *argv, char *line, size_t bytes);

#endif
