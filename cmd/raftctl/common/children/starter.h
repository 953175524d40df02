/* SPDX-License-Identifier: MIT
 *
 * Lets `test` start the supervisor when its command runs `up` for the test's cluster.
 *
 * A supervisor that `up` started itself would descend from the command. Its nodes would inherit the
 * client's filter of socket calls, so they could not set their own, and they would be killed with
 * the command before the checks. So `test` keeps a "starter": a socket in its private home.
 * `up` sends its request there in one datagram, with its environment, the nodes' sockets and a
 * socket for the reply.
 */
#ifndef RAFTCTL_STARTER_H
#define RAFTCTL_STARTER_H

#include "spec/paths.h"
#include "supervisor/supervisor.h"

struct starter_reply {
    enum raft_error error;
    char message[512];
};

/* Works like raft_supervisor_spawn(), but leaves the start to the cluster's starter, if any. */
enum raft_error starter_spawn(const struct raft_paths *paths,
                              const struct raft_supervisor_start *start, char *message,
                              size_t message_bytes);

/* Returns a descriptor that is readable when a request has arrived, or -1 with errno set. */
int starter_open(const struct raft_paths *paths);

/* Carries out one request, and returns the descriptor for starter_finish(). `up` waits until then.
 * Returns -1 if there was no valid request. */
int starter_serve(int starter, const struct raft_paths *paths, struct starter_reply *reply);

/* Sends the reply, and closes the descriptor. */
void starter_finish(int requester, const struct starter_reply *reply);

#endif
