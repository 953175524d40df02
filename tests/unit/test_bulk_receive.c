/* SPDX-License-Identifier: MIT
 *
 * A receiver of large packets, with fragments that the test makes: its limits, and impossible
 * fragments.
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
    return failing_malloc > 0 && --failing_malloc == 0 ? NULL : calloc(1, size);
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

int main(void)
{
#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
    const struct CMUnitTest tests[] = {
        CASE(unfinished_packets_of_clients_are_bounded),
        CASE(a_complete_packet_stays_valid_while_others_come),
        CASE(a_fragment_without_memory_counts_as_lost),
        CASE(a_packet_without_memory_is_not_queued),
        CASE(impossible_fragments_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
