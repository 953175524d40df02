/* SPDX-License-Identifier: MIT
 *
 * UDP comms with a key. Node 2 is a socket with a seal of its own, so that its datagrams can be
 * recorded, damaged and sent again.
 */
#include "comms/sealed.h"
#include "unit/library/comms/udp_fixture.h"

enum { RECORDS_MAX = 64, BYTES_MAX = RAFT_SEALED_ANSWER_MAX };

static const uint8_t key[RAFT_KEY_BYTES] = {1, 2, 3};

/* The datagrams that node 2 has sent. */
struct tape {
    struct raft_seal *seal;
    uint8_t data[RECORDS_MAX][BYTES_MAX];
    size_t bytes[RECORDS_MAX];
    unsigned count;
};

static struct tape tape;

static void start_peer(const uint8_t *peer_key)
{
    struct raft_seal_options options = {.cluster = CLUSTER,
                                        .random = (uint64_t)(tape.count + 1) << 32};
    memcpy(options.key, peer_key, sizeof options.key);
    raft_seal_destroy(&tape.seal);
    tape.seal = raft_seal_create(&options);
    assert_non_null(tape.seal);
}

static int setup_key(void **state)
{
    node_key = key;
    tape.count = 0;
    start_peer(key);
    return setup(state);
}

static int teardown_key(void **state)
{
    node_key = nullptr;
    raft_seal_destroy(&tape.seal);
    return teardown(state);
}

/* Sends what the next record holds; `bytes` is its size. */
static void send_record(struct fixture *fixture, size_t bytes)
{
    assert_true(tape.count < RECORDS_MAX);
    tape.bytes[tape.count] = bytes;
    send_raw(fixture, fixture->peer, tape.data[tape.count], bytes);
    tape.count++;
    assert_false(raft_comms_udp_read(fixture->comms, 64));
}

/* Reads what node 1 sends to node 2, and answers it. Returns the number of datagrams. */
static unsigned serve_peer(struct fixture *fixture)
{
    uint8_t buffer[BYTES_MAX];
    unsigned count = 0;
    for (;; count++) {
        ssize_t got = recv(fixture->peer, buffer, sizeof buffer, MSG_DONTWAIT);
        if (got < 0) {
            return count;
        }
        struct raft_span datagram = {buffer, (size_t)got};
        struct raft_datagram_header header;
        struct raft_seal_verdict verdict;
        assert_int_equal(raft_sealed_open(tape.seal, &datagram, &header), RAFT_DROP_COUNT);
        (void)raft_sealed_verify(tape.seal, datagram, &header, &verdict);
        size_t bytes = raft_sealed_answer(tape.seal, &header, 8, &verdict, tape.data[tape.count]);
        if (bytes > 0) {
            send_record(fixture, bytes);
        }
    }
}

static size_t seal_vote(uint8_t *buffer)
{
    const struct raft_seal_party node = {.node = 1};
    struct raft_packet vote = make_vote();
    size_t bytes = raft_datagram_write(raft_serializer_msgpack(), CLUSTER, &vote, buffer,
                                       BYTES_MAX - RAFT_SEAL_BYTES);
    return raft_sealed_finish(tape.seal, &node, buffer, bytes);
}

static void send_vote(struct fixture *fixture)
{
    send_record(fixture, seal_vote(tape.data[tape.count]));
}

static void expect_drops(struct fixture *fixture, enum raft_drop drop, uint64_t count)
{
    if (count_drops(fixture, drop) != count) {
        fail_msg("%llu %s, not %llu", (unsigned long long)count_drops(fixture, drop),
                 raft_drop_name(drop), (unsigned long long)count);
    }
}

static void nodes_with_the_key_reach_each_other(void **state)
{
    struct fixture *fixture = *state;
    struct raft_packet vote = make_vote();
    assert_int_equal(serve_peer(fixture), 2); /* a greeting, and the answer to ours */
    send_vote(fixture);
    assert_int_equal(fixture->received, 1);
    assert_int_equal(fixture->last.message.id, 321);
    vote.to = PEER;
    raft_comms_send(fixture->comms, &vote, nullptr);
    assert_int_equal(serve_peer(fixture), 1);
}

