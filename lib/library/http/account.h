/* SPDX-License-Identifier: MIT
 *
 * Finds the user account at the other end of a TCP connection on this machine.
 *
 * Both ends are sockets of this kernel, so it knows the owner of each. One netlink request
 * (sock_diag(7)) for the client's socket takes some microseconds, however many sockets exist. Where
 * netlink is not available (a kernel without inet_diag, a seccomp filter), /proc/net/tcp and
 * /proc/net/tcp6 are searched, up to a limit that keeps the event loop responsive.
 *
 * If the client has already closed its socket, the kernel reports inode 0. The user is then either
 * 0 or the former owner, depending on the kernel and the TCP state, so it counts as unknown.
 */
#ifndef RAFT_HTTP_ACCOUNT_H
#define RAFT_HTTP_ACCOUNT_H

#include <netinet/in.h>
#include <sys/types.h>

/* Returns a netlink socket for raft_account_find, to be closed by the caller; -1 if the kernel does
 * not answer requests about listener, a listening TCP socket. */
int raft_account_open(int listener);

/* Whether the kernel confirms that a TCP socket listens at this address, which has IPv4 in its IPv6
 * form. A socket that is only bound does not count. */
bool raft_account_has_listener(const struct in6_addr *address, uint16_t port);

/* Sets *uid to the user that created the client's socket, as numbered in this process's user
 * namespace. diag is from raft_account_open, fd is our end. False if the user is unknown. */
bool raft_account_find(int diag, int fd, uid_t *uid);

/* Returns whether this user id can stand for several accounts: in a user namespace all users that
 * are not mapped share one id, usually 65534. */
bool raft_account_is_shared(uid_t uid);

#endif
