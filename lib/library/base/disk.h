/* SPDX-License-Identifier: MIT
 *
 * What differs between file systems.
 */
#ifndef RAFT_DISK_H
#define RAFT_DISK_H

#include <stddef.h>

/* Returns whether the folder is on a network file system, where LMDB's locks and memory map are not
 * reliable. text then gets a warning that says so, and what to do. */
bool raft_disk_is_remote(const char *folder, char *text, size_t bytes);

/* Call it for a new, empty file that is written through a memory map, and has no lasting data.
 * btrfs needs new blocks for each change of a file, so a full disk would raise SIGBUS. This turns
 * that off for the file, and its checksums too (chattr +C). Other file systems are left alone. */
void raft_disk_overwrite_in_place(int fd);

#endif
