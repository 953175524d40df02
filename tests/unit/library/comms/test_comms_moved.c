/* SPDX-License-Identifier: MIT
 *
 * A peer that restarts at another endpoint: messages go to the new one, and those from the old one
 * are dropped.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "comms/comms.h"
#include "comms/datagram.h"
#include "comms/endpoint.h"

enum { CLUSTER = 42, BYTES = RAFT_DATAGRAM_BYTES_MAX };

static unsigned received;

static void count_packet(void *context, const struct raft_packet *packet,
                         const struct raft_address *from)
{
    (void)context;
    (void)packet;
    (void)from;
    received++;
}

/* Opens a socket on a free port of the loopback and fills in its endpoint. */
static int open_socket(struct raft_endpoint *endpoint, raft_id id)
{
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    *endpoint = (struct raft_endpoint){.id = id, .host = "127.0.0.1"};
    assert_int_equal(raft_endpoint_parse(endpoint, &address), RAFT_OK);
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, &address.any, raft_endpoint_bytes(&address)), 0);
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    endpoint->port = ntohs(address.v4.sin_port);
    return fd;
}

static void send_vote(int fd, const struct raft_endpoint *to)
{
    uint8_t datagram[BYTES];
    union raft_socket_address address;
    struct raft_packet vote = {
        .kind = RAFT_PACKET_MESSAGE, .from = 2, .to = 1, .incarnation = 8, .id = 1};
    vote.message.type = RAFT_MESSAGE_VOTE;
    vote.message.term = 5;
    vote.message.id = 1;
    size_t bytes =
        raft_datagram_encode(raft_serializer_msgpack(), CLUSTER, &vote, datagram, sizeof datagram);
    assert_int_equal(raft_endpoint_parse(to, &address), RAFT_OK);
    assert_int_equal(sendto(fd, datagram, bytes, 0, &address.any, raft_endpoint_bytes(&address)),
                     bytes);
}

static void a_peer_that_moved_has_its_new_endpoint_only(void **state)
{
    char message[256];
    uint8_t byte;
    struct raft_endpoint endpoints[2];
    struct raft_endpoint moved;
    struct raft_comms *comms = nullptr;
    int old_socket = open_socket(&endpoints[1], 2);
    int new_socket = open_socket(&moved, 2);
    struct raft_comms_udp_options options = {
        .cluster = CLUSTER,
        .self = 1,
        .incarnation = 1,
        .endpoints = endpoints,
        .endpoints_count = 2,
        .serializer = raft_serializer_msgpack(),
    };
    struct raft_packet vote = {.kind = RAFT_PACKET_MESSAGE, .from = 1, .to = 2};
    vote.message.type = RAFT_MESSAGE_VOTE;
    (void)state;
    while (comms == nullptr) { /* Another program may take the free port first. */
        (void)close(open_socket(&endpoints[0], 1));
        enum raft_error error = raft_comms_udp_open(&options, &comms, message, sizeof message);
        assert_true(error == RAFT_OK || error == RAFT_BUSY);
    }
    assert_int_equal(raft_comms_start(comms, count_packet, nullptr), RAFT_OK);
    assert_int_equal(raft_comms_introduce(comms, &moved), RAFT_OK);

    raft_comms_send(comms, &vote, nullptr);
    assert_int_equal(recv(new_socket, &byte, 1, 0), 1);
    assert_int_equal(recv(old_socket, &byte, 1, 0), -1);

    send_vote(old_socket, &endpoints[0]);
    assert_false(raft_comms_udp_read(comms, 64));
    assert_int_equal(received, 0);
    send_vote(new_socket, &endpoints[0]);
    assert_false(raft_comms_udp_read(comms, 64));
    assert_int_equal(received, 1);

    raft_comms_destroy(&comms);
    assert_int_equal(close(old_socket) | close(new_socket), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_peer_that_moved_has_its_new_endpoint_only),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
