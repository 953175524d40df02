/* SPDX-License-Identifier: MIT
 *
 * --backup and --recover.
 *
 * A recovered log has the entries of the copy, and one more: a committed configuration in a higher
 * term, in which this node is the only voter and the others join. Its founding is a new one, so
 * nodes that still have data of the former cluster are ignored (node/folders.h).
 */
#ifndef RAFTNODE_BACKUP_H
#define RAFTNODE_BACKUP_H

#include "options.h"

/* Does the one that the options name, and returns the exit code. */
int copy_data(struct node_options *options);

#endif
