/* SPDX-License-Identifier: MIT
 *
 * Closes descriptors in the child of a fork(). Linux has no such flag, and a child that does not
 * exec would keep the lock and the ports of a node after the node has ended.
 *
 * It is off until raft_forks_watch(), because other programs pass such descriptors to a child on
 * purpose. Any thread may call these functions.
 */
#ifndef RAFT_BASE_FORKS_H
#define RAFT_BASE_FORKS_H

void raft_forks_watch(void);

/* Later children close this descriptor, if it still refers to the same inode. */
void raft_forks_add(int fd);

/* Call it before a file is closed, because another file can get its inode. A socket needs no call.
 */
void raft_forks_remove(int fd);

#endif
