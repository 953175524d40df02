/* SPDX-License-Identifier: MIT
 *
 * TCP comms of node 1 under test. Node 2 and clients are plain sockets. Each test waits until the
 * descriptor of the comms is readable, and never for a time.
 */
#include <arpa/inet.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "comms/comms.h"
#include "comms/datagram.h"
#include "comms/endpoint.h"
#include "comms/stream.h"
#include "comms/tcp_listener.h"

enum { CLUSTER = 42, PEER = 2, ATTEMPTS = 50 };

struct fixture {
    struct raft_endpoint endpoints[2];
    struct raft_comms *comms; /* node 1 */
    int peer;                 /* node 2 listens here */
    unsigned received;
    raft_term term; /* of the last message */
    struct raft_address from;
    struct raft_address first_from;
};

static void receive(void *context, const struct raft_packet *packet,
                    const struct raft_address *from)
{
    struct fixture *fixture = context;
    fixture->first_from = fixture->received == 0 ? *from : fixture->first_from;
    fixture->received++;
    fixture->term = packet->kind == RAFT_PACKET_MESSAGE ? packet->message.term : 0;
    fixture->from = *from;
}

/* Listens at a free port of the loopback. */
static int listen_any(struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    char message[256];
    int fd = -1;
    assert_int_equal(raft_endpoint_parse(endpoint, &address), RAFT_OK);
    assert_int_equal(raft_stream_listen(&address, &fd, message, sizeof message), RAFT_OK);
    assert_int_equal(getsockname(fd, &address.any, &bytes), 0);
    endpoint->port = ntohs(address.v4.sin_port);
    return fd;
}

static enum raft_error open_comms(struct fixture *fixture, raft_id self, struct raft_comms **comms,
                                  char *message, size_t bytes)
{
    const struct raft_comms_udp_options options = {.cluster = CLUSTER,
                                                   .self = self,
                                                   .incarnation = 5,
                                                   .endpoints = fixture->endpoints,
                                                   .endpoints_count = 2,
                                                   .serializer = raft_serializer_msgpack()};
    return raft_comms_tcp_open(&options, comms, message, bytes);
}

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    char message[256] = "";
    enum raft_error error = RAFT_BUSY;
    assert_non_null(fixture);
    for (raft_id i = 0; i < 2; i++) {
        fixture->endpoints[i] = (struct raft_endpoint){.id = i + 1, .host = "127.0.0.1"};
    }
    fixture->peer = listen_any(&fixture->endpoints[1]);
    for (int i = 0; error == RAFT_BUSY && i < ATTEMPTS; i++) { /* Others may take the free port. */
        fixture->endpoints[0].port = 0;
        close(listen_any(&fixture->endpoints[0]));
        error = open_comms(fixture, 1, &fixture->comms, message, sizeof message);
    }
    if (error != RAFT_OK) {
        fail_msg("%s", message);
    }
    assert_int_equal(raft_comms_start(fixture->comms, receive, fixture), RAFT_OK);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    raft_comms_destroy(&fixture->comms);
    close(fixture->peer);
    free(fixture);
    return 0;
}

/* Connects to node 1. */
static int connect_there(const struct fixture *fixture)
{
    union raft_socket_address address;
    assert_int_equal(raft_endpoint_parse(&fixture->endpoints[0], &address), RAFT_OK);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(connect(fd, &address.any, sizeof address.v4), 0);
    return fd;
}

/* A vote request of node 2, or a request of a client, as a frame. */
static size_t make_frame(bool is_client, raft_term term, uint8_t *frame, size_t room)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = PEER, .to = 1, .id = term};
    packet.message.type = RAFT_MESSAGE_VOTE;
    packet.message.term = term;
    packet.message.id = term;
    if (is_client) {
        packet = (struct raft_packet){.kind = RAFT_PACKET_REQUEST, .to = 1, .id = term};
        packet.request.seq = term;
    }
    size_t bytes =
        raft_datagram_encode(raft_serializer_msgpack(), CLUSTER, &packet,
                             frame + RAFT_STREAM_LENGTH_BYTES, room - RAFT_STREAM_LENGTH_BYTES);
    assert_true(bytes > 0);
    (void)raft_bytes_put(frame, bytes, RAFT_STREAM_LENGTH_BYTES);
    return RAFT_STREAM_LENGTH_BYTES + bytes;
}

