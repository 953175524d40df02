/* SPDX-License-Identifier: MIT
 *
 * One side of large transfers, with fragments and reports that the test makes: its limits, and
 * impossible fragments.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "comms/bulk.h"
#include "comms/fragment.h"

enum { LARGE = 1 << 20, PART = 1280, START = 1000 };

static unsigned failing_malloc; /* 1 = the next call fails, 2 = the one after it; 0 = none */

/* Replaces malloc() in this process. A sanitizer may call it before it can check memory. */
__attribute__((no_sanitize("address", "undefined"))) void *malloc(size_t size)
{
    return failing_malloc > 0 && --failing_malloc == 0 ? nullptr : calloc(1, size);
}

static void send_nothing(void *context, const struct raft_node_address *to,
                         const struct raft_datagram_header *header, struct raft_span head,
                         struct raft_span part)
{
    (void)context;
    (void)to;
    (void)header;
    (void)head;
    (void)part;
}

static int setup(void **state)
{
    const struct raft_bulk_options options = {.send = send_nothing};
    *state = raft_bulk_create(&options);
    raft_bulk_run(*state, START);
    return 0;
}

static int teardown(void **state)
{
    struct raft_bulk *bulk = *state;
    raft_bulk_destroy(&bulk);
    return 0;
}

static struct raft_node_address name_client(uint16_t port)
{
    return (struct raft_node_address){.address.v4 = {.sin_family = AF_INET, .sin_port = port}};
}

/* Sends a fragment of a packet of two from a client with this port. Returns its body if it is
 * complete. */
static enum raft_bulk_taken take_part(struct raft_bulk *bulk, uint16_t port, uint16_t index,
                                      struct raft_span *whole)
{
    const struct raft_node_address client = name_client(port);
    const struct raft_datagram_header header = {
        .type = RAFT_PACKET_REQUEST, .fragment = index, .fragments = 2};
    uint8_t bytes[RAFT_FRAGMENT_HEAD_BYTES + PART] = {0};
    (void)raft_bytes_put(raft_bytes_put(bytes + 4, 2 * PART, 4), PART, 2);
    memset(bytes + RAFT_FRAGMENT_HEAD_BYTES, port, PART);
    *whole = (struct raft_span){bytes, sizeof bytes};
    return raft_bulk_take(bulk, &client, &header, whole);
}

static enum raft_bulk_taken take_of_client(struct raft_bulk *bulk, uint16_t port)
{
    struct raft_span body;
    return take_part(bulk, port, 0, &body);
}

static void unfinished_packets_of_clients_are_bounded(void **state)
{
    struct raft_bulk *bulk = *state;
    for (int port = 1; port <= RAFT_BULK_CLIENTS_MAX; port++) {
        assert_int_equal(take_of_client(bulk, (uint16_t)port), RAFT_BULK_PART);
    }
    assert_int_equal(take_of_client(bulk, 99), RAFT_BULK_FULL);
    assert_int_equal(take_of_client(bulk, 1), RAFT_BULK_PART);
    raft_bulk_run(bulk, START + 1000 * 1000);
    assert_int_equal(take_of_client(bulk, 99), RAFT_BULK_PART);
}

/* While a node handles the request of one client, it sends a large reply to another one. */
static void a_complete_packet_stays_valid_while_others_come(void **state)
{
    struct raft_bulk *bulk = *state;
    const struct raft_node_address other = name_client(99);
    const uint8_t reply[100] = {0};
    const struct raft_bulk_packet packet = {
        .header.type = RAFT_PACKET_REPLY, .body = {reply, sizeof reply}, .part_bytes = PART};
    struct raft_span body;
    for (int port = 1; port <= RAFT_BULK_CLIENTS_MAX; port++) {
        assert_int_equal(take_of_client(bulk, (uint16_t)port), RAFT_BULK_PART);
    }
    assert_int_equal(take_part(bulk, 1, 1, &body), RAFT_BULK_WHOLE);
    assert_false(raft_bulk_put(bulk, &other, &packet));
    assert_int_equal(((const uint8_t *)body.data)[2 * PART - 1], 1);
    raft_bulk_answer(bulk);
    assert_true(raft_bulk_put(bulk, &other, &packet));
}

static void a_fragment_without_memory_counts_as_lost(void **state)
{
    struct raft_bulk *bulk = *state;
    struct raft_span body;
    failing_malloc = 1;
    assert_int_equal(take_part(bulk, 1, 0, &body), RAFT_BULK_FULL);
    assert_int_equal(take_part(bulk, 1, 1, &body), RAFT_BULK_PART);
    assert_int_equal(take_part(bulk, 1, 0, &body), RAFT_BULK_WHOLE);
}

