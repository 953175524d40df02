/* SPDX-License-Identifier: MIT
 *
 * Orders the power cuts and the starts of a real node.
 *
 * A node's tracer holds a lock on the undo folder until all its processes have ended. The
 * supervisor marks a cut as pending, kills the node, and makes the cut when it gets the lock. If
 * the supervisor is killed before that, the node makes the cut at its next start.
 */
#ifndef RAFT_DISK_POWER_H
#define RAFT_DISK_POWER_H

#include "disk/cut.h"

/* Waits up to wait_ms for the lock. It ends when all copies of disk->undo_at are closed. */
[[nodiscard]] bool raft_power_lock(const struct raft_disk *disk, uint32_t wait_ms);

/* Marks a cut as pending. False: see errno. */
bool raft_power_request(const struct raft_disk *disk, bool is_torn);
bool raft_power_is_pending(const struct raft_disk *disk);

/* Makes the pending cut, so that it does not count as an edit (ended.h). Needs the lock. `folder`
 * is that of raft_disk_open(). False: see errno. */
[[nodiscard]] bool raft_power_cut(const struct raft_disk *disk, const char *folder, bool is_server,
                                  struct raft_disk_loss *loss);

/* Returns how many cuts the node of this folder has had. */
uint64_t raft_power_count(const char *folder);

/* As raft_disk_sync(), also while the node runs, or if it never had disk faults. */
[[nodiscard]] bool raft_power_sync(const char *folder);

#endif
