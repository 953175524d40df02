/* SPDX-License-Identifier: MIT
 *
 * IPv4 and IPv6 on one socket. A socket that is bound to :: serves both. The kernel reports its
 * IPv4 peers as ::ffff:a.b.c.d; all other code sees them as IPv4 addresses.
 */
#ifndef RAFT_COMMS_FAMILY_H
#define RAFT_COMMS_FAMILY_H

#include "comms/endpoint.h"

/* Whether the host is 0.0.0.0 or ::. */
bool raft_family_is_any(const union raft_socket_address *address);

/* Whether the host is ::. */
bool raft_family_is_both(const union raft_socket_address *address);

/* Binds a socket, whatever the system's default for IPV6_V6ONLY is. Sets errno on error. */
[[nodiscard]] bool raft_family_bind(int fd, const union raft_socket_address *address);

/* Opens a non-blocking TCP socket that listens at the address; -1: errno says why. */
int raft_family_listen(const union raft_socket_address *address, int backlog);

/* Converts ::ffff:a.b.c.d to a.b.c.d. */
void raft_family_unmap(union raft_socket_address *address);

#endif
