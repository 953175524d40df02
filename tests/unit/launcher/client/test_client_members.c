/* SPDX-License-Identifier: MIT
 *
 * How a client updates its list of nodes, and which lists it refuses.
 */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/client.h"
#include "client/members.h"
#include "comms/datagram.h"

static struct raft_client_members members;

static struct raft_node_address make_place(raft_id id, const char *host, uint16_t port)
{
    struct raft_endpoint endpoint = {.id = id, .port = port};
    struct raft_node_address place = {.id = id};
    strncpy(endpoint.host, host, sizeof endpoint.host - 1);
    assert_int_equal(raft_endpoint_parse(&endpoint, &place.address), RAFT_OK);
    return place;
}

static int open_three(void **state)
{
    const struct raft_endpoint endpoints[] = {{.id = 1, .host = "127.0.0.1", .port = 9},
                                              {.id = 2, .host = "127.0.0.1", .port = 10},
                                              {.id = 3, .host = "127.0.0.1", .port = 11}};
    char message[128];
    (void)state;
    memset(&members, 0, sizeof members);
    assert_int_equal(raft_client_members_open(&members, endpoints, 3, message, sizeof message),
                     RAFT_OK);
    return 0;
}

static int close_all(void **state)
{
    (void)state;
    raft_client_members_close(&members);
    return 0;
}

static void send_list(uint32_t teller, const struct raft_node_address *places, uint32_t count)
{
    uint8_t bytes[RAFT_ADDRESS_LIST_BYTES_MAX];
    size_t used = raft_address_list_write(places, count, bytes);
    raft_client_members_learn(&members, teller, (struct raft_span){bytes, used});
}

/* Returns the address to which the socket is connected. */
static uint16_t find_port(raft_id id)
{
    union raft_socket_address peer;
    socklen_t bytes = sizeof peer;
    uint32_t place = raft_client_members_find(&members, id);
    assert_true(place < members.count);
    assert_int_equal(getpeername(members.list[place].fd, &peer.any, &bytes), 0);
    return ntohs(peer.v4.sin_port);
}

static void places_read_back_as_written(void **state)
{
    struct raft_node_address places[RAFT_NODES_MAX];
    struct raft_node_address read[RAFT_NODES_MAX];
    uint8_t bytes[RAFT_ADDRESS_LIST_BYTES_MAX];
    (void)state;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        places[i] = make_place(UINT32_MAX - i, i % 2 == 0 ? "127.0.0.1" : "::1", UINT16_MAX);
    }
    size_t used = raft_address_list_write(places, RAFT_NODES_MAX, bytes);
    assert_int_equal(raft_address_list_read((struct raft_span){bytes, used}, read), RAFT_NODES_MAX);
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        assert_int_equal(read[i].id, places[i].id);
        assert_true(raft_endpoint_equals(&read[i].address, &places[i].address));
    }
}

/* A malformed list changes nothing: tries every length and every damaged byte. */
static void malformed_lists_are_refused(void **state)
{
    const struct raft_node_address places[] = {make_place(1, "127.0.0.1", 1),
                                               make_place(2, "::1", 2)};
    struct raft_node_address read[RAFT_NODES_MAX];
    uint8_t bytes[2 * RAFT_ADDRESS_LIST_BYTES_MAX];
    (void)state;
    size_t used = raft_address_list_write(places, 2, bytes);
    for (size_t cut = 0; cut < used; cut++) {
        uint32_t count = raft_address_list_read((struct raft_span){bytes, cut}, read);
        assert_int_equal(count, cut == 11); /* The first place ends after 11 bytes. */
    }
    bytes[4] = 5; /* An address family that does not exist. */
    assert_int_equal(raft_address_list_read((struct raft_span){bytes, used}, read), 0);
    bytes[4] = 255;
    assert_int_equal(raft_address_list_read((struct raft_span){bytes, used}, read), 0);
    memset(bytes, 0, sizeof bytes);
    assert_int_equal(raft_address_list_read((struct raft_span){bytes, sizeof bytes}, read), 0);
    const struct raft_node_address none = make_place(0, "127.0.0.1", 1);
    const struct raft_node_address nowhere = make_place(1, "127.0.0.1", 0);
    used = raft_address_list_write(&none, 1, bytes);
    assert_int_equal(raft_address_list_read((struct raft_span){bytes, used}, read), 0);
    used = raft_address_list_write(&nowhere, 1, bytes);
    assert_int_equal(raft_address_list_read((struct raft_span){bytes, used}, read), 0);
    used = 0;
    for (uint32_t i = 0; i <= RAFT_NODES_MAX; i++) {
        used += raft_address_list_write(places, 1, bytes + used);
    }
    assert_int_equal(raft_address_list_read((struct raft_span){bytes, used}, read), 0);
}

static void a_list_adds_and_moves_nodes(void **state)
{
    const struct raft_node_address list[] = {make_place(2, "127.0.0.1", 20),
                                             make_place(4, "127.0.0.1", 40),
                                             make_place(4, "127.0.0.1", 41)};
    (void)state;
    send_list(0, list, 3);
    assert_int_equal(members.count, 4);
    assert_int_equal(find_port(1), 9); /* Not in the list, but kept. */
    assert_int_equal(find_port(2), 20);
    assert_int_equal(find_port(4), 41);
    raft_client_members_learn(&members, 0, (struct raft_span){"what?", 5});
    raft_client_members_learn(&members, 0, (struct raft_span){0});
    assert_int_equal(members.count, 4);
}

