/* SPDX-License-Identifier: MIT
 *
 * A client that sends the largest command to a node and gets it back as the result. The node is the
 * UDP adapter on a thread of its own.
 */
#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "client/client.h"
#include "comms/datagram.h"
#include "comms/endpoint.h"
#include "comms/fragment.h"
#include "comms/sealed.h"

enum { CLUSTER = 99, TICK_MS = 10, TIMEOUT_MS = 60000 };

struct node {
    struct raft_endpoint endpoint;
    struct raft_comms *comms;
    int quit;
    bool is_frozen; /* its clock stands still, so it sends nothing again */
    pthread_t thread;
};

static void echo(void *context, const struct raft_packet *packet, const struct raft_address *from)
{
    const struct node *node = context;
    struct raft_packet reply = {.kind = RAFT_PACKET_REPLY,
                                .id = packet->id,
                                .reply = {.seq = packet->request.seq,
                                          .leader = 1,
                                          .index = 5,
                                          .term = 1,
                                          .result = packet->request.command}};
    memcpy(reply.reply.client, packet->request.client, sizeof reply.reply.client);
    raft_comms_send(node->comms, &reply, from);
}

static void *run_node(void *context)
{
    struct node *node = context;
    struct pollfd watched[] = {{.fd = raft_comms_fd(node->comms), .events = POLLIN},
                               {.fd = node->quit, .events = POLLIN}};
    while (watched[1].revents == 0) {
        assert_true(poll(watched, 2, TICK_MS) >= 0);
        raft_comms_run(node->comms, node->is_frozen ? 1 : raft_clock_ns() / 1000);
        (void)raft_comms_read(node->comms, 64);
    }
    return nullptr;
}

/* Another process may take the free port first. */
static void open_node(struct node *node)
{
    char message[256] = "";
    enum raft_error error = RAFT_BUSY;
    for (int attempt = 0; attempt < 20 && error == RAFT_BUSY; attempt++) {
        node->endpoint = (struct raft_endpoint){
            .id = 1, .host = "127.0.0.1", .port = (uint16_t)(33000 + (getpid() + attempt) % 20000)};
        const struct raft_comms_udp_options options = {.cluster = CLUSTER,
                                                       .self = 1,
                                                       .incarnation = 1,
                                                       .endpoints = &node->endpoint,
                                                       .endpoints_count = 1,
                                                       .serializer = raft_serializer_msgpack()};
        error = raft_comms_udp_open(&options, &node->comms, message, sizeof message);
    }
    assert_int_equal(error, RAFT_OK);
    assert_int_equal(raft_comms_start(node->comms, echo, node), RAFT_OK);
    node->quit = eventfd(0, EFD_CLOEXEC);
    assert_int_equal(pthread_create(&node->thread, nullptr, run_node, node), 0);
}

static struct raft_client *open_client(const struct raft_keys *keys,
                                       const struct raft_endpoint *endpoint)
{
    struct raft_client *client = nullptr;
    char message[256] = "";
    const struct raft_client_options options = {.cluster = CLUSTER,
                                                .endpoints = endpoint,
                                                .endpoints_count = 1,
                                                .client = {7},
                                                .seq = 1,
                                                .known = 1,
                                                .serializer = raft_serializer_msgpack(),
                                                .keys = keys};
    assert_int_equal(raft_client_open(&options, &client, message, sizeof message), RAFT_OK);
    return client;
}

static void pass_largest(bool is_frozen)
{
    static uint8_t command[RAFT_COMMAND_BYTES_MAX];
    struct node node = {.quit = -1, .is_frozen = is_frozen};
    struct raft_client_answer answer;
    open_node(&node);
    struct raft_client *client = open_client(nullptr, &node.endpoint);
    for (uint8_t round = 1; round <= 3; round++) {
        memset(command, round, sizeof command);
        raft_client_call(client, (struct raft_span){command, sizeof command}, 0, 0, TIMEOUT_MS,
                         &answer);
        assert_int_equal(answer.outcome, RAFT_CLIENT_OK);
        assert_int_equal(answer.result.bytes, sizeof command);
        assert_memory_equal(answer.result.data, command, sizeof command);
    }
    raft_client_close(&client);
    assert_int_equal(eventfd_write(node.quit, 1), 0);
    assert_int_equal(pthread_join(node.thread, nullptr), 0);
    raft_comms_destroy(&node.comms);
    close(node.quit);
}

static void the_largest_command_and_result_pass(void **state)
{
    (void)state;
    pass_largest(false);
}

/* The node sends the next result only after a report of the whole former one. */
static void results_of_a_frozen_node_pass(void **state)
{
    (void)state;
    pass_largest(true);
}

/* Creates a socket for a node that the test plays itself. */
static int bind_node(struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    *endpoint = (struct raft_endpoint){.id = 1, .host = "127.0.0.1"};
    assert_int_equal(raft_endpoint_parse(endpoint, &address), RAFT_OK);
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, &address.any, raft_endpoint_bytes(&address)), 0);
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    endpoint->port = ntohs(address.v4.sin_port);
    return fd;
}

/* Returns how many fragments wait in the socket. */
static unsigned count_fragments(int fd)
{
    static uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_datagram_header header;
    unsigned count = 0;
    for (ssize_t bytes = 0; bytes >= 0;) {
        bytes = recv(fd, buffer, sizeof buffer, MSG_DONTWAIT);
        if (bytes > 0) {
            struct raft_span datagram = {buffer, (size_t)bytes};
            assert_int_equal(raft_datagram_open(datagram, &header), RAFT_DROP_COUNT);
            count += header.fragments > 1;
        }
    }
    return count;
}

