/* SPDX-License-Identifier: MIT
 *
 * The state of a table (table.h). log_lmdb.c has its records and transactions, table_space.c its
 * disk space.
 */
#ifndef RAFT_LOG_TABLE_STATE_H
#define RAFT_LOG_TABLE_STATE_H

#include "log/directory.h"
#include "log/environment.h"

struct raft_table {
    struct raft_environment *environment;
    MDB_txn *txn;          /* the open write transaction, or nullptr */
    MDB_txn *pinned;       /* after raft_table_pin(): the read transaction of all views */
    size_t txn_id_at_open; /* of the newest committed transaction */
    uint64_t new_bytes;    /* disk space that the transaction needs at most */
    uint32_t commits;
    bool is_new;                      /* this open has created the databases */
    bool is_bounded;                  /* uses only the disk space that the file already has */
    bool is_broken;                   /* the outcome of a commit is unknown: refuse writes */
    atomic_bool has_failed_for_space; /* that commit found the disk full */
    _Atomic uint64_t run_bytes;       /* of the free pages that large records can use */

    pthread_mutex_t space_mutex; /* guards the rest, and the length of the file */
    struct raft_directory_space space;
    uint64_t end_bytes;    /* where the last page ends */
    uint64_t used_bytes;   /* of the pages with records; the others before the end are free */
    bool is_map_short;     /* the last raft_table_keep_room() needed more than the memory map has */
    bool has_counted_runs; /* run_bytes is that of the last commit */
};

/* Adds a record of this size to the disk space that the open transaction needs. */
void raft_table_reserve(struct raft_table *table, size_t bytes);

/* Allocates the disk space that the open transaction needs if it reuses no page. */
enum raft_error raft_table_reserve_commit(struct raft_table *table);

/* Returns the bytes of the pages with records. Note them after the transaction is committed. */
uint64_t raft_table_count_used(const struct raft_table *table, MDB_txn *txn);
void raft_table_note_used(struct raft_table *table, uint64_t bytes);

#endif
