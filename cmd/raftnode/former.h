/* SPDX-License-Identifier: MIT
 *
 * Protects the file that --backup is about to replace. Only an earlier backup of the same history
 * may go. Any other file may be the last copy of its data, so it is kept as FILE.former.N.
 */
#ifndef RAFTNODE_FORMER_H
#define RAFTNODE_FORMER_H

#include <stdbool.h>

#include "raft/types.h"

/* Gives the file that name and warns, unless the closed store in `backup_fd` supersedes it. That
 * store's state may lack data of the snapshot with the index `unverified`; 0 = there is none. The
 * caller holds the lock of the directory. False: errno has the reason. */
bool keep_former_file(const char *file, int backup_fd, raft_index unverified);

#endif
