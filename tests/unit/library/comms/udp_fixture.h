/* SPDX-License-Identifier: MIT
 *
 * UDP comms of node 1 under test. Node 2 and an outsider are plain sockets that send bytes. A
 * datagram on the loopback has arrived when send returns, so no test waits.
 */
#ifndef UDP_FIXTURE_H
#define UDP_FIXTURE_H

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "comms/comms.h"
#include "comms/datagram.h"
#include "comms/endpoint.h"

enum { CLUSTER = 42, PEER = 2, INCARNATION = 1234 };

struct fixture {
    bool is_v6;
    struct raft_endpoint endpoints[2];
    struct raft_comms *comms; /* node 1 */
    int peer;                 /* node 2's socket, bound to its endpoint */
    int outsider;             /* a socket that belongs to no node */
    unsigned received;
    struct raft_packet last;
    struct raft_address from;
    bool stops_itself;
};

/* Of node 1; nullptr = it has none. */
static const uint8_t *node_key;

static inline void receive(void *context, const struct raft_packet *packet,
                           const struct raft_address *from)
{
    struct fixture *fixture = context;
    fixture->received++;
    fixture->last = *packet;
    fixture->from = *from;
    if (fixture->stops_itself) {
        raft_comms_stop(fixture->comms);
    }
}

/* Returns a socket bound to a free port of the loopback address. */
static inline int bind_any(bool is_v6, uint16_t *port)
{
    struct raft_endpoint endpoint = {.id = 9, .host = "127.0.0.1"};
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    if (is_v6) {
        snprintf(endpoint.host, sizeof endpoint.host, "::1");
    }
    assert_int_equal(raft_endpoint_parse(&endpoint, &address), RAFT_OK);
    int fd = socket(address.any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || bind(fd, &address.any, raft_endpoint_bytes(&address)) != 0) {
        return -1;
    }
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    *port = ntohs(is_v6 ? address.v6.sin6_port : address.v4.sin_port);
    return fd;
}

static inline enum raft_error open_node(struct fixture *fixture, raft_id self,
                                        struct raft_comms **comms, char *message, size_t bytes)
{
    struct raft_comms_udp_options options = {
        .cluster = CLUSTER,
        .self = self,
        .incarnation = INCARNATION,
        .endpoints = fixture->endpoints,
        .endpoints_count = 2,
        .serializer = raft_serializer_msgpack(),
        .key = node_key,
    };
    return raft_comms_udp_open(&options, comms, message, bytes);
}

static inline int setup_family(void **state, bool is_v6)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    char message[256] = "";
    uint16_t unused;
    *state = fixture;
    fixture->is_v6 = is_v6;
    for (raft_id i = 0; i < 2; i++) {
        fixture->endpoints[i].id = i + 1;
        snprintf(fixture->endpoints[i].host, sizeof fixture->endpoints[i].host, "%s",
                 is_v6 ? "::1" : "127.0.0.1");
    }
    fixture->peer = bind_any(is_v6, &fixture->endpoints[1].port);
    fixture->outsider = bind_any(is_v6, &unused);
    enum raft_error error = RAFT_BUSY; /* another process took the free port: try the next one */
    for (int attempt = 0; attempt < 20 && error == RAFT_BUSY; attempt++) {
        int own = bind_any(is_v6, &fixture->endpoints[0].port);
        if (own < 0) {
            return 0; /* this machine has no IPv6: the test skips itself */
        }
        close(own);
        error = open_node(fixture, 1, &fixture->comms, message, sizeof message);
    }
    if (error != RAFT_OK) {
        fail_msg("%s", message);
    }
    assert_int_equal(raft_comms_start(fixture->comms, receive, fixture), RAFT_OK);
    return 0;
}

static inline int setup(void **state)
{
    return setup_family(state, false);
}

static inline int setup_v6(void **state)
{
    return setup_family(state, true);
}

static inline int teardown(void **state)
{
    struct fixture *fixture = *state;
    raft_comms_destroy(&fixture->comms);
    if (fixture->peer >= 0) {
        close(fixture->peer);
        close(fixture->outsider);
    }
    free(fixture);
    return 0;
}

static inline void send_raw(struct fixture *fixture, int fd, const void *data, size_t bytes)
{
    union raft_socket_address address;
    assert_int_equal(raft_endpoint_parse(&fixture->endpoints[0], &address), RAFT_OK);
    assert_int_equal(sendto(fd, data, bytes, 0, &address.any, raft_endpoint_bytes(&address)),
                     bytes);
}

static inline struct raft_packet make_vote(void)
{
    struct raft_packet packet = {
        .kind = RAFT_PACKET_MESSAGE, .from = PEER, .to = 1, .incarnation = 8};
    packet.message.type = RAFT_MESSAGE_VOTE;
    packet.message.term = 5;
    packet.message.id = 321;
    return packet;
}

static inline size_t encode(const struct raft_packet *packet, uint8_t *buffer)
{
    size_t bytes = raft_datagram_encode(raft_serializer_msgpack(), CLUSTER, packet, buffer,
                                        RAFT_DATAGRAM_BYTES_MAX);
    assert_true(bytes > RAFT_HEADER_BYTES);
    return bytes;
}

static inline uint64_t count_drops(struct fixture *fixture, enum raft_drop drop)
{
    struct raft_comms_counters counters;
    raft_comms_counters(fixture->comms, &counters);
    return counters.dropped[drop];
}

#define CASE(test)    cmocka_unit_test_setup_teardown(test, setup, teardown)
#define CASE_V6(test) cmocka_unit_test_setup_teardown(test, setup_v6, teardown)

#endif
