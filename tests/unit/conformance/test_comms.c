/* SPDX-License-Identifier: MIT
 *
 * Tests for every comms adapter: two nodes, 1 and 2, exchange packets. The memory adapter delivers
 * by a function call, udp and tcp through sockets on the loopback, and fault passes everything to a
 * memory adapter, because its plan has no faults.
 */
#include "comms_fixture.h"

static void a_sent_packet_arrives(void **state)
{
    struct fixture *fixture = *state;
    struct raft_comms_counters counters;
    start(fixture, 0);
    start(fixture, 1);
    send_vote(fixture, 1, 2, 3);
    take_in(fixture, 1);
    assert_int_equal(fixture->inbox[1].count, 1);
    assert_int_equal(fixture->inbox[1].last.from, 1);
    assert_int_equal(fixture->inbox[1].last.message.type, RAFT_MESSAGE_VOTE);
    assert_int_equal(fixture->inbox[1].last.message.term, 3);
    assert_int_equal(fixture->inbox[1].last.message.id, 9);
    assert_int_equal(fixture->inbox[1].from.bytes, 0);
    raft_comms_counters(fixture->comms[0], &counters);
    assert_true(fixture->has_key ? counters.sent > 1 : counters.sent == 1);
    assert_int_equal(counters.received, 0);
    raft_comms_counters(fixture->comms[1], &counters);
    assert_int_equal(counters.received, 1);
}

/* UDP needs several datagrams, and sends a heartbeat ahead of them. */
static void a_large_packet_arrives(void **state)
{
    struct fixture *fixture = *state;
    static uint8_t data[RAFT_COMMAND_BYTES_MAX];
    const struct raft_entry entry = {1, 3, RAFT_ENTRY_COMMAND, sizeof data, data};
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 1, .to = 2, .id = 9};
    packet.message =
        (struct raft_message){.type = RAFT_MESSAGE_APPEND, .from = 1, .to = 2, .id = 9, .term = 3};
    packet.message.append.count = 1;
    packet.message.append.entries = &entry;
    data[0] = 1;
    data[sizeof data - 1] = 2;
    start(fixture, 0);
    start(fixture, 1);
    send_vote(fixture, 1, 2, 3); /* With a key, it pairs the nodes. */
    take_in(fixture, 1);
    raft_comms_send(fixture->comms[0], &packet, nullptr);
    while (fixture->inbox[1].entry_bytes == 0) {
        assert_true(fixture->wire >= WIRE_UDP);
        exchange(fixture);
    }
    assert_int_equal(fixture->inbox[1].entry_bytes, sizeof data);
}

static void a_second_start_is_refused(void **state)
{
    struct fixture *fixture = *state;
    struct inbox other = {0};
    start(fixture, 0);
    start(fixture, 1);
    assert_int_equal(raft_comms_start(fixture->comms[1], receive, &other), RAFT_EXISTS);
    send_vote(fixture, 1, 2, 3);
    take_in(fixture, 1);
    assert_int_equal(fixture->inbox[1].count, 1);
    assert_int_equal(other.count, 0);
}

static void a_stopped_node_neither_sends_nor_receives(void **state)
{
    struct fixture *fixture = *state;
    start(fixture, 0);
    start(fixture, 1);
    raft_comms_stop(fixture->comms[1]);
    fixture->is_stopped[1] = true;
    send_vote(fixture, 1, 2, 3);
    take_in(fixture, 1);
    assert_int_equal(fixture->inbox[1].count, 0);
    send_vote(fixture, 2, 1, 3);
    take_in(fixture, 0);
    assert_int_equal(fixture->inbox[0].count, 0);
    assert_int_equal(count_drops(fixture, 1, RAFT_DROP_SEND), 1);
}

/* Sends a reply from within the receiver, as a node does. */
static void bounce(void *context, const struct raft_packet *packet, const struct raft_address *from)
{
    struct fixture *fixture = context;
    (void)from;
    send_vote(fixture, 2, 1, packet->message.term + 1);
}

static void a_receiver_may_send(void **state)
{
    struct fixture *fixture = *state;
    start(fixture, 0);
    assert_int_equal(raft_comms_start(fixture->comms[1], bounce, fixture), RAFT_OK);
    send_vote(fixture, 1, 2, 3);
    take_in(fixture, 1);
    take_in(fixture, 0);
    assert_int_equal(fixture->inbox[0].count, 1);
    assert_int_equal(fixture->inbox[0].last.message.term, 4);
}

static void comms_may_be_destroyed_twice(void **state)
{
    struct fixture *fixture = *state;
    raft_comms_destroy(&fixture->comms[0]);
    assert_null(fixture->comms[0]);
    raft_comms_destroy(&fixture->comms[0]);
}

static void a_node_not_started_drops_and_counts(void **state)
{
    struct fixture *fixture = *state;
    start(fixture, 0);
    send_vote(fixture, 1, 2, 3);
    assert_int_equal(fixture->inbox[1].count, 0);
    assert_int_equal(count_drops(fixture, 1, RAFT_DROP_NOT_STARTED), 1);
    start(fixture, 1);
    send_vote(fixture, 1, 2, 3);
    assert_int_equal(fixture->inbox[1].count, 1);
}

