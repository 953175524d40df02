/* SPDX-License-Identifier: MIT
 *
 * Each node runs in its own directory. So an argument that names a file gets its full path
 * (spec/program.h). Any other argument keeps its meaning, because a relative path such as `data`
 * gives each node a directory of its own. If a node fails, it may have needed the user's directory
 * instead, as with `java -cp out`, or a file for each node, such as conf/node{id}.json.
 */
#ifndef RAFTCTL_PATH_HINT_H
#define RAFTCTL_PATH_HINT_H

#include "common/command.h"
#include "spec/spec.h"

/* If an argument of the program names such a path, prints the command of this call with the full
 * path, and returns true. `spec` may be NULL if the call names no file. `errors` is the node's
 * stderr, or "": of several paths, only those that it names are replaced. */
bool path_hint_print(const struct call *call, const struct raft_spec *spec, const char *errors,
                     FILE *out);

#endif
