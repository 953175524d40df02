/* SPDX-License-Identifier: MIT
 *
 * Limits the backups that are kept because a state was not verified (unverified.h). A correct cache
 * causes one at every start. Three stay: the two newest, and of the others the one after which the
 * state lost the most bytes. So harmless starts cannot push out the copy from before a faulty one.
 *
 * A list names these backups, oldest first, with one line "NUMBER LOST_BYTES WRITTEN_NS" for each.
 * Only listed files are counted or deleted. Any other file, such as one of version 0.12, stays.
 */
#ifndef RAFT_LOG_RETENTION_H
#define RAFT_LOG_RETENTION_H

#include <limits.h>
#include <stdint.h>

enum { RAFT_RETENTION_KEPT = 3, RAFT_RETENTION_LISTED_MAX = 16 };

/* The path of a backup consists of `prefix`, its number and `suffix`. */
struct raft_retention {
    char list[PATH_MAX];
    char prefix[PATH_MAX];
    const char *suffix;
};

/* Lists a backup as the newest, or raises its loss if it is listed. The file need not exist yet,
 * and the list forgets other backups that do not exist. False: errno has the reason. */
bool raft_retention_add(const struct raft_retention *retention, uint64_t number,
                        uint64_t lost_bytes);

/* Whether this backup exists, and is listed with a smaller loss. */
bool raft_retention_has_smaller_loss(const struct raft_retention *retention, uint64_t number,
                                     uint64_t lost_bytes);

/* Deletes the listed backups that need not stay. Call it when a new one is complete. */
void raft_retention_prune(const struct raft_retention *retention);

/* Returns the largest loss of the listed backups whose number is in [first, end). */
uint64_t raft_retention_find_loss(const struct raft_retention *retention, uint64_t first,
                                  uint64_t end);

#endif
