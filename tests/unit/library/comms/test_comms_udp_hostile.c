/* SPDX-License-Identifier: MIT
 *
 * UDP comms with datagrams that no correct peer sends: each is dropped and counted.
 */
#include "base/random.h"
#include "comms/seal.h"
#include "unit/library/comms/udp_fixture.h"

/* Checks that the node accepted nothing, counted exactly this drop and sent nothing. */
static void check_dropped(struct fixture *fixture, enum raft_drop drop)
{
    struct raft_comms_counters counters;
    uint8_t byte;
    uint64_t all = 0;
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    raft_comms_counters(fixture->comms, &counters);
    for (int i = 0; i < RAFT_DROP_COUNT; i++) {
        all += counters.dropped[i];
    }
    if (fixture->received != 0 || all != 1 || counters.dropped[drop] != 1) {
        fail_msg("expected one %s, got %u packets, %u drops, %u of them right",
                 raft_drop_name(drop), fixture->received, (unsigned)all,
                 (unsigned)counters.dropped[drop]);
    }
    assert_int_equal(counters.received, 0);
    assert_int_equal(counters.sent, 0);
    assert_int_equal(recv(fixture->peer, &byte, 1, MSG_DONTWAIT), -1);
    assert_int_equal(recv(fixture->outsider, &byte, 1, MSG_DONTWAIT), -1);
}

/* Sends a vote request of node 2 with one byte replaced and a correct checksum. */
static void send_changed(struct fixture *fixture, size_t at, uint8_t value)
{
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_packet vote = make_vote();
    size_t bytes = encode(&vote, buffer);
    buffer[at] = value;
    raft_datagram_set_checksum(buffer, bytes);
    send_raw(fixture, fixture->peer, buffer, bytes);
}

static void an_empty_datagram_is_dropped(void **state)
{
    send_raw(*state, ((struct fixture *)*state)->peer, "", 0);
    check_dropped(*state, RAFT_DROP_SHORT);
}

static void a_truncated_datagram_is_dropped(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_packet vote = make_vote();
    size_t bytes = encode(&vote, buffer);
    for (size_t cut = 0; cut < bytes; cut++) {
        send_raw(fixture, fixture->peer, buffer, cut);
        assert_false(raft_comms_udp_read(fixture->comms, 64));
    }
    assert_int_equal(fixture->received, 0);
    assert_int_equal(count_drops(fixture, RAFT_DROP_SHORT), RAFT_HEADER_BYTES);
    assert_int_equal(count_drops(fixture, RAFT_DROP_LENGTH), bytes - RAFT_HEADER_BYTES);
}

static void a_datagram_that_is_too_long_is_dropped(void **state)
{
    struct fixture *fixture = *state;
    static uint8_t large[RAFT_DATAGRAM_BYTES_MAX + RAFT_SEAL_BYTES + 1];
    send_raw(fixture, fixture->peer, large, sizeof large);
    check_dropped(fixture, RAFT_DROP_LONG);
}

static void a_datagram_with_trailing_bytes_is_dropped(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX] = {0};
    struct raft_packet vote = make_vote();
    send_raw(fixture, fixture->peer, buffer, encode(&vote, buffer) + 1);
    check_dropped(fixture, RAFT_DROP_LENGTH);
}

/* Which byte of a valid datagram is replaced, by what, and the expected reason of the drop. */
struct change {
    size_t at;
    uint8_t value;
    enum raft_drop drop;
};

static void a_wrong_header_field_is_counted_by_its_reason(void **state)
{
    struct fixture *fixture = *state;
    static const struct change changes[] = {
        {0, 'r', RAFT_DROP_MAGIC},   {3, '2', RAFT_DROP_MAGIC},
        {4, 2, RAFT_DROP_VERSION},   {4, 0, RAFT_DROP_VERSION},
        {5, 0, RAFT_DROP_TYPE},      {5, 63, RAFT_DROP_TYPE},
        {5, 255, RAFT_DROP_TYPE},    {5, RAFT_PACKET_REQUEST, RAFT_DROP_BODY},
        {6, 128, RAFT_DROP_TYPE},    {7, 1, RAFT_DROP_TYPE},
        {8, 1, RAFT_DROP_CLUSTER},   {15, CLUSTER + 1, RAFT_DROP_CLUSTER},
        {19, 1, RAFT_DROP_SENDER},   {23, 2, RAFT_DROP_RECEIVER},
        {23, 0, RAFT_DROP_RECEIVER}, {20, 9, RAFT_DROP_RECEIVER},
        {41, 1, RAFT_DROP_TYPE},     {43, 2, RAFT_DROP_BODY},
        {43, 0, RAFT_DROP_TYPE},     {44, 1, RAFT_DROP_LENGTH},
        {47, 0, RAFT_DROP_LENGTH},   {56, 0xc0, RAFT_DROP_BODY},
        {5, 2, RAFT_DROP_BODY},      {57, 0, RAFT_DROP_BODY},
        {19, 0, RAFT_DROP_TYPE},     {5, RAFT_PACKET_REPLY, RAFT_DROP_BODY},
    };
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        uint64_t before = count_drops(fixture, changes[i].drop);
        send_changed(fixture, changes[i].at, changes[i].value);
        assert_false(raft_comms_udp_read(fixture->comms, 64));
        if (fixture->received != 0 || count_drops(fixture, changes[i].drop) != before + 1) {
            fail_msg("byte %zu = %u was not dropped as %s", changes[i].at, changes[i].value,
                     raft_drop_name(changes[i].drop));
        }
    }
}

