/* SPDX-License-Identifier: MIT
 *
 * Looks after a snapshot that the app may not have restored completely (node/digest.h): its digest
 * check was waived, or its state has shrunk. The server remembers that in the files digest_waived
 * and state_shrunk, and warns of it.
 *
 * Before any other snapshot is stored, the log's thread saves this one and the entries after it as
 * unverified-INDEX.backup. If that fails, the new snapshot is dropped. The server keeps three
 * backups (log/retention.h). It overwrites only one of its own, and only if a later start has lost
 * more of the same snapshot.
 *
 * A user who creates the file accept_empty lets the node start with a state that seems to be empty.
 * The file is meant for one snapshot, so the server deletes it when that has been replaced.
 */
#ifndef RAFT_SERVER_WAIVER_H
#define RAFT_SERVER_WAIVER_H

#include <limits.h>

#include "log/backup.h"

struct raft_server;

struct raft_server_waiver {
    raft_index index;               /* as in the file; 0 = none */
    raft_index shrunk;              /* as in the file; 0 = none */
    raft_index warned;              /* the snapshot of the present warning; 0 = none */
    bool has_warned_of_size;        /* that warning is about a shrinkage */
    bool accepts_empty;             /* that file exists */
    raft_index accepted;            /* the stored snapshot at the start, if that file exists */
    bool is_started;                /* `accepted` is set */
    struct raft_log_backup *backup; /* under way, or failed; nullptr = none */
    raft_index backup_index;        /* of its snapshot */
    uint64_t lost_bytes;            /* of that snapshot's state */
    uint64_t retry_ms; /* of a failed backup, by raft_clock_ms(); 0 = it has not failed */
};

/* Gives the stored waiver to the node, before its start. */
void raft_waiver_recall(struct raft_server *server);

/* Waits for a backup that is under way, and for its snapshot. Call it when the loop has ended. */
void raft_waiver_await_backup(struct raft_server *server);

/* Call it when the log's thread has ended. */
void raft_waiver_finish(struct raft_server *server);

/* Stores the node's waiver if it has changed. Call it before the node's state is shown. */
void raft_waiver_store(struct raft_server *server);

/* Whether the state is not verified, or stems from one whose backup the operator has not deleted.
 */
bool raft_waiver_is_unverified(const struct raft_server *server);

/* Returns the backup that must succeed before a snapshot is stored; nullptr = none is needed. */
struct raft_log_backup *raft_waiver_begin_backup(void *server);

/* Reports the outcome of that backup. Call it when the attempt to store a snapshot has ended. */
void raft_waiver_end_backup(struct raft_server *server);

/* Explains why the node ends with an empty state from this snapshot, and what the user can do. */
void raft_waiver_describe_empty(const struct raft_server *server, raft_index index, char *message,
                                size_t message_bytes);

#endif
