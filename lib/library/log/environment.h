/* SPDX-License-Identifier: MIT
 *
 * The open LMDB environments (database files) of this process. LMDB loses its locks if a process
 * opens a file twice, so all tables (table.h) of one directory share one environment.
 *
 * The size of the memory map limits the size of the file. While the disk is full, the map is
 * reduced to the space that the file already has. A transaction that needs more then fails with
 * MDB_MAP_FULL before it writes anything. A resized map moves, so each reader holds map_lock.
 */
#ifndef RAFT_LOG_ENVIRONMENT_H
#define RAFT_LOG_ENVIRONMENT_H

#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/types.h>

#include "log/table.h"

struct raft_environment {
    MDB_env *env;
    MDB_dbi numbered; /* integer keys */
    MDB_dbi named;    /* string keys */
    atomic_bool has_databases;
    bool is_read_only;
    unsigned page_bytes;
    int file_fd;        /* LMDB's own descriptor of the data file */
    uint64_t map_bytes; /* as it was opened */
    pthread_rwlock_t map_lock;
    dev_t device; /* of the data file */
    ino_t inode;
    pid_t process; /* A child has to open its own environment. */
    uint32_t users;
    struct raft_environment *next;
};

/* Opens the environment of a directory, or returns the one that is open. On an error *environment
 * is nullptr, and message says why. */
enum raft_error raft_environment_open(const struct raft_table_options *options,
                                      struct raft_environment **environment, char *message,
                                      size_t message_bytes);

/* *environment becomes nullptr; nullptr is allowed. */
void raft_environment_close(struct raft_environment **environment);

/* Between two write transactions: the file may grow up to `bytes`, or by any amount (0). RAFT_IO:
 * the environment cannot be used any more. */
enum raft_error raft_environment_bound(struct raft_environment *environment, uint64_t bytes);

/* Makes `copy`, an environment of RAFT_TABLE_COPY, that of data.mdb: renames its two files, and
 * exchanges the content of the two structs. RAFT_BUSY: another table uses the environment, and
 * nothing has changed. After RAFT_IO it must not be written any more. */
enum raft_error raft_environment_replace(struct raft_environment *environment,
                                         struct raft_environment *copy, int directory_fd,
                                         struct raft_folder *folder);

/* Take and release map_lock for a reader. */
void raft_environment_enter(struct raft_environment *environment);
void raft_environment_leave(struct raft_environment *environment);

/* Call it with 1 before a transaction and with -1 after it, for raft_table_is_in_use(). */
void raft_environment_count_use(int change);

/* Returns the error for a code of LMDB. */
enum raft_error raft_environment_error(int code);

#endif
