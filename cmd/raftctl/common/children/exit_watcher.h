/* SPDX-License-Identifier: MIT
 *
 * A thread that wakes a waiting command when a process of the cluster ends, or when standard output
 * is closed (`| head -1`).
 *
 * Commands that follow a cluster sleep on the bell, a futex in the status table. To ring the bell
 * is to wake them. The supervisor rings it when a node ends, but the supervisor may be dead too.
 * And a command that has nothing to print would not notice a closed output. The thread holds a
 * pidfd of the supervisor and of each live node. The start time of the process is compared too,
 * because a pid may be reused.
 */
#ifndef RAFTCTL_EXIT_WATCHER_H
#define RAFTCTL_EXIT_WATCHER_H

#include <poll.h>

#include "view/view.h"

struct exit_watcher;

/* Maps the table for writing, because it rings. nullptr if that is impossible: then only the
 * supervisor rings. */
struct exit_watcher *exit_watcher_start(const struct raft_paths *paths);

/* Reads from the view which processes run; cheap when nothing has changed. */
void exit_watcher_update(struct exit_watcher *exit_watcher, const struct raft_view *view);

/* Sleeps until the bell differs from the value read before, at most for limit_ns. False: the reader
 * of standard output has left, so the command can end. The watcher may be nullptr. */
bool exit_watcher_wait(struct exit_watcher *exit_watcher, const struct raft_shm *shm, uint32_t bell,
                       uint64_t limit_ns);

/* Standard output for poll(2): ready when its reader has left. */
struct pollfd output_reader(void);

/* Returns a descriptor that is readable after INT, TERM or HUP, which do not end the process any
 * more; -1 if there is none. */
int catch_signals(void);

void exit_watcher_stop(struct exit_watcher **exit_watcher); /* nullptr is fine */

#endif
