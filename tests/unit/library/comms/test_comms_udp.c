/* SPDX-License-Identifier: MIT
 *
 * UDP comms between nodes and clients that follow the protocol.
 */
#include <fcntl.h>
#include <sys/param.h>

#include "checkout.h"
#include "comms/bulk.h"
#include "comms/network.h"
#include "unit/library/comms/udp_fixture.h"
#include "unit/skip.h"

static struct raft_packet make_request(void)
{
    return (struct raft_packet){
        .kind = RAFT_PACKET_REQUEST,
        .to = 1,
        .id = 17,
        .request = {.client = {3}, .seq = 4, .command = {"put", 3}},
    };
}

static void a_message_from_a_peer_is_received(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_comms_counters counters;
    struct raft_packet vote = make_vote();
    size_t bytes = encode(&vote, buffer);
    if (fixture->comms == nullptr) {
        SKIP("this system does not support the address family");
    }
    send_raw(fixture, fixture->peer, buffer, bytes);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 1);
    assert_int_equal(fixture->last.from, PEER);
    assert_int_equal(fixture->last.incarnation, 8);
    assert_int_equal(fixture->last.id, 321);
    assert_int_equal(fixture->last.message.id, 321);
    assert_int_equal(fixture->last.message.term, 5);
    assert_int_equal(fixture->from.bytes, 0);
    raft_comms_counters(fixture->comms, &counters);
    assert_int_equal(counters.bytes_received, bytes);
}

/* Otherwise a sender could make a deployed node hold its packets. */
static void a_due_time_is_refused_unless_the_node_shares_a_clock(void **state)
{
    struct fixture *fixture = *state;
    struct raft_peers *peers = raft_network_peers(fixture->comms);
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_packet vote = make_vote();
    size_t bytes = raft_datagram_add_due(buffer, encode(&vote, buffer), RAFT_DATAGRAM_TIMED, 12345);
    raft_datagram_set_checksum(buffer, bytes);

    send_raw(fixture, fixture->peer, buffer, bytes);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 0);
    assert_int_equal(count_drops(fixture, RAFT_DROP_TYPE), 1);

    peers->accepts_due = true;
    send_raw(fixture, fixture->peer, buffer, bytes);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->last.message.term, 5);
    assert_int_equal(peers->due_in, 12345);
}

static void a_node_can_be_added_and_removed(void **state)
{
    struct fixture *fixture = *state;
    struct raft_endpoint third = {.id = 3, .host = "127.0.0.1"};
    struct raft_endpoint bad = {.id = 4, .host = "::1", .port = 9};
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    union raft_socket_address address;
    socklen_t room = sizeof address;
    struct raft_packet vote = make_vote();
    vote.from = 3;
    size_t bytes = encode(&vote, buffer);
    assert_int_equal(getsockname(fixture->outsider, &address.any, &room), 0);
    third.port = ntohs(address.v4.sin_port);
    assert_int_equal(raft_comms_introduce(fixture->comms, &bad), RAFT_INVALID);
    snprintf(bad.host, sizeof bad.host, "there");
    assert_int_equal(raft_comms_introduce(fixture->comms, &bad), RAFT_INVALID);
    assert_int_equal(raft_comms_introduce(fixture->comms, &third), RAFT_OK);
    send_raw(fixture, fixture->outsider, buffer, bytes);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 1);
    assert_int_equal(fixture->last.from, 3);
    vote.from = 1;
    vote.to = 3;
    raft_comms_send(fixture->comms, &vote, nullptr);
    assert_true(recv(fixture->outsider, buffer, sizeof buffer, MSG_DONTWAIT) > 0);
    raft_comms_forget(fixture->comms, 1); /* This has no effect: a node cannot remove itself. */
    raft_comms_forget(fixture->comms, 3);
    raft_comms_send(fixture->comms, &vote, nullptr);
    assert_int_equal(recv(fixture->outsider, buffer, sizeof buffer, MSG_DONTWAIT), -1);
    assert_int_equal(count_drops(fixture, RAFT_DROP_SEND), 1);
    for (raft_id id = 3; id <= RAFT_NODES_MAX; id++) {
        third.id = id;
        assert_int_equal(raft_comms_introduce(fixture->comms, &third), RAFT_OK);
    }
    third.id = RAFT_NODES_MAX + 1;
    assert_int_equal(raft_comms_introduce(fixture->comms, &third), RAFT_LIMIT);
}

