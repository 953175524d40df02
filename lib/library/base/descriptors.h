/* SPDX-License-Identifier: MIT
 *
 * Passes open descriptors to another process, with a message on a Unix socket (SCM_RIGHTS).
 */
#ifndef RAFT_BASE_DESCRIPTORS_H
#define RAFT_BASE_DESCRIPTORS_H

#include <sys/types.h>
#include <sys/uio.h>

#include "base/span.h"

enum { RAFT_DESCRIPTORS_MAX = 253 }; /* in one message; SCM_MAX_FD in unix(7) */

/* Sends the data with `count` descriptors, which may be 0. Returns as sendmsg() does, and raises no
 * SIGPIPE. */
ssize_t raft_descriptors_send(int socket, struct raft_span data, const int *fds, size_t count);

struct raft_descriptors_message {
    struct iovec *parts; /* get the data */
    size_t parts_count;
    int *fds; /* gets the descriptors, which close at an exec */
    size_t fds_max;
    size_t fds_count; /* the result; fewer than were sent if too many files are open */
};

/* Returns as recvmsg() does with these flags, but retries after EINTR. */
ssize_t raft_descriptors_receive(int socket, struct raft_descriptors_message *message, int flags);

#endif