static void a_packet_without_memory_is_not_queued(void **state)
{
    struct raft_bulk *bulk = *state;
    const struct raft_node_address client = name_client(1);
    const uint8_t reply[2 * PART] = {0};
    const struct raft_bulk_packet packet = {
        .header.type = RAFT_PACKET_REPLY, .body = {reply, sizeof reply}, .part_bytes = PART};
    for (unsigned call = 1; call <= 2; call++) {
        failing_malloc = call;
        assert_false(raft_bulk_put(bulk, &client, &packet));
        assert_int_equal(raft_bulk_due(bulk), UINT64_MAX);
    }
    assert_true(raft_bulk_put(bulk, &client, &packet));
}

static void impossible_fragments_are_refused(void **state)
{
    static const struct {
        uint32_t index, count, whole, part, bytes;
    } cases[] = {
        {0, 1, 100, 100, 100},    {0, 0, 100, 50, 50}, {2, 2, 100, 50, 50},
        {0, 3, 100, 50, 50},      {0, 2, 100, 0, 0},   {0, 2, 100, 50, 49},
        {1, 2, 99, 50, 50},       {0, 2, 0, 50, 50},   {0, 2, 2 * LARGE, LARGE / 32, 50},
        {0, 4096, 40960, 10, 10},
    };
    uint8_t bytes[RAFT_FRAGMENT_HEAD_BYTES + 100] = {0};
    struct raft_fragment fragment;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        (void)raft_bytes_put(raft_bytes_put(bytes + 4, cases[i].whole, 4), cases[i].part, 2);
        struct raft_span body = {bytes, RAFT_FRAGMENT_HEAD_BYTES + cases[i].bytes};
        assert_false(raft_fragment_read(cases[i].index, cases[i].count, body, LARGE, &fragment));
    }
    (void)raft_bytes_put(raft_bytes_put(bytes + 4, 99, 4), 50, 2);
    struct raft_span body = {bytes, RAFT_FRAGMENT_HEAD_BYTES + 49};
    assert_true(raft_fragment_read(1, 2, body, LARGE, &fragment));
    assert_int_equal(fragment.part.bytes, 49);
    assert_false(raft_fragment_read(1, 2, (struct raft_span){bytes, 9}, LARGE, &fragment));
}

static enum raft_bulk_taken take_of_node(struct raft_bulk *bulk, uint64_t incarnation,
                                         uint32_t transfer, uint16_t index)
{
    const struct raft_node_address node = {.id = 7};
    const struct raft_datagram_header header = {
        .incarnation = incarnation, .fragment = index, .fragments = 2};
    uint8_t bytes[RAFT_FRAGMENT_HEAD_BYTES + PART] = {0};
    struct raft_span body = {bytes, sizeof bytes};
    (void)raft_bytes_put(raft_bytes_put(raft_bytes_put(bytes, transfer, 4), 2 * PART, 4), PART, 2);
    return raft_bulk_take(bulk, &node, &header, &body);
}

static void fragments_of_different_packets_are_never_joined(void **state)
{
    static const struct {
        uint64_t incarnation;
        uint32_t transfer;
        uint16_t index;
        bool is_whole;
    } rows[] = {
        {1, UINT32_MAX, 0, false}, {1, 0, 1, false},          /* The number wraps around. */
        {1, UINT32_MAX, 0, false}, {1, UINT32_MAX, 1, false}, /* late */
        {1, 0, 0, true},           {1, 0, 0, false},          {1, 0, 1, false}, /* repeated */
        {1, 9, 0, false},          {2, 9, 1, false}, /* The sender was restarted. */
        {3, 2, 0, false},          {3, 2, 1, true},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(take_of_node(*state, rows[i].incarnation, rows[i].transfer, rows[i].index),
                         rows[i].is_whole ? RAFT_BULK_WHOLE : RAFT_BULK_PART);
        raft_bulk_answer(*state);
    }
}