static void send_frame(int fd, bool is_client, raft_term term)
{
    uint8_t frame[256];
    size_t bytes = make_frame(is_client, term, frame, sizeof frame);
    assert_int_equal(send(fd, frame, bytes, MSG_NOSIGNAL), bytes);
}

static uint64_t count_drops(const struct fixture *fixture, enum raft_drop drop)
{
    struct raft_comms_counters counters;
    raft_comms_counters(fixture->comms, &counters);
    return counters.dropped[drop];
}

/* Waits until the descriptor is readable, then reads. */
static bool read_more(const struct fixture *fixture, uint32_t budget)
{
    struct pollfd watched = {.fd = raft_comms_fd(fixture->comms), .events = POLLIN};
    assert_int_equal(poll(&watched, 1, -1), 1);
    return raft_comms_read(fixture->comms, budget);
}

static void read_until(const struct fixture *fixture, unsigned received)
{
    while (fixture->received < received) {
        (void)read_more(fixture, 64);
    }
}

static void send_to_peer(const struct fixture *fixture, enum raft_message_type type,
                         const struct raft_entry *entry)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .to = PEER};
    packet.message.type = type;
    packet.message.to = PEER;
    packet.message.term = 9;
    if (entry != NULL) {
        packet.message.append =
            (struct raft_append){entry->index - 1, entry->index > 1, 0, 1, entry};
    }
    raft_comms_send(fixture->comms, &packet, NULL);
}

/* Takes the next datagram that a connection brings. */
static size_t take_datagram(int fd, uint8_t datagram[512])
{
    uint8_t length[RAFT_STREAM_LENGTH_BYTES];
    assert_int_equal(recv(fd, length, sizeof length, MSG_WAITALL), sizeof length);
    size_t bytes = (size_t)raft_bytes_get(length, sizeof length);
    assert_true(bytes >= RAFT_HEADER_BYTES && bytes <= 512);
    assert_int_equal(recv(fd, datagram, bytes, MSG_WAITALL), bytes);
    return bytes;
}

static int take_type(int fd)
{
    uint8_t datagram[512];
    (void)take_datagram(fd, datagram);
    return datagram[5];
}

/* Takes an append without entries, and returns the entry that it refers to. */
static raft_index take_heartbeat(int fd)
{
    uint8_t buffer[512];
    static struct raft_entry entries[RAFT_PACKET_ENTRIES_MAX];
    struct raft_span datagram = {buffer, take_datagram(fd, buffer)};
    struct raft_datagram_header header;
    struct raft_packet packet;
    assert_int_equal(raft_datagram_open(datagram, &header), RAFT_DROP_COUNT);
    assert_int_equal(
        raft_datagram_decode(raft_serializer_msgpack(), datagram, &header, &packet, entries),
        RAFT_DROP_COUNT);
    assert_int_equal(packet.message.type, RAFT_MESSAGE_APPEND);
    assert_int_equal(packet.message.append.count, 0);
    return packet.message.append.prev_index;
}

static int accept_one(const struct fixture *fixture)
{
    struct pollfd watched = {.fd = fixture->peer, .events = POLLIN};
    assert_int_equal(poll(&watched, 1, -1), 1);
    int fd = accept4(fixture->peer, NULL, NULL, SOCK_CLOEXEC);
    assert_true(fd >= 0);
    return fd;
}

/* -- receiving ----------------------------------------------------------------------------------*/

