/* SPDX-License-Identifier: MIT
 *
 * The client with three scripted nodes on real sockets. A script lists the answers of a node, one
 * for each request; the last answer is repeated. The node counts the requests. The nodes answer
 * when the client waits, and only a refusal or a wait without an answer takes time.
 */
#ifndef RAFT_TESTS_UNIT_CLIENT_FIXTURE_H
#define RAFT_TESTS_UNIT_CLIENT_FIXTURE_H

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

#include "client/client.h"
#include "comms/datagram.h"
#include "comms/endpoint.h"
#include "unit/clock_fixture.h"

enum { NODES = 3, STEPS = 12, CLUSTER = 99, SILENT = -1, GARBAGE = -2, LATE = -3 };

struct step {
    /* A raft_reply_status, SILENT, GARBAGE, or LATE: RAFT_REPLY_OK, sent when node 2 gets a
     * request. */
    int status;
    raft_id leader;
};

struct node {
    int fd;       /* -1 = closed port */
    int reserved; /* socket that reserves a closed port, or -1 */
    struct step script[STEPS];
    unsigned steps;
    unsigned asked;
    struct raft_request seen;
    unsigned greeted; /* requests without a command, which are answered separately */
    struct raft_packet late;
    enum raft_reply_status late_status; /* replaces RAFT_REPLY_OK */
    union raft_socket_address late_to;
};

struct fixture {
    struct node nodes[NODES];
    struct raft_endpoint endpoints[NODES];
    struct raft_client *client;
    struct raft_client_answer answer;
    raft_index known; /* the log index that the client starts with */
    uint32_t heartbeat_ms;
    bool is_once;
    bool (*is_down)(const void *context, raft_id id);
    struct raft_client_leader (*find_leader)(const void *context);
    struct raft_client_time (*read_time)(const void *context);
    enum raft_transport transport; /* with TCP, a node closes each connection at once */
};

static inline void send_reply(const struct node *node, raft_id id, const struct raft_packet *packet,
                              const union raft_socket_address *to)
{
    static uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    socklen_t to_bytes = raft_endpoint_bytes(to);
    size_t bytes =
        raft_datagram_encode(raft_serializer_msgpack(), CLUSTER, packet, buffer, sizeof buffer);
    assert_int_equal(packet->from, id);
    assert_true(bytes > 0);
    assert_int_equal(sendto(node->fd, buffer, bytes, 0, &to->any, to_bytes), bytes);
}

/* Sends answers that the client must ignore: to another request, from another node or cluster,
 * incomplete. */
static inline void send_garbage(const struct node *node, raft_id id,
                                const struct raft_packet *reply,
                                const union raft_socket_address *to)
{
    struct raft_packet wrong = *reply;
    wrong.reply.status = RAFT_REPLY_OK;
    wrong.reply.index = 1 << 20; /* The client must not remember it. */
    wrong.id = reply->id + 1;
    send_reply(node, id, &wrong, to);
    wrong.id = reply->id;
    wrong.reply.seq++;
    send_reply(node, id, &wrong, to);
    wrong.reply.seq--;
    wrong.reply.client[0] ^= 1;
    send_reply(node, id, &wrong, to);
    wrong.reply.client[0] ^= 1;
    wrong.from = id % NODES + 1;
    send_reply(node, wrong.from, &wrong, to);
    wrong.from = id;
    uint8_t foreign[512];
    size_t bytes = raft_datagram_encode(raft_serializer_msgpack(), CLUSTER + 1, &wrong, foreign,
                                        sizeof foreign);
    assert_true(bytes > 0);
    assert_int_equal(sendto(node->fd, foreign, bytes, 0, &to->any, raft_endpoint_bytes(to)), bytes);
    assert_int_equal(sendto(node->fd, "RFT1", 4, 0, &to->any, raft_endpoint_bytes(to)), 4);
    assert_int_equal(sendto(node->fd, "", 0, 0, &to->any, raft_endpoint_bytes(to)), 0);
}

static inline void pass_time(int ms)
{
    long later_ms = standing_ms + ms;
    standing += later_ms / 1000;
    standing_ms = later_ms % 1000;
}