static void a_reply_goes_to_the_address_of_the_request(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_packet request = make_request();
    struct raft_packet reply = {
        .kind = RAFT_PACKET_REPLY, .id = 17, .reply = {.seq = 4, .result = {"yes", 3}}};
    struct raft_datagram_header header;
    if (fixture->comms == nullptr) {
        SKIP("this system does not support the address family");
    }
    send_raw(fixture, fixture->outsider, buffer, encode(&request, buffer));
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 1);
    assert_int_equal(fixture->last.from, 0);
    assert_int_equal(fixture->last.id, 17);
    assert_int_equal(fixture->last.request.seq, 4);
    assert_true(fixture->from.bytes > 0);
    raft_comms_send(fixture->comms, &reply, &fixture->from);
    ssize_t bytes = recv(fixture->outsider, buffer, sizeof buffer, MSG_DONTWAIT);
    assert_true(bytes > RAFT_HEADER_BYTES);
    struct raft_span datagram = {.data = buffer, .bytes = (size_t)bytes};
    assert_int_equal(raft_datagram_open(datagram, &header), RAFT_DROP_COUNT);
    assert_int_equal(header.from, 1);
    assert_int_equal(header.to, 0);
    assert_int_equal(header.id, 17);
    assert_int_equal(header.incarnation, INCARNATION);
    assert_int_equal(header.cluster, CLUSTER);
}

static void one_read_returns_no_more_packets_than_its_limit(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_packet vote = make_vote();
    size_t bytes = encode(&vote, buffer);
    for (int i = 0; i < 40; i++) {
        send_raw(fixture, fixture->peer, buffer, bytes);
    }
    assert_true(raft_comms_udp_read(fixture->comms, 5));
    assert_int_equal(fixture->received, 5);
    assert_true(raft_comms_udp_read(fixture->comms, 32));
    assert_int_equal(fixture->received, 37);
    assert_false(raft_comms_udp_read(fixture->comms, 32));
    assert_int_equal(fixture->received, 40);
}

static void a_receiver_may_stop_comms_within_a_batch(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_packet vote = make_vote();
    size_t bytes = encode(&vote, buffer);
    fixture->stops_itself = true;
    for (int i = 0; i < 4; i++) {
        send_raw(fixture, fixture->peer, buffer, bytes);
    }
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 1);
}

static void a_packet_that_cannot_be_sent_is_counted(void **state)
{
    struct fixture *fixture = *state;
    static uint8_t large[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_packet packet = make_vote();
    struct raft_packet reply = {.kind = RAFT_PACKET_REPLY, .reply.result = {large, sizeof large}};
    packet.to = 7;
    raft_comms_send(fixture->comms, &packet, nullptr);
    packet.to = 1;
    raft_comms_send(fixture->comms, &packet, nullptr);
    raft_comms_send(fixture->comms, &reply, nullptr);
    assert_int_equal(count_drops(fixture, RAFT_DROP_SEND), 3);
    close(fixture->peer);
    fixture->peer = bind_any(false, &(uint16_t){0});
    packet.to = PEER;
    raft_comms_send(fixture->comms, &packet, nullptr);
    raft_comms_send(fixture->comms, &packet, nullptr);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 0);
}

static void the_largest_datagram_passes(void **state)
{
    struct fixture *fixture = *state;
    static uint8_t payload[RAFT_DATAGRAM_BYTES_MAX];
    static uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    enum { OVERHEAD = RAFT_HEADER_BYTES + 1 + 4 + 1 + 1 + 1 + 1 + 3 };
    struct raft_entry entry = {1, 5, RAFT_ENTRY_COMMAND, RAFT_DATAGRAM_BYTES_MAX - OVERHEAD,
                               payload};
    struct raft_packet packet = make_vote();
    packet.message.type = RAFT_MESSAGE_APPEND;
    packet.message.append = (struct raft_append){0, 0, 0, 1, &entry};
    assert_int_equal(encode(&packet, buffer), RAFT_DATAGRAM_BYTES_MAX);
    send_raw(fixture, fixture->peer, buffer, sizeof buffer);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 1);
    assert_int_equal(fixture->last.message.append.count, 1);
    packet.to = PEER;
    raft_comms_send(fixture->comms, &packet, nullptr);
    assert_int_equal(recv(fixture->peer, buffer, sizeof buffer, MSG_DONTWAIT), sizeof buffer);
}

