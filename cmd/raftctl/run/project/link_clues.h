/* SPDX-License-Identifier: MIT
 *
 * Finds the entries of the project that a node's errors or its command line name.
 */
#ifndef RAFTCTL_LINK_CLUES_H
#define RAFTCTL_LINK_CLUES_H

#include "project/link_hint.h"

/* `errors` is the stderr of a node that has failed. */
void link_clues_add_errors(const struct link_hint *hint, const char *errors,
                           struct link_paths *paths);

void link_clues_add_command_line(const struct link_hint *hint, struct link_paths *paths);

#endif
