/* SPDX-License-Identifier: MIT
 *
 * Checks that the open files of a store are still the ones that the next start will find.
 *
 * A write to a deleted file succeeds, and so does its sync. So before it acknowledges a write, the
 * log checks that the paths still lead to its open files. A busy journal checks only each 10 ms.
 * The server also checks while nothing is written.
 *
 * The first fault stays: all later checks fail too. Any thread may check.
 */
#ifndef RAFT_LOG_FOLDER_H
#define RAFT_LOG_FOLDER_H

#include "log/log.h"

struct raft_folder;

/* Notes the folder of an open store, and its data.mdb. */
enum raft_error raft_folder_open(const char *path, struct raft_folder **folder);
void raft_folder_close(struct raft_folder **folder); /* nullptr is allowed */

/* Notes the open journal. Call it once. */
void raft_folder_add_journal(struct raft_folder *folder, int fd);

/* Opens owner.lock for writing. Returns -1 if that fails, or if folder is nullptr. */
int raft_folder_open_lock(const struct raft_folder *folder);

/* Renames a file of the directory to data.mdb, which the checks expect from then on. Returns false
 * if that fails, or if a check fails before. folder may be nullptr. */
[[nodiscard]] bool raft_folder_replace_data(struct raft_folder *folder, int directory_fd,
                                            const char *name);

/* Allows the directories above the folder to be renamed: only its name in its parent is checked.
 * For a host that can find the folder after such a rename. Call it right after the open. */
void raft_folder_follow_parent(struct raft_folder *folder);

/* Both return nullptr, or a sentence that says what has happened. The first checks only the files,
 * with one system call each; the second also detects an unmount. folder may be nullptr. */
const char *raft_folder_check_files(struct raft_folder *folder);
const char *raft_folder_check(struct raft_folder *folder);

/* Returns what a check has found, or nullptr. folder may be nullptr. */
const char *raft_folder_fault(const struct raft_folder *folder);

/* Returns the folder of a writable log with a journal, also inside a codec log; else nullptr. */
struct raft_folder *raft_log_folder(struct raft_log *log);
/* Returns the log inside a codec log, and any other log itself. */
struct raft_log *raft_log_codec_inner(struct raft_log *log);

#endif
