/* SPDX-License-Identifier: MIT
 *
 * Guards the numbers of stdin, stdout and stderr. If a process has closed one of them, the next
 * file that it opens gets that number, and whatever it prints is then written into that file.
 */
#ifndef RAFT_BASE_STANDARD_FDS_H
#define RAFT_BASE_STANDARD_FDS_H

/* Opens /dev/null for each standard descriptor that is closed. */
void raft_standard_fds_open(void);

#endif