/* The first vote request to a node arrives after one round trip. */
static void a_first_message_is_sent_again_after_the_greeting(void **state)
{
    struct fixture *fixture = *state;
    send_vote(fixture);
    assert_int_equal(fixture->received, 0);
    (void)serve_peer(fixture);
    assert_int_equal(fixture->received, 1);
    assert_int_equal(fixture->last.message.id, 321);
}

static void without_the_key_nothing_is_answered(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[BYTES_MAX];
    struct raft_packet vote = make_vote();
    struct raft_comms_counters counters;
    (void)serve_peer(fixture);
    raft_comms_counters(fixture->comms, &counters);
    uint64_t sent = counters.sent;
    size_t bytes = encode(&vote, buffer); /* as a node without a key sends it */
    send_raw(fixture, fixture->peer, buffer, bytes);
    buffer[4] = RAFT_WIRE_VERSION + 1;
    send_raw(fixture, fixture->peer, buffer, bytes);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    expect_drops(fixture, RAFT_DROP_KEY, 1);
    expect_drops(fixture, RAFT_DROP_VERSION, 1);
    start_peer((const uint8_t[RAFT_KEY_BYTES]){1, 2, 4});
    send_vote(fixture);
    expect_drops(fixture, RAFT_DROP_FORGED, 1);
    raft_comms_counters(fixture->comms, &counters);
    assert_int_equal(counters.other_version.version, 0); /* It would cause an event. */
    assert_int_equal(counters.sent, sent);
    assert_int_equal(serve_peer(fixture), 0);
    assert_int_equal(fixture->received, 0);
}

static void a_damaged_datagram_is_counted(void **state)
{
    struct fixture *fixture = *state;
    struct raft_comms_counters counters;
    uint8_t buffer[BYTES_MAX];
    uint64_t drops = 0;
    (void)serve_peer(fixture);
    size_t bytes = seal_vote(buffer);
    for (size_t bit = 0; bit < 8 * bytes; bit++) {
        raft_datagram_damage(buffer, bytes, bit, 1);
        send_raw(fixture, fixture->peer, buffer, bytes);
        assert_false(raft_comms_udp_read(fixture->comms, 64));
        raft_datagram_damage(buffer, bytes, bit, 1);
    }
    raft_comms_counters(fixture->comms, &counters);
    for (int i = 0; i < RAFT_DROP_COUNT; i++) {
        drops += counters.dropped[i];
    }
    assert_int_equal(drops, 8 * bytes);
    assert_int_equal(fixture->received, 0);
    expect_drops(fixture, RAFT_DROP_FORGED, 8 * RAFT_SEAL_BYTES);
    send_raw(fixture, fixture->peer, buffer, bytes);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 1);
}

static void play_tape(struct fixture *fixture, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        send_raw(fixture, fixture->peer, tape.data[i], tape.bytes[i]);
        assert_false(raft_comms_udp_read(fixture->comms, 64));
    }
}

