/* SPDX-License-Identifier: MIT
 *
 * Copies of a log, for --backup and --recover.
 *
 * A copy is a new store in a file without a name, so a killed process leaves no data behind. It
 * gets its name when it is complete and durable. A backup is such a file. It always has a new
 * folder id: with the id of its source it could use the source's vote, although it lacks the newer
 * entries.
 */
#ifndef RAFTNODE_COPY_H
#define RAFTNODE_COPY_H

#include <limits.h>
#include <sys/types.h>

#include "former.h"
#include "log/description.h"
#include "node/metadata.h"

enum { COPY_MESSAGE_BYTES = PATH_MAX + 512 };

struct copy {
    struct raft_log *from;             /* the source */
    struct raft_log_identity identity; /* of `from`; may be changed before copy_log() */
    struct raft_log_label label;       /* a new folder, and the founding of `from`; likewise */
    struct raft_log_state state;       /* of from */
    struct raft_log_description description; /* of `from`, if that is a backup */
    bool is_checked;           /* a loss of the newest writes of `from` would be noticed */
    struct raft_config config; /* the newest one that copy_log() found; count 0 = none */
    struct raft_member_place places[RAFT_NODES_MAX]; /* the members' endpoints in `config` */
    uint32_t places_count;
    struct doubts doubts; /* about the data of `from` */
    struct raft_log *to;  /* the new store */
    int fd;               /* its file; 0 = none */
    char message[COPY_MESSAGE_BYTES];
};

/* Sets the message: "cannot VERB PATH: REASON", from errno. */
enum raft_error copy_fail(struct copy *copy, const char *verb, const char *path);

/* Finds the store of a data folder. A program that embeds a node keeps it in the subfolder "log".
 */
void copy_find_store(const char *folder, char store[PATH_MAX]);

/* Opens the log in a data folder as it is now, also while a node uses it. RAFT_NOT_FOUND: the
 * folder has no entries. */
enum raft_error copy_open_folder(struct copy *copy, const char *folder);

/* Returns RAFT_CORRUPT, with a message, if the opened log has lost entries. Warns on stderr if that
 * is not known. */
enum raft_error copy_check_complete(struct copy *copy, const char *job);

/* Warns on stderr if the log in this folder has lost entries, or may have. */
void copy_warn_of_loss(const char *folder, const char *job);

/* Opens a backup; "-" is the standard input. It needs disk space in `directory`. If that is
 * nullptr, it opens a regular file in place. */
enum raft_error copy_open_file(struct copy *copy, const char *file, const char *directory);

/* Returns whether the path is "-", or anything but a directory. */
bool copy_is_backup(const char *path);

/* Returns what messages call a backup or directory. */
const char *copy_name(const char *path);

/* Returns when a data folder was last written; 0 = a node is running on it, or it has no store.
 * Call it before this process opens that store. */
uint64_t copy_find_stop_ns(const char *folder);

struct copy_entry {
    raft_term term;
    uint64_t hash; /* of the payload; 0 = only the snapshot is left of this entry */
};

/* Describes an entry of the source, or the last one of its snapshot. */
enum raft_error copy_read_entry(struct copy *copy, raft_index index, struct copy_entry *found);

/* Writes snapshot and entries into a new store, which needs disk space in `directory`. */
enum raft_error copy_log(struct copy *copy, const char *directory);

/* Replaces the file by the new store. store is the data folder in which
 * it will run, or nullptr for a backup, which replaces only an earlier one (former.h). An owner or
 * group of -1 is not changed. */
enum raft_error copy_save(struct copy *copy, const char *file, const char *store, uid_t owner,
                          gid_t group);

/* Writes the new store to an open pipe or file. */
enum raft_error copy_send(struct copy *copy, int fd);

/* Call it also after an error. */
void copy_close(struct copy *copy);

#endif