static void an_unfinished_packet_is_dropped_after_ten_silent_seconds(void **state)
{
    enum { IDLE = 10 * 1000 * 1000 };
    struct raft_bulk *bulk = *state;
    assert_int_equal(take_of_node(bulk, 1, 1, 0), RAFT_BULK_PART);
    assert_int_equal(raft_bulk_due(bulk), START + IDLE);
    raft_bulk_run(bulk, START + IDLE - 1);
    assert_int_equal(take_of_node(bulk, 1, 1, 0), RAFT_BULK_PART);
    assert_int_equal(raft_bulk_due(bulk), START + 2 * IDLE - 1);
    raft_bulk_run(bulk, START + 2 * IDLE - 1);
    assert_int_equal(raft_bulk_due(bulk), UINT64_MAX);
    assert_int_equal(take_of_node(bulk, 1, 1, 1), RAFT_BULK_PART);
    assert_int_equal(take_of_node(bulk, 1, 1, 0), RAFT_BULK_WHOLE);
}

static void a_new_client_replaces_the_oldest_client_and_no_node(void **state)
{
    struct raft_bulk *bulk = *state;
    const uint16_t last = RAFT_BULK_CLIENTS_MAX;
    struct raft_span body;
    assert_int_equal(take_of_node(bulk, 1, 1, 0), RAFT_BULK_PART);
    for (uint16_t port = 1; port - 1 <= last; port++) {
        raft_bulk_run(bulk, START + port);
        assert_int_equal(take_of_client(bulk, port > last ? 1 : port), RAFT_BULK_PART);
    }
    raft_bulk_run(bulk, START + 2 + 1000 * 1000 - 1);
    assert_int_equal(take_of_client(bulk, 99), RAFT_BULK_FULL);
    raft_bulk_run(bulk, START + 2 * 1000 * 1000);
    assert_int_equal(take_of_client(bulk, 99), RAFT_BULK_PART);
    assert_int_equal(take_of_node(bulk, 1, 1, 1), RAFT_BULK_WHOLE);
    for (uint16_t port = 1; port <= last; port++) {
        assert_true(port == 2 || take_part(bulk, port, 1, &body) == RAFT_BULK_WHOLE);
    }
}

static void queue_for(struct raft_bulk *bulk, raft_id id, raft_term term)
{
    static const uint8_t body[2 * PART];
    const struct raft_bulk_packet packet = {
        .append.term = term, .body = {body, sizeof body}, .part_bytes = PART};
    assert_true(raft_bulk_put(bulk, &(struct raft_node_address){.id = id}, &packet));
}

static void each_node_has_its_own_queue(void **state)
{
    struct raft_bulk *bulk = *state;
    queue_for(bulk, 7, 3);
    queue_for(bulk, 5, 0);
    queue_for(bulk, 5, 4);
    queue_for(bulk, 6, 5);
    assert_int_equal(raft_bulk_waiting(bulk, 5).term, 4); /* behind another kind of packet */
    raft_bulk_forget(bulk, 5);
    assert_true(raft_bulk_is_sending(bulk, 7) && raft_bulk_is_sending(bulk, 6));
    assert_false(raft_bulk_is_sending(bulk, 5));
    raft_bulk_run(bulk, raft_bulk_due(bulk));
    assert_true(raft_bulk_is_sending(bulk, 7));
    raft_bulk_run(bulk, raft_bulk_due(bulk));
    assert_false(raft_bulk_is_sending(bulk, 7)); /* It has not answered twice. */
    assert_int_equal(raft_bulk_waiting(bulk, 6).term, 5);
    raft_bulk_drop_queues(bulk);
    assert_int_equal(raft_bulk_due(bulk), UINT64_MAX);
}

static void only_entries_of_the_same_leader_count_as_queued(void **state)
{
    static const struct raft_bulk_append parts[] = {
        {4, 10, 3, 15}, {4, 11, 3, 14}, {4, 9, 3, 15}, {4, 10, 3, 16}, {5, 10, 3, 15}};
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE};
    (void)state;
    packet.message = (struct raft_message){.type = RAFT_MESSAGE_APPEND, .term = 4};
    packet.message.append = (struct raft_append){.prev_index = 10, .prev_term = 3, .count = 5};
    const struct raft_bulk_append all = raft_bulk_entries(&packet);
    assert_memory_equal(&all, &parts[0], sizeof all);
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        assert_int_equal(raft_bulk_contains(&all, &parts[i]), i < 2);
    }
    packet.message.term = 5;
    packet.message.append.prev_index = 12;
    raft_bulk_make_heartbeat(&all, &packet);
    assert_int_equal(packet.message.append.prev_index, 12);
}

static bool take_report(struct raft_fragment_out *out, uint8_t transfer, uint8_t count,
                        uint8_t bits, raft_time *sent)
{
    const uint8_t report[] = {0, 0, 0, transfer, 0, 0, 0, 1, 0, count, bits};
    return raft_fragment_out_report(out, (struct raft_span){report, sizeof report}, sent);
}

