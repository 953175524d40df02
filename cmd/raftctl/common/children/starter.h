/* SPDX-License-Identifier: MIT
 *
 * Lets `test` and `exec` start a supervisor on behalf of their command.
 *
 * A supervisor that `up` started itself would descend from the command. Its nodes would inherit the
 * client's filter of socket calls, so they could not set their own, and they would be killed with
 * the command. A "starter" is a socket that takes the request instead: one message with the
 * environment and the nodes' sockets. There are two kinds:
 *
 *     The starter of a cluster is in the private home of `test`, and serves the test's cluster.
 *     The "outside" starter belongs to the process that has set the filter, and serves any other
 *     cluster that needs doors (relay/door.h). A variable has its abstract address.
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

/* Opens the outside starter, and sets its variable. Returns as starter_open() does. */
int starter_open_outside(void);

/* Carries out one request of a descendant. A cluster without an owner gets this process as its
 * owner, because the command must leave nothing running. */
void starter_serve_outside(int starter);

/* Returns false if there is no outside starter for this user and these namespaces. */
[[nodiscard]] bool starter_ask_outside(const struct raft_paths *paths,
                                       const struct raft_supervisor_start *start,
                                       struct starter_reply *reply);

#endif