static void another_wire_version_is_reported_with_its_sender(void **state)
{
    struct fixture *fixture = *state;
    struct raft_comms_counters counters;
    const struct raft_comms_other_version *other = &counters.other_version;
    raft_comms_counters(fixture->comms, &counters);
    assert_int_equal(other->version, 0);
    send_changed(fixture, 4, RAFT_WIRE_VERSION + 1);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    raft_comms_counters(fixture->comms, &counters);
    assert_int_equal(other->version, RAFT_WIRE_VERSION + 1);
    assert_int_equal(other->sender.id, PEER);
    assert_true(raft_endpoint_is_same(&other->sender, &fixture->endpoints[1]));
    uint8_t buffer[RAFT_HEADER_BYTES] = {'R', 'F', 'T', '1', 1};
    send_raw(fixture, fixture->outsider, buffer, sizeof buffer);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    raft_comms_counters(fixture->comms, &counters);
    assert_int_equal(other->version, 1);
    assert_int_equal(other->sender.id, 0);
    assert_false(raft_endpoint_is_same(&other->sender, &fixture->endpoints[1]));
}

static void a_flipped_bit_is_detected(void **state)
{
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_packet vote = make_vote();
    size_t bytes = encode(&vote, buffer);
    for (size_t bit = 0; bit < 8 * bytes; bit++) {
        buffer[bit / 8] ^= (uint8_t)(1U << bit % 8);
        send_raw(*state, ((struct fixture *)*state)->peer, buffer, bytes);
        assert_false(raft_comms_udp_read(((struct fixture *)*state)->comms, 64));
        buffer[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    assert_int_equal(((struct fixture *)*state)->received, 0);
    assert_true(count_drops(*state, RAFT_DROP_CHECKSUM) >= 8 * (bytes - RAFT_HEADER_BYTES));
}

static void a_message_from_a_wrong_address_is_dropped(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_packet vote = make_vote();
    send_raw(fixture, fixture->outsider, buffer, encode(&vote, buffer));
    check_dropped(fixture, RAFT_DROP_SENDER);
}

static void a_packet_from_the_node_itself_is_dropped(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_packet vote = make_vote();
    struct raft_comms_counters counters;
    vote.to = PEER;
    raft_comms_send(fixture->comms, &vote, nullptr);
    ssize_t bytes = recv(fixture->peer, buffer, sizeof buffer, MSG_DONTWAIT);
    assert_true(bytes > 0);
    send_raw(fixture, fixture->peer, buffer, (size_t)bytes);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 0);
    raft_comms_counters(fixture->comms, &counters);
    assert_int_equal(counters.sent, 1);
    assert_int_equal(counters.dropped[RAFT_DROP_RECEIVER], 1);
}

static void random_datagrams_are_counted_and_never_answered(void **state)
{
    struct fixture *fixture = *state;
    struct raft_random random;
    struct raft_comms_counters counters;
    uint64_t all = 0;
    enum { ROUNDS = 5000 };
    raft_random_seed(&random, 6);
    for (int round = 0; round < ROUNDS; round++) {
        uint8_t buffer[RAFT_DATAGRAM_BYTES_MAX];
        struct raft_packet vote = make_vote();
        size_t bytes = encode(&vote, buffer);
        bool keeps_header = raft_random_below(&random, 2) == 0;
        for (size_t i = keeps_header ? RAFT_HEADER_BYTES : 0; i < bytes; i++) {
            buffer[i] = (uint8_t)raft_random_next(&random);
        }
        raft_datagram_set_checksum(buffer, bytes);
        send_raw(fixture, fixture->peer, buffer, bytes);
        assert_false(raft_comms_udp_read(fixture->comms, 64));
    }
    raft_comms_counters(fixture->comms, &counters);
    for (int i = 0; i < RAFT_DROP_COUNT; i++) {
        all += counters.dropped[i];
    }
    assert_int_equal(all + counters.received, ROUNDS);
    assert_int_equal(counters.sent, 0);
    assert_true(counters.dropped[RAFT_DROP_MAGIC] > 0);
    assert_true(counters.dropped[RAFT_DROP_BODY] > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(an_empty_datagram_is_dropped),
        CASE(a_truncated_datagram_is_dropped),
        CASE(a_datagram_that_is_too_long_is_dropped),
        CASE(a_datagram_with_trailing_bytes_is_dropped),
        CASE(a_wrong_header_field_is_counted_by_its_reason),
        CASE(another_wire_version_is_reported_with_its_sender),
        CASE(a_flipped_bit_is_detected),
        CASE(a_message_from_a_wrong_address_is_dropped),
        CASE(a_packet_from_the_node_itself_is_dropped),
        CASE(random_datagrams_are_counted_and_never_answered),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