static void a_client_gets_its_reply_on_its_connection(void **state)
{
    struct fixture *fixture = *state;
    struct raft_packet reply = {.kind = RAFT_PACKET_REPLY, .id = 17};
    int clients[2] = {connect_there(fixture), connect_there(fixture)};
    send_frame(clients[0], true, 1);
    read_until(fixture, 1);
    send_frame(clients[1], true, 2);
    read_until(fixture, 2);
    raft_comms_send(fixture->comms, &reply, &fixture->from);
    assert_int_equal(take_type(clients[1]), RAFT_PACKET_REPLY);
    raft_comms_send(fixture->comms, &reply, &fixture->first_from);
    assert_int_equal(take_type(clients[0]), RAFT_PACKET_REPLY);
    assert_int_equal(count_drops(fixture, RAFT_DROP_SEND), 0);
    /* The first one leaves, and its place is used again. */
    close(clients[0]);
    (void)read_more(fixture, 64);
    clients[0] = connect_there(fixture);
    send_frame(clients[0], true, 3);
    read_until(fixture, 3);
    raft_comms_send(fixture->comms, &reply, &fixture->first_from);
    assert_int_equal(count_drops(fixture, RAFT_DROP_SEND), 1);
    close(clients[0]);
    close(clients[1]);
}

/* What a read leaves in memory is not lost: the descriptor stays readable. */
static void one_read_passes_no_more_datagrams_than_its_limit(void **state)
{
    struct fixture *fixture = *state;
    uint8_t frames[40 * 256];
    size_t bytes = 0;
    int fd = connect_there(fixture);
    for (raft_term term = 1; term <= 40; term++) {
        bytes += make_frame(false, term, frames + bytes, 256);
    }
    assert_int_equal(send(fd, frames, bytes, 0), bytes);
    assert_true(read_more(fixture, 5));
    assert_int_equal(fixture->received, 5);
    assert_true(read_more(fixture, 32));
    assert_int_equal(fixture->received, 37);
    assert_false(read_more(fixture, 32));
    assert_int_equal(fixture->received, 40);
    assert_int_equal(fixture->term, 40);
    struct pollfd watched = {.fd = raft_comms_fd(fixture->comms), .events = POLLIN};
    assert_int_equal(poll(&watched, 1, 0), 0);
    close(fd);
}

/* Not even if it brings thousands of datagrams at once. */
static void a_connection_does_not_delay_the_others(void **state)
{
    static const uint8_t frames[60000]; /* Each 4 bytes are an empty one. */
    struct fixture *fixture = *state;
    int busy = connect_there(fixture);
    int other = connect_there(fixture);
    int reads = 0;
    assert_int_equal(send(busy, frames, sizeof frames, 0), sizeof frames);
    while (count_drops(fixture, RAFT_DROP_SHORT) < 64) {
        (void)read_more(fixture, 64);
    }
    for (send_frame(other, false, 1); fixture->received == 0; reads++) {
        (void)read_more(fixture, 64);
    }
    assert_in_range(reads, 1, 3);
    while (count_drops(fixture, RAFT_DROP_SHORT) < sizeof frames / 4) {
        (void)read_more(fixture, 64);
    }
    close(busy);
    close(other);
}

/* Bad input on one connection costs only this one. */
static void bad_frames_are_counted(void **state)
{
    struct fixture *fixture = *state;
    uint8_t frame[256];
    uint8_t byte;
    int bad = connect_there(fixture);
    int good = connect_there(fixture);
    size_t bytes = make_frame(false, 3, frame, sizeof frame);
    frame[RAFT_STREAM_LENGTH_BYTES + 19] = 1; /* the node itself */
    assert_int_equal(send(bad, frame, bytes, 0), bytes);
    while (count_drops(fixture, RAFT_DROP_SENDER) == 0) {
        (void)read_more(fixture, 64);
    }
    frame[0] = 1; /* 16 MiB */
    assert_int_equal(send(bad, frame, bytes, 0), bytes);
    while (count_drops(fixture, RAFT_DROP_LONG) == 0) {
        (void)read_more(fixture, 64);
    }
    assert_true(recv(bad, &byte, 1, 0) <= 0); /* closed */
    send_frame(good, false, 4);
    read_until(fixture, 1);
    assert_int_equal(fixture->term, 4);
    close(bad);
    close(good);
}

