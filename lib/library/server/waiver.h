/* SPDX-License-Identifier: MIT
 *
 * Looks after a snapshot whose digest check was waived (node/digest.h). The server remembers the
 * waiver in the file digest_waived, and warns of it.
 *
 * The app may have restored only a part of that snapshot, or of one without a digest. So before any
 * other snapshot is stored, the log's thread saves this one and the entries after it as
 * unverified-INDEX.backup. If that fails, the new snapshot is dropped. The server never deletes a
 * backup.
 */
#ifndef RAFT_SERVER_WAIVER_H
#define RAFT_SERVER_WAIVER_H

#include <limits.h>

#include "log/backup.h"

struct raft_server;

struct raft_server_waiver {
    raft_index index;               /* as in the file; 0 = none */
    raft_index warned;              /* the snapshot of the last warning */
    struct raft_log_backup *backup; /* under way, or failed; NULL = none */
    raft_index backup_index;        /* of its snapshot */
    uint64_t retry_ms; /* of a failed backup, by raft_clock_ms(); 0 = it has not failed */
};

/* Gives the stored waiver to the node, before its start. */
void raft_waiver_recall(struct raft_server *server);

/* Stores the node's waiver if it has changed. Call it before the node's state is shown. */
void raft_waiver_store(struct raft_server *server);

/* Returns the backup that must succeed before a snapshot is stored; NULL = none is needed. */
struct raft_log_backup *raft_waiver_begin_backup(void *server);

/* Reports the outcome of that backup. Call it when the attempt to store a snapshot has ended. */
void raft_waiver_end_backup(struct raft_server *server);

/* Writes the path that the backup of this snapshot gets, and returns whether the file exists. */
bool raft_waiver_find_backup(const struct raft_server *server, raft_index index,
                             char path[PATH_MAX]);

#endif