static void a_recording_is_dropped(void **state)
{
    struct fixture *fixture = *state;
    uint8_t byte;
    char message[256] = "";
    (void)serve_peer(fixture);
    for (unsigned i = 0; i < 20; i++) {
        send_vote(fixture);
    }
    assert_int_equal(fixture->received, 20);
    assert_int_equal(serve_peer(fixture), 0);
    unsigned count = tape.count;
    play_tape(fixture, count);
    assert_int_equal(fixture->received, 20);
    assert_int_equal(recv(fixture->peer, &byte, 1, MSG_DONTWAIT), -1);
    assert_true(count_drops(fixture, RAFT_DROP_REPEATED) >= 20);
    /* A restarted node does not know what came before. It sends its own greeting, and one answer.
     */
    raft_comms_destroy(&fixture->comms);
    assert_int_equal(open_node(fixture, 1, &fixture->comms, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_comms_start(fixture->comms, receive, fixture), RAFT_OK);
    play_tape(fixture, count);
    assert_int_equal(fixture->received, 20);
    assert_true(count_drops(fixture, RAFT_DROP_STALE) >= 19);
    (void)serve_peer(fixture);
    unsigned received = fixture->received;
    send_vote(fixture);
    assert_int_equal(fixture->received, received + 1);
}

/* Node 2 gets another address. */
static void move_peer(struct fixture *fixture)
{
    int former = fixture->peer;
    fixture->peer = fixture->outsider;
    fixture->outsider = former;
}

/* Sends a message to node 2, and returns whether it arrives at its present address. */
static bool does_reach_peer(struct fixture *fixture)
{
    uint8_t byte;
    struct raft_packet vote = make_vote();
    vote.to = PEER;
    raft_comms_send(fixture->comms, &vote, nullptr);
    bool is_here = recv(fixture->peer, &byte, 1, MSG_DONTWAIT) == 1;
    assert_int_equal(recv(fixture->outsider, &byte, 1, MSG_DONTWAIT), is_here ? -1 : 1);
    return is_here;
}

static void a_node_that_moved_is_followed(void **state)
{
    struct fixture *fixture = *state;
    uint8_t late[BYTES_MAX];
    (void)serve_peer(fixture);
    send_vote(fixture);
    size_t bytes = seal_vote(late);
    move_peer(fixture);
    assert_false(does_reach_peer(fixture));
    send_vote(fixture);
    assert_int_equal(fixture->received, 2);
    assert_true(does_reach_peer(fixture));
    /* What was sent before is valid, but no reason to go back. */
    send_raw(fixture, fixture->outsider, late, bytes);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    assert_int_equal(fixture->received, 3);
    assert_true(does_reach_peer(fixture));
}

static void a_node_that_restarts_elsewhere_is_followed(void **state)
{
    struct fixture *fixture = *state;
    (void)serve_peer(fixture);
    send_vote(fixture);
    move_peer(fixture);
    start_peer(key);
    send_vote(fixture); /* a greeting, since it is not paired */
    assert_int_equal(serve_peer(fixture), 1);
    assert_int_equal(fixture->received, 2);
    assert_true(does_reach_peer(fixture));
}

/* Whoever sends a recording, or what was made with another key, gets no messages. */
static void only_a_new_datagram_shows_a_new_address(void **state)
{
    struct fixture *fixture = *state;
    (void)serve_peer(fixture);
    send_vote(fixture);
    move_peer(fixture);
    play_tape(fixture, tape.count);
    start_peer((const uint8_t[RAFT_KEY_BYTES]){1, 2, 4});
    send_vote(fixture);
    assert_int_equal(fixture->received, 1);
    assert_false(does_reach_peer(fixture));
}

static void a_client_needs_the_key_too(void **state)
{
    struct fixture *fixture = *state;
    uint8_t buffer[BYTES_MAX];
    struct raft_packet request = {.kind = RAFT_PACKET_REQUEST, .to = 1, .id = 5};
    size_t bytes = encode(&request, buffer);
    send_raw(fixture, fixture->outsider, buffer, bytes);
    assert_false(raft_comms_udp_read(fixture->comms, 64));
    expect_drops(fixture, RAFT_DROP_KEY, 1);
    assert_int_equal(recv(fixture->outsider, buffer, sizeof buffer, MSG_DONTWAIT), -1);
    assert_int_equal(fixture->received, 0);
}

static void a_node_without_a_key_notices_those_that_have_one(void **state)
{
    struct fixture *fixture = *state;
    struct raft_comms_counters counters;
    start_peer(key);
    send_vote(fixture);
    expect_drops(fixture, RAFT_DROP_KEY, 1);
    raft_comms_counters(fixture->comms, &counters);
    assert_int_equal(counters.other_version.version, RAFT_WIRE_VERSION | RAFT_WIRE_SEALED);
    assert_int_equal(counters.other_version.sender.id, PEER);
    raft_seal_destroy(&tape.seal);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define WITH_KEY(test) cmocka_unit_test_setup_teardown(test, setup_key, teardown_key)
        WITH_KEY(nodes_with_the_key_reach_each_other),
        WITH_KEY(a_first_message_is_sent_again_after_the_greeting),
        WITH_KEY(without_the_key_nothing_is_answered),
        WITH_KEY(a_damaged_datagram_is_counted),
        WITH_KEY(a_recording_is_dropped),
        WITH_KEY(a_node_that_moved_is_followed),
        WITH_KEY(a_node_that_restarts_elsewhere_is_followed),
        WITH_KEY(only_a_new_datagram_shows_a_new_address),
        WITH_KEY(a_client_needs_the_key_too),
        CASE(a_node_without_a_key_notices_those_that_have_one),
#undef WITH_KEY
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
