/* SPDX-License-Identifier: MIT
 *
 * UDP sockets that one process binds for another.
 *
 * The supervisor keeps each node's socket open, so that no other program gets the port while the
 * node is down. A node gets a duplicate. SO_REUSEPORT is never used.
 */
#ifndef RAFT_COMMS_UDP_SOCKET_H
#define RAFT_COMMS_UDP_SOCKET_H

#include "comms/endpoint.h"

/* Binds a non-blocking, close-on-exec socket; port 0 = any. RAFT_BUSY: the port is taken. On error,
 * message says why. */
enum raft_error raft_comms_socket_bind(const union raft_socket_address *address, int *fd,
                                       char *message, size_t message_bytes);

/* The same for an endpoint. */
enum raft_error raft_comms_socket_hold(const struct raft_endpoint *endpoint, int *fd, char *message,
                                       size_t message_bytes);

/* Whether this descriptor is a socket of this type (SOCK_DGRAM, SOCK_STREAM) and address. */
bool raft_comms_socket_is_bound(int fd, int type, const union raft_socket_address *address);

/* Takes over an inherited socket and discards old datagrams. RAFT_INVALID: it has another address.
 */
enum raft_error raft_comms_socket_take(int fd, const union raft_socket_address *address,
                                       char *message, size_t message_bytes);

/* Makes the port refuse datagrams as a closed one does, or accept them again. It stays reserved if
 * it was bound by its number. Returns false on an error. */
bool raft_comms_socket_refuse(int fd, bool refuses);

/* Turns the socket's queue of errors on or off (IP_RECVERR in ip(7)). While it is on, the socket
 * counts as readable until the queue is empty. Each error also fails the next send or receive once,
 * whatever its peer. */
void raft_comms_socket_queue_errors(int fd, bool queues);

struct raft_socket_error {
    int number;                       /* as errno; ECONNREFUSED = the port is closed */
    union raft_socket_address target; /* of the datagram that caused it */
};

/* Takes the oldest error from that queue. Returns false if it is empty. */
bool raft_comms_socket_take_error(int fd, struct raft_socket_error *error);

/* Sends as sendto() does, without waiting. source: an address of this host, of the target's family;
 * nullptr = the kernel chooses. */
ssize_t raft_comms_socket_send(int fd, struct raft_span datagram,
                               const union raft_socket_address *target,
                               const union raft_socket_address *source);

#endif
