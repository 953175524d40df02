/* SPDX-License-Identifier: MIT
 *
 * UDP sockets that one process reserves for another: no other program gets the port, and the
 * process that takes over the socket does not receive earlier datagrams.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "comms/udp_socket.h"

static union raft_socket_address address_of(int fd)
{
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    memset(&address, 0, sizeof address);
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    return address;
}

static int hold_any(void)
{
    struct raft_endpoint endpoint = {.host = "127.0.0.1", .port = 0};
    char message[256] = "";
    int fd = -1;
    assert_int_equal(raft_comms_socket_hold(&endpoint, &fd, message, sizeof message), RAFT_OK);
    assert_true(fd >= 0);
    return fd;
}

static void no_other_program_gets_a_reserved_port(void **state)
{
    char message[256] = "";
    struct raft_endpoint nowhere = {.host = "localhost", .port = 1};
    int mine = hold_any();
    union raft_socket_address address = address_of(mine);
    int other = -1;
    (void)state;
    assert_int_equal(raft_comms_socket_hold(&nowhere, &other, message, sizeof message),
                     RAFT_INVALID);
    int duplicate = dup(mine);
    close(mine);
    assert_int_equal(raft_comms_socket_bind(&address, &other, message, sizeof message), RAFT_BUSY);
    assert_int_equal(other, -1);
    assert_non_null(strstr(message, "cannot bind UDP 127.0.0.1 port"));
    assert_non_null(strstr(message, "Address already in use"));
    close(duplicate);
    assert_int_equal(raft_comms_socket_bind(&address, &other, message, sizeof message), RAFT_OK);
    close(other);
}

static void earlier_datagrams_are_dropped_at_the_takeover(void **state)
{
    char message[256] = "";
    char byte = 'x';
    int held = hold_any();
    int sender = hold_any();
    union raft_socket_address address = address_of(held);
    (void)state;
    for (int i = 0; i < 20; i++) {
        assert_int_equal(sendto(sender, &byte, 1, 0, &address.any, raft_endpoint_bytes(&address)),
                         1);
    }
    int taken = dup(held);
    assert_int_equal(fcntl(taken, F_SETFL, 0), 0);
    assert_int_equal(raft_comms_socket_take(taken, &address, message, sizeof message), RAFT_OK);
    /* recv returns at once, because no datagram is left. */
    assert_int_equal(recv(taken, &byte, 1, 0), -1);
    assert_int_equal(fcntl(taken, F_GETFD) & FD_CLOEXEC, FD_CLOEXEC);
    byte = 'y';
    assert_int_equal(sendto(sender, &byte, 1, 0, &address.any, raft_endpoint_bytes(&address)), 1);
    byte = 0;
    assert_int_equal(recv(taken, &byte, 1, 0), 1);
    assert_int_equal(byte, 'y');
    close(taken);
    close(held);
    close(sender);
}

static void only_the_nodes_own_socket_is_taken(void **state)
{
    char message[256] = "";
    int held = hold_any();
    int another = hold_any();
    int ends[2];
    union raft_socket_address address = address_of(held);
    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_true(raft_comms_socket_is_bound(held, SOCK_DGRAM, &address));
    assert_int_equal(raft_comms_socket_take(another, &address, message, sizeof message),
                     RAFT_INVALID);
    assert_int_equal(raft_comms_socket_take(ends[0], &address, message, sizeof message),
                     RAFT_INVALID);
    assert_non_null(strstr(message, "is not a UDP socket bound to this node's endpoint"));
    close(ends[0]);
    close(ends[1]);
    assert_int_equal(raft_comms_socket_take(ends[0], &address, message, sizeof message),
                     RAFT_INVALID); /* Nothing is open there. */
    close(held);
    close(another);
}

static void a_datagram_is_sent_from_the_chosen_address(void **state)
{
    int sender = hold_any();
    int receiver = hold_any();
    const union raft_socket_address target = address_of(receiver);
    union raft_socket_address source = address_of(sender);
    union raft_socket_address seen;
    socklen_t bytes = sizeof seen;
    char text[4];
    (void)state;
    assert_false(raft_comms_socket_is_bound(receiver, SOCK_STREAM, &target));
    source.v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 4);
    assert_int_equal(raft_comms_socket_send(sender, (struct raft_span){"abc", 3}, &target, &source),
                     3);
    assert_int_equal(recvfrom(receiver, text, sizeof text, 0, &seen.any, &bytes), 3);
    assert_true(raft_endpoint_equals(&seen, &source));
    close(sender);
    close(receiver);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_other_program_gets_a_reserved_port),
        cmocka_unit_test(earlier_datagrams_are_dropped_at_the_takeover),
        cmocka_unit_test(only_the_nodes_own_socket_is_taken),
        cmocka_unit_test(a_datagram_is_sent_from_the_chosen_address),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
