/* SPDX-License-Identifier: MIT
 *
 * A supervisor's lock: flock on a file, held until the process ends.
 *
 * The kernel unlocks the file when its holder ends, so a lock is never stale. The file may be
 * removed while it is locked, because the end of a cluster removes its directories.
 * raft_lock_take detects this and locks the new file.
 */
#ifndef RAFT_CLUSTER_LOCK_H
#define RAFT_CLUSTER_LOCK_H

#include <stddef.h>

#include "base/error.h"

/* RAFT_BUSY: another process holds it. */
enum raft_error raft_lock_take(const char *path, int *fd, char *message, size_t message_bytes);

#endif
