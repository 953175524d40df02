/* SPDX-License-Identifier: MIT
 *
 * TCP comms of node 1 under test. Node 2 and clients are plain sockets. Each test waits until the
 * descriptor of the comms is readable, and never for a time.
 */
#ifndef RAFT_TESTS_UNIT_TCP_FIXTURE_H
#define RAFT_TESTS_UNIT_TCP_FIXTURE_H

#include <arpa/inet.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "comms/comms.h"
#include "comms/datagram.h"
#include "comms/endpoint.h"
#include "comms/stream.h"
#include "comms/tcp_listener.h"

enum { CLUSTER = 42, PEER = 2, ATTEMPTS = 50 };

struct fixture {
    struct raft_endpoint endpoints[2];
    struct raft_comms *comms; /* node 1 */
    int peer;                 /* node 2 listens here */
    unsigned received;
    raft_term term; /* of the last message */
    struct raft_address from;
    struct raft_address first_from;
};

static inline void receive(void *context, const struct raft_packet *packet,
                           const struct raft_address *from)
{
    struct fixture *fixture = context;
    if (fixture->received == 0) {
        fixture->first_from = *from;
    }
    fixture->received++;
    fixture->term = packet->kind == RAFT_PACKET_MESSAGE ? packet->message.term : 0;
    fixture->from = *from;
}

/* Listens at a free port of the loopback. */
static inline int listen_any(struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    char message[256];
    int fd = -1;
    assert_int_equal(raft_endpoint_parse(endpoint, &address), RAFT_OK);
    assert_int_equal(raft_stream_listen(&address, &fd, message, sizeof message), RAFT_OK);
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    endpoint->port = ntohs(address.v4.sin_port);
    return fd;
}

static inline enum raft_error open_comms(struct fixture *fixture, raft_id self,
                                         struct raft_comms **comms, char *message, size_t bytes)
{
    const struct raft_comms_udp_options options = {.cluster = CLUSTER,
                                                   .self = self,
                                                   .incarnation = 5,
                                                   .endpoints = fixture->endpoints,
                                                   .endpoints_count = 2,
                                                   .serializer = raft_serializer_msgpack()};
    return raft_comms_tcp_open(&options, comms, message, bytes);
}

static inline int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    char message[256] = "";
    enum raft_error error = RAFT_BUSY;
    assert_non_null(fixture);
    for (raft_id i = 0; i < 2; i++) {
        fixture->endpoints[i] = (struct raft_endpoint){.id = i + 1, .host = "127.0.0.1"};
    }
    fixture->peer = listen_any(&fixture->endpoints[1]);
    for (int i = 0; error == RAFT_BUSY && i < ATTEMPTS; i++) { /* Others may take the free port. */
        fixture->endpoints[0].port = 0;
        close(listen_any(&fixture->endpoints[0]));
        error = open_comms(fixture, 1, &fixture->comms, message, sizeof message);
    }
    if (error != RAFT_OK) {
        fail_msg("%s", message);
    }
    assert_int_equal(raft_comms_start(fixture->comms, receive, fixture), RAFT_OK);
    *state = fixture;
    return 0;
}

static inline int teardown(void **state)
{
    struct fixture *fixture = *state;
    raft_comms_destroy(&fixture->comms);
    close(fixture->peer);
    free(fixture);
    return 0;
}

/* Connects to node 1. */
static inline int connect_there(const struct fixture *fixture)
{
    union raft_socket_address address;
    assert_int_equal(raft_endpoint_parse(&fixture->endpoints[0], &address), RAFT_OK);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(connect(fd, &address.any, sizeof address.v4), 0);
    return fd;
}

