/* SPDX-License-Identifier: MIT
 *
 * The nodes that a client knows, and the sockets to them. Internal to lib/launcher/client.
 *
 * The client learns of new nodes from lists that its nodes send. A list may be wrong or hostile: a
 * malformed list is ignored as a whole, there are at most RAFT_NODES_MAX nodes, and a node on the
 * loopback interface can only add nodes there. The slot of a node (0 to count - 1) stays the same,
 * unless a new node needs the slot of one that is missing in the list.
 */
#ifndef RAFT_CLIENT_MEMBERS_H
#define RAFT_CLIENT_MEMBERS_H

#include <poll.h>

#include "comms/address_list.h"
#include "comms/stream.h"

struct raft_client_member {
    raft_id id;
    int fd;                    /* UDP: connected, so that a closed port is reported; else -1 */
    struct raft_stream stream; /* TCP: opened when it is needed */
    union raft_socket_address address;
    /* UDP: other datagrams followed the request; a "port closed" error may be about those. */
    bool has_sent_more;
};

struct raft_client_members {
    enum raft_transport transport;
    struct raft_stream_counts counts;
    uint32_t count;
    struct raft_client_member list[RAFT_NODES_MAX];
};

enum raft_error raft_client_members_open(struct raft_client_members *members,
                                         const struct raft_endpoint *endpoints, uint32_t count,
                                         char *message, size_t message_bytes);

/* Returns the slot of a node; members->count if it is unknown. */
uint32_t raft_client_members_find(const struct raft_client_members *members, raft_id id);

/* Replaces the node in a slot, or adds one if slot is members->count. False: nothing has changed,
 * and errno says why. */
bool raft_client_members_put(struct raft_client_members *members, uint32_t slot, raft_id id,
                             const union raft_socket_address *address);

/* Adds and updates nodes from a list that the member at slot `sender` sent. */
void raft_client_members_learn(struct raft_client_members *members, uint32_t sender,
                               struct raft_span list);

/* Sends a datagram to the node at this slot. False: the node certainly does not receive it. */
[[nodiscard]] bool raft_client_members_send(struct raft_client_members *members, uint32_t slot,
                                            struct raft_span datagram);

/* What to wait for before the next call of raft_client_members_receive(). */
struct pollfd raft_client_members_watch(const struct raft_client_members *members, uint32_t slot);

enum raft_client_received {
    RAFT_CLIENT_DATAGRAM,
    RAFT_CLIENT_NOTHING,
    RAFT_CLIENT_CLOSED, /* the node certainly did not receive the last datagram */
    RAFT_CLIENT_BROKEN  /* the connection ended after the datagram was sent */
};

/* Receives a datagram into a buffer of *bytes bytes, and sets *bytes to its size. */
enum raft_client_received raft_client_members_receive(struct raft_client_members *members,
                                                      uint32_t slot, void *buffer, size_t *bytes);

void raft_client_members_close(struct raft_client_members *members);

#endif