static void a_command_is_not_sent_after_its_call(void **state)
{
    static const uint8_t command[100000];
    struct raft_endpoint endpoint;
    struct raft_client_answer answer;
    int fd = bind_node(&endpoint);
    struct raft_client *client = open_client(nullptr, &endpoint);
    (void)state;
    raft_client_call(client, (struct raft_span){command, sizeof command}, 0, 1, 50, &answer);
    assert_int_equal(answer.outcome, RAFT_CLIENT_UNKNOWN);
    assert_in_range(count_fragments(fd), 1, 100);
    raft_client_call(client, (struct raft_span){"next", 4}, 0, 1, 300, &answer);
    assert_int_equal(count_fragments(fd), 0);
    raft_client_close(&client);
    close(fd);
}

/* Closes the port to the client. Datagrams can still be sent from it. */
static void close_port(int fd)
{
    const struct raft_endpoint nowhere = {.id = 9, .host = "127.0.0.1", .port = 1};
    union raft_socket_address other;
    assert_int_equal(raft_endpoint_parse(&nowhere, &other), RAFT_OK);
    assert_int_equal(connect(fd, &other.any, raft_endpoint_bytes(&other)), 0);
}

/* Receives a request, closes the port to the client, and sends the first half of the reply. */
static void *die_while_answering(void *context)
{
    const int *fd = context;
    static uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    const struct raft_datagram_header header = {
        .type = RAFT_PACKET_REPLY, .cluster = CLUSTER, .from = 1, .fragments = 2};
    union raft_socket_address client;
    socklen_t bytes = sizeof client;
    enum { PART = 1000, BODY = RAFT_FRAGMENT_HEAD_BYTES + PART };
    assert_true(recvfrom(*fd, buffer, sizeof buffer, 0, &client.any, &bytes) > 0);
    close_port(*fd);
    memset(buffer, 0, sizeof buffer);
    raft_datagram_head(&header, BODY, buffer);
    (void)raft_bytes_put(raft_bytes_put(buffer + RAFT_HEADER_BYTES + 4, 2 * PART, 4), PART, 2);
    size_t size = raft_sealed_finish(nullptr, nullptr, buffer, RAFT_HEADER_BYTES + BODY);
    assert_int_equal(sendto(*fd, buffer, size, 0, &client.any, bytes), size);
    return nullptr;
}

/* The kernel refuses the report of the fragment, not the command. */
static void a_node_that_dies_while_it_answers_got_the_command(void **state)
{
    struct raft_endpoint endpoint;
    struct raft_client_answer answer;
    pthread_t thread;
    int fd = bind_node(&endpoint);
    struct raft_client *client = open_client(nullptr, &endpoint);
    (void)state;
    assert_int_equal(pthread_create(&thread, nullptr, die_while_answering, &fd), 0);
    raft_client_call(client, (struct raft_span){"pop", 3}, 0, 1, TIMEOUT_MS, &answer);
    assert_int_equal(pthread_join(thread, nullptr), 0);
    assert_int_equal(answer.outcome, RAFT_CLIENT_UNKNOWN);
    raft_client_close(&client);
    close(fd);
}

/* Receives a command with a seal, closes the port, and sends a late greeting, which refuses the
 * first copy of the command. The client sends it again. */
static void *die_after_greeting(void *context)
{
    const int *fd = context;
    static uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    const struct raft_seal_options options = {.key = {1}, .cluster = CLUSTER, .random = 1 << 20};
    struct raft_seal *seal = raft_seal_create(&options);
    union raft_socket_address client;
    socklen_t bytes = sizeof client;
    bool is_accepted = false;
    while (!is_accepted) {
        struct raft_datagram_header header;
        struct raft_seal_verdict verdict;
        ssize_t got = recvfrom(*fd, buffer, sizeof buffer, 0, &client.any, &bytes);
        struct raft_span datagram = {buffer, (size_t)got};
        assert_int_equal(raft_sealed_open(seal, &datagram, &header), RAFT_DROP_COUNT);
        is_accepted = raft_sealed_verify(seal, datagram, &header, &verdict) == RAFT_DROP_COUNT &&
                      header.type == RAFT_PACKET_REQUEST;
        if (is_accepted) {
            close_port(*fd);
            verdict.answer = RAFT_SEAL_GREETING;
            verdict.refused = 1;
        }
        size_t size = raft_sealed_answer(seal, &header, 1, &verdict, buffer);
        assert_int_equal(sendto(*fd, buffer, size, 0, &client.any, bytes), size);
    }
    raft_seal_destroy(&seal);
    return nullptr;
}

/* The kernel refuses the second copy, not the first one. */
static void a_node_that_dies_after_a_greeting_got_the_command(void **state)
{
    static const struct raft_keys keys = {1, {{1}}};
    struct raft_endpoint endpoint;
    struct raft_client_answer answer;
    pthread_t thread;
    int fd = bind_node(&endpoint);
    struct raft_client *client = open_client(&keys, &endpoint);
    (void)state;
    assert_int_equal(pthread_create(&thread, nullptr, die_after_greeting, &fd), 0);
    raft_client_call(client, (struct raft_span){"pop", 3}, 0, 1, TIMEOUT_MS, &answer);
    assert_int_equal(pthread_join(thread, nullptr), 0);
    assert_int_equal(answer.outcome, RAFT_CLIENT_UNKNOWN);
    raft_client_close(&client);
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_largest_command_and_result_pass),
        cmocka_unit_test(results_of_a_frozen_node_pass),
        cmocka_unit_test(a_command_is_not_sent_after_its_call),
        cmocka_unit_test(a_node_that_dies_while_it_answers_got_the_command),
        cmocka_unit_test(a_node_that_dies_after_a_greeting_got_the_command),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