static uint64_t count_sent(const struct fixture *fixture)
{
    struct raft_comms_counters counters;
    raft_comms_counters(fixture->comms, &counters);
    return counters.sent;
}

/* Its fragments are sent again only after a pause, also those of the first one. */
static void a_large_packet_is_sent_once(void **state)
{
    struct fixture *fixture = *state;
    static uint8_t payload[2 * RAFT_DATAGRAM_BYTES_MAX];
    const raft_time now = 1000 * 1000 * 1000;
    struct raft_entry entry = {1, 5, RAFT_ENTRY_COMMAND, sizeof payload, payload};
    struct raft_packet packet = make_vote();
    packet.to = PEER;
    packet.message.type = RAFT_MESSAGE_APPEND;
    packet.message.append = (struct raft_append){0, 0, 0, 1, &entry};
    raft_comms_run(fixture->comms, now);
    raft_comms_send(fixture->comms, &packet, nullptr);
    uint64_t sent = count_sent(fixture);
    assert_true(sent > 2);
    raft_comms_run(fixture->comms, now + 1);
    assert_int_equal(count_sent(fixture), sent);
    raft_comms_run(fixture->comms, raft_comms_due(fixture->comms));
    assert_true(count_sent(fixture) > sent);
}

static void open_reports_errors(void **state)
{
    struct fixture *fixture = *state;
    struct raft_comms *second = nullptr;
    char message[256] = "";
    assert_int_equal(open_node(fixture, 1, &second, message, sizeof message), RAFT_BUSY);
    assert_null(second);
    assert_non_null(strstr(message, "127.0.0.1 port"));
    assert_int_equal(open_node(fixture, 7, &second, message, sizeof message), RAFT_INVALID);
    fixture->endpoints[1].id = 1;
    assert_int_equal(open_node(fixture, 1, &second, message, sizeof message), RAFT_INVALID);
    snprintf(fixture->endpoints[0].host, sizeof fixture->endpoints[0].host, "localhost");
    assert_int_equal(open_node(fixture, 1, &second, message, sizeof message), RAFT_INVALID);
    assert_non_null(strstr(message, "localhost"));
    memset(fixture->endpoints[0].host, '1', sizeof fixture->endpoints[0].host);
    assert_int_equal(open_node(fixture, 1, &second, message, sizeof message), RAFT_INVALID);
    assert_int_equal(fcntl(raft_comms_udp_fd(fixture->comms), F_GETFD), FD_CLOEXEC);
    assert_true(fcntl(raft_comms_udp_fd(fixture->comms), F_GETFL) & O_NONBLOCK);
}

static void a_client_accepts_only_replies_of_nodes(void **state)
{
    struct fixture *fixture = *state;
    struct raft_comms *client = nullptr;
    char message[256] = "";
    struct raft_packet request = make_request();
    struct raft_comms_counters counters;
    assert_int_equal(open_node(fixture, 0, &client, message, sizeof message), RAFT_OK);
    struct fixture replies = {.received = 0};
    assert_int_equal(raft_comms_start(client, receive, &replies), RAFT_OK);
    raft_comms_send(client, &request, nullptr);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 1);
    struct raft_packet reply = {.kind = RAFT_PACKET_REPLY, .id = 17};
    raft_comms_send(fixture->comms, &reply, &fixture->from);
    reply = make_vote();
    reply.to = 0;
    raft_comms_send(fixture->comms, &reply, &fixture->from);
    assert_false(raft_comms_udp_read(client, 64));
    assert_int_equal(replies.received, 1);
    assert_int_equal(replies.last.kind, RAFT_PACKET_REPLY);
    assert_int_equal(replies.last.from, 1);
    raft_comms_counters(client, &counters);
    assert_int_equal(counters.dropped[RAFT_DROP_TYPE], 1);
    raft_comms_destroy(&client);
}

