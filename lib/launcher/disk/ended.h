/* SPDX-License-Identifier: MIT
 *
 * Tells whether the folder of a program or server was changed while its node was down.
 *
 * At the program's end, FOLDER.ended gets a hash of the names, inodes, sizes and mtimes in the
 * folder. So a new hard link or mode is no edit. On a full disk the file only gets the size 1, and
 * each later ctime in the folder counts as an edit. While it is empty, the program has not ended.
 *
 * For a server the times of folders count too, so a file that was added and removed is an edit.
 */
#ifndef RAFT_DISK_ENDED_H
#define RAFT_DISK_ENDED_H

#include <stdint.h>

#define RAFT_DISK_ENDED ".ended"

/* `file` is FOLDER.ended. */
void raft_disk_write_end(int file, const char *folder, bool is_server);
bool raft_disk_is_edited(const char *folder, bool is_server);

/* Returns the present hash of a folder, as for a server. */
uint64_t raft_disk_hash_folder(const char *folder);

#endif
