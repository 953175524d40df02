/* SPDX-License-Identifier: MIT
 *
 * The comms of several nodes on the loopback, over UDP or TCP. Each one knows only itself at first.
 */
#ifndef NODES_FIXTURE_H
#define NODES_FIXTURE_H

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/clock.h"
#include "comms/stream.h"

enum { NODES_MAX = 24, PAYLOAD_MAX = 200 * 1000, ROUNDS_MAX = 5000, ROUND_MS = 5 };

struct node {
    struct raft_comms *comms;
    struct raft_endpoint endpoint;
    raft_term term; /* of the last append with an entry */
};

struct network {
    bool is_tcp;
    const uint8_t *key;
    uint64_t starts;
    raft_term term;               /* of the next append */
    struct node nodes[NODES_MAX]; /* by id */
};

static inline void receive(void *context, const struct raft_packet *packet,
                           const struct raft_address *from)
{
    struct node *node = context;
    (void)from;
    if (packet->message.append.count > 0) {
        node->term = packet->message.term;
    }
}

static inline uint16_t find_free_port(void)
{
    union raft_socket_address address = {
        .v4 = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)}};
    socklen_t bytes = sizeof address;
    char message[256];
    int fd = -1;
    assert_int_equal(raft_stream_listen(&address, &fd, message, sizeof message), RAFT_OK);
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    close(fd);
    return ntohs(address.v4.sin_port);
}

static inline void open_node(struct network *network, raft_id id, const char *host)
{
    struct node *node = &network->nodes[id];
    const struct raft_comms_udp_options options = {.cluster = 5,
                                                   .self = id,
                                                   .incarnation = ++network->starts,
                                                   .endpoints = &node->endpoint,
                                                   .endpoints_count = 1,
                                                   .serializer = raft_serializer_msgpack(),
                                                   .key = network->key};
    char message[256] = "";
    enum raft_error error = RAFT_BUSY;
    while (error == RAFT_BUSY) { /* Another program may take the free port first. */
        node->endpoint = (struct raft_endpoint){.id = id, .port = find_free_port()};
        snprintf(node->endpoint.host, sizeof node->endpoint.host, "%s", host);
        error = (network->is_tcp ? raft_comms_tcp_open : raft_comms_udp_open)(
            &options, &node->comms, message, sizeof message);
    }
    assert_string_equal(error == RAFT_OK ? "" : message, "");
    assert_int_equal(raft_comms_start(node->comms, receive, node), RAFT_OK);
}

/* Tells a node the endpoint of another one. */
static inline void introduce(struct network *network, raft_id id, raft_id other)
{
    assert_int_equal(
        raft_comms_introduce(network->nodes[id].comms, &network->nodes[other].endpoint), RAFT_OK);
}

/* Sends an append whose entry has so many bytes. */
static inline void send_packet(struct network *network, raft_id from, raft_id to, uint32_t bytes)
{
    static const uint8_t payload[PAYLOAD_MAX];
    const struct raft_entry entry = {1, 1, RAFT_ENTRY_COMMAND, bytes + (bytes == 0), payload};
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .to = to};
    packet.message.type = RAFT_MESSAGE_APPEND;
    packet.message.term = network->term;
    packet.message.append = (struct raft_append){.count = 1, .entries = &entry};
    raft_comms_send(network->nodes[from].comms, &packet, nullptr);
}

/* Runs all nodes until there is no input for a moment. */
static inline void run_network(struct network *network)
{
    struct pollfd watched[NODES_MAX];
    for (int i = 0; i < NODES_MAX; i++) {
        const struct raft_comms *comms = network->nodes[i].comms;
        watched[i] =
            (struct pollfd){.fd = comms != nullptr ? raft_comms_fd(comms) : -1, .events = POLLIN};
    }
    do {
        for (int i = 0; i < NODES_MAX; i++) {
            if (network->nodes[i].comms != nullptr) {
                raft_comms_run(network->nodes[i].comms, raft_clock_ns() / 1000);
                (void)raft_comms_read(network->nodes[i].comms, 64);
            }
        }
    } while (poll(watched, NODES_MAX, ROUND_MS) > 0);
}

/* Repeats an append until it has arrived, as a leader does. */
static inline void deliver(struct network *network, raft_id from, raft_id to, uint32_t bytes)
{
    network->term++;
    for (int i = 0; i < ROUNDS_MAX && network->nodes[to].term != network->term; i++) {
        send_packet(network, from, to, bytes);
        run_network(network);
    }
    assert_int_equal(network->nodes[to].term, network->term);
}

static inline uint64_t count_drops(const struct network *network, raft_id id, enum raft_drop drop)
{
    struct raft_comms_counters counters;
    raft_comms_counters(network->nodes[id].comms, &counters);
    return counters.dropped[drop];
}

static inline int set_up(void **state, bool is_tcp, bool has_key)
{
    static const uint8_t key[RAFT_KEY_BYTES] = {1, 2, 3};
    struct network *network = calloc(1, sizeof *network);
    assert_non_null(network);
    *network = (struct network){.is_tcp = is_tcp, .key = has_key ? key : nullptr, .term = 1};
    *state = network;
    return 0;
}

static inline int udp(void **state)
{
    return set_up(state, false, false);
}

static inline int tcp(void **state)
{
    return set_up(state, true, false);
}

static inline int udp_key(void **state)
{
    return set_up(state, false, true);
}

static inline int tcp_key(void **state)
{
    return set_up(state, true, true);
}

static inline int tear_down(void **state)
{
    struct network *network = *state;
    for (int i = 0; i < NODES_MAX; i++) {
        raft_comms_destroy(&network->nodes[i].comms);
    }
    free(network);
    return 0;
}

#define OVER(test, setup) {#test " (" #setup ")", test, setup, tear_down, nullptr}
#define WITHOUT_KEY(test) OVER(test, udp), OVER(test, tcp)
#define WITH_KEY(test)    OVER(test, udp_key), OVER(test, tcp_key)

#endif
