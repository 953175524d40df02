/* SPDX-License-Identifier: MIT
 *
 * TCP comms: what they send to a peer, and how they reach it again.
 */
#include "unit/tcp_fixture.h"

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(votes_do_not_wait_behind_entries),
        CASE(entries_that_wait_are_not_queued_again),
        CASE(a_slow_entry_keeps_its_connection),
        CASE(heartbeats_follow_entries_on_a_quick_network),
        CASE(a_peer_is_reached_again_after_its_restart),
        CASE(a_peer_that_moved_is_reached_at_its_new_port),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
