/* SPDX-License-Identifier: MIT
 *
 * Protects the file that --backup is about to replace. Only an earlier backup of the same history
 * may go. Any other backup may be the last copy of its data, so it is kept as FILE.former.N. A file
 * that is no backup is "foreign", and is neither replaced nor moved.
 *
 * An earlier backup stays too if the new one is in doubt:
 * - If it is from before a state that was not verified, it becomes FILE.former.N. Three such files
 *   are kept (log/retention.h), and .FILE.unverified lists them.
 * - If its node was seen to be current, and that of the new one is not, it becomes FILE.healthy.
 */
#ifndef RAFTNODE_FORMER_H
#define RAFTNODE_FORMER_H

#include <limits.h>

#include "raft/types.h"

/* Why a new backup may lack data. */
struct doubts {
    raft_index unverified;    /* an earlier snapshot whose data it may lack; 0 = none */
    char directory[PATH_MAX]; /* of the node that has saved that snapshot */
    bool is_unhealthy;        /* its node was stopped, or has not confirmed that it is current */
    bool is_offline;          /* its node was not asked */
};

bool is_foreign_file(const char *file);

/* Gives the file another name and warns, unless the closed store in `backup_fd` supersedes it. The
 * caller holds the lock of the directory. False: errno has the reason. */
[[nodiscard]] bool keep_former_file(const char *file, int backup_fd, const struct doubts *doubts);

#endif
