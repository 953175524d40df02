/* SPDX-License-Identifier: MIT
 *
 * Two nodes, 1 and 2, on each comms adapter.
 */
#ifndef TESTS_CONFORMANCE_COMMS_FIXTURE_H
#define TESTS_CONFORMANCE_COMMS_FIXTURE_H

#include <arpa/inet.h>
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
#include "faults/faults.h"

enum wire { WIRE_MEMORY, WIRE_FAULT, WIRE_UDP, WIRE_TCP };

struct inbox {
    unsigned count;
    size_t entry_bytes; /* of the last append with an entry */
    struct raft_packet last;
    struct raft_address from;
};

struct fixture {
    enum wire wire;
    bool has_key; /* with udp and tcp */
    struct raft_comms *comms[2];
    struct raft_comms *inner[2]; /* receives the packets of the memory adapter */
    struct inbox inbox[2];
    uint64_t sent[2]; /* by each node, also what was lost */
    bool is_stopped[2];
    struct raft_endpoint endpoints[2];
    struct raft_faults faults;
    raft_time now;
};

/* Delivers what node n + 1 sends to the other node. */
static inline void carry(void *context, const struct raft_packet *packet,
                         const struct raft_address *address)
{
    struct raft_comms **to = context;
    (void)address;
    raft_comms_memory_deliver(*to, packet, nullptr);
}

static inline uint16_t find_free_port(enum wire wire)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof address;
    int fd = socket(AF_INET, (wire == WIRE_TCP ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, bytes), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &bytes), 0);
    close(fd);
    return ntohs(address.sin_port);
}

/* RAFT_BUSY if another process took the free port first. */
static inline enum raft_error open_sockets_once(struct fixture *fixture, char *message,
                                                size_t bytes)
{
    static const uint8_t key[RAFT_KEY_BYTES] = {1, 2, 3};
    struct raft_endpoint *endpoints = fixture->endpoints;
    endpoints[0].port = find_free_port(fixture->wire);
    endpoints[1].port = find_free_port(fixture->wire);
    enum raft_error error = RAFT_OK;
    for (raft_id i = 0; i < 2 && error == RAFT_OK; i++) {
        struct raft_comms_udp_options options = {
            .cluster = 5,
            .self = i + 1,
            .endpoints = endpoints,
            .endpoints_count = 2,
            .serializer = raft_serializer_msgpack(),
            .key = fixture->has_key ? key : nullptr,
        };
        error = fixture->wire == WIRE_TCP
                    ? raft_comms_tcp_open(&options, &fixture->comms[i], message, bytes)
                    : raft_comms_udp_open(&options, &fixture->comms[i], message, bytes);
    }
    return error;
}

static inline void open_sockets(struct fixture *fixture)
{
    char message[256] = "";
    enum raft_error error = RAFT_BUSY;
    for (int attempt = 0; attempt < 20 && error == RAFT_BUSY; attempt++) {
        raft_comms_destroy(&fixture->comms[0]);
        error = open_sockets_once(fixture, message, sizeof message);
    }
    if (error != RAFT_OK) {
        fail_msg("%s", message);
    }
}

static inline void *make_fixture(enum wire wire, bool has_key)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    fixture->wire = wire;
    fixture->has_key = has_key;
    raft_faults_init(&fixture->faults);
    for (raft_id i = 0; i < 2; i++) {
        fixture->endpoints[i] = (struct raft_endpoint){.id = i + 1, .host = "127.0.0.1", .port = 1};
    }
    fixture->faults.ids[0] = 1;
    fixture->faults.ids[1] = 2;
    for (raft_id i = 0; i < 2 && wire < WIRE_UDP; i++) {
        fixture->inner[i] = raft_comms_memory_create(i + 1, carry, &fixture->inner[1 - i]);
        fixture->comms[i] = fixture->inner[i];
        if (wire == WIRE_FAULT) {
            const struct raft_comms_fault_options options = {.self = i + 1,
                                                             .faults = &fixture->faults,
                                                             .now = &fixture->now,
                                                             .serializer =
                                                                 raft_serializer_msgpack()};
            fixture->comms[i] = raft_comms_fault_create(fixture->inner[i], &options);
        }
        assert_non_null(fixture->comms[i]);
    }
    if (wire >= WIRE_UDP) {
        open_sockets(fixture);
    }
    return fixture;
}

static inline int setup_memory(void **state)
{
    *state = make_fixture(WIRE_MEMORY, false);
    return 0;
}

static inline int setup_fault(void **state)
{
    *state = make_fixture(WIRE_FAULT, false);
    return 0;
}

static inline int setup_udp(void **state)
{
    *state = make_fixture(WIRE_UDP, false);
    return 0;
}

