/* SPDX-License-Identifier: MIT
 *
 * Saves the log of a running node as a file that `raftnode --recover` accepts. The thread that uses
 * the log runs the steps between its other work. The file is PATH.part until it is complete and
 * durable, so a crash leaves an earlier file of that name intact.
 */
#ifndef RAFT_LOG_BACKUP_H
#define RAFT_LOG_BACKUP_H

#include "log/description.h"

#define RAFT_LOG_BACKUP_PART ".part"

struct raft_log_backup;

/* Does no I/O. The log has a journal, and keeps what `state` names (log/copy.h) until the end. */
struct raft_log_backup *raft_log_backup_create(struct raft_log *log,
                                               const struct raft_log_state *state,
                                               const struct raft_log_description *description,
                                               const char *path);

/* Runs the next step. Returns false if the backup has ended, and has released its resources. */
bool raft_log_backup_step(struct raft_log_backup *backup);

/* Returns RAFT_OK if the file is saved, RAFT_BUSY before the end, and otherwise the error. */
enum raft_error raft_log_backup_result(const struct raft_log_backup *backup);

/* Removes an unfinished file, and sets *backup to nullptr. nullptr is allowed. */
void raft_log_backup_free(struct raft_log_backup **backup);

#endif
