/* SPDX-License-Identifier: MIT */
/* Builds and reads the control message that carries the descriptors. */
#include "base/descriptors.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"

union control {
    struct cmsghdr header; /* for the alignment */
    char bytes[CMSG_SPACE(RAFT_DESCRIPTORS_MAX * sizeof(int))];
};

ssize_t raft_descriptors_send(int socket, struct raft_span data, const int *fds, size_t count)
{
    ASSERT(count <= RAFT_DESCRIPTORS_MAX);
    union control control;
    struct iovec part = {.iov_base = (void *)data.data, .iov_len = data.bytes};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};

    if (count > 0) {
        size_t bytes = count * sizeof fds[0];
        memset(control.bytes, 0, CMSG_SPACE(bytes));
        control.header.cmsg_len = CMSG_LEN(bytes);
        control.header.cmsg_level = SOL_SOCKET;
        control.header.cmsg_type = SCM_RIGHTS;
        memcpy(CMSG_DATA(&control.header), fds, bytes);

        message.msg_control = control.bytes;
        message.msg_controllen = CMSG_SPACE(bytes);
    }

    return sendmsg(socket, &message, MSG_NOSIGNAL);
}

ssize_t raft_descriptors_receive(int socket, struct raft_descriptors_message *message, int flags)
{
    ASSERT(message->fds_max <= RAFT_DESCRIPTORS_MAX);
    union control control;

    /* The padding of CMSG_SPACE() could hold one descriptor more than there is room for. */
    struct msghdr received = {.msg_iov = message->parts,
                              .msg_iovlen = message->parts_count,
                              .msg_control = control.bytes,
                              .msg_controllen = CMSG_LEN(message->fds_max * sizeof(int))};

    message->fds_count = 0;
    ssize_t got = TEMP_FAILURE_RETRY(recvmsg(socket, &received, flags | MSG_CMSG_CLOEXEC));
    const struct cmsghdr *header = got >= 0 ? CMSG_FIRSTHDR(&received) : nullptr;

    if (header != nullptr && header->cmsg_type == SCM_RIGHTS) {
        size_t bytes = header->cmsg_len - CMSG_LEN(0);
        memcpy(message->fds, CMSG_DATA(header), bytes);
        message->fds_count = bytes / sizeof(int);
    }
    return got;
}
