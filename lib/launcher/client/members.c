/* SPDX-License-Identifier: MIT */
/* Keeps a client's list of nodes and its UDP or TCP socket to each. */
#include "client/members.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "base/file.h"

static void close_member(struct raft_client_member *member)
{
    raft_stream_close(&member->stream);
    raft_file_close(&member->fd);
}

bool raft_client_members_put(struct raft_client_members *members, uint32_t slot, raft_id id,
                             const union raft_socket_address *address)
{
    struct raft_client_member member = {.id = id, .fd = -1, .stream.fd = -1, .address = *address};
    if (members->transport == RAFT_TRANSPORT_UDP) { /* Over TCP the first datagram connects. */
        member.fd = socket(address->any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (member.fd < 0 || connect(member.fd, &address->any, raft_endpoint_bytes(address)) != 0) {
            raft_file_close(&member.fd);
            return false;
        }
    }

    if (slot < members->count) {
        close_member(&members->list[slot]);
    } else {
        members->count++;
    }
    members->list[slot] = member;
    return true;
}

enum raft_error raft_client_members_open(struct raft_client_members *members,
                                         const struct raft_endpoint *endpoints, uint32_t count,
                                         char *message, size_t message_bytes)
{
    if (count == 0 || count > RAFT_NODES_MAX) {
        snprintf(message, message_bytes,
                 "client: the cluster has %u nodes, but only 1 to %d are supported", count,
                 RAFT_NODES_MAX);
        return RAFT_INVALID;
    }

    for (uint32_t i = 0; i < count; i++) {
        const struct raft_endpoint *endpoint = &endpoints[i];
        union raft_socket_address address;
        if (endpoint->id == 0 || raft_endpoint_parse(endpoint, &address) != RAFT_OK) {
            snprintf(message, message_bytes, "client: node n%u has no numeric address",
                     endpoint->id);
            return RAFT_INVALID;
        }

        if (!raft_client_members_put(members, members->count, endpoint->id, &address)) {
            snprintf(message, message_bytes, "client: cannot reach %.63s: %s", endpoint->host,
                     strerror(errno));
            return errno == EMFILE || errno == ENFILE ? RAFT_LIMIT : RAFT_IO;
        }
    }
    return RAFT_OK;
}

uint32_t raft_client_members_find(const struct raft_client_members *members, raft_id id)
{
    uint32_t slot = 0;
    while (slot < members->count && members->list[slot].id != id) {
        slot++;
    }
    return slot;
}

static bool is_listed(const struct raft_node_address *list, uint32_t count, raft_id id)
{
    while (count > 0 && list[count - 1].id != id) {
        count--;
    }
    return count > 0;
}

/* Returns a slot for a new node: a free one, or that of a node that is not in the list, but never
 * the sender's. RAFT_NODES_MAX: there is none. */
static uint32_t find_slot_for_new(const struct raft_client_members *members, uint32_t sender,
                                  const struct raft_node_address *list, uint32_t count)
{
    if (members->count < RAFT_NODES_MAX) {
        return members->count;
    }

    uint32_t slot = 0;
    while (slot < members->count &&
           (slot == sender || is_listed(list, count, members->list[slot].id))) {
        slot++;
    }
    return slot;
}

void raft_client_members_learn(struct raft_client_members *members, uint32_t sender,
                               struct raft_span list)
{
    struct raft_node_address addresses[RAFT_NODES_MAX];
    uint32_t count = raft_address_list_read(list, addresses);
    bool is_sender_local = raft_endpoint_is_loopback(&members->list[sender].address);

    for (uint32_t i = 0; i < count; i++) {
        uint32_t slot = raft_client_members_find(members, addresses[i].id);
        /* A node on loopback must not send this client to another host. */
        bool is_forbidden = is_sender_local && !raft_endpoint_is_loopback(&addresses[i].address);
        bool is_unchanged =
            slot < members->count &&
            raft_endpoint_equals(&members->list[slot].address, &addresses[i].address);
        if (slot == sender || is_forbidden || is_unchanged) {
            continue;
        }

        if (slot == members->count) { /* not found: a new node */
            slot = find_slot_for_new(members, sender, addresses, count);
        }
        if (slot < RAFT_NODES_MAX) { /* If it fails, the next list brings the node again. */
            (void)raft_client_members_put(members, slot, addresses[i].id, &addresses[i].address);
        }
    }
}

void raft_client_members_close(struct raft_client_members *members)
{
    for (uint32_t i = 0; i < members->count; i++) {
        close_member(&members->list[i]);
    }
    members->count = 0;
}

/* Whether the node has closed the connection, for example because it was restarted. */
static bool has_ended(const struct raft_stream *stream)
{
    uint8_t byte;
    ssize_t waiting = recv(stream->fd, &byte, sizeof byte, MSG_PEEK | MSG_DONTWAIT);
    return waiting == 0 || (waiting < 0 && errno != EAGAIN && errno != EWOULDBLOCK);
}

static bool send_by_stream(struct raft_client_members *members, struct raft_client_member *member,
                           struct raft_span datagram)
{
    struct raft_stream *stream = &member->stream;

    /* A request on a connection that has ended would get an unknown outcome. On a new one it is
     * certain. */
    if (stream->fd >= 0 && has_ended(stream)) {
        raft_stream_close(stream);
    }

    if (stream->fd < 0 &&
        !raft_stream_connect(stream, nullptr, &member->address, &members->counts)) {
        return false;
    }

    bool is_fine = raft_stream_send(stream, datagram, RAFT_STREAM_DROP_NEW);
    if (!is_fine) {
        raft_stream_close(stream);
    }
    return is_fine;
}

bool raft_client_members_send(struct raft_client_members *members, uint32_t slot,
                              struct raft_span datagram)
{
    struct raft_client_member *member = &members->list[slot];
    ssize_t sent;

    if (members->transport == RAFT_TRANSPORT_TCP) {
        return send_by_stream(members, member, datagram);
    }

    do {
        sent = send(member->fd, datagram.data, datagram.bytes, MSG_NOSIGNAL);
    } while (sent < 0 && errno == EINTR);
    return sent == (ssize_t)datagram.bytes;
}

struct pollfd raft_client_members_watch(const struct raft_client_members *members, uint32_t slot)
{
    struct pollfd watched = {.fd = -1, .events = POLLIN};
    if (slot < members->count) {
        const struct raft_client_member *member = &members->list[slot];
        bool is_stream = members->transport == RAFT_TRANSPORT_TCP;
        watched.fd = is_stream ? member->stream.fd : member->fd;
        watched.events = raft_stream_has_queue(&member->stream) ? POLLIN | POLLOUT : POLLIN;
    }
    return watched;
}

static enum raft_client_received receive_by_stream(struct raft_stream *stream, void *buffer,
                                                   size_t *bytes)
{
    struct raft_span datagram;
    enum raft_stream_state state = RAFT_STREAM_MORE;
    bool is_fine = raft_stream_flush(stream);
    enum raft_stream_next next = raft_stream_next(stream, &datagram);
    while (is_fine && next == RAFT_STREAM_PARTIAL && state == RAFT_STREAM_MORE) {
        state = raft_stream_fill(stream);
        next = raft_stream_next(stream, &datagram);
    }

    if (next == RAFT_STREAM_DATAGRAM && datagram.bytes <= *bytes) {
        memcpy(buffer, datagram.data, datagram.bytes);
        *bytes = datagram.bytes;
        return RAFT_CLIENT_DATAGRAM;
    }

    if (is_fine && next == RAFT_STREAM_PARTIAL && state == RAFT_STREAM_EMPTY) {
        return RAFT_CLIENT_NOTHING;
    }

    /* The connection has failed. CLOSED tells the caller that the node did not get the request. */
    bool was_sent = !raft_stream_has_queue(stream);
    raft_stream_close(stream);
    return was_sent ? RAFT_CLIENT_BROKEN : RAFT_CLIENT_CLOSED;
}

enum raft_client_received raft_client_members_receive(struct raft_client_members *members,
                                                      uint32_t slot, void *buffer, size_t *bytes)
{
    struct raft_client_member *member = &members->list[slot];
    if (members->transport == RAFT_TRANSPORT_TCP) {
        return member->stream.fd >= 0 ? receive_by_stream(&member->stream, buffer, bytes)
                                      : RAFT_CLIENT_NOTHING;
    }

    ssize_t received = recv(member->fd, buffer, *bytes, MSG_DONTWAIT);
    if (received < 0) {
        return errno == ECONNREFUSED ? RAFT_CLIENT_CLOSED : RAFT_CLIENT_NOTHING;
    }
    *bytes = (size_t)received;
    return RAFT_CLIENT_DATAGRAM;
}
