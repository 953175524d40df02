/* SPDX-License-Identifier: MIT
 *
 * What a cut link stops, and what passes it.
 */
#include "comms_fixture.h"

/* Cuts messages from node 1 to node 2. */
static void cut_link(struct fixture *fixture, raft_time until)
{
    struct raft_fault fault = {.kind = "cut", .until = until};
    uint64_t id;
    fault.row[0] = 1U << 1;
    assert_int_equal(raft_faults_add(&fixture->faults, &fault, true, &id), RAFT_OK);
}

static void a_cut_link_takes_messages_one_way(void **state)
{
    struct fixture *fixture = *state;
    start(fixture, 0);
    start(fixture, 1);
    cut_link(fixture, 0);
    send_vote(fixture, 1, 2, 3);
    assert_int_equal(fixture->inbox[1].count, 0);
    assert_int_equal(count_drops(fixture, 0, RAFT_DROP_CUT), 1);
    send_vote(fixture, 2, 1, 3);
    assert_int_equal(fixture->inbox[0].count, 1);
    assert_int_equal(raft_faults_heal(&fixture->faults, 0, 0), 1);
    assert_int_equal(fixture->inbox[1].count, 0);
    send_vote(fixture, 1, 2, 4);
    assert_int_equal(fixture->inbox[1].count, 1);
    assert_int_equal(fixture->inbox[1].last.message.term, 4);
}

static void a_cut_also_stops_messages_in_flight(void **state)
{
    struct fixture *fixture = *state;
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 1, .to = 2};
    start(fixture, 1);
    cut_link(fixture, 0);
    raft_comms_memory_deliver(fixture->inner[1], &packet, nullptr);
    assert_int_equal(fixture->inbox[1].count, 0);
    assert_int_equal(count_drops(fixture, 1, RAFT_DROP_CUT), 1);
}

static void a_cut_ends_at_its_deadline(void **state)
{
    struct fixture *fixture = *state;
    start(fixture, 0);
    start(fixture, 1);
    cut_link(fixture, 1000);
    fixture->now = 999;
    send_vote(fixture, 1, 2, 3);
    assert_int_equal(fixture->inbox[1].count, 0);
    fixture->now = 1000;
    send_vote(fixture, 1, 2, 3);
    assert_int_equal(fixture->inbox[1].count, 1);
}

static void client_traffic_passes_every_cut(void **state)
{
    struct fixture *fixture = *state;
    struct raft_fault fault = {.kind = "isolate"};
    struct raft_packet request = {.kind = RAFT_PACKET_REQUEST, .from = 0, .to = 2};
    struct raft_packet reply = {.kind = RAFT_PACKET_REPLY, .from = 2, .to = 0};
    struct raft_address address = {.data = {1}, .bytes = 1};
    struct raft_comms_counters counters;
    uint64_t id;
    memset(fault.row, 0xff, sizeof fault.row);
    assert_int_equal(raft_faults_add(&fixture->faults, &fault, true, &id), RAFT_OK);
    start(fixture, 0);
    start(fixture, 1);
    raft_comms_memory_deliver(fixture->inner[1], &request, &address);
    assert_int_equal(fixture->inbox[1].count, 1);
    assert_int_equal(fixture->inbox[1].from.bytes, 1);
    raft_comms_send(fixture->comms[1], &reply, &address);
    raft_comms_counters(fixture->comms[1], &counters);
    assert_int_equal(counters.sent, 1);
    assert_int_equal(counters.dropped[RAFT_DROP_CUT], 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON(fault, a_cut_link_takes_messages_one_way),
        ON(fault, a_cut_also_stops_messages_in_flight),
        ON(fault, a_cut_ends_at_its_deadline),
        ON(fault, client_traffic_passes_every_cut),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