/* Without a valid header nobody makes the node keep a long datagram. */
static void a_long_datagram_is_refused_by_its_header(void **state)
{
    static uint8_t frame[RAFT_STREAM_FRAME_MAX];
    struct fixture *fixture = *state;
    uint8_t byte;
    int fd = connect_there(fixture);
    size_t bytes = make_frame(false, 1, frame, sizeof frame);
    (void)raft_bytes_put(frame, 1000 * 1000, RAFT_STREAM_LENGTH_BYTES);
    (void)raft_bytes_put(frame + RAFT_STREAM_LENGTH_BYTES + 44, 1000 * 1000 - RAFT_HEADER_BYTES, 4);
    assert_int_equal(send(fd, frame, bytes, 0), bytes);
    (void)read_more(fixture, 64);
    assert_int_equal(recv(fd, &byte, 1, MSG_DONTWAIT), -1); /* It goes on. */
    close(fd);
    fd = connect_there(fixture);
    frame[RAFT_STREAM_LENGTH_BYTES + 15]++; /* another cluster */
    assert_int_equal(send(fd, frame, bytes, 0), bytes);
    while (count_drops(fixture, RAFT_DROP_CLUSTER) == 0) {
        (void)read_more(fixture, 64);
    }
    assert_true(recv(fd, &byte, 1, 0) <= 0); /* closed */
    close(fd);
}

/* Silent connections cannot take the places of others. */
static void connections_that_prove_nothing_are_limited(void **state)
{
    enum { SILENT = RAFT_TCP_UNPROVEN_MAX + 1 };
    struct fixture *fixture = *state;
    int silent[SILENT];
    uint8_t byte;
    int node = connect_there(fixture);
    send_frame(node, false, 1);
    read_until(fixture, 1);
    for (int i = 0; i < SILENT; i++) {
        silent[i] = connect_there(fixture);
        (void)read_more(fixture, 64);
    }
    assert_int_equal(recv(silent[0], &byte, 1, 0), 0); /* The oldest one was closed. */
    assert_int_equal(recv(silent[1], &byte, 1, MSG_DONTWAIT), -1);
    send_frame(node, false, 2);
    read_until(fixture, 2);
    send_frame(silent[1], false, 3);
    read_until(fixture, 3);
    for (int i = 0; i < SILENT; i++) {
        close(silent[i]);
    }
    close(node);
}

/* Without descriptors the loop is not woken again and again, and later it goes on. */
static void accepting_pauses_without_descriptors(void **state)
{
    struct fixture *fixture = *state;
    struct rlimit former;
    struct pollfd watched = {.fd = raft_comms_fd(fixture->comms), .events = POLLIN};
    int fd = connect_there(fixture);
    send_frame(fd, false, 1);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &former), 0);
    const struct rlimit none = {.rlim_cur = 0, .rlim_max = former.rlim_max};
    assert_int_equal(poll(&watched, 1, -1), 1);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    bool has_more = raft_comms_read(fixture->comms, 64);
    /* poll() itself needs a limit above 0. */
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &former), 0);
    assert_false(has_more);
    assert_int_equal(fixture->received, 0);
    read_until(fixture, 1);
    close(fd);
}

/* -- sending ------------------------------------------------------------------------------------*/

/* The peer reads nothing of the entries, so they fill the queue. A vote passes them, and so do
 * heartbeats, which refer to what comes before the first entry that waits. */
