/* SPDX-License-Identifier: MIT
 *
 * Detects that a store is a copy, such as a restored backup. A copy may lack votes and entries that
 * its node has acknowledged, so it gets another folder id (node/founding/folders.h).
 *
 * No tool can copy the inode number and the birth time of a file. The store's origin record has a
 * hash of both, for data.mdb and for an empty file beside it. The empty file is replaced at each
 * start, at each clean stop and when the journal comes into use. So an older data.mdb is detected
 * even if it was written into the present file. The empty file alternates between two names, so
 * that the file in the record still exists after a crash.
 *
 * An older state from the same run of the node is detected with last_write.h. A snapshot of the
 * whole disk has the same inodes, and is not detected.
 */
#ifndef RAFT_LOG_ORIGIN_H
#define RAFT_LOG_ORIGIN_H

#include "log/last_write.h"
#include "log/record.h"

#define RAFT_ORIGIN_FIRST "origin.1" /* the name of the first empty file */

struct raft_origin {
    int directory_fd;                 /* -1 = the store is read only or temporary */
    struct raft_record_origin stored; /* files 0 = the store has no such record */
    struct raft_record_origin next;   /* for the next transaction; files 0 = nothing is new */
};

/* Whether the log was not closed and last_write is missing or damaged. Then a loss of the newest
 * frames cannot be noticed. Stores without an origin never had that file. */
static inline bool raft_origin_lacks_last_write(const struct raft_origin *origin,
                                                const struct raft_last_write_found *last_write,
                                                bool is_marked)
{
    return is_marked && origin->stored.files != 0 && last_write->record.transaction == 0;
}

/* Whether the files are not those of the stored record, or were overwritten with an older state of
 * the last run. is_marked (store.h) and transaction are those of data.mdb. */
bool raft_origin_is_copy(const struct raft_origin *origin,
                         const struct raft_last_write_found *last_write, bool is_marked,
                         uint64_t transaction);

/* Whether the files are not those of the record. Unlike a change of their times, that proves a
 * copy. It also works for a store that is read only. */
bool raft_origin_has_other_files(const struct raft_record_origin *stored, const char *directory);

/* Makes the next empty file. The caller syncs the directory before it stores origin->next. If no
 * file can be made, the former one stays in use. */
void raft_origin_renew(struct raft_origin *origin);
enum raft_error raft_origin_renew_and_sync(struct raft_origin *origin);

/* Returns origin->next for a file that is about to replace data.mdb. Its `files` may be 0. */
struct raft_record_origin raft_origin_of_file(const struct raft_origin *origin, const char *name);

/* Call it when origin->next is durable. */
void raft_origin_stored(struct raft_origin *origin);

/* A copy keeps the upper half of the folder id, and gets a random lower half. */
uint64_t raft_folder_of_copy(uint64_t folder, uint64_t random);

/* Whether two folder ids are equal, or of copies of one folder. */
static inline bool raft_folder_is_related(uint64_t one, uint64_t other)
{
    return one == other ? one != 0 : one >> 32 != 0 && one >> 32 == other >> 32;
}

#endif
