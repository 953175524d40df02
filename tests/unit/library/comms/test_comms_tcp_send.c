/* SPDX-License-Identifier: MIT
 *
 * TCP comms: what they send to a peer, and how they reach it again.
 */
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/syscall.h>

#include "comms/tcp_links.h"
#include "unit/library/comms/tcp_fixture.h"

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
    send_to_peer(fixture, RAFT_MESSAGE_VOTE, nullptr);
    send_to_peer(fixture, RAFT_MESSAGE_APPEND, nullptr);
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
    send_to_peer(fixture, RAFT_MESSAGE_APPEND, nullptr);
    assert_int_equal(take_type(bulk), RAFT_MESSAGE_APPEND);
    close(bulk);
}

/* Sends votes until one arrives at a new connection. Those in between are lost. */
static int reach_again(struct fixture *fixture)
{
    struct pollfd watched[2] = {{.fd = fixture->peer, .events = POLLIN},
                                {.fd = raft_comms_fd(fixture->comms), .events = POLLIN}};
    do {
        send_to_peer(fixture, RAFT_MESSAGE_VOTE, nullptr);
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
        send_to_peer(fixture, RAFT_MESSAGE_VOTE, nullptr);
        send_to_peer(fixture, RAFT_MESSAGE_VOTE, nullptr);
        assert_int_equal(raft_endpoint_parse(&fixture->endpoints[1], &address), RAFT_OK);
        assert_int_equal(raft_stream_listen(&address, &fixture->peer, message, sizeof message),
                         RAFT_OK);
    }
    assert_true(count_drops(fixture, RAFT_DROP_SEND) > 0);
}

static void a_peer_that_moved_is_reached_at_its_new_port(void **state)
{
    struct fixture *fixture = *state;
    send_to_peer(fixture, RAFT_MESSAGE_VOTE, nullptr);
    int former = accept_one(fixture);
    int left = fixture->peer;
    fixture->endpoints[1].port = 0;
    fixture->peer = listen_any(&fixture->endpoints[1]);
    assert_int_equal(raft_comms_introduce(fixture->comms, &fixture->endpoints[1]), RAFT_OK);
    send_to_peer(fixture, RAFT_MESSAGE_VOTE, nullptr);
    int fd = accept_one(fixture);
    assert_int_equal(take_type(fd), RAFT_MESSAGE_VOTE);
    raft_comms_forget(fixture->comms, PEER);
    send_to_peer(fixture, RAFT_MESSAGE_VOTE, nullptr);
    assert_int_equal(count_drops(fixture, RAFT_DROP_SEND), 1);
    assert_int_equal(take_type(former), RAFT_MESSAGE_VOTE);
    uint8_t byte;
    assert_int_equal(recv(former, &byte, 1, 0), 0);
    assert_int_equal(recv(fd, &byte, 1, 0), 0);
    close(former);
    close(left);
    close(fd);
}

/* The connections of a node without its comms. */
struct links {
    struct raft_tcp_links links;
    struct raft_peers peers;
    struct raft_stream_counts counts;
    struct raft_node_address node;
};

static struct links *open_links(const struct fixture *fixture)
{
    struct links *all = calloc(1, sizeof *all);
    raft_tcp_links_init(&all->links, &all->peers, &all->counts);
    all->links.epoll = epoll_create1(EPOLL_CLOEXEC);
    all->node.id = PEER;
    assert_int_equal(raft_endpoint_parse(&fixture->endpoints[1], &all->node.address), RAFT_OK);
    return all;
}

static void close_links(struct links *all)
{
    raft_tcp_links_finish(&all->links);
    close(all->links.epoll);
    free(all);
}

static void send_entries(struct links *all, struct raft_bulk_append entries, size_t bytes)
{
    static uint8_t datagram[5 << 20];
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .to = PEER};
    packet.message = (struct raft_message){.type = RAFT_MESSAGE_APPEND, .term = entries.term};
    packet.message.append =
        (struct raft_append){.prev_index = entries.prev_index,
                             .prev_term = entries.prev_term,
                             .count = (uint32_t)(entries.last - entries.prev_index)};
    raft_tcp_links_send(&all->links, &all->node, &packet, (struct raft_span){datagram, bytes});
}