static void votes_do_not_wait_behind_entries(void **state)
{
    static uint8_t payload[1000 * 1000];
    struct fixture *fixture = *state;
    struct raft_entry entry = {8, 1, RAFT_ENTRY_COMMAND, sizeof payload, payload};
    send_to_peer(fixture, RAFT_MESSAGE_APPEND, &entry);
    int bulk = accept_one(fixture);
    while (count_drops(fixture, RAFT_DROP_SEND) == 0) {
        entry.index++;
        send_to_peer(fixture, RAFT_MESSAGE_APPEND, &entry);
        assert_true(entry.index < 100); /* The queue has a limit. */
    }
    send_to_peer(fixture, RAFT_MESSAGE_VOTE, NULL);
    send_to_peer(fixture, RAFT_MESSAGE_APPEND, NULL);
    int urgent = accept_one(fixture);
    for (raft_index i = 8; i < entry.index; i++) {
        assert_int_equal(take_heartbeat(urgent), 7);
    }
    assert_int_equal(take_type(urgent), RAFT_MESSAGE_VOTE);
    assert_int_equal(take_heartbeat(urgent), 0);
    assert_int_equal(count_drops(fixture, RAFT_DROP_SEND), 1);
    close(bulk);
    close(urgent);
}

/* A leader repeats entries until the peer has them. On a slow network one copy is enough. */
static void entries_that_wait_are_not_queued_again(void **state)
{
    static uint8_t payload[1000 * 1000];
    struct fixture *fixture = *state;
    const struct raft_entry entry = {8, 1, RAFT_ENTRY_COMMAND, sizeof payload, payload};
    send_to_peer(fixture, RAFT_MESSAGE_APPEND, &entry);
    int bulk = accept_one(fixture);
    for (int i = 0; i < 10; i++) { /* The queue has room for four. */
        send_to_peer(fixture, RAFT_MESSAGE_APPEND, &entry);
    }
    assert_int_equal(count_drops(fixture, RAFT_DROP_SEND), 0);
    int urgent = accept_one(fixture);
    for (int i = 0; i < 10; i++) {
        assert_int_equal(take_heartbeat(urgent), 7);
    }
    close(bulk);
    close(urgent);
}

/* The limit for connecting does not apply to the time that a long entry takes. */
static void a_slow_entry_keeps_its_connection(void **state)
{
    static uint8_t payload[1000 * 1000];
    struct fixture *fixture = *state;
    const struct raft_entry entry = {1, 1, RAFT_ENTRY_COMMAND, sizeof payload, payload};
    struct pollfd watched = {.fd = fixture->peer, .events = POLLIN};
    send_to_peer(fixture, RAFT_MESSAGE_APPEND, &entry);
    uint64_t began = raft_clock_ms();
    int bulk = accept_one(fixture);
    while (raft_clock_ms() <= began + 100) { /* CONNECT_MS in tcp_links.c */
        assert_int_equal(poll(&watched, 1, 10), 0);
    }
    send_to_peer(fixture, RAFT_MESSAGE_APPEND, &entry);
    assert_int_equal(count_drops(fixture, RAFT_DROP_SEND), 0);
    close(bulk);
}

/* A heartbeat that overtook the entries before it would be rejected. */
static void heartbeats_follow_entries_on_a_quick_network(void **state)
{
    struct fixture *fixture = *state;
    const struct raft_entry entry = {1, 1, RAFT_ENTRY_COMMAND, 3, "put"};
    send_to_peer(fixture, RAFT_MESSAGE_APPEND, &entry);
    int bulk = accept_one(fixture);
    assert_int_equal(take_type(bulk), RAFT_MESSAGE_APPEND);
    send_to_peer(fixture, RAFT_MESSAGE_APPEND, NULL);
    assert_int_equal(take_type(bulk), RAFT_MESSAGE_APPEND);
    close(bulk);
}

