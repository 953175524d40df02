/* SPDX-License-Identifier: MIT
 *
 * Sockets that reserve a node's ports: one for the transport between nodes, one for HTTP.
 *
 * A cluster keeps its ports, so a process must have them bound at all times: first the `up` that
 * chooses them, then the supervisor. The node uses a duplicate of the UDP socket. A socket for TCP
 * or HTTP only reserves the port and never listens, so connections are refused at once while the
 * node is down. Its option SO_REUSEADDR is on only while the node starts: the node sets it too, and
 * Linux lets two sockets bind a port if both have it and neither listens (socket(7)). The UDP
 * socket refuses datagrams while the node is down.
 */
#ifndef RAFT_SPEC_RESERVE_H
#define RAFT_SPEC_RESERVE_H

#include "comms/endpoint.h"
#include "spec/spec.h"

enum raft_reserve { RAFT_RESERVE_UDP, RAFT_RESERVE_TCP, RAFT_RESERVE_HTTP, RAFT_RESERVES };

/* Binds a socket; *fd is -1 on an error. RAFT_BUSY: the port is taken. */
enum raft_error raft_reserve_port(enum raft_reserve what, const struct raft_endpoint *endpoint,
                                  int *fd, char *message, size_t message_bytes);

/* Turns SO_REUSEADDR on or off, so that a starting node can bind the port too. While it is on, any
 * other program with that option can bind the port as well. */
void raft_reserve_share(enum raft_reserve what, int fd, bool is_shared);

/* Can a server bind this port for TCP and for UDP? The ports of servers are not reserved, because
 * they may lack SO_REUSEADDR. Port 0 is free. */
bool raft_reserve_is_free(const char *host, uint16_t port);

/* Is this descriptor a socket that reserves this endpoint? */
bool raft_reserve_is(enum raft_reserve what, int fd, const struct raft_endpoint *endpoint);

/* Returns the endpoint of a node for UDP, TCP or HTTP; nullptr if it has none. */
const struct raft_endpoint *raft_reserve_endpoint(enum raft_reserve what,
                                                  enum raft_transport transport,
                                                  const struct raft_spec_node *node);

/* Returns "UDP", "TCP" or "HTTP". */
const char *raft_reserve_name(enum raft_reserve what);

#endif