static void the_range_of_waiting_entries_has_only_queued_ones(void **state)
{
    static const struct {
        struct raft_bulk_append sent, waiting;
        size_t bytes;
    } rows[] = {
        {{4, 10, 3, 12}, {4, 10, 3, 12}, 1 << 20}, {{4, 12, 4, 14}, {4, 10, 3, 14}, 100},
        {{4, 15, 4, 16}, {4, 10, 3, 14}, 100},     /* after a gap */
        {{4, 14, 4, 15}, {4, 10, 3, 14}, 5 << 20}, /* finds no room */
        {{4, 8, 2, 10}, {4, 8, 2, 14}, 100},       {{4, 5, 1, 7}, {4, 5, 1, 7}, 100},
        {{5, 7, 2, 9}, {5, 7, 2, 9}, 100},
    };
    struct fixture *fixture = *state;
    struct links *all = open_links(fixture);
    send_entries(all, (struct raft_bulk_append){4, 9, 3, 10}, 100); /* This one does not wait. */
    int fd = accept_one(fixture);
    const struct raft_tcp_lane_state *lane = &all->links.list[0].lanes[RAFT_TCP_BULK];
    raft_tcp_links_run(&all->links, RAFT_TCP_BULK, EPOLLOUT);
    assert_true(lane->is_connected && raft_tcp_links_waiting(&all->links, PEER).term == 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        all->links.list[0].lanes[RAFT_TCP_BULK].check_ms = UINT64_MAX;
        send_entries(all, rows[i].sent, rows[i].bytes);
        const struct raft_bulk_append waiting = raft_tcp_links_waiting(&all->links, PEER);
        assert_memory_equal(&waiting, &rows[i].waiting, sizeof waiting);
    }
    assert_true(raft_tcp_links_is_bulk(&(struct raft_packet){.kind = RAFT_PACKET_CHUNK}));
    close(fd);
    close_links(all);
}

static void the_pause_after_short_connections_doubles_up_to_its_limit(void **state)
{
    static const uint32_t pauses_ms[] = {5, 10, 20, 40, 80, 100, 100, 0, 5};
    struct fixture *fixture = *state;
    struct links *all = open_links(fixture);
    const struct raft_bulk_append entries = {4, 9, 3, 10};
    struct raft_tcp_lane_state *lane = &all->links.list[0].lanes[RAFT_TCP_BULK];
    for (size_t i = 0; i < sizeof pauses_ms / sizeof pauses_ms[0]; i++) {
        raft_tcp_links_reset_backoff(&all->links, PEER);
        send_entries(all, entries, 100);
        assert_true(lane->stream.fd >= 0);
        close(accept_one(fixture));
        lane->is_connected = pauses_ms[i] == 0; /* This one has lasted. */
        lane->began_ms = raft_clock_ms() - 1000;
        int ended = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        assert_true(dup2(ended, lane->stream.fd) >= 0 && close(ended) == 0);
        raft_tcp_links_run(&all->links, RAFT_TCP_BULK, EPOLLIN);
        assert_int_equal(lane->pause_ms, pauses_ms[i]);
        lane->retry_ms = UINT64_MAX;
        uint64_t lost = all->counts.lost;
        send_entries(all, entries, 100);
        assert_true(lane->stream.fd < 0 && all->counts.lost == lost + 1);
    }
    close_links(all);
}

/* Returns whether an attempt of this age is given up. Its socket is one that never connects. */
static bool gives_up(struct links *all, uint64_t age_ms)
{
    struct raft_tcp_lane_state *lane = &all->links.list[0].lanes[RAFT_TCP_BULK];
    raft_stream_close(&lane->stream);
    *lane = (struct raft_tcp_lane_state){.began_ms = raft_clock_ms() - age_ms};
    raft_stream_take(&lane->stream, socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), &all->counts);

    /* It is paced only so that the frame stays queued. */
    lane->stream.is_paced = true;
    assert_true(raft_stream_send(&lane->stream, (struct raft_span){"x", 1}, RAFT_STREAM_DROP_NEW));
    return !raft_tcp_links_is_busy(&all->links, PEER);
}

static void an_attempt_lasts_as_long_as_the_timing_or_the_round_trip_needs(void **state)
{
    struct links *all = open_links(*state);
    struct raft_tcp_link *link = &all->links.list[0];
    all->counts.trip_ms_max = 600000;
    link->id = PEER;
    link->address = all->node.address;

    assert_false(gives_up(all, 5000));
    link->has_trip = true;
    assert_true(gives_up(all, 100));
    link->trip_ms = 100000;
    assert_false(gives_up(all, 5000));
    close_links(all);
}

static bool is_retransmitting;

int getsockopt(int fd, int level, int name, void *value, socklen_t *bytes)
{
    int result = (int)syscall(SYS_getsockopt, fd, level, name, value, bytes);
    if (is_retransmitting && level == IPPROTO_TCP && name == TCP_INFO) {
        ((struct tcp_info *)value)->tcpi_retransmits = 1;
    }
    return result;
}

