/* SPDX-License-Identifier: MIT
 *
 * TCP comms: listening, and what they receive.
 */
#include <netinet/tcp.h>
#include <sys/epoll.h>

#include "unit/library/comms/tcp_fixture.h"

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

static void open_reports_errors(void **state)
{
    struct fixture *fixture = *state;
    struct raft_comms *second = nullptr;
    char message[256] = "";
    assert_int_equal(open_comms(fixture, 1, &second, message, sizeof message), RAFT_BUSY);
    assert_null(second);
    assert_non_null(strstr(message, "cannot listen at TCP 127.0.0.1 port"));
    assert_int_equal(open_comms(fixture, 0, &second, message, sizeof message), RAFT_INVALID);
    assert_int_equal(open_comms(fixture, 7, &second, message, sizeof message), RAFT_INVALID);
}

static void what_came_before_the_end_of_a_connection_is_delivered_and_counted(void **state)
{
    struct fixture *fixture = *state;
    struct raft_comms_counters counters;
    uint8_t frames[40 * 256];
    size_t bytes = 0;
    int fd = connect_there(fixture);
    for (raft_term term = 1; term <= 40; term++) {
        bytes += make_frame(false, term, frames + bytes, 256);
    }
    assert_int_equal(send(fd, frames, bytes, 0), bytes);
    close(fd);
    while (fixture->received < 40) {
        (void)read_more(fixture, 3);
    }
    raft_comms_counters(fixture->comms, &counters);
    assert_int_equal(counters.received, 40);
    assert_int_equal(counters.bytes_received, bytes - 40 * RAFT_STREAM_LENGTH_BYTES);
}

/* Lets the node's end of this connection outlast a stall of the test. Else the kernel would end the
 * connection after 1.5 s. */
static void remove_time_limit(int client)
{
    const int none = 0;
    struct sockaddr_in own = {0};
    struct sockaddr_in peer = {0};
    socklen_t bytes = sizeof own;
    int fd = 0;
    assert_int_equal(getsockname(client, (struct sockaddr *)&own, &bytes), 0);
    while (getpeername(fd, (struct sockaddr *)&peer, &(socklen_t){sizeof peer}) != 0 ||
           memcmp(&peer, &own, sizeof own) != 0) {
        assert_true(++fd < FD_SETSIZE);
    }
    assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &none, sizeof none), 0);
}

static void a_reply_that_exceeds_the_socket_buffer_arrives_whole(void **state)
{
    static uint8_t bytes[1000 * 1000];
    struct fixture *fixture = *state;
    const struct raft_packet reply = {.kind = RAFT_PACKET_REPLY,
                                      .reply = {.seq = 1, .result = {bytes, sizeof bytes}}};
    struct raft_comms_counters counters;
    int fd = connect_there(fixture);
    struct pollfd watched[] = {{.fd = fd, .events = POLLIN},
                               {.fd = raft_comms_fd(fixture->comms), .events = POLLIN}};
    size_t got = 0;
    send_frame(fd, true, 1);
    read_until(fixture, 1);
    remove_time_limit(fd);
    raft_comms_send(fixture->comms, &reply, &fixture->from);
    do {
        assert_true(poll(watched, 2, -1) > 0);
        (void)raft_comms_read(fixture->comms, 64);
        ssize_t part = recv(fd, bytes, sizeof bytes, MSG_DONTWAIT);
        got += part > 0 ? (size_t)part : 0;
        raft_comms_counters(fixture->comms, &counters);
        assert_int_equal(counters.dropped[RAFT_DROP_SEND], 0);
    } while (counters.sent == 0 || got < RAFT_STREAM_LENGTH_BYTES + counters.bytes_sent);
    assert_true(got > sizeof bytes);
    close(fd);
}

/* Sends a frame for another node or cluster, and returns whether the connection is then closed. */
static bool is_closed_after(struct fixture *fixture, int fd, enum raft_drop drop, bool is_intact)
{
    uint8_t frame[256];
    uint8_t *datagram = frame + RAFT_STREAM_LENGTH_BYTES;
    size_t bytes = make_frame(false, 1, frame, sizeof frame);
    uint64_t before = count_drops(fixture, drop);
    datagram[drop == RAFT_DROP_RECEIVER ? 23 : 15] = 9;
    if (is_intact) {
        raft_datagram_set_checksum(datagram, bytes - RAFT_STREAM_LENGTH_BYTES);
    }
    assert_int_equal(send(fd, frame, bytes, MSG_NOSIGNAL), bytes);
    while (count_drops(fixture, drop) == before) {
        (void)read_more(fixture, 64);
    }
    return recv(fd, frame, 1, MSG_DONTWAIT) == 0;
}

static void a_new_connection_that_is_meant_for_another_node_is_closed(void **state)
{
    struct fixture *fixture = *state;
    uint8_t byte;
    for (int i = 0; i < 3; i++) {
        enum raft_drop drop = i == 0 ? RAFT_DROP_CLUSTER : RAFT_DROP_RECEIVER;
        int fd = connect_there(fixture);
        assert_false(is_closed_after(fixture, fd, drop, false));
        if (i < 2) {
            assert_true(is_closed_after(fixture, fd, drop, true) || recv(fd, &byte, 1, 0) == 0);
        } else {
            send_frame(fd, false, 1);
            assert_false(is_closed_after(fixture, fd, drop, true));
        }
        close(fd);
    }
}

static void a_full_listener_replaces_the_connection_that_was_silent_longest(void **state)
{
    static struct raft_tcp_listener listener;
    struct fixture *fixture = *state;
    struct raft_stream_counts counts = {0};
    int epoll = epoll_create1(EPOLL_CLOEXEC);
    struct raft_tcp_inbound *inbound = nullptr;
    raft_tcp_listener_init(&listener, &counts);
    listener.fd = dup(fixture->peer);
    assert_true(raft_tcp_listener_watch(&listener, epoll, 0));
    for (uint32_t i = 0; i < RAFT_TCP_INBOUND_MAX; i++) {
        listener.list[i].stream.fd = dup(epoll);
        assert_true(raft_tcp_listener_prove(&listener, &listener.list[i]));
    }
    assert_false(raft_tcp_listener_prove(&listener, &listener.list[0]));
    raft_tcp_listener_set_buffered(&listener, &listener.list[1], true);
    fixture->endpoints[0] = fixture->endpoints[1];
    for (int i = 0; i < 2; i++) { /* The second one replaces the first, which is unproven. */
        int fd = connect_there(fixture);
        assert_int_equal(poll(&(struct pollfd){.fd = listener.fd, .events = POLLIN}, 1, -1), 1);
        inbound = raft_tcp_listener_accept(&listener);
        assert_ptr_equal(inbound, &listener.list[1]);
        assert_true(!inbound->is_proven && listener.buffered_count == 0);
        close(fd);
    }
    raft_tcp_listener_finish(&listener);
    close(epoll);
}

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
        CASE(open_reports_errors),
        CASE(what_came_before_the_end_of_a_connection_is_delivered_and_counted),
        CASE(a_reply_that_exceeds_the_socket_buffer_arrives_whole),
        CASE(a_new_connection_that_is_meant_for_another_node_is_closed),
        CASE(a_full_listener_replaces_the_connection_that_was_silent_longest),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
