/* SPDX-License-Identifier: MIT
 *
 * Writes a node's log to stderr without waiting for its reader.
 *
 * While the descriptor takes data, the caller writes each line itself, so a process that is killed
 * has withheld none. Otherwise the lines wait in a buffer, and a thread writes them in order. Lines
 * that do not fit into the buffer are dropped, and their number is written in their place.
 *
 * The descriptor stays blocking, because other programs share its flags. Any thread may call these
 * functions.
 */
#ifndef RAFT_BASE_STDERR_H
#define RAFT_BASE_STDERR_H

enum { RAFT_STDERR_BUFFER_BYTES = 1024 * 1024 };

/* The text must end with a newline. */
[[gnu::format(printf, 1, 2)]]
void raft_stderr_print(const char *format, ...);

/* Waits up to a second for the buffered lines, as exit() does. After such a wait has failed, later
 * calls return immediately until the reader has caught up. */
void raft_stderr_flush(void);

#endif