static void only_lost_fragments_are_sent_again_and_give_no_round_trip(void **state)
{
    struct raft_fragment_out out;
    raft_time sent;
    (void)state;
    assert_true(raft_fragment_out_init(&out, 5, malloc(35), 35, 10));
    for (uint32_t i = 0; i < 4; i++) {
        assert_int_equal(raft_fragment_out_next(&out, 3, 100 + i), i < 3 ? i : out.count);
    }
    assert_false(take_report(&out, 4, 4, 1, &sent) || take_report(&out, 5, 3, 1, &sent));
    assert_true(take_report(&out, 5, 4, 1, &sent) && sent == 100);
    assert_false(take_report(&out, 5, 4, 1, &sent));
    raft_fragment_out_expire(&out, 101);
    assert_int_equal(raft_fragment_out_next(&out, 3, 200), 1);
    assert_int_equal(raft_fragment_out_next(&out, 3, 201), 3);
    assert_true(take_report(&out, 5, 4, 3, &sent) && sent == 0);
    assert_true(take_report(&out, 5, 4, 15, &sent) && sent == 201);
    assert_true(out.missing == 0 && out.in_flight == 0);
    raft_fragment_out_finish(&out);
}

static void a_fragment_with_other_sizes_is_not_stored(void **state)
{
    const struct raft_fragment parts[] = {{1, 6, 3, 0, 2, {"abc", 3}},
                                          {1, 5, 3, 1, 2, {"xx", 2}},
                                          {1, 6, 4, 1, 2, {"xx", 2}},
                                          {1, 6, 3, 1, 2, {"def", 3}}};
    struct raft_fragment_in in = {0};
    (void)state;
    assert_true(raft_fragment_in_begin(&in, &parts[0], 1));
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(raft_fragment_in_take(&in, &parts[i]), i == 3);
    }
    assert_memory_equal(in.body, "abcdef", 6);
    raft_fragment_in_finish(&in);
}

static void count_datagram(void *context, const struct raft_node_address *to,
                           const struct raft_datagram_header *header, struct raft_span head,
                           struct raft_span part)
{
    (void)to, (void)header, (void)head, (void)part;
    ++*(unsigned *)context;
}

static void a_packet_that_makes_progress_is_neither_given_up_nor_split(void **state)
{
    static const uint8_t body[16 * 1280];
    const struct raft_node_address peer = {.id = 2};
    const struct raft_bulk_packet packet = {
        .body = {body, sizeof body}, .part_bytes = 1280, .may_drop_large = true};
    unsigned sent = 0;
    struct raft_bulk *bulk =
        raft_bulk_create(&(struct raft_bulk_options){.context = &sent, .send = count_datagram});
    (void)state;
    assert_true(raft_bulk_put(bulk, &peer, &packet));
    for (unsigned parts = 1; parts < 16; parts++) {
        const unsigned bits = (1U << parts) - 1;
        const uint8_t report[] = {
            0, 0, 0, 1, 0, 0, 0, 1, 0, 16, (uint8_t)bits, (uint8_t)(bits >> 8)};
        raft_bulk_run(bulk, raft_bulk_due(bulk));
        raft_bulk_report(bulk, &peer, (struct raft_span){report, sizeof report});
        assert_true(raft_bulk_is_sending(bulk, 2) && !raft_bulk_is_narrow(bulk, 2));
    }
    assert_true(sent > 16);
    raft_bulk_destroy(&bulk);
}

int main(void)
{
#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
    const struct CMUnitTest tests[] = {
        CASE(unfinished_packets_of_clients_are_bounded),
        CASE(a_complete_packet_stays_valid_while_others_come),
        CASE(a_fragment_without_memory_counts_as_lost),
        CASE(a_packet_without_memory_is_not_queued),
        CASE(impossible_fragments_are_refused),
        CASE(fragments_of_different_packets_are_never_joined),
        CASE(an_unfinished_packet_is_dropped_after_ten_silent_seconds),
        CASE(a_new_client_replaces_the_oldest_client_and_no_node),
        CASE(each_node_has_its_own_queue),
        cmocka_unit_test(only_entries_of_the_same_leader_count_as_queued),
        cmocka_unit_test(only_lost_fragments_are_sent_again_and_give_no_round_trip),
        cmocka_unit_test(a_fragment_with_other_sizes_is_not_stored),
        cmocka_unit_test(a_packet_that_makes_progress_is_neither_given_up_nor_split),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