static inline int setup_tcp(void **state)
{
    *state = make_fixture(WIRE_TCP, false);
    return 0;
}

static inline int setup_udp_key(void **state)
{
    *state = make_fixture(WIRE_UDP, true);
    return 0;
}

static inline int setup_tcp_key(void **state)
{
    *state = make_fixture(WIRE_TCP, true);
    return 0;
}

static inline int teardown(void **state)
{
    struct fixture *fixture = *state;
    raft_comms_destroy(&fixture->comms[0]);
    raft_comms_destroy(&fixture->comms[1]);
    free(fixture);
    return 0;
}

static inline void receive(void *context, const struct raft_packet *packet,
                           const struct raft_address *from)
{
    struct inbox *inbox = context;
    inbox->count++;
    inbox->last = *packet;
    if (packet->message.type == RAFT_MESSAGE_APPEND && packet->message.append.count == 1) {
        const struct raft_entry *entry = &packet->message.append.entries[0];
        const uint8_t *data = entry->data;
        inbox->entry_bytes = data[0] == 1 && data[entry->bytes - 1] == 2 ? entry->bytes : 0;
    }
    inbox->from = from == nullptr ? (struct raft_address){.bytes = 0} : *from;
}

static inline void start(struct fixture *fixture, int place)
{
    assert_int_equal(raft_comms_start(fixture->comms[place], receive, &fixture->inbox[place]),
                     RAFT_OK);
}

static inline void send_vote(struct fixture *fixture, raft_id from, raft_id to, raft_term term)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = from, .to = to, .id = 9};
    packet.message.type = RAFT_MESSAGE_VOTE;
    packet.message.from = from;
    packet.message.to = to;
    packet.message.id = 9;
    packet.message.term = term;
    raft_comms_send(fixture->comms[from - 1], &packet, nullptr);
    fixture->sent[from - 1]++;
}

/* Whether all that the other node sent was received, or dropped by one of the two. */
static inline bool has_arrived(const struct fixture *fixture, int place)
{
    struct raft_comms_counters own;
    struct raft_comms_counters other;
    raft_comms_counters(fixture->comms[place], &own);
    raft_comms_counters(fixture->comms[1 - place], &other);
    uint64_t arrived = own.received + other.dropped[RAFT_DROP_SEND];
    for (int i = 0; i < RAFT_DROP_COUNT; i++) {
        arrived += i == RAFT_DROP_SEND ? 0 : own.dropped[i];
    }
    return arrived == fixture->sent[1 - place];
}

static inline void await_input(const struct fixture *fixture)
{
    struct pollfd watched[2];
    for (int i = 0; i < 2; i++) {
        watched[i] = (struct pollfd){.fd = raft_comms_fd(fixture->comms[i]), .events = POLLIN};
    }
    assert_true(poll(watched, 2, -1) > 0);
}

/* Lets a node receive its packets. On the loopback a UDP datagram can be read as soon as it was
 * sent. TCP, and the greetings of nodes with a key, may need several steps of both nodes. */
static inline void take_in(struct fixture *fixture, int place)
{
    if (fixture->wire >= WIRE_UDP) {
        assert_false(raft_comms_read(fixture->comms[place], 64));
    }
    while ((fixture->wire == WIRE_TCP || fixture->has_key) && !fixture->is_stopped[place] &&
           !has_arrived(fixture, place)) {
        await_input(fixture);
        (void)raft_comms_read(fixture->comms[0], 64);
        (void)raft_comms_read(fixture->comms[1], 64);
    }
}

static inline uint64_t count_drops(struct fixture *fixture, int place, enum raft_drop drop)
{
    struct raft_comms_counters counters;
    raft_comms_counters(fixture->comms[place], &counters);
    return counters.dropped[drop];
}

/* Lets the nodes read what has arrived. On the loopback a UDP datagram can be read as soon as it
 * was sent, so there is no need to wait. Time advances, so that refused datagrams are sent again.
 */
static inline void exchange(struct fixture *fixture)
{
    if (fixture->wire == WIRE_TCP) {
        await_input(fixture);
    }
    fixture->now += 1000;
    for (int i = 0; i < 2; i++) {
        raft_comms_run(fixture->comms[i], fixture->now);
        (void)raft_comms_read(fixture->comms[i], 64);
    }
}

#define ON(wire, test) {#test " (" #wire ")", test, setup_##wire, teardown, nullptr}
#define ALL(test)                                                                                  \
    ON(memory, test), ON(fault, test), ON(udp, test), ON(tcp, test), ON(udp_key, test),            \
        ON(tcp_key, test)

#endif
