/* SPDX-License-Identifier: MIT */
/* Binds UDP sockets, takes over one that the supervisor has bound, and sends datagrams. */
#include "comms/udp_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/errqueue.h>

#include "base/file.h"
#include "comms/endpoint.h"
#include "comms/family.h"

enum {
    SOCKET_BUFFER_BYTES = 4 * 1024 * 1024, /* the system may grant less */
    DRAIN_MAX = 64 * 1024                  /* a limit, in case datagrams keep coming */
};

static enum raft_error translate_errno(int error)
{
    if (error == EADDRINUSE) {
        return RAFT_BUSY;
    }
    if (error == ENOBUFS) {
        return RAFT_LIMIT;
    }

    return raft_error_of_errno(error);
}

static void set_buffers(int fd)
{
    int buffer_bytes = SOCKET_BUFFER_BYTES;
    /* A smaller buffer only loses a few datagrams, so errors do not matter. */
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof buffer_bytes);
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof buffer_bytes);
}

/* Returns -1 and sets errno on error. */
static int bind_socket(const union raft_socket_address *address)
{
    int fd = socket(address->any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -1;
    }

    set_buffers(fd);
    if (!raft_family_bind(fd, address)) {
        raft_file_close(&fd);
    }
    return fd;
}

enum raft_error raft_comms_socket_bind(const union raft_socket_address *address, int *fd,
                                       char *message, size_t message_bytes)
{
    *fd = bind_socket(address);
    if (*fd >= 0) {
        return RAFT_OK;
    }

    int error_number = errno;
    struct raft_endpoint endpoint;
    raft_endpoint_write(address, &endpoint);
    snprintf(message, message_bytes, "comms: cannot bind UDP %s port %u: %s", endpoint.host,
             endpoint.port, strerror(error_number));
    return translate_errno(error_number);
}

enum raft_error raft_comms_socket_hold(const struct raft_endpoint *endpoint, int *fd, char *message,
                                       size_t message_bytes)
{
    union raft_socket_address address;
    *fd = -1;
    if (raft_endpoint_parse(endpoint, &address) != RAFT_OK) {
        snprintf(message, message_bytes, "comms: %.63s is not a numeric address", endpoint->host);
        return RAFT_INVALID;
    }

    return raft_comms_socket_bind(&address, fd, message, message_bytes);
}

bool raft_comms_socket_is_bound(int fd, int type, const union raft_socket_address *address)
{
    union raft_socket_address bound;
    socklen_t bytes = sizeof bound;
    int actual_type = 0;
    socklen_t type_bytes = sizeof actual_type;
    memset(&bound, 0, sizeof bound);

    return getsockopt(fd, SOL_SOCKET, SO_TYPE, &actual_type, &type_bytes) == 0 &&
           actual_type == type && getsockname(fd, &bound.any, &bytes) == 0 &&
           bytes <= sizeof bound && raft_endpoint_equals(&bound, address);
}

/* Discards datagrams that were sent to the former process. */
static void drain(int fd)
{
    char byte;
    for (int i = 0; i < DRAIN_MAX; i++) {
        if (recv(fd, &byte, sizeof byte, MSG_DONTWAIT) < 0 &&
            (errno == EAGAIN || errno == EWOULDBLOCK)) {
            return;
        }
    }
}

enum raft_error raft_comms_socket_take(int fd, const union raft_socket_address *address,
                                       char *message, size_t message_bytes)
{
    if (!raft_comms_socket_is_bound(fd, SOCK_DGRAM, address)) {
        snprintf(message, message_bytes,
                 "comms: descriptor %d is not a UDP socket bound to this node's endpoint", fd);
        return RAFT_INVALID;
    }

    if (fcntl(fd, F_SETFD, FD_CLOEXEC) != 0 || fcntl(fd, F_SETFL, O_NONBLOCK) != 0) {
        snprintf(message, message_bytes, "comms: cannot set up descriptor %d: %s", fd,
                 strerror(errno));
        return RAFT_IO;
    }

    set_buffers(fd);
    drain(fd);
    return RAFT_OK;
}

/* To refuse datagrams, the socket is connected to itself. A connected socket gets only the
 * datagrams of its peer. */
bool raft_comms_socket_refuse(int fd, bool refuses)
{
    union raft_socket_address peer = {.any.sa_family = AF_UNSPEC}; /* AF_UNSPEC disconnects. */
    socklen_t bytes = sizeof peer;
    if (refuses && getsockname(fd, &peer.any, &bytes) != 0) {
        return false;
    }

    return connect(fd, &peer.any, bytes) == 0;
}

void raft_comms_socket_queue_errors(int fd, bool queues)
{
    int value = queues ? 1 : 0;
    /* A socket for both families needs both options. One for IPv4 refuses the second. */
    (void)setsockopt(fd, IPPROTO_IP, IP_RECVERR, &value, sizeof value);
    (void)setsockopt(fd, IPPROTO_IPV6, IPV6_RECVERR, &value, sizeof value);
}

bool raft_comms_socket_take_error(int fd, struct raft_socket_error *error)
{
    struct sock_extended_err details;
    alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof details + sizeof error->target)];
    struct iovec empty = {.iov_len = 0}; /* Without a vector, qemu-user receives nothing. */
    struct msghdr message = {.msg_name = &error->target,
                             .msg_namelen = sizeof error->target,
                             .msg_iov = &empty,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof control};
    memset(error, 0, sizeof *error);

    if (recvmsg(fd, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0) {
        return false;
    }

    /* No option of the socket asks for another control message. */
    if (message.msg_controllen >= CMSG_LEN(sizeof details)) {
        memcpy(&details, control + CMSG_LEN(0), sizeof details);
        error->number = (int)details.ee_errno;
    }

    raft_family_unmap(&error->target);
    return true;
}

ssize_t raft_comms_socket_send(int fd, struct raft_span datagram,
                               const union raft_socket_address *target,
                               const union raft_socket_address *source)
{
    const int flags = MSG_DONTWAIT | MSG_NOSIGNAL;
    if (source == nullptr) {
        return sendto(fd, datagram.data, datagram.bytes, flags, &target->any,
                      raft_endpoint_bytes(target));
    }

    /* A PKTINFO control message sets the source address; see ip(7) and ipv6(7). */
    bool is_v4 = source->any.sa_family == AF_INET;
    const struct in_pktinfo v4 = {.ipi_spec_dst = source->v4.sin_addr};
    const struct in6_pktinfo v6 = {.ipi6_addr = source->v6.sin6_addr};
    size_t bytes = is_v4 ? sizeof v4 : sizeof v6;
    alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof v6)] = {0};
    const struct cmsghdr head = {.cmsg_len = CMSG_LEN(bytes),
                                 .cmsg_level = is_v4 ? IPPROTO_IP : IPPROTO_IPV6,
                                 .cmsg_type = is_v4 ? IP_PKTINFO : IPV6_PKTINFO};
    memcpy(control, &head, sizeof head);
    memcpy(control + CMSG_LEN(0), is_v4 ? (const void *)&v4 : &v6, bytes);

    struct iovec part = {.iov_base = (void *)datagram.data, .iov_len = datagram.bytes};
    const struct msghdr message = {.msg_name = (void *)target,
                                   .msg_namelen = raft_endpoint_bytes(target),
                                   .msg_iov = &part,
                                   .msg_iovlen = 1,
                                   .msg_control = control,
                                   .msg_controllen = CMSG_SPACE(bytes)};
    return sendmsg(fd, &message, flags);
}
