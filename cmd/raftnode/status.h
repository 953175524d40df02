/* SPDX-License-Identifier: MIT
 *
 * Asks a running node for its status over HTTP, for the checks of a container engine.
 */
#ifndef RAFTNODE_STATUS_H
#define RAFTNODE_STATUS_H

#include "options.h"

/* Prints the answer. Returns the process's exit code: 0 if the node has answered, with or without a
 * leader. */
int print_status(const struct node_options *options);

#endif
