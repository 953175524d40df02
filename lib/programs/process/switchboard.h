/* SPDX-License-Identifier: MIT
 *
 * Shares one filter of socket calls (sockets.h) among several relays. A process can have only one
 * filter that notifies another process, so a command under the filter cannot set a second one for a
 * client of its own.
 *
 * The switchboard takes each stopped call and sends it over a "line" to one relay. A line is a
 * socket that sockets.h accepts in place of the filter's descriptor. A descendant of this process
 * can join the switchboard, and then gets the calls of its own descendants. The main line gets all
 * other calls, except those of this program itself, which are left to the kernel.
 *
 * A relay must answer its calls in order. While it is busy or paused, further calls wait.
 */
#ifndef RAFT_PROCESS_SWITCHBOARD_H
#define RAFT_PROCESS_SWITCHBOARD_H

struct raft_switchboard;

/* Returns nullptr with errno set if it fails. *main_line belongs to the caller. */
struct raft_switchboard *raft_switchboard_open(int *main_line);
void raft_switchboard_close(struct raft_switchboard **board); /* nullptr is fine */

/* Returns the text that raft_switchboard_join() needs. */
const char *raft_switchboard_address(const struct raft_switchboard *board);

/* Takes over the descriptor of the filter. */
void raft_switchboard_attach(struct raft_switchboard *board, int calls);

/* The descriptor is readable when raft_switchboard_poll() has work. Polling does not block. */
int raft_switchboard_fd(const struct raft_switchboard *board);
void raft_switchboard_poll(struct raft_switchboard *board);

/* Returns a line for the calls of this process's descendants, or -1. */
int raft_switchboard_join(const char *address);

#endif
