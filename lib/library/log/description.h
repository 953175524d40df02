/* SPDX-License-Identifier: MIT
 *
 * What a backup says about itself. The description is a record of the backup's store that other
 * versions ignore. Data directories and the backups of versions before 0.12 have none.
 */
#ifndef RAFT_LOG_DESCRIPTION_H
#define RAFT_LOG_DESCRIPTION_H

#include "log/log.h"

/* In each field, 0 or "" means unknown. Times are in nanoseconds since 1970. */
struct raft_log_description {
    uint64_t made_ns;
    uint64_t written_ns; /* when the source was last written, if no node was running on it */
    uint64_t cluster;    /* unlike the id of the store, it differs for a copy of a cluster */
    char name[64];       /* of the cluster */
    char app[16];        /* as in a cluster file; all programs that embed a node are "embedded" */
};

/* Stores the description in a loaded log of raft_log_lmdb_open(). */
enum raft_error raft_log_describe(struct raft_log *log,
                                  const struct raft_log_description *description);

/* Reads the description of such a log. Its texts are printable ASCII. */
struct raft_log_description raft_log_read_description(struct raft_log *log);

/* The marks of a backup whose node was not seen to be current: it failed the test, or had none. */
enum raft_log_mark { RAFT_LOG_UNHEALTHY, RAFT_LOG_OFFLINE };
enum raft_error raft_log_mark(struct raft_log *log, enum raft_log_mark mark);
bool raft_log_has_mark(struct raft_log *log, enum raft_log_mark mark);

#endif
