/* SPDX-License-Identifier: MIT */
/* Binds sockets that serve both IPv4 and IPv6. */
#include "comms/family.h"

#include <string.h>
#include <sys/socket.h>

#include "base/file.h"
#include "base/forks.h"

bool raft_family_is_both(const union raft_socket_address *address)
{
    return address->any.sa_family == AF_INET6 && IN6_IS_ADDR_UNSPECIFIED(&address->v6.sin6_addr);
}

bool raft_family_is_any(const union raft_socket_address *address)
{
    return raft_family_is_both(address) ||
           (address->any.sa_family == AF_INET && address->v4.sin_addr.s_addr == htonl(INADDR_ANY));
}

bool raft_family_bind(int fd, const union raft_socket_address *address)
{
    int is_v6_only = !raft_family_is_both(address);
    raft_forks_add(fd);
    return (address->any.sa_family == AF_INET ||
            setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &is_v6_only, sizeof is_v6_only) == 0) &&
           bind(fd, &address->any, raft_endpoint_bytes(address)) == 0;
}

void raft_family_unmap(union raft_socket_address *address)
{
    if (address->any.sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&address->v6.sin6_addr)) {
        struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = address->v6.sin6_port};
        memcpy(&v4.sin_addr, &address->v6.sin6_addr.s6_addr[12], sizeof v4.sin_addr);
        *address = (union raft_socket_address){.v4 = v4};
    }
}

int raft_family_listen(const union raft_socket_address *address, int backlog)
{
    int yes = 1;
    int fd = socket(address->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
                    !raft_family_bind(fd, address) || listen(fd, backlog) != 0)) {
        raft_file_close(&fd);
    }
    return fd;
}