/* A vote request of node 2, or a request of a client, as a frame. */
static inline size_t make_frame(bool is_client, raft_term term, uint8_t *frame, size_t room)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = PEER, .to = 1, .id = term};
    packet.message.type = RAFT_MESSAGE_VOTE;
    packet.message.term = term;
    packet.message.id = term;
    if (is_client) {
        packet = (struct raft_packet){.kind = RAFT_PACKET_REQUEST, .to = 1, .id = term};
        packet.request.seq = term;
    }
    size_t bytes =
        raft_datagram_encode(raft_serializer_msgpack(), CLUSTER, &packet,
                             frame + RAFT_STREAM_LENGTH_BYTES, room - RAFT_STREAM_LENGTH_BYTES);
    assert_true(bytes > 0);
    (void)raft_bytes_put(frame, bytes, RAFT_STREAM_LENGTH_BYTES);
    return RAFT_STREAM_LENGTH_BYTES + bytes;
}

static inline void send_frame(int fd, bool is_client, raft_term term)
{
    uint8_t frame[256];
    size_t bytes = make_frame(is_client, term, frame, sizeof frame);
    assert_int_equal(send(fd, frame, bytes, MSG_NOSIGNAL), bytes);
}

static inline uint64_t count_drops(const struct fixture *fixture, enum raft_drop drop)
{
    struct raft_comms_counters counters;
    raft_comms_counters(fixture->comms, &counters);
    return counters.dropped[drop];
}

/* Waits until the descriptor is readable, then reads. */
static inline bool read_more(const struct fixture *fixture, uint32_t budget)
{
    struct pollfd watched = {.fd = raft_comms_fd(fixture->comms), .events = POLLIN};
    assert_int_equal(poll(&watched, 1, -1), 1);
    return raft_comms_read(fixture->comms, budget);
}

static inline void read_until(const struct fixture *fixture, unsigned received)
{
    while (fixture->received < received) {
        (void)read_more(fixture, 64);
    }
}

static inline void send_to_peer(const struct fixture *fixture, enum raft_message_type type,
                                const struct raft_entry *entry)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .to = PEER};
    packet.message.type = type;
    packet.message.to = PEER;
    packet.message.term = 9;
    if (entry != nullptr) {
        packet.message.append =
            (struct raft_append){entry->index - 1, entry->index > 1, 0, 1, entry};
    }
    raft_comms_send(fixture->comms, &packet, nullptr);
}

/* Takes the next datagram that a connection brings. */
static inline size_t take_datagram(int fd, uint8_t datagram[512])
{
    uint8_t length[RAFT_STREAM_LENGTH_BYTES];
    assert_int_equal(recv(fd, length, sizeof length, MSG_WAITALL), sizeof length);
    size_t bytes = (size_t)raft_bytes_get(length, sizeof length);
    assert_true(bytes >= RAFT_HEADER_BYTES && bytes <= 512);
    assert_int_equal(recv(fd, datagram, bytes, MSG_WAITALL), bytes);
    return bytes;
}

static inline int take_type(int fd)
{
    uint8_t datagram[512];
    (void)take_datagram(fd, datagram);
    return datagram[5];
}

/* Takes an append without entries, and returns the entry that it refers to. */
static inline raft_index take_heartbeat(int fd)
{
    uint8_t buffer[512];
    static struct raft_entry entries[RAFT_PACKET_ENTRIES_MAX];
    struct raft_span datagram = {buffer, take_datagram(fd, buffer)};
    struct raft_datagram_header header;
    struct raft_packet packet;
    assert_int_equal(raft_datagram_open(datagram, &header), RAFT_DROP_COUNT);
    assert_int_equal(
        raft_datagram_decode(raft_serializer_msgpack(), datagram, &header, &packet, entries),
        RAFT_DROP_COUNT);
    assert_int_equal(packet.message.type, RAFT_MESSAGE_APPEND);
    assert_int_equal(packet.message.append.count, 0);
    return packet.message.append.prev_index;
}

static inline int accept_one(const struct fixture *fixture)
{
    struct pollfd watched = {.fd = fixture->peer, .events = POLLIN};
    assert_int_equal(poll(&watched, 1, -1), 1);
    int fd = accept4(fixture->peer, nullptr, nullptr, SOCK_CLOEXEC);
    assert_true(fd >= 0);
    return fd;
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

#endif