static void a_loopback_node_can_only_add_loopback_nodes(void **state)
{
    const struct raft_node_address list[] = {make_place(1, "127.0.0.1", 90),
                                             make_place(2, "192.0.2.1", 9),
                                             make_place(5, "2001:db8::1", 9)};
    (void)state;
    send_list(0, list, 3);
    assert_int_equal(members.count, 3);
    assert_int_equal(find_port(1), 9);
    assert_int_equal(find_port(2), 10);
}

static void a_new_node_replaces_a_missing_one_if_the_list_is_full(void **state)
{
    struct raft_node_address list[RAFT_NODES_MAX];
    (void)state;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        list[i] = make_place(100 + i, "127.0.0.1", (uint16_t)(100 + i));
    }
    send_list(1, list, RAFT_NODES_MAX);
    assert_int_equal(members.count, RAFT_NODES_MAX);
    assert_int_equal(find_port(2), 10); /* The sender keeps its place. */
    assert_int_equal(raft_client_members_find(&members, 1), members.count);
    assert_int_equal(raft_client_members_find(&members, 3), members.count);
    assert_int_equal(raft_client_members_find(&members, 100 + RAFT_NODES_MAX - 1), members.count);
}

static enum raft_client_received await_end(void)
{
    enum raft_client_received received = RAFT_CLIENT_NOTHING;
    while (received == RAFT_CLIENT_NOTHING) {
        struct pollfd watched = raft_client_members_watch(&members, 0);
        uint8_t buffer[8];
        size_t bytes = sizeof buffer;
        assert_int_equal(poll(&watched, 1, -1), 1);
        received = raft_client_members_receive(&members, 0, buffer, &bytes);
    }
    return received;
}

/* A request that was sent may have run. One to a closed port has not. */
static void a_broken_connection_is_no_closed_port(void **state)
{
    static const uint8_t request[RAFT_HEADER_BYTES];
    const struct raft_span datagram = {request, sizeof request};
    union raft_socket_address address = make_place(1, "127.0.0.1", 0).address;
    struct raft_endpoint endpoint = {.id = 1};
    socklen_t bytes = sizeof address.v4;
    char message[128];
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, &address.any, bytes), 0);
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    raft_endpoint_write(&address, &endpoint);
    members = (struct raft_client_members){.transport = RAFT_TRANSPORT_TCP};
    assert_int_equal(raft_client_members_open(&members, &endpoint, 1, message, 128), RAFT_OK);
    assert_true(!raft_client_members_send(&members, 0, datagram) ||
                await_end() == RAFT_CLIENT_CLOSED);
    assert_int_equal(listen(fd, 1), 0);
    assert_true(raft_client_members_send(&members, 0, datagram));
    int accepted = accept4(fd, nullptr, nullptr, SOCK_CLOEXEC);
    assert_true(raft_stream_flush(&members.list[0].stream));
    assert_int_equal(recv(accepted, message, 1, 0), 1);
    assert_int_equal(close(accepted), 0);
    assert_int_equal(await_end(), RAFT_CLIENT_BROKEN);
    for (int i = 0; i < 2; i++) { /* A connection that has ended while it was idle is replaced. */
        assert_true(raft_client_members_send(&members, 0, datagram));
        accepted = accept4(fd, nullptr, nullptr, SOCK_CLOEXEC);
        assert_true(raft_stream_flush(&members.list[0].stream));
        assert_true(recv(accepted, message, sizeof message, 0) > 0);
        assert_int_equal(close(accepted), 0);
        struct pollfd ended = {.fd = members.list[0].stream.fd, .events = POLLIN};
        assert_int_equal(poll(&ended, 1, -1), 1);
    }
    assert_int_equal(close(fd) | close_all(state), 0);
}

static int silent_node;

static void *abort_call(void *client)
{
    char byte;
    if (recv(silent_node, &byte, 1, 0) == 1) {
        raft_client_abort(client);
    }
    return nullptr;
}

static void another_thread_can_end_a_call(void **state)
{
    union raft_socket_address address = make_place(1, "127.0.0.1", 0).address;
    struct raft_endpoint endpoint = {.id = 1};
    const struct raft_client_options options = {.endpoints = &endpoint,
                                                .endpoints_count = 1,
                                                .seq = 1,
                                                .serializer = raft_serializer_msgpack()};
    struct raft_client *client = nullptr;
    struct raft_client_answer answer;
    socklen_t bytes = sizeof address.v4;
    pthread_t thread;
    (void)state;
    silent_node = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(silent_node, &address.any, bytes), 0);
    assert_int_equal(getsockname(silent_node, &address.any, &bytes), 0);
    raft_endpoint_write(&address, &endpoint);
    assert_int_equal(raft_client_open(&options, &client, answer.why, sizeof answer.why), RAFT_OK);
    assert_int_equal(pthread_create(&thread, nullptr, abort_call, client), 0);
    raft_client_call(client, (struct raft_span){"c", 1}, 0, 0, UINT32_MAX, &answer);
    assert_int_equal(pthread_join(thread, nullptr) | close(silent_node), 0);
    assert_int_equal(answer.outcome, RAFT_CLIENT_NO_LEADER);
    assert_string_equal(answer.why, "no node responded, and the command was not sent");
    raft_client_close(&client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(places_read_back_as_written),
        cmocka_unit_test(malformed_lists_are_refused),
        cmocka_unit_test_setup_teardown(a_list_adds_and_moves_nodes, open_three, close_all),
        cmocka_unit_test_setup_teardown(a_loopback_node_can_only_add_loopback_nodes, open_three,
                                        close_all),
        cmocka_unit_test_setup_teardown(a_new_node_replaces_a_missing_one_if_the_list_is_full,
                                        open_three, close_all),
        cmocka_unit_test(a_broken_connection_is_no_closed_port),
        cmocka_unit_test(another_thread_can_end_a_call),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