static inline void answer_request(struct node *node, raft_id id)
{
    static uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    static struct raft_entry entries[RAFT_PACKET_ENTRIES_MAX];
    union raft_socket_address from;
    socklen_t from_bytes = sizeof from;
    struct raft_datagram_header header;
    struct raft_packet packet;
    ssize_t bytes = recvfrom(node->fd, buffer, sizeof buffer, 0, &from.any, &from_bytes);
    struct raft_span datagram = {.data = buffer, .bytes = (size_t)bytes};
    assert_int_equal(raft_datagram_open(datagram, &header), RAFT_DROP_COUNT);
    assert_int_equal(
        raft_datagram_decode(raft_serializer_msgpack(), datagram, &header, &packet, entries),
        RAFT_DROP_COUNT);
    assert_int_equal(packet.kind, RAFT_PACKET_REQUEST);
    assert_int_equal(packet.to, id);
    if (packet.request.seq == 0) {
        struct raft_packet greeting = {.kind = RAFT_PACKET_REPLY,
                                       .from = id,
                                       .id = packet.id,
                                       .reply = {.leader = id, .index = 1000 + id}};
        memcpy(greeting.reply.client, packet.request.client, 16);
        node->greeted++;
        send_reply(node, id, &greeting, &from);
        return;
    }
    unsigned step = node->asked < node->steps ? node->asked : node->steps - 1;
    node->asked++;
    node->seen = packet.request;
    struct raft_packet reply = {
        .kind = RAFT_PACKET_REPLY,
        .from = id,
        .id = packet.id,
        .reply = {.seq = packet.request.seq,
                  .leader = node->script[step].leader,
                  .index = 41,
                  .term = 7,
                  .result = packet.request.command},
    };
    memcpy(reply.reply.client, packet.request.client, 16);
    if (node->script[step].status == GARBAGE) {
        send_garbage(node, id, &reply, &from);
    } else if (node->script[step].status == LATE) {
        node->late = reply;
        node->late.reply.result = (struct raft_span){"late", 4};
        node->late.reply.status = node->late_status;
        node->late_to = from;
    } else if (node->script[step].status != SILENT) {
        reply.reply.status = (enum raft_reply_status)node->script[step].status;
        pass_time(reply.reply.status == RAFT_REPLY_OK ? 0 : 1);
        send_reply(node, id, &reply, &from);
    }
}

static struct fixture *playing; /* nullptr = the nodes do not answer */

/* A busy kernel may deliver datagrams later, but in order. So this waits for one of its own. */
static inline void flush_loopback(void)
{
    struct sockaddr_in self = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr *address = (struct sockaddr *)&self;
    socklen_t bytes = sizeof self;
    char byte = 0;
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, address, bytes), 0);
    assert_int_equal(getsockname(fd, address, &bytes), 0);
    assert_int_equal(sendto(fd, &byte, 1, 0, address, bytes), 1);
    assert_int_equal(recv(fd, &byte, 1, 0), 1);
    close(fd);
}

static inline int poll_now(struct pollfd *watched, nfds_t count)
{
    flush_loopback();
    return ppoll(watched, count, &(struct timespec){.tv_sec = 0}, nullptr);
}

/* Answers all requests. */
static inline void play_nodes(struct fixture *fixture)
{
    const struct node *first = &fixture->nodes[0];
    for (int i = 0; i < NODES; i++) {
        struct pollfd watched = {.fd = fixture->nodes[i].fd, .events = POLLIN};
        while (poll_now(&watched, 1) > 0) {
            if (fixture->transport == RAFT_TRANSPORT_TCP) {
                close(accept(watched.fd, nullptr, nullptr));
                fixture->nodes[i].asked++;
                pass_time(1);
                continue;
            }
            answer_request(&fixture->nodes[i], (raft_id)i + 1);
            if (i == 1 && first->late.id != 0) {
                send_reply(first, 1, &first->late, &first->late_to);
            }
        }
    }
}