static void the_manual_has_all_reasons(void **state)
{
    static char page[1 << 15];
    (void)state;
    FILE *file = fopen(CHECKOUT "/man/raftctl-troubleshooting.7.md", "r");
    assert_non_null(file);
    assert_in_range(fread(page, 1, sizeof page - 1, file), 1000, sizeof page - 2);
    (void)fclose(file);
    for (int i = 0; i < RAFT_DROP_COUNT; i++) {
        char word[40];
        const char *name = raft_drop_name((enum raft_drop)i);
        (void)snprintf(word, sizeof word, "`%s`", name);
        if (strstr(page, word) == nullptr) {
            fail_msg("raftctl-troubleshooting(7) does not explain %s", name);
        }
    }
}

/* Returns the next packet at a socket. Of a fragment it has only `to`, which is 0. */
static struct raft_packet take_packet(int fd)
{
    static uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    static struct raft_entry entries[RAFT_PACKET_ENTRIES_MAX];
    struct raft_datagram_header header;
    struct raft_packet packet = {.to = 0};
    ssize_t bytes = recv(fd, buffer, sizeof buffer, MSG_DONTWAIT);
    assert_true(bytes > 0);
    const struct raft_span datagram = {buffer, (size_t)bytes};
    assert_int_equal(raft_datagram_open(datagram, &header), RAFT_DROP_NONE);
    assert_int_equal(
        raft_datagram_decode(raft_serializer_msgpack(), datagram, &header, &packet, entries),
        header.fragments == 1 ? RAFT_DROP_NONE : RAFT_DROP_TYPE);
    return packet;
}

static void only_a_hello_is_answered_with_the_addresses(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_node_address list[RAFT_NODES_MAX];
    struct raft_packet request = make_request();
    send_raw(fixture, fixture->outsider, buffer, encode(&request, buffer));
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    for (unsigned i = 0; i < 3; i++) {
        const struct raft_packet reply = {.kind = RAFT_PACKET_REPLY,
                                          .reply = {.seq = i == 1, .result = {"x", i == 2}}};
        raft_comms_send(fixture->comms, &reply, &fixture->from);
        struct raft_span result = take_packet(fixture->outsider).reply.result;
        assert_int_equal(i == 0 ? raft_address_list_read(result, list) : result.bytes + 1,
                         i == 1 ? 1 : 2);
    }
}

static void small_entries_wait_behind_large_ones_and_heartbeats_pass(void **state)
{
    static uint8_t payload[RAFT_DATAGRAM_BYTES_MAX];
    struct fixture *fixture = *state;
    struct raft_entry entry = {8, 5, RAFT_ENTRY_COMMAND, sizeof payload, payload};
    struct raft_packet packet = make_vote();
    packet.to = PEER;
    packet.message.type = RAFT_MESSAGE_APPEND;
    for (int i = 0; i <= RAFT_BULK_QUEUE_MAX; i++, entry.index++, entry.bytes = 1) {
        assert_int_equal(count_drops(fixture, RAFT_DROP_FULL), 0);
        packet.message.append = (struct raft_append){entry.index - 1, 5, 0, 1, &entry};
        raft_comms_send(fixture->comms, &packet, nullptr);
        const struct raft_append heartbeat = take_packet(fixture->peer).message.append;
        assert_true(heartbeat.prev_index == 7 && heartbeat.count == 0);
        for (int fragment = 0; i == 0 && fragment < 2; fragment++) {
            assert_int_equal(take_packet(fixture->peer).to, 0);
        }
    }
    packet.message.append.count = 0;
    raft_comms_send(fixture->comms, &packet, nullptr);
    assert_int_equal(count_drops(fixture, RAFT_DROP_FULL), 1);
    assert_int_equal(count_sent(fixture), RAFT_BULK_QUEUE_MAX + 4);
    raft_comms_forget(fixture->comms, PEER);
    assert_int_equal(raft_comms_due(fixture->comms), UINT64_MAX);
}