/* Connects the lane for entries, and returns the socket of node 2. */
static int connect_lane(const struct fixture *fixture, struct links *all)
{
    raft_tcp_links_reset_backoff(&all->links, PEER);
    send_entries(all, (struct raft_bulk_append){4, 9, 3, 10}, 100);
    int fd = accept_one(fixture);
    raft_tcp_links_run(&all->links, RAFT_TCP_BULK, EPOLLOUT);
    assert_true(raft_tcp_links_is_connected(&all->links, PEER));
    return fd;
}

static void a_connection_is_replaced_if_it_is_late_twice_in_a_row(void **state)
{
    static const bool lates[] = {true, false, true, true};
    struct links *all = open_links(*state);
    struct raft_tcp_lane_state *lane = &all->links.list[0].lanes[RAFT_TCP_BULK];
    int fd = connect_lane(*state, all);
    for (size_t i = 0; i < 4; i++) {
        assert_true(lane->is_connected);
        is_retransmitting = lates[i];
        lane->check_ms = 0;
        lane->began_ms = raft_clock_ms();
        send_entries(all, (struct raft_bulk_append){4, 9, 3, 10}, 100);
    }
    is_retransmitting = false;
    assert_true(lane->retry_ms != 0); /* Only the end of a connection sets it. */
    close(fd);
    close_links(all);
}

static void a_late_connection_is_closed_at_once_when_its_node_is_heard(void **state)
{
    struct links *all = open_links(*state);
    int fd = connect_lane(*state, all);
    for (int is_late = 0; is_late < 2; is_late++) {
        is_retransmitting = is_late;
        raft_tcp_links_reset_backoff(&all->links, PEER);
        assert_int_equal(raft_tcp_links_is_connected(&all->links, PEER), !is_late);
    }
    is_retransmitting = false;
    close(fd);
    close_links(all);
}

static void an_answer_without_a_whole_header_ends_the_connection(void **state)
{
    static uint8_t frame[RAFT_STREAM_FRAME_MAX];
    struct links *all = open_links(*state);
    const struct raft_stream *stream = &all->links.list[0].lanes[RAFT_TCP_BULK].stream;
    union raft_socket_address source;
    int fd = connect_lane(*state, all);
    for (size_t bytes = RAFT_HEADER_BYTES; bytes >= RAFT_HEADER_BYTES - 1; bytes--) {
        bool is_whole = bytes == RAFT_HEADER_BYTES;
        (void)raft_bytes_put(frame, bytes, RAFT_STREAM_LENGTH_BYTES);
        assert_true(send(fd, frame, RAFT_STREAM_LENGTH_BYTES + bytes, MSG_NOSIGNAL) > 0);
        assert_int_equal(poll(&(struct pollfd){.fd = stream->fd, .events = POLLIN}, 1, -1), 1);
        raft_tcp_links_run(&all->links, RAFT_TCP_BULK, EPOLLIN);
        assert_int_equal(raft_tcp_links_take(&all->links, RAFT_TCP_BULK, frame, &source),
                         is_whole ? bytes : 0);
        assert_int_equal(raft_tcp_links_is_connected(&all->links, PEER), is_whole);
    }
    close(fd);
    close_links(all);
}

/* An IPv4 socket cannot have this source, so no packet leaves. */
static void a_connection_that_the_system_refuses_is_counted(void **state)
{
    struct links *all = open_links(*state);
    all->peers.sources[0] = (union raft_socket_address){.any.sa_family = AF_INET6};
    send_entries(all, (struct raft_bulk_append){4, 9, 3, 10}, 100);
    const struct raft_tcp_lane_state *lane = &all->links.list[0].lanes[RAFT_TCP_BULK];
    assert_true(all->counts.refused == 1 && all->counts.refusal != 0 && all->counts.lost == 1);
    assert_true(lane->stream.fd < 0 && lane->attempts == 1 && lane->pause_ms == 5);
    close_links(all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(votes_do_not_wait_behind_entries),
        CASE(entries_that_wait_are_not_queued_again),
        CASE(a_slow_entry_keeps_its_connection),
        CASE(heartbeats_follow_entries_on_a_quick_network),
        CASE(a_peer_is_reached_again_after_its_restart),
        CASE(a_peer_that_moved_is_reached_at_its_new_port),
        CASE(the_range_of_waiting_entries_has_only_queued_ones),
        CASE(the_pause_after_short_connections_doubles_up_to_its_limit),
        CASE(an_attempt_lasts_as_long_as_the_timing_or_the_round_trip_needs),
        CASE(a_connection_is_replaced_if_it_is_late_twice_in_a_row),
        CASE(a_late_connection_is_closed_at_once_when_its_node_is_heard),
        CASE(an_answer_without_a_whole_header_ends_the_connection),
        CASE(a_connection_that_the_system_refuses_is_counted),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