/* Replaces the function of the C library. */
int poll(struct pollfd *watched, nfds_t count, int ms)
{
    if (playing != nullptr) {
        play_nodes(playing);
    }
    int ready = poll_now(watched, count);
    if (ready == 0) {
        pass_time(ms > 0 ? ms : 1);
    }
    return ready;
}

/* Creates a socket on a free port. */
static inline void bind_node(struct fixture *fixture, int place)
{
    struct raft_endpoint *endpoint = &fixture->endpoints[place];
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    *endpoint = (struct raft_endpoint){.id = (raft_id)place + 1, .host = "127.0.0.1"};
    assert_int_equal(raft_endpoint_parse(endpoint, &address), RAFT_OK);
    bool is_tcp = fixture->transport == RAFT_TRANSPORT_TCP;
    int fd = socket(AF_INET, (is_tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, &address.any, raft_endpoint_bytes(&address)), 0);
    assert_true(!is_tcp || listen(fd, 8) == 0);
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    endpoint->port = ntohs(address.v4.sin_port);
    fixture->nodes[place].fd = fd;
    fixture->nodes[place].reserved = -1;
}

static inline int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    for (int i = 0; i < NODES; i++) {
        bind_node(fixture, i);
        fixture->nodes[i].steps = 1;
        fixture->nodes[i].script[0] = (struct step){.status = RAFT_REPLY_NO_LEADER};
    }
    standing = 1000;
    standing_ms = 0;
    fixture->known = 30;
    *state = fixture;
    return 0;
}

/* Closes the port, but keeps it reserved: the socket is connected to another port, so the kernel
 * refuses datagrams from the client. */
static inline void close_node(struct fixture *fixture, raft_id id)
{
    struct node *node = &fixture->nodes[id - 1];
    struct raft_endpoint nowhere = {.id = 9, .host = "127.0.0.1", .port = 1};
    union raft_socket_address address;
    assert_int_equal(raft_endpoint_parse(&nowhere, &address), RAFT_OK);
    assert_int_equal(connect(node->fd, &address.any, raft_endpoint_bytes(&address)), 0);
    node->reserved = node->fd;
    node->fd = -1;
}

static inline void set_script(struct fixture *fixture, raft_id id, struct step step)
{
    fixture->nodes[id - 1].script[0] = step;
}

/* Starts the nodes and opens the client. */
static inline void start(struct fixture *fixture)
{
    char message[256] = "";
    struct raft_client_options options = {
        .cluster = CLUSTER,
        .endpoints = fixture->endpoints,
        .endpoints_count = NODES,
        .client = {1, 2, 3},
        .seq = 100,
        .known = fixture->known,
        .heartbeat_ms = fixture->heartbeat_ms,
        .is_once = fixture->is_once,
        .is_down = fixture->is_down,
        .find_leader = fixture->find_leader,
        .read_time = fixture->read_time,
        .transport = fixture->transport,
        .serializer = raft_serializer_msgpack(),
    };
    assert_int_equal(raft_client_open(&options, &fixture->client, message, sizeof message),
                     RAFT_OK);
    playing = fixture;
}

static inline void stop_client(struct fixture *fixture)
{
    play_nodes(fixture);
    playing = nullptr;
}

static inline int teardown(void **state)
{
    struct fixture *fixture = *state;
    for (int i = 0; i < NODES; i++) {
        struct node *node = &fixture->nodes[i];
        close(node->fd >= 0 ? node->fd : node->reserved);
    }
    playing = nullptr;
    raft_client_close(&fixture->client);
    free(fixture);
    return 0;
}

/* Sends one command to the scripted nodes, then stops them. */
static inline void call_once(struct fixture *fixture, raft_id hint, raft_id only,
                             uint32_t timeout_ms)
{
    struct raft_span command = {.data = "put a b", .bytes = 7};
    start(fixture);
    raft_client_call(fixture->client, command, hint, only, timeout_ms, &fixture->answer);
    stop_client(fixture);
}

static inline unsigned count_asked(const struct fixture *fixture)
{
    return fixture->nodes[0].asked + fixture->nodes[1].asked + fixture->nodes[2].asked;
}

#endif