static void sent_bytes_are_counted_and_a_key_cannot_be_added(void **state)
{
    struct fixture *fixture = *state;
    struct raft_comms_counters counters;
    uint8_t buffer[256];
    struct raft_packet vote = make_vote();
    assert_int_equal(raft_comms_change_keys(fixture->comms, &(struct raft_keys){.count = 1}),
                     RAFT_INVALID);
    vote.to = PEER;
    raft_comms_send(fixture->comms, &vote, nullptr);
    raft_comms_counters(fixture->comms, &counters);
    assert_int_equal(recv(fixture->peer, buffer, sizeof buffer, MSG_DONTWAIT), counters.bytes_sent);
}

/* Returns how many datagrams node 2 has got, and the size of the largest one. */
static unsigned count_arrived(const struct fixture *fixture, size_t *largest)
{
    static uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    unsigned count = 0;
    *largest = 0;
    for (ssize_t got; (got = recv(fixture->peer, buffer, sizeof buffer, 0)) > 0; count++) {
        *largest = MAX(*largest, (size_t)got);
    }
    return count;
}

/* The kernel delivers a datagram for 0.0.0.0 on the loopback, but comms expects a real network. */
static void on_a_network_a_repeated_append_is_sent_in_small_fragments(void **state)
{
    static const uint8_t bytes[5000];
    const struct raft_entry entry = {1, 1, RAFT_ENTRY_COMMAND, sizeof bytes, bytes};
    const struct raft_packet append = {.kind = RAFT_PACKET_MESSAGE,
                                       .to = PEER,
                                       .message = {.type = RAFT_MESSAGE_APPEND,
                                                   .term = 1,
                                                   .append = {.count = 1, .entries = &entry}}};
    struct fixture *fixture = *state;
    const struct raft_endpoint far = {PEER, "0.0.0.0", fixture->endpoints[1].port};
    size_t largest;
    for (int i = 0; i < 3; i++) {
        assert_true(i < 2 || raft_comms_introduce(fixture->comms, &far) == RAFT_OK);
        raft_comms_send(fixture->comms, &append, nullptr);
        assert_true(count_arrived(fixture, &largest) == 1 && largest > sizeof bytes);
    }
    raft_comms_send(fixture->comms, &append, nullptr);
    assert_int_equal(count_arrived(fixture, &largest), 1 + 4); /* a heartbeat and the parts */
    assert_in_range(largest, 1280, 1400);
    raft_comms_send(fixture->comms,
                    &(struct raft_packet){
                        .to = PEER, .message.type = RAFT_MESSAGE_VOTE, .kind = RAFT_PACKET_MESSAGE},
                    nullptr);
    assert_int_equal(count_arrived(fixture, &largest), 1); /* A vote does not wait for them. */
    assert_true(raft_comms_due(fixture->comms) != UINT64_MAX);
    raft_comms_forget(fixture->comms, PEER);
    assert_int_equal(raft_comms_due(fixture->comms), UINT64_MAX);
    assert_true(raft_comms_spoil(fixture->comms, &append, 1));
    assert_int_equal(count_drops(fixture, RAFT_DROP_SEND), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_message_from_a_peer_is_received),
        CASE_V6(a_message_from_a_peer_is_received),
        CASE(a_due_time_is_refused_unless_the_node_shares_a_clock),
        CASE(a_node_can_be_added_and_removed),
        CASE(a_reply_goes_to_the_address_of_the_request),
        CASE_V6(a_reply_goes_to_the_address_of_the_request),
        CASE(one_read_returns_no_more_packets_than_its_limit),
        CASE(a_receiver_may_stop_comms_within_a_batch),
        CASE(a_packet_that_cannot_be_sent_is_counted),
        CASE(the_largest_datagram_passes),
        CASE(a_large_packet_is_sent_once),
        CASE(open_reports_errors),
        CASE(a_client_accepts_only_replies_of_nodes),
        cmocka_unit_test(the_manual_has_all_reasons),
        CASE(only_a_hello_is_answered_with_the_addresses),
        CASE(small_entries_wait_behind_large_ones_and_heartbeats_pass),
        CASE(sent_bytes_are_counted_and_a_key_cannot_be_added),
        CASE(on_a_network_a_repeated_append_is_sent_in_small_fragments),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