/* Sends votes until one arrives at a new connection. Those in between are lost. */
static int reach_again(struct fixture *fixture)
{
    struct pollfd watched[2] = {{.fd = fixture->peer, .events = POLLIN},
                                {.fd = raft_comms_fd(fixture->comms), .events = POLLIN}};
    do {
        send_to_peer(fixture, RAFT_MESSAGE_VOTE, NULL);
        assert_true(poll(watched, 2, 1) >= 0);
        (void)raft_comms_read(fixture->comms, 64);
    } while ((watched[0].revents & POLLIN) == 0);
    return accept_one(fixture);
}

static void a_peer_is_reached_again_after_its_restart(void **state)
{
    struct fixture *fixture = *state;
    union raft_socket_address address;
    char message[256];
    for (int i = 0; i < 3; i++) {
        int fd = reach_again(fixture);
        assert_int_equal(take_type(fd), RAFT_MESSAGE_VOTE);
        close(fd);
        close(fixture->peer);
        send_to_peer(fixture, RAFT_MESSAGE_VOTE, NULL);
        send_to_peer(fixture, RAFT_MESSAGE_VOTE, NULL);
        assert_int_equal(raft_endpoint_parse(&fixture->endpoints[1], &address), RAFT_OK);
        assert_int_equal(raft_stream_listen(&address, &fixture->peer, message, sizeof message),
                         RAFT_OK);
    }
    assert_true(count_drops(fixture, RAFT_DROP_SEND) > 0);
}

static void a_peer_that_moved_is_reached_at_its_new_port(void **state)
{
    struct fixture *fixture = *state;
    send_to_peer(fixture, RAFT_MESSAGE_VOTE, NULL);
    int former = accept_one(fixture);
    int left = fixture->peer;
    fixture->endpoints[1].port = 0;
    fixture->peer = listen_any(&fixture->endpoints[1]);
    assert_int_equal(raft_comms_introduce(fixture->comms, &fixture->endpoints[1]), RAFT_OK);
    send_to_peer(fixture, RAFT_MESSAGE_VOTE, NULL);
    int fd = accept_one(fixture);
    assert_int_equal(take_type(fd), RAFT_MESSAGE_VOTE);
    raft_comms_forget(fixture->comms, PEER);
    send_to_peer(fixture, RAFT_MESSAGE_VOTE, NULL);
    assert_int_equal(count_drops(fixture, RAFT_DROP_SEND), 1);
    assert_int_equal(take_type(former), RAFT_MESSAGE_VOTE);
    uint8_t byte;
    assert_int_equal(recv(former, &byte, 1, 0), 0);
    assert_int_equal(recv(fd, &byte, 1, 0), 0);
    close(former);
    close(left);
    close(fd);
}

static void open_reports_errors(void **state)
{
    struct fixture *fixture = *state;
    struct raft_comms *second = NULL;
    char message[256] = "";
    assert_int_equal(open_comms(fixture, 1, &second, message, sizeof message), RAFT_BUSY);
    assert_null(second);
    assert_non_null(strstr(message, "cannot listen at TCP 127.0.0.1 port"));
    assert_int_equal(open_comms(fixture, 0, &second, message, sizeof message), RAFT_INVALID);
    assert_int_equal(open_comms(fixture, 7, &second, message, sizeof message), RAFT_INVALID);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_client_gets_its_reply_on_its_connection),
        CASE(one_read_passes_no_more_datagrams_than_its_limit),
        CASE(a_connection_does_not_delay_the_others),
        CASE(bad_frames_are_counted),
        CASE(a_long_datagram_is_refused_by_its_header),
        CASE(connections_that_prove_nothing_are_limited),
        CASE(accepting_pauses_without_descriptors),
        CASE(votes_do_not_wait_behind_entries),
        CASE(entries_that_wait_are_not_queued_again),
        CASE(a_slow_entry_keeps_its_connection),
        CASE(heartbeats_follow_entries_on_a_quick_network),
        CASE(a_peer_is_reached_again_after_its_restart),
        CASE(a_peer_that_moved_is_reached_at_its_new_port),
        CASE(open_reports_errors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