static void a_packet_for_another_node_is_dropped(void **state)
{
    struct fixture *fixture = *state;
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 1, .to = 3};
    start(fixture, 1);
    raft_comms_memory_deliver(fixture->comms[1], &packet, nullptr);
    assert_int_equal(fixture->inbox[1].count, 0);
    assert_int_equal(count_drops(fixture, 1, RAFT_DROP_RECEIVER), 1);
}

static void an_introduced_node_can_send(void **state)
{
    struct fixture *fixture = *state;
    const struct raft_endpoint nobody = {.id = 0, .host = "127.0.0.1", .port = 9};
    start(fixture, 0);
    start(fixture, 1);
    raft_comms_forget(fixture->comms[0], 2);
    raft_comms_forget(fixture->comms[0], 2);
    assert_int_equal(raft_comms_introduce(fixture->comms[0], &fixture->endpoints[1]), RAFT_OK);
    assert_int_equal(raft_comms_introduce(fixture->comms[0], &fixture->endpoints[1]), RAFT_OK);
    assert_int_equal(raft_comms_introduce(fixture->comms[0], &fixture->endpoints[0]), RAFT_INVALID);
    assert_int_equal(raft_comms_introduce(fixture->comms[0], &nobody), RAFT_INVALID);
    send_vote(fixture, 1, 2, 3);
    take_in(fixture, 1);
    assert_int_equal(fixture->inbox[1].count, 1);
    send_vote(fixture, 2, 1, 4);
    take_in(fixture, 0);
    assert_int_equal(fixture->inbox[0].count, 1);
}

/* Wherever bits are flipped, a damaged datagram is never accepted, and each is counted.
 */
static void damaged_datagrams_are_detected(void **state)
{
    struct fixture *fixture = *state;
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 1, .to = 2, .id = 9};
    struct raft_random random;
    struct raft_comms_counters counters;
    uint64_t drops = 0;
    packet.message.type = RAFT_MESSAGE_VOTE;
    packet.message.from = 1;
    packet.message.to = 2;
    packet.message.id = 9;
    raft_random_seed(&random, 5);
    start(fixture, 0);
    start(fixture, 1);
    for (unsigned i = 0; i < 2000; i++) {
        assert_true(raft_comms_spoil(fixture->comms[0], &packet, raft_random_next(&random)));
        fixture->sent[0]++;
        take_in(fixture, 1);
    }
    raft_comms_counters(fixture->comms[1], &counters);
    for (unsigned i = 0; i < RAFT_DROP_COUNT; i++) {
        drops += counters.dropped[i];
    }
    assert_int_equal(fixture->inbox[1].count, 0);
    assert_int_equal(drops, 2000);
    assert_true(counters.dropped[RAFT_DROP_CHECKSUM] > 0);
}

static void the_memory_adapter_cannot_damage_datagrams(void **state)
{
    struct fixture *fixture = *state;
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 1, .to = 2};
    start(fixture, 0);
    start(fixture, 1);
    assert_false(raft_comms_spoil(fixture->comms[0], &packet, 1));
    assert_int_equal(fixture->inbox[1].count, 0);
}

static void every_drop_has_a_name(void **state)
{
    (void)state;
    for (int shape = 0; shape < RAFT_SHAPE_COUNT; shape++) {
        assert_string_not_equal(raft_shape_name((enum raft_shape)shape), "unknown");
    }
    assert_string_equal(raft_shape_name(RAFT_SHAPE_COUNT), "unknown");
    for (int drop = 0; drop < RAFT_DROP_COUNT; drop++) {
        assert_string_not_equal(raft_drop_name((enum raft_drop)drop), "unknown");
    }
    assert_string_equal(raft_drop_name(RAFT_DROP_CUT), "cut");
    assert_string_equal(raft_drop_name(RAFT_DROP_COUNT), "unknown");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ALL(a_sent_packet_arrives),
        ALL(a_large_packet_arrives),
        ALL(a_second_start_is_refused),
        ALL(a_stopped_node_neither_sends_nor_receives),
        ALL(a_receiver_may_send),
        ALL(comms_may_be_destroyed_twice),
        ALL(an_introduced_node_can_send),
        ON(memory, a_node_not_started_drops_and_counts),
        ON(fault, a_node_not_started_drops_and_counts),
        ON(memory, a_packet_for_another_node_is_dropped),
        ON(udp, damaged_datagrams_are_detected),
        ON(tcp, damaged_datagrams_are_detected),
        ON(udp_key, damaged_datagrams_are_detected),
        ON(tcp_key, damaged_datagrams_are_detected),
        ON(memory, the_memory_adapter_cannot_damage_datagrams),
        ON(fault, the_memory_adapter_cannot_damage_datagrams),
        cmocka_unit_test(every_drop_has_a_name),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
