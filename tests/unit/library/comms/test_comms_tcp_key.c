/* SPDX-License-Identifier: MIT
 *
 * Two nodes with a key over TCP. No test waits for a time.
 */
#include <poll.h>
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
#include "comms/endpoint.h"
#include "comms/seal.h"
#include "comms/stream.h"

enum { NODES = 2, ATTEMPTS = 50, ENTRY_BYTES = 500 * 1000 };

struct node {
    struct raft_comms *comms;
    unsigned votes;
    unsigned heartbeats;
    raft_index last; /* entry */
};

struct fixture {
    struct raft_endpoint endpoints[NODES];
    struct node nodes[NODES];
};

static void receive(void *context, const struct raft_packet *packet,
                    const struct raft_address *from)
{
    struct node *node = context;
    const struct raft_append *append = &packet->message.append;
    (void)from;
    if (packet->message.type != RAFT_MESSAGE_APPEND) {
        node->votes++;
    } else if (append->count == 0) {
        node->heartbeats++;
    } else {
        assert_int_equal(append->prev_index, node->last);
        node->last = append->prev_index + append->count;
    }
}

static uint16_t find_free_port(void)
{
    const struct raft_endpoint any = {.host = "127.0.0.1"};
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    char message[256];
    int fd = -1;
    assert_int_equal(raft_endpoint_parse(&any, &address), RAFT_OK);
    assert_int_equal(raft_stream_listen(&address, &fd, message, sizeof message), RAFT_OK);
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    close(fd);
    return ntohs(address.v4.sin_port);
}

/* RAFT_BUSY: another program took the free port first. */
static enum raft_error open_node(struct fixture *fixture, raft_id id)
{
    static const uint8_t key[RAFT_KEY_BYTES] = {1, 2, 3};
    const struct raft_comms_udp_options options = {.cluster = 5,
                                                   .self = id,
                                                   .incarnation = id,
                                                   .endpoints = fixture->endpoints,
                                                   .endpoints_count = NODES,
                                                   .serializer = raft_serializer_msgpack(),
                                                   .key = key};
    char message[256] = "";
    enum raft_error error =
        raft_comms_tcp_open(&options, &fixture->nodes[id - 1].comms, message, sizeof message);
    if (error != RAFT_OK && error != RAFT_BUSY) {
        fail_msg("%s", message);
    }
    return error;
}

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    enum raft_error error = RAFT_BUSY;
    for (int i = 0; error == RAFT_BUSY && i < ATTEMPTS; i++) {
        raft_comms_destroy(&fixture->nodes[0].comms);
        for (raft_id id = 1; id <= NODES; id++) {
            fixture->endpoints[id - 1] =
                (struct raft_endpoint){.id = id, .host = "127.0.0.1", .port = find_free_port()};
        }
        error = open_node(fixture, 1);
        if (error == RAFT_OK) {
            error = open_node(fixture, 2);
        }
    }
    assert_int_equal(error, RAFT_OK);
    for (int i = 0; i < NODES; i++) {
        struct node *node = &fixture->nodes[i];
        assert_int_equal(raft_comms_start(node->comms, receive, node), RAFT_OK);
    }
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    raft_comms_destroy(&fixture->nodes[0].comms);
    raft_comms_destroy(&fixture->nodes[1].comms);
    free(fixture);
    return 0;
}

static void send_message(const struct fixture *fixture, enum raft_message_type type,
                         const struct raft_entry *entry)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .to = 2};
    packet.message.type = type;
    packet.message.to = 2;
    packet.message.term = 9;
    if (entry != nullptr) {
        packet.message.append =
            (struct raft_append){entry->index - 1, entry->index > 1, 0, 1, entry};
    }
    raft_comms_send(fixture->nodes[0].comms, &packet, nullptr);
}

static void await_input(const struct fixture *fixture)
{
    struct pollfd watched[NODES];
    for (int i = 0; i < NODES; i++) {
        watched[i].fd = raft_comms_fd(fixture->nodes[i].comms);
        watched[i].events = POLLIN;
    }
    assert_true(poll(watched, NODES, -1) > 0);
}

static void read_all(const struct fixture *fixture)
{
    await_input(fixture);
    for (int i = 0; i < NODES; i++) {
        (void)raft_comms_read(fixture->nodes[i].comms, 64);
    }
}

static uint64_t count_drops(const struct node *node, enum raft_drop drop)
{
    struct raft_comms_counters counters;
    raft_comms_counters(node->comms, &counters);
    return counters.dropped[drop];
}

/* On a slow network thousands of heartbeats overtake the entries that wait. These are still new
 * when they arrive. Node 1 sends the rest of its queue when it reads. */
static void entries_that_were_overtaken_are_accepted(void **state)
{
    static uint8_t payload[ENTRY_BYTES];
    struct fixture *fixture = *state;
    const struct node *receiver = &fixture->nodes[1];
    struct raft_entry entry = {1, 1, RAFT_ENTRY_COMMAND, sizeof payload, payload};
    send_message(fixture, RAFT_MESSAGE_VOTE, nullptr);
    while (receiver->votes == 0) {
        read_all(fixture);
    }
    for (; count_drops(&fixture->nodes[0], RAFT_DROP_SEND) == 0; entry.index++) {
        send_message(fixture, RAFT_MESSAGE_APPEND, &entry);
    }
    unsigned before = receiver->heartbeats;
    for (unsigned i = 1; i <= 2 * RAFT_SEAL_WINDOW; i++) {
        send_message(fixture, RAFT_MESSAGE_APPEND, nullptr);
        while (receiver->heartbeats < before + i) {
            (void)raft_comms_read(receiver->comms, 64);
        }
    }
    assert_true(receiver->last < entry.index - 2);
    while (receiver->last < entry.index - 2) { /* The last one found no room. */
        read_all(fixture);
        assert_int_equal(count_drops(receiver, RAFT_DROP_REPEATED), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(entries_that_were_overtaken_are_accepted, setup, teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
