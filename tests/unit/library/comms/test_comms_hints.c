/* SPDX-License-Identifier: MIT
 *
 * The hints of the UDP adapter. Node 1 is the adapter, the port of node 2 refuses datagrams, and
 * that of node 3 accepts them.
 */
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "comms/comms.h"
#include "comms/udp_socket.h"
#include "unit/skip.h"

enum { NODES = 3, PATIENCE_MS = 30000 };

static void keep_packet(void *context, const struct raft_packet *packet,
                        const struct raft_address *from)
{
    (void)from;
    *(struct raft_packet *)context = *packet;
}

static bool is_readable(int fd, int ms)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ms) == 1;
}

static int bind_node(raft_id id, const char *host, struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    char message[256];
    int fd;
    *endpoint = (struct raft_endpoint){.id = id};
    snprintf(endpoint->host, sizeof endpoint->host, "%s", host);
    if (raft_comms_socket_hold(endpoint, &fd, message, sizeof message) != RAFT_OK) {
        SKIP(message);
    }
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    raft_endpoint_write(&address, endpoint);
    endpoint->id = id;
    return fd;
}

static void a_refusal_is_a_hint_and_costs_no_other_datagram(void **state)
{
    struct raft_endpoint endpoints[NODES];
    int fds[NODES];
    for (raft_id i = 0; i < NODES; i++) {
        fds[i] = bind_node(i + 1, *state, &endpoints[i]);
    }
    assert_true(raft_comms_socket_refuse(fds[1], true));
    const struct raft_comms_udp_options options = {.cluster = 5,
                                                   .self = 1,
                                                   .endpoints = endpoints,
                                                   .endpoints_count = NODES,
                                                   .serializer = raft_serializer_msgpack(),
                                                   .socket = fds[0],
                                                   .gives_hints = true};
    struct raft_comms *comms;
    struct raft_packet got = {.from = 0};
    char message[256];
    assert_int_equal(raft_comms_udp_open(&options, &comms, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_comms_start(comms, keep_packet, &got), RAFT_OK);

    raft_comms_send(comms, &(struct raft_packet){.kind = RAFT_PACKET_STATE, .to = 2}, nullptr);
    assert_true(is_readable(fds[0], PATIENCE_MS));
    raft_comms_send(comms, &(struct raft_packet){.kind = RAFT_PACKET_STATE, .to = 3}, nullptr);
    assert_true(is_readable(fds[2], PATIENCE_MS));
    assert_false(raft_comms_read(comms, 8));
    assert_int_equal(got.kind, RAFT_PACKET_HINT);
    assert_int_equal(got.hint, RAFT_HINT_REFUSED);
    assert_int_equal(got.from, 2);
    assert_false(is_readable(fds[0], 0)); /* Else the loop would spin. */

    raft_comms_destroy(&comms);
    close(fds[1]);
    close(fds[2]);
}

int main(void)
{
    static char v4[] = "127.0.0.1";
    static char v6[] = "::1";
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate(a_refusal_is_a_hint_and_costs_no_other_datagram, v4),
        cmocka_unit_test_prestate(a_refusal_is_a_hint_and_costs_no_other_datagram, v6),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
