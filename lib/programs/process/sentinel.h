/* SPDX-License-Identifier: MIT
 *
 * Tells a signal for our process group from one for this process alone. siginfo_t does not.
 *
 * The sentinel is an idle child in our process group, with all signals blocked. No user knows its
 * pid or its name. So a signal that is pending there was sent to the group.
 */
#ifndef RAFT_PROGRAM_SENTINEL_H
#define RAFT_PROGRAM_SENTINEL_H

#include <signal.h>
#include <sys/types.h>

struct raft_sentinel {
    pid_t pid;
    int socket;
};

/* Call it on the main thread. The sentinel ends with this process. False: see errno. */
[[nodiscard]] bool raft_sentinel_start(struct raft_sentinel *sentinel);

/* Adds the signals that the group has got since the last call. Each of them has also been sent to
 * this process when it returns. Adds none if the sentinel was killed. */
void raft_sentinel_take(const struct raft_sentinel *sentinel, sigset_t *signals);

void raft_sentinel_stop(struct raft_sentinel *sentinel);

#endif
